//! Keeps this process's list of refused certificates current.
//!
//! Every process asks every coordinator, because the one that it works with may be the revoked one. A coordinator has
//! the list in its snapshot and log. Workers, gateways and the administrator keep it in a file.

pub mod service;

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use aureole_channels::Channels;
use aureole_coordinator::Coordinator;
use aureole_ledger::commands::NoteReplaced;
use aureole_ledger::{Denylist, Digest, State};
use aureole_protocol::internal::v1::DenylistRequest;
use aureole_protocol::internal::v1::denylists_client::DenylistsClient;
use aureole_protocol::leader::COORDINATORS_MAX;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::service::WATCH_MAX;
use aureole_authority::{Credentials, FileError, Purpose, Transport, write_public};
use aureole_config::Config;

/// The list's file, in a data folder or in the administrator's.
const FILE: &str = "denylist";

/// How often a coordinator copies its ledger's list, and the pause between two questions to one coordinator.
const PAUSE: Duration = Duration::from_millis(250);

/// The pause after a failure, once the process works.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// How long a starting process waits for the lists of a majority. Then one list is enough, because the other
/// configured addresses may be out of date.
const MAJORITY_PATIENCE: Duration = Duration::from_secs(10);

/// What a coordinator has answered.
#[derive(Debug)]
pub(crate) struct Answer {
    /// The digest of its list.
    known: Vec<u8>,
    coordinators: Vec<String>,
}

/// Asks coordinators for their lists.
#[derive(Clone, Debug)]
pub(crate) struct Asker {
    pub(crate) credentials: Arc<Credentials>,
    channels: Channels,
}

/// Starts to follow the lists. A process without a coordinator makes no other call until it has them.
pub fn start(
    config: &Config,
    transport: &Transport,
    member: Option<Coordinator>,
    stop: &CancellationToken,
) {
    let Some(asker) = Asker::new(transport) else {
        return;
    };
    let (credentials, until) = (Arc::clone(&asker.credentials), stop.clone());
    match member.clone() {
        Some(member) => {
            tokio::spawn(until.run_until_cancelled_owned(follow_ledger(member, credentials)));
        }
        None => {
            credentials.learn(&read_denylist(&config.data_dir));
            credentials.hold_calls(true);
            let kept = keep_file(config.data_dir.clone(), credentials);
            tokio::spawn(until.run_until_cancelled_owned(kept));
        }
    }
    let cluster = &config.cluster;
    let configured = cluster.members.values().chain(&cluster.coordinators);
    let following = asker.follow(configured.cloned().collect(), member);
    tokio::spawn(stop.clone().run_until_cancelled_owned(following));
}

/// Reads the list that a folder keeps. A missing or damaged file gives an empty one, which the coordinators fill.
pub(crate) fn read_denylist(folder: &Path) -> Denylist {
    let file = folder.join(FILE);
    let list = match std::fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Denylist::default(),
        read => read.ok().and_then(|bytes| Denylist::decode(&bytes)),
    };
    list.unwrap_or_else(|| {
        tracing::warn!(file = %file.display(),
            "the list of refused certificates is damaged or unreadable; the coordinators will send it again");
        Denylist::default()
    })
}

/// Adds a list to the one that a folder keeps.
pub(crate) fn store(folder: &Path, list: &Denylist) -> Result<(), FileError> {
    let mut kept = read_denylist(folder);
    match kept.merge(list) {
        true => write_public(&folder.join(FILE), &kept.encode()),
        false => Ok(()),
    }
}

async fn keep_file(folder: PathBuf, credentials: Arc<Credentials>) {
    let mut lists = credentials.denylist();
    loop {
        let (folder, list) = (folder.clone(), lists.borrow_and_update().clone());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || store(&folder, &list)).await {
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "cannot keep the list of refused certificates"
            );
            sleep(WATCH_MAX).await;
        } else if lists.changed().await.is_err() {
            return;
        }
    }
}

/// Copies the ledger's list for the connections. The leader also records which certificates the ones that it sees
/// have replaced.
async fn follow_ledger(member: Coordinator, credentials: Arc<Credentials>) {
    let copy = async {
        loop {
            credentials.follow(&member.read(State::denylist));
            sleep(PAUSE).await;
        }
    };
    let note = async {
        loop {
            sleep(RETRY_PAUSE).await;
            if member.is_leading() && member.permits(Denylist::LEVEL).is_ok() {
                note_replaced(&member, &credentials).await;
            }
        }
    };
    tokio::join!(copy, note);
}

async fn note_replaced(member: &Coordinator, credentials: &Credentials) {
    let own = credentials.identity();
    let seen = credentials.sightings().all().into_iter();
    let seen = seen.map(|it| (it.facts.id, it.replaces));
    for (certificate, replaced) in seen.chain([(own.facts().id, own.certificate().replaces())]) {
        if !replaced.is_empty() && member.read(|state| state.replaced_by(certificate).is_empty()) {
            // The next round repeats a failure.
            let note = NoteReplaced {
                certificate,
                replaced,
            };
            let _noted = member.propose(note).await;
        }
    }
}

// === impl Asker ===

impl Asker {
    /// `None` without TLS.
    pub(crate) fn new(transport: &Transport) -> Option<Self> {
        let dial = Transport::For(Box::new(transport.clone()), Purpose::Denylist);
        Some(Self {
            credentials: Arc::clone(transport.credentials()?),
            channels: Channels::new(Arc::new(dial)),
        })
    }

    /// Learns a coordinator's list, once that differs from the known one. `None` if the coordinator does not answer.
    pub(crate) async fn ask(&self, address: &str, known: Vec<u8>) -> Option<Answer> {
        self.channels.resolve(address).await;
        let mut client = DenylistsClient::new(self.channels.to(address).ok()?);
        let request = DenylistRequest {
            known: known.clone(),
        };
        let reply = timeout(2 * WATCH_MAX, client.watch(request)).await;
        let mut reply = reply.ok()?.ok()?.into_inner();
        reply.coordinators.truncate(COORDINATORS_MAX);
        let known = match reply.list {
            Some(list) => {
                self.credentials.learn(&Denylist::decode(&list)?);
                Digest::of(&list).as_bytes().to_vec()
            }
            None => known,
        };
        let coordinators = reply.coordinators;
        Some(Answer {
            known,
            coordinators,
        })
    }

    /// Keeps one question open at each coordinator, for as long as it is polled.
    async fn follow(self, configured: BTreeSet<String>, member: Option<Coordinator>) {
        let (began, mut is_working) = (Instant::now(), member.is_some());
        let mut answers = BTreeMap::<String, Answer>::new();
        let (mut open, mut asked) = (FuturesUnordered::new(), BTreeSet::new());
        // The members that the newest answer named.
        let mut named = Vec::<String>::new();
        let this = &self;
        loop {
            let members = member.iter().flat_map(|it| it.redirect().coordinators);
            let mut wanted = Vec::from_iter(members);
            // A member that has joined knows better than its configuration.
            if wanted.is_empty() {
                wanted.extend(configured.iter().cloned());
            }
            wanted.extend(named.iter().cloned());
            answers.retain(|address, _| wanted.contains(address));
            for address in wanted.into_iter().filter(|it| asked.insert(it.clone())) {
                let known = answers.get(&address).map(|it| it.known.clone());
                open.push(async move {
                    let answer = this.ask(&address, known.clone().unwrap_or_default()).await;
                    let pause = match &answer {
                        None if is_working => RETRY_PAUSE,
                        // The first answer may let the process begin.
                        Some(_) if known.is_none() => Duration::ZERO,
                        Some(it) if it.known.is_empty() => RETRY_PAUSE,
                        _ => PAUSE,
                    };
                    sleep(pause).await;
                    (address, answer)
                });
            }
            tokio::select! {
                Some((address, answer)) = open.next() => {
                    asked.remove(&address);
                    if let Some(answer) = answer {
                        if !answer.coordinators.is_empty() {
                            named.clone_from(&answer.coordinators);
                        }
                        answers.insert(address, answer);
                    }
                }
                // The members may have changed.
                () = sleep(RETRY_PAUSE) => {}
            }
            let has_majority = 2 * answers.len() > configured.len();
            let has_waited = !answers.is_empty() && began.elapsed() > MAJORITY_PATIENCE;
            if !is_working && (has_majority || has_waited) {
                is_working = true;
                self.credentials.hold_calls(false);
            }
        }
    }
}
