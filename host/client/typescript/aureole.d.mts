/** Types of `aureole.mjs`: the client. The documents of the REST API are generated into `types.d.mts`. */

import type {
  AuditTrail,
  BatchItem,
  Bill,
  Ceremony,
  CheckReport,
  Circuit,
  CircuitKey,
  Code,
  Contract,
  Delivery,
  Drawing,
  EventKind,
  Explanation,
  FileVerdict,
  Health,
  Key,
  KeyRequest,
  LogProof,
  Me,
  NewKey,
  Overview,
  Plugin,
  PluginSettings,
  PluginSettingsRequest,
  PreflightRequest,
  Problem,
  Quotas,
  Sharing,
  Task,
  TaskEvent,
  TaskFilter,
  TaskPage,
  TaskRequest,
  Tenant,
  TogetherRequest,
  Usage,
  Verdict,
  VerifyBatchReport,
  VerifyingKey,
  VerifyingKeyList,
  Webhook,
  WebhookTest,
  WorkerInfo,
} from "./types.mjs";

export * from "./types.mjs";

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
/**
 * A value of an input or a parameter. A `number` beyond 2^53 throws a `RangeError`, because it may have lost
 * digits: use a `bigint`. Bytes are sent as `0x` and hex digits. `object` admits values whose type is an interface.
 */
export type Sent = null | boolean | number | bigint | string | Uint8Array | Sent[] | { [key: string]: Sent } | object;
/** Field elements by the name of the public input: `0x` and 64 hex digits, big-endian. */
export type PublicInputs = Record<string, string | string[]>;
/** Public inputs to verify: each element is text, an integer or 32 big-endian bytes. A list has all public signals. */
export type SentPublicInputs = Record<string, Sent> | readonly Sent[];

/** Proofs in the shape of snarkjs, for circuits that have a contract. */
export interface Snarkjs {
  /** Both values are the arguments of the contract's `verify`. */
  fullProve(
    input: Sent,
    plugin: string,
    options?: Parameters<Aureole["prove"]>[2],
  ): Promise<{ proof: `0x${string}`; publicSignals: string[] }>;
  /** Whether the proof is valid for a circuit's id, or for a plugin such as `withdraw@1.0.0`. */
  verify(circuit: string | Circuit, publicSignals: readonly Sent[], proof: string): Promise<boolean>;
}

/** An event, as a webhook's receiver gets it. */
export interface Event {
  type: EventKind | "test";
  timestamp: string;
  data: Partial<Task>;
}

export interface Options {
  /** The API key, `aur_...`, or the text of a key file. */
  key?: string;
  /** The longest silence on a connection in ms, in addition to any `wait`. Default: 30,000. */
  timeout?: number;
  /** Number of retries of calls that are safe to repeat. Default: 4. */
  retries?: number;
  /** Lets the key go over http:// to another machine, as AUREOLE_PLAIN_HTTP=HOST:PORT does. Default: false. */
  plainHttp?: boolean;
  fetch?: typeof globalThis.fetch;
}

export interface Abortable {
  signal?: AbortSignal;
}

export interface Waiting {
  /** Milliseconds, at most 45,000 for one answer. `upload` and `register` repeat the request until the time is over. */
  wait?: number;
  signal?: AbortSignal;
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
  /** The id under which the node logged the request. */
  get requestId(): string | undefined;
  /** The task that the call was about. */
  readonly taskId?: string;
  /** That task as the client last saw it. */
  readonly task?: Task;
  /** The key of the failed request. A submission with the same key creates no second task. */
  readonly idempotencyKey?: string;
  /** The message and all fields as a plain object, for a log or another thread. */
  toJSON(): Record<string, unknown>;
}

/** The node refused the request's content. `path` names the wrong value, if there is one. */
export class InvalidRequest extends AureoleError {}
/** The request has no valid key (401). */
export class Unauthenticated extends AureoleError {}
/** The key does not allow the request (403). */
export class Forbidden extends AureoleError {}
/** The resource does not exist, or belongs to another tenant (404). */
export class NotFound extends AureoleError {}
/** The resource's state does not allow the request (409, 412). */
export class Conflict extends AureoleError {}
/** A rate limit or a quota is exceeded (429). See `retryAfter`. */
export class RateLimited extends AureoleError {}
/** The node or a proxy is busy or has failed (5xx). */
export class ServerError extends AureoleError {}
/** No whole response arrived. The node may have carried out the request. */
export class ConnectionFailed extends AureoleError {}
/** The connection was silent for longer than the client's `timeout`. */
export class TimedOut extends ConnectionFailed {}
/** The response is not what a node sends, or a proof does not match its digest. */
export class BadResponse extends AureoleError {}
/** A webhook request is unsigned, too old, or signed with another secret. */
export class InvalidSignature extends AureoleError {}

/** A task has not ended yet. It continues: wait for `taskId` again, or cancel it. */
export class TaskUnfinished extends AureoleError {
  readonly taskId: string;
}

/** A task ended without a proof. */
export class TaskFailed extends AureoleError {
  readonly task: Task;
  readonly taskId: string;
}

/** A client of one node. An option that a method does not know is a `TypeError`. */
export class Aureole {
  /**
   * Without `url`, the client finds the node and the key as the command line does: in AUREOLE_URL,
   * AUREOLE_KEY_FILE and AUREOLE_KEY, or else at `aureole dev` in the current folder.
   */
  constructor(options: Options);
  constructor(url?: string | URL, options?: Options);
  plugins(): Promise<Plugin[]>;
  versions(plugin: string): Promise<Plugin[]>;
  plugin(plugin: string, options?: Waiting): Promise<Plugin>;
  /** Uploads a component and waits for its inspection; `signature` is `ed25519:KEY:SIGNATURE` in hex digits. */
  upload(component: Uint8Array | ArrayBuffer, options?: Waiting & { signature?: string }): Promise<Plugin>;
  share(plugin: string, sharing: Sharing): Promise<Plugin>;
  retire(plugin: string): Promise<Plugin>;
  /** The settings of one of the tenant's own plugins. */
  pluginSettings(plugin: string): Promise<PluginSettings>;
  /** Sets whether the bare name means this version, and whether sharing withholds its component. */
  configurePlugin(plugin: string, change: PluginSettingsRequest): Promise<PluginSettings>;
  /** Rejects if the cluster's rules forbid a planned upload or sharing. It changes nothing. */
  preflightPlugin(plugin: string, plan: PreflightRequest): Promise<void>;
  /** Registers a plugin's circuit and waits for its keys. */
  register(plugin: string, options?: Waiting & { params?: Sent }): Promise<Circuit>;
  /** Registers the circuit whose proofs cover this number of inputs. `submitTogether` does this too. */
  togetherCircuit(circuit: string | Circuit, inputs: number, options?: Waiting): Promise<Circuit>;
  circuit(circuit: string | Circuit, options?: Waiting): Promise<Circuit>;
  /** Keeps a ready circuit, so that it is not forgotten to make room for others. */
  keepCircuit(circuit: string | Circuit): Promise<Circuit>;
  /** The ceremonies whose public parameters were imported into the cluster. */
  ceremonies(): Promise<Ceremony[]>;
  circuitIr(circuit: string | Circuit): Promise<Uint8Array>;
  /** A ready plugin's component. Its SHA-256 is the plugin's digest. */
  component(plugin: string): Promise<Uint8Array>;
  /** The file of a circuit's public parameters, which `aureole-prove` takes as `setup`. */
  circuitSetup(circuit: string | Circuit): Promise<Uint8Array>;
  /** A picture of a circuit's layout as SVG, and its constraints as formulas. */
  drawing(circuit: string | Circuit): Promise<Drawing>;
  /** A task's `proof.calldata` is what to call this contract with. */
  contract(circuit: string | Circuit): Promise<Contract>;
  /** Checks whether an input satisfies a circuit, without creating a task. If it does, the report has its public inputs. */
  check(
    circuit: string | Circuit,
    input: Sent,
    options?: { reveal?: boolean } & Abortable,
  ): Promise<CheckReport & Required<Pick<CheckReport, "failures" | "more">>>;
  circuitKey(circuit: string | Circuit): Promise<CircuitKey>;
  verifyingKeys(): Promise<VerifyingKeyList>;
  verifyingKey(name: string): Promise<VerifyingKey>;
  /** Publishes a circuit's key as the current one of a name. Earlier keys still verify their proofs. */
  publishKey(name: string, circuit: string | Circuit): Promise<VerifyingKey>;
  /** Revokes a circuit's key: all proofs under it become invalid. This cannot be undone. */
  revokeVerifyingKey(circuit: string | Circuit, reason: string): Promise<CircuitKey>;
  /** Submits a task without waiting for its proof. Repeating it with the same key creates no second task. */
  submit(request: TaskRequest, options?: { idempotencyKey?: string } & Abortable): Promise<Task>;
  /** Submits 1 to 100 tasks at once. Returns one item for each, in the same order. */
  submitAll(tasks: TaskRequest[], options?: { idempotencyKey?: string } & Abortable): Promise<BatchItem[]>;
  /** Submits one task whose single proof covers 1 to 64 inputs. An error's `path` names a wrong input by its index. */
  submitTogether(request: TogetherRequest, options?: { idempotencyKey?: string } & Abortable): Promise<Task>;
  task(task: string | Task, options?: Waiting & { signal?: AbortSignal }): Promise<Task>;
  tasks(filter?: TaskFilter): Promise<TaskPage>;
  allTasks(filter?: TaskFilter): AsyncGenerator<Task, void, void>;
  /** The task after every change, until it has ended. Continues when the node restarts. */
  watch(task: string | Task, options?: Following): AsyncGenerator<Task, void, void>;
  /** The task's progress from server-sent events, without repetitions, until it has ended. */
  events(task: string | Task, options?: Following): AsyncGenerator<TaskEvent, void, void>;
  /** The task when it has ended. Continues when the node restarts, and throws `TaskUnfinished` after `within`. */
  wait(task: string | Task, options?: Following): Promise<Task>;
  /** `fullProve` and `verify` in the shape of snarkjs. */
  get snarkjs(): Snarkjs;
  /** Submits a task and waits until it has ended. Throws `TaskFailed` if it has no proof. */
  prove(
    plugin: string,
    input: Sent,
    options?: Following & Omit<TaskRequest, "plugin" | "circuit" | "input"> & { idempotencyKey?: string },
  ): Promise<Task>;
  /**
   * Like `prove`, for one proof of 1 to 64 inputs. The task's `together` has the public inputs of each input.
   * Its `public_inputs` has all of them, as `verify` takes them.
   */
  proveTogether(
    plugin: string,
    inputs: readonly Sent[],
    options?: Following & Omit<TogetherRequest, "plugin" | "circuit" | "inputs"> & { idempotencyKey?: string },
  ): Promise<Task>;
  cancel(task: string | Task): Promise<Task>;
  /** Erases the proof, public inputs and labels of a finished task for good. Returns what remains. */
  erase(task: string | Task): Promise<Task>;
  explain(task: string | Task): Promise<Explanation>;
  /** The proof of a finished task. The client checks its digest. Throws `TaskUnfinished` if the task continues. */
  proof(task: string | Task): Promise<Uint8Array>;
  /** The proof of a finished task as the text of one JSON file, with all that verification needs. Save it unchanged. */
  proofFile(task: string | Task): Promise<string>;
  /** Verifies a proof, given as bytes or base64. Test the verdict's `valid`: every object is true in an `if`. */
  verify(
    circuit: string | Circuit,
    publicInputs: PublicInputs | SentPublicInputs,
    proof: Uint8Array | ArrayBuffer | string,
  ): Promise<Verdict>;
  /** Like `verify`, but returns only whether the proof is valid. */
  isValid(
    circuit: string | Circuit,
    publicInputs: SentPublicInputs,
    proof: Uint8Array | ArrayBuffer | string,
  ): Promise<boolean>;
  /** Verifies 1 to 64 proofs of one circuit together, which is faster than one by one. */
  verifyAll(
    circuit: string | Circuit,
    proofs: Iterable<[PublicInputs, Uint8Array]> | Iterable<[SentPublicInputs, Uint8Array | string]>,
  ): Promise<VerifyBatchReport>;
  /**
   * Verifies a proof file, given as its text, its bytes or its parsed JSON. Name the `circuit` that you expect, the
   * digest of its `key`, several digests as `keys`, or a published `keyName`. `publicInputs` are values that the proof
   * must have. `oneOf` lists the values of which a public input must have one. An empty list is an error. Test the
   * verdict's `valid`; its `key_digest` is the key that matched.
   */
  verifyFile(
    file: string | Uint8Array | ArrayBuffer | { [key: string]: Json },
    expected: ({ circuit: string | Circuit } | { key: string } | { keys: readonly string[] } | { keyName: string }) &
      { publicInputs?: SentPublicInputs; oneOf?: Record<string, readonly Sent[]> } & Abortable,
  ): Promise<FileVerdict>;
  /** The receipt of a task's proof. It can be verified offline with the log's key. */
  receipt(task: string | Task): Promise<{ [key: string]: unknown }>;
  /** The newest signed checkpoint of the log, a signed note. */
  checkpoint(): Promise<string>;
  /** The log's key. To check receipts without trusting the node, get this key in another way. */
  logKey(): Promise<string>;
  inclusion(index: number, options?: { size?: number } & Abortable): Promise<LogProof>;
  consistency(from: number, options?: { to?: number } & Abortable): Promise<LogProof>;
  /** A tile of the log, or a bundle of its entries, by its path after `tile/`. */
  tile(path: string): Promise<Uint8Array>;
  /** Creates a webhook: events are sent to the URL when tasks end. Only this answer has the `secret`. */
  createWebhook(url: string, options?: { events?: EventKind[]; publicInputs?: boolean } & Abortable): Promise<Webhook>;
  webhooks(): Promise<Webhook[]>;
  webhook(webhook: string | Webhook): Promise<Webhook>;
  deleteWebhook(webhook: string | Webhook): Promise<void>;
  /** Creates a new `secret`, which only this answer has. For one day, events are signed with both. */
  rotateWebhookSecret(webhook: string | Webhook): Promise<Webhook>;
  /** Sends a test event now and returns the result. A delivered one enables a disabled webhook. */
  testWebhook(webhook: string | Webhook): Promise<WebhookTest>;
  deliveries(webhook: string | Webhook): Promise<Delivery[]>;
  /** Sends the event of a task again. */
  replay(webhook: string | Webhook, task: string | Task): Promise<Delivery>;
  me(): Promise<Me>;
  tenants(): Promise<Tenant[]>;
  tenant(tenant: string): Promise<Tenant>;
  /** Creates a tenant, or changes the given fields. `quotas` replaces all quotas. */
  putTenant(tenant: string, change?: { weight?: number; quotas?: Quotas; suspended?: boolean }): Promise<Tenant>;
  usage(tenant: string): Promise<Usage>;
  /** Sums ended tasks by tenant and plugin. `since` is the first day ("2026-11-01", UTC), `before` the day after the last. */
  bill(options?: { since?: string; before?: string; tenant?: string } & Abortable): Promise<Bill>;
  keys(options?: { tenant?: string } & Abortable): Promise<Key[]>;
  /** Creates an API key. Only this answer has its secret. */
  createKey(request: KeyRequest): Promise<NewKey>;
  apiKey(key: string): Promise<Key>;
  revokeKey(key: string): Promise<Key>;
  /** One page of administrative acts, newest first. `next` is the `before` of the next page; the last has none. */
  audit(page?: { before?: number; limit?: number }): Promise<AuditTrail>;
  /** The state of the cluster: queue, tenants, workers and coordinators. */
  overview(): Promise<Overview>;
  workers(): Promise<WorkerInfo[]>;
  /** Lifts a worker's quarantine. */
  trustWorker(worker: string): Promise<WorkerInfo[]>;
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
