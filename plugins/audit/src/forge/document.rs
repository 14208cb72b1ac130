//! An input as JSON text in which each number can be replaced. The search itself so needs no JSON library.

use std::fmt;

use aureole_ir::FieldElement;

use super::natural::{self, Natural};
use crate::cells::Field;
use crate::solver::Wide;

/// The most bits of a number that every reader of JSON takes without quotes.
const PLAIN_BITS: u32 = 53;

/// The most bits that are written in decimal. Larger numbers can have 64 digits, which plugins refuse as ambiguous.
const DECIMAL_BITS: u32 = 200;

/// A plugin's input.
#[derive(Clone, Default)]
pub struct Document {
    pub(super) leaves: Vec<Leaf>,
    /// The text after the last leaf.
    end: String,
    /// Inputs with one more entry in a list, or with a field that this one leaves out. Each has that part's pointer.
    pub(super) extensions: Vec<(String, String)>,
    /// The schema says that each number is in a cell as it is, or else that no constraint depends on it.
    pub(super) is_direct: bool,
    /// The plugin is from circom. It has no types, so it refuses a number only by an `assert` or a `===`.
    pub(super) is_circom: bool,
}

/// A value without parts.
#[derive(Clone)]
pub(super) struct Leaf {
    pub(super) pointer: String,
    /// The text between the previous leaf and this one.
    before: String,
    text: String,
    /// The magnitude, and whether the number is negative.
    number: Option<(FieldElement, bool)>,
}

// === impl Document ===

impl Document {
    pub(super) fn to_json(&self) -> String {
        self.with(|_| None)
    }

    pub(super) fn has_fields_of(&self, other: &Self) -> bool {
        let others = other.leaves.iter().map(|leaf| &leaf.pointer);
        self.leaves.iter().map(|leaf| &leaf.pointer).eq(others)
    }

    /// The ways to write the input with other numbers. The plugin refuses the numbers only if it refuses each way.
    pub(super) fn spellings<F: Field>(&self, changes: &[(usize, F)]) -> Vec<String> {
        let spelled = |way: usize| {
            self.with(|at| {
                let change = changes.binary_search_by_key(&at, |it| it.0).ok()?;
                self.leaves[at]
                    .spellings(changes[change].1)
                    .into_iter()
                    .nth(way)
            })
        };
        let mut spellings = vec![spelled(0), spelled(1)];
        spellings.dedup();
        spellings
    }

    fn with(&self, text: impl Fn(usize) -> Option<String>) -> String {
        let leaves = self.leaves.iter().enumerate();
        let leaves = leaves.flat_map(|(at, it)| {
            [
                it.before.clone(),
                text(at).unwrap_or_else(|| it.text.clone()),
            ]
        });
        leaves.chain([self.end.clone()]).collect()
    }
}

impl fmt::Debug for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Document").finish_non_exhaustive()
    }
}

// === impl Leaf ===

impl Leaf {
    /// Its number, if it is one of the field.
    pub(super) fn value<F: Field>(&self) -> Option<F> {
        let (magnitude, is_negative) = self.number?;
        let value = Option::<F>::from(F::from_repr(magnitude.0))?;
        Some(if is_negative { -value } else { value })
    }

    /// Its number, also if that is too large for the field.
    pub(super) fn natural<F: Field>(&self) -> Option<Natural> {
        let value = self.value::<F>().map(Natural::of);
        value.or_else(|| Natural::parse(self.text.trim_matches('"')))
    }

    /// Its number after a [change](super::changes::Change) to this value.
    pub(super) fn natural_after<F: Field>(&self, value: F) -> Option<Natural> {
        match self.value::<F>() {
            Some(_) => Some(Natural::of(value)),
            None => Natural::parse(&self.plus(value)?),
        }
    }

    fn plus<F: Field>(&self, value: F) -> Option<String> {
        let summand = Wide::of(value).to_u64()?.try_into().ok()?;
        natural::plus(self.text.trim_matches('"'), summand)
    }

    pub(super) fn has_text_of(&self, other: &Self) -> bool {
        self.text == other.text
    }

    /// Whether it is the part at a pointer, or lies within that.
    pub(super) fn is_in(&self, pointer: &str) -> bool {
        let rest = self.pointer.strip_prefix(pointer);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Another number as the author wrote this one, and as a field element if that differs.
    fn spellings<F: Field>(&self, value: F) -> [String; 2] {
        if self.value::<F>().is_none()
            && let Some(sum) = self.plus(value)
        {
            return [(); 2].map(|()| format!("\"{sum}\""));
        }
        let (number, (magnitude, is_negative)) = (Wide::of(value), Wide::signed(value));
        let element = match number.bits() <= DECIMAL_BITS {
            true => format!("\"{number}\""),
            false => format!("\"{}\"", FieldElement(value.to_repr()).to_hex()),
        };
        let signed = format!("{}{magnitude}", if is_negative { "-" } else { "" });
        if let Some(digits) = self.text.strip_prefix("\"0x") {
            let hex = FieldElement(value.to_repr()).to_hex();
            let hex = format!(
                "\"0x{:0>1$}\"",
                hex[2..].trim_start_matches('0'),
                digits.len() - 1
            );
            return [hex.clone(), hex];
        }
        let own = match (&*self.text, number.to_u64()) {
            ("true" | "false", Some(bit @ (0 | 1))) => (bit == 1).to_string(),
            _ if magnitude.bits() > DECIMAL_BITS => element.clone(),
            (text, _) if text.starts_with('"') => format!("\"{signed}\""),
            _ => signed,
        };
        match number.bits() <= PLAIN_BITS {
            true => [own.clone(), own],
            false => [own, element],
        }
    }
}

#[cfg(feature = "findings")]
mod json {
    //! Reads a document from JSON.

    use aureole_ir::parse_element;
    use serde_json::{Value, json};

    use super::{Document, Leaf};
    use crate::report::without_numbers;

    /// The most extensions. Each costs a witness, and few inputs have more different lists and optional fields.
    const EXTENSIONS_MAX: usize = 32;

    impl Document {
        /// Reads an input. The plugin's schema tells which fields it leaves out.
        #[must_use]
        pub fn new(input: &Value, schema: &Value) -> Self {
            let (mut document, mut lists) = (Self::default(), Vec::new());
            document.is_direct = schema["x-direct"] == true;
            document.is_circom = schema["x-direct"].is_boolean();
            document.read(input, "", &mut lists);
            let extended = |pointer: &str, extend: &dyn Fn(&mut Value) -> Option<()>| {
                let mut input = input.clone();
                extend(input.pointer_mut(pointer)?)?;
                Some(input.to_string())
            };
            // The lists in the entries of one list are alike.
            lists.sort_by_cached_key(|it| without_numbers(it));
            lists.dedup_by_key(|it| without_numbers(it));
            let longer = lists.iter().filter_map(|pointer| {
                let text = extended(pointer, &|list| {
                    let entry = list.get(0)?.clone();
                    list.as_array_mut().map(|it| it.push(entry))
                });
                Some((pointer.clone(), text?))
            });
            let fields = schema["properties"].as_object().into_iter().flatten();
            let absent = fields.filter(|it| input.get(it.0).is_none());
            let fuller = absent.flat_map(|(name, _)| {
                [json!(3), json!("3"), json!([3]), json!(["3"])]
                    .into_iter()
                    .filter_map(|value| {
                        let insert = |it: &mut Value| {
                            it.as_object_mut()
                                .map(|it| drop(it.insert(name.clone(), value.clone())))
                        };
                        Some((child("", name), extended("", &insert)?))
                    })
            });
            document.extensions = longer.chain(fuller).take(EXTENSIONS_MAX).collect();
            document
        }

        fn read(&mut self, value: &Value, pointer: &str, lists: &mut Vec<String>) {
            match value {
                Value::Array(items) if !items.is_empty() => {
                    lists.push(pointer.to_owned());
                    for (at, item) in items.iter().enumerate() {
                        self.end.push(if at == 0 { '[' } else { ',' });
                        self.read(item, &format!("{pointer}/{at}"), lists);
                    }
                    self.end.push(']');
                }
                // It has no number, and so no cell.
                Value::Array(_) if self.is_circom => self.end += "[]",
                Value::Object(fields) => {
                    self.end.push('{');
                    for (at, (name, field)) in fields.iter().enumerate() {
                        self.end += &format!("{}{}:", if at == 0 { "" } else { "," }, json!(name));
                        self.read(field, &child(pointer, name), lists);
                    }
                    self.end.push('}');
                }
                _ => {
                    let text = value.to_string();
                    let digits = match value {
                        Value::Bool(bit) => ["0", "1"][usize::from(*bit)],
                        _ => value.as_str().unwrap_or(&text),
                    };
                    let magnitude = parse_element(digits.strip_prefix('-').unwrap_or(digits));
                    self.leaves.push(Leaf {
                        pointer: pointer.to_owned(),
                        before: std::mem::take(&mut self.end),
                        number: magnitude.ok().map(|it| (it, digits.starts_with('-'))),
                        text,
                    });
                }
            }
        }
    }

    fn child(pointer: &str, name: &str) -> String {
        format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"))
    }
}
