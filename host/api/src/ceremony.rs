//! How a circuit names its ceremony: by a reserved member of its parameters, which the plugin never sees.

use std::borrow::Cow;

use serde_json::Value;

/// The member's name.
pub const MEMBER: &str = "$ceremony";

/// Midnight's proof system, and its ceremony, which is also the default over BLS12-381.
pub const MIDNIGHT: &str = "midnight";

/// The ceremony of the circuits over a field that name none. A field without ceremonies has none.
#[must_use]
pub fn default_over(field: &str) -> Option<&'static str> {
    match field {
        "bn254-scalar" => Some("hermez"),
        "bls12-381-scalar" => Some(MIDNIGHT),
        _ => None,
    }
}

/// Whether a ceremony can be over a field. A fingerprint does not tell its curve.
#[must_use]
pub fn can_be_over(name: &str, field: &str) -> bool {
    is_fingerprint(name) || (name == MIDNIGHT) == (default_over(field) == Some(MIDNIGHT))
}

/// The ceremony that parameters name.
#[must_use]
pub fn named(params: &Value) -> Option<&str> {
    params.get(MEMBER)?.as_str()
}

/// The parameters as the plugin and its schema see them.
#[must_use]
pub fn for_plugin(params: &Value) -> Cow<'_, Value> {
    let mut params = Cow::Borrowed(params);
    if params.get(MEMBER).is_some()
        && let Some(members) = params.to_mut().as_object_mut()
    {
        members.retain(|name, _| name != MEMBER);
    }
    params
}

/// Whether a text has the form of a ceremony's name or fingerprint. It is then safe as a folder's name.
#[must_use]
pub fn is_name(name: &str) -> bool {
    (1..=64).contains(&name.len())
        && name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

/// Whether a name is a fingerprint: the ceremony is not a known one, and an operator chose to trust it.
#[must_use]
pub fn is_fingerprint(name: &str) -> bool {
    name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The fingerprint that parameters name.
#[must_use]
pub fn trusted(params: &Value) -> Option<String> {
    named(params)
        .filter(|name| is_fingerprint(name))
        .map(str::to_owned)
}
