//! The formats of `--output`.

use clap::ValueEnum;

/// How results are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    /// Lines and tables, with progress bars on a terminal.
    Text,
    /// One JSON document on standard output, nothing else.
    Json,
}
