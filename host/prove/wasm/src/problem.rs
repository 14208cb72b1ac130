//! An error as JavaScript gets it, with the code that a node would give.

use std::fmt::Display;

use aureole_ir::{DecodeError, Refusal};
use serde::Serialize;

/// It never has a value of the input.
#[derive(Debug, Serialize)]
pub struct Problem {
    code: &'static str,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    path: Option<String>,
}

impl Problem {
    /// Control characters become spaces, because a plugin may have written the message.
    pub fn new(code: &'static str, message: impl Display) -> Self {
        let message = message.to_string().replace(char::is_control, " ");
        Self {
            code,
            message,
            path: None,
        }
    }

    /// Adds a JSON pointer into the input or the parameters.
    #[must_use]
    pub fn at(self, path: Option<&str>) -> Self {
        let path = path.map(|path| path.replace(char::is_control, " "));
        Self { path, ..self }
    }

    /// The scripts and the module disagree about a message.
    #[must_use]
    pub fn protocol() -> Self {
        Self::new(
            "internal",
            "the package's scripts and modules do not fit each other: install it again",
        )
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.code, &refusal)
    }
}

impl From<DecodeError> for Problem {
    fn from(error: DecodeError) -> Self {
        Self::new("ir.malformed", error)
    }
}

impl From<aureole_backend::Error> for Problem {
    fn from(error: aureole_backend::Error) -> Self {
        match &error {
            // A page has no log that could show the cause.
            aureole_backend::Error::Halo2 { source, .. } => {
                Self::new(error.code(), format!("{error}: {source}"))
            }
            _ => Self::new(error.code(), error),
        }
    }
}
