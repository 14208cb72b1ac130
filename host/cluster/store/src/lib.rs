//! Stores blobs, sealed inputs and history on disk.
//!
//! [`Depot`] keeps blobs under their SHA-256 digest, durable before it says so. [`InputVault`]
//! keeps the key of each task's private input, so that destroying 32 bytes makes the sealed input
//! unreadable for good. [`Archive`] keeps finished tasks for search, in SQLite or PostgreSQL.
//! [`Cache`] is what several processes share in Redis and can do without.
//!
//! [`Bucket`] keeps blobs in an object store, with the promises of the depot.
//!
//! [`TileLog`] keeps the log of accepted proofs as tiles, and the checkpoints that were signed of it.
//!
//! This crate only stores data. The ledger decides which tasks exist and what state they are in.
#![cfg_attr(
    not(feature = "services"),
    allow(dead_code, reason = "the services' limits and migrations stay")
)]

mod archive;
mod blobs;
mod bucket;
mod cache;
mod depot;
mod durable;
mod filter;
mod limits;
mod names;
mod pull;
mod secret;
mod silence;
mod tiles;
mod upload;
mod vault;

#[cfg(feature = "services")]
pub use archive::PostgresArchive;
pub use archive::{
    ActFilter, Archive, ArchiveClaim, ArchiveError, ArchivePlace, ArchivedAct, ArchivedTask,
    CopyFault, CopyPage, CopyPosition, Cursor, DigestPage, Expiry, Order, Page, PostgresConfig,
    RecordedExpiry, Retention, RowDigest, SPAN_ROWS, SchemaStep, SharedArchive, Span,
    SqliteArchive, Table, TaskFilter, migrate, open_archive, schema_steps,
};
pub use aureole_ledger::{Digest, TaskId};
pub use blobs::{BlobSource, BlobStore, Blobs, IsReferenced, SharedBlobs};
pub use bucket::{
    AccessKey, Address, Bucket, RequestCounts, S3Config, SharedFile, SharedName, UnusedBlobs,
};
pub use cache::{Admission, Cache, CacheConfig, CacheError, Lock, RateLimit};
pub use depot::{
    BlobFile, BlobInfo, Collected, Depot, DepotConfig, DepotError, FileSystem, Incoming, Inodes,
    Probe, Space, is_disk_full,
};
pub use filter::DigestFilter;
pub use limits::{
    ARCHIVE_PAGE_MAX, BLOB_BYTES_MAX, LIST_VISITS_MAX, LISTS_AT_ONCE, PART_BYTES,
    S3_REQUESTS_AT_ONCE, SEALED_OVERHEAD_BYTES, SMALL_BLOB_BYTES_MAX, unseen_time,
};
pub use names::HostName;
pub use pull::{Holder, HolderError, Part, pull, pull_to_disk};
pub use secret::Secret;
pub use silence::{IdleTimer, Watched};
pub use tiles::{Backfill, TileFolder, TileLog, TileLogError, Upkeep};
pub use upload::Upload;
pub use vault::{
    InputKey, InputVault, KeyInfo, Sealed, VaultError, open_input, seal_input, seal_with,
};
