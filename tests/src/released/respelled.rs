//! Recognises a declaration of the Python or TypeScript client that keeps a released promise in other words:
//! a parameter that accepts more or may be left out, and a type that has got a name.

use serde_json::{Map, Value, json};

use super::lost::lost;
use super::outline::{self, split};

/// A client's new outline, with the old spelling of each declaration that still holds.
#[must_use]
pub fn respelled(old: &Value, new: &Value) -> Value {
    let mut aligned = new.clone();
    align(old, &mut aligned, new);
    aligned
}

/// `all` is the whole new outline, in which names of types are looked up.
fn align(old: &Value, new: &mut Value, all: &Value) {
    let (Some(old), Some(new)) = (old.as_object(), new.as_object_mut()) else {
        return;
    };
    for (key, was) in old {
        if let Some(field) = key.strip_suffix(':') {
            inline(field, new, all);
        }
        let Some(now) = new.get_mut(key) else {
            continue;
        };
        match (key.as_str(), was, &*now) {
            ("needs", Value::String(before), Value::String(after))
                if split(before, ',').starts_with(&split(after, ',')) =>
            {
                now.clone_from(was);
            }
            ("gives", Value::String(before), Value::String(after))
                if gives_as_much(before, after, all) =>
            {
                now.clone_from(was);
            }
            ("takes", ..) => {
                let kept = texts(was).filter(|old| texts(now).any(|new| accepts(old, new, all)));
                *now = json!(kept.collect::<Vec<_>>());
            }
            (_, Value::Array(_), _) => {
                let forms = texts(now).flat_map(|kind| forms(kind, all));
                *now = json!(forms.collect::<Vec<_>>());
            }
            _ => align(was, now, all),
        }
    }
}

/// Adds a field whose type is an interface, or a list of one, as if the members stood in its place.
fn inline(field: &str, owner: &mut Map<String, Value>, all: &Value) {
    let Some([Value::String(kind)]) = owner
        .get(field)
        .and_then(Value::as_array)
        .map(Vec::as_slice)
    else {
        return;
    };
    let item = kind.strip_suffix("[]");
    let Some(members) = interface(item.unwrap_or(kind), all) else {
        return;
    };
    if item.is_some() {
        owner.insert("[]".to_owned(), json!([]));
    }
    owner.insert(format!("{field}:"), members.clone());
}

/// Whether `Promise<Name>` has all members of `Promise<{ ... }>`.
fn gives_as_much(old: &str, new: &str, all: &Value) -> bool {
    let members = old.strip_prefix("Promise<{");
    let members = members.and_then(|rest| rest.strip_suffix("}>"));
    let name = new.strip_prefix("Promise<");
    let named = name.and_then(|rest| interface(rest.strip_suffix('>')?, all));
    members.zip(named).is_some_and(|(members, named)| {
        lost(&outline::typescript(&outline::read(members)), named).is_empty()
    })
}

/// Whether a parameter takes every argument that it took.
fn accepts(old: &str, new: &str, all: &Value) -> bool {
    let (Some((old_name, old_kind)), Some((name, kind))) =
        (old.split_once(": "), new.split_once(": "))
    else {
        return old == new;
    };
    let is_optional = |part: &String| {
        let members = interface(part, all).and_then(Value::as_object);
        members.is_some_and(|members| members.keys().all(|member| member.ends_with('?')))
    };
    let covers = |old: &str, new: &str| {
        let (old, new) = (split(old, '&'), split(new, '&'));
        let added = new.strip_prefix(old.as_slice());
        added.is_some_and(|added| added.iter().all(is_optional))
    };
    let kinds = split(kind, '|');
    (name == old_name || name.strip_suffix('?') == Some(old_name))
        && split(old_kind, '|')
            .iter()
            .all(|old| kinds.iter().any(|new| covers(old, new)))
}

/// A field's type, the alternatives of the alias that it names, and the parts of an intersection.
fn forms(kind: &str, all: &Value) -> Vec<String> {
    let alias = all.get(format!("export type {kind}"));
    let alternatives = alias.into_iter().flat_map(texts);
    let mut forms = split(kind, '&');
    forms.extend(alternatives.chain([kind]).map(str::to_owned));
    forms
}

fn interface<'a>(name: &str, all: &'a Value) -> Option<&'a Value> {
    all.get(format!("export interface {name}"))
}

fn texts(list: &Value) -> impl Iterator<Item = &str> {
    let items = list.as_array().into_iter().flatten();
    items.filter_map(Value::as_str)
}

#[cfg(test)]
mod tests {
    //! Another spelling passes, and a loss behind it is still found.

    use super::{lost, outline, respelled};

    const OLD: &str = r#"
        export interface A { state: "a" | "b"; rows: { id: string }[]; }
        export class C { get(id: string, options?: { n?: number }): Promise<{ id: string }>; }"#;

    const NEW: &str = r#"
        export type State = "a" | "b";
        export interface Row { id: string; more: number; }
        export interface More { signal?: AbortSignal; }
        export interface A { state: State; rows: Row[]; }
        export class C { get(id?: string | Row, options?: { n?: number } & More): Promise<Row>; }"#;

    fn losses(new: &str) -> Vec<String> {
        let [old, new] = [OLD, new].map(|text| outline::typescript(&outline::read(text)));
        lost(&old, &respelled(&old, &new))
    }

    #[test]
    fn named_types_and_wider_parameters_lose_nothing() {
        assert_eq!(losses(NEW), Vec::<String>::new());
    }

    #[test]
    fn a_loss_behind_a_name_or_in_a_parameter_is_found() {
        for (from, to) in [
            (r#""a" | "b""#, r#""a""#),
            ("{ id: string; more", "{ id?: string; more"),
            ("rows: Row[]", "rows: Row"),
            ("string | Row", "Row"),
            ("options?:", "options:"),
            ("signal?:", "signal:"),
            ("Promise<Row>", "Promise<More>"),
        ] {
            assert!(!losses(&NEW.replace(from, to)).is_empty(), "{to}");
        }
    }
}
