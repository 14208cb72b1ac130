//! Sends heartbeats from a thread of their own, so that a busy runtime does not delay them.
//! Heartbeats renew the leases; a lost lease stops its attempt.
//!
//! They go to the coordinator that the join loop follows, starting right after a Join. If the
//! leader refuses one, or does not answer two in a row, the join loop looks for a new leader.

use std::sync::Arc;
use std::thread::{self, JoinHandle};

use aureole_protocol::internal::v1::workers_client::WorkersClient;
use aureole_protocol::internal::v1::{HeartbeatReply, HeartbeatRequest, WarmCircuits};
use aureole_protocol::leader::Redirect;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use super::join::warm;
use super::route::{Leader, Route};
use super::running::{AttemptKey, Ended, Running};
use crate::Dial;
use crate::Error;
use crate::Provers;
use crate::limits::{HEARTBEAT_TIMEOUT, HEARTBEATS_MISSED_MAX, REDIALS_MAX};
use aureole_channels::Channels;

/// The heartbeat thread.
#[derive(Debug)]
pub(super) struct Heartbeat {
    thread: Option<JoinHandle<()>>,
}

/// The sources of a heartbeat's content, and the route to the leader.
pub(super) struct HeartbeatSender {
    pub(super) worker_id: String,
    pub(super) instance: [u8; 16],
    pub(super) connect: Arc<dyn Dial>,
    pub(super) route: Arc<Route>,
    pub(super) running: Arc<Running>,
    pub(super) provers: Provers,
}

// === impl Heartbeat ===

impl Heartbeat {
    pub(super) fn start(beats: HeartbeatSender, stop: CancellationToken) -> Result<Self, Error> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(Error::Thread)?;
        let thread = thread::Builder::new()
            .name("heartbeat".to_owned())
            .spawn(move || {
                runtime.block_on(async {
                    tokio::select! {
                        biased;
                        () = stop.cancelled() => {}
                        () = beats.beat() => {}
                    }
                });
                // Dropping the runtime would wait for a DNS lookup, which has no time limit.
                runtime.shutdown_background();
            })
            .map_err(Error::Thread)?;
        Ok(Self {
            thread: Some(thread),
        })
    }

    /// Waits for the thread to end, which it does at once when it is stopped.
    pub(super) fn join(&mut self) {
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::warn!("the heartbeat thread panicked");
        }
    }
}

// === impl HeartbeatSender ===

impl HeartbeatSender {
    async fn beat(self) {
        // Create the channels in this runtime, so that their connections are driven here too.
        let channels = Channels::new(Arc::clone(&self.connect));
        loop {
            let leader = self.route.wait().await;
            tokio::select! {
                () = self.beat_at(&leader, &channels) => {}
                () = self.route.left(&leader) => {}
            }
            channels.hang_up(&leader.address);
        }
    }

    /// Sends heartbeats until this leader refuses one or stops answering.
    async fn beat_at(&self, leader: &Leader, channels: &Channels) {
        let (mut missed, mut redials) = (0, 0);
        // Send the warm circuits again: the Join's list may predate the last proof.
        let mut told = None;
        loop {
            let warm = Some(warm(&self.provers));
            let news = (warm != told).then(|| warm.clone()).flatten();
            match self.call(leader, channels, news).await {
                Ok(reply) => {
                    (missed, redials) = (0, 0);
                    told = warm;
                    self.heed(&reply);
                }
                Err(status) if redials < REDIALS_MAX && is_behind_balancer(leader, &status) => {
                    redials += 1;
                    channels.hang_up(&leader.address);
                    continue;
                }
                Err(status) => {
                    tracing::warn!(leader = &*leader.address, %status, "heartbeat failed");
                    let redirect = Redirect::of(&status);
                    // A final refusal: the coordinator is not the leader, or knows another process
                    // with this name.
                    if redirect.is_some() || status.code() == Code::FailedPrecondition {
                        return self.route.doubt(leader, redirect);
                    }
                    missed += 1;
                    if missed >= HEARTBEATS_MISSED_MAX {
                        return self.route.doubt(leader, None);
                    }
                    channels.hang_up(&leader.address);
                }
            }
            sleep(self.running.heartbeat()).await;
        }
    }

    async fn call(
        &self,
        leader: &Leader,
        channels: &Channels,
        warm: Option<WarmCircuits>,
    ) -> Result<HeartbeatReply, Status> {
        let running = self.running.keys().into_iter();
        let request = HeartbeatRequest {
            worker_id: self.worker_id.clone(),
            running: running.map(AttemptKey::to_proto).collect(),
            instance: self.instance.to_vec(),
            warm,
        };
        let mut client = channels
            .to(&leader.address)
            .map(WorkersClient::new)
            .map_err(|error| Status::unavailable(error.to_string()))?;
        let began = Instant::now();
        let reply = timeout(HEARTBEAT_TIMEOUT, client.heartbeat(request)).await;
        self.route.round_trip.send_replace(Some(began.elapsed()));
        let reply = reply.map_err(|_| Status::deadline_exceeded("no answer in time"))?;
        Ok(reply?.into_inner())
    }

    fn heed(&self, reply: &HeartbeatReply) {
        self.route.search.learn(&reply.coordinators);
        self.route.set_aside.send_replace(reply.set_aside.clone());
        for lost in reply.lost.iter().filter_map(AttemptKey::parse) {
            self.running.end(&lost, Ended::Lost);
        }
    }
}

/// Returns whether a follower answered at an address that is no member's own. The Join stream has another connection,
/// which may still lead to the leader.
fn is_behind_balancer(leader: &Leader, status: &Status) -> bool {
    Redirect::of(status).is_some_and(|redirect| {
        redirect
            .coordinators
            .iter()
            .all(|it| **it != *leader.address)
    })
}

#[cfg(test)]
mod tests {
    //! Tests that stopping does not wait for a DNS look-up.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::sync::mpsc;
    use std::time::Duration;

    use aureole_store::Depot;
    use parking_lot::Mutex;
    use tokio::task::spawn_blocking;
    use tonic::transport::Channel;

    use super::*;
    use crate::ChildCommand;
    use crate::DialError;
    use crate::ProversConfig;

    #[test]
    fn the_thread_ends_while_a_name_is_still_being_resolved() {
        let (begun, resolving) = mpsc::channel();
        let (resolved, answer) = mpsc::channel::<()>();
        let answer = Arc::new(Mutex::new(answer));
        // Block on a blocking thread, as a channel's DNS lookup does.
        let connect = move |address: &str| -> Result<Channel, DialError> {
            let (begun, answer) = (begun.clone(), Arc::clone(&answer));
            spawn_blocking(move || {
                let _ = begun.send(());
                let _ = answer.lock().recv();
            });
            Err(DialError {
                address: address.to_owned(),
                reason: "its name is being resolved".to_owned(),
            })
        };
        let folder = tempfile::tempdir().unwrap();
        let depot = Depot::open(&folder.path().join("depot")).unwrap();
        let children = ChildCommand::current().unwrap();
        let children = ProversConfig::new(children, folder.path().to_owned(), 1);
        let route = Arc::new(Route::new(Vec::new()));
        route.follow("nowhere:1");
        let beats = HeartbeatSender {
            worker_id: "w1".to_owned(),
            instance: [0; 16],
            connect: Arc::new(connect),
            route,
            running: Arc::new(Running::new()),
            provers: Provers::new(children, depot.into()),
        };
        let stop = CancellationToken::new();
        let mut heartbeat = Heartbeat::start(beats, stop.clone()).unwrap();
        resolving.recv().unwrap();
        stop.cancel();
        let (ended, end) = mpsc::channel();
        thread::spawn(move || {
            heartbeat.join();
            ended.send(()).unwrap();
        });
        end.recv_timeout(Duration::from_secs(20)).unwrap();
        drop(resolved);
    }
}
