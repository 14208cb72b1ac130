//! Write an ordinary halo2 circuit, export it as an Aureole plugin.
//!
//! An author implements [`Plugin`] around a `halo2_proofs` circuit and calls [`export!`]. In the
//! sandbox the circuit only *records*: its constraint system, its layout, and for each proof its
//! witness. The same code runs natively through [`native`], so a plugin is tested with plain
//! `cargo test`. [`record`] does it for any circuit, without the trait.
//!
//! Circuits are over [`Fp`], or over [`bn254::Fr`] for proofs that Ethereum checks.
//!
//! # Examples
//! [`Plugin`] has a whole plugin with its tests. An input takes field elements as [`Element`], and
//! numbers of up to 128 bits as [`Decimal`]:
//!
//! ```
//! use aureole_sdk::{Decimal, serde_json};
//!
//! let amounts: Vec<Decimal> = serde_json::from_str(r#"[7, "100000000000000000000"]"#)?;
//! assert_eq!(amounts, [Decimal(7), Decimal(10_u128.pow(20))]);
//! assert!(serde_json::from_str::<Decimal>("-1").is_err());
//! # Ok::<(), serde_json::Error>(())
//! ```

pub mod bn254;
mod decimal;
mod describe;
mod element;
mod export;
mod field;
#[cfg(target_arch = "wasm32")]
#[doc(hidden)]
pub mod guest;
#[cfg(any(target_arch = "wasm32", test))]
#[doc(hidden)]
pub mod heap;
mod json;
mod layouts;
pub mod lean_imt;
#[doc(hidden)]
pub mod marks;
pub mod native;
mod over;
pub mod phases;
mod plugin;
pub mod record;
mod selectors;
mod stage;
pub mod wrapper;

pub use aureole_ir as ir;
pub use aureole_ir::Accumulator;
pub use aureole_ir::ELEMENT_PATTERN;
pub use aureole_ir::PublicInput;
pub use aureole_ir::Transcript;
pub use decimal::Decimal;
pub use describe::{Description, Reading};
pub use element::Element;
pub use ff;
pub use field::{CircuitField, field_element};
pub use halo2_proofs;
pub use over::{AnyPlugin, Over};
pub use pasta_curves;
pub use pasta_curves::Fp;
pub use plugin::{K, Plugin, Problem};
pub use schemars;
pub use serde;
pub use serde_json;
