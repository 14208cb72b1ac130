//! Our edits of one upstream crate, as `edits/NAME.toml` has them.
//!
//! - `versions` lists the releases that the edits were tested with, oldest first. A later patch release gets the
//!   edits of the last one before it.
//! - `replaces` lists the files and folders whose work our code does instead. A fork may have changed the protocol
//!   there, so each file must be that of a release. `edits/released.txt` has their digests.
//! - `empties` lists the fields of upstream's proving key that stay empty when our key does their work.
//! - `[dependencies]` has the crates that the hooks need besides ours and upstream's own.
//! - [`aureole_releases::edits`] describes an `[[edit]]`.

use anyhow::{Context as _, Result};
use aureole_releases::edits::{self, texts};
use toml_edit::{DocumentMut, Item, Table};

use crate::files::{self, Files};

/// The crates that the command patches.
pub(crate) const CRATES: [&str; 6] = [
    "halo2_proofs",
    "halo2_gadgets",
    "halo2-axiom",
    "halo2-base",
    "midnight-proofs",
    "midnight-circuits",
];

/// Whether one of these crates gets our prover. The others only make their circuits faster.
pub(crate) fn has_prover(name: &str) -> bool {
    matches!(name, "halo2_proofs" | "halo2-axiom" | "midnight-proofs")
}

/// Whether the command takes only the known releases of this crate, and leaves any other as it is without an error.
pub(crate) fn is_optional(name: &str) -> bool {
    matches!(name, "halo2-base" | "midnight-circuits")
}

pub(crate) struct Edits(DocumentMut);

impl Edits {
    pub(crate) fn of(name: &str) -> Result<Self> {
        let file = files::carried("edits").remove(&format!("{name}.toml"));
        let file = file.with_context(|| format!("this command has no edits for {name}"))?;
        Ok(Self(String::from_utf8(file)?.parse()?))
    }

    pub(crate) fn versions(&self) -> Vec<&str> {
        texts(self.0.get("versions"))
    }

    /// The tested release whose edits this version gets.
    pub(crate) fn model(&self, version: &str) -> Option<&str> {
        fn parts(version: &str) -> Option<(&str, u64)> {
            let (series, patch) = version.rsplit_once('.')?;
            Some((series, patch.parse().ok()?))
        }
        let (series, patch) = parts(version)?;
        let mut versions = self.versions().into_iter();
        versions.rfind(|it| parts(it).is_some_and(|it| it.0 == series && it.1 <= patch))
    }

    pub(crate) fn is_tested(&self, version: &str) -> bool {
        self.versions().contains(&version)
    }

    pub(crate) fn dependencies(&self) -> Table {
        let table = self.0.get("dependencies").and_then(Item::as_table);
        table.cloned().unwrap_or_default()
    }

    /// All the reasons why our prover may not fit these sources. `--force` waives them together.
    pub(crate) fn conflicts(&self, sources: &Files) -> Vec<String> {
        let changed = self.unreleased(sources).join(", ");
        let changed = (!changed.is_empty())
            .then(|| format!("Our code ignores the changes in its {changed}."));
        let reader = self.reader_of_keys(sources).map(|file| {
            format!(
                "Its {file} uses the proving key's polynomials, which are empty with our prover."
            )
        });
        changed.into_iter().chain(reader).collect()
    }

    /// The files that our code replaces, and that no release has in this form.
    fn unreleased<'a>(&self, sources: &'a Files) -> Vec<&'a str> {
        let released = files::carried("edits").remove("released.txt");
        let released = String::from_utf8(released.unwrap_or_default()).unwrap_or_default();
        let replaced = texts(self.0.get("replaces"));
        let unreleased = sources.iter().filter(|(name, bytes)| {
            replaced.iter().any(|path| name.starts_with(path))
                && !released.contains(&format!("{} {name}\n", &files::digest(bytes)[..16]))
        });
        unreleased.map(|(name, _)| &name[..]).collect()
    }

    /// A file that uses an emptied field of the proving key, as a fork does that stores its keys. Outside of the
    /// files that our code replaces, a release names each field only where it declares it.
    fn reader_of_keys<'a>(&self, sources: &'a Files) -> Option<&'a str> {
        let (replaced, fields) = (texts(self.0.get("replaces")), texts(self.0.get("empties")));
        let reader = sources.iter().find(|(name, bytes)| {
            let (text, declared) = (
                String::from_utf8_lossy(bytes),
                usize::from(*name == "src/plonk.rs"),
            );
            name.starts_with("src/plonk")
                && !replaced.contains(&name.as_str())
                && fields.iter().any(|it| text.matches(it).count() > declared)
        });
        reader.map(|(name, _)| &name[..])
    }

    pub(crate) fn apply(
        &self,
        sources: &Files,
        version: &str,
        verifier: bool,
    ) -> Result<(Files, String)> {
        // `replaces` does not cover the verifier, so our code could bypass a fix in an untested release.
        let verifier = verifier && self.is_tested(version);
        edits::apply(
            &self.0,
            sources,
            self.model(version).unwrap_or(version),
            verifier,
        )
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    #[test]
    fn only_a_later_patch_release_gets_the_edits_of_a_tested_one() {
        let edits = Edits::of("halo2_proofs").unwrap();
        assert_eq!(edits.model("0.3.2"), Some("0.3.2"));
        assert_eq!(edits.model("0.3.10"), Some("0.3.5"));
        for version in ["0.2.0", "0.30.0", "0.3.6-rc.1", "1.3.5"] {
            assert_eq!(edits.model(version), None, "{version}");
        }
    }

    #[test]
    fn each_version_that_we_patch_has_a_digest_of_its_sources() {
        use aureole_releases::Sources;
        for name in CRATES {
            for version in Edits::of(name).unwrap().versions() {
                assert_eq!(
                    Sources::of(name, version, &Files::new()),
                    Sources::Changed,
                    "{name} {version}"
                );
            }
        }
    }
}
