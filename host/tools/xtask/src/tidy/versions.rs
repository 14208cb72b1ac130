//! Checks that all parts of a release have the program's version, and that no earlier release had it.

use std::fs;
use std::path::Path;

/// The versions of the commits in `tests/released/`.
const RELEASED: [&str; 6] = ["0.1.0", "0.1.1", "0.1.2", "0.1.3", "0.1.4", "0.2.0"];

/// Crates below `host/` that are not ours to number: the patches have the versions of the crates that they replace.
const PATCHES: &str = "host/prove/patch/";

/// The files other than cargo's that name the version, and the text before it.
const PLACES: [(&str, &str); 9] = [
    ("deployments/helm/aureole/Chart.yaml", "\nversion: "),
    ("deployments/helm/aureole/Chart.yaml", "\nappVersion: "),
    ("deployments/kubernetes/dev/kustomization.yaml", "newTag: "),
    ("deployments/kubernetes/prod/kustomization.yaml", "newTag: "),
    (
        "deployments/kubernetes/staging/kustomization.yaml",
        "newTag: ",
    ),
    ("host/client/python/pyproject.toml", "\nversion = \""),
    ("host/client/typescript/package.json", "\"version\": \""),
    ("host/prove/page/web/package.json", "\"version\": \""),
    ("host/verify/page/web/package.json", "\"version\": \""),
];

const PROGRAM: (&str, &str) = ("host/cli/Cargo.toml", "\nversion = \"");

/// Names each file with another version than the program's.
pub(super) fn check(workspace: &Path, files: &[String]) -> Vec<String> {
    let read = |(file, before): (&str, &str)| {
        let text = fs::read_to_string(workspace.join(file)).ok()?;
        let (_, rest) = text.split_once(before)?;
        Some(rest.split(['"', '\n']).next()?.to_owned())
    };
    let version = read(PROGRAM).unwrap_or_default();
    if RELEASED.contains(&version.as_str()) {
        return vec![format!(
            "{}: give the program a version that no release had",
            PROGRAM.0
        )];
    }
    let crates = files.iter().filter(|file| {
        file.starts_with("host/") && file.ends_with("/Cargo.toml") && !file.starts_with(PATCHES)
    });
    let places = crates.map(|file| (file.as_str(), PROGRAM.1)).chain(PLACES);
    places
        .filter(|place| read(*place).as_ref() != Some(&version))
        .map(|(file, _)| format!("{file}: must have the program's version, {version}"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_version_and_a_crate_that_stayed_behind_are_named() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let files = ["host/cli/Cargo.toml", "host/api/Cargo.toml"].map(str::to_owned);
        let first_breach = |versions: [&str; 2]| {
            for (file, version) in files.iter().zip(versions) {
                let path = folder.path().join(file);
                fs::create_dir_all(path.with_file_name(""))?;
                fs::write(path, format!("[package]\nversion = \"{version}\"\n"))?;
            }
            anyhow::Ok(check(folder.path(), &files).remove(0))
        };
        assert!(first_breach(["0.1.0"; 2])?.contains("no release had"));
        assert!(first_breach(["0.1.9", "0.1.8"])?.starts_with("host/api/Cargo.toml: "));
        Ok(())
    }
}
