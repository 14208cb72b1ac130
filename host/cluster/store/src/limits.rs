//! The limits of this crate, each with its reason.

use aureole_ledger::limits::{ENTRY_COMMANDS_MAX, SNAPSHOT_ENTRIES};

/// The largest blob the depot takes. A ceremony's parameters for 2^25 rows have just over 4 GiB.
pub const BLOB_BYTES_MAX: u64 = 8 << 30;

/// The largest blob that is held in memory on its way to another disk: twice the largest component
/// or request body. Larger ones go from file to file in parts.
pub const SMALL_BLOB_BYTES_MAX: u64 = 16 << 20;

/// What a blob's size adds to the silence that its sender accepts. A sender sees no progress while buffers drain, and
/// while the receiver syncs the blob or passes it on. This allows 1 Mbit/s for a small blob, and 4 MiB/s beyond that.
#[must_use]
pub fn unseen_time(bytes: u64) -> std::time::Duration {
    std::time::Duration::from_secs(
        bytes.min(SMALL_BLOB_BYTES_MAX) / (128 << 10) + bytes / (4 << 20),
    )
}

/// How much of a blob's file is read at a time: enough for a few messages between nodes.
pub(crate) const FILE_PART_BYTES: u64 = 256 << 10;

/// How much of a stream is hashed and written at a time: large enough that the write calls do
/// not show, small enough that hashing it does not hold an async thread for 0.1 ms.
pub(crate) const STREAM_CHUNK_BYTES: usize = 64 << 10;

/// What sealing adds to an input: a 24-byte nonce before it and a 16-byte tag behind it.
pub const SEALED_OVERHEAD_BYTES: usize = 40;

/// Most tasks that one page of the archive holds: a page of 500 documents of 4 KiB is 2 MiB.
pub const ARCHIVE_PAGE_MAX: u32 = 500;

/// The most rows that the query for one page visits. It then takes some tens of milliseconds, whatever its filters.
pub const LIST_VISITS_MAX: u32 = 5_000;

/// Callers' lists that run at once. Each takes a core meanwhile.
pub const LISTS_AT_ONCE: usize = 2;

/// Connections to either database for lists and scans, beside the others: those of the callers, and one for upkeep.
pub(crate) const SCAN_CONNECTIONS: u32 = LISTS_AT_ONCE as u32 + 1;

/// Digests that a filter holds exactly, in about a MiB.
pub(crate) const FILTER_EXACT_MAX: usize = 16_384;

/// The size of a larger filter. It wrongly claims 0.2% of other digests when it has 6 million, and
/// 60% when it has 200 million.
pub(crate) const FILTER_BYTES: usize = 32 << 20;

/// Connections to the SQLite file: one writes, three read beside it in WAL mode.
pub(crate) const ARCHIVE_CONNECTIONS: u32 = 4;

/// How long a statement waits for the file's lock before it gives up. Only a backup or another
/// program holds it for longer than a commit.
pub(crate) const ARCHIVE_BUSY_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);

/// Connections of one process to PostgreSQL: one writes, three read beside it. With those for scans, seven
/// members take at most 49 of the hundred that a server has by default.
pub(crate) const POSTGRES_CONNECTIONS: u32 = 4;

/// The timeout of a statement, including its connection. A page or a batch of 128 takes
/// milliseconds, and callers should not wait long for an unreachable server. The relay gives up
/// after 8 s.
pub(crate) const POSTGRES_PATIENCE: std::time::Duration = std::time::Duration::from_secs(4);

/// How long a new connection may take: enough for a look-up that passes two dead name servers. No caller waits that long.
pub(crate) const POSTGRES_CONNECT_PATIENCE: std::time::Duration =
    std::time::Duration::from_secs(12);

/// Statements by which the server is judged: half of them failed, and it is left alone.
pub(crate) const POSTGRES_BREAKER_CALLS: usize = 4;

/// For how long: a server that was killed takes about a second to recover.
pub(crate) const POSTGRES_BREAKER_WAIT: std::time::Duration = std::time::Duration::from_secs(1);

/// Connections of one process to Redis; commands of a tenth of a millisecond each.
pub(crate) const REDIS_CONNECTIONS: usize = 8;

/// How long Redis may take: it answers in well under a millisecond, and what it would save is not
/// worth more than this.
pub(crate) const REDIS_PATIENCE: std::time::Duration = std::time::Duration::from_millis(100);

/// How long a new connection to Redis may take, with its DNS lookup and TLS handshake. No caller waits
/// for it.
pub(crate) const REDIS_CONNECT_PATIENCE: std::time::Duration = std::time::Duration::from_secs(10);

/// Commands by which Redis is judged: half of them failed, and it is left alone.
pub(crate) const REDIS_BREAKER_CALLS: usize = 8;

/// For how long: a request in that time is not slowed down at all.
pub(crate) const REDIS_BREAKER_WAIT: std::time::Duration = std::time::Duration::from_secs(1);

/// The largest document that is kept in Redis: a task with a proof of a wide circuit. Larger ones are
/// read where they are.
pub(crate) const REDIS_DOCUMENT_BYTES_MAX: usize = 64 << 10;

/// How many bytes of a stream are written before free space is asked for again: one in 128 of the
/// smallest reserve.
pub(crate) const SPACE_CHECK_BYTES: u64 = 1 << 20;

/// The share of a file system that stays free for the log, its snapshots and the archive: a
/// twentieth, as file systems themselves keep back for root.
pub(crate) const RESERVE_SHARE: u64 = 20;

/// The least that stays free: eight small blobs, which may be under way when the
/// reserve is met.
pub(crate) const RESERVE_BYTES_MIN: u64 = 8 * SMALL_BLOB_BYTES_MAX;

/// The most that stays free unless configuration asks for more: two snapshots of a quarter million
/// tasks, and the log between them.
pub(crate) const RESERVE_BYTES_MAX: u64 = 1 << 30;

/// The fewest inodes that stay free: more than the writes that may be under way when the reserve is met.
pub(crate) const RESERVE_INODES_MIN: u64 = 256;

/// The most inodes that stay free. The log, its snapshots and the archive need only a few, so this is
/// time for an operator when another program on the disk makes files too.
pub(crate) const RESERVE_INODES_MAX: u64 = 16_384;

/// How long the parts of a blob are returned after the whole was checked. Copying a small blob
/// over a slow network takes less, and the receiver checks the digest again.
pub(crate) const CHECKED_FOR: std::time::Duration = std::time::Duration::from_secs(10);

/// Blobs remembered as checked; more than are copied at a time.
pub(crate) const CHECKED_BLOBS_MAX: usize = 1024;

/// How much of a blob is copied at a time: large enough that the round trip does not show, small
/// enough that one that fails costs little and four holders share a component.
pub const PART_BYTES: u64 = 1 << 20;

/// How long a part of an upload should occupy the link. Raft's heartbeats wait behind it, and tolerate twice as much.
pub(crate) const UPLOAD_PART_TIME: std::time::Duration = std::time::Duration::from_millis(200);

/// The first and smallest part of an upload: an eighth of a second at 1 Mbit/s.
pub(crate) const UPLOAD_PART_BYTES_MIN: u64 = 16 << 10;

/// How many times larger a part may be than the one before: on a fast link, the fourth has the full size.
pub(crate) const UPLOAD_PART_GROWTH: f64 = 4.0;

/// Parts of one blob under way at a time: enough to fill a link of a gigabit at 30 ms.
pub(crate) const PARTS_AT_ONCE: usize = 4;

/// Leaves that wait for the disk behind a gap, of at most 200 bytes each: twice what the entries
/// between two snapshots can bring. Those that
/// continue what is on disk are never dropped, and are no more: a snapshot waits for them or the
/// member stops, and until then the entries are there to bring them again.
pub(crate) const LEAVES_WAITING_MAX: usize = 2 * SNAPSHOT_ENTRIES * ENTRY_COMMANDS_MAX;

/// Leaves that are settled before it is time, half of the above: as many as one snapshot waits for.
/// They are written every second, so as many wait only when the disk is slow.
pub(crate) const LEAVES_WAITING_MANY: usize = LEAVES_WAITING_MAX / 2;

/// Signed checkpoints kept on disk beside the newest: at one a second under load a quarter of an hour,
/// and weeks of an ordinary day. Auditors keep their own.
pub(crate) const CHECKPOINTS_KEPT: usize = 1024;

/// The timeout of a request to an object store, with its retries, and of a pause in its answer. The
/// relay gives up after 8 s, and the client should hear the cause.
pub(crate) const S3_PATIENCE: std::time::Duration = std::time::Duration::from_secs(5);

/// The timeout of a page of a listing, or of a part of a large blob. No client waits for these.
pub(crate) const S3_SLOW_PATIENCE: std::time::Duration = std::time::Duration::from_secs(30);

/// The HTTP client needs a timeout for a whole download. This one never comes first: a download ends on silence.
pub(crate) const S3_TRANSFER_TIMEOUT: &str = "24h";

/// Host names whose addresses are remembered: many times the members of a cluster.
pub(crate) const NAMES_MAX: usize = 256;

/// How long a new connection waits for a name's current address. A healthy name server needs less.
pub(crate) const LOOKUP_QUICK: std::time::Duration = std::time::Duration::from_millis(50);

/// A look-up that takes this long has waited for a resolver's shortest timeout.
pub(crate) const LOOKUP_SLOW: std::time::Duration = std::time::Duration::from_secs(1);

/// How long health shows a slow look-up. Only a new connection makes the next one.
pub(crate) const LOOKUP_SLOW_SHOWN: std::time::Duration = std::time::Duration::from_secs(60);

/// Retries of a request: enough for a closed connection or a single 503. Callers retry too.
pub(crate) const S3_RETRIES: usize = 2;

/// The pause after a write was refused with 429. Some stores take one write to a name each second.
pub(crate) const S3_THROTTLE_PAUSE: std::time::Duration = std::time::Duration::from_secs(1);

/// How long the files of an access key are not read again, so that a busy store costs few reads.
pub(crate) const S3_KEY_VALID_FOR: std::time::Duration = std::time::Duration::from_secs(1);

/// The size of the object that tests a store: that of a proof, which a nearly full store refuses too.
pub(crate) const S3_PROBE_BYTES: usize = 4096;

/// A part of an upload. S3 asks for at least 5 MiB, and for at most 10,000 parts.
pub(crate) const S3_PART_BYTES: u64 = 8 << 20;

/// Parts of one upload under way at a time; they are in memory.
pub(crate) const S3_PARTS_AT_ONCE: usize = 2;

/// Small requests of one job under way at a time: about 500 a second at S3's usual latency.
pub const S3_REQUESTS_AT_ONCE: usize = 16;

/// How much of a store's error is kept: the address, the status and the message.
pub(crate) const S3_ERROR_CHARS_MAX: usize = 600;

/// How much of a mark is read. The longest holds a log key.
pub(crate) const MARK_BYTES_MAX: usize = 1024;

/// How long a listing of the store is believed. Each collection makes a new one, every hour.
pub(crate) const LISTING_VALID_FOR: std::time::Duration = std::time::Duration::from_secs(90 * 60);

/// Listing so many objects costs as much as looking for one: S3 charges twelve times as much for a
/// page of a thousand.
pub(crate) const LISTED_PER_LOOKUP: usize = 80;

/// After this time, a removal that began before a blob's put has ended: a look and a deletion.
pub(crate) const SETTLED_AFTER: std::time::Duration = S3_PATIENCE.saturating_mul(2);

/// How long a worker's address is valid. The store checks it when a transfer begins.
pub(crate) const ADDRESS_VALID_FOR: std::time::Duration = std::time::Duration::from_secs(10 * 60);

/// The most that S3 takes in one request.
pub(crate) const DIRECT_PUT_BYTES_MAX: u64 = 5 << 30;

/// The longest name of a shared file. A proving key's has two digests in hex.
pub(crate) const SHARED_NAME_BYTES_MAX: usize = 160;

/// How long a shared file stays in the store. Nothing says when its circuit is no longer used.
pub(crate) const SHARED_KEPT_FOR: std::time::Duration =
    std::time::Duration::from_secs(30 * 24 * 60 * 60);
