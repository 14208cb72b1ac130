//! The manifests of the crates in the folder.
//!
//! Upstream's is written anew from what cargo reads in it, because a crate from git inherits from a workspace that is
//! not copied. Ours ask for the very curve libraries that upstream has, and for the oldest of the others that work.

use std::path::Path;

use anyhow::{Context as _, Result};
use serde_json::Value as Json;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, value};

use crate::{
    cargo::{Graph, list, text},
    edits::Edits,
    files::{Files, relative},
};

/// Our crates, each without `aureole-`.
pub(crate) const OURS: [&str; 4] = ["ir", "kernels", "plonk", "openings"];

/// The table at a path of keys. Tables that are missing are made, and get a header only if they get values.
pub(crate) fn table<'a>(top: &'a mut Table, path: &[&str]) -> Result<&'a mut Table> {
    path.iter().try_fold(top, |table, key| {
        let item = table.entry(key).or_insert_with(|| {
            let mut table = Table::new();
            table.set_implicit(true);
            Item::Table(table)
        });
        if let Some(inline) = item.as_inline_table() {
            *item = Item::Table(inline.clone().into_table());
        }
        item.as_table_mut()
            .with_context(|| format!("`{key}` in Cargo.toml is not a table"))
    })
}

/// Splits cargo's `git+URL?KIND=NAME#COMMIT` into the URL, and the branch, tag or revision that was asked for.
pub(crate) fn git(source: &str) -> Option<(&str, Option<(&str, &str)>)> {
    let source = source.strip_prefix("git+")?.split('#').next()?;
    let (url, query) = source.split_once('?').unwrap_or((source, ""));
    Some((url, query.split_once('=')))
}

/// The fields of a dependency on one of cargo's git sources.
pub(crate) fn git_fields(source: &str) -> Option<InlineTable> {
    let (url, reference) = git(source)?;
    let mut fields = InlineTable::from_iter([("git", url)]);
    fields.extend(reference.map(|(kind, name)| (kind, unescaped(name))));
    Some(fields)
}

/// The table below `[patch]` that applies to a dependency.
pub(crate) fn patch_table(line: &Json) -> &str {
    let url = git(text(line, "source")).map(|(url, _)| url);
    url.or(line["registry"].as_str()).unwrap_or("crates-io")
}

/// One form for the spellings of a repository's URL.
pub(crate) fn plain_url(url: &str) -> String {
    url.trim_end_matches('/')
        .trim_end_matches(".git")
        .to_lowercase()
}

/// Reverses the `%2F` with which cargo writes a branch's name in a URL.
fn unescaped(name: &str) -> String {
    let (mut parts, mut bytes) = (name.split('%'), Vec::new());
    bytes.extend(parts.next().unwrap_or_default().bytes());
    for part in parts {
        match part.get(..2).and_then(|it| u8::from_str_radix(it, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part[2..].bytes())),
            None => bytes.extend(format!("%{part}").bytes()),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// A dependency's version and source, without its features, for a manifest in the folder `from`.
fn source_of(line: &Json, from: &Path) -> InlineTable {
    let mut fields = InlineTable::new();
    if text(line, "req") != "*" || line["path"].is_null() {
        fields.insert("version", text(line, "req").into());
    }
    if let Some(git) = git_fields(text(line, "source")) {
        fields.extend(git);
    } else if let Some(path) = line["path"].as_str() {
        fields.insert("path", relative(from, Path::new(path)).into());
    } else if let Some(index) = line["registry"].as_str() {
        fields.insert("registry-index", index.into());
    }
    fields
}

pub(crate) fn array(values: &[Json]) -> Array {
    values.iter().filter_map(Json::as_str).collect()
}

/// Upstream's manifest for the folder `at`, without its tests, examples and benches.
pub(crate) fn upstream(package: &Json, at: &Path) -> Result<String> {
    let mut manifest = DocumentMut::new();
    let head = table(&mut manifest, &["package"])?;
    for field in ["name", "version", "edition", "license", "repository"] {
        head.extend(package[field].as_str().map(|text| (field, text)));
    }
    head.insert("authors", value(array(list(package, "authors"))));
    let features = table(&mut manifest, &["features"])?;
    for name in package["features"]
        .as_object()
        .into_iter()
        .flat_map(|it| it.keys())
    {
        features.insert(name, value(array(list(&package["features"], name))));
    }
    for line in list(package, "dependencies") {
        let kind = match text(line, "kind") {
            "dev" => continue,
            "build" => "build-dependencies",
            _ => "dependencies",
        };
        let mut fields = source_of(line, at);
        fields.extend(
            line["rename"]
                .as_str()
                .map(|_| ("package", text(line, "name"))),
        );
        if line["optional"] == true {
            fields.insert("optional", true.into());
        }
        if line["uses_default_features"] == false {
            fields.insert("default-features", false.into());
        }
        if !list(line, "features").is_empty() {
            fields.insert("features", array(list(line, "features")).into());
        }
        let path = match line["target"].as_str() {
            Some(target) => vec!["target", target, kind],
            None => vec![kind],
        };
        let name = line["rename"].as_str().unwrap_or(text(line, "name"));
        table(&mut manifest, &path)?.insert(name, value(fields));
    }
    Ok(manifest.to_string())
}

/// A dependency on one of our crates. Without a version, cargo-deny would count it as a wildcard.
fn on_ours(name: &str) -> InlineTable {
    InlineTable::from_iter([
        ("path", &format!("../{name}")[..]),
        ("version", crate::VERSION),
    ])
}

/// Upstream's manifest with what the hooks need, and those lines for the diff.
pub(crate) fn with_hooks(
    manifest: &str,
    edits: &Edits,
    has_prover: bool,
) -> Result<(String, String)> {
    let (mut manifest, mut diff) = (manifest.parse::<DocumentMut>()?, String::new());
    let mut wanted = edits.dependencies();
    for name in OURS.iter().filter(|_| has_prover) {
        wanted.insert(&format!("aureole-{name}"), value(on_ours(name)));
    }
    let dependencies = table(&mut manifest, &["dependencies"])?;
    for (name, line) in wanted {
        if !dependencies.contains_key(&name) {
            diff += &format!("+{name} = {}\n", line.to_string().trim());
            dependencies.insert(&name, line);
        }
    }
    if !diff.is_empty() {
        diff.insert_str(0, "@@ Cargo.toml [dependencies]\n");
    }
    Ok((manifest.to_string(), diff))
}

/// The manifests of our crates for one halo2, whose folder is `at`.
pub(crate) fn ours(graph: &Graph, halo2: &Json, at: &Path, has_assembly: bool) -> Result<Files> {
    let (name, at) = (text(halo2, "name"), at.join("kernels"));
    let theirs = |wanted: &str| {
        let (line, _) = graph
            .below(halo2, wanted)
            .with_context(|| format!("it does not depend on {wanted}"))?;
        let mut fields = source_of(line, &at);
        fields.insert("default-features", false.into());
        anyhow::Ok(fields)
    };
    let mut pasta = match name {
        // The kernels need this crate, and Midnight lacks it. Release 0.5 has Midnight's `ff` and `group`.
        "midnight-proofs" => {
            let mut fields = InlineTable::from_iter([("version", "0.5")]);
            fields.insert("default-features", false.into());
            fields
        }
        _ => theirs("pasta_curves")?,
    };
    let mut kernels = format!("rayon = \"1.5\"\npasta_curves = {pasta}\n");
    let (field, scheme) = match name {
        "halo2-axiom" => {
            kernels += &format!("halo2curves-axiom = {}\n", theirs("halo2curves-axiom")?);
            ("bn254", "shplonk")
        }
        "midnight-proofs" => {
            let (curves, mut ff) = (theirs("midnight-curves")?, theirs("ff")?);
            ff.insert("package", "ff".into());
            kernels += &format!("midnight-curves = {curves}\nff_013 = {ff}\n");
            ("bls12-381", "midnight")
        }
        _ => ("pasta", "ipa"),
    };
    if has_assembly {
        pasta.insert("features", Array::from_iter(["asm"]).into());
        kernels += &format!("\n[target.'{ASSEMBLY}'.dependencies]\npasta_curves = {pasta}\n");
    }
    let on = |feature| format!("\n[features]\ndefault = [\"{feature}\"]\n{feature} = []\n");
    let line = |name| format!("aureole-{name} = {}\n", on_ours(name));
    let below = line("ir") + &line("kernels");
    let rest = [
        IR_DEPENDENCIES.to_owned(),
        kernels + &on(field),
        format!("{below}rayon = \"1.5\"\n"),
        format!("{below}{}{}", line("plonk"), on(scheme)),
    ];
    // A lock file may have two halo2s. It tells their copies of our crates apart by what follows the plus.
    let copy = format!("{name}-{}", text(halo2, "version")).replace(['_', '+'], "-");
    let manifests = OURS.iter().zip(rest).map(|(name, rest)| {
        let manifest = format!(
            "[package]\nname = \"aureole-{name}\"\nversion = \"{}+{copy}\"\nedition = \"2024\"\n\
             license = \"MIT OR Apache-2.0\"\npublish = false\n\n\
             [lints.rust]\nunexpected_cfgs = \"allow\"\nunused = \"allow\"\n\n\
             [dependencies]\n{rest}",
            crate::VERSION
        );
        (format!("{name}/Cargo.toml"), manifest.into())
    });
    Ok(manifests.collect())
}

/// Where `pasta_curves` has assembly that every processor runs.
const ASSEMBLY: &str = "cfg(target_arch = \"aarch64\")";

const IR_DEPENDENCIES: &str = "\
sha2 = { version = \">=0.10, <0.12\", default-features = false }
thiserror = { version = \">=1.0.40, <3\", default-features = false }
";

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_dependency_keeps_its_branch_or_its_folder() {
        let written = |line| source_of(&line, Path::new("/w/a/b")).to_string();
        assert_eq!(
            written(json!({"req": "^1", "source": "git+https://h/r?branch=a%2Fb#12"})),
            r#"{ version = "^1", git = "https://h/r", branch = "a/b" }"#
        );
        assert_eq!(
            written(json!({"req": "*", "path": "/w/c"})),
            r#"{ path = "../../c" }"#
        );
    }
}
