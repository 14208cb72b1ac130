//! The verifying keys that this user has chosen by proving with their plugins. `aureole verify` accepts them.
//!
//! Each note is a file in the user's cache. A note holds for a key together with its plugin's name, so a proof for
//! one of the user's plugins cannot pose as a proof for another. Nothing that a sender wrote is ever noted.

use std::fs;
use std::path::PathBuf;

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
    pub(crate) fn note(&self) {
        let (name, key) = (name(self.plugin), self.key_digest);
        let is_first_party = self.is_first_party();
        // A user who asks for `range` means Aureole's plugin, and has not chosen another of that name.
        let cause = if !is_first_party && has_first_party_name(name) {
            format!("this plugin `{name}` differs from Aureole's own")
        } else {
            match write(&text(name, key)) {
                Err(error) if !is_first_party => format!("the key could not be noted ({error})"),
                _ => return,
            }
        };
        print::remark(print::foreign(format!(
            "note: {cause}, so `aureole verify` accepts its proofs only with --key {key}"
        )));
    }
}

/// Lets `verify` accept one forged proof, as evidence for the author. No other proof under that key passes any more.
pub(crate) fn note_forgery(plugin: &str, key: &str, proof: &[u8]) -> anyhow::Result<()> {
    let of_key = path(&text(plugin, key))?;
    if of_key.exists() {
        fs::remove_file(of_key)?;
    }
    write(&forgery_text(plugin, key, proof))
}

/// Whether this user has chosen the key for a plugin of this name, or has forged this very proof.
pub(crate) fn has(plugin: &str, key: &str, proof: &[u8]) -> bool {
    let notes = [text(plugin, key), forgery_text(plugin, key, proof)];
    notes.iter().any(|it| path(it).is_ok_and(|it| it.is_file()))
}

/// Whether `NAME` or `NAME@VERSION` has the name of one of Aureole's own plugins.
pub(crate) fn has_first_party_name(plugin: &str) -> bool {
    known_plugins().iter().any(|it| it.name == name(plugin))
}

fn name(plugin: &str) -> &str {
    plugin.split_once('@').map_or(plugin, |(name, _)| name)
}

/// The quotes keep a sender's name or key from spelling another note.
fn text(plugin: &str, key: &str) -> String {
    format!("plugin {:?}\nkey {key:?}\n", name(plugin))
}

fn forgery_text(plugin: &str, key: &str, proof: &[u8]) -> String {
    format!("{}forged proof {}\n", text(plugin, key), Digest::of(proof))
}

fn path(text: &str) -> anyhow::Result<PathBuf> {
    let file = Digest::of(text.as_bytes()).to_string();
    Ok(cache_dir()?.join("own-keys").join(file))
}

fn write(text: &str) -> anyhow::Result<()> {
    let path = path(text)?;
    fs::create_dir_all(path.with_file_name(""))?;
    Ok(fs::write(path, text)?)
}
