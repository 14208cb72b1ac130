//! A circuit's picture and formulas, for people who inspect it.
//!
//! They are made in the child process, because a plugin chooses their size.

use std::time::Instant;

use aureole_api::rest::{ConstraintFormula, Drawing, LookupFormula};
use aureole_draw::{Formula, Formulas, layout, svg};
use aureole_ir::{Annotations, CheckedCircuit};
use serde::Serialize;
use serde_json::json;

use super::micros;
use super::prover::malformed;
use crate::frame::Blobs;
use crate::limits::{DRAWING_FORMULAS_BYTES_MAX, DRAWING_FORMULAS_MAX, DRAWING_SVG_BYTES_MAX};
use crate::message::Reply;

/// Answers [`Request::Draw`](crate::message::Request::Draw).
pub(super) fn draw(
    circuit: &CheckedCircuit,
    title: &str,
    blobs: &Blobs,
) -> Result<(Reply, Blobs), Reply> {
    let start = Instant::now();
    let annotations = match blobs.first() {
        Some(bytes) => Annotations::decode(bytes).map_err(|error| malformed(&error))?,
        None => Annotations::default(),
    };
    let picture = svg(&layout(circuit, &annotations, title));

    let system = &circuit.circuit().constraint_system;
    let formulas = &Formulas::new(system, circuit.circuit().field);
    let constraints = system.gates.iter().flat_map(|gate| {
        gate.constraints.iter().map(move |constraint| {
            let Formula { when, polynomial } = formulas.polynomial(constraint.expression);
            ConstraintFormula {
                gate: gate.name.clone(),
                name: constraint.name.clone(),
                selectors: when,
                polynomial,
            }
        })
    });
    let lookups = system.lookups.iter().map(|lookup| {
        let aureole_draw::LookupFormula { inputs, table } = formulas.lookup(lookup);
        LookupFormula { inputs, table }
    });
    let (constraints, lookups) = (first(constraints), first(lookups));
    let all: usize = system.gates.iter().map(|gate| gate.constraints.len()).sum();
    let drawing = Drawing {
        svg: (picture.len() <= DRAWING_SVG_BYTES_MAX).then_some(picture),
        more: (all + system.lookups.len() - constraints.len() - lookups.len()) as u64,
        constraints,
        lookups,
    };
    let reply = Reply::Made {
        log: Vec::new(),
        micros: micros(start.elapsed()),
    };
    Ok((reply, vec![json!(drawing).to_string().into_bytes()]))
}

/// The first formulas of one of the two lists, as far as they fit its share.
fn first<T: Serialize>(formulas: impl Iterator<Item = T>) -> Vec<T> {
    let mut bytes = 0;
    let fits = |formula: &T| {
        bytes += json!(formula).to_string().len();
        bytes <= DRAWING_FORMULAS_BYTES_MAX / 2
    };
    formulas
        .take(DRAWING_FORMULAS_MAX)
        .take_while(fits)
        .collect()
}
