//! The crates for crates.io: all below `host/` and `plugins/` whose manifest lacks `publish = false`.
//!
//! `cargo package` packs them from a copy that is one workspace. Each crate there has the licences and a README for
//! users, so the checkout needs no links to those. Each also has the release's version and asks for exactly that of
//! the others: a registry takes a version only once, and we test the crates only together.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use toml_edit::{Array, DocumentMut, Item, value};

use super::{OWN_LICENCES, VERSION, put};
use crate::{shell, tidy};

/// The largest file that crates.io takes.
const CRATE_BYTES_MAX: u64 = 10 << 20;

/// Its `build.rs` reads the sources of other crates.
const PATCHER: &str = "host/prove/patcher";

/// The manual's page for a crate, by the beginning of its folder.
const PAGES: [(&str, &str); 8] = [
    ("host/api", "api"),
    ("host/client", "clients"),
    ("host/codes", "errors"),
    ("host/gpu/", "library"),
    ("host/prove/halo2", "library"),
    (PATCHER, "library"),
    ("host/verify/", "verifying"),
    ("plugins/", "sdk"),
];

/// Each crate's folder, by its name.
type Crates = BTreeMap<String, String>;

/// Packs the crates into `out`. Their workspace goes there too, because `cargo publish` takes no packed file.
pub(crate) fn build(workspace: &Path, repository: Option<&str>, out: &Path) -> anyhow::Result<()> {
    shell::step("the crates");
    let copy = tempfile::tempdir()?;
    let crates = stage(workspace, repository, copy.path())?;
    // This fits the lock file to the smaller workspace, and keeps its versions.
    shell::run(shell::cargo(copy.path()).arg("fetch"))?;
    let mut tar = Command::new("tar");
    tar.arg("-czf")
        .arg(out.join(format!("crate-sources-{VERSION}.tar.gz")));
    shell::run(tar.arg("-C").arg(copy.path()).arg("."))?;
    pack(copy.path(), &crates, "--locked", out)
}

fn pack(copy: &Path, crates: &Crates, lock_flag: &str, out: &Path) -> anyhow::Result<()> {
    let mut cargo = shell::cargo(copy);
    cargo.args(["package", "--workspace", "--no-verify", "--offline"]);
    shell::run(cargo.args(["--quiet", "--target-dir=target", lock_flag]))?;
    for name in crates.keys() {
        let file = format!("{name}-{VERSION}.crate");
        let bytes = fs::copy(copy.join("target/package").join(&file), out.join(&file))?;
        ensure!(
            bytes <= CRATE_BYTES_MAX,
            "{file} has {bytes} bytes, and crates.io takes {CRATE_BYTES_MAX}: `exclude` files in its Cargo.toml"
        );
    }
    Ok(())
}

/// Writes the workspace of the published crates into `copy`.
fn stage(workspace: &Path, repository: Option<&str>, copy: &Path) -> anyhow::Result<Crates> {
    let files = tidy::tracked(workspace)?;
    let crates = published(workspace, &files)?;
    for file in &files {
        let is_shared = file == "Cargo.lock" || file == "rust-toolchain.toml";
        let is_in_crate = crates.values().any(|it| Path::new(file).starts_with(it));
        // git also lists a file whose removal is not committed yet.
        if (is_shared || is_in_crate) && workspace.join(file).exists() {
            put(&workspace.join(file), &copy.join(file))?;
        }
    }
    let (patcher, packed) = (workspace.join(PATCHER), copy.join(PATCHER).join("packed"));
    let sources = fs::read_to_string(patcher.join("sources.txt"))?;
    for (name, path) in sources.lines().filter_map(|line| line.split_once(' ')) {
        if path.starts_with("../") {
            put(&patcher.join(path), &packed.join(name))?;
        }
    }

    let mut root = manifest(workspace)?;
    root.remove("profile");
    root["workspace"]["members"] = value(Array::from_iter(crates.values()));
    root["workspace"]["default-members"] = Item::None;
    root["workspace"]["exclude"] = Item::None;
    pin(&mut root["workspace"]["dependencies"]);
    fs::write(copy.join("Cargo.toml"), root.to_string())?;

    for (name, folder) in &crates {
        let place = copy.join(folder);
        let own = for_registry(manifest(&place)?, &crates, repository)
            .with_context(|| format!("{folder} cannot be published"))?;
        let description = own["package"].get("description").and_then(Item::as_str);
        let description =
            description.with_context(|| format!("{folder}/Cargo.toml needs a description"))?;
        fs::write(
            place.join("README.md"),
            readme(name, description, folder, repository),
        )?;
        fs::write(place.join("Cargo.toml"), own.to_string())?;
        for licence in OWN_LICENCES {
            put(&workspace.join(licence), &place.join(licence))?;
        }
    }
    Ok(crates)
}

fn published(workspace: &Path, files: &[String]) -> anyhow::Result<Crates> {
    let mut crates = Crates::new();
    let folders = files.iter().filter_map(|it| it.strip_suffix("/Cargo.toml"));
    for folder in folders.filter(|it| it.starts_with("host/") || it.starts_with("plugins/")) {
        let own = manifest(&workspace.join(folder))?;
        let field = |key: &str| own.get("package")?.get(key);
        if let Some(name) = field("name").and_then(Item::as_str)
            && field("publish").and_then(Item::as_bool) != Some(false)
        {
            crates.insert(name.to_owned(), folder.to_owned());
        }
    }
    Ok(crates)
}

fn manifest(folder: &Path) -> anyhow::Result<DocumentMut> {
    let path = folder.join("Cargo.toml");
    let failed = || format!("could not read {}", path.display());
    let text = fs::read_to_string(&path).with_context(failed)?;
    text.parse().with_context(failed)
}

/// A crate's manifest as it is published.
fn for_registry(
    mut own: DocumentMut,
    crates: &Crates,
    repository: Option<&str>,
) -> anyhow::Result<DocumentMut> {
    own.remove("workspace");
    let package = &mut own["package"];
    ensure!(
        package.get("license").is_some(),
        "add `license` to its Cargo.toml"
    );
    package["version"] = value(VERSION);
    package["keywords"] = value(Array::from_iter(["aureole", "halo2", "zero-knowledge"]));
    package["categories"] = value(Array::from_iter(["cryptography"]));
    if let Some(url) = repository {
        package["repository"] = value(url);
    }
    let is_available = |name: &str| !name.starts_with("aureole-") || crates.contains_key(name);
    if let Some(table) = own.get_mut("dev-dependencies").and_then(Item::as_table_mut) {
        table.retain(|name, _| is_available(name));
    }
    if let Some(dependencies) = own.get_mut("dependencies") {
        for (name, _) in dependencies.as_table().into_iter().flatten() {
            ensure!(
                is_available(name),
                "it depends on {name}: remove that dependency, or `publish = false` from {name}"
            );
        }
        pin(dependencies);
    }
    Ok(own)
}

/// Makes each dependency with a path ask for exactly the release's version.
fn pin(dependencies: &mut Item) {
    for (_, entry) in dependencies
        .as_table_mut()
        .into_iter()
        .flat_map(|it| it.iter_mut())
    {
        if entry.get("path").is_some() {
            entry["version"] = value(format!("={VERSION}"));
        }
    }
}

/// The crate's page on crates.io. Most READMEs of the checkout are for maintainers, and link to files beside them.
fn readme(name: &str, description: &str, folder: &str, repository: Option<&str>) -> String {
    let page = PAGES.iter().find(|(start, _)| folder.starts_with(start));
    let page = page.map_or("architecture", |(_, page)| page);
    let manual = match repository {
        Some(url) => format!("[the manual]({url}/blob/v{VERSION}/docs/{page}.md)"),
        None => format!("`docs/{page}.md` in its repository"),
    };
    let command = if folder == PATCHER {
        "install --locked"
    } else {
        "add"
    };
    format!(
        "# {name}\n\n{description}\n\n```sh\ncargo {command} {name}\n```\n\n\
         This crate is part of Aureole, a platform that makes halo2 proofs. See {manual}.\n\n\
         Licensed under either of Apache License, Version 2.0 or MIT license, at your option.\n"
    )
}

#[cfg(test)]
mod tests {
    use super::super::unpack;
    use super::*;

    /// The paths with `..` that a source file gives to `include!`, its siblings or `#[path]`, outside its tests.
    fn included(source: &str) -> Vec<&str> {
        let code = source.split("mod tests {").next().unwrap_or_default();
        ["include!(", "include_str!(", "include_bytes!(", "#[path ="]
            .into_iter()
            .flat_map(|mark| code.split(mark).skip(1))
            .filter_map(|rest| rest.split('"').nth(1))
            .filter(|path| path.starts_with("../"))
            .collect()
    }

    #[test]
    fn each_published_crate_packs_with_its_licences_and_the_files_that_it_includes()
    -> anyhow::Result<()> {
        let (workspace, copy, out) = (
            crate::workspace()?,
            tempfile::tempdir()?,
            tempfile::tempdir()?,
        );
        let crates = stage(&workspace, None, copy.path())?;
        for name in [
            "sdk",
            "axiom",
            "poseidon",
            "gadgets",
            "audit",
            "halo2",
            "halo2-03",
            "halo2-axiom",
            "verify",
            "client",
            "patch",
        ] {
            assert!(crates.contains_key(&format!("aureole-{name}")), "{name}");
        }
        pack(copy.path(), &crates, "--exclude-lockfile", out.path())?;
        let files = tidy::tracked(&workspace)?;
        for (name, folder) in &crates {
            unpack(
                &out.path().join(format!("{name}-{VERSION}.crate")),
                out.path(),
            )?;
            let root = out.path().join(format!("{name}-{VERSION}"));
            for file in OWN_LICENCES.into_iter().chain(["README.md"]) {
                assert!(root.join(file).is_file(), "{name} lacks {file}");
            }
            let src = format!("{folder}/src/");
            let sources = files.iter().filter_map(|it| it.strip_prefix(&src));
            for source in sources.filter(|it| it.ends_with(".rs") && !it.contains("tests")) {
                let file = root.join("src").join(source);
                for path in included(&fs::read_to_string(&file).unwrap_or_default()) {
                    assert!(
                        file.with_file_name(path).is_file(),
                        "{src}{source} includes {path}, which the packed crate lacks"
                    );
                }
            }
        }
        for (_, page) in PAGES {
            assert!(files.contains(&format!("docs/{page}.md")), "{page}");
        }
        Ok(())
    }

    #[test]
    fn only_tests_may_depend_on_an_unpublished_crate() -> anyhow::Result<()> {
        let with = |table: &str| {
            let text =
                format!("[package]\nlicense = 'MIT'\n[{table}]\naureole-node.workspace = true\n");
            for_registry(text.parse()?, &Crates::new(), None)
        };
        assert!(with("dependencies").is_err_and(|it| it.to_string().contains("aureole-node")));
        assert!(
            !with("dev-dependencies")?
                .to_string()
                .contains("aureole-node")
        );
        Ok(())
    }
}
