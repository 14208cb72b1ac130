//! A Foundry project around a verifier: an application, a deploy script, and a test with a real proof.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_client::rest;
use aureole_ir::PublicInput;
use aureole_proof_file::public_input_named;
use serde::Serialize;
use serde_json::json;

use crate::bundle::{Bundle, CALLDATA};
use crate::commands::plugin::examples::{self, Expectation};
use crate::commands::recorded::Recorded;
use crate::host::failure;
use crate::print;

/// The verifier's file in a project.
pub(super) const VERIFIER: &str = "src/Verifier.sol";

/// The error for a project that has no proof.
pub(super) const NEEDS_PROOF: &str = "the project's test needs a proof of this circuit: make one with `aureole prove \
    --for evm -o proof` or `aureole plugin prove --for evm -o proof`, and add `--proof proof`";

/// The most values that an application compares with constants. Each takes some 80 bytes of its code.
const FIXED_VALUES_MAX: usize = 128;

/// The names that the template has already.
const TAKEN: [&str; 5] = [
    "INPUTS",
    "NULLIFIER_END",
    "NULLIFIER_START",
    "STATEMENTS",
    "VERIFIER",
];

macro_rules! template {
    ($name:literal) => {
        include_str!(concat!("../../../../templates/foundry/", $name))
    };
}

const TEMPLATES: [(&str, &str); 8] = [
    (".gitignore", template!("gitignore")),
    ("README.md", template!("README.md")),
    ("foundry.toml", template!("foundry.toml")),
    ("script/Deploy.s.sol", template!("Deploy.s.sol")),
    ("script/Vm.sol", template!("Vm.sol")),
    ("script/check-bytecode.mjs", template!("check-bytecode.mjs")),
    ("src/App.sol", template!("App.sol")),
    ("test/App.t.sol", template!("App.t.sol")),
];

/// What a project is made of.
pub(super) struct Project<'a> {
    pub(super) contract: &'a rest::Contract,
    pub(super) field: aureole_ir::Field,
    /// In the contract's order.
    pub(super) inputs: &'a [PublicInput],
    pub(super) signals: &'a super::Signals,
    /// How many inputs one proof covers.
    pub(super) statements: u32,
    /// The name of the public input that the application stores.
    pub(super) nullifier: Option<&'a str>,
    /// The names of the public inputs that may have any value. All others are fixed.
    pub(super) free: &'a [String],
    pub(super) calldata: Vec<u8>,
}

/// What an application does with each public input.
#[derive(Default, Serialize)]
pub(super) struct Checks {
    pub(super) nullifier: String,
    pub(super) fixed: Vec<String>,
    pub(super) unchecked: Vec<String>,
}

/// Refuses a folder in which a project would replace the user's files.
pub(super) fn check_folder(folder: &Path) -> anyhow::Result<()> {
    let is_empty = folder
        .read_dir()
        .is_ok_and(|mut entries| entries.next().is_none());
    ensure!(
        is_empty || !folder.exists(),
        "{} is not an empty folder: name a new one, or write only the verifier with `-o {}`",
        folder.display(),
        folder.join(VERIFIER).display()
    );
    Ok(())
}

/// The calldata of a bundle, if its proof is for this contract.
pub(super) fn calldata_of(folder: &Path, contract: &rest::Contract) -> anyhow::Result<Vec<u8>> {
    let (bundle, shown) = (Bundle::read(folder)?, folder.display());
    ensure!(
        bundle.manifest.key_digest == contract.key_digest,
        "the proof in {shown} has the key {}, and the contract has {}: give the proof's --params, and --on-node if \
         a node made it",
        print::foreign(&bundle.manifest.key_digest),
        contract.key_digest
    );
    if let Some(fault) = bundle.calldata_fault()? {
        anyhow::bail!(fault);
    }
    let digits = bundle.calldata.with_context(|| {
        format!("{shown} has no {CALLDATA}: give the folder that `aureole prove -o` writes")
    })?;
    let calldata = hex::decode(digits.trim_start_matches("0x"))?;
    ensure!(
        calldata.len() as u64 == contract.cost.calldata_bytes,
        "the calldata in {shown} has {} bytes, and the contract takes {}: make both with the same --together",
        calldata.len(),
        contract.cost.calldata_bytes
    );
    Ok(calldata)
}

/// Proves the crate's first good example that has the circuit's parameters, and returns the calldata.
pub(super) async fn prove_example(folder: &Path, recorded: &Recorded) -> anyhow::Result<Vec<u8>> {
    let (host, recording) = (&recorded.host, &recorded.recording);
    let defaults = host.describe().await.map_err(failure)?.default_params;
    let example = examples::read(folder)
        .context(NEEDS_PROOF)?
        .into_iter()
        .find(|example| {
            matches!(example.expect, Expectation::Proves(_))
                && example.params.as_ref().or(defaults.as_ref()) == Some(&recording.params)
        });
    let examples::Example { name, input, .. } = example.context(NEEDS_PROOF)?;
    let proving = host
        .prove_all(recording, &[input], |_| {})
        .await
        .map_err(failure)?;
    let unsatisfied =
        || format!("the example `{name}` does not satisfy the circuit: see `aureole plugin test`");
    let proved = proving.ok().with_context(unsatisfied)?.proved;
    let inputs = &recording.circuit.circuit().public_inputs;
    Ok(aureole_ir::calldata(
        inputs,
        &proved.public_inputs,
        &proved.proof,
    ))
}

// === impl Project ===

impl Project<'_> {
    /// Returns the position of the public input that an option names.
    fn position(&self, option: &str, typed: &str) -> anyhow::Result<usize> {
        let name = public_input_named(typed, |name| self.inputs.iter().any(|it| it.name == name));
        let found = self.inputs.iter().position(|input| input.name == name);
        let listed = super::listed(self.inputs, self.signals);
        found.with_context(|| {
            format!("{option}: the circuit has no public input `{typed}`; it has {listed}")
        })
    }

    /// Writes the project, and returns what its application does with the public inputs.
    pub(super) fn write(&self, folder: &Path) -> anyhow::Result<Checks> {
        let rows = |inputs: &[PublicInput]| {
            inputs
                .iter()
                .map(|input| input.rows as usize)
                .sum::<usize>()
        };
        let each = rows(self.inputs);
        ensure!(
            each > 0,
            "the circuit has no public input that could be a nullifier: write only the verifier, with -o"
        );
        let nullifier = self.nullifier.with_context(|| {
            format!(
                "name the public input that the application accepts only once, with --nullifier; the circuit has {}. \
                 The others must have the values of the test's proof, unless --free names them",
                super::listed(self.inputs, self.signals)
            )
        })?;
        let nullifier = self.position("--nullifier", nullifier)?;
        let (start, end) = (
            rows(&self.inputs[..nullifier]),
            rows(&self.inputs[..=nullifier]),
        );
        let free = self.free.iter().map(|name| self.position("--free", name));
        let free = free.collect::<anyhow::Result<Vec<_>>>()?;
        let parts = self
            .calldata
            .split_at_checked(32 * each * self.statements as usize);
        let (words, proof) = parts.context("the calldata is shorter than the public inputs")?;
        let digits = |bytes: &[u8]| format!("0x{}", hex::encode(bytes));
        let proof = json!({"publicInputs": Vec::from_iter(words.chunks(32).map(digits)), "proof": digits(proof)});

        let (mut constants, mut comparisons) = (String::new(), String::new());
        let (mut checks, mut fixed_values) = (Checks::default(), 0);
        for (at, PublicInput { name, .. }) in self.inputs.iter().enumerate() {
            if at == nullifier {
                checks.nullifier.clone_from(name);
                continue;
            }
            if free.contains(&at) {
                checks.unchecked.push(name.clone());
                continue;
            }
            checks.fixed.push(name.clone());
            let indices = rows(&self.inputs[..at])..rows(&self.inputs[..=at]);
            fixed_values += indices.len();
            ensure!(
                fixed_values <= FIXED_VALUES_MAX,
                "the application can fix {FIXED_VALUES_MAX} values, and `{name}` makes more: add --free {name}, and \
                 compare it in your own code"
            );
            for index in indices.clone() {
                let values = Vec::from_iter(words.chunks(32).skip(index).step_by(each).map(digits));
                ensure!(
                    values.iter().all(|it| *it == values[0]),
                    "the proof's inputs differ in `{name}`, and the application accepts one value: give --proof \
                     another proof, or add --free {name}"
                );
                let mut constant = name
                    .to_uppercase()
                    .replace(|it: char| !it.is_ascii_alphanumeric(), "_");
                while TAKEN.contains(&&*constant) || constants.contains(&format!(" {constant} ")) {
                    write!(constant, "_{}", index - indices.start)?;
                }
                write!(
                    constants,
                    "\n    uint256 public constant {constant} = {};",
                    values[0]
                )?;
                write!(
                    comparisons,
                    "\n            if (values[{index}] != {constant}) revert OtherFixedInput();"
                )?;
            }
        }

        let filled = TEMPLATES.map(|(file, template)| {
            let text = template
                .replace("%VERIFIER%", super::name(self.contract))
                .replace(
                    "%MODULUS%",
                    &format!(
                        "{:#x}",
                        num_bigint::BigUint::from_bytes_le(&self.field.modulus())
                    ),
                )
                .replace("%STATEMENTS%", &self.statements.to_string())
                .replace("%INPUTS%", &each.to_string())
                .replace("%START%", &start.to_string())
                .replace("%END%", &end.to_string())
                .replace("%CONSTANTS%", &constants)
                .replace("%COMPARISONS%", &comparisons)
                .replace("%NULLIFIER%", &checks.nullifier);
            (file, text)
        });
        let own = [
            (VERIFIER, self.contract.solidity.clone()),
            ("test/proof.json", format!("{proof:#}\n")),
        ];
        for (file, text) in filled.into_iter().chain(own) {
            let path = folder.join(file);
            fs::create_dir_all(path.parent().unwrap_or(folder))
                .and_then(|()| fs::write(&path, text))
                .with_context(|| format!("could not write {}", path.display()))?;
        }
        Ok(checks)
    }
}
