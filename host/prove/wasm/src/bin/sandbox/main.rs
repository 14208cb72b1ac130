//! The module that reads parameters and inputs, calls the plugin and writes the proof file, each with a node's code.

mod instance;

use aureole_ir::{self as ir, FieldElement};
use aureole_proof_file::{Bytes, CircuitBytes, Presentation, ProofFile, PublicInput};
use aureole_prove_wasm::host::{Answer, json, parse};
use aureole_prove_wasm::{Problem, limits::OUTPUT_BYTES_MAX};
use aureole_runtime::{Description, Error, Limits, portable::Plugin};
use aureole_schema::{Mismatch, Schema};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use self::instance::JsInstance;

/// The member of the parameters that names a ceremony. The plugin never sees it.
const CEREMONY: &str = "$ceremony";

aureole_prove_wasm::export!(Sandbox);

/// The requests `open`, `describe` and `params` fill it, in this order.
#[derive(Default)]
struct Sandbox {
    plugin: Option<Plugin>,
    described: Option<(Description, Schema)>,
    /// As the plugin gets them.
    params: Value,
    ceremony: Option<String>,
    public_inputs: Vec<ir::PublicInput>,
    circuit: Option<CircuitBytes>,
}

impl Sandbox {
    fn answer(&mut self, request: &[&[u8]]) -> Answer {
        let params = self.params.to_string();
        let answer = match (request, &self.plugin, &self.described) {
            ([b"open", component, memory_bytes, pinned @ ..], ..) => {
                let digest = hex::encode(Sha256::digest(component));
                if pinned.iter().any(|it| *it != digest.as_bytes()) {
                    let message = format!(
                        "the component's SHA-256 is {digest}, which is not `digest`: check where it came from"
                    );
                    return Err(Problem::new("plugin.digest", message));
                }
                let memory_bytes = parse(memory_bytes)?;
                let limits = Limits {
                    memory_bytes,
                    // Only lists that overlap can add up to more than the memory.
                    output_bytes: OUTPUT_BYTES_MAX.min(memory_bytes),
                    ..Limits::default()
                };
                let (plugin, module) = Plugin::new(component, limits).map_err(failed)?;
                self.plugin = Some(plugin);
                module
            }
            ([b"describe"], Some(plugin), _) => {
                let description = plugin.describe(&mut JsInstance).map_err(failed)?;
                let schema = compile("input_schema", &description.input_schema)?;
                json(&self.described.insert((description, schema)).0)
            }
            ([b"params", given @ ..], _, Some((description, _))) => {
                (self.params, self.ceremony) = read_params(description, given.first().copied())?;
                self.ceremony
                    .as_deref()
                    .or(default_ceremony(description))
                    .unwrap_or_default()
                    .into()
            }
            ([b"circuit"], Some(plugin), Some((description, _))) => {
                let mut circuit = plugin
                    .circuit(&mut JsInstance, description, &params)
                    .map_err(failed)?;
                if let Some(name) = self
                    .ceremony
                    .as_ref()
                    .filter(|it| Some(it.as_str()) != default_ceremony(description))
                {
                    circuit.ceremony = Some(name.clone());
                }
                self.public_inputs.clone_from(&circuit.public_inputs);
                return Ok(vec![circuit.encode(), json(&circuit.k)]);
            }
            ([b"keep", circuit], ..) => {
                self.circuit = Some(CircuitBytes::compressed(circuit));
                Vec::new()
            }
            ([b"admit", input], _, Some((_, schema))) => {
                let mut input = read("input", input)?;
                schema
                    .admit(&mut input)
                    .map_err(|it| mismatch("input.schema", &it))?;
                json(&input)
            }
            ([b"witness", input, challenges @ ..], Some(plugin), _) => {
                let (input, challenges) = (parse::<String>(input)?, challenges.first().copied());
                let witness = plugin
                    .witness(&mut JsInstance, &params, &input, challenges)
                    .map_err(failed)?;
                return Ok(vec![witness.encode(), witness.public_inputs]);
            }
            ([b"annotate"], Some(plugin), _) => plugin
                .annotate(&mut JsInstance, &params)
                .map_err(failed)?
                .encode(),
            ([b"calldata", proof, values @ ..], ..) => {
                let value =
                    |text: &&[u8]| Some(FieldElement::from_hex(str::from_utf8(text).ok()?)?.0);
                let flat: Option<Vec<_>> = values.iter().map(value).collect();
                let flat = flat.ok_or_else(|| {
                    Problem::new(
                        "public_inputs.encoding",
                        "pass the file as `prove` returned it",
                    )
                })?;
                hex::encode(ir::calldata(
                    &self.public_inputs,
                    flat.as_flattened(),
                    proof,
                ))
                .into()
            }
            ([b"name", public_inputs], ..) => json(&self.named(public_inputs)),
            ([b"file", key_digest, key, public_inputs, proof], _, Some((description, _))) => {
                let mut file = ProofFile::new(
                    format!("{}@{}", description.name, description.version),
                    parse(key_digest)?,
                    self.circuit.clone().ok_or_else(Problem::protocol)?,
                    self.named(public_inputs),
                    proof.to_vec(),
                );
                file.verifying_key = (!key.is_empty()).then(|| Bytes(key.to_vec()));
                file.presentation = Presentation::of_schema(&description.params_schema);
                file.ceremony.clone_from(&self.ceremony);
                let params = file.params.insert(self.params.clone());
                if let Some(name) = &self.ceremony {
                    params[CEREMONY] = name.as_str().into();
                }
                file.write()
                    .map_err(|error| Problem::new("bundle.too_large", error))?
                    .into()
            }
            _ => return Err(Problem::protocol()),
        };
        Ok(vec![answer])
    }

    fn named(&self, public_inputs: &[u8]) -> Vec<PublicInput> {
        let mut values = public_inputs
            .as_chunks()
            .0
            .iter()
            .map(|it| FieldElement(*it).to_hex());
        let named = self.public_inputs.iter().map(|input| PublicInput {
            name: input.name.clone(),
            values: values.by_ref().take(input.rows as usize).collect(),
        });
        named.collect()
    }
}

/// A circuit leaves this name out, so that naming it changes no key. Other proof systems have no choice.
fn default_ceremony(description: &Description) -> Option<&'static str> {
    match description.backend.as_str() {
        "kzg-bls12-381" => Some(ir::Midnight::CEREMONY),
        name => name.starts_with("halo2-kzg").then_some("hermez"),
    }
}

/// Returns the parameters for the plugin, and the ceremony that they name.
fn read_params(
    description: &Description,
    given: Option<&[u8]>,
) -> Result<(Value, Option<String>), Problem> {
    let mut params = match (given, &description.default_params) {
        (Some(text), _) => read("parameters", text)?,
        (None, Some(default)) => default.clone(),
        (None, None) => {
            return Err(Problem::new(
                "params.required",
                "the plugin has no default parameters: pass `params`",
            ));
        }
    };
    let ceremony = params.as_object_mut().and_then(|it| it.remove(CEREMONY));
    let schema = compile("params_schema", &description.params_schema)?;
    schema
        .check(&params)
        .map_err(|it| mismatch("params.schema", &it))?;
    let fault = match ceremony {
        None => return Ok((params, None)),
        Some(_) if default_ceremony(description).is_none() => {
            "is only for circuits over BN254, and for circom's: leave it out"
        }
        Some(Value::String(name)) => return Ok((params, Some(name))),
        Some(_) => "must be a name of `aureole params ceremonies`, or a fingerprint",
    };
    Err(Problem::new("params.invalid", fault).at(Some(&format!("/{CEREMONY}"))))
}

fn read(item: &'static str, text: &[u8]) -> Result<Value, Problem> {
    let (bytes, limit) = (text.len() as u64, Limits::default().input_bytes);
    if bytes > limit {
        return Err(failed(Error::InputTooLarge { item, bytes, limit }));
    }
    aureole_json::read(text)
        .map_err(|error| Problem::new(error.code, error.detail).at(error.path.as_deref()))
}

fn compile(name: &str, schema: &Value) -> Result<Schema, Problem> {
    Schema::compile(schema).map_err(|reason| {
        Problem::new(
            "plugin.description",
            format!("the plugin's {name}: {reason}"),
        )
    })
}

fn mismatch(code: &'static str, mismatch: &Mismatch) -> Problem {
    Problem::new(code, &mismatch.message).at(Some(&mismatch.path))
}

#[expect(clippy::needless_pass_by_value, reason = "it is handed to map_err")]
fn failed(error: Error) -> Problem {
    let message = match error {
        Error::MemoryLimit { limit, .. } => format!(
            "the plugin asked for more than {} MiB: raise `pluginMemoryMiB`, or prove on a node",
            limit >> 20
        ),
        Error::OutputTooLarge { .. } => format!("{error}; a node can prove larger circuits"),
        _ => error.to_string(),
    };
    Problem::new(error.code(), message).at(error.path())
}
