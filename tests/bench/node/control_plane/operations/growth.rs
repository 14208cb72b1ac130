//! Fills a stopped node's ledger with tenants, each with an API key, a ready plugin and a published verifying key.
//!
//! Inspecting ten thousand real components would take an hour, so the commands are proposed directly.

use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use aureole_coordinator::{Config, Coordinator, NoDialer, SystemClock};
use aureole_ledger::commands::{
    CreateKey, ForgetTasks, PublishVerifyingKey, PutTenant, RegisterPlugin,
};
use aureole_ledger::{
    CircuitFacts, CircuitId, Command, Completion, Digest, KeyId, KeyRecord, PluginFacts, Role,
    State, TenantId, WorkerId,
};
use aureole_store::Depot;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::Value;

use crate::group::{NullVerifier, commit, complete, fresh, leader, lease};

/// Tenants that are added at once, so that their commands share the log's syncs.
const AT_ONCE: usize = 128;

/// The real plugin that the others are modelled on.
struct Model {
    plugin: PluginFacts,
    circuit: CircuitFacts,
    description: Value,
}

/// Adds so many tenants, and returns the ledger's state.
pub(super) async fn grow(data: &Path, circuit: CircuitId, tenants: u64) -> anyhow::Result<State> {
    let mut config = Config::new(1, data.join("raft"));
    config.consensus.receipts_dir = data.join("receipts");
    let depot = Depot::open(&data.join("depot"))?;
    let member = Coordinator::start(
        config,
        depot.clone().into(),
        Arc::new(NullVerifier),
        Arc::new(NullVerifier),
        Arc::new(SystemClock::default()),
        Arc::new(NoDialer),
    );
    let member = leader(&[member.await?]).await?;
    let found = member.read(|state| {
        let (record, facts) = state.ready_circuit(&circuit)?;
        Some((state.plugin(&record.plugin)?.facts.clone()?, *facts))
    });
    let (plugin, circuit) = found.context("the node has lost its circuit")?;
    let description = serde_json::from_slice(&depot.get(&plugin.description, 1 << 20).await?)?;
    let model = Model {
        plugin,
        circuit,
        description,
    };
    let added = stream::iter(0..tenants).map(|number| add(&member, &depot, &model, number));
    added.buffer_unordered(AT_ONCE).try_collect::<()>().await?;
    let state = member.read(State::clone);
    member.shutdown().await;
    Ok(state)
}

async fn add(
    member: &Coordinator,
    depot: &Depot,
    model: &Model,
    number: u64,
) -> anyhow::Result<()> {
    let tenant = TenantId::new(format!("t{number}"))?;
    let name = format!("plugin-{number}");
    let now = member.now();
    let mut description = model.description.clone();
    description["name"] = name.as_str().into();
    // The description stands in for the component too, so that every blob of the ledger exists.
    let component = depot.put(serde_json::to_vec(&description)?).await?;
    let params = model
        .plugin
        .default_params
        .context("the model has no default parameters")?;
    let task = fresh()?;
    let worker = WorkerId::new("inspector")?;
    let key = KeyRecord {
        id: KeyId::from_bytes(number.to_be_bytes()),
        secret: Digest::of(task.as_bytes()),
        tenant: tenant.clone(),
        role: Role::Author,
        label: name.clone(),
        created_at: now,
        expires_at: None,
        revoked_at: None,
    };
    let inspected = Completion::PluginInspected {
        name: name.clone(),
        version: "1.0.0".to_owned(),
        description: component,
        default_params: Some(params),
        default_circuit: Some(CircuitFacts {
            key_digest: component,
            ..model.circuit
        }),
    };
    let commands: [Command; 7] = [
        PutTenant {
            tenant: tenant.clone(),
            weight: None,
            quotas: None,
            suspended: None,
            actor: "bench".to_owned(),
            now,
        }
        .into(),
        CreateKey {
            key,
            actor: "bench".to_owned(),
        }
        .into(),
        RegisterPlugin {
            component,
            bytes: 1,
            task,
            now,
            tenant: tenant.clone(),
        }
        .into(),
        lease(task, worker.clone()),
        complete(task, worker, inspected),
        ForgetTasks {
            tasks: vec![task],
            now,
        }
        .into(),
        PublishVerifyingKey {
            name,
            circuit: CircuitId::of(&component, &params),
            tenant,
            now,
        }
        .into(),
    ];
    for command in commands {
        commit(member, command).await?;
    }
    Ok(())
}
