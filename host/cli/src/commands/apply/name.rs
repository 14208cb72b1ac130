//! Makes a plugin's bare name mean the version that the file asks for.
//!
//! `default` always decides. Without it, a file changes only what an earlier file has chosen, so that it
//! rolls back its own upgrades and leaves an operator's uploads and pins alone.

use std::cmp::Ordering;
use std::time::Duration;

use anyhow::ensure;
use aureole_client::codes;
use aureole_client::rest::{Naming, PluginSettingsRequest, PluginState, Sharing};
use aureole_desk::ledger_naming;
use aureole_ledger::{compare_defaults, compare_versions};

use super::{Changes, Run, file::Plugin, found, impact, plugin::Version};
use crate::commands::plugin::registry::left_behind;

/// The kind of a name's entry in the report.
pub(super) const KIND: &str = "name";

/// One of the tenant's versions of the name.
struct Candidate<'a> {
    digest: String,
    version: String,
    sharing: Sharing,
    /// Its entry, if the file has one.
    listed: Option<&'a Version<'a>>,
    /// Whether a file chose `naming`.
    is_declared: bool,
    naming: Naming,
    wanted: Naming,
}

// === impl Candidate ===

impl Candidate<'_> {
    fn is_new(&self) -> bool {
        self.listed.is_some_and(|it| it.new_bytes.get().is_some())
    }

    /// Whether the change raises or lowers the version's claim to the name.
    fn direction(&self) -> Ordering {
        ledger_naming(self.wanted).cmp(&ledger_naming(self.naming))
    }

    fn change(&self) -> Option<String> {
        let version = &self.version;
        match (self.naming, self.wanted) {
            (_, Naming::Pinned) => Some(format!("pin {version}")),
            (_, Naming::Standby) => Some(format!("put {version} on standby")),
            (Naming::Pinned, _) => Some(format!("unpin {version}")),
            _ => (!self.is_new()).then(|| format!("take {version} off standby")),
        }
    }
}

/// Sets a version's naming, and marks it as chosen by a file.
pub(super) async fn set(run: &Run, digest: &str, naming: Naming) -> anyhow::Result<()> {
    let mut change = PluginSettingsRequest::naming(naming);
    change.declared = Some(true);
    run.client.configure_plugin(digest, &change).await?;
    Ok(())
}

/// Moves the name, after the entries of all versions have been applied.
pub(super) async fn settle(
    run: &Run,
    name: &str,
    versions: &[Version<'_>],
) -> anyhow::Result<Changes> {
    let listed = versions.iter().filter_map(|it| {
        let (own, version) = it.label.get()?;
        (own == name).then_some((asked(it.entry), version.as_str()))
    });
    let listed: Vec<_> = listed.filter(|it| it.0 != Naming::Standby).collect();
    ensure!(
        listed.iter().filter(|it| it.0 == Naming::Pinned).count() < 2,
        "several versions have `default = true`: keep it in one entry"
    );
    let target = listed.into_iter().max_by(|a, b| compare(*a, *b));
    let is_held = versions.iter().any(|it| it.holds_back(name));
    let mut all = candidates(run, name, versions, is_held).await?;
    choose(&mut all, target, is_held);

    let before = found(
        run.client.plugin(name, Duration::ZERO).await,
        codes::plugin::UNKNOWN,
    )?;
    let before = before.filter(|before| {
        let is_new = all
            .iter()
            .any(|it| it.digest == before.digest && it.is_new());
        before.state == PluginState::Ready && !is_new
    });
    let served = before;
    let before = served.as_ref().and_then(|plugin| plugin.version.as_deref());
    let mut changes = Changes::new();
    for step in steps(&all) {
        changes.extend(step.change());
        if run.writes()? {
            set(run, &step.digest, step.wanted).await?;
        }
    }
    let active = all.iter().map(|it| (it.wanted, it.version.as_str()));
    let after = active
        .filter(|it| it.0 != Naming::Standby)
        .max_by(|a, b| compare(*a, *b));
    let Some(after) = after.map(|it| it.1).or(before) else {
        return Ok(changes);
    };
    if let Some((served, before)) = served.as_ref().zip(before.filter(|it| *it != after)) {
        changes.push(format!("move from {before} to {after}"));
        let next = all.iter().find(|it| it.version == after);
        if let Some(warning) = left_behind(served.sharing.as_ref(), next.map(|it| &it.sharing)) {
            run.warn(warning);
        }
        if let Some(next) = next {
            // The name has moved, so a failed comparison must not hold back the retirements.
            match impact::report(run, served, &next.digest, next.listed).await {
                Ok(lines) => changes.extend(lines),
                Err(error) => run.warn(format!(
                    "could not compare the keys and inputs of the two versions: {error:#}"
                )),
            }
        }
    }
    if let Some((_, target)) = target.filter(|it| it.1 != after) {
        run.warn(match is_held {
            true => format!("the name means {after} and not {target}, because an entry has failed"),
            false => format!("the name means {after} and not {target}: to move it, add `default = true` to the entry of {target}"),
        });
    }
    Ok(changes)
}

/// Returns the versions that can have the name when the run has ended.
async fn candidates<'a>(
    run: &Run,
    name: &str,
    versions: &'a [Version<'a>],
    is_held: bool,
) -> anyhow::Result<Vec<Candidate<'a>>> {
    let mut all = Vec::new();
    let mut add =
        |digest, version, sharing, listed: Option<&'a Version<'a>>, (naming, is_declared)| {
            let planned = listed.and_then(|it| Some(it.entry.share.as_ref()?.0.clone()));
            all.push(Candidate {
                sharing: planned.or(sharing).unwrap_or_default(),
                digest,
                version,
                listed,
                is_declared,
                naming,
                wanted: naming,
            });
        };
    for plugin in run.client.plugins().await?.plugins {
        let is_it = |entry: &Plugin| entry.sha256.to_string() == plugin.digest;
        let is_own = plugin.sharing.is_some() && plugin.name.as_deref() == Some(name);
        let will_retire = || !is_held && run.file.plugin.iter().any(|it| it.retired && is_it(it));
        if !is_own || plugin.state == PluginState::Retired || will_retire() {
            continue;
        }
        let listed = versions.iter().find(|it| is_it(it.entry));
        let settings = run.client.plugin_settings(&plugin.digest).await?;
        let is_ready = plugin.state == PluginState::Ready || listed.is_some_and(|it| it.is_ready);
        // A pinned version keeps the name even without a trusted signer.
        if is_ready || settings.naming == Naming::Pinned {
            let version = plugin.version.unwrap_or_default();
            add(
                plugin.digest,
                version,
                plugin.sharing,
                listed,
                (settings.naming, settings.declared),
            );
        }
    }
    for it in versions
        .iter()
        .filter(|it| run.options.dry_run && it.new_bytes.get().is_some())
    {
        if let Some((_, version)) = it.label.get().filter(|(own, _)| own == name) {
            add(
                it.entry.sha256.to_string(),
                version.clone(),
                None,
                Some(it),
                (Naming::Standby, true),
            );
        }
    }
    Ok(all)
}

/// Sets each version's `wanted`. `target` is the version that the file asks for.
fn choose(all: &mut [Candidate<'_>], target: Option<(Naming, &str)>, is_held: bool) {
    for it in all.iter_mut() {
        it.wanted = match (it.listed, target) {
            (Some(listed), _)
                if listed.is_ready && (it.is_declared || listed.entry.default.is_some()) =>
            {
                asked(listed.entry)
            }
            // An earlier file had this version, and this file goes back.
            (None, Some((_, target)))
                if it.is_declared && compare_versions(&it.version, target).is_gt() =>
            {
                Naming::Standby
            }
            (None, Some(_)) if it.is_declared && it.naming == Naming::Pinned => Naming::Automatic,
            _ => it.naming,
        };
        // The name must not fall to a third version while the one that should get it is missing.
        if is_held && it.direction().is_lt() {
            it.wanted = it.naming;
        }
    }
    // A new pin replaces the old one in the same step.
    if all
        .iter()
        .any(|it| it.wanted == Naming::Pinned && it.direction().is_gt())
    {
        for it in all.iter_mut().filter(|it| it.naming == Naming::Pinned) {
            it.naming = Naming::Automatic;
            if it.wanted == Naming::Pinned {
                it.wanted = Naming::Automatic;
            }
        }
    }
}

/// Orders the changes so that the name moves once: the next version rises first, and the present one falls last.
fn steps<'a>(all: &'a [Candidate<'a>]) -> Vec<&'a Candidate<'a>> {
    let changed = all.iter().filter(|it| it.direction().is_ne());
    let (mut up, mut down): (Vec<_>, Vec<_>) = changed.partition(|it| it.direction().is_gt());
    up.sort_by(|a, b| compare((b.wanted, &b.version), (a.wanted, &a.version)));
    down.sort_by(|a, b| compare((a.naming, &a.version), (b.naming, &b.version)));
    [up, down].concat()
}

fn asked(entry: &Plugin) -> Naming {
    match entry.default {
        Some(true) => Naming::Pinned,
        Some(false) => Naming::Standby,
        None => Naming::Automatic,
    }
}

fn compare(a: (Naming, &str), b: (Naming, &str)) -> Ordering {
    compare_defaults((ledger_naming(a.0), a.1), (ledger_naming(b.0), b.1))
}
