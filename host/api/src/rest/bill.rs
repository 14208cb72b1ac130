//! What tenants used in a period, by plugin, and its form as CSV.

use serde::{Deserialize, Serialize};

use super::Timestamp;

/// The first line of the CSV form.
const COLUMNS: &str = "start,end,tenant,plugin,component,proofs,preparations,failed,cancelled,\
                       input_bytes,processor_ms,failed_processor_ms,unmeasured,gpu_proofs,gpu_ms\n";

/// The tasks that ended in a period, summed by tenant and plugin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Bill {
    /// The start of the period that is covered. It is later than asked if the cluster has no earlier
    /// sums.
    pub start: Timestamp,
    /// The end of the period that is covered. It is the present if the period has not ended.
    pub end: Timestamp,
    /// One line for each tenant and plugin with tasks, by tenant.
    pub lines: Vec<BillLine>,
}

/// One tenant's tasks with one plugin.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct BillLine {
    /// The tenant that owns the tasks.
    pub tenant: String,
    /// `name@version` of the plugin. Missing for uploads that never became a plugin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plugin: Option<String>,
    /// The digest of the plugin's component. Two tenants may use one name for different plugins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub component: Option<String>,
    /// Proofs that were made. A proof of several inputs counts once.
    pub proofs: u64,
    /// Plugins that were inspected and circuits that were prepared.
    pub preparations: u64,
    /// Tasks that failed.
    pub failed: u64,
    /// Tasks that were cancelled.
    pub cancelled: u64,
    /// Bytes of the inputs of all those tasks.
    pub input_bytes: u64,
    /// The processor time of the proofs and preparations, in milliseconds.
    pub processor_ms: u64,
    /// The processor time of the attempts with which tasks failed, in milliseconds.
    pub failed_processor_ms: u64,
    /// Proofs and preparations without processor time, because their worker has an earlier version.
    pub unmeasured: u64,
    /// The proofs that a GPU has made.
    #[serde(default)]
    pub gpu_proofs: u64,
    /// The clock time of those proofs on their GPU, in milliseconds.
    #[serde(default)]
    pub gpu_ms: u64,
}

// === impl Bill ===

impl Bill {
    /// Writes the bill as CSV: the names of the columns, then one row for each line.
    pub fn to_csv(&self) -> String {
        let mut csv = COLUMNS.to_owned();
        for line in &self.lines {
            let mut cells = vec![self.start.to_string(), self.end.to_string()];
            let texts = [
                Some(&line.tenant),
                line.plugin.as_ref(),
                line.component.as_ref(),
            ];
            cells.extend(texts.map(|text| text.map(|text| cell(text)).unwrap_or_default()));
            let numbers = [
                line.proofs,
                line.preparations,
                line.failed,
                line.cancelled,
                line.input_bytes,
                line.processor_ms,
                line.failed_processor_ms,
                line.unmeasured,
                line.gpu_proofs,
                line.gpu_ms,
            ];
            cells.extend(numbers.map(|number| number.to_string()));
            csv.push_str(&cells.join(","));
            csv.push('\n');
        }
        csv
    }
}

/// Quotes a user's text. A spreadsheet reads even a quoted `-a1` as a formula, and `007` or `dec-1`
/// as a number or a date. A leading apostrophe keeps such a cell text.
fn cell(text: &str) -> String {
    const WORDS: [&str; 14] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec", "true",
        "false",
    ];
    let lower = text.to_ascii_lowercase();
    let is_value = |word: &&str| {
        lower.starts_with(word) && (lower == *word || lower.ends_with(|it: char| it.is_numeric()))
    };
    let is_text = lower.starts_with(|first: char| first.is_ascii_alphabetic())
        && (lower.contains('@') || !WORDS.iter().any(is_value));
    let mark = if is_text { "" } else { "'" };
    format!("\"{mark}{}\"", text.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    use super::cell;

    #[test]
    fn text_that_a_spreadsheet_would_evaluate_is_marked_as_text() {
        for text in [
            "=1+1", "-a1", "+1", "@x", "\t=1", "007", "1e5", "dec-1", "true",
        ] {
            assert_eq!(cell(text), format!("\"'{text}\""));
        }
        for text in ["acme", "marketing", "decide@1.0.0"] {
            assert_eq!(cell(text), format!("\"{text}\""));
        }
        assert_eq!(cell("a\",=1"), "\"a\"\",=1\"");
    }
}
