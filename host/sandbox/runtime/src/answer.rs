//! Turns a plugin's answers into our types, whichever engine has run the plugin.

pub(crate) mod convert;
mod description;

use aureole_ir as ir;

pub use self::description::{Description, PublicInputDescription};
use self::wit::{
    PluginError, v0_2,
    v0_3::{self, CircuitError},
};
#[cfg(feature = "sandbox")]
pub(crate) use crate::plugin::bindings as wit;
#[cfg(not(feature = "sandbox"))]
pub(crate) use crate::portable::records as wit;
use crate::{Error, Limits, Problem, text};

/// The proof systems that circuits may be for, with their fields.
const PROOF_SYSTEMS: [ProofSystem; 6] = [
    ProofSystem {
        backend: ir::Backend::Halo2Ipa,
        field: ir::Field::PallasBase,
    },
    ProofSystem::bn254(ir::Transcript::Keccak),
    ProofSystem::bn254(ir::Transcript::Poseidon),
    ProofSystem::bn254(ir::Transcript::Blake2b),
    ProofSystem {
        backend: ir::Backend::KzgBls12381,
        field: ir::Field::Bls12381Scalar,
    },
    ProofSystem {
        backend: ir::Backend::Midnight(ir::Midnight {
            trash_arguments: 0,
            key_header: [0; 17],
            key_digest: [0; 32],
        }),
        field: ir::Field::Bls12381Scalar,
    },
];

/// Bytes shown of a name that no proof system has.
const NAME_BYTES: usize = 64;

/// What a plugin's circuits are for.
#[derive(Clone, Copy)]
pub(crate) struct ProofSystem {
    pub(crate) backend: ir::Backend,
    pub(crate) field: ir::Field,
}

/// A circuit as a plugin answers it.
pub(crate) enum Recorded {
    V0_1(wit::Circuit),
    V0_2(v0_2::Circuit),
    V0_3(v0_3::Circuit),
}

// === impl ProofSystem ===

impl ProofSystem {
    /// What version 0.1.0 knows.
    pub(crate) const FIRST: Self = PROOF_SYSTEMS[0];

    const fn bn254(transcript: ir::Transcript) -> Self {
        let backend = ir::Backend::Halo2Kzg {
            compress_selectors: true,
            phases: ir::Phases::ONE,
        };
        Self {
            backend: backend.with_transcript(transcript),
            field: ir::Field::Bn254Scalar,
        }
    }

    pub(crate) fn named(backend: &str, field: &str) -> Result<Self, Error> {
        let found = PROOF_SYSTEMS
            .into_iter()
            .find(|known| (known.backend.name(), known.field.name()) == (backend, field));
        found.ok_or_else(|| {
            let known = PROOF_SYSTEMS
                .map(|known| format!("{} over {}", known.backend.name(), known.field.name()));
            Error::Unsupported {
                detail: format!(
                    "it is for `{}` over `{}`, and this node knows {}",
                    text::sanitise_to(backend, NAME_BYTES),
                    text::sanitise_to(field, NAME_BYTES),
                    known.join(" and ")
                ),
            }
        })
    }
}

/// A description of version 0.1.0 in the words of version 0.2.0.
pub(crate) fn described(said: wit::Description) -> v0_2::Description {
    let (wit::Backend::Halo2Ipa, wit::Field::PallasBase) = (said.backend, said.field);
    v0_2::Description {
        name: said.name,
        version: said.version,
        summary: said.summary,
        backend: ProofSystem::FIRST.backend.name().to_owned(),
        field: ProofSystem::FIRST.field.name().to_owned(),
        params_schema: said.params_schema,
        input_schema: said.input_schema,
        default_params: said.default_params,
        public_inputs: said.public_inputs,
    }
}

pub(crate) fn circuit(
    answer: Result<Recorded, CircuitError>,
    proof_system: ProofSystem,
) -> Result<ir::Circuit, Error> {
    match answer {
        Ok(recorded) => convert::circuit(recorded, proof_system),
        Err(CircuitError::Failed(error)) => Err(said(error)),
        Err(CircuitError::Unsupported(reason)) => Err(Error::Unsupported {
            detail: text::sanitise(&reason),
        }),
    }
}

/// A circuit of Midnight, from its canonical bytes.
pub(crate) fn encoded(bytes: &[u8]) -> Result<ir::Circuit, Error> {
    let detail = match ir::Circuit::decode(bytes) {
        Ok(circuit) if matches!(circuit.backend, ir::Backend::Midnight(_)) => return Ok(circuit),
        Ok(_) => "it is not for `midnight`, which the plugin's description names".to_owned(),
        Err(error) => format!("its bytes are malformed: {error}"),
    };
    Err(Error::Unsupported { detail })
}

/// The plugin's own words for what is wrong, made fit to be shown.
pub(crate) fn said(error: PluginError) -> Error {
    let problem = |said: wit::WitProblem| Problem {
        path: text::sanitise(&said.path),
        message: text::sanitise(&said.message),
    };
    match error {
        PluginError::Params(said) => Error::Params(problem(said)),
        PluginError::Input(said) => Error::Input(problem(said)),
        PluginError::Internal(said) => Error::Internal {
            detail: text::sanitise(&said),
        },
    }
}

/// Refuses parameters or an input that is too long for a plugin.
pub(crate) fn check_length(item: &'static str, text: &str, limits: &Limits) -> Result<(), Error> {
    let (bytes, limit) = (text.len() as u64, limits.input_bytes);
    match bytes > limit {
        true => Err(Error::InputTooLarge { item, bytes, limit }),
        false => Ok(()),
    }
}
