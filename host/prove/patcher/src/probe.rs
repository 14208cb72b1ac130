//! Asks cargo about one crate, through a temporary package that depends on nothing else.
//!
//! Cargo starts in the user's workspace and gets its lock file and its other `[patch]` entries. So it uses the same
//! toolchain, registries and versions, and changes no file of the user's.

use std::fs;

use anyhow::{Context as _, Result, anyhow, ensure};
use serde_json::Value as Json;
use tempfile::TempDir;
use toml_edit::{DocumentMut, InlineTable, Item, value};

use crate::{
    cargo::{self, Graph, text},
    manifests::{array, table},
    origin::Patched,
    plan::Refused,
    workspace::{Document, field},
};

const MANIFEST: &str =
    "[workspace]\n[package]\nname = 'aureole-probe'\nedition = '2021'\n[lib]\npath = 'lib.rs'\n";

/// Enough of the compiler's errors to see the cause.
const ERRORS_SHOWN_MAX: usize = 3;

pub(crate) struct Probe<'a> {
    patched: &'a Patched<'a>,
    folder: TempDir,
}

/// What has happened at a crate's source since it was copied.
pub(crate) enum News {
    Nothing,
    Yanked,
    /// The release or the commit that `cargo update` would take without the patch.
    Newer(String),
}

fn commit(source: &str) -> Option<&str> {
    source.split_once('#').map(|(_, commit)| commit)
}

impl<'a> Probe<'a> {
    pub(crate) fn of_original(patched: &'a Patched<'a>) -> Result<Self> {
        Self::new(patched, &request(patched)?, &[])
    }

    fn new(patched: &'a Patched<'a>, dependency: &Item, features: &[Json]) -> Result<Self> {
        let theirs = &patched.workspace.manifest;
        let moved = |entry: &Item| {
            let fields = entry.as_table_like().into_iter().flat_map(|it| it.iter());
            let mut fields =
                InlineTable::from_iter(fields.filter_map(|(key, it)| Some((key, it.as_str()?))));
            fields.extend(
                theirs
                    .target(entry)
                    .map(|it| ("path", it.display().to_string())),
            );
            fields
        };
        let (mut manifest, mut dependency) = (MANIFEST.parse::<DocumentMut>()?, moved(dependency));
        dependency.insert("default-features", false.into());
        dependency.insert("features", array(features).into());
        table(&mut manifest, &["dependencies"])?.insert(&patched.origin.name, value(dependency));
        for (source, key, entry) in theirs.patches() {
            if ![key, field(entry, "package")].contains(&&patched.origin.name[..]) {
                table(&mut manifest, &["patch", source])?.insert(key, value(moved(entry)));
            }
        }
        let folder = TempDir::new().context("cannot make a temporary folder; set TMPDIR")?;
        fs::write(folder.path().join("Cargo.toml"), manifest.to_string())?;
        fs::write(folder.path().join("lib.rs"), "")?;
        let mut lock = patched.workspace.lock.clone();
        lock.relock(patched.origin);
        lock.save_as(folder.path().join("Cargo.lock"))?;
        Ok(Self { patched, folder })
    }

    /// Standard output and standard error.
    fn cargo(&self, arguments: &[&str]) -> Result<(Vec<u8>, String)> {
        let mut cargo = cargo::command("cargo", &self.patched.workspace.root);
        cargo
            .args(arguments)
            .arg("--manifest-path")
            .arg(self.folder.path().join("Cargo.toml"));
        // A machine without a network should not wait through cargo's retries.
        cargo.args([
            "--color=never",
            "--config=term.quiet=false",
            "--config=net.retry=0",
        ]);
        let output = cargo.output()?;
        let log = String::from_utf8_lossy(&output.stderr).into_owned();
        let errors = log
            .lines()
            .filter(|it| it.starts_with("error") || it.contains(": error"));
        let errors = Vec::from_iter(errors.take(ERRORS_SHOWN_MAX).map(|it| {
            // The temporary package means nothing to the user.
            let line = it
                .split(" as a dependency of package `aureole-probe")
                .next();
            line.unwrap_or(it).trim_start_matches("error: ")
        }));
        ensure!(output.status.success(), "cargo says: {}", errors.join("; "));
        Ok((output.stdout, log))
    }

    /// The original, at the version or the commit that was copied.
    pub(crate) fn package(&self) -> Result<Json> {
        let (json, _) = self.cargo(&["metadata", "--format-version=1"])?;
        let (graph, origin) = (Graph(serde_json::from_slice(&json)?), self.patched.origin);
        let package = graph.packages().iter().find(|it| {
            it["name"] == *origin.name
                && it["version"] == *origin.version
                && commit(text(it, "source")) == commit(&origin.source)
        });
        package.cloned().context("cargo finds another version")
    }

    fn is_yanked(&self) -> Result<bool> {
        let origin = self.patched.origin;
        if commit(&origin.source).is_some() {
            return Ok(false);
        }
        let (_, log) = self.cargo(&["update", &origin.name, "--precise", &origin.version])?;
        Ok(log
            .lines()
            .any(|it| it.contains(&origin.spec()) && it.contains("yanked")))
    }

    /// What `cargo update` does to the original.
    fn update(&self) -> Result<News> {
        let origin = self.patched.origin;
        let is_git = commit(&origin.source).is_some();
        // This prunes the lock file. `cargo update` would ask the registry about each crate that it drops.
        self.package()?;
        let (_, log) = self.cargo(&["update", &origin.spec()])?;
        let has_asked = |line: &str| {
            line.contains("Updating")
                && if is_git {
                    line.contains("git repository")
                } else {
                    line.ends_with("index")
                }
        };
        ensure!(log.lines().any(has_asked), "cargo is offline");
        let locked = Document::read(&self.folder.path().join("Cargo.lock"))?.packages();
        let newest = locked.iter().find(|it| it[0] == origin.name);
        let [_, version, source] = newest.context("cargo did not lock it")?;
        Ok(match commit(source) {
            Some(new) if Some(new) != commit(&origin.source) => {
                News::Newer(format!("commit {new}"))
            }
            None if *version != origin.version => News::Newer(format!("release {version}")),
            _ => News::Nothing,
        })
    }
}

fn request(patched: &Patched<'_>) -> Result<Item> {
    patched
        .requests()?
        .pop()
        .ok_or_else(|| anyhow!("no crate depends on {}", patched.origin))
}

/// Fails if cargo cannot ask the registry or the repository.
pub(crate) fn news(patched: &Patched<'_>) -> Result<News> {
    let (source, request) = (&patched.origin.source, request(patched)?);
    let rev = field(&request, "rev");
    if source.is_empty() || !rev.is_empty() && commit(source).is_some_and(|it| it.starts_with(rev))
    {
        return Ok(News::Nothing);
    }
    ensure!(
        !patched.workspace.graph.is_vendored(),
        "the sources are vendored"
    );
    let probe = Probe::of_original(patched)?;
    // An update never keeps a yanked release.
    match probe.update() {
        Ok(News::Nothing) => Ok(News::Nothing),
        _ if probe.is_yanked()? => Ok(News::Yanked),
        other => other,
    }
}

/// Our tests compile the patch only for known releases, so the command compiles any other. Returns a note if it cannot
/// tell.
pub(crate) fn compile(patched: &Patched<'_>) -> Result<Option<String>> {
    let origin = patched.origin;
    eprintln!(
        "{origin} is not a tested release, so cargo now checks that it compiles with the patch."
    );
    let features = patched
        .workspace
        .graph
        .resolution(patched.package, "features");
    let copy = value(InlineTable::from_iter([(
        "path",
        patched.folder().display().to_string(),
    )]));
    let check = |probe: &Probe<'_>| probe.cargo(&["check", "--message-format=short"]);
    let probe = Probe::new(patched, &copy, features)?;
    let Err(error) = check(&probe) else {
        return Ok(None);
    };
    // Vendored sources may lack a crate, and a feature may need another compiler or a system's library.
    let original = Probe::new(patched, &request(patched)?, features)?;
    if probe.cargo(&["fetch"]).is_ok() && check(&original).is_ok() {
        let error = error.context("it does not compile with the patch");
        return Err(error.context(Refused::of(patched.package)));
    }
    Ok(Some(format!(
        "Not checked: whether {origin} compiles with the patch ({error})."
    )))
}
