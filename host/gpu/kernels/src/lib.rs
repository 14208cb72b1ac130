//! The prover's kernels. They compile for NVIDIA's GPUs and for the host, from one source.
//!
//! A kernel is a function of its thread's number, without shared memory or barriers. So a loop over the threads runs
//! it on the host. Only the build for the GPU uses unstable features: `cargo xtask modules gpu` makes it.

#![no_std]
#![cfg_attr(
    target_arch = "nvptx64",
    feature(abi_gpu_kernel, asm_experimental_arch, stdarch_nvptx)
)]

/// Repeats a block for each index below a constant of at most 12. LLVM leaves long loops rolled, and their arrays then
/// move from registers to memory. The host has no need to unroll, and compiles a loop much sooner.
macro_rules! unrolled {
    ($index:ident < $count:expr, $block:block) => {
        #[cfg(target_arch = "nvptx64")]
        unrolled!(@each $index, $count, $block, 0 1 2 3 4 5 6 7 8 9 10 11);
        #[cfg(not(target_arch = "nvptx64"))]
        (0..$count).for_each(|$index: usize| $block);
    };
    (@each $index:ident, $count:expr, $block:block, $($number:literal)+) => {$(
        if const { $number < $count } {
            let $index: usize = core::hint::select_unpredictable(true, $number, 0);
            $block
        }
    )+};
}

pub mod columns;
mod curve;
mod field;
mod launch;
pub mod lookup;
pub mod msm;
pub mod ntt;
pub mod program;
pub mod scan;
mod words;

pub use curve::{Affine, Xyzz};
pub use field::{Bn254Base, Bn254Scalar, Element, Prime};
pub use launch::{Buffer, ENTRIES, Entry, Kernel};
pub use words::Words;
