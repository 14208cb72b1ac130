//! Translates circom's output into the module of a plugin.
//!
//! ```text
//! .r1cs ── passes ──▸ few polynomials ── rows ──▸ layout ──┐
//! .sym ─── signals ─▸ names, inputs, schema ───────────────┼─ link ──▸ module, and a certificate
//! .wasm ── circom's witness module, and our adapter ───────┘
//! ```
//!
//! Nothing here is trusted. The caller runs the finished plugin in the sandbox, and gives its circuit and the
//! certificate to `aureole_circom_check::check`.

mod cover;
mod encode;
mod link;
mod passes;
mod polynomial;
mod rows;
mod schema;
mod signals;
mod system;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::BufRead;

use aureole_circom_check::{Certificate, R1cs, Scalar};
use aureole_circom_tables::{Input, Layout, Packed, Tables};
use aureole_ir::Field;

pub use link::ModuleError;
pub use signals::SymError;

use self::link::WitnessModule;
use self::signals::Signals;
use self::system::System;

/// The version of the translation from an R1CS to a circuit, which each plugin's summary names.
///
/// A user's key depends on every choice of the passes, the rows and the gate. So a better translation must get a new
/// number, which a user has to ask for, and this one must stay as it is. Tests pin its digests.
pub const TRANSLATION: u32 = 1;

/// The further input of a plugin for replays. No signal can have this name.
pub const WIRES_INPUT: &str = "all wires";

/// What a plugin is made of.
#[expect(missing_debug_implementations, reason = "a reader has none")]
pub struct Sources<'a> {
    /// The constraints.
    pub r1cs: &'a R1cs,
    /// The `.sym` file, which can have gigabytes.
    pub sym: &'a mut dyn BufRead,
    /// circom's `.wasm` file.
    pub witness_module: &'a [u8],
    /// The plugin's name.
    pub name: &'a str,
    /// The plugin's version.
    pub version: &'a str,
    /// The names that the author has chosen for public signals.
    pub public_names: &'a BTreeMap<String, String>,
    /// The public signals that a recipient must compare, each group with commas.
    pub compared: &'a [String],
    /// Whether proof files get receipts, which name their tasks.
    pub has_receipts: bool,
    /// Whether the plugin also takes [`WIRES_INPUT`], and runs circom's checks on those values in place of its own.
    pub is_for_replays: bool,
}

/// A plugin's core module, and the argument that its circuit implies the R1CS.
#[derive(Debug)]
pub struct Translated {
    /// The module, which `aureole_build::Component::from_module` takes.
    pub module: Vec<u8>,
    /// The argument.
    pub certificate: Certificate,
    /// The template with the most different sets of parameters, and their number.
    pub commonest_template: Option<(String, usize)>,
}

/// The file that is refused, and why.
#[derive(Debug)]
pub enum Error {
    /// The `.sym` file.
    Sym(SymError),
    /// The witness module.
    Module(ModuleError),
}

/// Translates a circuit. `progress` hears of each stage as it begins.
///
/// # Errors
/// If the `.sym` file or the witness module is damaged, or is from another compilation than the R1CS.
pub fn translate(sources: Sources<'_>, progress: &dyn Fn(&str)) -> Result<Translated, Error> {
    let r1cs = sources.r1cs;
    progress("reading the signals");
    let mut signals = Signals::read(sources.sym, r1cs, sources.public_names).map_err(Error::Sym)?;
    let compare = signals
        .comparisons(sources.compared, sources.public_names)
        .map_err(Error::Sym)?;
    let circom = WitnessModule::read(sources.witness_module, r1cs, &signals.inputs);
    let circom = circom.map_err(Error::Module)?;
    signals.names.templates = circom.template_names();

    let (layout, certificate) = match r1cs.field {
        Field::Bls12381Scalar => lower::<bls12_381::Scalar>(r1cs, progress),
        _ => lower::<aureole_bn254::Fr>(r1cs, progress),
    };

    progress("linking");
    let input_schema = schema::of_inputs(&signals.inputs, r1cs, sources.has_receipts);
    if sources.is_for_replays {
        signals.inputs.push(Input {
            name: WIRES_INPUT.to_owned(),
            first: r1cs.public_inputs + r1cs.private_inputs,
            size: r1cs.wires(),
            dimensions: vec![r1cs.wires()],
            is_bus: false,
        });
    }
    let tables = Tables {
        name: sources.name.to_owned(),
        version: sources.version.to_owned(),
        summary: summary(r1cs),
        params_schema: schema::of_params(&compare),
        input_schema,
        public_signals: signals.public,
        inputs: Packed::new(&signals.inputs),
        layout,
        names: Packed::new(&signals.names),
        memory: Packed::new(&circom.memory),
        dividers: circom.divider_names(),
        replayed_signals: sources.is_for_replays.then_some(signals.count),
    };
    let module = link::link(&circom, &tables).map_err(Error::Module)?;
    let mut instances = BTreeMap::new();
    for template in signals.names.templates.values() {
        *instances.entry(template).or_default() += 1;
    }
    let commonest = instances.into_iter().max_by_key(|(_, count)| *count);
    Ok(Translated {
        module,
        certificate,
        commonest_template: commonest.map(|(name, count)| (name.clone(), count)),
    })
}

/// The summary of a circuit's plugin. A node knows a circuit from circom by the first words.
#[must_use]
pub fn summary(r1cs: &R1cs) -> String {
    let count = r1cs.constraint_count;
    format!("A circuit from circom with {count} constraints, in translation {TRANSLATION}.")
}

fn lower<F: Scalar>(r1cs: &R1cs, progress: &dyn Fn(&str)) -> (Layout, Certificate) {
    progress("simplifying the constraints");
    let system = passes::simplify::<F>(r1cs);
    progress("placing the rows");
    lay_out(system, r1cs)
}

fn lay_out<F: Scalar>(system: System<F>, r1cs: &R1cs) -> (Layout, Certificate) {
    let mut coefficients = encode::Coefficients::default();
    let placed = rows::place(&system, r1cs.public_signals(), &mut coefficients);
    encode::encode(system, placed, coefficients)
}
