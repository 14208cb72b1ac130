//! Computes roots, inclusion proofs and consistency proofs from a log's tiles.
//!
//! The tiles are not trusted. A proof from wrong tiles does not verify against the checkpoint, so
//! verify a proof before serving it.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::error::Error;

use thiserror::Error;

use crate::limits::{HASH_BYTES, TILE_HEIGHT, TILES_KEPT};
use crate::range::{self, Range, Subtree};
use crate::{BundleError, Hash, ProofError, Tile, decode_bundle};

/// Where tiles and entry bundles are kept: files, a database, a server of static files.
///
/// An implementation returns the bytes stored under a name, or `None` for an unknown name. It must
/// limit what it reads: a tile has at most 8,192 bytes, a bundle of leaves at most 49,920.
pub trait TileReader {
    /// The error of a failed read.
    type Error: Error + 'static;

    /// Reads a tile or bundle.
    ///
    /// # Errors
    /// The storage failed. A missing tile is not an error.
    fn read(&self, tile: &Tile) -> Result<Option<Vec<u8>>, Self::Error>;
}

/// Why a log cannot be read.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum LogError<E: Error + 'static> {
    /// The storage failed.
    #[error("could not read {tile}")]
    Read {
        /// The requested tile.
        tile: Tile,
        /// The storage's error.
        #[source]
        source: E,
    },
    /// A required tile is missing.
    #[error("{tile} is missing")]
    Missing {
        /// The requested tile.
        tile: Tile,
    },
    /// A tile has another number of hashes than its name says.
    #[error("{tile} has {bytes} bytes, expected {expected}")]
    Malformed {
        /// The tile.
        tile: Tile,
        /// How many bytes it has.
        bytes: u64,
        /// How many it must have.
        expected: u64,
    },
    /// An entry bundle is malformed.
    #[error("{tile} is not a valid entry bundle")]
    Bundle {
        /// The bundle.
        tile: Tile,
        /// Why.
        #[source]
        source: BundleError,
    },
    /// The log is too short for what was asked.
    #[error("the log is too short")]
    Beyond(#[source] ProofError),
}

/// A log of a given size, read from its tiles.
///
/// It keeps a bounded number of tiles that it has read, so making several proofs with one `Log` reads
/// each tile once.
#[derive(Debug)]
pub struct Log<'r, R> {
    reader: &'r R,
    size: u64,
    /// Each cached tile's hashes, followed by the levels of perfect subtrees above them.
    kept: BTreeMap<Tile, Vec<Vec<Hash>>>,
}

// === impl Log ===

impl<'r, R: TileReader> Log<'r, R> {
    /// Creates a view of the first `size` leaves of the log that `reader` reads.
    pub fn new(reader: &'r R, size: u64) -> Self {
        Self {
            reader,
            size,
            kept: BTreeMap::new(),
        }
    }

    /// Returns the number of leaves in this view.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Computes the root that the log had, or has, at a size.
    ///
    /// # Errors
    /// [`LogError`] if the log is shorter or its tiles cannot be read.
    pub fn root_at(&mut self, size: u64) -> Result<Hash, LogError<R::Error>> {
        if size > self.size {
            return Err(LogError::Beyond(ProofError::Shrunk {
                old: size,
                new: self.size,
            }));
        }
        if size == 0 {
            return Ok(Hash::empty());
        }
        self.hash_over(Range::whole(size))
    }

    /// Reads the hash of one leaf.
    ///
    /// # Errors
    /// [`LogError`] if the log is shorter or its tiles cannot be read.
    pub fn leaf_hash(&mut self, index: u64) -> Result<Hash, LogError<R::Error>> {
        self.check_index(index)?;
        self.hash_over(Range {
            start: index,
            end: index + 1,
        })
    }

    /// Makes the inclusion proof of a leaf.
    ///
    /// # Errors
    /// [`LogError`] if the log is shorter or its tiles cannot be read.
    pub fn inclusion(&mut self, index: u64) -> Result<Vec<Hash>, LogError<R::Error>> {
        self.check_index(index)?;
        self.hashes_over(&range::inclusion(index, self.size))
    }

    /// Makes the proof that the log only grew since it had a size.
    ///
    /// # Errors
    /// [`LogError`] if the log is shorter or its tiles cannot be read.
    pub fn consistency(&mut self, old: u64) -> Result<Vec<Hash>, LogError<R::Error>> {
        if old > self.size {
            return Err(LogError::Beyond(ProofError::Shrunk {
                old,
                new: self.size,
            }));
        }
        self.hashes_over(&range::consistency(old, self.size))
    }

    fn check_index(&self, index: u64) -> Result<(), LogError<R::Error>> {
        if index >= self.size {
            return Err(LogError::Beyond(ProofError::Beyond {
                index,
                size: self.size,
            }));
        }
        Ok(())
    }

    fn hashes_over(&mut self, ranges: &[Range]) -> Result<Vec<Hash>, LogError<R::Error>> {
        ranges.iter().map(|range| self.hash_over(*range)).collect()
    }

    fn hash_over(&mut self, range: Range) -> Result<Hash, LogError<R::Error>> {
        let subtrees: Vec<Subtree> = range.subtrees().collect();
        let mut hash = None;
        for subtree in subtrees.into_iter().rev() {
            let left = self.subtree(subtree)?;
            hash = Some(match hash {
                Some(right) => Hash::of_node(&left, &right),
                None => left,
            });
        }
        Ok(hash.unwrap_or_else(Hash::empty))
    }

    fn subtree(&mut self, subtree: Subtree) -> Result<Hash, LogError<R::Error>> {
        let outside = || {
            LogError::Beyond(ProofError::Beyond {
                index: subtree.index << subtree.level,
                size: self.size,
            })
        };
        let (tile, first) = Tile::holding(subtree, self.size).ok_or_else(outside)?;
        let height = subtree.level % TILE_HEIGHT;
        let part = |levels: &[Vec<Hash>]| {
            let level = levels.get(usize::try_from(height).ok()?)?;
            level.get(first >> height).copied()
        };
        let hash = match self.kept.get(&tile) {
            Some(levels) => part(levels),
            None => {
                let levels = levels_over(read_hashes(self.reader, tile)?);
                let hash = part(&levels);
                if self.kept.len() >= TILES_KEPT {
                    self.kept.clear();
                }
                self.kept.insert(tile, levels);
                hash
            }
        };
        hash.ok_or_else(|| {
            LogError::Beyond(ProofError::Beyond {
                index: subtree.index << subtree.level,
                size: self.size,
            })
        })
    }
}

/// Computes the hashes of all perfect subtrees over some hashes, level by level from these up.
fn levels_over(hashes: Vec<Hash>) -> Vec<Vec<Hash>> {
    let mut levels = vec![hashes];
    while let Some(below) = levels.last().filter(|below| below.len() > 1) {
        let pairs = below.as_chunks().0.iter();
        let above = pairs
            .map(|[left, right]| Hash::of_node(left, right))
            .collect();
        levels.push(above);
    }
    levels
}

/// Reads exactly as many hashes as the tile is wide.
pub(crate) fn read_hashes<R: TileReader>(
    reader: &R,
    tile: Tile,
) -> Result<Vec<Hash>, LogError<R::Error>> {
    let (found, bytes) = read(reader, tile)?;
    let expected = usize::from(found.width()) * HASH_BYTES;
    if bytes.len() != expected {
        return Err(LogError::Malformed {
            tile: found,
            bytes: bytes.len() as u64,
            expected: expected as u64,
        });
    }
    let (hashes, _) = bytes.as_chunks::<HASH_BYTES>();
    Ok(hashes
        .iter()
        .filter_map(|hash| Hash::from_slice(hash))
        .take(usize::from(tile.width()))
        .collect())
}

/// Reads a bundle's entries. If the full bundle replaces a partial one, extra entries are dropped.
pub(crate) fn read_entries<R: TileReader>(
    reader: &R,
    tile: Tile,
) -> Result<Vec<Vec<u8>>, LogError<R::Error>> {
    let (found, bytes) = read(reader, tile)?;
    let bundle = |source| LogError::Bundle {
        tile: found,
        source,
    };
    let mut entries = decode_bundle(&bytes).map_err(bundle)?;
    if found != tile {
        entries.truncate(usize::from(tile.width()));
    }
    Ok(entries.into_iter().map(<[u8]>::to_vec).collect())
}

/// Reads a tile. Falls back to the full tile if a partial one no longer exists.
fn read<R: TileReader>(reader: &R, tile: Tile) -> Result<(Tile, Vec<u8>), LogError<R::Error>> {
    for name in [tile, tile.full()] {
        let found = reader
            .read(&name)
            .map_err(|source| LogError::Read { tile: name, source })?;
        if let Some(bytes) = found {
            return Ok((name, bytes));
        }
    }
    Err(LogError::Missing { tile })
}

/// Tiles that were fetched before.
impl TileReader for BTreeMap<Tile, Vec<u8>> {
    type Error = Infallible;

    fn read(&self, tile: &Tile) -> Result<Option<Vec<u8>>, Infallible> {
        Ok(self.get(tile).cloned())
    }
}
