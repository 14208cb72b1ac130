//! Sends snapshots to members that are far behind: in parts, over a separate channel, so that
//! heartbeats never wait for them.
//!
//! A snapshot is read from disk only after the member has identified itself. So a member that is
//! down for days costs only one request every `BACKOFF`.

use std::io::Cursor;

use aureole_protocol::internal::v1;
use aureole_store::IdleTimer;

use super::message::{SnapshotHeader, decode, encode};
use super::{Peer, PeerError, refused, sized};
use crate::encoding::{self, Stop};
use crate::limits::{SNAPSHOT_PART_BYTES, SNAPSHOT_PATIENCE};
use crate::raft::Vote;
use crate::runtime::apart;
use crate::snapshot::SnapshotError;

// === impl Peer ===

impl Peer {
    /// Sends a snapshot over a channel of its own. Returns the member's vote.
    pub(super) async fn send_snapshot(&self, vote: Vote) -> Result<encoding::Vote, PeerError> {
        let _ = self.hello().await?;
        // Read the current file, which may be newer than the snapshot that openraft knows.
        let file = self.network.snapshots.clone();
        let read = apart(move || file.read_checked()).await;
        let read = read.unwrap_or(Err(SnapshotError::Stopped));
        let snapshot = read.map_err(|source| PeerError::Snapshot {
            target: self.target,
            source,
        })?;
        let data = snapshot.state;
        let header = SnapshotHeader {
            vote: vote.into(),
            meta: snapshot.meta.into(),
            bytes: u64::try_from(data.len()).unwrap_or(u64::MAX),
        };
        let first = v1::SnapshotPart {
            envelope: Some(self.envelope()),
            header: encode(&header).map_err(|source| self.failed(source))?,
            data: Vec::new(),
        };
        let parts = std::iter::once(first).chain(SnapshotChunks::of(data));
        let address = &self.member.address;
        let channels = self.network.channels.separate();
        let mut client = sized(channels.to_member(self.target, address)?);
        let timer = IdleTimer::default();
        let sent = client.install(timer.watch(futures::stream::iter(parts)));
        let answer = timer.run(SNAPSHOT_PATIENCE, sent).await;
        let answer = answer.map_err(|_| PeerError::Silent {
            target: self.target,
            address: address.clone(),
            waited: SNAPSHOT_PATIENCE,
        })?;
        let reply = answer.map_err(|status| refused(self.target, address, &status))?;
        let answer: Result<_, Stop> =
            decode(&reply.into_inner().payload).map_err(|source| self.failed(source))?;
        answer.map_err(|stop| self.stopped(stop))
    }
}

/// The parts of a snapshot's data, copied one at a time.
struct SnapshotChunks {
    data: Cursor<Vec<u8>>,
}

// === impl SnapshotChunks ===

impl SnapshotChunks {
    fn of(data: Vec<u8>) -> Self {
        Self {
            data: Cursor::new(data),
        }
    }
}

impl Iterator for SnapshotChunks {
    type Item = v1::SnapshotPart;

    fn next(&mut self) -> Option<v1::SnapshotPart> {
        let start = usize::try_from(self.data.position()).ok()?;
        let rest = self.data.get_ref().get(start..)?;
        let part = rest.get(..SNAPSHOT_PART_BYTES.min(rest.len()))?.to_vec();
        if part.is_empty() {
            return None;
        }
        let taken = u64::try_from(part.len()).ok()?;
        self.data.set_position(self.data.position() + taken);
        Some(v1::SnapshotPart {
            data: part,
            ..v1::SnapshotPart::default()
        })
    }
}
