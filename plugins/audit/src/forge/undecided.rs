//! Why a question has no answer, and what a report says then. A search that could not start is a finding.

use std::fmt;

use crate::effort::{Effort, Stop};
use crate::solver::Halt;
use crate::{Finding, Report};

/// The parts of the input that one message names. Inputs with more fields are machine-made.
const PARTS_SHOWN: usize = 32;

/// Why an example has no answer.
#[derive(Clone)]
pub(super) enum Undecided {
    /// The cells of these parts of the input are not known.
    UnknownCells(Vec<String>),
    /// The plugin refuses an impossible input, and no good example has its fields.
    NoGoodExample,
    /// The author can add this fact.
    Missing(String),
    /// The solver cannot take this circuit.
    TooLarge(String),
    Challenges,
    /// The plugin or the circuit is broken.
    Failed(String),
    /// The solver ran to its end, with this result.
    Open(&'static str),
    Steps,
    Time,
}

// === impl Undecided ===

impl Undecided {
    /// The solver reports both its limits alike, so the clock tells which one it was.
    pub(super) fn with_clock(self, effort: &Effort) -> Self {
        match self {
            Self::Steps | Self::TooLarge(_) if effort.check(0).is_err() => Self::Time,
            other => other,
        }
    }

    /// Records that the search around a good example ended for this reason.
    pub(super) fn report(&self, example: &str, params: &str, report: &mut Report) {
        let (region, cure) = match self {
            Self::Time => {
                report.finished = false;
                return;
            }
            Self::Open(_) | Self::Steps => {
                let note =
                    format!("the search for a forged proof is undecided for `{example}`: {self}");
                report.notes.push(note);
                report.undecided = true;
                return;
            }
            Self::UnknownCells(parts) => (
                parts.join(", ").replace('`', ""),
                "list the names of each part's cells below [inputs] in audit.toml, as in \"/leaves\" = [\"leaf\", \
                 \"sibling #\"]",
            ),
            Self::TooLarge(_) => (
                "size".to_owned(),
                "search the circuit with smaller parameters",
            ),
            Self::Challenges => (
                "challenges".to_owned(),
                "have the circuit reviewed, and then accept this finding",
            ),
            Self::NoGoodExample | Self::Missing(_) | Self::Failed(_) => {
                ("failure".to_owned(), "mend the example or the plugin")
            }
        };
        let mut finding = Finding {
            rule: Finding::NOT_SEARCHED,
            region,
            title: format!("the search for a forged proof did not run: {}", self.reason()),
            why: "the rules `second_result` and `refused_input` are off, and only they find a missing bound or a free flag"
                .to_owned(),
            cure,
            count: 1,
            ..Finding::default()
        };
        finding.set_example(example, params);
        if report
            .findings
            .iter()
            .all(|known| known.key() != finding.key())
        {
            report.findings.insert(0, finding);
        }
    }

    fn reason(&self) -> String {
        match self {
            Self::UnknownCells(parts) => {
                let more = if parts.len() > PARTS_SHOWN {
                    ", ..."
                } else {
                    ""
                };
                let shown = parts[..parts.len().min(PARTS_SHOWN)].join(", ");
                format!("the cells that hold {shown}{more} are not known")
            }
            Self::NoGoodExample => {
                "the plugin refuses the input, so its cells are not known".to_owned()
            }
            Self::Missing(words) | Self::TooLarge(words) | Self::Failed(words) => words.clone(),
            Self::Challenges => {
                "the solver cannot forge a witness for constraints with a challenge".to_owned()
            }
            Self::Open(words) => (*words).to_owned(),
            Self::Steps => "the solver used all its steps".to_owned(),
            Self::Time => "the time was over".to_owned(),
        }
    }
}

impl fmt::Display for Undecided {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const FACT: &str = "a fact is missing";
        const LIMIT: &str = "a limit was reached";
        let (kind, cure) = match self {
            Self::UnknownCells(_) => (FACT, ": name them below [inputs] in audit.toml"),
            Self::NoGoodExample => (
                FACT,
                ": add an example that proves, with the same parameters, fields and lengths of lists",
            ),
            Self::Missing(_) => (FACT, ""),
            Self::TooLarge(_) | Self::Steps => (LIMIT, ": use smaller parameters"),
            Self::Challenges | Self::Open(_) => (LIMIT, ""),
            Self::Time => (
                LIMIT,
                ": `aureole plugin fuzz` has no time limit without --time",
            ),
            Self::Failed(_) => ("the search failed", ""),
        };
        write!(f, "{kind}: {}{cure}", self.reason())
    }
}

impl From<Halt> for Undecided {
    fn from(halt: Halt) -> Self {
        match halt {
            Halt::Conflict => {
                Self::Failed("no witness satisfies the circuit, whatever the input is".to_owned())
            }
            Halt::Limit => Self::Steps,
        }
    }
}

impl From<Stop> for Undecided {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Unfinished => Self::Steps,
            Stop::Missing(what) => Self::Failed(format!("{what} is missing")),
        }
    }
}
