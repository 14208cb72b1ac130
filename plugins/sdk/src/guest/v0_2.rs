//! Version 0.2.0 of the contract, which names a circuit's proof system and field.

use super::{
    AnyPlugin, Component, Description, convert, described, error, ir, native, report_panics,
};
use crate::{CircuitField, phases, record::WitnessInPieces};

/// What `wit-bindgen` makes of this version and the next. Types that did not change are those of version 0.1.0.
#[allow(
    missing_docs,
    missing_debug_implementations,
    unreachable_pub,
    unsafe_code,
    unused,
    unused_qualifications,
    clippy::all,
    reason = "generated: the component ABI is raw pointers, and the WIT file has the documentation"
)]
pub mod bindings {
    include!("generated/circuit_in_pieces.rs");
}

use super::types as shared;
use bindings::aureole::circuit0_2_0::types;
use bindings::exports::aureole::circuit0_2_0::plugin::Guest;

impl<P: AnyPlugin> Guest for Component<P> {
    fn describe() -> types::Description {
        report_panics();
        description::<P::Field, P::Plugin>(described::<P>())
    }

    fn circuit(params: String) -> Result<types::Circuit, shared::Error> {
        report_panics();
        let recorded = native::circuit_once::<P>(&params).map_err(error)?;
        if recorded.accumulator.is_some() {
            let message =
                "the circuit has an accumulator, which this node cannot check: upgrade the node";
            return Err(shared::Error::Internal(message.to_owned()));
        }
        Ok(circuit(recorded))
    }

    fn annotate(params: String) -> Result<shared::Annotations, shared::Error> {
        report_panics();
        native::annotate::<P>(&params)
            .map(convert::annotations)
            .map_err(error)
    }

    fn witness(
        params: String,
        input: String,
        challenges: Vec<Vec<shared::FieldElement>>,
    ) -> Result<shared::Witness, shared::Error> {
        report_panics();
        let witness = phase::<P>(&params, &input, &challenges)?;
        Ok(convert::witness(
            witness.map_values(|pieces| pieces.concat()),
        ))
    }
}

/// Records the phase that follows these challenges.
pub(super) fn phase<P: AnyPlugin>(
    params: &str,
    input: &str,
    challenges: &[Vec<shared::FieldElement>],
) -> Result<WitnessInPieces, shared::Error> {
    let record = || native::witness_in_pieces::<P>(params, input);
    let witness = match challenges {
        [] => record(),
        [drawn] => {
            let drawn = drawn.iter();
            let drawn = drawn.map(|value| ir::FieldElement::from_limbs((*value).into()));
            phases::second(&drawn.collect::<Vec<_>>(), record)
        }
        _ => {
            let message = "the host asks for a third phase, and circuits may have two";
            return Err(shared::Error::Internal(message.to_owned()));
        }
    };
    witness.map_err(error)
}

fn description<F: CircuitField, P: crate::Plugin<F>>(
    description: Description,
) -> types::Description {
    types::Description {
        name: description.name,
        version: description.version,
        summary: description.summary,
        backend: F::BACKEND.with_transcript(P::TRANSCRIPT).name().to_owned(),
        field: F::FIELD.name().to_owned(),
        params_schema: description.params_schema,
        input_schema: description.input_schema,
        default_params: description.default_params,
        public_inputs: convert::described_public_inputs(description.public_inputs),
    }
}

fn circuit(mut circuit: ir::Circuit) -> types::Circuit {
    types::Circuit {
        k: circuit.k,
        constraint_system: take_constraint_system(&mut circuit),
        layout: convert::layout(&circuit.layout),
        public_inputs: convert::public_inputs(circuit.public_inputs),
    }
}

pub(super) fn take_constraint_system(circuit: &mut ir::Circuit) -> types::ConstraintSystem {
    let (mut cs, phases) = (
        std::mem::take(&mut circuit.constraint_system),
        circuit.phases(),
    );
    let lookups = std::mem::take(&mut cs.lookups).into_iter();
    let lookups = lookups.map(|lookup| types::Lookup {
        inputs: lookup.inputs,
        table: lookup
            .table
            .into_iter()
            .map(|column| column_node(&mut cs, column))
            .chain(lookup.computed_table)
            .collect(),
    });
    let lookups = lookups.collect();
    types::ConstraintSystem {
        fixed_columns: cs.fixed_columns,
        advice_phases: (0..cs.advice_columns as usize)
            .map(|column| phases.of_column(column))
            .collect(),
        instance_columns: cs.instance_columns,
        challenge_phases: phases.challenges(),
        simple_selectors: convert::simple_selectors(&cs.selectors),
        combine_selectors: !matches!(
            circuit.backend.base(),
            ir::Backend::Halo2Kzg {
                compress_selectors: false,
                ..
            }
        ),
        advice_queries: convert::queries(cs.advice_queries),
        instance_queries: convert::queries(cs.instance_queries),
        fixed_queries: convert::queries(cs.fixed_queries),
        expressions: cs.expressions.into_iter().map(expression).collect(),
        gates: cs.gates.into_iter().map(convert::gate).collect(),
        lookups,
        permutation: cs.permutation.into_iter().map(convert::column).collect(),
        constants: cs.constants,
        minimum_degree: cs.minimum_degree,
    }
}

/// The node that reads a fixed column on the current row. If no gate has it, it comes after all others, where
/// the host takes it away again.
fn column_node(cs: &mut ir::ConstraintSystem, column: u32) -> ir::NodeIndex {
    let query = ir::Query {
        column,
        rotation: 0,
    };
    // `lookup` has queried it.
    let query = cs.fixed_queries.iter().position(|other| *other == query);
    let node = ir::Expression::Fixed(query.map_or(u32::MAX, |query| query as u32));
    let known = cs.expressions.iter().position(|other| *other == node);
    known.unwrap_or_else(|| {
        cs.expressions.push(node);
        cs.expressions.len() - 1
    }) as u32
}

fn expression(expression: ir::Expression) -> types::Expression {
    match expression {
        ir::Expression::Constant(value) => match ir::Phases::placeholder_of(&value) {
            Some(challenge) => types::Expression::Challenge(challenge.into()),
            None => types::Expression::Constant(convert::element(value)),
        },
        ir::Expression::Selector(index) => types::Expression::Selector(index),
        ir::Expression::Fixed(index) => types::Expression::Fixed(index),
        ir::Expression::Advice(index) => types::Expression::Advice(index),
        ir::Expression::Instance(index) => types::Expression::Instance(index),
        ir::Expression::Negated(of) => types::Expression::Negated(of),
        ir::Expression::Sum(left, right) => types::Expression::Sum((left, right)),
        ir::Expression::Product(left, right) => types::Expression::Product((left, right)),
        ir::Expression::Scaled(of, by) => types::Expression::Scaled((of, convert::element(by))),
    }
}
