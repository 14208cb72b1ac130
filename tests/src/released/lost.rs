//! Finds what an old document has and a new one lacks. This one comparison covers all released data
//! and interfaces. Additions pass.

use aureole_ledger::Problem;
use serde_json::Value;

/// The number under a key that begins so may grow.
pub(super) const AT_MOST: &str = "at most";

/// The number under a key that begins so may shrink.
pub(super) const AT_LEAST: &str = "at least";

/// Numbers directly under this key count something and may grow.
pub(super) const COUNTS: &str = "counts";

/// Longer values are cut in a sentence.
const SHOWN_MAX: usize = 200;

/// Says what of an old document is gone or changed in a new one, each in a sentence that begins with its
/// place. Lists are sets: their order does not count.
#[must_use]
pub fn lost(old: &Value, new: &Value) -> Vec<String> {
    let mut lost = Vec::new();
    compare(&mut Vec::new(), old, new, &mut lost);
    lost
}

fn compare<'a>(place: &mut Vec<&'a str>, old: &'a Value, new: &Value, lost: &mut Vec<String>) {
    match (old, new) {
        // Releases showed where and why the input of a sealed task failed. That was a leak, and only the code stays.
        _ if new["detail"] == Problem::CONCEALED && new["code"] == old["code"] => {}
        (Value::Object(old), Value::Object(all)) => {
            for (name, old) in old {
                if is_lifted(name, new) {
                    continue;
                }
                let Some(new) = all.get(name) else {
                    lost.push(format!("{}: `{name}` is gone", told(place)));
                    continue;
                };
                // An error's title is for people. Programs read the code beside it.
                if name == "title" && new.is_string() && all.contains_key("code") {
                    continue;
                }
                // Releases wrote a missed deadline in milliseconds. The task's `deadline` is compared.
                if name == "detail" && all.get("code").is_some_and(|code| code == "task.deadline") {
                    continue;
                }
                place.push(name);
                compare(place, old, new, lost);
                place.pop();
            }
        }
        // Nothing was promised of what a list has, nor even that it is one.
        (Value::Array(old), _) if old.is_empty() => {}
        (Value::Array(old), Value::Array(new)) => {
            for old in old {
                let kept = |new| {
                    let mut lost = Vec::new();
                    compare(&mut Vec::new(), old, new, &mut lost);
                    lost.is_empty()
                };
                if !new.iter().any(kept) {
                    lost.push(format!("{}: {} is gone", told(place), shown(old)));
                }
            }
        }
        // A flag that a command required has become optional.
        (Value::String(old), Value::String(new))
            if place.last() == Some(&"needs") && old.starts_with(&format!("{new} --")) => {}
        _ if old == new || is_more(place, old, new) => {}
        _ => lost.push(format!(
            "{}: was {}, is {}",
            told(place),
            shown(old),
            shown(new)
        )),
    }
}

/// Whether this key is a request's upper limit, and the new schema says that it has none.
fn is_lifted(key: &str, new: &Value) -> bool {
    let lifted = new["not limited by"].as_array().into_iter().flatten();
    let mut lifted = lifted.filter_map(Value::as_str);
    lifted.any(|limit| key == format!("{AT_MOST} ({limit})"))
}

/// Whether a limit leaves more room than before, or a count has grown.
fn is_more(place: &[&str], old: &Value, new: &Value) -> bool {
    let ([before @ .., name], Some(old), Some(new)) = (place, old.as_f64(), new.as_f64()) else {
        return false;
    };
    let may_grow = name.starts_with(AT_MOST) || before.last() == Some(&COUNTS);
    (may_grow && new > old) || (name.starts_with(AT_LEAST) && new < old)
}

fn told(place: &[&str]) -> String {
    match place {
        [] => "the whole".to_owned(),
        _ => place.join(" > "),
    }
}

fn shown(value: &Value) -> String {
    let text = match value {
        Value::String(text) => format!("`{text}`"),
        _ => value.to_string(),
    };
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}...", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    //! Whatever is taken away is said with its place; whatever is added passes.

    use serde_json::json;

    use super::lost;

    #[test]
    fn additions_pass_and_order_does_not_count() {
        let old =
            json!({"a": [1, {"b": 2}], "at most bytes": 5, "at least": 3, "counts": {"x": 1}});
        let new = json!({"a": [{"b": 2, "c": 3}, 4, 1], "d": null, "at most bytes": 6, "at least": 2, "counts": {"x": 2}});
        assert_eq!(lost(&old, &new), Vec::<String>::new());
        assert_eq!(lost(&new, &old).len(), 6);
    }

    #[test]
    fn removed_and_changed_values_are_reported_with_their_paths() {
        let old = json!({"task": {"id": "1", "states": ["done", "failed"], "bytes": 5}});
        let new = json!({"task": {"states": ["done"], "bytes": 6}});
        let said = [
            "task > bytes: was 5, is 6",
            "task: `id` is gone",
            "task > states: `failed` is gone",
        ];
        assert_eq!(lost(&old, &new), said);
    }
}
