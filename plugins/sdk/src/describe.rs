//! Builds a plugin's description from the constants and types of its trait.

use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value};

use crate::native::Error;
use crate::{CircuitField, Plugin};

/// The keyword of the parameters' schema that holds the claim and the readings.
const MEANING: &str = "x-aureole";

/// How verifiers show the value of a public input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reading {
    /// A whole number, in decimal.
    Number,
    /// Hex digits: a hash, a root or a commitment.
    Bytes,
    /// An Ethereum address.
    Address,
    /// An instant, from seconds since 1970.
    Time,
}

/// What a plugin says of itself; the same for every call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    /// Name.
    pub name: String,
    /// Version.
    pub version: String,
    /// One sentence.
    pub summary: String,
    /// JSON Schema (2020-12) of the parameters.
    pub params_schema: String,
    /// JSON Schema (2020-12) of one input.
    pub input_schema: String,
    /// The parameters used when a caller gives none, as JSON.
    pub default_params: Option<String>,
    /// Name and summary of every public input.
    pub public_inputs: Vec<(String, String)>,
}

/// Describes a plugin.
pub(crate) fn describe<F: CircuitField, P: Plugin<F>>() -> Result<Description, Error> {
    let default_params = P::default_params()
        .map(|params| serde_json::to_string(&params))
        .transpose()
        .map_err(Error::Description)?;
    Ok(Description {
        name: P::NAME.to_owned(),
        version: P::VERSION.to_owned(),
        summary: P::SUMMARY.to_owned(),
        params_schema: schema::<P::Params>(MEANING, meaning::<F, P>()?)?,
        input_schema: schema::<P::Input>("examples", examples(P::EXAMPLES)?)?,
        default_params,
        public_inputs: P::PUBLIC_INPUTS
            .iter()
            .map(|(name, summary)| ((*name).to_owned(), (*summary).to_owned()))
            .collect(),
    })
}

/// A type's schema, with one more keyword at its root if there is a value for it.
fn schema<T: JsonSchema>(keyword: &str, value: Option<Value>) -> Result<String, Error> {
    let mut schema = SchemaGenerator::default().into_root_schema_for::<T>();
    if let Some(value) = value {
        schema.insert(keyword.to_owned(), value);
    }
    serde_json::to_string(&schema).map_err(Error::Description)
}

fn meaning<F: CircuitField, P: Plugin<F>>() -> Result<Option<Value>, Error> {
    let in_claim = P::CLAIM.unwrap_or_default().split('{').skip(1);
    let in_claim = in_claim.filter_map(|rest| Some(rest.split_once('}')?.0));
    for name in in_claim.chain(P::READINGS.iter().map(|(name, _)| *name)) {
        if !P::PUBLIC_INPUTS.iter().any(|(known, _)| *known == name) {
            let name = name.to_owned();
            return Err(Error::UndescribedPublicInput { name });
        }
    }
    let mut readings = Map::new();
    for (name, reading) in P::READINGS {
        readings.insert((*name).to_owned(), reading.name().into());
    }
    let mut meaning = Map::new();
    if let Some(claim) = P::CLAIM {
        meaning.insert("claim".to_owned(), claim.into());
    }
    if !readings.is_empty() {
        meaning.insert("public_inputs".to_owned(), readings.into());
    }
    Ok((!meaning.is_empty()).then_some(Value::Object(meaning)))
}

fn examples(texts: &[&str]) -> Result<Option<Value>, Error> {
    let mut examples = Vec::new();
    for (index, text) in texts.iter().enumerate() {
        let example = serde_json::from_str(text);
        examples.push(example.map_err(|source| Error::Example { index, source })?);
    }
    Ok((!examples.is_empty()).then_some(Value::Array(examples)))
}

// === impl Reading ===

impl Reading {
    fn name(self) -> &'static str {
        match self {
            Self::Number => "number",
            Self::Bytes => "bytes",
            Self::Address => "address",
            Self::Time => "time",
        }
    }
}
