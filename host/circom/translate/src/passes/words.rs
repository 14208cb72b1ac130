//! Gives one wire to wires that several long sums use in the same proportions, such as the bits of a word.

use std::collections::BTreeMap;

use aureole_circom_check::Scalar;
use aureole_circom_tables::{Element, Wire};
use rustc_hash::FxHashMap;

use crate::cover::USUAL_WIDTH;
use crate::polynomial::{Monomial, Polynomial};
use crate::system::{Id, System, TERMS_MAX};

/// A sum of at most three rows has too little to share.
const LONG_TERMS: usize = 3 * USUAL_WIDTH + 1;

/// Wires, and the sums in which they have the same proportions.
struct Word {
    members: Vec<Wire>,
    sums: Vec<Id>,
}

pub(super) fn join<F: Scalar>(system: &mut System<F>) {
    for word in find(system) {
        // The definition takes a cell for each member and one for the word, and perhaps most of a further row.
        let saved_cells = (word.members.len() - 1) * word.sums.len();
        if saved_cells > word.members.len() + 1 + USUAL_WIDTH {
            replace(system, &word);
        }
    }
}

fn find<F: Scalar>(system: &mut System<F>) -> Vec<Word> {
    let mut sums_of_wire = BTreeMap::<Wire, Vec<Id>>::new();
    for id in system.ids() {
        if (LONG_TERMS..=TERMS_MAX).contains(&system.get(id).len()) {
            for wire in system.get(id).linear_wires() {
                sums_of_wire.entry(wire).or_default().push(id);
            }
        }
    }
    let mut words: Vec<Word> = Vec::new();
    let mut word_of_proportions = FxHashMap::<Vec<(Id, Element)>, usize>::default();
    for (wire, sums) in sums_of_wire.into_iter().filter(|(_, sums)| sums.len() > 1) {
        let first = coefficient(system, sums[0], wire);
        let factor = system.inverses.of(first);
        let proportion = |&id: &Id| (id, (coefficient(system, id, wire) * factor).to_repr());
        let proportions = sums.iter().map(proportion).collect();
        let index = *word_of_proportions.entry(proportions).or_insert_with(|| {
            let members = Vec::new();
            words.push(Word { members, sums });
            words.len() - 1
        });
        words[index].members.push(wire);
    }
    words
}

fn replace<F: Scalar>(system: &mut System<F>, word: &Word) {
    let term = |&wire: &Wire| {
        (
            Monomial::Wire(wire),
            coefficient(system, word.sums[0], wire),
        )
    };
    let terms = Polynomial::from_iter(word.members.iter().map(term));
    // With its least coefficient as the unit, a word of bits is a small number, which is cheap to commit to.
    let coefficients = terms.terms().iter().map(|term| term.1);
    let integer = |value: F| {
        let [a, b, c, d] = value.element().to_limbs();
        [d, c, b, a]
    };
    let unit = coefficients
        .min_by_key(|&value| integer(value).min(integer(-value)))
        .unwrap_or_default();
    let definition = terms.scaled(system.inverses.of(unit));
    let to_cancel = system.inverses.of(definition.terms()[0].1);
    let added = system.add_wire(definition);
    for &id in &word.sums {
        let multiple = coefficient(system, id, word.members[0]) * to_cancel;
        let shorter = system.get(id).plus(multiple, system.get(added.id));
        system.note_uses(id, [added.wire]);
        system.replace(id, shorter, None);
        system.note_sum(id, added.id, &Polynomial::constant(multiple));
    }
}

fn coefficient<F: Scalar>(system: &System<F>, id: Id, wire: Wire) -> F {
    system.get(id).coefficient(Monomial::Wire(wire))
}
