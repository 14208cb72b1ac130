//! What a search found, as data and as text.

use std::collections::BTreeMap;
use std::fmt;

use aureole_ir::{Lint, unprintable};

use crate::probe::Counts;
use crate::{Forgery, Judgement};

/// The places that a finding's text shows. Its data has more.
const PLACES_SHOWN: usize = 3;

/// The most cells whose names are asked for: all places of the first fifteen findings.
const NAMES_MAX: usize = 1_000;

/// What a search found. A report without findings does not show that the circuit is sound.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
#[non_exhaustive]
pub struct Report {
    /// Whether the search reached its end in time.
    pub finished: bool,
    /// Whether the solver was asked for a forged proof before the time was over.
    #[cfg_attr(feature = "findings", serde(skip))]
    pub has_asked: bool,
    /// Whether the solver gave up a question.
    pub undecided: bool,
    /// The number of good examples for which the solver has ruled out a second result.
    #[cfg_attr(feature = "findings", serde(skip))]
    pub with_one_result: usize,
    /// The suspected mistakes.
    pub findings: Vec<Finding>,
    /// Remarks that are true of many correct circuits.
    pub notes: Vec<String>,
    /// The number of cells that the prover chooses, by [region](Finding::region).
    pub free_cells: BTreeMap<String, u64>,
    /// How much the probe looked at.
    #[doc(hidden)]
    #[cfg_attr(feature = "findings", serde(flatten))]
    pub counts: Counts,
    #[cfg_attr(feature = "findings", serde(rename = "impossible"))]
    pub(crate) judgements: Vec<Judgement>,
}

/// One suspected mistake. Its rule, region and gate identify it, and stay the same when rows move.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
#[non_exhaustive]
pub struct Finding {
    /// `gate_off`, `apart`, `untied`, `small`, `unbound`, `free`, `together`, `unread`, `second_result`, `refused_input`,
    /// `unchecked_value`, `negative_input`, `collision`, `unused_check`, `impossible`, `more_free_cells`, `not_searched`,
    /// or a lint's code.
    pub rule: &'static str,
    /// The region's name without its namespaces, and with `#` for each number. For a lint, the item that it is about.
    /// For `refused_input`, the field of the input. For `not_searched`, the cause.
    pub region: String,
    /// The name of a gate of the first cell, with `#` for each number. It may be empty.
    pub gate: String,
    /// The first place and what is odd there, in one line.
    pub title: String,
    /// Why that is suspicious.
    pub why: String,
    /// The usual cure.
    pub cure: &'static str,
    /// The number of places.
    pub count: u64,
    /// The first places. Each has the suspected cell, and then the cell that it was compared with, if there is one.
    pub places: Vec<Vec<FoundCell>>,
    /// The constraints and lookups that read the first cell.
    pub readers: Vec<String>,
    /// What the probe did to the first cell, if the probe found it.
    pub change: Option<&'static str>,
    /// The author's reason to accept it.
    pub accepted: Option<String>,
    pub(crate) forgery: Option<Forgery>,
    pub(crate) example: Option<String>,
    /// As JSON text.
    pub(crate) params: Option<String>,
}

/// A cell of a finding.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "findings", derive(serde::Serialize))]
#[non_exhaustive]
pub struct FoundCell {
    /// `advice`, `fixed` or `instance`.
    pub kind: &'static str,
    /// The column's index among those of its kind.
    pub column: u32,
    /// The row.
    pub row: u32,
    /// The region, with its namespaces.
    pub region: Option<String>,
    /// The row within the region.
    pub offset: Option<u32>,
    /// The author's name for the cell.
    pub name: Option<String>,
    /// Its place in the author's words, which a report shows in place of the region, the column and the row.
    #[cfg_attr(feature = "findings", serde(skip_serializing_if = "Option::is_none"))]
    pub source: Option<String>,
    /// The value in hexadecimal, if the search was told to reveal values.
    #[cfg_attr(feature = "findings", serde(skip_serializing_if = "Option::is_none"))]
    pub value: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Rule {
    GateOff,
    Apart,
    Untied,
    Small,
    Unbound,
    Free,
    Together,
    Unread,
}

/// Replaces each number with `#`.
pub(crate) fn without_numbers(name: &str) -> String {
    let mut characters = Vec::from_iter(
        name.chars()
            .map(|it| if it.is_ascii_digit() { '#' } else { it }),
    );
    characters.dedup_by(|next, kept| (*next, *kept) == ('#', '#'));
    characters.into_iter().collect()
}

// === impl Rule ===

impl Rule {
    /// A finding that has no places yet, with a title for these cells.
    pub(crate) fn finding(self, cells: &[FoundCell]) -> Finding {
        const COPY: &str = "copy the value with `copy_advice`, `constrain_equal`, `constrain_constant` or \
                            `constrain_instance`; if the two are equal by chance, use an input with other numbers";
        const CONSTRAIN: &str = "add the gate, range check or copy that leaves it only one value";
        let (rule, what, why, cure) = match self {
            Self::GateOff => (
                "gate_off",
                "fits a gate that is off",
                "that gate would compute or check the value, and without it a prover can choose another",
                "enable the gate's selector on that row",
            ),
            Self::Apart => (
                "apart",
                "hold the same value, but can move apart",
                "no constraint makes them equal, so a prover can put another value into one of them",
                COPY,
            ),
            Self::Untied => (
                "untied",
                "hold the same value, but no constraint relates them",
                "each is checked by itself, so a prover may find another value that passes for one of them",
                COPY,
            ),
            Self::Small => (
                "small",
                "holds a small number, but can move through the whole field",
                "the input does not account for this number, and no constraint fixes it or limits its range",
                "for a constant or the start of a sum use `assign_advice_from_constant`, or a gate on the first row; \
                 for a bit or a limb add a range check",
            ),
            Self::Unbound => (
                "unbound",
                "is a public input that no constraint reads",
                "a prover can make a proof for any value of it",
                "enable the gate that should read it, or bind it to the cell that computes it, with `constrain_instance`",
            ),
            Self::Free => (
                "free",
                "can be changed alone",
                "all constraints that read it also accept another value",
                CONSTRAIN,
            ),
            Self::Together => (
                "together",
                "can be changed together",
                "a change of the second value makes up for a change of the first, under the same public inputs",
                "check the range of both values, or constrain one of them in another way",
            ),
            Self::Unread => (
                "unread",
                "is not zero and nothing reads it",
                "no gate or lookup that is on reads this value, so a proof says nothing about it",
                "enable the selector of its gate, copy it to where it is used, or do not assign it",
            ),
        };
        let cells = Vec::from_iter(cells.iter().map(FoundCell::to_string)).join(" and ");
        Finding {
            rule,
            title: format!("{cells} {what}"),
            why: why.to_owned(),
            cure,
            ..Finding::default()
        }
    }
}

// === impl Report ===

impl Report {
    pub(crate) fn of_lints(lints: Vec<Lint>) -> Self {
        let mut report = Self::default();
        for Lint { code, item, detail } in lints {
            // If another lint comes from a mistake, a rule or the probe names its cells.
            if code != "lint.gate_always_zero" {
                report.notes.push(format!("{code}: {item}: {detail}"));
                continue;
            }
            let cure = "correct the gate's expression, or remove the gate";
            let (title, region) = (format!("{item}: {code}"), without_numbers(&item));
            match report
                .findings
                .iter_mut()
                .find(|it| it.key() == (code, &region, ""))
            {
                Some(finding) => finding.count += 1,
                None => report.findings.push(Finding {
                    rule: code,
                    region,
                    title,
                    why: detail,
                    cure,
                    count: 1,
                    ..Finding::default()
                }),
            }
        }
        report
    }

    /// The findings that the author has not accepted.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|it| it.accepted.is_none())
    }

    /// Whether the search reached its end, the author has accepted all its findings, and all impossible examples
    /// pass.
    #[must_use]
    pub fn passes(&self) -> bool {
        let are_impossible = self
            .judgements
            .iter()
            .all(|judgement| judgement.verdict.passes());
        self.finished && self.open().next().is_none() && are_impossible
    }

    /// The verdicts on the examples that must be impossible.
    #[must_use]
    pub fn judgements(&self) -> &[Judgement] {
        &self.judgements
    }

    /// Adds a finding of the solver. If a rule suspects the cell at which a second result begins, both have found one
    /// mistake, and the rule's finding gets the forgery.
    pub(crate) fn add_forged(&mut self, finding: Finding) {
        let place = |it: &FoundCell| (it.kind, it.column, it.row);
        let first = finding.places.iter().flatten().next().map(place);
        let first = first.filter(|_| finding.rule == "second_result");
        let is_same = |it: &&mut Finding| {
            let has_cell = it
                .places
                .iter()
                .flatten()
                .any(|it| Some(place(it)) == first);
            // A finding with many places lists only the first ones.
            let may_have_it =
                first.is_some() && it.region == finding.region && it.count > it.places.len() as u64;
            it.key() == finding.key() || ((has_cell || may_have_it) && it.rule != "refused_input")
        };
        match self.findings.iter_mut().find(is_same) {
            Some(known) if known.forgery.is_some() => {}
            Some(known) => (known.forgery, known.example) = (finding.forgery, finding.example),
            None => self.findings.push(finding),
        }
    }

    /// The column and the row of the findings' advice cells, whose names a search does not know.
    #[must_use]
    pub fn advice_cells(&self) -> Vec<(u32, u32)> {
        let cells = self
            .findings
            .iter()
            .flat_map(|it| it.places.iter().flatten());
        cells
            .filter(|it| it.kind == "advice")
            .map(|it| (it.column, it.row))
            .take(NAMES_MAX)
            .collect()
    }

    /// Gives those cells their names, in the same order.
    pub fn set_names(&mut self, names: Vec<String>) {
        let cells = self
            .findings
            .iter_mut()
            .flat_map(|it| it.places.iter_mut().flatten());
        for (cell, name) in cells.filter(|it| it.kind == "advice").zip(names) {
            cell.name = Some(name).filter(|it| !it.is_empty());
        }
    }

    /// Adds the report for another witness. Of two findings with one identity, the one with more places stays.
    pub fn merge(&mut self, other: Self) {
        self.finished &= other.finished;
        self.has_asked |= other.has_asked;
        self.undecided |= other.undecided;
        self.with_one_result += other.with_one_result;
        self.judgements.extend(other.judgements);
        // An open finding must not hide behind one that is accepted for other parameters.
        let weight = |it: &Finding| (it.accepted.is_none(), it.count, it.forgery.is_some());
        for finding in other.findings {
            match self
                .findings
                .iter_mut()
                .find(|it| it.key() == finding.key())
            {
                Some(known) if weight(known) < weight(&finding) => *known = finding,
                Some(_) => {}
                None => self.findings.push(finding),
            }
        }
        self.findings
            .sort_by_key(|finding| finding.rule != Finding::NOT_SEARCHED);
        self.notes.retain(|it| !other.notes.contains(it));
        self.notes.extend(other.notes);
        for (region, count) in other.free_cells {
            let known = self.free_cells.entry(region).or_default();
            *known = count.max(*known);
        }
        self.counts.values += other.counts.values;
        self.counts.pinned += other.counts.pinned;
        self.counts.changes += other.counts.changes;
        self.counts.padding += other.counts.padding;
        self.counts.unseen += other.counts.unseen;
    }
}

// === impl Finding ===

impl Finding {
    /// The rule of the finding that the solver could not start. Such findings come first.
    pub const NOT_SEARCHED: &'static str = "not_searched";

    /// Its rule, region and gate.
    #[must_use]
    pub fn key(&self) -> (&str, &str, &str) {
        (self.rule, &self.region, &self.gate)
    }

    /// The word with which a report begins it.
    #[must_use]
    pub fn mark(&self) -> &'static str {
        match self.rule {
            _ if self.accepted.is_some() => "accepted",
            Self::NOT_SEARCHED => "NOT SEARCHED",
            _ => "SUSPICIOUS",
        }
    }

    /// The counterexample, if the solver found one.
    #[must_use]
    pub fn forgery(&self) -> Option<&Forgery> {
        self.forgery.as_ref()
    }

    /// The parameters of its circuit as JSON, if they are known.
    #[must_use]
    pub fn params(&self) -> Option<&str> {
        self.params.as_deref()
    }

    /// Records the example that showed it, and the parameters as JSON.
    pub fn set_example(&mut self, name: &str, params: &str) {
        (self.example, self.params) = (Some(name.to_owned()), Some(params.to_owned()));
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Names come from a plugin, and reasons from a file.
        let printable = |text: &str| text.replace(unprintable, "\u{fffd}");
        write!(f, "{}", printable(&self.title))?;
        let mut line = |start: &str, text: &str| write!(f, "\n  {start} {}", printable(text));
        if let Some(reason) = &self.accepted {
            return line("= reason:", reason);
        }
        for (at, cell) in self
            .places
            .iter()
            .take(PLACES_SHOWN)
            .flat_map(|it| it.iter().enumerate())
        {
            let parts = [
                cell.name.as_ref().map(|it| format!("`{it}`")),
                Some(cell.source.clone().unwrap_or_else(|| {
                    let region = cell.region.as_ref().zip(cell.offset);
                    let region =
                        region.map(|(name, offset)| format!("region '{name}', offset {offset}, "));
                    format!(
                        "{}{} column {}, row {}",
                        region.unwrap_or_default(),
                        cell.kind,
                        cell.column,
                        cell.row
                    )
                })),
                cell.value.as_ref().map(|it| format!("value {it}")),
            ];
            line(
                if at == 0 { "-->" } else { "and" },
                &Vec::from_iter(parts.into_iter().flatten()).join(", "),
            )?;
        }
        if self.places.len() > PLACES_SHOWN {
            line("...", &format!("{} places in all", self.count))?;
        }
        if let Some(forgery) = &self.forgery {
            line("= forged:", forgery.claim())?;
        }
        if let (Some(example), Some(params)) = (&self.example, &self.params) {
            line(
                "= example:",
                &format!("`{example}`, with the parameters {params}"),
            )?;
        }
        if !self.readers.is_empty() {
            line("= read by:", &self.readers.join(", "))?;
        }
        line("= why:", &self.why)?;
        line("= cure:", self.cure)
    }
}

impl fmt::Display for FoundCell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.1}{}", self.kind, self.column)?;
        match self.region.as_ref().zip(self.offset) {
            Some((region, offset)) => write!(f, " in '{region}' +{offset}"),
            None => write!(f, " row {}", self.row),
        }
    }
}
