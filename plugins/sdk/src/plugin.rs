//! The trait an author implements.

use std::fmt;

use aureole_ir::{Accumulator, PublicInput, Transcript};
use halo2_proofs::plonk::Circuit;
use pasta_curves::Fp;
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::{CircuitField, Reading};

/// A circuit, its parameters and its witness builder, over [`Fp`] or another [`CircuitField`].
///
/// Nothing here may depend on anything but its arguments: the platform compares what two nodes
/// record. Put `#[serde(deny_unknown_fields)]` on `Params` and `Input`, so that a misspelt field
/// is an error and not a default.
///
/// # Examples
/// A plugin that proves knowledge of a square root, exported with [`export!`](crate::export) and tested with
/// [`native`](crate::native):
///
/// ```
/// use aureole_sdk::halo2_proofs::circuit::{Layouter, SimpleFloorPlanner, Value};
/// use aureole_sdk::halo2_proofs::plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Selector};
/// use aureole_sdk::halo2_proofs::poly::Rotation;
/// use aureole_sdk::{Element, Fp, Plugin, Problem, PublicInput, native};
///
/// #[derive(Default)]
/// struct Square(Value<Fp>);
///
/// impl Circuit<Fp> for Square {
///     type Config = (Column<Advice>, Selector);
///     type FloorPlanner = SimpleFloorPlanner;
///
///     fn without_witnesses(&self) -> Self {
///         Self::default()
///     }
///
///     fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
///         let (advice, instance, selector) = (meta.advice_column(), meta.instance_column(), meta.selector());
///         meta.create_gate("square", |cells| {
///             let root = cells.query_advice(advice, Rotation::cur());
///             let square = cells.query_instance(instance, Rotation::cur());
///             [cells.query_selector(selector) * (root.clone() * root - square)]
///         });
///         (advice, selector)
///     }
///
///     fn synthesize(&self, (advice, selector): Self::Config, mut layouter: impl Layouter<Fp>) -> Result<(), Error> {
///         layouter.assign_region(|| "root", |mut region| {
///             selector.enable(&mut region, 0)?;
///             region.assign_advice(|| "root", advice, 0, || self.0).map(drop)
///         })
///     }
/// }
///
/// #[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
/// #[serde(deny_unknown_fields)]
/// struct Params {}
///
/// #[derive(serde::Deserialize, schemars::JsonSchema)]
/// #[serde(deny_unknown_fields)]
/// struct Input {
///     root: Element<Fp>,
/// }
///
/// impl Plugin for Square {
///     const NAME: &'static str = "square";
///     const VERSION: &'static str = "1.0.0";
///     const SUMMARY: &'static str = "Proves knowledge of a square root.";
///     const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("square", "The root's square.")];
///     type Params = Params;
///     type Input = Input;
///     type Circuit = Self;
///
///     fn public_inputs(_: &Params) -> Vec<PublicInput> {
///         vec![PublicInput::new("square", 0, 1)]
///     }
///
///     fn shape(_: &Params) -> Self {
///         Self::default()
///     }
///
///     fn assign(_: &Params, input: Input) -> Result<(Self, Vec<Fp>), Problem> {
///         let root = input.root.get();
///         Ok((Self(Value::known(root)), vec![root * root]))
///     }
/// }
///
/// aureole_sdk::export!(Square);
///
/// // The circuit keeps the platform's rules, and the witness satisfies it.
/// native::check::<Square>("{}")?;
/// let input = format!(r#"{{"root": "0x{:064x}"}}"#, 7);
/// assert_eq!(native::mock::<Square>("{}", &input), Ok(()));
/// assert_eq!(native::witness::<Square>("{}", &input)?.public_inputs[0], 49);
///
/// // A wrong input is refused with its place.
/// let refused = native::witness::<Square>("{}", r#"{"root": "seven"}"#);
/// assert!(matches!(refused, Err(native::Error::Input(problem)) if problem.path == "/root"));
/// # Ok::<(), native::Error>(())
/// ```
pub trait Plugin<F: CircuitField = Fp>: Sized + 'static {
    /// Lower-case letters, digits and dashes; 1 to 63 characters.
    const NAME: &'static str;
    /// A semantic version, usually `env!("CARGO_PKG_VERSION")`. Bytes published under a name and
    /// version never change.
    const VERSION: &'static str;
    /// One sentence for lists.
    const SUMMARY: &'static str;
    /// Name and one-line summary of every public input that a circuit of this plugin may have.
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)];
    /// What a proof shows, in one sentence. Verifiers replace `{name}` with the value of that public input, so name
    /// only public inputs that every circuit of the plugin has.
    const CLAIM: Option<&'static str> = None;
    /// How verifiers show public inputs, by name.
    const READINGS: &'static [(&'static str, Reading)] = &[];
    /// Inputs as JSON that prove with the default parameters. They are public.
    /// [`native::mock_examples`](crate::native::mock_examples) tests them.
    const EXAMPLES: &'static [&'static str] = &[];
    /// Chooses the key of a circuit over BN254. `false` gives that of halo2-axiom's plain `keygen_vk`, which
    /// snark-verifier-sdk's `gen_pk` calls too. `true` gives that of `keygen_vk_custom(.., true)`, whose proofs can
    /// be smaller. Over [`Fp`] it counts only for the circuits that `aureole-axiom` wraps.
    const COMBINE_SELECTORS: bool = true;
    /// Chooses the transcript of a circuit over BN254. Contracts verify only Keccak, and aggregation circuits only
    /// Poseidon. Circuits over [`Fp`] always use BLAKE2b.
    const TRANSCRIPT: Transcript = Transcript::Keccak;

    /// What chooses among the plugin's circuits; an empty struct when there is one only.
    type Params: Serialize + DeserializeOwned + JsonSchema;
    /// What one proof is made from. Private.
    type Input: DeserializeOwned + JsonSchema;
    /// The circuit.
    type Circuit: Circuit<F>;

    /// The parameters used when a caller gives none.
    #[must_use]
    fn default_params() -> Option<Self::Params> {
        None
    }

    /// How many rows the circuit has.
    #[must_use]
    fn k(_params: &Self::Params) -> K {
        K::Auto
    }

    /// Finds what is wrong with parameters that fit their type, such as a depth of zero. Called
    /// before everything below.
    ///
    /// # Errors
    /// The first problem, with its place in the parameters.
    fn validate(_params: &Self::Params) -> Result<(), Problem> {
        Ok(())
    }

    /// The public inputs of this circuit, in the order in which [`assign`](Self::assign) gives
    /// their values: name, instance column, rows.
    fn public_inputs(params: &Self::Params) -> Vec<PublicInput>;

    /// The public inputs that hold a KZG accumulator, for a circuit that verifies other proofs. Without this
    /// declaration verifiers skip its pairing check, and a proof says nothing about those other proofs.
    #[must_use]
    fn accumulator(_params: &Self::Params) -> Option<Accumulator> {
        None
    }

    /// The circuit without a witness.
    fn shape(params: &Self::Params) -> Self::Circuit;

    /// The circuit with its witness, and the values of its public inputs.
    ///
    /// # Errors
    /// The first problem, with its place in the input. The message must not show values.
    fn assign(
        params: &Self::Params,
        input: Self::Input,
    ) -> Result<(Self::Circuit, Vec<F>), Problem>;
}

/// How many rows a circuit has: 2^k.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum K {
    /// The smallest k in which the circuit fits.
    Auto,
    /// This k.
    Fixed(u32),
}

/// What is wrong with one place in a JSON document.
///
/// # Examples
/// ```
/// let problem = aureole_sdk::Problem::new("/leaves/3", "must not be zero");
/// assert_eq!(problem.to_string(), "/leaves/3: must not be zero");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// JSON pointer (RFC 6901), such as `/leaves/3`; empty for the whole document.
    pub path: String,
    /// What is wrong and what would be right; never the value itself.
    pub message: String,
}

// === impl Problem ===

impl Problem {
    /// A problem at a place.
    pub fn new(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            message: message.into(),
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.as_str() {
            "" => f.write_str(&self.message),
            path => write!(f, "{path}: {}", self.message),
        }
    }
}

impl std::error::Error for Problem {}
