//! The limits of building and rewriting a module.

/// The stack that a plugin may ask for, in MiB. It is part of the memory that a node grants each call.
pub(crate) const STACK_MIB_MAX: u64 = 128;
