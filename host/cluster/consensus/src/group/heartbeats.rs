//! Sends a leader's heartbeats while its Raft waits for a slow disk.
//!
//! openraft's own heartbeats begin in the task that waits for a sync, so the followers would elect another leader, whose
//! disk may be just as slow. Ours are empty appends that name no position. They renew the leader's lease and change no log.

use std::collections::BTreeMap;
use std::sync::Arc;

use openraft::network::{RPCOption, RaftNetworkV2 as _};
use openraft::raft::AppendEntriesRequest;
use openraft::rt::WatchReceiver as _;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::Group;

/// Runs until the member stops. A leader whose disk hangs sends nothing, and so is replaced.
pub(crate) async fn send_heartbeats_during_writes(group: Arc<Group>) {
    let (metrics, heartbeat) = (group.raft.metrics(), group.timeouts.heartbeat);
    let mut sent: BTreeMap<u64, JoinHandle<_>> = BTreeMap::new();
    while metrics.borrow_watched().running_state.is_ok() {
        sleep(heartbeat / 2).await;
        let began = group.writing_since();
        if began.is_none_or(|began| began.elapsed() < heartbeat / 2) || !group.leads() {
            continue;
        }
        let now = metrics.borrow_watched().clone();
        // A member accepts only a few unanswered appends, and Raft's own must find room.
        sent.retain(|_, call| !call.is_finished());
        for (&id, member) in now
            .membership_config
            .nodes()
            .filter(|(id, _)| **id != now.id)
        {
            sent.entry(id).or_insert_with(|| {
                let mut peer = group.network.peer(id, member);
                let append = AppendEntriesRequest {
                    vote: now.vote,
                    prev_log_id: None,
                    entries: Vec::new(),
                    leader_commit: None,
                };
                tokio::spawn(
                    async move { peer.append_entries(append, RPCOption::new(heartbeat)).await },
                )
            });
        }
    }
}
