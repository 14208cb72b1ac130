//! Searches for counterexamples: witnesses that the circuit accepts, and that prove something false.
//!
//! ```text
//!   document ──▶ survey ──▶ holders ──▶ questions ──▶ counterexample
//!   the input's  the plugin's  the cells of   the solver     checked, and
//!   numbers      witnesses     the input                     put into words
//! ```

mod asserted;
mod borders;
mod changes;
mod collisions;
mod counterexample;
mod document;
mod harmless;
mod holders;
mod natural;
mod parts;
mod questions;
mod special;
mod splits;
mod survey;
mod undecided;
mod unused;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use aureole_ir::{Annotations, CheckedCircuit, FieldElement, Witness};

pub use self::asserted::Replayed;
pub use self::counterexample::Forgery;
pub use self::document::Document;
use self::holders::{Holders, Names};
use self::questions::at;
use self::survey::Survey;
use self::undecided::Undecided;
use crate::cells::{Cells, Field, public_cells};
use crate::effort::Effort;
use crate::solver::{Model, Solver};
use crate::{Report, Search};

/// The most advice cells of a circuit that is searched. The solver needs about 300 bytes for each.
const CELLS_MAX: u64 = 1 << 22;

/// A plugin with fixed parameters, as the search calls it.
pub trait Witnesses {
    /// The witness for an input in JSON, or `None` if the plugin refuses it or panics.
    ///
    /// # Errors
    /// If the plugin could not be run.
    fn witness(&mut self, input: &str) -> Result<Option<Witness>, String>;

    /// The JSON pointer at which the plugin refused the latest input, if it gave one.
    fn refused_at(&self) -> Option<&str> {
        None
    }

    /// The author's name for each pair of advice column and row. The list may be empty.
    fn cell_names(&mut self, cells: &[(u32, u32)]) -> Vec<String>;
}

/// An input that has a proof, or that must have none.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Example {
    /// What reports call it.
    pub name: String,
    /// The input.
    pub input: Document,
    /// If the example must be impossible: the public inputs that it gives, by name.
    pub impossible: Option<BTreeMap<String, Vec<FieldElement>>>,
    /// The JSON pointers of the parts of an impossible input that a forger may choose.
    pub open: Vec<String>,
    /// Whether the input may be a real secret. A forged public input can repeat it, so reports then show no value.
    pub is_private: bool,
}

/// What the search says of an example that must be impossible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "findings",
    derive(serde::Serialize),
    serde(rename_all = "snake_case")
)]
#[non_exhaustive]
pub enum Verdict {
    /// A witness satisfies the circuit.
    Forged,
    /// The constraints rule out every witness.
    Refuted,
    /// Neither was shown.
    Undecided,
    /// The solver found no values for the example's open parts. To rule them all out, it would have to invert a hash.
    NotForged,
}

/// The verdict on one example that must be impossible.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
#[non_exhaustive]
pub struct Judgement {
    /// The example's name.
    pub example: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The verdict with its reason, in one line.
    pub detail: String,
}

/// A search for counterexamples in one circuit.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Forge<'a> {
    /// The circuit.
    pub circuit: &'a CheckedCircuit,
    /// Its regions.
    pub annotations: &'a Annotations,
    /// Its parameters as JSON, for reports.
    pub params: &'a str,
    /// The examples with these parameters.
    pub examples: &'a [Example],
    /// For JSON pointers into the input, the names of the cells or public inputs that hold that part.
    pub input_cells: &'a [(String, Vec<String>)],
    /// If only the plugin checks some values that it computes: the column and the row of the advice cells that are
    /// known to hold those.
    pub asserted: Option<&'a [(u32, u32)]>,
    /// Runs those checks on a forged witness of an input in JSON. Where it cannot, each choice in such a cell is a finding.
    pub replay: &'a dyn Fn(&str, &Witness) -> Replayed,
    /// Whether findings have their cells' values, which are private.
    pub reveal: bool,
    /// The time for each example. Without it only the solver's limit of steps ends the search.
    pub time: Option<Duration>,
    /// Whether a question that the solver gives up is asked again with more steps, until that time is over.
    pub persists: bool,
}

/// What all examples of one circuit share.
struct Context<'a, F> {
    forge: &'a Forge<'a>,
    /// The table without a witness.
    cells: Cells<F>,
    /// The class of each public value, with the name of its public input.
    publics: Vec<(usize, &'a str)>,
    /// Made when the first example needs it.
    model: OnceCell<Model<F>>,
    names: OnceCell<Names>,
    check: &'a dyn Fn(&Witness) -> bool,
}

// === impl Example ===

impl Example {
    /// An example that has a proof, and is no secret.
    #[must_use]
    pub fn new(name: String, input: Document) -> Self {
        Self {
            name,
            input,
            impossible: None,
            open: Vec::new(),
            is_private: false,
        }
    }
}

// === impl Verdict ===

impl Verdict {
    /// Whether the example is as its author expects.
    #[must_use]
    pub fn passes(self) -> bool {
        matches!(self, Self::Refuted | Self::NotForged)
    }
}

// === impl Forge ===

impl<'a> Forge<'a> {
    /// A search without a time limit, which shows no private value.
    #[must_use]
    pub fn new(
        circuit: &'a CheckedCircuit,
        annotations: &'a Annotations,
        params: &'a str,
        examples: &'a [Example],
    ) -> Self {
        Self {
            circuit,
            annotations,
            params,
            examples,
            input_cells: &[],
            asserted: None,
            replay: &|_, _| Replayed::Unknown,
            reveal: false,
            time: None,
            persists: false,
        }
    }

    /// Adds counterexamples, verdicts and notes to a report. `F` is the circuit's field. A counterexample must pass
    /// this crate's check of the constraints, and also `check`.
    pub fn run<F: Field>(
        &self,
        plugin: &mut dyn Witnesses,
        check: &dyn Fn(&Witness) -> bool,
        report: &mut Report,
    ) {
        let mut context = Context::<F>::new(self, check);
        let effort = || self.time.map_or_else(Effort::unbounded, Effort::within);
        // An impossible input that the plugin refuses has no witness. It takes the cells of a good one.
        let mut known = Vec::new();
        let mut lacking = Undecided::NoGoodExample;
        for example in self.examples.iter().filter(|it| it.impossible.is_none()) {
            let effort = effort();
            let searched = match &mut context {
                Ok(context) => context.search(example, plugin, &effort, &mut known, report),
                Err(reason) => Err(reason.clone()),
            };
            if let Err(reason) = searched.map_err(|reason| reason.with_clock(&effort)) {
                reason.report(&example.name, self.params, report);
                if let Undecided::Time | Undecided::TooLarge(_) = reason {
                    lacking = reason;
                }
            }
        }
        for example in self.examples.iter().filter(|it| it.impossible.is_some()) {
            let effort = effort();
            let judged = match &context {
                Ok(context) => context.judge(example, plugin, &effort, &known),
                Err(reason) => Err(reason.clone()),
            };
            let (verdict, detail) = match judged.map_err(|reason| reason.with_clock(&effort)) {
                Ok(None) => (
                    Verdict::Refuted,
                    "refuted: no witness satisfies the circuit".to_owned(),
                ),
                Err(Undecided::Open(_) | Undecided::Steps) if !example.open.is_empty() => (
                    Verdict::NotForged,
                    "not forged: the solver found no values for the open parts, which does not rule them out".to_owned(),
                ),
                Err(Undecided::NoGoodExample) => (Verdict::Undecided, format!("undecided: {lacking}")),
                Err(reason) => (Verdict::Undecided, format!("undecided: {reason}")),
                Ok(Some(finding)) => {
                    let detail =
                        format!("forged: {}", finding.forgery().map_or("", Forgery::claim));
                    report.findings.push(finding);
                    (Verdict::Forged, detail)
                }
            };
            let example = example.name.clone();
            report.judgements.push(Judgement {
                example,
                verdict,
                detail,
            });
        }
    }

    /// The search around a witness, which checks it and describes its cells.
    fn around(&self, witness: &'a Witness) -> Search<'a> {
        Search {
            reveal: self.reveal,
            ..Search::new(self.circuit, self.annotations, witness)
        }
    }
}

// The examples are private.
impl fmt::Debug for Forge<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Forge").finish_non_exhaustive()
    }
}

// === impl Context ===

impl<'a, F: Field> Context<'a, F> {
    fn new(forge: &'a Forge<'a>, check: &'a dyn Fn(&Witness) -> bool) -> Result<Self, Undecided> {
        let shape = forge.circuit.shape();
        let count = u64::from(shape.advice_columns) * u64::from(shape.rows);
        if count > CELLS_MAX {
            return Err(Undecided::TooLarge(format!(
                "the circuit has {count} advice cells, and the solver takes {CELLS_MAX}"
            )));
        }
        let empty = Witness {
            advice_rows: vec![0; shape.advice_columns as usize],
            ..Witness::default()
        };
        let cells: Cells<F> = forge.around(&empty).cells(&Effort::unbounded())?;
        let publics = public_cells(forge.circuit.circuit());
        let publics = publics
            .map(|(cell, name)| (cells.class_of(cell), name))
            .collect();
        Ok(Self {
            forge,
            cells,
            publics,
            model: OnceCell::new(),
            names: OnceCell::new(),
            check,
        })
    }

    fn solver<'b>(&'b self, effort: &'b Effort) -> Result<Solver<'b, F>, Undecided> {
        let too_large = |reason| match reason {
            Undecided::Steps => {
                Undecided::TooLarge("the constraints have too many terms for the solver".to_owned())
            }
            other => other,
        };
        let model = match self.model.get() {
            Some(model) => model,
            None => {
                let (circuit, rows) = (
                    self.forge.circuit.circuit(),
                    self.forge.circuit.shape().rows_usable,
                );
                let model = Model::new(&circuit.constraint_system, &self.cells, rows, effort);
                let model = model.map_err(|stop| too_large(stop.into()))?;
                self.model.get_or_init(|| model)
            }
        };
        Solver::new(model, effort).map_err(|halt| too_large(halt.into()))
    }

    /// Gives the model the lemmas that the solver needs to get from an input to its results.
    fn add_lemmas(
        &mut self,
        survey: &Survey<F>,
        holders: &Holders,
        effort: &Effort,
    ) -> Result<(), Undecided> {
        let mut solver = self.solver(effort)?;
        let witness = solver.model.with_helpers(&survey.own.values);
        let mut lemmas = Vec::new();
        let input = [
            holders.certain(&survey.numbers, &witness),
            at(&holders.doubtful, &witness),
        ];
        if solver.hold(&input.concat())? {
            // The lemmas that were found before the limit of steps hold too.
            let _ = solver.lemmas(&witness, &mut lemmas);
        }
        if let Some(model) = self.model.get_mut() {
            lemmas.into_iter().for_each(|lemma| model.add_lemma(lemma));
        }
        Ok(())
    }

    /// Whether a witness passes both checks of the constraints.
    fn accepts(&self, witness: &Witness) -> bool {
        let equations = self
            .forge
            .around(witness)
            .equations::<F>(&Effort::unbounded());
        equations.is_ok_and(|it| it.is_some()) && (self.check)(witness)
    }

    /// Asks both questions about an example that has a proof.
    fn search(
        &mut self,
        example: &Example,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
        known: &mut Vec<(Survey<F>, Holders)>,
        report: &mut Report,
    ) -> Result<(), Undecided> {
        let witness = plugin
            .witness(&example.input.to_json())
            .map_err(Undecided::Failed)?;
        let witness = witness
            .ok_or_else(|| Undecided::Failed("the plugin refuses the example".to_owned()))?;
        let located = self.locate(example, &witness, plugin, effort);
        let (mut survey, holders) = located.map_err(|reason| match reason {
            Undecided::Steps => Undecided::TooLarge(
                "the solver used all its steps to find the input's cells".to_owned(),
            ),
            other => other,
        })?;
        report.finished &= !survey.is_hurried;
        if known.is_empty() && holders.unknown().is_none() {
            self.add_lemmas(&survey, &holders, effort)?;
        }
        report.has_asked = true;
        let mut asked = self.ask(example, &survey, &holders, plugin, effort, report);
        if let Ok(()) | Err(Undecided::Open(_) | Undecided::Steps) = asked {
            let further = self.ask_further(example, &mut survey, &holders, plugin, effort, report);
            asked = further.and(asked);
        }
        let is_open = |asked: &Result<(), Undecided>, report: &Report| {
            matches!(asked, Err(Undecided::Open(_) | Undecided::Steps))
                && report.findings.iter().all(|it| it.forgery.is_none())
        };
        while self.forge.persists && is_open(&asked, report) && effort.raise_limits() {
            asked = match self.ask_again(example, &survey, &holders, effort, report) {
                Ok(Some(_)) => Ok(()),
                // Each question was asked, so the end of the time leaves the search finished.
                _ => Err(Undecided::Open(
                    "a second result was neither found nor ruled out in the time",
                )),
            };
        }
        survey.trials = Vec::new();
        known.push((survey, holders));
        asked
    }
}
