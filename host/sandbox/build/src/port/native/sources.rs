//! Writes the temporary workspace of the native verifier. Unchanged sources keep their times, so cargo reuses them.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use cargo_metadata::{CrateType, Dependency, DependencyKind};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use toml::Table;

use super::Plain;
use crate::error::Error;
use crate::files::{self, failed};
use crate::fork::{SDK, git_keys};
use crate::graph;
use crate::port::settings::{self, Keys, Settings};
use crate::port::{Original, is_built};
use crate::workspace::{Evm, Package};

pub(super) const SDK_FOLDER: &str = "sdk";

/// The plugin may call `export!` in a private module, so the linker finds the function.
const MAIN: &str = "extern crate plugin as _;\nunsafe extern \"Rust\" { safe fn aureole_verify(); }\n\
                    fn main() { aureole_verify() }\n";

/// Makes a folder, and returns its path without links.
pub(super) fn make_folder(folder: &Path) -> Result<PathBuf, Error> {
    fs::create_dir_all(folder)
        .and_then(|()| folder.canonicalize())
        .map_err(|error| failed(folder, "made", error))
}

/// Copies the plugin's SDK, with a place for the verifier.
pub(super) fn copy_sdk(sdk: &Path, folder: &Path) -> Result<(), Error> {
    if !sdk.is_dir() {
        let reason = "the plugin does not have its SDK in the folder .aureole-sdk";
        return Err(Error::NoVerifier { reason });
    }
    let copy = folder.join(SDK_FOLDER);
    let parts = SDK.map(|name| ["Cargo.toml", "src"].map(|part| in_sdk(name).join(part)));
    let mut next = [parts.concat(), vec!["Cargo.toml".into()]].concat();
    while let Some(part) = next.pop() {
        let path = sdk.join(&part);
        if path.is_dir() {
            next.extend(names_in(&path)?.iter().map(|name| part.join(name)));
        } else if let Some(text) = files::read(&path)? {
            let text = match &*part.to_string_lossy() {
                "plugins/sdk/src/export.rs" => include_str!("export.rs").to_owned(),
                "plugins/sdk/src/lib.rs" => text + "\nmod verifier;\npub use export::*;\n",
                "plugins/axiom/src/lib.rs" => text + "\nmod verifier;\n",
                name if name.ends_with("/Cargo.toml") => native_manifest(&path)?,
                _ => text,
            };
            files::update(&copy.join(part), &text)?;
        }
    }
    Ok(())
}

/// Adds the verifier of the author's halo2 to that copy. Only one fits: Zcash's would take a wrapped circuit too.
pub(super) fn add_verifier(folder: &Path, is_wrapped: bool, is_kzg: bool) -> Result<(), Error> {
    let (of_sdk, of_wrapper) = match (is_wrapped, is_kzg) {
        (false, _) => (include_str!("zcash.rs"), "\n"),
        (true, false) => ("\n", include_str!("ipa.rs")),
        (true, true) => ("\n", include_str!("kzg.rs")),
    };
    let crates = folder.join(SDK_FOLDER).join("plugins");
    files::update(&crates.join("sdk/src/verifier.rs"), of_sdk)?;
    files::update(&crates.join("axiom/src/verifier.rs"), of_wrapper)
}

fn in_sdk(package: &str) -> PathBuf {
    package.replace("aureole-", "plugins/").into()
}

/// The manifest of one of the SDK's crates without the sandbox's dependencies, which could conflict with the author's.
fn native_manifest(path: &Path) -> Result<String, Error> {
    let mut manifest = files::table(path)?;
    manifest.remove("target");
    if let Some(toml::Value::Table(package)) = manifest.get_mut("package") {
        // Cargo could take a workspace around the target folder for the SDK's.
        package.insert("workspace".to_owned(), "../..".into());
    }
    Ok(manifest.to_string())
}

/// Writes a package with the plugin's sources and own dependencies. Returns the program's dependency on it.
pub(super) fn plugin(
    member: &cargo_metadata::Package,
    package: &Package,
    crates: &[Plain],
    workspace: &Path,
) -> Result<(Keys, Table), Error> {
    // Plugins can share a target folder, and cargo tells packages of one name apart by their folders.
    let hash = hex::encode(Sha256::digest(&package.id));
    let folder = make_folder(&workspace.join(format!("plugin-{hash:.16}")))?;
    // The sources may include files by `CARGO_MANIFEST_DIR`.
    for name in names_in(&package.folder)? {
        let link = folder.join(&name);
        if !["Cargo.toml", "Cargo.lock", "target"].contains(&&*name) && !link.is_symlink() {
            symlink(package.folder.join(name), &link).map_err(|it| failed(&link, "made", it))?;
        }
    }
    let targets = || member.targets.iter();
    let library = targets().find(|it| it.crate_types.contains(&CrateType::CDyLib));
    let script = targets().find(|it| it.is_custom_build());
    let manifest = table(json!({
        "package": {
            "name": member.name, "version": member.version, "edition": member.edition, "workspace": "..",
            "description": member.description, "build": script.map(|it| &it.src_path),
        },
        "lib": {"path": library.map(|it| &it.src_path)},
        "features": member.features,
    }));
    let dependencies = member.dependencies.iter().filter(|it| is_built(it));
    let dependencies = dependencies.map(|it| dependency(it, crates, workspace));
    let text = settings::rewritten(&manifest.to_string(), &dependencies.collect(), &folder);
    files::update(&folder.join("Cargo.toml"), &text)?;
    let features = (package.evm == Evm::On).then_some(["evm"]);
    let entry =
        json!({"package": member.name, "path": folder.to_string_lossy(), "features": features});
    Ok((vec!["dependencies".into(), "plugin".into()], table(entry)))
}

/// The manifest's entry for a dependency of `cargo metadata`.
fn dependency(dependency: &Dependency, crates: &[Plain], workspace: &Path) -> (Keys, Table) {
    let Dependency { name, source, .. } = dependency;
    let mut entry = json!({
        "package": name, "optional": dependency.optional, "features": dependency.features,
        "default-features": dependency.uses_default_features,
    });
    let git = source.as_ref().and_then(|it| it.repr.strip_prefix("git+"));
    // A crate from git is built in cargo's copy of its repository, where its patches lead.
    let graphs = crates
        .iter()
        .filter(|it| git.is_some() || it.original.name == *name);
    let mut members = graphs
        .flat_map(|it| &it.graph)
        .flat_map(|it| it.workspace_packages());
    if SDK.contains(&&**name) {
        entry["path"] = workspace
            .join(SDK_FOLDER)
            .join(in_sdk(name))
            .to_string_lossy()
            .into();
    } else if let Some(path) = &dependency.path {
        entry["path"] = json!(path);
    } else if let Some(member) = members.find(|member| member.name == *name) {
        entry["path"] = json!(graph::folder(member));
    } else if let Some(git) = git {
        git_keys(git).for_each(|(key, value)| entry[key] = value.into());
    } else {
        entry["version"] = json!(dependency.req);
        entry["registry-index"] = json!(dependency.registry);
    }
    let section = match dependency.kind {
        DependencyKind::Build => "build-dependencies",
        _ => "dependencies",
    };
    let target = dependency.target.iter();
    let mut keys = Vec::from_iter(target.flat_map(|it| ["target".to_owned(), it.to_string()]));
    keys.extend([section, dependency.rename.as_ref().unwrap_or(name)].map(str::to_owned));
    (keys, table(entry))
}

/// Writes the workspace's root, with the author's profiles.
pub(super) fn program(
    original: &Original,
    settings: &Settings,
    folder: &Path,
) -> Result<(), Error> {
    let manifest = table(json!({
        "package": {"name": "aureole-native-verifier", "edition": "2024"},
        "workspace": {"exclude": [SDK_FOLDER]},
        "profile": original.manifest.get("profile"),
    }));
    let text = settings::rewritten(&manifest.to_string(), settings, folder);
    files::update(&folder.join("Cargo.toml"), &text)?;
    files::update(&folder.join("src/main.rs"), MAIN)
}

/// A JSON object as TOML, without the members that are null.
fn table(object: Value) -> Table {
    let Value::Object(members) = object else {
        return Table::new();
    };
    let members = members.into_iter().filter_map(|(key, value)| match value {
        Value::Object(_) => Some((key, table(value).into())),
        _ => Some((key, serde_json::from_value(value).ok()?)),
    });
    members.collect()
}

/// The names in a folder, except hidden ones.
fn names_in(folder: &Path) -> Result<Vec<String>, Error> {
    let entries = fs::read_dir(folder).map_err(|error| failed(folder, "read", error))?;
    let names = entries
        .flatten()
        .filter_map(|it| it.file_name().into_string().ok());
    Ok(names.filter(|name| !name.starts_with('.')).collect())
}
