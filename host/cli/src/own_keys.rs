//! The verifying keys that this user has chosen by proving with their plugins. `aureole verify` accepts them.
//!
//! Each note is a file in the user's cache. A note holds for a key together with its plugin's name, so a proof for
//! one of the user's plugins cannot pose as a proof for another. Nothing that a sender wrote is ever noted.
//!
//! The notes are `own-keys/NAME/COMPONENT/KEY`, each part as a digest, and each has its plugin's presentation. A name
//! keeps only the component that was proved with last, because a new version may mend a fault of the old one.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::Context as _;
use aureole_proof_file::Presentation;
use aureole_receipts::Digest;
use aureole_verify::known_plugins;

use crate::cache::cache_dir;
use crate::print;

/// A key, and what its node or this machine made it from.
pub(crate) struct PluginKey<'a> {
    /// `NAME` or `NAME@VERSION`.
    pub(crate) plugin: &'a str,
    pub(crate) component_digest: &'a str,
    pub(crate) circuit_digest: &'a str,
    pub(crate) key_digest: &'a str,
}

impl PluginKey<'_> {
    /// Whether the circuit is Aureole's own. The name alone says nothing, because any tenant can upload a `range`.
    pub(crate) fn is_first_party(&self) -> bool {
        let mut circuits = known_plugins().iter().flat_map(|it| &it.circuits);
        circuits.any(|it| it.circuit == self.circuit_digest)
            || aureole_node::first_party_component(name(self.plugin))
                .is_some_and(|it| Digest::of(it).to_string() == self.component_digest)
    }

    /// Notes the key of a plugin that the user named for a proof, or says why `verify` will need `--key`.
    pub(crate) fn note(&self, presentation: &Presentation) {
        let (name, key) = (name(self.plugin), self.key_digest);
        let is_first_party = self.is_first_party();
        // A user who asks for `range` means Aureole's plugin, and has not chosen another of that name.
        let cause = if !is_first_party && has_first_party_name(name) {
            format!("this plugin `{name}` differs from Aureole's own")
        } else {
            match self.write(presentation) {
                Err(error) if !is_first_party => format!("the key could not be noted ({error})"),
                _ => return,
            }
        };
        print::remark(print::foreign(format!(
            "note: {cause}, so `aureole verify` accepts its proofs only with --key {key}"
        )));
    }

    fn write(&self, presentation: &Presentation) -> anyhow::Result<()> {
        let named = folder_of(self.plugin)?;
        let own = named.join(hashed(self.component_digest));
        for earlier in entries(&named).filter(|it| *it != own) {
            removed(fs::remove_dir_all(earlier))?;
        }
        fs::create_dir_all(&own)?;
        // Another command may read it meanwhile.
        let mut note = tempfile::NamedTempFile::new_in(&own)?;
        serde_json::to_writer(&mut note, presentation)?;
        note.persist(own.join(hashed(self.key_digest)))?;
        Ok(())
    }
}

/// Lets `verify` accept one forged proof, as evidence for the author. No other proof under that key passes any more.
pub(crate) fn note_forgery(plugin: &str, key: &str, proof: &[u8]) -> anyhow::Result<()> {
    forget(key)?;
    let path = forgery_path(plugin, key, proof)?;
    fs::create_dir_all(path.with_file_name(""))?;
    Ok(fs::write(path, "")?)
}

/// Forgets a key under every name, because it is revoked or forged.
pub(crate) fn forget(key: &str) -> anyhow::Result<()> {
    let mut components = names().flat_map(|name| entries(&name));
    components.try_for_each(|it| removed(fs::remove_file(it.join(hashed(key)))))
}

/// Forgets the keys of a component for which a proof was forged.
pub(crate) fn forget_component(component: &str) -> anyhow::Result<()> {
    names().try_for_each(|name| removed(fs::remove_dir_all(name.join(hashed(component)))))
}

/// Returns the plugin's presentation, if this user has chosen the key for a plugin of this name, or has forged this very
/// proof.
pub(crate) fn find(plugin: &str, key: &str, proof: &[u8]) -> Option<Presentation> {
    if forgery_path(plugin, key, proof).ok()?.is_file() {
        return Some(Presentation::default());
    }
    let note =
        entries(&folder_of(plugin).ok()?).find_map(|it| fs::read(it.join(hashed(key))).ok())?;
    serde_json::from_slice(&note).ok()
}

/// Whether `NAME` or `NAME@VERSION` has the name of one of Aureole's own plugins.
pub(crate) fn has_first_party_name(plugin: &str) -> bool {
    known_plugins().iter().any(|it| it.name == name(plugin))
}

fn name(plugin: &str) -> &str {
    plugin.split_once('@').map_or(plugin, |(name, _)| name)
}

/// A sender's name or key must not spell a path.
fn hashed(text: &str) -> String {
    Digest::of(text.as_bytes()).to_string()
}

fn root() -> anyhow::Result<PathBuf> {
    let folder = std::env::var_os("AUREOLE_OWN_KEYS").filter(|it| !it.is_empty());
    Ok(cache_dir()?.join(folder.unwrap_or_else(|| "own-keys".into())))
}

fn folder_of(plugin: &str) -> anyhow::Result<PathBuf> {
    Ok(root()?.join(hashed(name(plugin))))
}

fn forgery_path(plugin: &str, key: &str, proof: &[u8]) -> anyhow::Result<PathBuf> {
    let forgery = format!("{:?} {key:?} {}", name(plugin), Digest::of(proof));
    Ok(root()?.join(format!("{}.forged", hashed(&forgery))))
}

fn names() -> impl Iterator<Item = PathBuf> {
    root().into_iter().flat_map(|root| entries(&root))
}

/// The folders in a folder. One that cannot be read has no note that counts.
fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = folder.read_dir().into_iter().flatten().flatten();
    entries.map(|it| it.path()).filter(|it| it.is_dir())
}

fn removed(result: io::Result<()>) -> anyhow::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result.context(
            "could not remove a note in the cache's folder own-keys, so its key still counts",
        ),
    }
}
