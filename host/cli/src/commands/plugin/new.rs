//! `aureole plugin new`: creates a plugin crate that compiles, passes its tests and proves without
//! changes.

mod field;
mod from;
mod port;
mod workflow;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use aureole_build::Workspace;
use clap::Args;
use serde_json::json;

use self::from::{Origin, OriginParser};
use super::checkout;
use crate::bundle::Chain;
use crate::context::Context;
use crate::print;

/// Begin a plugin: a worked example to be changed into your own.
#[derive(Debug, Args)]
pub(crate) struct New {
    /// Name of the plugin and its crate: lower-case letters, digits and dashes
    name: String,
    /// Folder for the crate [default: the name]
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Aureole checkout to link to for the SDK [default: the SDK that this program carries]
    #[arg(long, value_name = "PATH")]
    sdk: Option<PathBuf>,
    /// Chain whose contracts are to verify the proofs [default: none; nodes verify them]
    #[arg(long = "for", value_name = "CHAIN")]
    chain: Option<Chain>,
    /// Crate that has your circuit, as a folder or NAME@VERSION; or a first-party plugin to copy, with its tests
    /// [default: a small example]
    #[arg(long, value_name = "CRATE", value_parser = OriginParser, conflicts_with = "chain")]
    from: Option<Origin>,
    #[command(flatten)]
    choices: port::Choices,
}

/// The crate's files; in them `__name__` is the plugin's name and `__ident__` the library's.
const FILES: [(&str, &str); 10] = [
    (
        "Cargo.toml",
        include_str!("../../../templates/plugin/manifest.toml"),
    ),
    (
        ".gitignore",
        include_str!("../../../templates/plugin/gitignore"),
    ),
    (
        "README.md",
        include_str!("../../../templates/plugin/README.md"),
    ),
    (
        "src/lib.rs",
        include_str!("../../../templates/plugin/src/lib.rs"),
    ),
    (
        "src/circuit.rs",
        include_str!("../../../templates/plugin/src/circuit.rs"),
    ),
    (
        "src/plugin.rs",
        include_str!("../../../templates/plugin/src/plugin.rs"),
    ),
    (
        "tests/circuit.rs",
        include_str!("../../../templates/plugin/tests/circuit.rs"),
    ),
    (
        "examples/proves.json",
        include_str!("../../../templates/plugin/examples/proves.json"),
    ),
    (
        "examples/impossible.json",
        include_str!("../../../templates/plugin/examples/impossible.json"),
    ),
    (
        "examples/refused.json",
        include_str!("../../../templates/plugin/examples/refused.json"),
    ),
];

/// What a crate for Ethereum has in place of the same text in [`FILES`]: another field, and other commands.
const FOR_EVM: [(&str, &str); 12] = [
    (
        "Fp, K, Plugin, Problem, PublicInput, Reading}",
        "K, Plugin, Problem, PublicInput, Reading, bn254::Fr}",
    ),
    ("{Fp, ff::", "{bn254::Fr, ff::"),
    ("sdk::native;", "sdk::{Over, bn254::Fr, native};"),
    ("Fp", "Fr"),
    ("impl Plugin for", "impl Plugin<Fr> for"),
    (
        "    type Params = Params;\n",
        "    // The key of halo2-axiom's plain `keygen_vk`. `true` gives another key, and smaller proofs.\n    \
         const COMBINE_SELECTORS: bool = false;\n\n    type Params = Params;\n",
    ),
    ("export!(ProductPlugin)", "export!(Over<ProductPlugin, Fr>)"),
    ("::<ProductPlugin>", "::<Over<ProductPlugin, Fr>>"),
    (
        "aureole plugin check          # what a node checks on upload\n",
        "aureole plugin check          # size and gas of the contract\n",
    ),
    (
        "aureole plugin publish        # check and upload to a node\n",
        "aureole params import FILE    # once; `aureole params files` lists the files\n\
         aureole plugin publish        # check and upload to a node\n",
    ),
    (
        "aureole prove __name__ --input input.json -o proof\n",
        "aureole prove __name__ --input input.json --for evm -o proof\n",
    ),
    (
        "aureole verify proof\n",
        "aureole verify proof\naureole circuit contract -o Verifier.sol\n",
    ),
];

/// What the crate has from beside the SDK: the compiler, and the versions of everything that the
/// platform itself was tested with. Without them the same source would not give the same digest.
const FROM_SDK: [&str; 2] = ["rust-toolchain.toml", "Cargo.lock"];

/// Names that no crate can have: Rust's words, its own crates, and what a plugin depends on itself.
const TAKEN: [&str; 61] = [
    "abstract",
    "alloc",
    "as",
    "async",
    "aureole-audit",
    "aureole-ir",
    "aureole-sdk",
    "await",
    "become",
    "box",
    "break",
    "const",
    "continue",
    "core",
    "crate",
    "do",
    "dyn",
    "else",
    "enum",
    "extern",
    "false",
    "final",
    "fn",
    "for",
    "gen",
    "if",
    "impl",
    "in",
    "let",
    "loop",
    "macro",
    "match",
    "mod",
    "move",
    "mut",
    "override",
    "priv",
    "proc-macro",
    "pub",
    "ref",
    "return",
    "schemars",
    "self",
    "serde",
    "static",
    "std",
    "struct",
    "super",
    "test",
    "trait",
    "true",
    "try",
    "type",
    "typeof",
    "unsafe",
    "unsized",
    "use",
    "virtual",
    "where",
    "while",
    "yield",
];

/// Longest name: what a plugin may be called.
const NAME_MAX: usize = 63;

/// Writes the crate.
pub(super) fn run(context: &Context, options: New) -> anyhow::Result<()> {
    let New {
        name,
        folder,
        sdk,
        chain,
        from,
        choices,
    } = options;
    ensure!(
        matches!(from, Some(Origin::Crate(_))) || choices == port::Choices::default(),
        "features, --halo2 and --field can be chosen only for your own crate: name it with --from"
    );
    check_name(&name)?;
    let checkout = sdk.as_deref().map(checkout::find).transpose()?;
    let folder = folder.unwrap_or_else(|| PathBuf::from(&name));
    ensure!(
        !folder.exists(),
        "{} is there already: choose another --folder",
        folder.display()
    );
    let around = workspace_around(&folder);
    let mut files = match (&from, chain) {
        (Some(Origin::FirstParty(original)), _) => original.files(&FILES),
        (Some(Origin::Crate(_)), _) => port::files(&FILES),
        (None, Some(Chain::Evm)) => FILES.map(|(path, text)| (path, for_evm(text))).into(),
        (None, None) => FILES.map(|(path, text)| (path, text.to_owned())).into(),
    };
    files.extend(workflow::files(from.as_ref(), chain));
    write(&folder, &name, &files, checkout.as_deref())?;
    // It has a workspace of its own, which one around it must not claim.
    let claimed_by = around.filter(|root| Workspace::open(root).is_err());
    let exclusion = claimed_by.as_ref().map(|root| {
        let folder = std::path::absolute(&folder).unwrap_or_else(|_| folder.clone());
        let member = folder.strip_prefix(root).unwrap_or(&folder);
        format!(
            "the workspace around it claims the crate, and cargo fails there until it is \
             excluded: in {}, below [workspace], add {} to `exclude = []`",
            root.join("Cargo.toml").display(),
            json!(member)
        )
    });
    let next = match &from {
        Some(Origin::Crate(dependency)) => {
            // A half-made crate would be in the way of the next try.
            let mut halo2 = port::finish(&folder, &name, dependency, &choices)
                .inspect_err(|_| drop(fs::remove_dir_all(&folder)));
            if let Some(exclusion) = &exclusion {
                halo2 = halo2.with_context(|| format!("{name} was not made: {exclusion}"));
            }
            format!(
                "it uses {}; edit the numbered places in src/lib.rs, and the input in examples/proves.json",
                halo2?
            )
        }
        _ => "the circuit is in src/circuit.rs".to_owned(),
    };
    let sdk = checkout.unwrap_or_else(|| folder.join(checkout::PLACE));
    let shown = folder.display();
    print::result(
        context.output,
        &json!({"name": name, "folder": folder, "sdk": sdk, "exclude_from": claimed_by}),
        |_| {
            print::line(format_args!("{name} is in {shown}; {next}"));
            print::line(format_args!("  cd {shown}"));
            print::line("  aureole plugin check   # what a node checks on upload");
            print::line("  aureole plugin test    # proves the inputs of examples/");
            if let Some(exclusion) = &exclusion {
                print::line(exclusion);
            }
        },
    )
}

/// The folder of the workspace in which a new crate would stand, if there is one that cargo can read.
fn workspace_around(folder: &Path) -> Option<PathBuf> {
    let folder = std::path::absolute(folder).ok()?;
    let manifest = |folder: &&Path| folder.join("Cargo.toml").is_file();
    let nearest = folder.ancestors().skip(1).find(manifest)?;
    Some(Workspace::open(nearest).ok()?.root().to_owned())
}

fn write(
    folder: &Path,
    name: &str,
    files: &[(&str, String)],
    checkout: Option<&Path>,
) -> anyhow::Result<()> {
    let ident = name.replace('-', "_");
    for (path, text) in files {
        let text = text.replace("__name__", name).replace("__ident__", &ident);
        put(&folder.join(path), text.as_bytes())?;
    }
    checkout::put(folder, checkout)?;
    for file in FROM_SDK {
        let path = folder.join(checkout::PLACE).join(file);
        let bytes =
            fs::read(&path).with_context(|| format!("could not read {}", path.display()))?;
        put(&folder.join(file), &bytes)?;
    }
    Ok(())
}

fn for_evm(text: &str) -> String {
    let changes = FOR_EVM.iter();
    changes.fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

/// Writes a file, and makes the folders that it stands in.
pub(super) fn put(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)
            .with_context(|| format!("could not make the folder {}", folder.display()))?;
    }
    fs::write(path, bytes).with_context(|| format!("could not write {}", path.display()))
}

fn check_name(name: &str) -> anyhow::Result<()> {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if !(1..=NAME_MAX).contains(&name.len())
        || !name.bytes().all(allowed)
        || !name.starts_with(|first: char| first.is_ascii_lowercase())
        || name.ends_with('-')
    {
        bail!(
            "`{}` cannot be a plugin's name: use 1 to {NAME_MAX} lower-case letters, digits and \
             dashes; start with a letter and do not end with a dash",
            name.escape_debug()
        );
    }
    if TAKEN.contains(&name) || name.starts_with("halo2-") {
        bail!("`{name}` cannot be a crate's name: it is reserved by Rust or used by a dependency");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    //! Tests of refused names. The generated crate is tested in `tests/tests/kit`.

    use super::{FILES, FOR_EVM, check_name, for_evm};

    #[test]
    fn every_text_that_a_crate_for_ethereum_changes_is_in_the_template() {
        let template = FILES.map(|(_, text)| text).concat();
        for (from, _) in FOR_EVM {
            assert!(template.contains(from), "{from}");
        }
        assert!(!for_evm(&template).contains("Fp"));
    }

    #[test]
    fn names_that_nodes_or_cargo_refuse_are_refused() {
        for name in [
            "",
            "Circles",
            "my_plugin",
            "-a",
            "a-",
            "9a",
            "fn",
            "static",
            "struct",
            "true",
            "serde",
            "a b",
            "../a",
        ] {
            assert!(check_name(name).is_err(), "{name}");
        }
        assert!(check_name(&"a".repeat(64)).is_err());
        for name in ["circles", "my-plugin", "a9", "digest"] {
            assert!(check_name(name).is_ok(), "{name}");
        }
    }
}
