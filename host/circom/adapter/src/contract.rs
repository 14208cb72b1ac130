//! The functions of the plugin contract. Only `witness` runs circom's code, so that code cannot change the key.

use aureole_circom_tables::{Input, Names, Tables, read_input};
use aureole_ir::flat;
use aureole_sdk::guest::bindings::aureole::circuit::types;
use aureole_sdk::guest::v0_2::bindings::aureole::circuit0_2_0::types as v0_2;
use aureole_sdk::guest::v0_2::bindings::exports::aureole::circuit0_2_0::plugin;
use aureole_sdk::guest::v0_2::bindings::exports::aureole::circuit0_3_0::pieces;
use aureole_sdk::guest::v0_5::bindings::exports::aureole::circuit0_5_0::names;

use crate::{circom, convert, replay};

struct Plugin;

aureole_sdk::guest::v0_2::bindings::export!(Plugin with_types_in aureole_sdk::guest::v0_2::bindings);
aureole_sdk::guest::v0_5::bindings::export!(Plugin with_types_in aureole_sdk::guest::v0_5::bindings);

impl plugin::Guest for Plugin {
    fn describe() -> v0_2::Description {
        let tables = circom::tables();
        let signals = tables.public_signals.into_iter();
        let public_inputs = signals.map(|signal| types::PublicInputDescription {
            name: signal.name,
            summary: signal.summary,
        });
        v0_2::Description {
            name: tables.name,
            version: tables.version,
            summary: tables.summary,
            backend: tables.layout.prime.backend().name().to_owned(),
            field: tables.layout.prime.field().name().to_owned(),
            params_schema: tables.params_schema,
            input_schema: tables.input_schema,
            default_params: Some("{}".to_owned()),
            public_inputs: public_inputs.collect(),
        }
    }

    fn circuit(_params: String) -> Result<v0_2::Circuit, types::Error> {
        let circuit = recorded_circuit();
        Ok(v0_2::Circuit {
            k: circuit.k,
            constraint_system: circuit.constraint_system,
            layout: types::Layout {
                fixed_fills: Vec::new(),
                fixed_cells: circuit.fixed_cells.concat(),
                selector_rows: Vec::new(),
                copies: circuit.copies.concat(),
            },
            public_inputs: circuit.public_inputs,
        })
    }

    fn annotate(_params: String) -> Result<types::Annotations, types::Error> {
        let tables = circom::tables();
        let regions = tables.names.unpack().regions(&tables.layout);
        Ok(types::Annotations {
            regions: regions.into_iter().map(convert::region).collect(),
        })
    }

    fn witness(
        _params: String,
        input: String,
        _challenges: Vec<Vec<types::FieldElement>>,
    ) -> Result<types::Witness, types::Error> {
        let witness = recorded_witness(&input)?;
        Ok(types::Witness {
            advice_rows: witness.advice_rows,
            advice_values: witness.advice_values.concat(),
            denominators: Vec::new(),
            public_inputs: witness.public_inputs,
        })
    }
}

impl pieces::Guest for Plugin {
    fn circuit(_params: String) -> Result<pieces::RecordedCircuit, pieces::CircuitError> {
        Ok(recorded_circuit())
    }

    fn witness(
        _params: String,
        input: String,
        _challenges: Vec<Vec<types::FieldElement>>,
    ) -> Result<pieces::RecordedWitness, types::Error> {
        recorded_witness(&input)
    }
}

impl names::Guest for Plugin {
    fn cell_names(_params: String, cells: Vec<(u32, u32)>) -> Result<Vec<String>, types::Error> {
        let tables = circom::tables();
        let names: Names = tables.names.unpack();
        let names = names.of_cells(&tables.layout, &cells);
        let inputs = tables.inputs.unpack();
        let inputs = std::collections::BTreeSet::from_iter(inputs.iter().map(|input| &*input.name));
        // The search for missing constraints knows an input's cell by a name that is a JSON pointer.
        let as_pointer = |(name, template): (String, Option<&String>)| match (
            name.split(['.', '[']).next(),
            template,
        ) {
            (Some(signal), _) if inputs.contains(signal) => Input::pointer(&name),
            (_, Some(template)) => format!("{name} (template {template})"),
            _ => name,
        };
        Ok(names.into_iter().map(as_pointer).collect())
    }
}

fn recorded_circuit() -> pieces::RecordedCircuit {
    let Tables {
        layout,
        public_signals,
        ..
    } = circom::tables();
    let circuit = layout.circuit(&public_signals);
    pieces::RecordedCircuit {
        k: circuit.k,
        constraint_system: convert::constraint_system(circuit.constraint_system),
        public_inputs: circuit
            .public_inputs
            .into_iter()
            .map(convert::public_input)
            .collect(),
        accumulator: None,
        fixed_fills: Vec::new(),
        fixed_cells: vec![flat::fixed_cells_bytes(&circuit.layout.fixed_cells)],
        selector_rows: Vec::new(),
        copies: vec![flat::copies_bytes(&circuit.layout.copies)],
    }
}

fn recorded_witness(input: &str) -> Result<pieces::RecordedWitness, types::Error> {
    let refused = |path, message| types::Error::Input(types::Problem { path, message });
    let tables = circom::tables();
    let inputs = tables.inputs.unpack();
    let values = read_input(tables.layout.prime, &inputs, input)
        .map_err(|error| refused(error.path, error.message))?;
    let ran = match tables.replayed_signals {
        Some(signals) => replay::run(&tables, signals, &inputs, &values),
        None => circom::run(&tables, &inputs, &values),
    };
    ran.map_err(|message| refused(String::new(), message))?;

    let columns = tables.layout.witness(circom::wire).columns;
    let public_signals = tables.public_signals.iter().map(|signal| signal.size).sum();
    Ok(pieces::RecordedWitness {
        advice_rows: columns.iter().map(|column| column.len() as u32).collect(),
        advice_values: columns.into_iter().map(Vec::into_flattened).collect(),
        denominators: Vec::new(),
        public_inputs: (1..=public_signals).flat_map(circom::wire).collect(),
    })
}
