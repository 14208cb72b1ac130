//! Finds the halo2 that a plugin's circuit is written for, in the output of `cargo metadata`.

use std::collections::HashSet;
use std::path::PathBuf;

use aureole_releases::Sources;
use cargo_metadata::{Metadata, Package};
use serde_json::json;

use crate::error::Error;
use crate::files::failed;
use crate::graph::{dependencies, folder, has_feature, source};
use crate::patched;

pub(crate) const CRATES_IO: &str = "registry+https://github.com/rust-lang/crates.io-index";

/// The SDK's crates. Their halo2 says nothing about the author's.
pub(crate) const SDK: [&str; 7] = [
    "aureole-ir",
    "aureole-bn254",
    "aureole-sdk",
    "aureole-axiom",
    "aureole-poseidon",
    "aureole-gadgets",
    "aureole-audit",
];

/// The packages that are a halo2.
pub(crate) const FORKS: [&str; 3] = ["halo2_proofs", "zakura-halo2-proofs", "halo2-axiom"];

/// The packages into which v0.4.0 of PSE's fork has moved its code.
const PARTS: [&str; 3] = ["halo2_backend", "halo2_frontend", "halo2_middleware"];

/// What forks call the feature or the module of their lookups with logarithmic derivatives.
pub(crate) const LOGUP: [&str; 2] = ["mv-lookup", "logup"];

/// Forks of halo2 that share an interface for circuits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Zcash's `halo2_proofs`, and Zakura's.
    Zcash,
    /// `halo2-axiom`.
    Axiom,
    /// PSE's `halo2_proofs`.
    Pse,
}

/// The halo2 of a plugin's circuit.
#[derive(Clone, Debug)]
pub struct Halo2 {
    /// The package, as `NAME@VERSION`.
    pub name: String,
    /// Its interface.
    pub family: Family,
    /// The plugin's dependency that brings it, as Rust code names it.
    pub through: String,
    /// The dependencies that the SDK needs in place of its own: key and TOML value.
    pub(crate) replacements: Vec<(&'static str, String)>,
    /// The name, version and folder of each package that has its code.
    packages: Vec<(String, String, PathBuf)>,
    has_params: bool,
    /// Whether it proves lookups with logarithmic derivatives.
    pub(crate) has_logup: bool,
    rival: Option<String>,
}

impl Halo2 {
    /// Whether the SDK comes with this halo2.
    #[must_use]
    pub fn is_default(&self) -> bool {
        self.replacements.is_empty()
    }

    /// Another halo2 that is as near. The SDK serves both, so only a new port must choose.
    #[must_use]
    pub fn rival(&self) -> Option<&str> {
        self.rival.as_deref()
    }

    /// Whether the SDK needs its feature `circuit-params` for this halo2.
    #[must_use]
    pub fn needs_circuit_params(&self) -> bool {
        self.family == Family::Zcash && self.has_params
    }

    /// A warning, unless its sources are those of a known release. A fork can keep upstream's name and version.
    ///
    /// # Errors
    /// [`Error::File`].
    pub fn warning(&self) -> Result<Option<String>, Error> {
        for (name, version, folder) in &self.packages {
            let sources =
                patched::original_sources(folder).map(|it| Sources::of(name, version, &it));
            let finding = match sources.map_err(|error| failed(folder, "read", error))? {
                Sources::Released => continue,
                Sources::Changed => "is a fork: its sources differ from that release",
                _ => "is not a known release",
            };
            return Ok(Some(format!(
                "{name} {version} in {} {finding}. Aureole proves with upstream's protocol, so your verifier may \
                 refuse the proofs. For a ported crate, `aureole plugin test` finds that out",
                folder.display()
            )));
        }
        Ok(None)
    }
}

/// The halo2 that is nearest to a plugin with the dependencies `level`, or the one whose `NAME@VERSION` begins with
/// `wanted`.
pub(crate) fn find<'a>(
    metadata: &'a Metadata,
    mut level: Vec<(&'a str, &'a Package)>,
    wanted: Option<&str>,
) -> Result<Option<Halo2>, Error> {
    let mut found = Vec::new();
    let mut seen = HashSet::new();
    let mut depth = 0;
    while !level.is_empty() {
        for (through, package) in std::mem::take(&mut level) {
            let id = &package.id.repr;
            if let Some(halo2) = read(metadata, package, through) {
                // Every new plugin depends on the SDK's halo2_proofs, so that comes last.
                let of_template = depth == 0 && halo2.family == Family::Zcash && halo2.is_default();
                found.push((if of_template { usize::MAX } else { depth }, halo2));
            } else if !SDK.contains(&package.name.as_str()) && seen.insert(id) {
                level.extend(
                    dependencies(metadata, id)
                        .into_iter()
                        .map(|(_, next)| (through, next)),
                );
            }
        }
        depth += 1;
    }
    let mut names: Vec<_> = found.iter().map(|(_, halo2)| halo2.name.clone()).collect();
    names.sort_unstable();
    names.dedup();
    found.retain(|(_, halo2)| wanted.is_none_or(|wanted| halo2.name.starts_with(wanted)));
    let Some((depth, nearest)) = found.iter().min_by_key(|(depth, _)| depth) else {
        return wanted.map_or(Ok(None), |_| Err(Error::WhichHalo2 { found: names }));
    };
    if found
        .iter()
        .any(|(at, other)| at == depth && other.replacements != nearest.replacements)
    {
        return Err(Error::WhichHalo2 { found: names });
    }
    // The circuit may use a farther one that fits.
    let fits = |halo2| supported_instead(halo2).is_none();
    if wanted.is_none()
        && !fits(nearest)
        && found
            .iter()
            .any(|(at, other)| *at != usize::MAX && fits(other))
    {
        return Err(Error::WhichHalo2 { found: names });
    }
    if ["halo2_proofs@0.1.", "halo2_proofs@0.2."]
        .iter()
        .any(|old| nearest.name.starts_with(old))
    {
        return Err(Error::OldHalo2 {
            halo2: nearest.name.clone(),
        });
    }
    // An author who names the halo2 may know that it fits.
    if let Some(supported) = supported_instead(nearest).filter(|_| wanted.is_none()) {
        let halo2 = nearest.name.clone();
        return Err(Error::UnsupportedHalo2 { halo2, supported });
    }
    let rival = found
        .iter()
        .find(|(at, other)| at == depth && other.family != nearest.family);
    Ok(Some(Halo2 {
        rival: rival.map(|(_, other)| other.name.clone()),
        ..nearest.clone()
    }))
}

/// The versions of a fork that the SDK compiles against, unless this is one of them.
fn supported_instead(halo2: &Halo2) -> Option<&'static str> {
    let (name, version) = halo2.name.split_once('@')?;
    let (fitting, supported): (&[&str], _) = match halo2.family {
        Family::Axiom => (&["0.4.", "0.5."], "halo2-axiom 0.4 or 0.5"),
        Family::Pse => (&["0.3.", "0.4."], "v0.3.0 or v0.4.0 of PSE's fork"),
        Family::Zcash if name == "halo2_proofs" => (&["0.3.", "0.4."], "halo2_proofs 0.3 or 0.4"),
        Family::Zcash => return None,
    };
    let fits = fitting.iter().any(|start| version.starts_with(start));
    (!fits).then_some(supported)
}

/// The package as a halo2, if it is one. PSE's has the name of Zcash's, and other curves.
fn read(metadata: &Metadata, package: &Package, through: &str) -> Option<Halo2> {
    let name = package.name.as_str();
    if !FORKS.contains(&name) {
        return None;
    }
    let own = dependencies(metadata, &package.id.repr);
    let uses = |library| {
        own.iter()
            .find(|(name, _)| *name == library)
            .map(|(_, package)| *package)
    };
    let version = package.version.to_string();
    let is_published = |wanted| series(&version) == wanted && source(package) == CRATES_IO;
    let asked = &patched::as_asked(metadata, package);
    let (family, replacements) = if name == "halo2-axiom" {
        let wrapped = ("halo2-wrapped", dependency(asked, &["circuit-params"]));
        (
            Family::Axiom,
            Vec::from_iter((!is_published("0.5")).then_some(wrapped)),
        )
    } else if uses("halo2curves").is_some() {
        (
            Family::Pse,
            vec![("halo2-wrapped", dependency(package, &[]))],
        )
    } else if name == "halo2_proofs" && is_published("0.4") {
        (Family::Zcash, Vec::new())
    } else {
        let (curves, ff) = (uses("pasta_curves")?, uses("ff")?);
        let features = match (series(&ff.version.to_string()), curves.name.as_str()) {
            ("0.13", _) => json!(["ff-13", "no-vartime"]),
            (_, "pasta_curves") => json!([]),
            _ => json!(["no-vartime"]),
        };
        let replacements = vec![
            ("halo2_proofs", dependency(asked, &[])),
            ("pasta_curves", dependency(curves, &["alloc", "bits"])),
            ("ff", dependency(ff, &["std", "bits"])),
            (
                "aureole-bn254",
                format!("{{ path = \"plugins/bn254\", features = {features} }}"),
            ),
        ];
        (Family::Zcash, replacements)
    };
    let packages = std::iter::once(package).chain(PARTS.into_iter().filter_map(uses));
    let packages = packages.map(|it| {
        (
            it.name.to_string(),
            it.version.to_string(),
            folder(it).to_owned(),
        )
    });
    // Some forks have only this lookup argument, and others choose it by a feature.
    let has_logup = LOGUP.into_iter().any(|feature| {
        let module = format!("src/plonk/{}", feature.replace('-', "_"));
        match package.features.contains_key(feature) {
            true => has_feature(metadata, package, feature),
            false => folder(package).join(module).is_dir(),
        }
    });
    Some(Halo2 {
        has_params: has_feature(metadata, package, "circuit-params"),
        has_logup,
        rival: None,
        packages: packages.collect(),
        name: format!("{name}@{version}"),
        family,
        through: through.to_owned(),
        replacements,
    })
}

/// A TOML value that cargo resolves to this very package. JSON's strings and lists are TOML's too.
pub(crate) fn dependency(package: &Package, features: &[&str]) -> String {
    let source = source(package);
    let place = if source.is_empty() {
        format!("path = {}", json!(folder(package)))
    } else if let Some(git) = source.strip_prefix("git+") {
        let keys = git_keys(git).map(|(key, value)| format!("{key} = {}", json!(value)));
        Vec::from_iter(keys).join(", ")
    } else {
        format!("version = {}", json!(series(&package.version.to_string())))
    };
    let (name, features) = (json!(package.name), json!(features));
    format!("{{ package = {name}, {place}, default-features = false, features = {features} }}")
}

/// The keys of a dependency on the git source `URL[?KIND=NAME]#COMMIT`.
pub(crate) fn git_keys(git: &str) -> impl Iterator<Item = (&str, String)> {
    let git = git.split_once('#').map_or(git, |(git, _commit)| git);
    let (url, reference) = git.split_once('?').unwrap_or((git, ""));
    let reference = reference
        .split_once('=')
        .map(|(kind, name)| (kind, unescaped(name)));
    std::iter::once(("git", url.to_owned())).chain(reference)
}

/// The part of a version that compatible releases share. The author's lock file chooses among them.
pub(crate) fn series(version: &str) -> &str {
    // A dash in build metadata, as in `0.11.0+wasi-snapshot-preview1`, does not make a pre-release.
    let version = version.split_once('+').map_or(version, |(own, _)| own);
    let dot = version
        .match_indices('.')
        .nth(version.starts_with("0.").into());
    dot.filter(|_| !version.contains('-'))
        .map_or(version, |(at, _)| &version[..at])
}

/// Cargo escapes the name of a branch as part of a URL.
pub(crate) fn unescaped(name: &str) -> String {
    let mut parts = name.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let (digits, rest) = part.split_at_checked(2).unwrap_or(("", part));
        bytes.extend(hex::decode(digits).unwrap_or_default());
        bytes.extend(rest.bytes());
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    //! Tests of the choice. `tests/forks` builds and proves with the real forks.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    const STOCK: &str = "halo2_proofs@0.4.2";
    const OLDER: &str = "halo2_proofs@0.3.5";

    /// The package `NAME@VERSION`.
    fn package(id: &str, source: Option<&str>) -> Package {
        let (name, version) = id.split_once('@').unwrap();
        serde_json::from_value(json!({
            "id": id, "name": name, "version": version, "source": source,
            "manifest_path": "/h/Cargo.toml", "dependencies": [], "targets": [], "features": {},
        }))
        .unwrap()
    }

    /// The halo2 of a plugin with these dependencies.
    fn chosen(direct: &[&str], wanted: Option<&str>) -> Result<String, String> {
        let curves = &["pasta_curves@0.5.2", "ff@0.13.1"];
        let graph: [(&str, &[&str]); 14] = [
            ("plugin@1.0.0", direct),
            ("aureole-sdk@0.1.0", &[OLDER]),
            ("votes@1.0.0", &[OLDER]),
            ("wallet@1.0.0", &["votes@1.0.0"]),
            ("gadgets@1.0.0", &[STOCK]),
            (STOCK, &[]),
            (OLDER, curves),
            ("halo2_proofs@0.2.0", curves),
            ("halo2-axiom@0.3.0", &[]),
            ("halo2-axiom@0.4.4", &[]),
            ("halo2_proofs@1.1.0", &["halo2curves@0.1.0"]),
            ("halo2curves@0.1.0", &[]),
            (curves[0], &[]),
            (curves[1], &[]),
        ];
        let edge = |id: &&str| json!({"pkg": id, "name": id.split('@').next(), "dep_kinds": [{"kind": null}]});
        let nodes = graph.map(|(id, edges)| {
            json!({"id": id, "deps": Vec::from_iter(edges.iter().map(edge)), "dependencies": edges})
        });
        let metadata = serde_json::from_value(json!({
            "packages": graph.map(|(id, _)| package(id, Some(CRATES_IO))), "resolve": {"nodes": nodes},
            "workspace_members": [], "workspace_root": "/", "target_directory": "/", "version": 1,
        }))
        .unwrap();
        let direct = dependencies(&metadata, "plugin@1.0.0");
        let found = find(&metadata, direct, wanted).map_err(|error| error.to_string())?;
        Ok(found.unwrap().name)
    }

    #[test]
    fn the_nearest_halo2_wins_and_those_of_the_template_and_the_sdk_give_way() {
        for (direct, halo2) in [
            ([STOCK, "wallet@1.0.0"], OLDER),
            ([STOCK, "aureole-sdk@0.1.0"], STOCK),
            (["wallet@1.0.0", "gadgets@1.0.0"], STOCK),
            ([OLDER, "gadgets@1.0.0"], OLDER),
        ] {
            assert_eq!(chosen(&direct, None).unwrap(), halo2, "{direct:?}");
        }
    }

    #[test]
    fn the_author_chooses_between_two_that_are_equally_near() {
        let direct = ["votes@1.0.0", "gadgets@1.0.0"];
        for wanted in [None, Some("halo3")] {
            let error = chosen(&direct, wanted).unwrap_err();
            assert!(error.contains(STOCK) && error.contains(OLDER), "{error}");
        }
        assert_eq!(chosen(&direct, Some("halo2_proofs@0.3")).unwrap(), OLDER);
    }

    #[test]
    fn a_halo2_before_version_0_3_is_refused() {
        assert!(
            chosen(&["halo2_proofs@0.2.0"], None)
                .unwrap_err()
                .contains("too old")
        );
    }

    #[test]
    fn a_halo2_that_does_not_fit_is_refused_with_the_versions_that_do_unless_the_author_names_it() {
        for (halo2, fitting) in [
            ("halo2-axiom@0.3.0", "halo2-axiom 0.4 or 0.5"),
            ("halo2_proofs@1.1.0", "v0.3.0"),
        ] {
            let error = chosen(&[halo2], None).unwrap_err();
            assert!(error.contains(halo2) && error.contains(fitting), "{error}");
            assert_eq!(chosen(&[halo2], Some(halo2)).unwrap(), halo2);
        }
        assert!(chosen(&["halo2-axiom@0.4.4"], None).is_ok());
    }

    #[test]
    fn the_sdk_takes_a_package_from_where_the_author_takes_it() {
        for (source, version, place) in [
            (CRATES_IO, "0.3.5", r#"version = "0.3","#),
            (CRATES_IO, "0.3.5+spec-1", r#"version = "0.3","#),
            (CRATES_IO, "2.2.0", r#"version = "2","#),
            (CRATES_IO, "5.0.0-rc.1", r#"version = "5.0.0-rc.1","#),
            ("git+file:///h#1f", "1.0.0", r#"git = "file:///h", default"#),
            (
                "git+file:///h?branch=a%2Fb#1f",
                "1.0.0",
                r#"/h", branch = "a/b","#,
            ),
            ("", "1.0.0", r#"path = "/h","#),
        ] {
            let source = Some(source).filter(|source| !source.is_empty());
            let written = dependency(&package(&format!("halo2@{version}"), source), &[]);
            assert!(written.contains(place), "{written}");
        }
    }
}
