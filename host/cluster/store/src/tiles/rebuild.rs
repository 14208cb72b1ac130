//! Rebuilds the tiles from the leaves, on a member that has no others to copy them from.
//!
//! The hashes of a log can be calculated from its leaves, and the ledger has the expected root. So
//! lost or damaged hashes are rebuilt from the entry bundles on disk and the leaves that wait to be
//! written. A lost bundle itself must be restored from a backup or from another copy of the log.

use aureole_receipts::limits::TILE_WIDTH;
use aureole_receipts::{Leaf, TileBytes, Tree, Writer, decode_bundle};

use super::{TileLog, TileLogError};

// === impl TileLog ===

impl TileLog {
    /// Makes every tile anew from the leaves that are here. Nothing is written unless they are, from
    /// the first to the last, the leaves of the facts.
    ///
    /// # Errors
    /// [`TileLogError::Behind`] if leaves are missing, [`TileLogError::Bundle`],
    /// [`TileLogError::Leaf`] and [`TileLogError::Root`] if some have rotted, and
    /// [`TileLogError::Io`].
    pub fn rebuild(&self, tree: &Tree) -> Result<(), TileLogError> {
        let mut edge = self.edge.lock();
        // What was settled since the facts were read counts as well.
        let target = match edge.tree().size() > tree.size() {
            true => edge.tree().clone(),
            false => tree.clone(),
        };
        self.walk(&target, |_| Ok(()))?;
        // The same once more, now that it is known to be right.
        let writer = self.walk(&target, |tiles| self.keep(tiles))?;
        self.commit(&edge, &writer)?;
        self.waiting.lock().reach(writer.tree().size());
        self.advance(&mut edge, writer);
        Ok(())
    }

    /// Hashes the leaves that are here up to those of a tree, and hands out what they fill.
    fn walk(
        &self,
        target: &Tree,
        keep: impl Fn(&[TileBytes]) -> Result<(), TileLogError>,
    ) -> Result<Writer, TileLogError> {
        let mut writer = Writer::new();
        let needed = target.size();
        let take = |writer: &mut Writer, leaf: &Leaf| keep(&writer.append(leaf)?.completed);
        let width = u64::from(TILE_WIDTH);
        while let Some((bundle, bytes)) = self.folder.widest(writer.tree().size() / width)? {
            let index = bundle.index();
            let source = |source| TileLogError::Bundle { index, source };
            for entry in decode_bundle(&bytes).map_err(source)? {
                let index = writer.tree().size();
                if index == needed {
                    break;
                }
                let source = |source| TileLogError::Leaf { index, source };
                take(&mut writer, &Leaf::decode(entry).map_err(source)?)?;
            }
            let size = writer.tree().size();
            if size == needed || !size.is_multiple_of(width) {
                break;
            }
        }
        let have = writer.tree().size();
        for leaf in self.waiting.lock().behind_of(have) {
            if writer.tree().size() < needed {
                take(&mut writer, &leaf)?;
            }
        }
        if writer.tree().size() < needed {
            return Err(TileLogError::Behind { have, needed });
        }
        if writer.tree() != target {
            return Err(TileLogError::Root {
                size: needed,
                found: writer.tree().root(),
                expected: target.root(),
            });
        }
        Ok(writer)
    }
}
