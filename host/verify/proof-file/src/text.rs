//! Quotes a file's text in errors.

use crate::limits::QUOTED_CHARS_MAX;

/// Makes a file's text safe to print in one line.
pub(crate) fn quoted(text: &str) -> String {
    let each = text.chars().take(QUOTED_CHARS_MAX).map(|c| match c {
        ' '..='~' => c.to_string(),
        _ => c.escape_default().to_string(),
    });
    each.collect()
}
