//! Checks a solution against the circuit, and puts it into words.

use aureole_ir::{ColumnKind, FieldElement, Witness};

use super::changes::Change;
use super::survey::Survey;
use super::{Context, Example};
use crate::cells::{CONSTANT, Field};
use crate::solver::Wide;
use crate::{Finding, FoundCell};

/// The differing cells that a finding names. The later ones usually follow from the first.
const CELLS_SHOWN: usize = 3;

/// The public values that a claim names, so that it fits a line or two.
const VALUES_SHOWN: usize = 4;

/// A number with more bits is written in hexadecimal, since it is probably a hash.
const DECIMAL_BITS: u32 = 128;

/// The differing cells that a forgery keeps. It is as many as a plugin names in one call.
const CELLS_KEPT: usize = 20_000;

const NEGATIVE: &str =
    "-1 is the largest number of the field, so it passes a comparison that it should fail";

/// A witness that satisfies the circuit, and the false claim that a proof of it makes.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
pub struct Forgery {
    claim: String,
    #[cfg_attr(feature = "findings", serde(skip))]
    witness: Witness,
    #[cfg_attr(feature = "findings", serde(skip))]
    differing: Vec<(u32, u32)>,
}

pub(super) enum Kind {
    SecondResult {
        /// The variable whose other value began the forgery.
        changed: usize,
    },
    UncheckedValue {
        changed: usize,
        /// Of the check that fails, if the checks could be evaluated.
        place: Option<String>,
    },
    RefusedInput {
        /// The pointer of the first changed number, with `#` for each index.
        field: String,
        /// Whether a changed number is negative or exceeds 64 bits.
        is_large: bool,
    },
    NegativeInput {
        field: String,
        is_public: bool,
    },
    Collision {
        field: String,
    },
    Impossible,
}

pub(super) struct Counterexample<'a, F> {
    pub(super) kind: Kind,
    /// How its input differs from the example's.
    pub(super) change: Option<&'a Change<F>>,
    pub(super) values: Vec<F>,
    /// The plugin's witness that it is compared with.
    pub(super) honest: &'a [F],
}

// === impl Forgery ===

impl Forgery {
    /// What a proof of the witness claims.
    #[must_use]
    pub fn claim(&self) -> &str {
        &self.claim
    }

    /// The column and the row of the first advice cells that differ from the plugin's witness.
    #[must_use]
    pub fn differing_cells(&self) -> &[(u32, u32)] {
        &self.differing
    }

    /// The witness. It has the example's private values.
    #[must_use]
    pub fn witness(&self) -> &Witness {
        &self.witness
    }
}

// === impl Context ===

impl<F: Field> Context<'_, F> {
    /// The finding, unless the constraint check refuses the witness.
    pub(super) fn finding(
        &self,
        example: &Example,
        survey: &Survey<F>,
        found: &Counterexample<'_, F>,
    ) -> Option<Finding> {
        let (circuit, classes) = (self.forge.circuit, &self.cells.classes);
        let witness = self.cells.witness(
            circuit.circuit(),
            &found.values,
            circuit.shape().rows_usable,
        );
        if !self.accepts(&witness) {
            return None;
        }
        let search = self.forge.around(&witness);
        let mut differing = Vec::from_iter(
            (1..classes.len())
                .filter(|it| found.values[*it] != found.honest[*it])
                .take(CELLS_SHOWN),
        );
        // A circuit from circom has its results in the first rows, and those do not show where the mistake is.
        if let Kind::SecondResult { changed } | Kind::UncheckedValue { changed, .. } = found.kind
            && changed < classes.len()
            && survey.input.is_circom
        {
            differing.retain(|class| *class != changed);
            differing.insert(0, changed);
            differing.truncate(CELLS_SHOWN);
        }
        let describe =
            |it: &usize| search.describe_value(&self.cells, classes[*it].cell, found.values[*it]);
        let cells = Vec::from_iter(differing.iter().map(describe));
        let first = cells.first().map(FoundCell::to_string).unwrap_or_default();
        let are_shown = self.forge.reveal || !example.is_private;
        let input = found.change.map_or_else(
            || "the example's input".to_owned(),
            |change| {
                let pointers = change
                    .values
                    .iter()
                    .take(2)
                    .map(|it| &survey.input.leaves[it.0].pointer);
                let words = pointers
                    .zip(["{0}", "{1}"])
                    .fold(change.words.to_owned(), |words, (pointer, place)| {
                        words.replace(place, &format!("`{pointer}`"))
                    });
                let numbers = change
                    .values
                    .iter()
                    .take(2)
                    .map(|(_, value)| number(*value));
                let values = match are_shown {
                    true => format!(" ({})", Vec::from_iter(numbers).join(" and ")),
                    false => String::new(),
                };
                format!("an input with {}", words.replace("{values}", &values))
            },
        );
        let public = self.public_values(found, are_shown);
        let mut finding = match &found.kind {
            Kind::SecondResult { .. } => Finding {
                rule: "second_result",
                region: search.gadget(differing.first().and_then(|it| classes[*it].region)),
                title: format!("{first} can take another value, which gives a second result"),
                why: "with the input held, the constraints leave the prover a choice that changes a public input".to_owned(),
                cure: "add the gate, range check or copy that leaves the first of these cells only one value",
                ..Finding::default()
            },
            Kind::UncheckedValue { place, .. } => Finding {
                rule: "unchecked_value",
                region: search.gadget(differing.first().and_then(|it| classes[*it].region)),
                title: match place {
                    Some(place) => format!("{first} can take another value, with which the `assert` at {place} fails"),
                    None => format!("{first} can take another value, which an `assert` never sees"),
                },
                why: "only the witness code evaluates an `assert`, and a prover can use other values than that code".to_owned(),
                cure: match place {
                    Some(_) => "enforce the `assert` with a constraint",
                    None => "enforce the `assert` with a constraint; to learn whether this value fails it, keep the output of \
                             `circom --r1cs --wasm --sym` in this folder",
                },
                ..Finding::default()
            },
            Kind::RefusedInput { field, is_large } => Finding {
                rule: "refused_input",
                region: field.clone(),
                gate: if *is_large { "beyond 64 bits" } else { "" }.to_owned(),
                title: format!("the plugin refuses {input}, but the circuit accepts it"),
                why: "a prover can skip the plugin's checks, its types and its way to compute the witness".to_owned(),
                cure: "if a proof must rule this input out, add a constraint that does; otherwise accept the finding",
                ..Finding::default()
            },
            // A verifier that compares the number takes no such proof, so this is no forgery.
            Kind::NegativeInput { field, is_public: true } => {
                let mut finding = Finding {
                    rule: "negative_input",
                    region: field.clone(),
                    title: format!("only the verifier could check that the public `{field}` is not negative: the circuit limits it from above, but accepts -1"),
                    why: NEGATIVE.to_owned(),
                    cure: "check its range in the circuit, or have each verifier check it and accept the finding",
                    count: 1,
                    ..Finding::default()
                };
                finding.set_example(&example.name, self.forge.params);
                return Some(finding);
            }
            Kind::NegativeInput { field, .. } => Finding {
                rule: "negative_input",
                region: field.clone(),
                title: format!("the circuit limits `{field}` from above, but accepts -1"),
                why: NEGATIVE.to_owned(),
                cure: "check the range of each number before it is compared; if it may be negative, accept the finding",
                ..Finding::default()
            },
            Kind::Collision { field } => Finding {
                rule: "collision",
                region: field.clone(),
                title: format!("{input} gives the same hashes and public inputs"),
                why: "one number makes up for a change of the other before they are hashed, so the hash binds neither".to_owned(),
                cure: "check the range of each packed number, and that each side or flag is a bit",
                ..Finding::default()
            },
            Kind::Impossible => Finding {
                rule: "impossible",
                region: example.name.clone(),
                title: format!("the impossible example `{}` has a forged proof", example.name),
                why: match cells.is_empty() {
                    true => "the plugin's own witness satisfies the circuit",
                    false => "these cells differ from the plugin's witness, and all constraints hold",
                }
                .to_owned(),
                cure: "add the gate, range check or copy that rules the example out",
                ..Finding::default()
            },
        };
        let claim = format!("a proof for {input} verifies{public}");
        finding.count = 1;
        finding.places.extend((!cells.is_empty()).then_some(cells));
        let cells = (1..classes.len())
            .filter(|it| found.values[*it] != found.honest[*it])
            .map(|it| classes[it].cell);
        let cells = cells
            .filter(|(column, _)| column.kind == ColumnKind::Advice)
            .map(|(column, row)| (column.index, row));
        let differing = cells.take(CELLS_KEPT).collect();
        finding.forgery = Some(Forgery {
            claim,
            witness,
            differing,
        });
        finding.set_example(&example.name, self.forge.params);
        Some(finding)
    }

    /// The public values that differ from the plugin's, or else the first ones.
    fn public_values(&self, found: &Counterexample<'_, F>, are_shown: bool) -> String {
        let mut named = Vec::new();
        for values in self.publics.chunk_by(|a, b| a.1 == b.1) {
            named.extend(
                values
                    .iter()
                    .enumerate()
                    .map(|(at, (class, name))| match values.len() {
                        1 => (*class, (*name).to_owned()),
                        _ => (*class, format!("{name}[{at}]")),
                    }),
            );
        }
        named.retain(|it| it.0 != CONSTANT);
        let differs = |class: usize| found.values[class] != found.honest[class];
        if named.iter().any(|it| differs(it.0)) || !are_shown {
            named.retain(|it| differs(it.0));
        }
        let words = named.iter().take(VALUES_SHOWN).map(|(class, name)| {
            let [forged, honest] = [found.values[*class], found.honest[*class]].map(number);
            match found.kind {
                _ if !are_shown => format!("another {name}"),
                Kind::SecondResult { .. } => format!("{name} = {forged} in place of {honest}"),
                _ => format!("{name} = {forged}"),
            }
        });
        let more = (named.len() > VALUES_SHOWN).then(|| "...".to_owned());
        match Vec::from_iter(words.chain(more)).join(", ") {
            words if words.is_empty() => words,
            words => format!(" with {words}"),
        }
    }
}

fn number<F: Field>(value: F) -> String {
    match Wide::signed(value) {
        (magnitude, _) if magnitude.bits() > DECIMAL_BITS => FieldElement(value.to_repr()).to_hex(),
        (magnitude, true) => format!("-{magnitude}"),
        (magnitude, false) => magnitude.to_string(),
    }
}
