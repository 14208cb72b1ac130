//! The files of the npm package `aureole-prove`, which is in `web/`, for a node to serve.

macro_rules! files {
    ($($name:literal),*) => {
        &[$(($name, include_bytes!(concat!(env!("MODULES"), "/", $name)))),*]
    };
}

/// The name and the bytes of `index.js` and of each file that it loads. Those for Midnight are left out.
pub const FILES: &[(&str, &[u8])] = files!(
    "index.js",
    "cache.js",
    "error.js",
    "files.js",
    "prover.js",
    "session.js",
    "worker.js",
    "sandbox.bin",
    "pasta.bin",
    "evm.bin",
    "bls12-381.bin",
    "pasta-9.params",
    "pasta-10.params",
    "pasta-11.params",
    "hermez-8.params",
    "midnight-8.params"
);
