//! Labels: a caller's own references on a task. No error quotes a label's value.

use std::collections::BTreeMap;

use crate::{Problem, codes};

/// A task's labels: texts by name.
pub type Labels = BTreeMap<String, String>;

/// The labels of one task. Each takes two entries in the ledger's index, and a row in the archive.
pub const LABELS_MAX: u32 = 8;

/// The bytes of a task's names and values together. A snapshot with a million such tasks stays
/// below the 1 GiB that members accept.
pub const LABELS_BYTES_MAX: usize = 512;

/// The bytes of a name, as for the names of plugins and tenants.
const NAME_BYTES_MAX: usize = 63;

/// Checks a task's labels.
///
/// # Errors
/// `task.labels`, with the path.
pub fn check_labels(labels: &Labels) -> Result<(), Problem> {
    let refused = |detail: String, path: &str| Problem::new(codes::task::LABELS, detail).at(path);
    if labels.len() > LABELS_MAX as usize {
        let count = labels.len();
        let detail = format!("the task has {count} labels, the limit is {LABELS_MAX}");
        return Err(refused(detail, "/labels"));
    }
    let mut bytes = 0;
    for (name, value) in labels {
        check_name(name).map_err(|detail| refused(detail, "/labels"))?;
        check_value(value).map_err(|detail| refused(detail, &format!("/labels/{name}")))?;
        bytes += name.len() + value.len();
    }
    if bytes > LABELS_BYTES_MAX {
        let detail = format!(
            "the labels' names and values have {bytes} bytes together, the limit is {LABELS_BYTES_MAX}"
        );
        return Err(refused(detail, "/labels"));
    }
    Ok(())
}

/// Splits `name=value`, as a list's filter and the command line take a label.
///
/// # Errors
/// Why no task can have this label.
pub fn split_label(text: &str) -> Result<(&str, &str), String> {
    let form = "a label has the form NAME=VALUE, such as order=7";
    let (name, value) = text.split_once('=').ok_or(form)?;
    check_name(name)?;
    check_value(value)?;
    if name.len() + value.len() > LABELS_BYTES_MAX {
        return Err(format!("a label has at most {LABELS_BYTES_MAX} bytes"));
    }
    Ok((name, value))
}

fn check_name(name: &str) -> Result<(), String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    let begins_well = name.starts_with(|first: char| first.is_ascii_alphabetic());
    if begins_well && name.len() <= NAME_BYTES_MAX && name.bytes().all(is_allowed) {
        return Ok(());
    }
    let shown = String::from_iter(name.chars().take(NAME_BYTES_MAX));
    Err(format!(
        "{shown:?} is not a label's name: a name begins with a letter, and has 1 to {NAME_BYTES_MAX} of the characters \
         a-z A-Z 0-9 . _ -"
    ))
}

fn check_value(value: &str) -> Result<(), String> {
    if value.is_empty() || value.contains(char::is_control) {
        return Err(
            "a label's value has at least one character, and no control character".to_owned(),
        );
    }
    Ok(())
}
