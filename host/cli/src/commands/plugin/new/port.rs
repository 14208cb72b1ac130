//! `aureole plugin new --from CRATE`: a plugin around an author's own crate, in the form that its halo2 needs.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_build::{Error, Family, Halo2, Locked, Original, Workspace};
use serde_json::json;

use super::from::{Crate, TEMPLATE_SUMMARY};
use super::{checkout, put};
use crate::print;

const SOURCE: &str = include_str!("../../../../templates/plugin/port.rs");

/// What a wrapped circuit has in place of the same text in [`SOURCE`].
const WRAPPED: [(&str, &str); 11] = [
    (
        "use aureole_sdk::{Fp, ",
        "use aureole_axiom::{Axiom, to_axiom};\nuse aureole_sdk::{Accumulator, ",
    ),
    (
        ", field_element}",
        ", Transcript, bn254::Fr, field_element}",
    ),
    ("Fp", "Fr"),
    ("impl Plugin for", "impl Plugin<Fr> for"),
    (
        "\n    type Params",
        "    // As in your halo2's plain `keygen_vk`.\n    const COMBINE_SELECTORS: bool = false;\n    \
         // As in your verifier: halo2's own `Blake2b`, `Keccak` for contracts, or `Poseidon`.\n    \
         const TRANSCRIPT: Transcript = Transcript::Blake2b;\n\n    type Params",
    ),
    ("= MyCircuit", "= Axiom<MyCircuit>"),
    ("MyCircuit::default()", "Axiom::new(MyCircuit::default())"),
    (
        "MyCircuit::new(secret)",
        "Axiom::new(MyCircuit::new(to_axiom(secret)))",
    ),
    ("export!(Port)", "export!(Over<Port, Fr>)"),
    ("five numbered", "six numbered"),
    ("vec![result]))\n    }\n", ACCUMULATOR),
];

const ACCUMULATOR: &str = "vec![result]))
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
const PSE: [(&str, &str); 3] = [
    ("Axiom", "Pse"),
    ("to_axiom", "to_pse"),
    ("= false", "= true"),
];

/// The files of the template that a port begins with. It has no halo2 of its own.
pub(super) fn files(template: &[(&'static str, &str)]) -> Vec<(&'static str, String)> {
    let files = template.iter().filter_map(|&(path, text)| match path {
        "Cargo.toml" => {
            let kept = |line: &&str| *line != TEMPLATE_SUMMARY && !line.starts_with("halo2_proofs");
            Some((path, text.split_inclusive('\n').filter(kept).collect()))
        }
        ".gitignore" | "src/lib.rs" => Some((path, text.to_owned())),
        _ => None,
    });
    files.collect()
}

/// Adds the author's crate to the new one, and writes the plugin for its halo2.
pub(super) fn finish(folder: &Path, name: &str, from: &Crate) -> anyhow::Result<Halo2> {
    let folder = &folder
        .canonicalize()
        .with_context(|| format!("could not read {}", folder.display()))?;
    let halo2 = match from {
        // Not with `cargo add`: it would resolve the crate without its lock file and its patches.
        Crate::Folder(theirs) => {
            let original = Original::open(theirs, folder)?;
            depend(
                folder,
                &format!("{} = {{ path = {} }}", original.name, json!(original.path)),
            )?;
            original.halo2()?
        }
        Crate::Published(release) => {
            let (name, version) = release.split_once('@').unwrap_or((release, ""));
            // Cargo would take the newest compatible release, which can have another circuit.
            let is_bare = version.starts_with(|first: char| first.is_ascii_digit());
            add(
                folder,
                &format!("{name}@{}{version}", if is_bare { "=" } else { "" }),
            )?;
            let ported = format!(
                "# The plugin follows the lock file of this crate.\nported = {}",
                json!([name])
            );
            insert(folder, "package.metadata.aureole", &ported)?;
            print::remark(format_args!(
                "note: the plugin follows the Cargo.lock of {release}, if that was published with one. A registry has \
                 no [patch] or settings of a workspace: for those, clone the repository and give --from the crate's folder"
            ));
            let workspace = Workspace::open(folder)?;
            workspace.halo2(&workspace.plugins_in(folder)?[0])?
        }
    };
    let halo2 = halo2.context(
        "the crate's default features bring none of halo2_proofs, zakura-halo2-proofs and halo2-axiom: \
         leave out --from, and add it to Cargo.toml with the features that it needs",
    )?;
    if let Some(warning) = halo2.warning()? {
        print::remark(format_args!("warning: {warning}"));
    }
    let wrapper = "aureole-axiom = { path = \".aureole-sdk/plugins/axiom\"";
    let changes = match halo2.family {
        Family::Zcash => Vec::new(),
        Family::Axiom => {
            depend(folder, &format!("{wrapper} }}"))?;
            WRAPPED.into()
        }
        Family::Pse => {
            depend(folder, &format!("{wrapper}, features = [\"pse\"] }}"))?;
            [&WRAPPED[..], &PSE].concat()
        }
    };
    let names = [("__name__", name), ("__crate__", &halo2.through)];
    let changes = changes.into_iter().chain(names);
    let mut source = changes.fold(SOURCE.to_owned(), |text, (from, to)| text.replace(from, to));
    let mut workspace = Workspace::open(folder)?;
    let package = &workspace.plugins_in(folder)?[0];
    match workspace.prepare(package, &folder.join(checkout::PLACE), Locked::No) {
        // The author needs the crate to remove or accept the differences.
        Err(error @ Error::Differs { .. }) => print::remark(format_args!("warning: {error}")),
        prepared => drop(prepared?),
    }
    let lock = fs::read_to_string(folder.join("Cargo.lock"))
        .context("could not read the new Cargo.lock")?;
    if halo2.family != Family::Zcash && lock.contains("\nname = \"snark-verifier") {
        source = source.replace(CHOICE.0, CHOICE.1);
        print::remark(
            "note: the crate uses snark-verifier. If its circuit verifies other proofs, the plugin must declare the \
             accumulator, or it accepts false ones. It compiles once you have chosen, at place 6 of src/lib.rs",
        );
    }
    put(&folder.join("src/lib.rs"), source.as_bytes())?;
    // Nothing was compiled: the folder has only the lock by which builds take turns.
    drop(fs::remove_dir_all(folder.join("target")));
    Ok(halo2)
}

/// Adds a line to the new crate's dependencies.
fn depend(folder: &Path, line: &str) -> anyhow::Result<()> {
    insert(folder, "dependencies", line)
}

/// Adds a line to a table of the new crate's manifest.
fn insert(folder: &Path, table: &str, line: &str) -> anyhow::Result<()> {
    let path = folder.join("Cargo.toml");
    let manifest =
        fs::read_to_string(&path).with_context(|| format!("could not read {}", path.display()))?;
    let heading = format!("\n[{table}]\n");
    let manifest = manifest.replace(&heading, &format!("{heading}{line}\n"));
    put(&path, manifest.as_bytes())
}

fn add(folder: &Path, release: &str) -> anyhow::Result<()> {
    let mut cargo = Command::new("cargo");
    cargo
        .current_dir(folder)
        .args(["add", "--quiet", "--", release]);
    let added = cargo.output().context("could not start cargo")?;
    ensure!(
        added.status.success(),
        "`cargo add` failed: {}",
        String::from_utf8_lossy(&added.stderr).trim()
    );
    Ok(())
}
