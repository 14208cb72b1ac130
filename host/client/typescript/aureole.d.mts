/** Types of `aureole.mjs`: the documents of the REST API and the client. */

export type TaskState = "queued" | "running" | "done" | "failed" | "cancelled";
export type Role = "admin" | "author" | "submitter" | "auditor";
export type EventKind = "task.done" | "task.failed" | "task.cancelled";
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
/**
 * A value of an input or a parameter. A `number` beyond 2^53 throws a `RangeError`, because it may have lost
 * digits: use a `bigint`. Bytes are sent as `0x` and hex digits.
 */
export type Sent = null | boolean | number | bigint | string | Uint8Array | Sent[] | { [key: string]: Sent };
/** Field elements by the name of the public input: `0x` and 64 hex digits, big-endian. */
export type PublicInputs = Record<string, string | string[]>;

/** An error document: `application/problem+json`. */
export interface Problem {
  code: string;
  status: number;
  title?: string;
  detail?: string;
  type?: string;
  path?: string;
  task?: string;
  request_id?: string;
  [key: string]: unknown;
}

export interface Plugin {
  digest: string;
  bytes: number;
  state: "inspecting" | "ready" | "rejected" | "retired";
  registered_at: string;
  signer?: string;
  name?: string;
  version?: string;
  summary?: string;
  backend?: string;
  field?: string;
  params_schema?: Json;
  input_schema?: Json;
  default_params?: Json;
  default_circuit?: string;
  problem?: Problem;
  [key: string]: unknown;
}

export interface Circuit {
  id: string;
  state: "preparing" | "ready" | "rejected";
  component: string;
  params: Json;
  registered_at: string;
  circuit_digest?: string;
  key_digest?: string;
  contract?: ContractCost;
  problem?: Problem;
  [key: string]: unknown;
}

/** What a contract takes on Ethereum, and what its proofs depend on. */
export interface ContractCost {
  code_bytes: number;
  code_bytes_max: number;
  calldata_bytes: number;
  gas: number;
  params_digest: string;
  /** Whether proofs can be forged: the node was started with `--unsafe-setup`. */
  forgeable: boolean;
}

/** The contract that verifies a circuit's proofs on Ethereum. */
export interface Contract {
  solidity: string;
  abi: Json;
  solc_version: string;
  solc_settings: Json;
  key_digest: string;
  cost: ContractCost;
}

/** Which tenants may use a plugin besides its owner. */
export type Sharing = { visibility: "private" | "public" } | { visibility: "shared"; with: string[] };

export interface Revocation {
  key_digest: string;
  reason: string;
  at: string;
}

export interface CircuitKey {
  circuit: string;
  key_digest: string;
  circuit_digest: string;
  /** The path of the circuit's canonical bytes, from which a verifier makes the key. */
  url: string;
  proof_bytes: number;
  names: string[];
  revoked?: Revocation;
}

export interface VerifyingKey {
  name: string;
  tenant: string;
  versions: {
    version: number;
    state: "current" | "superseded" | "revoked";
    circuit: string;
    key_digest: string;
    published_at: string;
    revoked?: Revocation;
  }[];
}

export interface Attempt {
  attempt: number;
  worker: string;
  leased_at: string;
  ended_at?: string;
  problem?: Problem;
}

export interface ProofRecord {
  digest: string;
  bytes: number;
  url: string;
  base64?: string;
  /** What to call the circuit's contract on Ethereum with: `0x` and hex digits. */
  calldata?: string;
}

export interface Task {
  id: string;
  kind: "inspect" | "prepare" | "prove";
  state: TaskState;
  stage?: string;
  priority: number;
  plugin?: string;
  circuit?: string;
  submitted_at: string;
  deadline?: string;
  finished_at?: string;
  attempts: Attempt[];
  timings_ms?: Record<string, number>;
  public_inputs?: PublicInputs;
  proof?: ProofRecord;
  error?: Problem;
  receipt?: { leaf: number; salt: string; public_inputs_digest: string; url: string };
  [key: string]: unknown;
}

/** The progress of a task, with an estimate of the remaining time. */
export interface TaskEvent {
  task: string;
  state: TaskState;
  stage?: string;
  attempt: number;
  summary?: string;
  starts_in_ms?: number;
  ends_in_ms?: number;
  error?: Problem;
}

export interface TaskPage {
  tasks: Task[];
  /** The `before` of the next page; absent on the last. */
  next?: string;
}

export interface TaskFilter {
  state?: TaskState;
  plugin?: string;
  circuit?: string;
  /** Only tasks that failed with this code. */
  code?: string;
  /** Only tasks of this tenant; for administrators. */
  tenant?: string;
  /** Only tasks submitted at this time or later. */
  since?: string | Date;
  /** Only tasks submitted before this time. */
  until?: string | Date;
  /** Default: `newest`. `ended` means last ended first, and allows only the filter `tenant`. */
  sort?: "newest" | "oldest" | "ended";
  before?: string;
  limit?: number;
}

/** The result of one submission of a batch. */
export interface BatchItem {
  status: number;
  task?: Task;
  problem?: Problem;
}

/** Exactly one of `plugin` and `circuit` is required. */
export interface TaskRequest {
  plugin?: string;
  circuit?: string;
  params?: Sent;
  input: Sent;
  /** 0 to 9; tasks with 9 run first. */
  priority?: number;
  /** After this time an unfinished task fails. */
  deadline?: string | Date;
}

export interface Verdict {
  valid: boolean;
  /** Whether the proof itself is valid, regardless of a revoked key. Older nodes leave this out. */
  verifies?: boolean;
  reason?: string;
  /** The circuit's key is revoked, so no proof under it is valid. */
  revoked?: Revocation;
}

/** A proof about the log. Check it against the checkpoint in the same answer. */
export interface LogProof {
  of: number;
  size: number;
  root: string;
  hashes: string[];
  checkpoint: string;
}

/** A missing quota means that only the cluster's limits apply. */
export interface Quotas {
  live_tasks?: number;
  queued_bytes?: number;
  stored_bytes?: number;
  /** In each hour. */
  core_seconds?: number;
}

export interface Tenant {
  id: string;
  weight: number;
  quotas: Quotas;
  suspended: boolean;
  created_at?: string;
}

export interface Usage {
  tenant: string;
  tasks: number;
  proofs: number;
  failed: number;
  live_tasks: number;
  running: number;
  quotas: Quotas;
  [key: string]: unknown;
}

export interface Me {
  tenant: string;
  role: Role;
  credential: string;
  usage: Usage;
}

export interface Key {
  id: string;
  tenant: string;
  role: Role;
  label: string;
  created_at: string;
  expires_at?: string;
  revoked_at?: string;
}

export interface KeyRequest {
  tenant: string;
  role: Role;
  label?: string;
  expires_at?: string | Date;
}

export interface AuditEntry {
  number: number;
  at: string;
  actor: string;
  tenant: string;
  act: string;
  subject?: string;
  detail: string;
}

export interface Overview {
  at: string;
  cluster: {
    name: string;
    term: number;
    leader?: number;
    applied?: number;
    members: { id: number; leader: boolean; voter: boolean; lag?: number }[];
  };
  tasks: { queued: number; waiting: number; running: number };
  tenants: { tenant: string; live: number; running: number; proofs: number; failed: number }[];
  tenant_count: number;
  workers: Worker[];
}

export interface Worker {
  name: string;
  joined: boolean;
  draining: boolean;
  invalid_proofs: number;
  cores?: number;
  slots?: number;
  quarantined_at?: string;
}

/** A stable error code with its texts. */
export interface Code {
  code: string;
  status: number;
  title: string;
  meaning: string;
  what_to_do: string;
}

export interface CheckReport {
  satisfied: boolean;
  code?: string;
  failures: { message: string; row: number; [key: string]: unknown }[];
  more: number;
}

export interface Webhook {
  id: string;
  url: string;
  events: EventKind[];
  public_inputs: boolean;
  created_at: string;
  /** Events that wait to be delivered. */
  pending: number;
  /** Events that were dropped because too many were waiting. */
  missed: number;
  /** Since when the webhook is disabled, because the receiver answered 410. A delivered test event enables it. */
  disabled_at?: string;
  /** Until this time, events are also signed with the previous secret. */
  previous_secret_until?: string;
  /** Only in the answer that created it. */
  secret?: string;
}

export interface Delivery {
  id: string;
  task: string;
  event: EventKind;
  state: "pending" | "delivered" | "dead";
  since: string;
  attempts: number;
  ended_at?: string;
  last_status?: number;
  last_failure?: string;
  last_attempt_at?: string;
  next_attempt_at?: string;
}

export interface WebhookTest {
  delivered: boolean;
  status?: number;
  failure?: string;
  took_ms: number;
}

/** An event, as a webhook's receiver gets it. */
export interface Event {
  type: EventKind | "test";
  timestamp: string;
  data: Partial<Task>;
}

export interface Health {
  ready: boolean;
  version: string;
  node?: string;
  checks: { name: string; ok: boolean; detail?: string }[];
}

export interface Options {
  /** The API key, `aur_...`. */
  key?: string;
  /** Time for an answer in ms, in addition to any `wait`. Default: 30,000. */
  timeout?: number;
  /** Number of retries of calls that are safe to repeat. Default: 4. */
  retries?: number;
  fetch?: typeof globalThis.fetch;
}

export interface Waiting {
  /** Milliseconds, at most 50,000 for one answer. `upload` and `register` repeat the request until the time is over. */
  wait?: number;
}

export interface Following {
  /** Milliseconds. Default: 300,000. */
  within?: number;
  signal?: AbortSignal;
}

/** A failed call. */
export class AureoleError extends Error {
  /** The stable error code; missing if no node answered. */
  readonly code?: string;
  readonly status?: number;
  readonly problem?: Problem;
  /** Milliseconds to wait before the next try. */
  readonly retryAfter?: number;
  /** The wrong value in the input or the body, as a JSON pointer. */
  get path(): string | undefined;
}

/** A task ended without a proof. */
export class TaskFailed extends AureoleError {
  readonly task: Task;
}

/** A client of one node. */
export class Aureole {
  constructor(url: string, options?: Options);
  plugins(): Promise<Plugin[]>;
  versions(plugin: string): Promise<Plugin[]>;
  plugin(plugin: string, options?: Waiting): Promise<Plugin>;
  /** Uploads a component and waits for its inspection; `signature` is `ed25519:KEY:SIGNATURE` in hex digits. */
  upload(component: Uint8Array | ArrayBuffer, options?: Waiting & { signature?: string }): Promise<Plugin>;
  share(plugin: string, sharing: Sharing): Promise<Plugin>;
  retire(plugin: string): Promise<Plugin>;
  /** Registers a plugin's circuit and waits for its keys. */
  register(plugin: string, options?: Waiting & { params?: Sent }): Promise<Circuit>;
  circuit(circuit: string, options?: Waiting): Promise<Circuit>;
  circuitIr(circuit: string): Promise<Uint8Array>;
  /** A task's `proof.calldata` is what to call this contract with. */
  contract(circuit: string): Promise<Contract>;
  /** Checks whether an input satisfies a circuit, without creating a task. */
  check(circuit: string, input: Sent, options?: { reveal?: boolean }): Promise<CheckReport>;
  circuitKey(circuit: string): Promise<CircuitKey>;
  verifyingKeys(): Promise<{ keys: VerifyingKey[]; revocations: Revocation[] }>;
  verifyingKey(name: string): Promise<VerifyingKey>;
  /** Publishes a circuit's key as the current one of a name. Earlier keys still verify their proofs. */
  publishKey(name: string, circuit: string): Promise<VerifyingKey>;
  /** Revokes a circuit's key: all proofs under it become invalid. This cannot be undone. */
  revokeVerifyingKey(circuit: string, reason: string): Promise<CircuitKey>;
  /** Submits a task without waiting for its proof. Repeating it with the same key creates no second task. */
  submit(request: TaskRequest, options?: { idempotencyKey?: string }): Promise<Task>;
  /** Submits 1 to 100 tasks at once. Returns one item for each, in the same order. */
  submitAll(tasks: TaskRequest[], options?: { idempotencyKey?: string }): Promise<BatchItem[]>;
  task(task: string, options?: Waiting & { signal?: AbortSignal }): Promise<Task>;
  tasks(filter?: TaskFilter): Promise<TaskPage>;
  allTasks(filter?: TaskFilter): AsyncGenerator<Task, void, void>;
  /** The task after every change, until it has ended. Continues when the node restarts. */
  watch(task: string, options?: Following): AsyncGenerator<Task, void, void>;
  /** The task's progress from server-sent events, without repetitions, until it has ended. */
  events(task: string, options?: Following): AsyncGenerator<TaskEvent, void, void>;
  wait(task: string, options?: Following): Promise<Task>;
  /** Submits a task and waits until it has ended. Throws `TaskFailed` if it has no proof. */
  prove(
    plugin: string,
    input: Sent,
    options?: Following & Omit<TaskRequest, "plugin" | "circuit" | "input"> & { idempotencyKey?: string },
  ): Promise<Task>;
  cancel(task: string): Promise<Task>;
  explain(task: string): Promise<{ [key: string]: unknown }>;
  /** The proof of a finished task. The client checks its digest. */
  proof(task: string): Promise<Uint8Array>;
  verify(circuit: string, publicInputs: PublicInputs, proof: Uint8Array): Promise<Verdict>;
  /** Verifies 1 to 64 proofs of one circuit together, which is faster than one by one. */
  verifyAll(
    circuit: string,
    proofs: Iterable<[PublicInputs, Uint8Array]>,
  ): Promise<{ valid: boolean; verdicts: Verdict[] }>;
  /** The receipt of a task's proof. It can be verified offline with the log's key. */
  receipt(task: string): Promise<{ [key: string]: unknown }>;
  /** The newest signed checkpoint of the log, a signed note. */
  checkpoint(): Promise<string>;
  /** The log's key. To check receipts without trusting the node, get this key in another way. */
  logKey(): Promise<string>;
  inclusion(index: number, options?: { size?: number }): Promise<LogProof>;
  consistency(from: number, options?: { to?: number }): Promise<LogProof>;
  /** A tile of the log, or a bundle of its entries, by its path after `tile/`. */
  tile(path: string): Promise<Uint8Array>;
  /** Creates a webhook: events are sent to the URL when tasks end. Only this answer has the `secret`. */
  createWebhook(url: string, options?: { events?: EventKind[]; publicInputs?: boolean }): Promise<Webhook>;
  webhooks(): Promise<Webhook[]>;
  webhook(webhook: string): Promise<Webhook>;
  deleteWebhook(webhook: string): Promise<void>;
  /** Creates a new `secret`, which only this answer has. For one day, events are signed with both. */
  rotateWebhookSecret(webhook: string): Promise<Webhook>;
  /** Sends a test event now and returns the result. A delivered one enables a disabled webhook. */
  testWebhook(webhook: string): Promise<WebhookTest>;
  deliveries(webhook: string): Promise<Delivery[]>;
  /** Sends the event of a task again. */
  replay(webhook: string, task: string): Promise<Delivery>;
  me(): Promise<Me>;
  tenants(): Promise<Tenant[]>;
  tenant(tenant: string): Promise<Tenant>;
  /** Creates a tenant, or changes the given fields. `quotas` replaces all quotas. */
  putTenant(tenant: string, change?: { weight?: number; quotas?: Quotas; suspended?: boolean }): Promise<Tenant>;
  usage(tenant: string): Promise<Usage>;
  keys(options?: { tenant?: string }): Promise<Key[]>;
  /** Creates an API key. Only this answer has its secret. */
  createKey(request: KeyRequest): Promise<{ key: Key; secret: string }>;
  apiKey(key: string): Promise<Key>;
  revokeKey(key: string): Promise<Key>;
  /** One page of administrative acts, newest first. `next` is the `before` of the next page; the last has none. */
  audit(page?: { before?: number; limit?: number }): Promise<{ acts: AuditEntry[]; next?: number }>;
  /** The state of the cluster: queue, tenants, workers and coordinators. */
  overview(): Promise<Overview>;
  workers(): Promise<Worker[]>;
  /** Lifts a worker's quarantine. */
  trustWorker(worker: string): Promise<Worker[]>;
  errors(): Promise<Code[]>;
  error(code: string): Promise<Code>;
  live(): Promise<boolean>;
  ready(): Promise<Health>;
}

/** Checks the signature of a webhook event and returns the event. Throws if the signature is invalid. */
export function verifyWebhook(
  secret: string,
  headers: Headers | Record<string, string | string[] | undefined>,
  body: string | Uint8Array | ArrayBuffer,
  options?: { tolerance?: number; now?: number },
): Promise<Event>;
