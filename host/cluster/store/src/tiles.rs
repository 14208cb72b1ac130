//! The log of proofs on this disk: tiles, leaves and signed checkpoints.
//!
//! ```text
//! apply ── append ──▸ waiting (memory) ── settle ──▸ full tiles, partial tiles, then the frontier
//! another member ── Backfill ▸ full tiles, checked against the facts' root, then the frontier
//! its own leaves ── rebuild ──▸ every tile anew, where there is no other member
//! ```
//!
//! The `frontier` file defines the log's size. It is replaced last, so after a crash the log has
//! either its old or its new size. Tiles beyond it are leftovers and are written again. Leaves that
//! are only waiting when the process dies are appended again when the node replays its log, which
//! it purges only after [`TileLog::settle`].

mod error;
mod folder;
mod rebuild;
mod waiting;

use std::collections::BTreeMap;
use std::path::PathBuf;

use aureole_receipts::limits::TILE_WIDTH;
use aureole_receipts::{
    Hash, Head, Leaf, Tile, TileBytes, TileReader, Tree, Writer, decode_bundle,
};
use parking_lot::Mutex;
use tokio::sync::Notify;

pub use self::error::TileLogError;
pub use self::folder::TileFolder;
use self::waiting::PendingLeaves;
use crate::limits::CHECKPOINTS_KEPT;

/// The file that says how much of the tiles counts.
const FRONTIER: &str = "frontier";

/// The newest checkpoint.
const CHECKPOINT: &str = "checkpoint";

/// The log as this member has it.
#[derive(Debug)]
pub struct TileLog {
    folder: TileFolder,
    /// Leaves that were applied and are not on disk. Never held while the disk works.
    waiting: Mutex<PendingLeaves>,
    /// Notified when many leaves wait. It stores one permit, so a busy task does not miss it.
    many: Notify,
    /// The right edge of what is on disk. Held while the disk works.
    edge: Mutex<Writer>,
    /// A copy of `edge` for async callers, which must not wait for a disk that hangs.
    stored: Mutex<Writer>,
    /// Held while a checkpoint is made: one after another.
    signing: Mutex<()>,
    /// Notified when damage is suspected. It stores one permit.
    doubt: Notify,
    /// Problems, by the task that found them.
    troubles: Mutex<BTreeMap<Upkeep, String>>,
}

/// The background tasks of a log that can find problems.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Upkeep {
    /// Leaves are brought to the disk, and missing ones are fetched.
    Filling,
    /// Everything is read.
    Audit,
}

/// A log on its way to become as long as the facts say, from what other members send.
#[derive(Debug)]
pub struct Backfill<'l> {
    log: &'l TileLog,
    /// How many leaves it continues, which it has not checked.
    start: u64,
    writer: Writer,
}

// === impl TileLog ===

impl TileLog {
    /// Opens the log of a folder. One whose tiles are not what was written starts from nothing: the
    /// other members have it. One whose tiles the disk does not give may be as good as ever.
    ///
    /// # Errors
    /// [`TileLogError`] if the folder cannot be used or the disk refuses to read it.
    pub fn open(folder: impl Into<PathBuf>) -> Result<Self, TileLogError> {
        let folder = TileFolder::new(folder);
        folder.prepare()?;
        let edge = match resume(&folder) {
            Ok(writer) => writer,
            Err(error) if error.is_io() => return Err(error),
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    "the tiles of the log of proofs are damaged; rebuilding them"
                );
                Writer::new()
            }
        };
        Ok(Self {
            folder,
            waiting: Mutex::new(PendingLeaves::behind(edge.tree().size())),
            many: Notify::new(),
            stored: Mutex::new(edge.clone()),
            edge: Mutex::new(edge),
            signing: Mutex::default(),
            doubt: Notify::new(),
            troubles: Mutex::default(),
        })
    }

    /// Asks for an audit before it is time: something was met that should not be.
    pub fn suspect(&self) {
        self.doubt.notify_one();
    }

    /// Waits until damage is suspected.
    ///
    /// # Cancel safety
    /// Cancel safe.
    pub async fn suspected(&self) {
        self.doubt.notified().await;
    }

    /// Notes what is wrong, or that nothing is. Says whether that is news.
    pub fn report(&self, by: Upkeep, trouble: Option<String>) -> bool {
        let mut troubles = self.troubles.lock();
        match trouble {
            Some(trouble) => troubles.insert(by, trouble.clone()) != Some(trouble),
            None => troubles.remove(&by).is_some(),
        }
    }

    /// Returns what is wrong with the log on this disk, for people; `None` while all is well.
    pub fn trouble(&self) -> Option<String> {
        let troubles = self.troubles.lock();
        let all: Vec<&str> = troubles.values().map(String::as_str).collect();
        (!all.is_empty()).then(|| all.join("; "))
    }

    /// Replaces the edge, after its files were written.
    fn advance(&self, edge: &mut Writer, writer: Writer) {
        *self.stored.lock() = writer.clone();
        *edge = writer;
    }

    /// Takes a leaf that was just applied. It is in memory until [`Self::settle`].
    pub fn append(&self, index: u64, leaf: Leaf) {
        if self.waiting.lock().push(index, leaf) {
            self.many.notify_one();
        }
    }

    /// Waits until so many leaves wait that they should be settled before it is time.
    ///
    /// # Cancel safety
    /// Cancel safe.
    pub async fn many_waiting(&self) {
        self.many.notified().await;
    }

    /// Returns how many leaves wait for the disk.
    pub fn waiting_count(&self) -> usize {
        self.waiting.lock().count()
    }

    /// Returns how many leaves are on disk.
    pub fn size(&self) -> u64 {
        self.stored.lock().tree().size()
    }

    /// Returns size and root of what is on disk.
    pub fn head(&self) -> Head {
        self.stored.lock().tree().head()
    }

    /// Returns the root over the leaves that are on disk.
    pub fn root(&self) -> Hash {
        self.stored.lock().tree().root()
    }

    /// Writes the leaves that wait. They are on disk when it returns, with the number of leaves there.
    ///
    /// # Errors
    /// [`TileLogError::Behind`] if leaves before some of them are missing: those go on waiting, the
    /// others are on disk. [`TileLogError::Io`], and then nothing counts that did not before.
    pub fn settle(&self) -> Result<u64, TileLogError> {
        let mut edge = self.edge.lock();
        let before = edge.tree().size();
        let leaves = self.waiting.lock().take(before);
        if !leaves.is_empty() {
            let mut writer = edge.clone();
            let extended = self.extend(&mut writer, &leaves);
            if let Err(error) = extended.and_then(|()| self.commit(&edge, &writer)) {
                self.waiting.lock().put_back(before, leaves);
                return Err(error);
            }
            self.advance(&mut edge, writer);
        }
        let have = edge.tree().size();
        match self.waiting.lock().first() {
            Some(needed) if needed > have => Err(TileLogError::Behind { have, needed }),
            _ => Ok(have),
        }
    }

    /// Appends leaves, and writes the tiles that they fill.
    fn extend(&self, writer: &mut Writer, leaves: &[Leaf]) -> Result<(), TileLogError> {
        for leaf in leaves {
            self.keep(&writer.append(leaf)?.completed)?;
        }
        Ok(())
    }

    fn keep(&self, tiles: &[TileBytes]) -> Result<(), TileLogError> {
        for TileBytes { tile, bytes } in tiles {
            self.folder.write(&tile.to_string(), bytes)?;
        }
        Ok(())
    }

    /// Makes a writer's log the one that counts, in place of the one before.
    fn commit(&self, before: &Writer, writer: &Writer) -> Result<(), TileLogError> {
        let partials = writer.partials();
        self.keep(&partials)?;
        let frontier =
            serde_json::to_vec(writer.tree()).map_err(|error| TileLogError::Damaged {
                path: self.folder.at(FRONTIER),
                reason: error.to_string(),
            })?;
        self.folder.write(FRONTIER, &frontier)?;
        for TileBytes { tile, .. } in &partials {
            self.folder.tidy(tile);
        }
        let size = writer.tree().size();
        let filled = before
            .partials()
            .into_iter()
            .map(|partial| partial.tile.full());
        for tile in filled.filter(|tile| tile.is_within(size)) {
            self.folder.tidy(&tile);
        }
        Ok(())
    }

    /// Reads a leaf.
    ///
    /// # Errors
    /// [`TileLogError::Behind`] if this disk does not have it, and what reading meets.
    pub fn leaf(&self, index: u64) -> Result<Leaf, TileLogError> {
        let have = self.size();
        let needed = index.saturating_add(1);
        let behind = TileLogError::Behind { have, needed };
        let width = u64::from(TILE_WIDTH);
        let place = u16::try_from(index % width).ok();
        let bundle = place.and_then(|place| Tile::entries(index / width, place + 1).ok());
        let Some(bundle) = bundle.filter(|bundle| bundle.is_within(have)) else {
            return Err(behind);
        };
        let bytes = self.read(&bundle)?.ok_or(behind)?;
        let source = |source| TileLogError::Bundle {
            index: bundle.index(),
            source,
        };
        let entries = decode_bundle(&bytes).map_err(source)?;
        let entry = entries.last().copied().unwrap_or_default();
        Leaf::decode(entry).map_err(|source| TileLogError::Leaf { index, source })
    }

    /// Starts to take leaves from other members. One at a time: what two write would be the same.
    pub fn backfill(&self) -> Backfill<'_> {
        let writer = self.stored.lock().clone();
        Backfill {
            log: self,
            start: writer.tree().size(),
            writer,
        }
    }

    /// Forgets what is on disk, because it is of another log than the facts: it is filled anew.
    ///
    /// # Errors
    /// [`TileLogError::Io`].
    pub fn reset(&self) -> Result<(), TileLogError> {
        let mut edge = self.edge.lock();
        let empty = Writer::new();
        self.commit(&edge, &empty)?;
        self.advance(&mut edge, empty);
        self.waiting.lock().reach(0);
        Ok(())
    }

    /// Returns the folder, to be read.
    pub fn folder(&self) -> &TileFolder {
        &self.folder
    }

    /// Reads the newest checkpoint that was signed.
    ///
    /// # Errors
    /// [`TileLogError`] if the file cannot be read.
    pub fn checkpoint(&self) -> Result<Option<String>, TileLogError> {
        self.folder.checkpoint()
    }

    /// Makes a checkpoint of a size, one at a time: `sign` gets the newest one and says the next.
    /// It is on disk when this returns.
    ///
    /// # Errors
    /// What `sign` says, and [`TileLogError`] if a file cannot be read or written.
    pub fn sign<E: From<TileLogError>>(
        &self,
        size: u64,
        sign: impl FnOnce(Option<String>) -> Result<Option<String>, E>,
    ) -> Result<Option<String>, E> {
        let _one = self.signing.lock();
        let Some(note) = sign(self.checkpoint()?)? else {
            return Ok(None);
        };
        // The collection first: the newest is never one that it lacks.
        self.folder
            .write(&format!("checkpoints/{size:020}"), note.as_bytes())?;
        self.folder.write(CHECKPOINT, note.as_bytes())?;
        let names = self.folder.names("checkpoints")?;
        let surplus = names.len().saturating_sub(CHECKPOINTS_KEPT);
        for name in names.iter().take(surplus) {
            // What stays is removed another time.
            let _ = std::fs::remove_file(self.folder.at(&format!("checkpoints/{name}")));
        }
        Ok(Some(note))
    }
}

/// Only what counts is read.
impl TileReader for TileLog {
    type Error = TileLogError;

    fn read(&self, tile: &Tile) -> Result<Option<Vec<u8>>, TileLogError> {
        // Held during the read, because a commit replaces the file of a partial tile with a wider one.
        let edge = self.edge.lock();
        if !tile.is_within(edge.tree().size()) {
            return Ok(None);
        }
        self.folder.read(tile)
    }
}

/// Continues the log of a folder; an empty folder has an empty one.
fn resume(folder: &TileFolder) -> Result<Writer, TileLogError> {
    let Some(frontier) = folder.file(FRONTIER)? else {
        return Ok(Writer::new());
    };
    let damaged = |reason: String| TileLogError::Damaged {
        path: folder.at(FRONTIER),
        reason,
    };
    let tree: Tree =
        serde_json::from_slice(&frontier).map_err(|error| damaged(error.to_string()))?;
    let other = || damaged(format!("the tiles do not match its {} leaves", tree.size()));
    Writer::resume(folder, &tree)?.ok_or_else(other)
}

// === impl Backfill ===

impl Backfill<'_> {
    /// Returns how many leaves there are so far.
    pub fn size(&self) -> u64 {
        self.writer.tree().size()
    }

    /// Returns the bundle that has the next leaf, as wide as a log of a size has it; `None` at the end.
    pub fn next(&self, size: u64) -> Option<Tile> {
        let width = u64::from(TILE_WIDTH);
        let index = self.size() / width;
        let left = size.checked_sub(index.checked_mul(width)?)?.min(width);
        if self.size() >= size {
            return None;
        }
        Tile::entries(index, u16::try_from(left).ok()?).ok()
    }

    /// Takes what was sent of the bundle that was asked for. Nothing of it counts yet.
    ///
    /// # Errors
    /// [`TileLogError`]: it is no bundle of so many leaves, or a file cannot be written.
    pub fn push(&mut self, bundle: &Tile, bytes: &[u8]) -> Result<(), TileLogError> {
        let index = bundle.index();
        let source = |source| TileLogError::Bundle { index, source };
        let entries = decode_bundle(bytes).map_err(source)?;
        if entries.len() != usize::from(bundle.width()) {
            return Err(TileLogError::Count {
                index,
                found: entries.len() as u64,
                expected: u64::from(bundle.width()),
            });
        }
        let start = index.saturating_mul(u64::from(TILE_WIDTH));
        for (index, entry) in (start..).zip(entries) {
            if index == self.size() {
                let leaf =
                    Leaf::decode(entry).map_err(|source| TileLogError::Leaf { index, source })?;
                let appended = self.writer.append(&leaf)?;
                self.log.keep(&appended.completed)?;
            }
        }
        Ok(())
    }

    /// Makes what was taken count, if it is the log of the facts.
    ///
    /// # Errors
    /// [`TileLogError::Root`] if it is not, and [`TileLogError::Behind`] if what it continues was
    /// forgotten meanwhile: nothing has changed then. [`TileLogError::Io`].
    pub fn finish(self, tree: &Tree) -> Result<(), TileLogError> {
        let found = self.writer.tree();
        if found != tree {
            return Err(TileLogError::Root {
                size: found.size(),
                found: found.root(),
                expected: tree.root(),
            });
        }
        let mut edge = self.log.edge.lock();
        let have = edge.tree().size();
        if have < self.start {
            let needed = self.start;
            return Err(TileLogError::Behind { have, needed });
        }
        if have < found.size() {
            self.log.commit(&edge, &self.writer)?;
            self.log.waiting.lock().reach(self.writer.tree().size());
            self.log.advance(&mut edge, self.writer);
        }
        Ok(())
    }
}
