//! All limits of the gateway, each with its reason. They are the defaults of [`crate::Config`].

use std::time::Duration;

/// Bytes of a component. The largest first-party plugin is well under 1 MiB; Orchard's circuit
/// compiled for the sandbox is 1.6 MiB. The ledger has the same limit.
pub const COMPONENT_MAX: u64 = 8 * 1024 * 1024;

/// Bytes of a JSON body: 65,536 leaves of a Merkle tree take 4.5 MB.
pub const JSON_MAX: u64 = 8 * 1024 * 1024;

/// Values and keys of a body outside its inputs, which are the only ones that are built in memory. They take 29 MB,
/// and allow [`PUBLIC_VALUES_MAX`] in a proof file and as many expected ones.
pub const BUILT_VALUES_MAX: u32 = 600_000;

/// Values of the public inputs in one request: those of the largest circuit, for a full batch or for one proof of the
/// most inputs. Each grows to 67 bytes on its way to the leader.
pub const PUBLIC_VALUES_MAX: usize = 64 * 4096;

/// Bytes of memory for each byte of a body: the body, its canonical text, the message to the leader, and gRPC's buffer.
const MEMORY_PER_BODY_BYTE: u64 = 4;

/// The most that one request takes of the budget for bodies: the largest body, and as much again for its values.
pub const REQUEST_WEIGHT_MAX: u64 = 2 * JSON_MAX;

/// Total bytes of the bodies being read or processed: eight of the largest, four for one tenant.
/// Further bodies are refused with `node.busy`, not queued, because a waiting request holds a
/// connection.
pub const JSON_IN_FLIGHT_MAX: u64 = 64 * 1024 * 1024;

/// Returns the budget for bodies that fits into so many bytes of memory. However little that is, the heaviest request
/// fits into a tenant's half.
#[must_use]
pub fn json_in_flight_within(memory_bytes: u64) -> u64 {
    (memory_bytes / MEMORY_PER_BODY_BYTE).clamp(2 * REQUEST_WEIGHT_MAX, JSON_IN_FLIGHT_MAX)
}

/// The longest that a request waits for a result. HAProxy as packaged times out at 50 s, and returns its own
/// 504.
pub const WAIT_MAX: Duration = Duration::from_secs(45);

/// The largest `wait` that a client may send. It gets a response after [`WAIT_MAX`] at the latest.
pub const WAIT_ASKED_MAX: Duration = Duration::from_secs(60);

/// The default wait of `POST /plugins`, `POST /circuits` and `POST /tasks/{name}`. It is long
/// enough for keys and a proof at k = 14, so that a plain call returns the result.
pub const WAIT_DEFAULT: Duration = Duration::from_secs(30);

/// Concurrent connections. With two proving threads, a thousand clients would have to wait anyway.
/// Further connections get 503 and are closed.
pub const CONNECTIONS_MAX: u32 = 1024;

/// Concurrent connections from one address: half of all, so that one unauthenticated client cannot
/// take them all. Trusted proxies carry many clients and are exempt.
pub const CONNECTIONS_OF_ADDRESS_MAX: u32 = CONNECTIONS_MAX / 2;

/// The connections divided by this are kept for calls without a key, such as health checks. Tenants
/// share the others: each may keep fewer busy than it leaves free.
pub const CONNECTIONS_RESERVED_PART: u32 = 32;

/// Concurrent requests over all connections; HTTP/2 carries several on one. Further requests get
/// 503. Health checks are exempt.
pub const REQUESTS_MAX: u32 = 2048;

/// Concurrent requests of one tenant, including those that wait for a task: half of all, so that
/// one tenant cannot take every slot.
pub const REQUESTS_OF_TENANT_MAX: u32 = REQUESTS_MAX / 2;

/// Streams of one HTTP/2 connection: a browser or client library needs a few.
pub const STREAMS_MAX: u32 = 32;

/// Streams of one HTTP/2 connection that the client reset before the gateway accepted them. They
/// cost the client nothing and do not count as open streams. A normal client cancels only a few.
/// Exceeding the limit closes the connection.
pub const RESETS_MAX: usize = 20;

/// Streams that the gateway has refused or reset for a peer's error, over the life of one HTTP/2
/// connection. A client that has not read our settings yet opens a hundred streams at once, and two
/// thirds are refused. Ten such clients may share a proxy's connection. Exceeding the limit closes
/// it.
pub const REFUSALS_MAX: usize = 1024;

/// The HTTP/2 flow-control window, for each stream and for the whole connection. All connections
/// together can buffer 256 MiB. With a round trip of 100 ms, it still allows 2.5 MB per second.
pub const WINDOW: u32 = 256 * 1024;

/// How long a TLS handshake may take, and then the head of the connection's first request.
pub const HEAD_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a connection that has been used may be idle. Proxies and load balancers keep theirs for 60 s, and
/// answer 502 when the node closes one that they are about to use.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(75);

/// Bytes of a request's head. Ours have under one KiB; hyper's smallest buffer is 8 KiB.
pub const HEAD_MAX: u32 = 16 * 1024;

/// Header fields of a request. Browsers send about twenty.
pub const HEADERS_MAX: u32 = 64;

/// How long a body may pause.
pub const BODY_PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a body may take, beyond the time that its bytes need at the slowest accepted rate.
pub const BODY_TIME_MAX: Duration = Duration::from_secs(120);

/// How long sending a finished response may take before the connection is dropped.
pub const FLUSH_TIME_MAX: Duration = Duration::from_secs(60);

/// How long running requests may continue after shutdown begins. Waits end at once, so only uploads
/// need this time.
pub const DRAIN_TIME_MAX: Duration = Duration::from_secs(10);

/// Bytes of an Authorization header. A key has 61. A token of an identity provider has one or two
/// KiB, and up to 13 with the 200 groups that Entra may put into it.
pub const CREDENTIAL_MAX: u32 = 14 * 1024;

/// Requests per second for one key. This is a hundred times what a console and its scripts need,
/// and a gateway on two cores handles it without delaying other callers.
pub const KEY_RATE: u32 = 1_000;

/// Requests a second of all keys of a tenant together: two keys at full speed.
pub const TENANT_RATE: u32 = 2_000;

/// Buckets that are kept before full ones are dropped: as many as the ledger has keys, at some 100
/// bytes each.
pub const BUCKETS_MAX: u32 = 10_000;

/// Longest cursor.
pub const CURSOR_MAX: u32 = 128;

/// Longest Idempotency-Key.
pub const IDEMPOTENCY_KEY_MAX: u32 = 128;

/// Longest Idempotency-Key of a batch: it leaves space for a dash and the item's index.
pub const BATCH_KEY_MAX: u32 = IDEMPOTENCY_KEY_MAX - 4;

/// Submissions of one batch that run concurrently: enough to fill the Raft log's batches, and few
/// enough not to crowd out other callers.
pub const BATCH_AT_ONCE: u32 = 16;

/// Concurrent watchers over all tasks; further ones get `node.busy`. Each holds a connection and a
/// few hundred bytes. A tenant may take as many as it leaves free.
pub const WATCHERS_MAX: u32 = 2048;

/// Concurrent health watchers. They need no key, so they have separate slots. A load balancer uses
/// one for each of its connections.
pub const HEALTH_WATCHERS_MAX: u32 = 32;

/// How long one call watches health. The client then calls again.
pub const HEALTH_WATCH_MAX: Duration = Duration::from_secs(600);

/// How long a client may watch a task with a token of an identity provider, unless the token
/// expires earlier. Then the client must reconnect, and its token is checked again.
pub const TOKEN_WATCH_MAX: Duration = Duration::from_secs(300);

/// The minimum time between two events of a task, except for its last. People do not notice the
/// delay, and a task causes at most twenty events per second.
pub const EVENTS_APART: Duration = Duration::from_millis(50);

/// How many changes are checked within that time, so that the task's end is reported at once. A
/// task that is proved so quickly has four changes.
pub const LOOKS_APART: u32 = 4;

/// Events queued for a slow watcher; beyond this the watcher is dropped. A task has about ten.
pub const EVENTS_BEHIND_MAX: u32 = 16;

/// How often a watched task's estimate is refreshed while nothing else changes.
pub const ESTIMATE_EVERY: Duration = Duration::from_secs(5);

/// How long a stream may be silent before a heartbeat comment is sent. Proxies time out after 30 s
/// or more.
pub const HEARTBEAT: Duration = Duration::from_secs(10);

/// How long a client may stop reading a stream before its connection counts as idle: three
/// heartbeats.
pub const STREAM_STALL_MAX: Duration = Duration::from_secs(30);

/// Longest Last-Event-ID that is used; ours have under forty characters.
pub const EVENT_ID_MAX: u32 = 64;

/// Bytes of a gRPC message: the default limit of gRPC libraries. Larger inputs must use REST.
pub const MESSAGE_MAX: u64 = 4 * 1024 * 1024 + 5;

/// Fields of a gRPC message, counted before it is decoded: ten batches of tasks, or more public inputs
/// by name than any circuit has. An empty message in a list takes two bytes on the wire and seventy times
/// that in memory.
pub const MESSAGE_FIELDS_MAX: u32 = 1_000;

/// Fields of a gRPC message with those of its nested messages: [`PUBLIC_VALUES_MAX`], and their names.
pub const NESTED_FIELDS_MAX: u32 = 300_000;

/// Bytes of a message that needs no key (health, reflection): the name of a service or symbol.
pub const OPEN_MESSAGE_MAX: u64 = 16 * 1024;

/// Bytes of the messages of one upload: the largest component, and the frames around its parts.
pub const UPLOAD_MESSAGES_MAX: u64 = COMPONENT_MAX + COMPONENT_MAX / 4;

/// Bytes in one part of a gRPC download: far below the message limit, without needing many frames.
pub const PART_BYTES: u32 = 256 * 1024;

/// Characters of a problem's detail in a gRPC status. Percent-encoded, each takes up to twelve
/// bytes, and clients accept 16 KiB of headers.
pub const GRPC_DETAIL_MAX: u32 = 1024;

/// Longest request id that is echoed.
pub const REQUEST_ID_MAX: u32 = 64;

/// The maximum number of items in a page.
pub const PAGE_MAX: u32 = 200;
/// The default number of items in a page.
pub const PAGE_DEFAULT: u32 = 50;

/// Field elements in the lists of a Midnight preimage. As base64 they take at most 5.5 of an input's 8 MiB.
pub const PREIMAGE_ELEMENTS_MAX: usize = 1 << 17;

/// Bytes of the name of a preimage's circuit.
pub const KEY_LOCATION_MAX: usize = 1024;

/// Bytes of a ZKIR program: two hundred times the largest built-in one. With its verifying key it must fit a
/// circuit's parameters.
pub const ZKIR_MAX: usize = 512 * 1024;

/// Bytes of a Midnight verifying key. The built-in ones have up to 2,311.
pub const MIDNIGHT_VERIFYING_KEY_MAX: usize = 64 * 1024;

/// Bytes of a Midnight request. Nearly all are the proving key, which is not kept.
pub const MIDNIGHT_BODY_MAX: usize = 2 << 30;

/// Bytes of all proving keys that are on disk in case their requests go to the fallback server. One tenant may use
/// half, which holds four of the largest keys that contracts are known to have.
pub const FALLBACK_DISK_MAX: u64 = u32::MAX as u64;

/// How long the fallback server may take for `/proof-versions`, which needs no work.
pub const FALLBACK_STATUS_WAIT: Duration = Duration::from_secs(3);

/// The deadline of a Midnight request's task. It ends the task if its gateway dies and cannot cancel it.
pub const MIDNIGHT_TASK_MAX: Duration = Duration::from_secs(3600);

/// How long a Midnight request outlasts a busy or leaderless cluster. Their clients wait for five minutes.
pub const MIDNIGHT_OUTAGE_MAX: Duration = Duration::from_secs(60);
