//! Builds a plugin's crate into a component that nodes accept.
//!
//! ```text
//! crate ── cargo, for WebAssembly ─────────▸ module ── wit-component ──▸ Component: bytes, digest
//!          scrubbed environment, own flags,
//!          own profile, remapped paths
//! ```
//!
//! `Component::from_module` makes a component from a module written in another language.
//!
//! The bytes depend on the sources, the lock file and the toolchain only: not on the folder, the
//! user, the environment or cargo's configuration files. So rebuilding a plugin and comparing
//! digests shows that a node runs exactly that source. `aureole plugin build` and `cargo xtask
//! plugins` both build with this.
//!
//! The sources of a ported crate include the lock file and the settings of its own workspace:
//! see `Workspace::prepare`.

mod advice;
mod cargo;
mod compile;
mod component;
mod error;
mod files;
mod fit;
mod flags;
mod fork;
mod graph;
mod halo2_base;
mod limits;
mod outside;
mod patched;
mod planner;
mod port;
mod randomness;
mod system;
mod target;
mod threads;
mod wide;
mod workspace;
mod world;

pub use component::Component;
pub use error::Error;
pub use fork::{Family, Halo2};
pub use port::{NativeVerifier, Original, Prepared};
pub use randomness::SecondStream;
pub use target::ensure_target;
pub use wide::{
    WIDE_ARITHMETIC_FLAG, has_wide_arithmetic, lower_wide_arithmetic, names_mended_compilers,
};
pub use workspace::{Locked, Package, Workspace};
