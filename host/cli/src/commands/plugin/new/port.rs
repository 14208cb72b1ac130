//! `aureole plugin new --from CRATE`: a plugin around an author's own crate, in the form that its halo2 needs.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_build::{Error, Family, Halo2, Locked, Original, Package, Workspace};
use clap::Args;
use serde_json::json;

use super::field::Field;
use super::from::{Crate, TEMPLATE_SUMMARY};
use super::{checkout, put};
use crate::print;

const SOURCE: &str = include_str!("../../../../templates/plugin/port.rs");
const EXAMPLE: &str = include_str!("../../../../templates/plugin/port.json");

/// How the author's crate is ported.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(super) struct Choices {
    /// Features of your crate to turn on, separated by commas
    #[arg(long, value_name = "FEATURES", value_delimiter = ',')]
    features: Vec<String>,
    /// Leave out the default features of your crate
    #[arg(long)]
    no_default_features: bool,
    /// Leave out the features that only other members of your crate's workspace turn on
    #[arg(long)]
    no_workspace_features: bool,
    /// The halo2 of your circuit, if your crate has several [default: the nearest one]
    #[arg(long, value_name = "NAME[@VERSION]")]
    halo2: Option<String>,
    /// The field of your circuit [default: the one that your crate's sources name]
    #[arg(long)]
    field: Option<Field>,
}

/// What a wrapped circuit has in place of the same text in [`SOURCE`].
const WRAPPED: [(&str, &str); 8] = [
    (
        "use aureole_sdk::{Element",
        "use aureole_axiom::{Axiom, halo2_axiom::halo2curves::pasta};\nuse aureole_sdk::{Element",
    ),
    (
        "    secret: Element<Fp>",
        "    // The circuit takes your halo2's field, and public inputs are in the SDK's.\n    secret: Element<pasta::Fp>",
    ),
    (
        "= super::Port",
        "= aureole_sdk::Over<super::Port, super::Fp>",
    ),
    (
        "\n    type Params",
        "    // As in your halo2's plain `keygen_vk`.\n    const COMBINE_SELECTORS: bool = false;\n\n    type Params",
    ),
    ("= MyCircuit;", "= Axiom<MyCircuit>;"),
    ("MyCircuit::default()", "Axiom::new(MyCircuit::default())"),
    (
        "MyCircuit::new(input.secret.get())",
        "Axiom::new(MyCircuit::new(input.secret.get()))",
    ),
    ("export!(Port)", "export!(Over<Port, Fp>)"),
];

/// What differs again over BN254.
const BN254: [(&str, &str); 8] = [
    ("{Element, Fp, ", "{Accumulator, Element, "),
    ("pasta", "bn256"),
    ("PublicInput}", "PublicInput, Transcript, bn254::Fr}"),
    ("Fp", "Fr"),
    ("impl Plugin for", "impl Plugin<Fr> for"),
    (
        "\n    type Params",
        "    // As in your verifier: halo2's own `Blake2b`, `Keccak` for contracts, or `Poseidon`.\n    \
         const TRANSCRIPT: Transcript = Transcript::Blake2b;\n\n    type Params",
    ),
    ("five numbered", "six numbered"),
    (".get()]))\n    }\n", ACCUMULATOR),
];

const ACCUMULATOR: &str = ".get()]))
    }

    // 6. A circuit that verifies other proofs must declare its accumulator, or false inner proofs are accepted.
    // For snark-verifier-sdk's `AggregationCircuit`, return `Some(Accumulator::at(0, 0))`.
    fn accumulator(_: &Params) -> Option<Accumulator> {
        None
    }
";

/// A crate that uses snark-verifier may verify other proofs, so its author must choose.
const CHOICE: (&str, &str) = (
    "        None\n",
    "        compile_error!(\"return the circuit's accumulator, or `None` if it verifies no other proofs\")\n",
);

/// What differs again for PSE's fork.
const PSE: [(&str, &str); 2] = [("Axiom", "Pse"), ("= false", "= true")];

/// The files of the template that a port begins with. It has no halo2 of its own.
pub(super) fn files(template: &[(&'static str, &str)]) -> Vec<(&'static str, String)> {
    let files = template.iter().filter_map(|&(path, text)| match path {
        "Cargo.toml" => {
            let kept = |line: &&str| *line != TEMPLATE_SUMMARY && !line.starts_with("halo2_proofs");
            Some((path, text.split_inclusive('\n').filter(kept).collect()))
        }
        ".gitignore" | "src/lib.rs" => Some((path, text.to_owned())),
        "examples/proves.json" => Some((path, EXAMPLE.to_owned())),
        _ => None,
    });
    files.collect()
}

/// Adds the author's crate to the new one, and writes the plugin for its halo2. Returns that halo2 in words.
pub(super) fn finish(
    folder: &Path,
    name: &str,
    from: &Crate,
    choices: &Choices,
) -> anyhow::Result<String> {
    let folder = &folder
        .canonicalize()
        .with_context(|| format!("could not read {}", folder.display()))?;
    let original = add(folder, from, choices)?;
    let mut draft = Draft::prepare(folder).map_err(with_flag)?;
    let (halo2, theirs) = match (draft.workspace.ported_halo2(&draft.package), original) {
        // Cargo cannot resolve the plugin before the author has filled the vendor folder.
        (Err(error @ Error::Failed { .. }), Some(original)) if draft.differences.is_some() => {
            (original.halo2()?.ok_or(error)?, folder.join(original.path))
        }
        (found, _) => found.map_err(with_flag)?,
    };
    let field = field(&halo2, &theirs, choices.field)?;
    if let Some(warning) = halo2.warning()? {
        print::remark(format_args!("warning: {warning}"));
    }
    let mut changes = Vec::new();
    if halo2.family != Family::Zcash {
        let mut features = Vec::new();
        changes.extend(WRAPPED);
        match field {
            Field::Bn254 => changes.extend(BN254),
            Field::Pasta => features.push("pasta"),
        }
        if halo2.family == Family::Pse {
            changes.extend(PSE);
            features.push("pse");
        }
        let features = features_key(&features);
        let wrapper =
            format!("aureole-axiom = {{ path = \".aureole-sdk/plugins/axiom\"{features} }}");
        insert(folder, "dependencies", &wrapper)?;
        draft = Draft::prepare(folder)?;
    } else if halo2.needs_circuit_params() {
        let sdk = ".aureole-sdk/plugins/sdk\"";
        edit(
            folder,
            sdk,
            &[sdk, &features_key(&["circuit-params"])].concat(),
        )?;
        edit(
            folder,
            "[\"findings\"]",
            "[\"findings\", \"circuit-params\"]",
        )?;
    }
    if let Some(rival) = halo2.rival() {
        print::remark(format_args!(
            "warning: the crate also has {rival}. If the circuit uses that, begin again with --halo2 {rival}"
        ));
    }
    if let Some(differences) = &draft.differences {
        print::remark(format_args!("warning: {differences}"));
    }
    // Cargo has no answer to these before the author has filled a vendor folder.
    let Draft {
        workspace, package, ..
    } = &draft;
    allow_nightly(
        folder,
        &workspace.nightly_crates(package).unwrap_or_default(),
    )?;
    for warning in workspace.unsound_gadgets(package).unwrap_or_default() {
        print::remark(format_args!("warning: {warning}"));
    }
    for warning in workspace.obstacles(package).unwrap_or_default() {
        print::remark(format_args!(
            "warning: {warning}.\nTo begin again with fewer features, use --no-default-features, \
             --no-workspace-features and --features"
        ));
    }
    let lock = fs::read_to_string(folder.join("Cargo.lock"))
        .context("could not read the new Cargo.lock")?;
    if field == Field::Bn254 && lock.contains("\nname = \"snark-verifier") {
        changes.push(CHOICE);
        print::remark(
            "note: the crate uses snark-verifier. If its circuit verifies other proofs, the plugin must declare the \
             accumulator, or it accepts false ones. It compiles once you have chosen, at place 6 of src/lib.rs",
        );
    }
    changes.extend([("__name__", name), ("__crate__", &halo2.through)]);
    let source = changes
        .iter()
        .fold(SOURCE.to_owned(), |text, (from, to)| text.replace(from, to));
    put(&folder.join("src/lib.rs"), source.as_bytes())?;
    // Nothing was compiled: the folder has only the lock by which builds take turns.
    drop(fs::remove_dir_all(folder.join("target")));
    Ok(match field {
        Field::Bn254 => format!("{} over BN254", halo2.name),
        Field::Pasta => format!("{} over Pasta", halo2.name),
    })
}

/// Lets plain cargo compile these crates, as the plugin's build does.
fn allow_nightly(folder: &Path, crates: &[String]) -> anyhow::Result<()> {
    let path = folder.join(".cargo/config.toml");
    let copied = fs::read_to_string(&path).unwrap_or_default();
    if crates.is_empty() || copied.contains("RUSTC_BOOTSTRAP") {
        return Ok(());
    }
    let text = format!(
        "[env]\n# Lets `cargo test` and editors compile these crates, which are written for nightly Rust.\n\
         RUSTC_BOOTSTRAP = {}\n{copied}",
        json!(crates.join(","))
    );
    put(&path, text.as_bytes())
}

/// The new crate, with what it takes from the author's workspace.
struct Draft {
    workspace: Workspace,
    package: Package,
    /// Only a warning here, because the author needs the crate to remove or accept them.
    differences: Option<Error>,
}

impl Draft {
    fn prepare(folder: &Path) -> Result<Self, Error> {
        let mut workspace = Workspace::open(folder)?;
        let package = workspace.plugins_in(folder)?.swap_remove(0);
        let differences =
            match workspace.prepare(&package, &folder.join(checkout::PLACE), Locked::No) {
                Err(error @ Error::Differs { .. }) => Some(error),
                prepared => prepared.map(|_| None)?,
            };
        Ok(Self {
            workspace,
            package,
            differences,
        })
    }
}

/// Names the flag in place of the setting, because a refused plugin has no manifest to edit.
fn with_flag(error: Error) -> anyhow::Error {
    match error {
        Error::WhichHalo2 { found } if found.is_empty() => {
            anyhow!(
                "with these features the crate has no halo2 to choose: add --features, or leave out --halo2"
            )
        }
        Error::WhichHalo2 { found } => {
            anyhow!(
                "cannot tell which halo2 the circuit uses: choose one of {} with --halo2",
                found.join(", ")
            )
        }
        Error::UnsupportedHalo2 {
            halo2, supported, ..
        } => anyhow!(
            "plugins do not support {halo2}: move the circuit to {supported}. If this halo2 has the same interface, \
             add --halo2 {halo2}"
        ),
        other => other.into(),
    }
}

/// The field of the plugin for the crate in the folder `theirs`.
fn field(halo2: &Halo2, theirs: &Path, chosen: Option<Field>) -> anyhow::Result<Field> {
    let name = &halo2.name;
    match (halo2.family, chosen.or_else(|| Field::named_in(theirs))) {
        (Family::Zcash, Some(Field::Bn254)) => {
            let reason = format!(
                "{name} has only the inner product argument, which Aureole proves only over Pasta: move the circuit \
                 to `pasta::Fp`, or make it generic over its field, and expect a new key"
            );
            ensure!(chosen.is_none(), reason);
            print::remark(format_args!(
                "warning: the crate's sources name BN254, but {reason}"
            ));
            Ok(Field::Pasta)
        }
        (Family::Zcash, _) => Ok(Field::Pasta),
        (Family::Pse, Some(Field::Pasta)) if name.contains("@0.4.") => bail!(
            "v0.4.0 of PSE's fork hashes keys differently, so its verifier would refuse Aureole's proofs over Pasta: \
             move the circuit to v0.3.0. If the circuit is over BN254, add --field bn254"
        ),
        (_, Some(field)) => Ok(field),
        (_, None) => {
            print::remark(
                "note: the crate's sources do not show its field, so the plugin is over BN254. For a circuit over \
                 Pasta, begin again with --field pasta",
            );
            Ok(Field::Bn254)
        }
    }
}

/// Writes the author's crate and choices into the new crate's manifest. Returns the crate, if it is in a folder.
fn add(folder: &Path, from: &Crate, choices: &Choices) -> anyhow::Result<Option<Original>> {
    const SETTINGS: &str = "package.metadata.aureole";
    if let Some(halo2) = &choices.halo2 {
        edit(
            folder,
            "halo2 = \"auto\"",
            &format!("halo2 = {}", json!(halo2)),
        )?;
    }
    if choices.no_workspace_features {
        let setting =
            "# No features are taken from the ported crate's workspace.\nmay-differ = [\"*/*\"]";
        insert(folder, SETTINGS, setting)?;
    }
    let features = Vec::from_iter(choices.features.iter().flat_map(|it| it.split_whitespace()));
    match from {
        // Not with `cargo add`: it would resolve the crate without its lock file and its patches.
        Crate::Folder(theirs) => {
            let original = Original::open(theirs, folder)?;
            original.check_library()?;
            if choices.halo2.is_none() {
                original.check_manifest()?;
            }
            let mut keys = format!("path = {}{}", json!(original.path), features_key(&features));
            if choices.no_default_features {
                keys += ", default-features = false";
            }
            insert(
                folder,
                "dependencies",
                &format!("{} = {{ {keys} }}", original.name),
            )?;
            Ok(Some(original))
        }
        Crate::Published(release) => {
            let (name, version) = release.split_once('@').unwrap_or((release, ""));
            // Cargo would take the newest compatible release, which can have another circuit.
            let is_bare = version.starts_with(|first: char| first.is_ascii_digit());
            let added = Command::new("cargo")
                .current_dir(folder)
                .args(["add", "--quiet"])
                .args(features.iter().map(|it| format!("--features={it}")))
                .args(
                    choices
                        .no_default_features
                        .then_some("--no-default-features"),
                )
                .arg("--")
                .arg(format!(
                    "{name}@{}{version}",
                    if is_bare { "=" } else { "" }
                ))
                .output()
                .context("could not start cargo")?;
            ensure!(
                added.status.success(),
                "`cargo add` failed: {}",
                String::from_utf8_lossy(&added.stderr).trim()
            );
            let ported = format!(
                "# The plugin follows the lock file of this crate.\nported = {}",
                json!([name])
            );
            insert(folder, SETTINGS, &ported)?;
            print::remark(format_args!(
                "note: the plugin follows the Cargo.lock of {release}, if that was published with one. A registry has \
                 no [patch] or settings of a workspace: for those, clone the repository and give --from the crate's folder"
            ));
            Ok(None)
        }
    }
}

/// The text that adds these features to a dependency's table.
fn features_key(features: &[&str]) -> String {
    match features {
        [] => String::new(),
        _ => format!(", features = {}", json!(features)),
    }
}

/// Adds a line to a table of the new crate's manifest.
fn insert(folder: &Path, table: &str, line: &str) -> anyhow::Result<()> {
    let heading = format!("\n[{table}]\n");
    edit(folder, &heading, &format!("{heading}{line}\n"))
}

fn edit(folder: &Path, from: &str, to: &str) -> anyhow::Result<()> {
    let path = folder.join("Cargo.toml");
    let manifest =
        fs::read_to_string(&path).with_context(|| format!("could not read {}", path.display()))?;
    put(&path, manifest.replace(from, to).as_bytes())
}
