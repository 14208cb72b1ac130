//! No code: the manifest names features, so that cargo compiles each dependency once.
//!
//! Cargo compiles a dependency, and all crates above it, once for each set of features. It joins the
//! features of the packages that a command selects. The demo selects this package, as `--workspace`
//! does. No crate depends on it, so an installed program has none of these features.
