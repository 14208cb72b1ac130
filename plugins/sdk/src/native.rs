//! A plugin's calls as the platform makes them, without the sandbox: for tests and for authors.
//!
//! The sandbox runs the same functions.

use aureole_ir as ir;
use ff::PrimeField;
use halo2_proofs::dev::MockProver;
use halo2_proofs::plonk::ConstraintSystem;

use crate::{
    AnyPlugin, Description, K, Plugin, Problem, describe, json, layouts, marks, record, selectors,
    stage, wrapper,
};

/// Copies above which a circuit is recorded only once: a second time would take many seconds, in memory that the
/// first has fragmented. If its layout changes, its witnesses fail their check.
const COMPARED_COPIES_MAX: usize = 1 << 20;

/// The plugin's parameters.
type Params<P> = <<P as AnyPlugin>::Plugin as Plugin<<P as AnyPlugin>::Field>>::Params;
/// The plugin's circuit.
type Circuit<P> = <<P as AnyPlugin>::Plugin as Plugin<<P as AnyPlugin>::Field>>::Circuit;

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The parameters are no good.
    #[error("parameters: {0}")]
    Params(Problem),
    /// The input is no good.
    #[error("input: {0}")]
    Input(Problem),
    /// The circuit was not recorded.
    #[error(transparent)]
    Record(#[from] record::RecordError),
    /// An advice cell has no value, and the circuit has a name for it.
    #[error("the advice cell at column {column}, row {row} ({name}) has no value")]
    UnknownAdvice {
        /// Advice column.
        column: u32,
        /// Row.
        row: u64,
        /// The author's names of the cell and its region.
        name: String,
    },
    /// A public input of the circuit, the claim or the readings is not among [`Plugin::PUBLIC_INPUTS`].
    #[error("the public input `{name}` is not described in `PUBLIC_INPUTS`")]
    UndescribedPublicInput {
        /// Its name.
        name: String,
    },
    /// A public input stands in a column that the circuit does not have.
    #[error(
        "the public input `{name}` is in instance column {column}, and the circuit has {columns}"
    )]
    NoInstanceColumn {
        /// Its name.
        name: String,
        /// Its column.
        column: u32,
        /// How many there are.
        columns: u32,
    },
    /// `assign` gave another number of values than `public_inputs` declares.
    #[error("`assign` gave {given} public values, and `public_inputs` declares {declared}")]
    PublicValues {
        /// How many there are.
        given: u64,
        /// How many there should be.
        declared: u64,
    },
    /// Recorded a second time, the circuit is another one.
    #[error(
        "the circuit's layout changes from call to call, so no proof fits its key: it may follow \
         the order of a `HashMap` or `HashSet`, or a value that outlives the circuit; use a \
         `BTreeMap` or a `Vec`"
    )]
    ChangingCircuit,
    /// The circuit breaks a rule.
    #[error("the circuit breaks a rule of the platform ({})", .0.code)]
    Refused(#[source] ir::Refusal),
    /// The description is no JSON.
    #[error("the description cannot be written as JSON")]
    Description(#[source] serde_json::Error),
    /// An entry of [`Plugin::EXAMPLES`] is malformed.
    #[error("`EXAMPLES[{index}]` is not JSON")]
    Example {
        /// Which entry.
        index: usize,
        /// What is wrong with it.
        source: serde_json::Error,
    },
}

/// Describes the plugin.
///
/// # Errors
/// When the default parameters or a schema cannot be written as JSON, an example is not JSON, or the claim or a
/// reading names an unknown public input.
pub fn describe<P: AnyPlugin>() -> Result<Description, Error> {
    describe::describe::<P::Field, P::Plugin>()
}

/// Records the circuit for these parameters, twice: under stock halo2 it is laid out anew for the key and
/// for each proof, and has to be the same one every time.
///
/// # Errors
/// When the parameters are no good, or the circuit cannot be recorded or changes from call to call.
pub fn circuit<P: AnyPlugin>(params_json: &str) -> Result<ir::Circuit, Error> {
    let params = params::<P>(params_json)?;
    let first = {
        let first = recorded::<P>(&params)?;
        if first.layout.copies.len() > COMPARED_COPIES_MAX {
            return Ok(first);
        }
        first.digest()
    };
    let circuit = recorded::<P>(&params)?;
    if circuit.digest() != first {
        return Err(Error::ChangingCircuit);
    }
    Ok(circuit)
}

/// Records the circuit once. A node calls the plugin twice, and compares.
#[cfg(target_arch = "wasm32")]
pub(crate) fn circuit_once<P: AnyPlugin>(params_json: &str) -> Result<ir::Circuit, Error> {
    recorded::<P>(&params::<P>(params_json)?)
}

fn recorded<P: AnyPlugin>(params: &Params<P>) -> Result<ir::Circuit, Error> {
    let public_inputs = P::Plugin::public_inputs(params);
    for input in &public_inputs {
        if !P::Plugin::PUBLIC_INPUTS
            .iter()
            .any(|(name, _)| *name == input.name)
        {
            return Err(Error::UndescribedPublicInput {
                name: input.name.clone(),
            });
        }
    }
    let k = P::Plugin::k(params);
    // Nothing of the author's runs between `shape` and `configure`.
    let mut circuit = record::circuit_over(&P::Plugin::shape(params), k, public_inputs)?;
    circuit.accumulator = P::Plugin::accumulator(params);
    if let ir::Backend::Halo2Kzg {
        compress_selectors, ..
    } = &mut circuit.backend
    {
        *compress_selectors = P::Plugin::COMBINE_SELECTORS;
        circuit.backend = circuit.backend.with_transcript(P::Plugin::TRANSCRIPT);
    } else if P::Plugin::TRANSCRIPT == ir::Transcript::Poseidon {
        let reason = "only circuits over BN254 can have the Poseidon transcript";
        return Err(record::RecordError::Unsupported(reason.to_owned()).into());
    } else if circuit.accumulator.is_some() {
        let reason = "only circuits over BN254 can have an accumulator";
        return Err(record::RecordError::Unsupported(reason.to_owned()).into());
    } else if !P::Plugin::COMBINE_SELECTORS && wrapper::allows_separate_selectors() {
        selectors::separate(&mut circuit);
    }
    let columns = circuit.constraint_system.instance_columns;
    for input in &circuit.public_inputs {
        if input.column >= columns {
            return Err(Error::NoInstanceColumn {
                name: input.name.clone(),
                column: input.column,
                columns,
            });
        }
    }
    Ok(circuit)
}

/// Records the circuit and applies the platform's rules. Its size is not limited here: that depends on the
/// memory of a node's workers.
///
/// # Errors
/// As [`circuit`], or when the circuit breaks a rule.
pub fn check<P: AnyPlugin>(params_json: &str) -> Result<ir::CheckedCircuit, Error> {
    let limits = ir::Limits {
        k_max: u32::MAX,
        fixed_cells_max: u32::MAX,
        selector_rows_max: u32::MAX,
        copies_max: u32::MAX,
        extended_bytes_max: u64::MAX,
        ..ir::Limits::default()
    };
    circuit::<P>(params_json)?
        .check(&limits)
        .map_err(Error::Refused)
}

/// Records the names of the circuit's regions.
///
/// # Errors
/// As [`circuit`].
pub fn annotate<P: AnyPlugin>(params_json: &str) -> Result<ir::Annotations, Error> {
    let params = params::<P>(params_json)?;
    Ok(record::annotations_over(&P::Plugin::shape(&params))?)
}

/// The author's name for each pair of advice column and row, or an empty one. The circuit is laid out without a
/// witness, so no name contains private data.
///
/// # Errors
/// As [`circuit`].
pub fn cell_names<P: AnyPlugin>(
    params_json: &str,
    cells: &[(u32, u32)],
) -> Result<Vec<String>, Error> {
    let params = params::<P>(params_json)?;
    let collecting = marks::Collecting::start();
    // The circuit must outlive the marks, which ask it for their places.
    let circuit = P::Plugin::shape(&params);
    let names = record::advice_names(&circuit, cells)?;
    let marks = collecting.finish();
    let named = names.into_iter().zip(cells).map(|(name, cell)| {
        let name = name.unwrap_or_default();
        let remark = if name.is_repeated {
            ir::ASSIGNED_TWICE
        } else {
            ""
        };
        marks.name(*cell, name.cell) + remark
    });
    Ok(named.collect())
}

/// Records the witness for one input.
///
/// # Errors
/// When the parameters or the input are no good, or the witness cannot be recorded.
pub fn witness<P: AnyPlugin>(params_json: &str, input_json: &str) -> Result<ir::Witness, Error> {
    Ok(witness_in_pieces::<P>(params_json, input_json)?.map_values(|pieces| pieces.concat()))
}

pub(crate) fn witness_in_pieces<P: AnyPlugin>(
    params_json: &str,
    input_json: &str,
) -> Result<record::WitnessInPieces, Error> {
    let (assigned, _stage) = stage::assign_for_witness(|| assign::<P>(params_json, input_json));
    let assigned = assigned?;
    // Not before there is a circuit: its constructor may choose what `configure` makes.
    let configured = record::Configured::new(&assigned.circuit)?;
    let instance = assigned.instance(configured.instance_columns())?;
    let mut witness = configured
        .assign(&assigned.circuit, &instance)
        .map_err(|error| named::<P>(params_json, error))?;
    witness.public_inputs = assigned
        .public_values
        .iter()
        .flat_map(PrimeField::to_repr)
        .collect();
    Ok(witness)
}

/// The first difference between the layouts of [`Plugin::shape`] and of [`Plugin::assign`] for this input, in words.
/// A key has only the constraints of the first.
///
/// # Errors
/// When the parameters or the input are no good, or a circuit cannot be laid out.
pub fn layout_difference<P: AnyPlugin>(
    params_json: &str,
    input_json: &str,
) -> Result<Option<String>, Error> {
    let params = params::<P>(params_json)?;
    let shape = record::circuit_over(&P::Plugin::shape(&params), K::Auto, Vec::new())?;
    let assigned = assign::<P>(params_json, input_json)?;
    let instance = assigned.instance(shape.constraint_system.instance_columns)?;
    let assigned = record::laid_out(&assigned.circuit, K::Auto, Vec::new(), Some(&instance))?;
    Ok(layouts::difference(&shape, &assigned))
}

/// Runs `MockProver` on the author's own circuit, after [`layout_difference`] has shown that it is the key's circuit.
///
/// # Errors
/// What failed, one line each.
pub fn mock<P: AnyPlugin>(params_json: &str, input_json: &str) -> Result<(), Vec<String>> {
    let lines = |error: &dyn std::fmt::Display| vec![error.to_string()];
    let recorded = circuit::<P>(params_json).map_err(|error| lines(&error))?;
    // `MockProver` says more about a circuit that cannot be laid out.
    if let Ok(Some(difference)) = layout_difference::<P>(params_json, input_json) {
        return Err(vec![difference]);
    }
    let assigned = assign::<P>(params_json, input_json).map_err(|error| lines(&error))?;
    let instance = assigned
        .instance(recorded.constraint_system.instance_columns)
        .map_err(|error| lines(&error))?;
    let configure = || record::configure(&assigned.circuit, &mut ConstraintSystem::default());
    let (_, foreign) = wrapper::declared_by(configure);
    if let Some(mock) = foreign.and_then(|foreign| foreign.mock) {
        let element = |value: &P::Field| ir::FieldElement(value.to_repr());
        let columns = instance
            .iter()
            .map(|values| values.iter().map(element).collect());
        return mock(recorded.k, columns.collect());
    }
    MockProver::run(recorded.k, &assigned.circuit, instance)
        .map_err(|error| lines(&error))?
        .verify()
        .map_err(|failures| failures.iter().map(ToString::to_string).collect())
}

/// Runs [`mock`] on each of [`Plugin::EXAMPLES`], with the default parameters.
///
/// # Errors
/// What failed in the first bad example, one line each.
pub fn mock_examples<P: AnyPlugin>() -> Result<(), Vec<String>> {
    let description = describe::<P>().map_err(|error| vec![error.to_string()])?;
    let params = description.default_params.as_deref().unwrap_or("{}");
    for (index, example) in P::Plugin::EXAMPLES.iter().enumerate() {
        if let Err(lines) = mock::<P>(params, example) {
            let named = |line| format!("`EXAMPLES[{index}]`: {line}");
            return Err(lines.iter().map(named).collect());
        }
    }
    Ok(())
}

/// An author's circuit with its witness.
struct AssignedCircuit<F, C> {
    circuit: C,
    public_inputs: Vec<ir::PublicInput>,
    /// In the order of the public inputs.
    public_values: Vec<F>,
}

/// The error with the author's names, where there are any.
fn named<P: AnyPlugin>(params_json: &str, error: record::RecordError) -> Error {
    let record::RecordError::UnknownAdvice { column, row } = error else {
        return error.into();
    };
    // Of the circuit without its witness: a name must not repeat a value of the input.
    let name = params::<P>(params_json)
        .ok()
        .and_then(|params| record::advice_name(&P::Plugin::shape(&params), column, row));
    match name {
        Some(name) => Error::UnknownAdvice { column, row, name },
        None => error.into(),
    }
}

fn params<P: AnyPlugin>(params_json: &str) -> Result<Params<P>, Error> {
    let params = json::parse(params_json).map_err(Error::Params)?;
    P::Plugin::validate(&params).map_err(Error::Params)?;
    Ok(params)
}

fn assign<P: AnyPlugin>(
    params_json: &str,
    input_json: &str,
) -> Result<AssignedCircuit<P::Field, Circuit<P>>, Error> {
    let params = params::<P>(params_json)?;
    let input = json::parse(input_json).map_err(Error::Input)?;
    let public_inputs = P::Plugin::public_inputs(&params);
    let (circuit, public_values) = P::Plugin::assign(&params, input).map_err(Error::Input)?;
    let declared: u64 = public_inputs
        .iter()
        .map(|input| u64::from(input.rows))
        .sum();
    if public_values.len() as u64 != declared {
        return Err(Error::PublicValues {
            given: public_values.len() as u64,
            declared,
        });
    }
    Ok(AssignedCircuit {
        circuit,
        public_inputs,
        public_values,
    })
}

// === impl AssignedCircuit ===

impl<F: Copy, C> AssignedCircuit<F, C> {
    /// The public values column by column.
    fn instance(&self, columns: u32) -> Result<Vec<Vec<F>>, Error> {
        let mut instance = vec![Vec::new(); columns as usize];
        let mut values = self.public_values.iter().copied();
        for input in &self.public_inputs {
            let Some(column) = instance.get_mut(input.column as usize) else {
                return Err(Error::NoInstanceColumn {
                    name: input.name.clone(),
                    column: input.column,
                    columns,
                });
            };
            column.extend(values.by_ref().take(input.rows as usize));
        }
        Ok(instance)
    }
}
