//! Compares values as people write them with the values that a verdict shows.

use aureole_ir::{FieldElement, parse_element};
use aureole_proof_file::{Presentation, Reading};

use crate::amount::{Fault, Written};
use crate::applications::Application;
use crate::error::quoted;
use crate::{Expectation, OneOf, PublicValue, reading};

/// Why a comparison did not pass.
pub(crate) enum ComparisonFailure {
    /// The proof has another value.
    Differs(String),
    /// The recipient must write the value in another way.
    Unreadable(String),
}

/// The proof's side of a comparison.
pub(crate) struct Comparison<'a> {
    pub(crate) inputs: &'a [Vec<PublicValue>],
    /// The first-party plugin. Without one, the sender chose the presentation.
    pub(crate) plugin: Option<&'a str>,
    pub(crate) presentation: &'a Presentation,
}

/// A public input as the verdict shows it. The verifier has escaped any text in it.
pub(crate) fn shown(input: &[PublicValue], name: &str) -> Option<String> {
    Some(find(input, name)?.values.join(", "))
}

pub(crate) fn find<'a>(input: &'a [PublicValue], name: &str) -> Option<&'a PublicValue> {
    input.iter().find(|it| it.name == name)
}

impl Comparison<'_> {
    /// Checks the expectations for each input to which they apply. Returns them, and each list's values that matched.
    pub(crate) fn check(
        &self,
        expect: &[Expectation],
        one_of: &[OneOf],
    ) -> Result<Vec<Expectation>, ComparisonFailure> {
        let inputs = match self.plugin.and_then(Application::of_plugin) {
            Some(application) => application.select(self.inputs, expect)?,
            None => Vec::from_iter(self.inputs),
        };
        for Expectation { name, value } in expect {
            for input in &inputs {
                self.compare(input, name, value, "you expected")?;
            }
        }
        let mut met = expect.to_vec();
        for list in one_of {
            for input in &inputs {
                let matched = Expectation {
                    name: list.name.clone(),
                    value: self.choose(input, list)?.to_owned(),
                };
                if !met.contains(&matched) {
                    met.push(matched);
                }
            }
        }
        Ok(met)
    }

    /// Returns the list's value that the input has.
    fn choose<'l>(
        &self,
        input: &[PublicValue],
        OneOf { name, values }: &'l OneOf,
    ) -> Result<&'l str, ComparisonFailure> {
        let names = Vec::from_iter(name.split(','));
        let mut matched = None;
        // Every value is read, so that a malformed one shows before the day on which it is needed.
        for value in values {
            let mut is_equal = true;
            for (name, part) in names.iter().zip(parts(input, &names, value)?) {
                match self.compare(input, name, &part, "you expected") {
                    Ok(()) => {}
                    Err(ComparisonFailure::Differs(_)) if find(input, name).is_some() => {
                        is_equal = false
                    }
                    Err(failure) => return Err(failure),
                }
            }
            matched = matched.or(is_equal.then_some(value.as_str()));
        }
        matched.ok_or_else(|| {
            let elements = match find(input, name).map_or(0, |found| found.values.len()) {
                count @ 2.. => {
                    format!(": each value needs {count} elements, with commas between them")
                }
                _ => String::new(),
            };
            let spelled = names
                .iter()
                .map(|name| find(input, name).map_or(*name, PublicValue::spelling));
            ComparisonFailure::Differs(format!(
                "`{}` is {}, which is not in your list of values{elements}",
                Vec::from_iter(spelled).join(","),
                Vec::from_iter(names.iter().filter_map(|name| shown(input, name))).join(", ")
            ))
        })
    }

    /// Compares one public input. `source` stands before the value in a message.
    pub(crate) fn compare(
        &self,
        input: &[PublicValue],
        name: &str,
        value: &str,
        source: &str,
    ) -> Result<(), ComparisonFailure> {
        let Some(found) = find(input, name) else {
            let names = Vec::from_iter(input.iter().map(PublicValue::spelling)).join(", ");
            let name = quoted(name);
            return Err(ComparisonFailure::Differs(format!(
                "{source} `{name}`, and the proof's public inputs are: {names}"
            )));
        };
        let (name, is, wanted) = (found.spelling(), found.values.join(", "), quoted(value));
        match self.has_value(input, found, value) {
            Ok(true) => Ok(()),
            Ok(false) => Err(ComparisonFailure::Differs(format!(
                "`{name}` is {is}, and {source} {wanted}"
            ))),
            Err(fault) => Err(ComparisonFailure::Unreadable(format!(
                "{source} {name}={wanted}, which {fault}"
            ))),
        }
    }

    fn has_value(
        &self,
        input: &[PublicValue],
        found: &PublicValue,
        value: &str,
    ) -> Result<bool, String> {
        let parts = match found.hex.len() {
            1 => vec![value.trim()],
            _ => value.split(',').map(str::trim).collect(),
        };
        let is_complete = parts.len() == found.hex.len();
        // A sender must not turn another number into the expected one by calling it a text.
        let is_number = |it: &&str| match self.plugin {
            Some(_) => it.starts_with("0x"),
            None => {
                parse_element(it).is_ok()
                    || Written::new(it).is_ok_and(|it| {
                        it.currency.is_empty() && it.places(None) != Err(Fault::Separators)
                    })
            }
        };
        let is_text = found.values.iter().any(|it| it.starts_with('"'));
        if is_text && !(is_complete && parts.iter().all(is_number)) {
            return Ok(has_text(found, value));
        }
        let mut is_equal = is_complete;
        for (at, part) in parts.into_iter().enumerate().take(found.hex.len()) {
            is_equal &= self.has_element(input, found, at, part)?;
        }
        Ok(is_equal)
    }

    fn has_element(
        &self,
        input: &[PublicValue],
        found: &PublicValue,
        at: usize,
        text: &str,
    ) -> Result<bool, String> {
        let element = parse_element(&found.hex[at]).map_err(|it| it.to_string())?;
        let is_as_shown = found.values.get(at).is_some_and(|it| it == text);
        if text.starts_with("0x") || text.len() >= 64 && !text.contains('.') {
            return Ok(parse_element(text).map_err(|it| it.to_string())? == element);
        }
        if humantime::parse_rfc3339(text).is_ok() || is_as_shown && text.contains('.') {
            return Ok(is_as_shown);
        }
        let reading = self.presentation.public_inputs.get(&found.name);
        let advise = |fault| match (fault, reading) {
            (_, Some(Reading::Time)) => {
                "is not a time: write it like 2027-03-31T12:00:00Z".to_owned()
            }
            (Fault::Ambiguous, _) => format!("{fault}: write it like 1234 or 1.2340"),
            _ => format!("{fault}: write it like 1234, 1234.50 or 0x4d2"),
        };
        let written = Written::new(text).map_err(advise)?;
        if !written.currency.is_empty() && find(input, "decimals").is_none() {
            return Err(advise(Fault::NotANumber));
        }
        let is_code = written
            .currency
            .starts_with(|c: char| c.is_ascii_uppercase());
        if is_code && find(input, "asset").is_some_and(|it| !has_text(it, &written.currency)) {
            return Ok(false);
        }
        let equals = |places| match written.units(None, places) {
            Ok(units) => Ok(units == reading::decimal(&element)),
            Err(Fault::Places(_)) => Ok(false),
            Err(fault) => Err(advise(fault)),
        };
        let places = places(input).filter(|_| found.name != "decimals");
        match (places, self.plugin) {
            (Some(places), Some(_)) if reading == Some(&Reading::Amount) => equals(places),
            // The sender could add or remove the reading `amount`, so only the recipient's spelling counts.
            (Some(places), None) if written.has_fraction() => equals(places),
            (Some(places), None) if equals(places)? != equals(0)? => Err(
                "may be in whole or in smallest units, because the circuit has `decimals`: write an amount with a \
                 decimal point, and another number in hex with 0x".to_owned(),
            ),
            _ => equals(0),
        }
    }
}

/// Splits one value of a list among the list's public inputs.
fn parts(
    input: &[PublicValue],
    names: &[&str],
    value: &str,
) -> Result<Vec<String>, ComparisonFailure> {
    if names.len() == 1 {
        return Ok(vec![value.to_owned()]);
    }
    let rows = |name: &&str| find(input, name).map_or(1, |found| found.hex.len().max(1));
    let (mut elements, needed) = (value.split(','), names.iter().map(rows).sum::<usize>());
    if elements.clone().count() != needed {
        return Err(ComparisonFailure::Unreadable(format!(
            "each value of the list for `{}` needs {needed} elements with commas between them, unlike {}",
            quoted(&names.join(",")),
            quoted(value)
        )));
    }
    let each = names
        .iter()
        .map(|name| Vec::from_iter(elements.by_ref().take(rows(name))).join(","));
    Ok(each.collect())
}

pub(crate) fn has_text(found: &PublicValue, text: &str) -> bool {
    found.values == [reading::quote(text)] || found.values == [text]
}

/// The decimal places of an input's amounts, if they have any.
fn places(input: &[PublicValue]) -> Option<u32> {
    match FieldElement::from_hex(find(input, "decimals")?.hex.first()?)?.to_limbs() {
        [places @ 1..=reading::DECIMALS_MAX, 0, 0, 0] => Some(places as u32),
        _ => None,
    }
}
