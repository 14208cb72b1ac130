//! Records any halo2 circuit: its structure, a proof's witness, and the names of its regions. The
//! functions that end in `_over` take circuits over any field, the others those over `Fp`.
//!
//! The circuit receives the same calls as under stock halo2 (`keygen_vk` for [`circuit`],
//! `create_proof` for [`witness`], `MockProver` for [`annotations`]), so what is recorded is what
//! halo2 itself would have made of it.
//!
//! `host/prove/halo2` compiles `assignment`, `debug`, `handles`, `layout` and `tokens` against its own halo2, so
//! these import nothing else of the SDK.

use aureole_ir as ir;
use halo2_proofs::plonk::{self, Circuit, ConstraintSystem, FloorPlanner};
use pasta_curves::Fp;

use crate::{CircuitField, K, phases, wrapper};

mod annotations;
mod assignment;
mod columns;
mod debug;
mod handles;
mod laying;
mod layout;
mod naming;
mod tokens;
mod witness;

use annotations::Annotations;
use assignment::Listening;
pub use debug::ParseError;
use handles::Handles;
use laying::Laying;
use layout::Layout;
pub(crate) use naming::{advice_name, advice_names};
#[doc(hidden)]
pub use witness::Appender;
use witness::Witness;

/// Rows a recorder accepts when k is automatic. Parameters for more would take a day to make.
const K_MAX: u32 = 25;

/// A witness whose values are still in the blocks that they were recorded in.
pub(crate) type WitnessInPieces = ir::Witness<Vec<Vec<u8>>>;

/// Why a circuit or a witness was not recorded.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RecordError {
    /// The circuit's own `synthesize` or its floor planner gave up.
    #[error("the circuit cannot be laid out")]
    Synthesis(#[source] plonk::Error),
    /// The circuit uses something that cannot be proved.
    #[error("{0}")]
    Unsupported(String),
    /// The circuit does not fit.
    #[error(
        "k = {k} gives {rows_usable} usable rows, and the circuit uses {rows_used}: k = {k_needed} would do"
    )]
    NotEnoughRows {
        /// The k asked for.
        k: u32,
        /// Rows that may hold values.
        rows_usable: u32,
        /// Rows the circuit uses.
        rows_used: u32,
        /// The least k that would do.
        k_needed: u32,
    },
    /// No k would do.
    #[error("the circuit uses {rows_used} rows, more than k = {k_max} gives")]
    TooManyRows {
        /// Rows the circuit uses.
        rows_used: u64,
        /// The largest k.
        k_max: u32,
    },
    /// A fixed value is unknown although no witness was needed for it.
    #[error("the fixed cell at column {column}, row {row} has no value without a witness")]
    UnknownFixed {
        /// Fixed column.
        column: u32,
        /// Row.
        row: u64,
    },
    /// An advice value is unknown in a circuit that should have its witness.
    #[error("the advice cell at column {column}, row {row} has no value")]
    UnknownAdvice {
        /// Advice column.
        column: u32,
        /// Row.
        row: u64,
    },
    /// The circuit's constraint system is not the recorded one.
    #[error("the circuit has {found} {what}, and {expected} were recorded")]
    OtherCircuit {
        /// What differs.
        what: &'static str,
        /// How many there are.
        found: u32,
        /// How many there should be.
        expected: u32,
    },
    /// Another number of public inputs than declared.
    #[error("instance column {column} has {found} values, and {expected} are declared")]
    PublicInputs {
        /// Instance column.
        column: u32,
        /// How many there are.
        found: u64,
        /// How many there should be.
        expected: u64,
    },
    /// halo2's debug form is not what this crate was written for.
    #[error(
        "the constraint system's debug form cannot be read; use halo2_proofs 0.3 or 0.4, or Zakura's"
    )]
    Debug(#[from] ParseError),
}

/// Records a circuit: `keygen` without the cryptography.
///
/// # Errors
/// When the circuit cannot be laid out, or not in the k asked for.
pub fn circuit<C: Circuit<Fp>>(
    circuit: &C,
    k: K,
    public_inputs: Vec<ir::PublicInput>,
) -> Result<ir::Circuit, RecordError> {
    circuit_over(circuit, k, public_inputs)
}

/// As [`circuit`], over any field.
///
/// # Errors
/// As [`circuit`].
pub fn circuit_over<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    k: K,
    public_inputs: Vec<ir::PublicInput>,
) -> Result<ir::Circuit, RecordError> {
    laid_out(circuit, k, public_inputs, None)
}

/// As [`circuit_over`]. With instance columns the circuit also computes its witness, as under `MockProver`.
pub(crate) fn laid_out<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    k: K,
    public_inputs: Vec<ir::PublicInput>,
    instance: Option<&[Vec<F>]>,
) -> Result<ir::Circuit, RecordError> {
    let mut cs = ConstraintSystem::default();
    let ((config, declared), foreign) =
        wrapper::declared_by(|| phases::declared_by(|| configure(circuit, &mut cs)));
    let constraint_system = match foreign {
        Some(wrapper::Foreign { mut system, .. }) => {
            for gate in &mut system.gates {
                gate.name = debug::printable(std::mem::take(&mut gate.name));
            }
            system
        }
        None => debug::parse(&cs)?,
    };
    let handles = Handles::new(&constraint_system);
    let mut recorder = Laying {
        layout: Layout::new(&handles),
        handles: &handles,
        instance,
    };
    C::FloorPlanner::synthesize(
        &mut Listening(&mut recorder),
        circuit,
        config,
        handles.constants(),
    )
    .map_err(|error| explain_layout(&recorder.layout, error))?;
    let (layout, rows_used) = recorder.layout.finish();

    let mut recorded = ir::Circuit {
        backend: F::BACKEND,
        field: F::FIELD,
        k: 0,
        constraint_system,
        layout,
        public_inputs,
        accumulator: None,
        ceremony: None,
    };
    if let ir::Backend::Halo2Kzg { phases, .. } = &mut recorded.backend {
        *phases = declared;
    }
    let instance_rows = recorded.instance_lengths().into_iter().max().unwrap_or(0);
    recorded.k = choose_k(
        k,
        recorded.constraint_system.blinding_factors(),
        rows_used.max(instance_rows.into()),
        recorded.constraint_system.rotation_max(),
    )?;
    Ok(recorded)
}

/// Records a witness: what `create_proof` would assign. `instance` holds the columns' values.
///
/// # Errors
/// When the circuit cannot be laid out, an advice value is unknown, or the circuit or the
/// instance is not that of `recorded`.
pub fn witness<C: Circuit<Fp>>(
    circuit: &C,
    recorded: &ir::Circuit,
    instance: &[Vec<Fp>],
) -> Result<ir::Witness, RecordError> {
    witness_over(circuit, recorded, instance)
}

/// As [`witness`], over any field. Of a circuit with two [phases] it records one.
///
/// # Errors
/// As [`witness`].
pub fn witness_over<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    recorded: &ir::Circuit,
    instance: &[Vec<F>],
) -> Result<ir::Witness, RecordError> {
    let configured = Configured::new(circuit)?;
    let (found, expected) = (&configured.shape, &recorded.constraint_system);
    same(
        "advice columns",
        found.advice_columns,
        expected.advice_columns,
    )?;
    same(
        "instance columns",
        found.instance_columns,
        expected.instance_columns,
    )?;
    for (column, expected) in (0_u32..).zip(recorded.instance_lengths()) {
        let found = instance.get(column as usize).map_or(0, Vec::len) as u64;
        if found != u64::from(expected) {
            return Err(RecordError::PublicInputs {
                column,
                found,
                expected: expected.into(),
            });
        }
    }
    let mut witness = configured
        .assign(circuit, instance)?
        .map_values(|pieces| pieces.concat());
    let mut columns: Vec<_> = instance.iter().map(|values| values.iter()).collect();
    for input in &recorded.public_inputs {
        if let Some(values) = columns.get_mut(input.column as usize) {
            for value in values.take(input.rows as usize) {
                witness.public_inputs.extend_from_slice(&value.to_repr());
            }
        }
    }
    Ok(witness)
}

/// Records the names of a circuit's regions.
///
/// # Errors
/// When the circuit cannot be laid out.
pub fn annotations<C: Circuit<Fp>>(circuit: &C) -> Result<ir::Annotations, RecordError> {
    annotations_over(circuit)
}

/// As [`annotations`], over any field.
///
/// # Errors
/// As [`annotations`].
pub fn annotations_over<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
) -> Result<ir::Annotations, RecordError> {
    let mut cs = ConstraintSystem::default();
    let config = configure(circuit, &mut cs);
    let handles = Handles::new(&debug::parse(&cs)?);
    let mut recorder = Annotations::new(&handles);
    C::FloorPlanner::synthesize(
        &mut Listening(&mut recorder),
        circuit,
        config,
        handles.constants(),
    )
    .map_err(RecordError::Synthesis)?;
    Ok(recorder.finish())
}

/// A circuit's configuration and as much of its shape as laying out a witness takes.
pub(crate) struct Configured<F: CircuitField, C: Circuit<F>> {
    shape: ir::ConstraintSystem,
    phases: ir::Phases,
    config: C::Config,
}

/// Configures a circuit as its halo2 does.
#[cfg(feature = "circuit-params")]
pub(crate) fn configure<F: CircuitField, C: Circuit<F>>(
    circuit: &C,
    cs: &mut ConstraintSystem<F>,
) -> C::Config {
    C::configure_with_params(cs, circuit.params())
}

#[cfg(not(feature = "circuit-params"))]
pub(crate) fn configure<F: CircuitField, C: Circuit<F>>(
    _: &C,
    cs: &mut ConstraintSystem<F>,
) -> C::Config {
    C::configure(cs)
}

/// The error with what only the recorder knows.
fn explain_layout(recorder: &Layout<'_>, error: plonk::Error) -> RecordError {
    if let Some((column, row)) = recorder.unknown {
        return RecordError::UnknownFixed { column, row };
    }
    if recorder.rows_used > layout::ROWS_MAX {
        return RecordError::TooManyRows {
            rows_used: recorder.rows_used as u64,
            k_max: K_MAX,
        };
    }
    wrapper::refusal().map_or(RecordError::Synthesis(error), RecordError::Unsupported)
}

fn choose_k(
    k: K,
    blinding_factors: u32,
    rows_used: u64,
    rotation_max: u32,
) -> Result<u32, RecordError> {
    // halo2 keeps the blinding rows and one more, and wants two usable rows (`minimum_rows`).
    let reserved = u64::from(blinding_factors) + 1;
    let needed = rows_used.max(2) + reserved;
    let k_needed = (0..=K_MAX)
        .find(|k| 1 << k >= needed)
        .ok_or(RecordError::TooManyRows {
            rows_used,
            k_max: K_MAX,
        })?;
    match k {
        // The platform takes rotations of less than half of the rows.
        K::Auto => Ok((k_needed..K_MAX)
            .find(|k| 1_u64 << k > 2 * u64::from(rotation_max))
            .unwrap_or(K_MAX)),
        K::Fixed(k) if k >= k_needed => Ok(k),
        K::Fixed(k) => Err(RecordError::NotEnoughRows {
            k,
            rows_usable: (1_u32 << k.min(K_MAX))
                .saturating_sub(u32::try_from(reserved).unwrap_or(u32::MAX)),
            rows_used: u32::try_from(rows_used).unwrap_or(u32::MAX),
            k_needed,
        }),
    }
}

fn same(what: &'static str, found: u32, expected: u32) -> Result<(), RecordError> {
    match found == expected {
        true => Ok(()),
        false => Err(RecordError::OtherCircuit {
            what,
            found,
            expected,
        }),
    }
}

// === impl Configured ===

impl<F: CircuitField, C: Circuit<F>> Configured<F, C> {
    pub(crate) fn new(circuit: &C) -> Result<Self, RecordError> {
        let mut cs = ConstraintSystem::default();
        let (config, phases) =
            wrapper::without_gates(|| phases::declared_by(|| configure(circuit, &mut cs)));
        let shape = columns::of(cs).map_err(RecordError::Synthesis)?;
        Ok(Self {
            shape,
            phases,
            config,
        })
    }

    pub(crate) fn instance_columns(&self) -> u32 {
        self.shape.instance_columns
    }

    /// The witness without its public inputs.
    pub(crate) fn assign(
        self,
        circuit: &C,
        instance: &[Vec<F>],
    ) -> Result<WitnessInPieces, RecordError> {
        let found = u32::try_from(instance.len()).unwrap_or(u32::MAX);
        same("instance columns", self.shape.instance_columns, found)?;
        let handles = Handles::new(&self.shape);
        let mut recorder = Witness::new(&handles, instance, &self.phases);
        C::FloorPlanner::synthesize(
            &mut Listening(&mut recorder),
            circuit,
            self.config,
            handles.constants(),
        )
        .map_err(|error| recorder.explain(error))?;
        Ok(recorder.finish())
    }
}
