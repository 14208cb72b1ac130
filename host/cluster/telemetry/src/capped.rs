//! A metric label with values from outside. The first ones keep their names; when the limit is
//! reached, later ones share one name.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::limits::OTHER;

/// Values that were seen, up to a number.
#[derive(Debug)]
pub(crate) struct CappedLabel {
    max: u32,
    seen: Mutex<BTreeSet<String>>,
}

// === impl CappedLabel ===

impl CappedLabel {
    pub(crate) fn new(max: u32) -> Self {
        Self {
            max,
            seen: Mutex::default(),
        }
    }

    /// The value that counts: the given one, or [`OTHER`] past the bound. What has the form of no
    /// code is [`OTHER`] too.
    pub(crate) fn name<'a>(&self, value: &'a str) -> &'a str {
        let mut seen = self.seen.lock();
        if seen.contains(value) {
            return value;
        }
        let room = u32::try_from(seen.len()).is_ok_and(|count| count < self.max);
        if !room || !is_code(value) {
            return OTHER;
        }
        seen.insert(value.to_owned());
        value
    }
}

/// Words of small letters, digits and underscores, with dots between: what codes look like.
fn is_code(value: &str) -> bool {
    let allowed =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"_.".contains(&byte);
    !value.is_empty() && value.len() <= 64 && value.bytes().all(allowed)
}

#[cfg(test)]
mod tests {
    //! Tests that values from outside cannot grow the number of series beyond the limit.

    use super::CappedLabel;

    #[test]
    fn values_past_the_bound_share_a_name_and_known_ones_keep_theirs() {
        let capped = CappedLabel::new(2);
        assert_eq!(capped.name("task.timeout"), "task.timeout");
        assert_eq!(capped.name("plugin.trap"), "plugin.trap");
        assert_eq!(capped.name("task.late"), "other");
        assert_eq!(capped.name("task.timeout"), "task.timeout");
    }

    #[test]
    fn a_malformed_label_value_becomes_other() {
        let capped = CappedLabel::new(8);
        for value in ["", "0xSECRET", "a b", "é", &"a".repeat(65)] {
            assert_eq!(capped.name(value), "other", "{value}");
        }
    }
}
