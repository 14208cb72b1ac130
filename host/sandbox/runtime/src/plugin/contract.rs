//! The versions of the contract that a plugin may be written for, behind one set of calls.

use aureole_ir as ir;
use wasmtime::{
    Result, Store,
    component::{Instance, InstancePre},
};

use super::{
    Host,
    bindings::{self as wit, CircuitPlugin, CircuitPluginIndices, PluginError, v0_2},
    pieces::{self, CircuitError, InPieces},
};
use crate::{error::Error, text};

/// The proof systems that circuits may be for, with their fields.
const PROOF_SYSTEMS: [ProofSystem; 5] = [
    ProofSystem {
        backend: ir::Backend::Halo2Ipa,
        field: ir::Field::PallasBase,
    },
    ProofSystem::bn254(ir::Transcript::Keccak),
    ProofSystem::bn254(ir::Transcript::Poseidon),
    ProofSystem::bn254(ir::Transcript::Blake2b),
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
pub(super) struct ProofSystem {
    pub(super) backend: ir::Backend,
    pub(super) field: ir::Field,
}

/// Where a component has the functions of its version.
pub(super) enum Exports {
    V0_1(CircuitPluginIndices),
    V0_2(v0_2::CircuitComponentIndices),
}

/// The functions of an instance.
pub(super) enum Functions {
    V0_1(CircuitPlugin),
    V0_2(v0_2::CircuitComponent, Option<InPieces>),
}

/// A circuit as a plugin answers it.
pub(super) enum Recorded {
    V0_1(wit::Circuit),
    V0_2(v0_2::Circuit),
    V0_3(pieces::Circuit),
}

// === impl ProofSystem ===

impl ProofSystem {
    /// What version 0.1.0 knows.
    pub(super) const FIRST: Self = PROOF_SYSTEMS[0];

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

    pub(super) fn named(backend: &str, field: &str) -> Result<Self, Error> {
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

// === impl Exports ===

impl Exports {
    /// Finds the functions by name.
    pub(super) fn new(component: &InstancePre<Host>) -> Result<Self> {
        let exported = component.component();
        if exported.get_export_index(None, wit::PLUGIN_V0_2).is_some() {
            return v0_2::CircuitComponentIndices::new(component).map(Self::V0_2);
        }
        CircuitPluginIndices::new(component).map(Self::V0_1)
    }

    /// Compares the types of all functions with the contract's; no plugin code runs.
    pub(super) fn load(&self, store: &mut Store<Host>, instance: &Instance) -> Result<Functions> {
        match self {
            Self::V0_1(exports) => exports.load(store, instance).map(Functions::V0_1),
            Self::V0_2(exports) => Ok(Functions::V0_2(
                exports.load(&mut *store, instance)?,
                InPieces::find(store, instance)?,
            )),
        }
    }
}

// === impl Functions ===

impl Functions {
    /// What the plugin says of itself, in the words of version 0.2.0.
    pub(super) fn describe(&self, store: &mut Store<Host>) -> Result<v0_2::Description> {
        match self {
            Self::V0_1(plugin) => {
                let said = plugin.aureole_circuit_plugin().call_describe(store)?;
                Ok(v0_2::Description {
                    name: said.name,
                    version: said.version,
                    summary: said.summary,
                    backend: match said.backend {
                        wit::Backend::Halo2Ipa => ProofSystem::FIRST.backend.name().to_owned(),
                    },
                    field: match said.field {
                        wit::Field::PallasBase => ProofSystem::FIRST.field.name().to_owned(),
                    },
                    params_schema: said.params_schema,
                    input_schema: said.input_schema,
                    default_params: said.default_params,
                    public_inputs: said.public_inputs,
                })
            }
            Self::V0_2(plugin, _) => plugin.aureole_circuit0_2_0_plugin().call_describe(store),
        }
    }

    pub(super) fn circuit(
        &self,
        store: &mut Store<Host>,
        params: &str,
    ) -> Result<Result<Recorded, CircuitError>> {
        Ok(match self {
            Self::V0_1(plugin) => plugin
                .aureole_circuit_plugin()
                .call_circuit(store, params)?
                .map(Recorded::V0_1)
                .map_err(CircuitError::Failed),
            Self::V0_2(plugin, None) => plugin
                .aureole_circuit0_2_0_plugin()
                .call_circuit(store, params)?
                .map(Recorded::V0_2)
                .map_err(CircuitError::Failed),
            Self::V0_2(_, Some(pieces)) => pieces
                .circuit(store)?
                .call(store, (params,))?
                .0
                .map(Recorded::V0_3),
        })
    }

    pub(super) fn annotate(
        &self,
        store: &mut Store<Host>,
        params: &str,
    ) -> Result<Result<wit::Annotations, PluginError>> {
        match self {
            Self::V0_1(plugin) => plugin.aureole_circuit_plugin().call_annotate(store, params),
            Self::V0_2(plugin, _) => plugin
                .aureole_circuit0_2_0_plugin()
                .call_annotate(store, params),
        }
    }
}
