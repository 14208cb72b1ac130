//! Applies a `[[plugin]]`: uploads, shares or retires the plugin, and prepares its circuits.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_client::codes;
use aureole_client::rest::{
    self, CircuitRequest, CircuitState, ComponentSignature, Naming, PluginRef, PluginSettings,
    PluginSettingsRequest, PluginState, PreflightRequest, Role, Sharing,
};
use aureole_ledger::limits::SHARED_WITH_MAX;
use aureole_ledger::{CircuitId, Digest, Signer};
use aureole_runtime::Description;
use serde_json::Value;

use super::{Changes, Run, file::Plugin, found, name, trial::Trial};
use crate::artifact::{Artifact, signature};

/// The wait for a worker. `--timeout` ends it.
const UNTIL_DONE: Duration = Duration::MAX;

/// The wait for a source that is only compared, so that a registry which hangs delays no rollback for long.
const COMPARE_WAIT: Duration = Duration::from_secs(20);

/// An entry that is not retired, and what the run has learned of it.
pub(super) struct Version<'a> {
    pub(super) entry: &'a Plugin,
    /// The plugin's own name and version. They stay unknown if its source or inspection fails.
    pub(super) label: OnceCell<(String, String)>,
    /// The component's size, if this run installs or restores it.
    pub(super) new_bytes: Cell<Option<u64>>,
    /// Whether the entry and all its circuits have succeeded.
    pub(super) is_ready: bool,
    /// What a dry run has read from a component that the cluster lacks.
    pub(super) described: OnceCell<Description>,
    /// By circuit id, the digests of the circuits that a dry run has recorded.
    pub(super) recorded: RefCell<BTreeMap<String, Digest>>,
    trial: OnceCell<Trial>,
}

// === impl Version ===

impl<'a> Version<'a> {
    pub(super) fn new(entry: &'a Plugin) -> Self {
        Self {
            entry,
            label: OnceCell::new(),
            new_bytes: Cell::new(None),
            is_ready: false,
            described: OnceCell::new(),
            recorded: RefCell::default(),
            trial: OnceCell::new(),
        }
    }

    /// Records the result, and ends a dry run's sandbox.
    pub(super) fn finish(&mut self, is_ready: bool) {
        (self.is_ready, self.trial) = (is_ready, OnceCell::new());
    }

    pub(super) fn name(&self) -> Option<&str> {
        self.label.get().map(|(name, _)| name.as_str())
    }

    /// Whether the entry has failed, and is or may be a version of this name.
    pub(super) fn holds_back(&self, name: &str) -> bool {
        !self.is_ready && self.name().is_none_or(|own| own == name)
    }

    /// Records a circuit in a dry run's sandbox.
    async fn record(&self, run: &Run, trial: &Trial, params: &Value) -> anyhow::Result<()> {
        let digest = trial.record(run, params).await?;
        let id = circuit_id(&self.entry.sha256, params);
        self.recorded.borrow_mut().insert(id, digest);
        Ok(())
    }

    fn set_label(&self, run: &Run, name: Option<&String>, version: Option<&String>) {
        if let Some((name, version)) = name.zip(version) {
            run.notes.borrow_mut().plugin = Some(format!("{name}@{version}"));
            self.label.get_or_init(|| (name.clone(), version.clone()));
        }
    }
}

/// Uploads, signs and shares a plugin. `earlier` has the entries before this one.
pub(super) async fn apply(
    run: &Run,
    version: &Version<'_>,
    earlier: &[Version<'_>],
) -> anyhow::Result<Changes> {
    let (client, entry) = (&run.client, version.entry);
    let digest = entry.sha256.to_string();
    let mut own = owned(run, &entry.sha256).await?;
    let mut settings = PluginSettings::default();
    if let Some(own) = &own {
        version.set_label(run, own.name.as_ref(), own.version.as_ref());
        settings = client.plugin_settings(&digest).await?;
    }
    // Before any change, so that a rollback onto a revoked key restores nothing.
    check_keys(run, entry, own.as_ref()).await?;
    let is_new = own
        .as_ref()
        .is_none_or(|it| it.name.is_none() || it.state == PluginState::Retired);
    let upload = to_upload(run, entry, own.as_ref(), &settings.signers).await?;
    let was = own
        .as_ref()
        .and_then(|it| it.sharing.clone())
        .unwrap_or_default();
    let share = entry
        .share
        .as_ref()
        .map(|it| &it.0)
        .filter(|it| **it != was);
    if let Some(upload) = upload.as_ref().filter(|_| is_new) {
        version.new_bytes.set(Some(upload.component.len() as u64));
        if run.options.dry_run {
            try_upload(run, version, earlier, &upload.component).await?;
        }
    }
    preflight(run, version, upload.as_ref(), share).await?;

    let mut changes = Changes::new();
    if let Some(Artifact {
        component,
        signature,
    }) = upload
    {
        changes.push("upload".into());
        changes.extend(
            signature
                .iter()
                .map(|it| format!("attach the signature by {}", hex::encode(it.signer))),
        );
        if run.writes()? {
            if is_new {
                name::set(run, &digest, Naming::Standby).await?;
            }
            let sent =
                client.publish_plugin(component.into(), signature.as_ref(), UNTIL_DONE, |_, _| {});
            let (plugin, _) = sent.await?;
            if let Some(problem) = &plugin.problem {
                bail!("the node refuses the plugin: {problem}");
            }
            version.set_label(run, plugin.name.as_ref(), plugin.version.as_ref());
            check_keys(run, entry, Some(&plugin)).await?;
            own = Some(plugin);
        }
    }
    // The code is withheld before more tenants get the plugin, and disclosed after others have lost it.
    if entry.use_only == Some(true) && !settings.use_only {
        changes.push(set_use_only(run, &digest, true).await?);
    }
    if let Some(share) = share {
        changes.push(format!("set share from {} to {}", text(&was), text(share)));
        if run.writes()? {
            client.share_plugin(&digest, share).await?;
        }
    }
    if entry.use_only == Some(false) && settings.use_only {
        changes.push(set_use_only(run, &digest, false).await?);
    }
    if let Some(id) = own
        .as_ref()
        .and_then(|plugin| plugin.default_circuit.as_deref())
    {
        let circuit = ready_circuit(run, id).await?;
        run.notes.borrow_mut().key_digest = circuit.and_then(|circuit| circuit.key_digest);
    }
    let is_deferred =
        own.is_some_and(|it| it.default_params.is_some() && it.default_circuit.is_none());
    ensure!(
        !(is_deferred && run.has_failed("ceremony", None)),
        "its default circuit needs a ceremony's parameters, and a [[ceremony]] has failed"
    );
    Ok(changes)
}

/// Fails if a prepared circuit of the entry has a revoked key. The default circuit counts unless the version
/// stays on standby.
async fn check_keys(run: &Run, entry: &Plugin, own: Option<&rest::Plugin>) -> anyhow::Result<()> {
    let default = own.filter(|_| entry.default != Some(false));
    let default = default.and_then(|it| it.default_circuit.clone());
    let declared = entry
        .circuits
        .iter()
        .map(|it| circuit_id(&entry.sha256, &it.0));
    for id in declared.chain(default) {
        check_key(run, &id).await?;
    }
    Ok(())
}

async fn check_key(run: &Run, circuit: &str) -> anyhow::Result<()> {
    if ready_circuit(run, circuit).await?.is_some()
        && let Some(revoked) = run.client.circuit_key(circuit).await?.revoked
    {
        bail!(
            "the verifying key of circuit {circuit} is revoked ({}), so it makes no proof: declare another version \
             or other parameters, or set `retired = true`",
            revoked.reason.escape_debug()
        );
    }
    Ok(())
}

pub(super) fn circuit_id(plugin: &Digest, params: &Value) -> String {
    CircuitId::of(plugin, &Digest::of(params.to_string().as_bytes())).to_string()
}

/// Returns a circuit, if the cluster has its keys.
pub(super) async fn ready_circuit(run: &Run, id: &str) -> anyhow::Result<Option<rest::Circuit>> {
    let current = run.client.circuit(id, Duration::ZERO).await;
    let current = found(current, codes::circuit::UNKNOWN)?;
    Ok(current.filter(|circuit| circuit.state == CircuitState::Ready))
}

/// Returns the tenant's own plugin, in any state.
async fn owned(run: &Run, digest: &Digest) -> anyhow::Result<Option<rest::Plugin>> {
    let current = run.client.plugin(&digest.to_string(), Duration::ZERO).await;
    // A plugin without `sharing` belongs only to other tenants.
    Ok(found(current, codes::plugin::UNKNOWN)?.filter(|it| it.sharing.is_some()))
}

/// Returns the checked component and its signature, unless the cluster has both.
async fn to_upload(
    run: &Run,
    entry: &Plugin,
    own: Option<&rest::Plugin>,
    signers: &[String],
) -> anyhow::Result<Option<Artifact>> {
    let is_ready = own.is_some_and(|it| it.state == PluginState::Ready);
    let read = match is_ready {
        true => compare_source(run, entry).await,
        false => Some(entry.source.artifact().await?),
    };
    if let Some(digest) = read.as_ref().map(|it| Digest::of(&it.component)) {
        ensure!(
            digest == entry.sha256,
            "the source has the SHA-256 {digest}, not {}: correct `source`, or `sha256` if you trust these bytes",
            entry.sha256
        );
    }
    let signature = entry
        .signed
        .clone()
        .or_else(|| read.as_ref()?.signature.clone());
    signature
        .iter()
        .try_for_each(|it| signature::check(it, &entry.sha256))?;
    let is_known =
        |it: &ComponentSignature| signers.contains(&Signer::from_bytes(it.signer).to_string());
    if is_ready && signature.as_ref().is_none_or(is_known) {
        return Ok(None);
    }
    let problem = own.and_then(|it| it.problem.as_ref());
    if let Some(problem) = problem.filter(|it| it.is(codes::plugin::SIGNER_UNTRUSTED)) {
        ensure!(
            signature.is_some(),
            "the node refuses the plugin: {problem}"
        );
    }
    let component = match read {
        Some(read) => read.component,
        None => run
            .client
            .component(&entry.sha256.to_string())
            .await?
            .into(),
    };
    Ok(Some(Artifact {
        component,
        signature,
    }))
}

/// Reads a source that the run can do without. Warns if it is unreadable, or was overwritten for another entry.
async fn compare_source(run: &Run, entry: &Plugin) -> Option<Artifact> {
    let wait = COMPARE_WAIT.min(run.options.timeout / 2);
    let read = tokio::time::timeout(wait, entry.source.artifact()).await;
    let why = match read.context("no answer in time").flatten() {
        Ok(read) => {
            let (digest, source) = (Digest::of(&read.component), entry.source.to_string());
            let mut others = run
                .file
                .plugin
                .iter()
                .filter(|it| it.sha256 != entry.sha256);
            if !others.any(|it| it.sha256 == digest && it.source.to_string() == source) {
                return Some(read);
            }
            "it now has the component of another entry".to_owned()
        }
        Err(error) => format!("{error:#}"),
    };
    run.warn(format!("the source does not confirm `sha256`: {why}"));
    None
}

/// Refuses in a dry run what a worker would refuse, or the cluster after the earlier entries.
async fn try_upload(
    run: &Run,
    version: &Version<'_>,
    earlier: &[Version<'_>],
    component: &[u8],
) -> anyhow::Result<()> {
    let trial = Trial::inspect(component.to_vec()).await?;
    let trial = version.trial.get_or_init(|| trial);
    let described = &trial.description;
    if let Some(params) = &described.default_params {
        version.record(run, trial, params).await?;
    }
    version.described.get_or_init(|| described.clone());
    version.set_label(run, Some(&described.name), Some(&described.version));
    let planned = || earlier.iter().filter(|it| it.is_ready);
    if let Some(twin) = planned().find(|it| it.label == version.label) {
        bail!(
            "{} has the same name and version: give the changed plugin another version",
            twin.entry.source
        );
    }
    let tenant = run
        .file
        .tenant
        .iter()
        .find(|it| it.name.as_str() == run.me.tenant);
    let declared = tenant.and_then(|it| it.quotas.stored_bytes);
    if let Some(quota) = declared.map_or(run.me.usage.quotas.stored_bytes, |it| it.0) {
        let before: u64 = planned().filter_map(|it| it.new_bytes.get()).sum();
        let total = run.me.usage.stored_bytes + before + component.len() as u64;
        ensure!(
            total <= quota,
            "the tenant's plugins would have {total} bytes: raise its quota `stored_bytes` of {quota}"
        );
    }
    Ok(())
}

/// Asks the cluster whether it allows the upload and the sharing, before either is made.
async fn preflight(
    run: &Run,
    version: &Version<'_>,
    upload: Option<&Artifact>,
    share: Option<&Sharing>,
) -> anyhow::Result<()> {
    let mut plan = PreflightRequest::default();
    (plan.name, plan.version) = version.label.get().cloned().unzip();
    plan.upload = upload.is_some();
    plan.signature = upload.and_then(|it| Some(it.signature.as_ref()?.to_string()));
    plan.public = share == Some(&Sharing::Public);
    if let Some(Sharing::Shared { with }) = share {
        ensure!(
            with.len() <= SHARED_WITH_MAX,
            "`share` may name at most {SHARED_WITH_MAX} tenants"
        );
        // A dry run has not created the file's tenants.
        let is_declared = |name: &str| {
            run.file.tenant.iter().any(|it| it.name.as_str() == name)
                && !run.has_failed("tenant", Some(name))
        };
        plan.tenants = with.iter().filter(|it| !is_declared(it)).cloned().collect();
    }
    if (plan.upload || share.is_some()) && run.me.role != Role::Auditor {
        let digest = version.entry.sha256.to_string();
        run.client.preflight_plugin(&digest, &plan).await?;
    }
    Ok(())
}

async fn set_use_only(run: &Run, digest: &str, use_only: bool) -> anyhow::Result<String> {
    if run.writes()? {
        let change = PluginSettingsRequest::use_only(use_only);
        run.client.configure_plugin(digest, &change).await?;
    }
    Ok(format!("set use_only to {use_only}"))
}

/// Retires a plugin, unless an entry has failed that may be its successor.
pub(super) async fn retire(
    run: &Run,
    entry: &Plugin,
    versions: &[Version<'_>],
) -> anyhow::Result<Changes> {
    let Some(plugin) = owned(run, &entry.sha256).await? else {
        // A new cluster never had the plugin. But the digest may also be a wrong one, such as the manifest's.
        match compare_source(run, entry)
            .await
            .map(|it| Digest::of(&it.component))
        {
            Some(digest) if digest == entry.sha256 => {}
            Some(digest) if is_undeclared(run, &digest).await? => bail!(
                "nothing was retired: the source's plugin is in use and has the SHA-256 {digest}, not {}; correct `sha256`",
                entry.sha256
            ),
            _ => run.warn(
                "nothing was retired, because the tenant has no plugin with this `sha256`".into(),
            ),
        }
        return Ok(Changes::new());
    };
    run.notes.borrow_mut().plugin = Some(plugin.label());
    if plugin.state == PluginState::Retired {
        return Ok(Changes::new());
    }
    if let (Some(name), PluginState::Ready) = (&plugin.name, plugin.state) {
        ensure!(
            !versions.iter().any(|it| it.holds_back(name))
                && !run.has_failed(name::KIND, Some(name)),
            "not retired, because a failed entry may be its successor: correct that, or run `aureole plugin retire {}`",
            plugin.label()
        );
    }
    if run.writes()? {
        run.client.retire_plugin(&plugin.digest).await?;
    }
    Ok(vec![format!("retire {}", plugin.label())])
}

/// Whether the tenant runs a plugin that has no entry.
async fn is_undeclared(run: &Run, digest: &Digest) -> anyhow::Result<bool> {
    let is_ready = owned(run, digest)
        .await?
        .is_some_and(|it| it.state == PluginState::Ready);
    Ok(is_ready && run.file.plugin.iter().all(|it| it.sha256 != *digest))
}

/// Registers a circuit, waits until a worker has made its keys, and has the cluster keep it.
pub(super) async fn prepare(
    run: &Run,
    version: &Version<'_>,
    params: &Value,
) -> anyhow::Result<Changes> {
    let plugin = &version.entry.sha256;
    let id = circuit_id(plugin, params);
    let mut key_digest = ready_circuit(run, &id)
        .await?
        .and_then(|circuit| circuit.key_digest);
    let mut changes = Changes::new();
    if key_digest.is_none() {
        changes.push(format!("prepare {id}"));
        if run.options.dry_run {
            version
                .record(run, trial_of(run, version).await?, params)
                .await?;
        } else {
            key_digest = Some(register(run, plugin, params).await?);
            // Another version may have the same key, which may be revoked.
            check_key(run, &id).await?;
        }
    }
    run.notes.borrow_mut().key_digest = key_digest;
    if !run.options.dry_run && run.me.role != Role::Auditor {
        run.client.keep_circuit(&id).await?;
    }
    Ok(changes)
}

/// Returns the digest of the prepared circuit's verifying key.
async fn register(run: &Run, plugin: &Digest, params: &Value) -> anyhow::Result<String> {
    let request = CircuitRequest {
        plugin: PluginRef::Digest(*plugin.as_bytes()),
        params: Some(params.clone()),
    };
    let (circuit, _) = run.client.put_circuit(&request, Duration::ZERO).await?;
    let circuit = run.client.circuit(&circuit.id, UNTIL_DONE).await?;
    if let Some(problem) = circuit.problem {
        bail!("the node refuses the circuit: {problem}");
    }
    circuit
        .key_digest
        .context("the node returned no verifying key")
}

/// Returns the plugin in this machine's sandbox. An installed one comes from the cluster, if that serves it.
async fn trial_of<'a>(run: &Run, version: &'a Version<'_>) -> anyhow::Result<&'a Trial> {
    if let Some(trial) = version.trial.get() {
        return Ok(trial);
    }
    let component = match run
        .client
        .component(&version.entry.sha256.to_string())
        .await
    {
        Ok(component) => component.into(),
        Err(_) => version.entry.source.artifact().await?.component,
    };
    let trial = Trial::inspect(component).await?;
    Ok(version.trial.get_or_init(|| trial))
}

fn text(sharing: &Sharing) -> String {
    match sharing {
        Sharing::Private => "private".into(),
        Sharing::Public => "public".into(),
        Sharing::Shared { with } => format!("[{}]", with.join(", ")),
    }
}
