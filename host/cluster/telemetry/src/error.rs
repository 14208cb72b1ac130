//! Errors of the metrics page.

/// Why a figure cannot be told.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MeterError {
    /// A family's name, help or labels are not what Prometheus takes.
    #[error("the metric {name} does not follow the rules of Prometheus")]
    Family {
        /// Its name.
        name: String,
        /// Why.
        #[source]
        source: prometheus::Error,
    },
    /// A row has another number of labels than its family.
    #[error("a value of the metric {name} has {found} labels, expected {expected}")]
    Labels {
        /// The family's name.
        name: String,
        /// What the row has.
        found: u32,
        /// What the family has.
        expected: u32,
    },
    /// The page is larger than the limit.
    #[error("the metrics page has {bytes} bytes, {max} are allowed")]
    TooLarge {
        /// What it has.
        bytes: u64,
        /// What it may have.
        max: u64,
    },
    /// The page cannot be written.
    #[error("the metrics page cannot be written")]
    Write(#[source] prometheus::Error),
}
