//! Makes problems from untrusted text, such as a plugin's messages.

use std::fmt;

pub use aureole_ledger::Problem;
use aureole_ledger::codes::Code;

use crate::limits::DETAIL_BYTES_MAX;

/// Makes a problem whose detail is safe for a log line and a terminal.
#[must_use]
pub fn clean_problem(code: Code, detail: impl fmt::Display) -> Problem {
    library_problem(code.code, detail, None)
}

/// Like [`clean_problem`], with the path in the input or the parameters, if it is known.
#[must_use]
pub fn clean_problem_at(code: Code, detail: impl fmt::Display, path: Option<&str>) -> Problem {
    library_problem(code.code, detail, path)
}

/// Like [`clean_problem_at`], for the prover and the sandbox, which give their codes as text.
#[must_use]
pub fn library_problem(code: &str, detail: impl fmt::Display, path: Option<&str>) -> Problem {
    Problem {
        path: path.map(|path| clean(path, DETAIL_BYTES_MAX)),
        ..Problem::named(code, clean(&detail.to_string(), DETAIL_BYTES_MAX))
    }
}

/// Replaces control characters, and truncates the text at a character boundary.
pub(crate) fn clean(text: &str, bytes_max: usize) -> String {
    let mut kept = String::new();
    for character in text.trim().chars() {
        let character = if character.is_control() {
            ' '
        } else {
            character
        };
        if kept.len() + character.len_utf8() > bytes_max {
            break;
        }
        kept.push(character);
    }
    kept
}

#[cfg(test)]
mod tests {
    use aureole_ledger::codes;

    use super::*;

    #[test]
    fn control_characters_become_spaces_and_long_text_is_cut_at_a_character() {
        assert_eq!(clean("a\u{1b}[31mred\nline", 100), "a [31mred line");
        assert_eq!(clean("ééé", 5), "éé");
    }

    #[test]
    fn a_problem_shows_its_code_first() {
        let problem = clean_problem_at(codes::witness::UNSATISFIED, "row\t3", Some("/leaves/1"));
        assert_eq!(problem.to_string(), "witness.unsatisfied: row 3");
        assert_eq!(problem.path.as_deref(), Some("/leaves/1"));
    }
}
