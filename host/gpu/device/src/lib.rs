//! A GPU as one more arithmetic of the prover, for BN254.
//!
//! [`Gpu`] carries out each operation of a proof as launches of the kernels in `aureole-gpu-kernels`. Below it a
//! [`Driver`] has the memory and runs the threads: [`Cuda`] on one of NVIDIA's cards, or [`Emulated`] on the processor.
//! `host/gpu/README.md` explains the design.

mod card;
mod columns;
mod cuda;
mod driver;
mod emulated;
mod gpu;
mod lookup;
mod memory;
mod msm;
mod ntt;
mod program;
mod self_test;

pub use aureole_backend::Gpus;
pub use aureole_kernels::device::Fault;
pub use card::ChosenCard;
pub use cuda::{Cuda, ptx};
pub use driver::{BLOCK_THREADS, Driver, Launch};
pub use emulated::Emulated;
pub use gpu::Gpu;
pub use self_test::self_test;

/// A scalar as the kernels have it.
type Scalar = aureole_gpu_kernels::Element<aureole_gpu_kernels::Bn254Scalar>;
/// The same for the processor, whose library is faster.
type HostScalar = <aureole_kernels::Bn254 as aureole_kernels::Curve>::Scalar;
/// The field of the points' coordinates.
type Base = aureole_gpu_kernels::Bn254Base;

/// Takes a Montgomery form.
fn scalar(words: aureole_kernels::Integer) -> Scalar {
    let word = |index: usize| (words[index / 2] >> (32 * (index % 2))) as u32;
    aureole_gpu_kernels::Element(std::array::from_fn(word))
}

/// The integer R to a power, modulo the prime. A Montgomery product with R^2 gives an integer its Montgomery form.
fn power_of_r(exponent: usize) -> Scalar {
    use aureole_kernels::Field as _;
    let r = HostScalar::from_integer(HostScalar::ONE.montgomery());
    scalar(r.power(exponent).integer())
}
