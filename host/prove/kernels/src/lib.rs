//! The arithmetic of a prover: columns of field elements, FFTs, compiled gates and multi-scalar multiplications (MSMs).
//!
//! Every kernel works on eight field elements at a time. [`Arithmetic`] chooses at run time how: with AVX-512,
//! AVX2 or NEON, with plain limbs in WebAssembly, or with scalar words. All give the same results. All `unsafe` code
//! of the processor's prover is in this crate, in `field.rs`, `jobs.rs`, `rounding.rs`, `wiped.rs`, `lanes.rs` and `lanes/`.
//!
//! An arithmetic can also be a [device](device::Device), such as a GPU, which then holds the columns.
//!
//! The kernels run on the rayon pool that they are called in. Their time depends on the values.

mod column;
mod coordinate;
#[cfg(feature = "count")]
mod count;
mod curve;
pub mod device;
mod domain;
mod fft;
mod field;
#[cfg(feature = "count")]
mod forecast;
mod inverse;
pub mod jobs;
mod labels;
mod lanes;
mod program;
mod rounding;
mod wiped;

pub use column::Column;
pub use coordinate::Coordinate;
pub use curve::{Affine, Bases, Curve, Jacobian, TablePlan, Vesta, lagrange_basis, multiples};
pub use domain::{Coset, Domain};
pub use field::{Field, Integer, ScalarField, integer_from_bytes, powers};
pub use labels::CellLabels;
pub use lanes::Arithmetic;
pub use program::{Extrapolated, Node, Program, ProgramBuilder, Summed};
pub use wiped::Wiped;

#[cfg(feature = "count")]
pub use count::Multiplications;
#[cfg(feature = "bls12-381")]
pub use curve::Bls12381;
#[cfg(feature = "bn254")]
pub use curve::Bn254;
#[cfg(feature = "count")]
pub use forecast::Forecast;
