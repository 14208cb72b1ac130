//! The first-party plugins. They are part of the program, and a new node of `aureole dev` has them without
//! an upload.
//!
//! `aureole dev` writes a marker file into the data folder of a new node. The process that starts
//! there uploads the plugins as the administrator, shares them with all tenants, then removes the
//! marker. A process that was stopped halfway finds the marker again. Existing nodes never get a
//! marker, so a retired plugin stays retired.
//!
//! The applications and the plugins for Ethereum are registered only when a request names them or lists
//! all plugins. That may be many starts later, so each has its own marker.
//!
//! The node serves requests meanwhile: see [`Pending`].

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use aureole_api::{Problem, codes, rest};
use aureole_gateway::Platform;
use aureole_ledger::Digest;
use aureole_relay::{Component, Pending};
use aureole_verbs::{Caller, Condition, GetPlugin, PutPlugin, SharePlugin};
use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::{self, BoxFuture, Shared};
use tokio_util::sync::CancellationToken;

use crate::node::StartError;
use aureole_config::{Config, Founding, NodeRole};

/// Written by `cargo xtask release`.
const COMPONENTS: [(&str, &[u8]); 3] = [
    (
        "merkle",
        include_bytes!(concat!(env!("MODULES"), "/merkle.wasm")),
    ),
    (
        "preimage",
        include_bytes!(concat!(env!("MODULES"), "/preimage.wasm")),
    ),
    (
        "range",
        include_bytes!(concat!(env!("MODULES"), "/range.wasm")),
    ),
];

const MEMBER: (&str, &[u8]) = (
    "member",
    include_bytes!(concat!(env!("MODULES"), "/member.wasm")),
);

const LIABILITIES: (&str, &[u8]) = (
    "liabilities",
    include_bytes!(concat!(env!("MODULES"), "/liabilities.wasm")),
);

/// The plugins that are registered on demand, so that they do not slow a node's start.
const ON_DEMAND: &[(&str, &[u8])] = match aureole_worker_engine::USES_CEREMONY {
    true => &[
        (
            "lean-imt",
            include_bytes!(concat!(env!("MODULES"), "/lean-imt.wasm")),
        ),
        (
            "preimage-evm",
            include_bytes!(concat!(env!("MODULES"), "/preimage-evm.wasm")),
        ),
        LIABILITIES,
        MEMBER,
        (
            "member-evm",
            include_bytes!(concat!(env!("MODULES"), "/member-evm.wasm")),
        ),
    ],
    false => &[LIABILITIES, MEMBER],
};

/// The versions that existing groups need. Programs and pages prove with them, and no node registers them.
const EARLIER: &[(&str, &[u8])] = &[
    (
        "member@0.1.5",
        include_bytes!("../../../../plugins/earlier/member-0.1.5.wasm"),
    ),
    (
        "member-evm@0.1.5",
        include_bytes!("../../../../plugins/earlier/member-evm-0.1.5.wasm"),
    ),
];

/// The marker file, in the data folder.
const MARKER: &str = "first-party-plugins";

/// How long one request waits for an inspection before it is repeated.
const INSPECTION_WAIT: Duration = Duration::from_secs(30);

/// Sets or clears the marker that makes a new node register the first-party plugins at its start. A
/// node that has started before is never marked.
///
/// # Errors
/// [`StartError::File`] when the data folder cannot be written.
pub fn mark_for_first_party(config: &Config, wanted: bool) -> Result<(), StartError> {
    let marker = config.data_dir.join(MARKER);
    let is_new = config.is(NodeRole::Coordinator)
        && config.cluster.founding != Founding::Join
        && !config.raft_dir().exists();
    let own = ON_DEMAND
        .iter()
        .map(|(name, _)| marker.with_extension(name));
    own.chain([marker.clone()]).try_for_each(|path| {
        let done = match wanted {
            true if is_new => std::fs::create_dir_all(&config.data_dir)
                .and_then(|()| std::fs::write(&path, "to be registered\n")),
            true => Ok(()),
            false => remove(&path),
        };
        done.map_err(|source| StartError::File { path, source })
    })
}

/// Completes when a marked node has registered all but its plugins on demand, or stops.
pub(crate) type Registration = Shared<BoxFuture<'static, ()>>;

/// Starts to register the plugins of a marked node, as the gateway's bootstrap administrator.
pub(crate) fn register(
    config: &Config,
    administrator: Option<(Arc<dyn Platform>, Caller)>,
    pending: Pending,
    stop: &CancellationToken,
) -> Registration {
    let marker = config.data_dir.join(MARKER);
    let Some((platform, administrator)) = administrator else {
        return future::ready(()).boxed().shared();
    };
    if marker.exists() {
        tracing::info!("registering the first-party plugins, once for this node");
        pending.fill(COMPONENTS.into_iter());
    }
    let on_demand = ON_DEMAND.iter().copied();
    pending.add_on_demand(on_demand.filter(|(name, _)| marker.with_extension(name).exists()));
    let all = register_all(platform, administrator, marker, pending.clone());
    tokio::spawn(stop.clone().run_until_cancelled_owned(all));
    let settled = stop.clone().run_until_cancelled_owned(pending.settled());
    settled.map(drop).boxed().shared()
}

async fn register_all(
    platform: Arc<dyn Platform>,
    administrator: Caller,
    marker: PathBuf,
    pending: Pending,
) {
    while let Some((name, component)) = pending.next_due().await {
        match register_one(platform.as_ref(), &administrator, component).await {
            Ok(()) => tracing::info!(plugin = name, "a first-party plugin is ready"),
            Err(problem) => tracing::warn!(
                plugin = name, %problem,
                "the node runs without a first-party plugin; `aureole plugin upload` can add it later"
            ),
        }
        // Before requests go on: a plugin that is retired next must stay retired.
        let done = match ON_DEMAND.iter().any(|(known, _)| *known == name) {
            true => Some(marker.with_extension(name)),
            false => (pending.count_at_start() == 1).then(|| marker.clone()),
        };
        if let Some(marker) = done
            && let Err(error) = remove(&marker)
        {
            tracing::warn!(path = %marker.display(), %error,
                "this file cannot be removed: the next start registers the first-party plugins again");
        }
        pending.finish(name);
    }
}

/// The component of the first-party plugin with this name, if this build has it.
#[must_use]
pub fn first_party_component(name: &str) -> Option<&'static [u8]> {
    let found = all().into_iter().find(|(known, _)| *known == name);
    found.map(|(_, component)| component)
}

/// The name and the component of each first-party plugin of this build.
pub(crate) fn all() -> Vec<Component> {
    let earlier = &EARLIER[..1 + usize::from(aureole_worker_engine::USES_CEREMONY)];
    [&COMPONENTS, ON_DEMAND, earlier].concat()
}

/// Uploads a component, waits for its inspection, and shares it with all tenants.
pub(crate) async fn register_one(
    platform: &dyn Platform,
    administrator: &Caller,
    component: &'static [u8],
) -> Result<(), Problem> {
    let digest = rest::PluginRef::Digest(*Digest::of(component).as_bytes());
    let verb = PutPlugin {
        component: Bytes::from_static(component),
        signature: None,
    };
    let (mut plugin, _) =
        retry_until_leader(|| platform.perform(administrator, verb.clone())).await?;
    while plugin.state == rest::PluginState::Inspecting {
        let verb = GetPlugin {
            plugin: digest.clone(),
            wait: INSPECTION_WAIT,
        };
        plugin = retry_until_leader(|| platform.perform(administrator, verb.clone())).await?;
    }
    if let Some(problem) = plugin.problem {
        return Err(problem);
    }
    let verb = SharePlugin {
        plugin: digest,
        sharing: rest::Sharing::Public,
        only_if: Condition::default(),
    };
    let share = || platform.perform(administrator, verb.clone());
    retry_until_leader(share).await.map(drop)
}

/// Retries until the cluster has a leader and its level: the members of a new cluster may still be
/// starting. Each try already waits several seconds.
async fn retry_until_leader<T, F>(ask: impl Fn() -> F) -> Result<T, Problem>
where
    F: Future<Output = Result<T, Problem>>,
{
    loop {
        match ask().await {
            Err(problem)
                if [
                    codes::node::NO_LEADER,
                    codes::node::SLOW,
                    codes::node::UPGRADING,
                ]
                .into_iter()
                .any(|code| problem.is(code)) => {}
            answer => return answer,
        }
    }
}

fn remove(marker: &Path) -> io::Result<()> {
    match std::fs::remove_file(marker) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
