//! The table of all stable error codes that clients can get.
//!
//! A released code keeps its meaning and its status. Its texts may be improved.
//! `docs/errors.md` is generated from this table and a test keeps the two equal
//! (`AUREOLE_BLESS=1` in the environment of `cargo test -p aureole-codes` rewrites it).
//!
//! A node and its command line make and compare only values of [`Code`]. A code that was stored or received is text,
//! because another release may have written it; compare it with `==` or [`is_among`]. The libraries that users embed,
//! such as the prover, give their codes as text too, and a test looks for each in this table.

/// One stable error code with its texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Code {
    /// The stable name, `family.item`.
    pub code: &'static str,
    /// The HTTP status of an answer that carries it.
    pub status: u16,
    /// The error in one line; also the `title` of the problem document.
    pub title: &'static str,
    /// What happened, or when this error occurs.
    pub meaning: &'static str,
    /// What the caller can do about it.
    pub what_to_do: &'static str,
}

/// The codes that begin with one word, including those that this build does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Family(&'static str);

#[expect(missing_docs, reason = "each has the name of its family")]
impl Family {
    pub const CIRCUIT: Self = Self("circuit.");
    pub const INPUT: Self = Self("input.");
    pub const IR: Self = Self("ir.");
    pub const LIMITS: Self = Self("limits.");
    pub const NODE: Self = Self("node.");
    pub const PLUGIN: Self = Self("plugin.");
    pub const PUBLIC_INPUTS: Self = Self("public_inputs.");
    pub const WITNESS: Self = Self("witness.");

    /// Says whether a stored or received code is of this family.
    pub fn has(self, name: &str) -> bool {
        name.starts_with(self.0)
    }
}

impl PartialEq<Code> for &str {
    fn eq(&self, code: &Code) -> bool {
        *self == code.code
    }
}

impl PartialEq<Code> for String {
    fn eq(&self, code: &Code) -> bool {
        self == code.code
    }
}

/// Declares one family: a constant per code and the family's table.
macro_rules! codes {
    ($($name:ident = $code:literal, $status:literal, $title:literal, $meaning:literal, $todo:literal;)*) => {
        $(
            #[doc = concat!("`", $code, "`: ", $title, ".")]
            pub const $name: $crate::Code = $crate::Code {
                code: $code,
                status: $status,
                title: $title,
                meaning: $meaning,
                what_to_do: $todo,
            };
        )*
        pub(super) const TABLE: &[$crate::Code] = &[$($name),*];
    };
}

pub mod access;
pub mod circuit;
pub mod ir;
pub mod json;
pub mod log;
pub mod node;
pub mod page;
pub mod plugin;
pub mod proof;
pub mod quota;
pub mod request;
pub mod task;
pub mod verifying_key;
pub mod webhook;
pub mod witness;
pub mod worker;

const FAMILIES: [&[Code]; 15] = [
    request::TABLE,
    access::TABLE,
    quota::TABLE,
    json::TABLE,
    plugin::TABLE,
    circuit::TABLE,
    ir::TABLE,
    witness::TABLE,
    task::TABLE,
    proof::TABLE,
    verifying_key::TABLE,
    log::TABLE,
    worker::TABLE,
    webhook::TABLE,
    node::TABLE,
];

/// Every code, family by family, in the order of the documentation page.
pub fn all() -> impl Iterator<Item = &'static Code> {
    FAMILIES.into_iter().flatten()
}

/// Finds a code by its stable name.
pub fn find(code: &str) -> Option<&'static Code> {
    all().find(|known| known.code == code)
}

/// Says whether a stored or received code is one of these.
pub fn is_among(name: &str, codes: &[Code]) -> bool {
    codes.iter().any(|code| name == *code)
}

/// Says whether the text of a problem may depend on a private input, as the number of a failed assertion does.
pub fn may_describe_input(name: &str) -> bool {
    [Family::INPUT, Family::WITNESS, Family::PLUGIN]
        .iter()
        .any(|family| family.has(name))
}

#[cfg(test)]
mod tests;
