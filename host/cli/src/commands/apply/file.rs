//! The file that `aureole apply` reads. All of it is checked before the cluster is called.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, anyhow, bail, ensure};
use aureole_client::rest::{ComponentSignature, Sharing};
use aureole_ledger::{Digest, TenantId};
use serde::Deserialize;

use crate::artifact::{Location, signature};
use crate::files;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Declared {
    pub(super) tenant: Vec<Tenant>,
    pub(super) ceremony: Vec<Ceremony>,
    pub(super) plugin: Vec<Plugin>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Tenant {
    pub(super) name: TenantId,
    pub(super) weight: Option<u32>,
    pub(super) suspended: Option<bool>,
    #[serde(default)]
    pub(super) quotas: Quotas,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Quotas {
    pub(super) live_tasks: Option<Quota>,
    pub(super) queued_bytes: Option<Quota>,
    pub(super) core_seconds: Option<Quota>,
    pub(super) stored_bytes: Option<Quota>,
}

/// A quota's value; `None` is unlimited.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct Quota(pub(super) Option<u64>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Ceremony {
    pub(super) name: String,
    pub(super) k: u32,
    pub(super) source: Location,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Plugin {
    pub(super) source: Location,
    pub(super) sha256: Digest,
    /// A signature's text, or the path of its file.
    signature: Option<String>,
    /// That signature, or else the one beside the component's file.
    #[serde(skip)]
    pub(super) signed: Option<ComponentSignature>,
    pub(super) share: Option<Share>,
    pub(super) use_only: Option<bool>,
    /// Whether the bare name means this version.
    pub(super) default: Option<bool>,
    #[serde(default)]
    pub(super) circuits: Vec<Params>,
    #[serde(default)]
    pub(super) retired: bool,
}

#[derive(Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct Share(pub(super) Sharing);

/// A circuit's parameters, as a node reads them.
#[derive(Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct Params(pub(super) serde_json::Value);

/// Reads and checks the file.
pub(super) fn read(path: &Path) -> anyhow::Result<Declared> {
    let (text, shown) = (files::text(path)?, path.display());
    let mut declared: Declared = toml::from_str(&text).map_err(|error| {
        // The error's own text quotes the line, which may hold a URL with a token.
        let before = text.bytes().take(error.span().map_or(0, |span| span.start));
        let line = before.filter(|byte| *byte == b'\n').count() + 1;
        anyhow!("{shown}, line {line}: {}", error.message().trim_end())
    })?;
    // An empty file is a mistake, such as a failed command before `| aureole apply -`.
    ensure!(
        !(declared.tenant.is_empty() && declared.ceremony.is_empty() && declared.plugin.is_empty()),
        "{shown} has no entries: add a [[tenant]], [[ceremony]] or [[plugin]]"
    );
    // Two entries for one thing would undo each other in every run.
    let tenants = declared
        .tenant
        .iter()
        .map(|it| format!("tenant {}", it.name));
    let plugins = declared
        .plugin
        .iter()
        .map(|it| format!("plugin {}", it.sha256));
    let mut seen = BTreeSet::new();
    for entry in tenants.chain(plugins) {
        ensure!(
            seen.insert(entry.clone()),
            "{shown} has the {entry} twice: merge the two entries"
        );
    }
    let folder = path.parent().unwrap_or(path);
    for ceremony in &mut declared.ceremony {
        ceremony.source.anchor(folder);
    }
    for plugin in &mut declared.plugin {
        plugin
            .resolve(folder)
            .with_context(|| format!("{shown}: the plugin {} is invalid", plugin.source))?;
    }
    Ok(declared)
}

// === impl Plugin ===

impl Plugin {
    /// Completes the paths, and reads the signature.
    fn resolve(&mut self, folder: &Path) -> anyhow::Result<()> {
        self.source.anchor(folder);
        if self.retired {
            ensure!(
                self.default != Some(true),
                "a retired version cannot be the default: remove `retired` or `default`"
            );
            // Its files may be gone or replaced, and it accepts no new circuits.
            self.circuits.clear();
            return Ok(());
        }
        self.signed = match (&self.signature, &self.source) {
            (Some(text), _) if text.starts_with("ed25519:") => Some(text.trim().parse()?),
            (Some(text), _) if text.contains("://") => {
                bail!("`signature` must be a path or the signature's text: download the file")
            }
            (Some(file), _) => Some(signature::read(&folder.join(file))?),
            (None, Location::File(component)) => signature::beside(component)?,
            (None, _) => None,
        };
        self.signed
            .iter()
            .try_for_each(|it| signature::check(it, &self.sha256))
    }
}

impl TryFrom<toml::Value> for Quota {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<Self, Self::Error> {
        match (value.as_str(), value.as_integer().map(u64::try_from)) {
            (Some("unlimited"), _) => Ok(Self(None)),
            (_, Some(Ok(limit))) => Ok(Self(Some(limit))),
            _ => Err("a quota must be a whole number from 0, or \"unlimited\""),
        }
    }
}

impl TryFrom<toml::Value> for Share {
    type Error = anyhow::Error;

    fn try_from(value: toml::Value) -> anyhow::Result<Self> {
        Ok(Self(
            match (value.as_str(), value.as_array().map(Vec::len)) {
                (Some("public"), _) => Sharing::Public,
                (Some("private"), _) | (_, Some(0)) => Sharing::Private,
                (_, Some(_)) => {
                    // Sorted and without repetitions, as a node lists them.
                    let tenants: BTreeSet<TenantId> = value.try_into()?;
                    Sharing::Shared {
                        with: tenants.iter().map(TenantId::to_string).collect(),
                    }
                }
                _ => bail!("`share` must be \"public\", \"private\" or a list of tenants"),
            },
        ))
    }
}

impl TryFrom<toml::Value> for Params {
    type Error = anyhow::Error;

    fn try_from(value: toml::Value) -> anyhow::Result<Self> {
        let json = match value {
            // TOML has no null, so the parameters may also be a string of JSON.
            toml::Value::String(json) => json,
            table => serde_json::to_string(&table)?,
        };
        Ok(Self(aureole_client::json::read(json.as_bytes())?))
    }
}
