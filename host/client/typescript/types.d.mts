// Generated from host/api/openapi.json by `python3 host/client/generate.py`. Do not edit.

import type { Json, PublicInputs, Sent } from "./aureole.mjs";

/** One attempt at a task. */
export interface Attempt {
  /** The number of the attempt, from 1. */
  attempt: number;
  /** When it ended. */
  ended_at?: string;
  /** When the worker got the task. */
  leased_at: string;
  /** Why the attempt failed. */
  problem?: Problem;
  /** The worker. */
  worker: string;
}

/** One administrative act. */
export interface AuditEntry {
  /**
   * The kind of act: `tenant_put`, `key_created`, `key_revoked`, `plugin_shared`, `plugin_retired`,
   * `verifying_key_revoked`, `worker_trusted`, `member_added`, `member_removed`, `leader_moved`,
   * `certificate_signed`, `blobs_collected`, `archive_accepted`, `plugin_configured`,
   * `restore_finished`, `certificate_revoked`, `task_erased`, `webhook_created`, `webhook_changed` or
   * `webhook_deleted`.
   */
  act: string;
  /** The actor: the public part of a key, the subject of a token, or the name in a certificate. */
  actor: string;
  /** When it happened. */
  at: string;
  /** Details as text. */
  detail: string;
  /** Its number. */
  number: number;
  /**
   * The changed object: an API key's public part, the digest of a plugin or a verifying key, a worker's
   * name, the id of a task, a webhook or a coordinator, the name in a certificate, or an archive.
   */
  subject?: string;
  /** The affected tenant. */
  tenant: string;
}

/** Selects the items of a list. */
export interface AuditFilter {
  /** Only acts before this number: the `next` of the previous page. */
  before?: number;
  /** The maximum number of items. Default: 50. */
  limit?: number;
}

/** A page of administrative acts. */
export interface AuditTrail {
  /** The acts, newest first. */
  acts: AuditEntry[];
  /** The value for `before` to get the next page; missing on the last page. */
  next?: number;
}

/** The result of one submission: a task or a problem. */
export interface BatchItem {
  /** Why the submission was refused. */
  problem?: Problem;
  /** The HTTP status that a single submission would have got. */
  status: number;
  /** The task. */
  task?: Task;
}

/** The result of each submission, in the same order. */
export interface BatchReport {
  /** One item for each submission. */
  items: BatchItem[];
}

/** A request for several proofs. */
export interface BatchRequest {
  /** The submissions, 1 to 100. */
  tasks: TaskRequest[];
}

/** The tasks that ended in a period, summed by tenant and plugin. */
export interface Bill {
  /** The end of the period that is covered. It is the present if the period has not ended. */
  end: string;
  /** One line for each tenant and plugin with tasks, by tenant. */
  lines: BillLine[];
  /** The start of the period that is covered. It is later than asked if the cluster has no earlier sums. */
  start: string;
}

/** One tenant's tasks with one plugin. */
export interface BillLine {
  /** Tasks that were cancelled. */
  cancelled: number;
  /** The digest of the plugin's component. Two tenants may use one name for different plugins. */
  component?: string;
  /** Tasks that failed. */
  failed: number;
  /** The processor time of the attempts with which tasks failed, in milliseconds. */
  failed_processor_ms: number;
  /** The clock time of those proofs on their GPU, in milliseconds. */
  gpu_ms: number;
  /** The proofs that a GPU has made. */
  gpu_proofs: number;
  /** Bytes of the inputs of all those tasks. */
  input_bytes: number;
  /** `name@version` of the plugin. Missing for uploads that never became a plugin. */
  plugin?: string;
  /** Plugins that were inspected and circuits that were prepared. */
  preparations: number;
  /** The processor time of the proofs and preparations, in milliseconds. */
  processor_ms: number;
  /** Proofs that were made. A proof of several inputs counts once. */
  proofs: number;
  /** The tenant that owns the tasks. */
  tenant: string;
  /** Proofs and preparations without processor time, because their worker has an earlier version. */
  unmeasured: number;
}

/** A cell of a failure. Its `Debug` form hides the value. */
export interface Cell {
  /** Index among the columns of the kind. */
  column: number;
  /** `advice`, `fixed` or `instance`. */
  kind: string;
  /** The cell as in formulas: `a0`, `f1[+1]`. */
  name: string;
  /** The public input in this cell. */
  public_input?: string;
  /** Row. */
  row: number;
  /** Its value, if requested. */
  value?: string;
}

/** One file of a ceremony's public parameters. */
export interface Ceremony {
  /** The file serves circuits of up to 2^k rows. */
  k: number;
  /** The ceremony's name or fingerprint. */
  name: string;
}

/** The ceremonies whose public parameters were imported into the cluster. */
export interface CeremonyList {
  /** One item for each file, sorted by name and k. */
  ceremonies: Ceremony[];
}

/** One thing that the node depends on. */
export interface Check {
  /** An explanation for operators. Only a caller with a key gets it. */
  detail?: string;
  /** Its name: `ledger`, `depot`, `workers`, ... */
  name: string;
  /** Whether the check passes. */
  ok: boolean;
}

/** The result of a check. */
export interface CheckReport {
  /** Stable code of the first failure: `witness.unsatisfied`, `witness.lookup`, `witness.shape`. */
  code?: string;
  /** The first sixteen failures. */
  failures?: Failure[];
  /** The number of further failures. */
  more?: number;
  /** The public inputs by name, as a task shows them. Only an input that satisfies the circuit has them. */
  public_inputs?: PublicInputs;
  /** Whether the input satisfies the circuit. */
  satisfied: boolean;
}

/** A request to check whether an input satisfies a circuit, without a proof. */
export interface CheckRequest {
  /** The input. */
  input: Sent;
  /**
   * Whether the report contains the values of cells. They are calculated from the input, and are neither
   * logged nor stored.
   */
  reveal?: boolean;
}

/** A circuit. Its shape and digests are available when it is ready. */
export interface Circuit {
  /** SHA-256 of the circuit's canonical bytes. */
  circuit_digest?: string;
  /** Digest of its plugin's component. */
  component: string;
  /** The cost of the Ethereum contract that verifies its proofs. Missing if no contract can. */
  contract?: ContractCost;
  /** The estimated memory for its keys and a proof. */
  estimate?: Json;
  /** The field of its public inputs: `pallas-base`, `bn254-scalar` or `bls12-381-scalar`. */
  field?: string;
  /** The names of its gates. */
  gates?: string[];
  /** Its id, computed from the component and the parameters. */
  id: string;
  /**
   * The number of inputs that each proof covers, if they are proved together. Shape, public inputs and
   * key are those of one input.
   */
  inputs?: number;
  /** Digest of its verifying key. */
  key_digest?: string;
  /** Warnings about the circuit. */
  lints?: Lint[];
  /** The complete parameters. */
  params: Json;
  /** `name@version` of the plugin. */
  plugin?: string;
  /** Why it was rejected. */
  problem?: Problem;
  /** The exact size of its proofs. */
  proof_bytes?: number;
  /** Its public inputs in the plugin's order. */
  public_inputs?: PublicInput[];
  /** Its named regions in the order of their rows: the 64 names with the most rows. */
  regions?: NamedRegions[];
  /** When it was registered. */
  registered_at: string;
  /** Its ceremony's parameters, if it needs any and has no contract. */
  setup?: CircuitSetup;
  /** k, columns, degree, rows. */
  shape?: Shape;
  /** Its state. */
  state: CircuitState;
  /** A large circuit's verifying key in hex, if workers have stored it. `key_digest` covers it. */
  verifying_key?: string;
}

/**
 * A circuit's verifying key.
 * halo2 keys have no binary form. A verifier makes the key from the circuit's canonical bytes and
 * compares its digest with this one.
 */
export interface CircuitKey {
  /** In the answer to a revocation: the other digests of the same halo2 key, which are revoked too. */
  also_revoked?: string[];
  /** The circuit. */
  circuit: string;
  /** SHA-256 of the circuit's canonical bytes. */
  circuit_digest: string;
  /** The key's digest: a hash over proof system, crate versions, k, circuit and pinned key. */
  key_digest: string;
  /** Its published names, each with the key's version. */
  names: string[];
  /** The exact size of its proofs. */
  proof_bytes: number;
  /** Set if the key is revoked. */
  revoked?: Revocation;
  /** The path of these bytes on this node. */
  url: string;
}

/** A request for a plugin's circuit. */
export interface CircuitRequest {
  /** Its parameters. Default: the plugin's own. */
  params?: Sent;
  /** The plugin. */
  plugin: PluginRef;
}

/** The parameters that a circuit's proofs depend on. */
export interface CircuitSetup {
  /** The proof system, such as `halo2-kzg-poseidon`. */
  backend: string;
  /** Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs. */
  forgeable: boolean;
  /** SHA-256 of the ceremony's parameters. */
  params_digest: string;
}

/**
 * The state of a circuit.
 * - `preparing`: A worker is building the circuit and its keys.
 * - `ready`: The circuit can be used.
 * - `rejected`: The circuit was rejected; `problem` has the reason.
 */
export type CircuitState = "preparing" | "ready" | "rejected";

/** A coordinator. */
export interface ClusterMember {
  /** Its id. */
  id: number;
  /** The number of log entries that it lacks. Missing if the leader has no information. */
  lag?: number;
  /** Whether it is the leader. */
  leader: boolean;
  /** Whether it is a voter. A learner is not. */
  voter: boolean;
}

/** The coordinators. */
export interface ClusterStanding {
  /** Index of the last entry that the leader has applied. */
  applied?: number;
  /** The id of the leader. */
  leader?: number;
  /** The members by id. */
  members: ClusterMember[];
  /** Its name. */
  name: string;
  /** The Raft term. */
  term: number;
}

/** One stable error code with its texts. */
export interface Code {
  /** The stable name, `family.item`. */
  code: string;
  /** What happened, or when this error occurs. */
  meaning: string;
  /** The HTTP status of an answer that carries it. */
  status: number;
  /** The error in one line; also the `title` of the problem document. */
  title: string;
  /** What the caller can do about it. */
  what_to_do: string;
}

/** All stable error codes. */
export interface CodeTable {
  /** The codes by family. */
  errors: Code[];
}

/** A polynomial that is zero on every row on which its selectors are on. */
export interface ConstraintFormula {
  /** The author's name for its gate. */
  gate: string;
  /** The author's name for it. It may be empty. */
  name: string;
  /** The polynomial without them. A very long part is written as `(...)`. */
  polynomial: string;
  /** Its selectors. */
  selectors: string[];
}

/** The contract that verifies a circuit's proofs on Ethereum. */
export interface Contract {
  /** Its ABI. */
  abi: Json;
  /** Its cost on Ethereum. */
  cost: ContractCost;
  /** Digest of the verifying key that it contains. */
  key_digest: string;
  /** The `settings` for solc's JSON input. */
  solc_settings: Json;
  /** The version of solc to compile it with. */
  solc_version: string;
  /** Its source in Solidity. A call with a task's `calldata` reverts unless the proof is valid. */
  solidity: string;
}

/** A contract's cost on Ethereum, and the parameters that its proofs depend on. */
export interface ContractCost {
  /** The size in bytes of the calldata with public inputs and a proof. */
  calldata_bytes: number;
  /** The size of its code in bytes, within 2%. */
  code_bytes: number;
  /** The most bytes of code that Ethereum accepts. */
  code_bytes_max: number;
  /** Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs. */
  forgeable: boolean;
  /** The gas of a verifying transaction, within 2%. Each zero byte of calldata saves 12. */
  gas: number;
  /** SHA-256 of the ceremony's parameters. */
  params_digest: string;
}

/** The delivery of an event. */
export interface Delivery {
  /** The number of attempts that the current leader knows of. */
  attempts: number;
  /** When it was delivered or given up. */
  ended_at?: string;
  /** The kind of event. */
  event: EventKind;
  /** The event's `webhook-id`, the same in all attempts. */
  id: string;
  /** When the last attempt ended. */
  last_attempt_at?: string;
  /**
   * Why the last attempt failed: `unresolved`, `denied`, `connect`, `tls`, `timeout`, `answer`,
   * `status`, `forgotten` or `unattempted`.
   */
  last_failure?: string;
  /** The HTTP status of the last answer. */
  last_status?: number;
  /** When the next attempt will be made. */
  next_attempt_at?: string;
  /** When the event was created. */
  since: string;
  /** Its state. */
  state: DeliveryState;
  /** The task. */
  task: string;
}

/** A webhook's deliveries: the waiting ones, oldest first, then the others, newest first. */
export interface DeliveryList {
  /** The deliveries. */
  deliveries: Delivery[];
  /** Whether there are more waiting events than shown. */
  more: boolean;
}

/**
 * The state of a delivery.
 * - `pending`: The event is waiting or being retried.
 * - `delivered`: The receiver accepted the event.
 * - `dead`: The event was given up. It can be sent again with a replay.
 */
export type DeliveryState = "pending" | "delivered" | "dead";

/** A circuit for people: a picture of its layout, and its constraints as formulas. */
export interface Drawing {
  /** The first constraints of its gates. */
  constraints: ConstraintFormula[];
  /** Its first lookups. */
  lookups: LookupFormula[];
  /** The number of further constraints and lookups. */
  more: number;
  /** The picture as an SVG document without scripts. Absent if it would have more than 3 MiB. */
  svg?: string;
}

/**
 * The field elements of one public input. A single element is written without brackets. Answers have
 * `0x` and 64 lower-case hex digits. Requests may also have fewer digits, or decimal digits.
 */
export type Elements = string | string[];

/** The estimated cost of an attempt. */
export interface Estimate {
  /** The basis of the estimate, such as `measured 12 times here` or `predicted from the shape`. */
  basis: string;
  /** The expected time. */
  duration_ms: number;
  /** The reserved memory. */
  memory_bytes: number;
  /** The number of threads. */
  threads: number;
}

/**
 * The kinds of events.
 * - `task.done`: A proof was made and verified.
 * - `task.failed`: A task failed.
 * - `task.cancelled`: A task was cancelled.
 */
export type EventKind = "task.done" | "task.failed" | "task.cancelled";

/** The state of a task, and what it waits for. */
export interface Explanation {
  /** The number of tasks that will start before this one, if it can start. */
  ahead?: number;
  /** Whether there are more than `ahead`, because counting has a limit. */
  ahead_is_more: boolean;
  /** Its deadline. */
  deadline?: string;
  /** The estimated time until it is done, in milliseconds. Missing if it cannot be estimated. */
  ends_in_ms?: number;
  /** The estimated cost of an attempt. */
  estimate: Estimate;
  /** The total number of queued tasks. */
  queued: number;
  /** The estimated time until it starts, in milliseconds. Missing if it cannot be estimated. */
  starts_in_ms?: number;
  /** Its state. */
  state: TaskState;
  /** The explanation in one sentence. */
  summary: string;
  /** The task. */
  task: string;
  /** The tenant that owns it. */
  tenant: string;
  /** The tenant's number of running attempts. */
  tenant_running: number;
  /** What it waits for. */
  wait: Wait;
  /** The tenant's weight. The default is 100. */
  weight: number;
}

/** A constraint, lookup or copy that fails on one or more rows. */
export interface Failure {
  /** The cells that it reads. */
  cells?: Cell[];
  /** Index of the constraint within its gate. */
  constraint?: number;
  /** The author's name for it. */
  constraint_name?: string;
  /** `constraint`, `unusable_row`, `lookup`, `copy`, `accumulator` or `malformed`. */
  fault: string;
  /** Index of the gate. */
  gate?: number;
  /** The author's name for it. */
  gate_name?: string;
  /** Index of the lookup. */
  lookup?: number;
  /** The failure in one sentence, without values. */
  message: string;
  /** The region of that row. */
  region?: Region;
  /** The first row on which it fails. */
  row: number;
  /** The number of rows on which it fails. */
  rows: number;
}

/** The result of verifying a proof file. */
export interface FileVerdict {
  /** Id of the expected circuit. Empty if no key of `keys` or `key_name` matched. */
  circuit: string;
  /** Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof. */
  forgeable?: boolean;
  /** Digest of its verifying key, and so the key that matched. Empty if none did. */
  key_digest: string;
  /** For a request with `key_name`: the newest version of the name that has this key. */
  key_version?: number;
  /** The public inputs by name. Empty unless the proof is valid. */
  public_inputs: PublicInputs;
  /** Why it is not valid. */
  reason?: string;
  /** Set if that key is revoked. Then the proof is not valid. */
  revoked?: Revocation;
  /**
   * The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
   * trust it.
   */
  trusted_ceremony?: string;
  /**
   * Whether the proof is valid for the expected key and public inputs, the key is not revoked, and the
   * request compares all that the plugin requires.
   */
  valid: boolean;
}

/**
 * A request to verify a proof file. It must have `circuit`, `key`, `keys` or `key_name`, because a file
 * cannot choose its own key.
 */
export interface FileVerifyRequest {
  /** Id of the circuit that the proof must be for. */
  circuit?: string;
  /** The proof file: its text as a string, or its JSON object. */
  file: Sent;
  /** Digest of the verifying key that the proof must be for. A circuit on the node must have this key. */
  key?: string;
  /**
   * In place of those: a name under which the caller's tenant has published keys. Each of them counts
   * unless it is revoked.
   */
  key_name?: string;
  /** In place of `circuit` and `key`: the digests of the keys to accept. An empty list is an error. */
  keys?: string[];
  /**
   * By name, the values of which a public input must have one, such as recent roots. Each value has all
   * rows of the public input, for one input of the proof. A name such as `root,last_index` takes the
   * elements of both in each value. An empty list is an error.
   */
  one_of?: Record<string, Elements[]>;
  /**
   * The values that some or all of the public inputs must have. A list of all public signals may stand
   * here too, alone or under the name `*`.
   */
  public_inputs?: PublicInputs;
}

/** One GPU of a worker. */
export interface Gpu {
  /** Its free memory when the worker started. */
  memory_bytes: number;
  /** The card's model. */
  name: string;
}

/** Whether the node accepts work, with the checks of what it depends on. */
export interface Health {
  /** The checks by name. */
  checks: Check[];
  /** The node's id. Only a caller with a key gets it. */
  node?: string;
  /**
   * Whether the node accepts requests: the check `ledger` passes. The other checks are informative;
   * requests that need them fail with a specific code.
   */
  ready: boolean;
  /** The node's version. Only a caller with a key gets it. */
  version?: string;
}

/** An API key without its secret. */
export interface Key {
  /** When it was created. */
  created_at: string;
  /** When it expires. */
  expires_at?: string;
  /** Its public part. */
  id: string;
  /** A note about its purpose. */
  label: string;
  /** When it was revoked. */
  revoked_at?: string;
  /** Its role. */
  role: Role;
  /** The tenant that owns it. */
  tenant: string;
}

/** API keys. */
export interface KeyList {
  /** The keys by their public parts. */
  keys: Key[];
}

/** A request to create an API key. */
export interface KeyRequest {
  /** When it expires. Default: never. */
  expires_at?: string | Date;
  /** A note about its purpose: at most 128 bytes of plain text. */
  label?: string;
  /** Its role. */
  role: Role;
  /** The tenant. It must exist. */
  tenant: string;
}

/** A warning about a valid circuit: a possible mistake of its author. */
export interface Lint {
  /** A stable code, such as `lint.gate_never_on`. These are not error codes. */
  code: string;
  /** The warning. */
  detail: string;
  /** The affected item: a gate, a column or a public input. */
  item: string;
}

/** The answer of a running process. */
export interface Live {
  /** Always true. */
  live: boolean;
}

/** A proof about the log. Check it against the checkpoint in the same answer. */
export interface LogProof {
  /** The newest signed checkpoint, of `size` leaves or more. */
  checkpoint: string;
  /** The hashes, 64 hexadecimal digits each, in the order of RFC 9162. */
  hashes: string[];
  /** The index of the proven leaf, or the log's earlier size. */
  of: number;
  /** Their root hash, 64 hexadecimal digits. */
  root: string;
  /** The number of leaves that the proof is for. */
  size: number;
}

/** A lookup: on each row, the inputs are a row of the table. */
export interface LookupFormula {
  /** The inputs' expressions. */
  inputs: string[];
  /** The table's columns or expressions. */
  table: string[];
}

/** The identity of the caller. */
export interface Me {
  /** The public part of the key, or the subject of the token. */
  credential: string;
  /** The caller's role. */
  role: Role;
  /** The tenant. */
  tenant: string;
  /** The tenant's usage. */
  usage: Usage;
}

/** All regions with the same name, except for numbers in it: the rounds of a loop are one entry. */
export interface NamedRegions {
  /** The sum of their cells: rows times columns. */
  cells: number;
  /** The row after the last region. */
  end_row: number;
  /** The first row of the first region. */
  first_row: number;
  /** Namespaces and name, joined by `/`. `#` replaces numbers. */
  name: string;
  /** The number of regions. */
  regions: number;
  /** The sum of their rows. Regions may be side by side. */
  rows: number;
}

/**
 * When a plugin's bare name means a version.
 * - `automatic`: While it is the newest ready release, and no other version is pinned.
 * - `pinned`: Until another version is pinned, or this one is retired.
 * - `standby`: Only while no other version is ready.
 */
export type Naming = "automatic" | "pinned" | "standby";

/** A new API key. Its `Debug` form leaves the secret out. */
export interface NewKey {
  /** The key's record. */
  key: Key;
  /**
   * The key itself. Only this answer has it, and repetitions of the request with the same Idempotency-
   * Key.
   */
  secret: string;
}

/** The state of the cluster. */
export interface Overview {
  /** The time of this state, by the leader's clock. */
  at: string;
  /** The coordinators. */
  cluster: ClusterStanding;
  /** The numbers of unfinished tasks. */
  tasks: TaskCounts;
  /** The number of tenants. */
  tenant_count: number;
  /** The tenants with the most unfinished tasks, largest first; at most 100. */
  tenants: TenantLoad[];
  /** The workers that are connected, lost or in quarantine, by name. */
  workers: WorkerInfo[];
}

/** A plugin. Its description is available after the inspection. */
export interface Plugin {
  /** The proof system, such as `halo2-ipa`. */
  backend?: string;
  /** Size of the component. */
  bytes: number;
  /** Id of the circuit for the default parameters. */
  default_circuit?: string;
  /** The default parameters. */
  default_params?: Json;
  /** SHA-256 of the component. It identifies the plugin. */
  digest: string;
  /** The field, such as `pallas-base`. */
  field?: string;
  /** JSON Schema of one input. */
  input_schema?: Json;
  /** Warnings about the circuit for the default parameters. */
  lints?: Lint[];
  /** Its name. */
  name?: string;
  /** JSON Schema of the parameters. */
  params_schema?: Json;
  /** Why it was rejected. */
  problem?: Problem;
  /** The public inputs of its circuits. */
  public_inputs?: PublicInputName[];
  /** When it was first uploaded. */
  registered_at: string;
  /** Which other tenants may use it. Missing if another tenant shares it with the caller. */
  sharing?: Sharing;
  /** The first trusted publisher who signed it, or else the first: `ed25519:` and the public key in hex. */
  signer?: string;
  /** Its state. */
  state: PluginState;
  /** A summary in one sentence. */
  summary?: string;
  /** The task that inspects the plugin. Only its owner sees it, until the inspection ends. */
  task?: string;
  /** Its version. */
  version?: string;
}

/** All plugins by name and version, without schemas and warnings. */
export interface PluginList {
  /** The plugins. */
  plugins: Plugin[];
}

/** A plugin: its name, name@version, or the digest of its component. */
export type PluginRef = string;

/** The settings that a plugin's owner has for one version. */
export interface PluginSettings {
  /** Whether a file of `aureole apply` chose `naming`, so that the next file may change it. */
  declared: boolean;
  /** When the bare name means this version. */
  naming: Naming;
  /** All publishers who signed it, oldest first. Each signed upload can add one. */
  signers: string[];
  /** Whether the tenants that it is shared with are refused its component. */
  use_only: boolean;
}

/** Changes a plugin's settings. Missing fields keep their value. */
export interface PluginSettingsRequest {
  /** `aureole apply` sends true. It is read only together with `naming`, and is then false by default. */
  declared?: boolean;
  /** When the bare name means this version. */
  naming?: Naming;
  /** Whether the tenants that it is shared with are refused its component. */
  use_only?: boolean;
}

/**
 * The state of an uploaded plugin.
 * - `inspecting`: A worker is inspecting the plugin.
 * - `ready`: The plugin can be used.
 * - `rejected`: The inspection rejected the plugin, or its signers are no longer trusted; `problem` has
 * the reason.
 * - `retired`: The plugin gets no new circuits or tasks.
 */
export type PluginState = "inspecting" | "ready" | "rejected" | "retired";

/** An upload or a sharing that the caller plans. */
export interface PreflightRequest {
  /** The plugin's name. It is checked only together with `version`. */
  name?: string;
  /** Whether it will be made public. */
  public?: boolean;
  /** The signature of that upload, as in its header. */
  signature?: string;
  /** The tenants that it will be shared with. */
  tenants?: string[];
  /** Whether the component will be uploaded. */
  upload?: boolean;
  /** The plugin's version. */
  version?: string;
}

/** An error document (RFC 9457). */
export interface Problem {
  /** The stable code; `GET /api/v1/errors` lists all. */
  code: string;
  /** The details of this error. */
  detail: string;
  /** The constraints that the input does not satisfy. */
  failures?: Failure[];
  /** A JSON pointer to the wrong value in the body or the input. */
  path?: string;
  /** The id of the request, which its log lines contain. */
  request_id?: string;
  /** The seconds to wait before the next try. */
  retry_after?: number;
  /** The HTTP status. */
  status: number;
  /** The affected task. */
  task?: string;
  /** The error in one line. */
  title: string;
  /** The path of the code's explanation. */
  type: string;
}

/** A proof with its public inputs. */
export interface ProofClaim {
  /** The proof in standard base64 with padding. */
  proof: string;
  /**
   * The public inputs by name, as a task shows them. A task's `public_signals` may stand here too, alone
   * or under the name `*`.
   */
  public_inputs: PublicInputs;
}

/** A finished task's proof. */
export interface ProofRecord {
  /** The bytes in base64. Missing in lists. */
  base64?: string;
  /** The size in bytes. */
  bytes: number;
  /**
   * The public inputs and the proof as the circuit's contract on Ethereum takes them: `0x` and hex
   * digits. Missing in lists, and for circuits without a contract.
   */
  calldata?: string;
  /** SHA-256 of the bytes. */
  digest: string;
  /** Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge such a proof. */
  forgeable?: boolean;
  /**
   * The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
   * trust it.
   */
  trusted_ceremony?: string;
  /** The path of the bytes on this node. */
  url: string;
}

/** One input's part of a proof of several. */
export interface ProvedInput {
  /** Its public inputs by name. */
  public_inputs: PublicInputs;
}

/** A public input: consecutive cells of an instance column. */
export interface PublicInput {
  /** The instance column. */
  column: number;
  /** Its name. */
  name: string;
  /** The number of field elements, after those of earlier public inputs in the same column. */
  rows: number;
}

/** The description of a public input. */
export interface PublicInputName {
  /** Its name. */
  name: string;
  /** Its meaning. */
  summary: string;
}

/** A tenant's quotas. A missing quota means that only the cluster's limits apply. */
export interface Quotas {
  /** Core-seconds in each hour. */
  core_seconds?: number;
  /** The number of unfinished tasks. */
  live_tasks?: number;
  /** The total bytes of their inputs. */
  queued_bytes?: number;
  /** The total bytes of the tenant's plugins, without retired ones. */
  stored_bytes?: number;
}

/** A row of a region. */
export interface Region {
  /** Namespaces and name, joined by `/`. */
  name: string;
  /** The offset from the region's first row. */
  offset: number;
}

/** The revocation of a key. */
export interface Revocation {
  /** When it was revoked. */
  at: string;
  /** The key's digest. */
  key_digest: string;
  /** The reason. */
  reason: string;
}

/** A request to revoke a circuit's key. */
export interface RevocationRequest {
  /** The reason, shown with every proof under this key: 1 to 512 bytes of plain text. */
  reason: string;
}

/**
 * The role of an API key.
 * - `admin`: Manages the cluster.
 * - `author`: Publishes plugins, and uses them.
 * - `submitter`: Uses plugins.
 * - `auditor`: Reads everything of its tenant.
 */
export type Role = "admin" | "author" | "submitter" | "auditor";

/** The numbers of a circuit. `more` contains further ones. */
export interface Shape {
  /** Advice columns. */
  advice_columns: number;
  /** The highest degree of gates and lookups. */
  degree: number;
  /** Fixed columns. */
  fixed_columns: number;
  /** Instance columns. */
  instance_columns: number;
  /** The circuit has 2^k rows. */
  k: number;
  /** The number of used rows. */
  rows_used: number;
}

/** Which other tenants may use a plugin. */
export type Sharing = {
  visibility: "private" | "public";
} | {
  visibility: "shared";
  /** Their names. */
  with: string[];
};

/**
 * The current stage of a task.
 * - `queue`: The task waits for a worker.
 * - `circuit`: The task waits until its circuit is prepared.
 * - `compile`: The component is being compiled.
 * - `inspect`: The plugin's description and circuit are being read.
 * - `keygen`: The keys are being made.
 * - `witness`: The plugin is computing the witness.
 * - `check`: The witness is being checked.
 * - `prove`: The proof is being made.
 * - `verify`: The proof is being verified, by another process than the one that made it.
 * - `other`: A stage that this version of the client does not know.
 */
export type Stage = "queue" | "circuit" | "compile" | "inspect" | "keygen" | "witness" | "check" | "prove" | "verify" | "other";

/** A task. It never contains the input. */
export interface Task {
  /** The newest attempts, oldest first. */
  attempts: Attempt[];
  /** Id of its circuit. */
  circuit?: string;
  /** Its deadline. */
  deadline?: string;
  /** Where its proof was made: `gpu` or `cpu`. */
  device?: string;
  /** When it was erased. An erased task has no proof, public inputs, receipt or labels. */
  erased_at?: string;
  /** Why it failed. */
  error?: Problem;
  /** When it ended. */
  finished_at?: string;
  /** Its id. */
  id: string;
  /** Its kind. */
  kind: TaskKind;
  /** The labels that it was submitted with. */
  labels?: Record<string, string>;
  /** `name@version` of its plugin, or the component's digest. */
  plugin?: string;
  /** 0 to 9. Tasks with 9 run first. */
  priority: number;
  /**
   * The processor time of the attempt that ended the task, in milliseconds, as it is billed. Missing if
   * no worker reported it.
   */
  processor_ms?: number;
  /** The proof. */
  proof?: ProofRecord;
  /**
   * The public inputs by name. In a proof of several inputs, each name has the elements of all inputs,
   * in order.
   */
  public_inputs?: PublicInputs;
  /**
   * The same values as snarkjs lists them: in decimal, and in the order of the contract. Missing in
   * lists, and for circuits without a contract.
   */
  public_signals?: string[];
  /** The proof's position in the log of proofs. */
  receipt?: TaskReceipt;
  /** Its current stage. */
  stage?: Stage;
  /** Its state. */
  state: TaskState;
  /** When it was submitted. */
  submitted_at: string;
  /** The tenant that owns it. */
  tenant: string;
  /** The time of each stage. */
  timings_ms?: Timings;
  /** For a proof of several inputs: one entry for each input, in order. */
  together?: ProvedInput[];
}

/** The numbers of unfinished tasks. */
export interface TaskCounts {
  /** Tasks that wait for a worker, or for the pause after a lost attempt. */
  queued: number;
  /** Running tasks. */
  running: number;
  /** Tasks that wait for their circuit. */
  waiting: number;
}

/** The progress of a watched task, with estimates. */
export interface TaskEvent {
  /** The number of its newest attempt; 0 before the first. */
  attempt: number;
  /** The estimated time until it is done, in milliseconds. Missing if it cannot be estimated. */
  ends_in_ms?: number;
  /** Why it failed. */
  error?: Problem;
  /** Its current stage. */
  stage?: Stage;
  /** The estimated time until it starts, in milliseconds. Missing if it cannot be estimated. */
  starts_in_ms?: number;
  /** Its state. */
  state: TaskState;
  /** What it waits for, in one sentence. */
  summary?: string;
  /** The task. */
  task: string;
}

/** Selects the items of a list. */
export interface TaskFilter {
  /** Tasks in this state only. */
  state?: TaskState;
  /** Tasks of this plugin only. */
  plugin?: string;
  /** Tasks of this circuit only. */
  circuit?: string;
  /** Tasks that failed with this code only. */
  code?: string;
  /** Tasks with this label only, as `name=value`. The value must match exactly. */
  label?: string;
  /**
   * Tasks of this tenant only. Only an administrator sees another tenant's tasks; other callers get an
   * empty list.
   */
  tenant?: string;
  /** Only tasks submitted at this time or later. */
  since?: string | Date;
  /** Only tasks submitted before this time. */
  until?: string | Date;
  /**
   * The order. `newest` (the default) and `oldest` sort by submission time. `ended` lists only finished
   * tasks that are not erased, latest end first, and cannot be combined with state, plugin, circuit,
   * code, label, since or until.
   */
  sort?: "newest" | "oldest" | "ended";
  /** The maximum number of items. Default: 50. */
  limit?: number;
  /** The `next` of the previous page. */
  before?: string;
}

/**
 * The kind of a task.
 * - `inspect`: Inspect an uploaded plugin.
 * - `prepare`: Prepare a circuit and its keys.
 * - `prove`: Prove.
 */
export type TaskKind = "inspect" | "prepare" | "prove";

/** A page of tasks, newest first. */
export interface TaskPage {
  /** The value for `before` to get the next page; missing on the last page. */
  next?: string;
  /** The tasks. If few match the filters, a page before the last may be short or empty. */
  tasks: Task[];
}

/** The position of a task's proof in the log of proofs. */
export interface TaskReceipt {
  /** The index of its leaf. */
  leaf: number;
  /** SHA-256 of the public inputs, 32 little-endian bytes each, in the circuit's order. */
  public_inputs_digest: string;
  /**
   * The salt of the leaf's commitment to the public inputs. With it and the public inputs, anyone can
   * check that the leaf belongs to them.
   */
  salt: string;
  /** The path of the receipt on this node. */
  url: string;
}

/** A request for a proof: of a circuit by its id, or of a plugin's circuit. */
export interface TaskRequest {
  /** Id of the circuit. Exactly one of `circuit` and `plugin` is required. */
  circuit?: string;
  /** The deadline: an unfinished task fails then. Default: none. */
  deadline?: string | Date;
  /** The input. */
  input: Sent;
  /**
   * The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes in
   * all. They are stored unencrypted.
   */
  labels?: Record<string, string>;
  /** Parameters for the plugin. Default: the plugin's own. */
  params?: Sent;
  /** The plugin: a name, name@version, or the component's digest. */
  plugin?: PluginRef;
  /** 0 to 9. Tasks with 9 run first. */
  priority?: number;
}

/**
 * The state of a task.
 * - `queued`: The task waits for a worker or for its circuit.
 * - `running`: A worker runs the task.
 * - `done`: The proof was made and verified.
 * - `failed`: The task failed; `error` has the reason.
 * - `cancelled`: A client cancelled the task.
 */
export type TaskState = "queued" | "running" | "done" | "failed" | "cancelled";

/** A tenant. */
export interface Tenant {
  /** When it was created. Missing for the default tenant until it is changed. */
  created_at?: string;
  /** Its name. */
  id: string;
  /** Its quotas. */
  quotas: Quotas;
  /** Whether the tenant is suspended. */
  suspended: boolean;
  /** Its share of the workers when several tenants have queued tasks. The default is 100. */
  weight: number;
}

/** All tenants. */
export interface TenantList {
  /** The tenants by name. */
  tenants: Tenant[];
}

/** The load of a tenant. */
export interface TenantLoad {
  /** All failed tasks. */
  failed: number;
  /** Unfinished tasks. */
  live: number;
  /** All finished proofs. */
  proofs: number;
  /** Running attempts. */
  running: number;
  /** Its name. */
  tenant: string;
}

/** Creates or changes a tenant. Missing fields keep their value, or get the default for a new tenant. */
export interface TenantRequest {
  /** Replaces all quotas: a missing one is removed. */
  quotas?: Quotas;
  /** Whether the tenant is suspended. */
  suspended?: boolean;
  /** 1 to 10,000. */
  weight?: number;
}

/** The time of each stage in milliseconds, for the attempt that ended the task. */
export interface Timings {
  /** Checking it. */
  check?: number;
  /** Compiling the component. */
  compile?: number;
  /** Describing the plugin. */
  inspect?: number;
  /** Making keys. */
  keygen?: number;
  /** Making the proof. */
  prove?: number;
  /** From submission to the start on a worker. */
  queue?: number;
  /** From submission to the end, with all attempts and waits. */
  total?: number;
  /** Verifying. */
  verify?: number;
  /** Computing the witness. */
  witness?: number;
}

/** A request for the circuit whose proofs cover several inputs of another. */
export interface TogetherCircuitRequest {
  /** The number of inputs of each proof, 1 to 64. */
  inputs: number;
}

/** A request for one proof of several inputs: of a circuit by its id, or of a plugin's circuit. */
export interface TogetherRequest {
  /** Id of the circuit, for any number of inputs. Exactly one of `circuit` and `plugin` is required. */
  circuit?: string;
  /** The deadline: an unfinished task fails then. Default: none. */
  deadline?: string | Date;
  /** The inputs, 1 to 64. */
  inputs: Sent[];
  /**
   * The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes in
   * all. They are stored unencrypted.
   */
  labels?: Record<string, string>;
  /** Parameters for the plugin. Default: the plugin's own. */
  params?: Sent;
  /** The plugin: a name, name@version, or the component's digest. */
  plugin?: PluginRef;
  /** 0 to 9. Tasks with 9 run first. */
  priority?: number;
}

/** A tenant's usage and quotas. */
export interface Usage {
  /** All used core-seconds. */
  core_seconds: number;
  /** Core-seconds used in this hour. */
  core_seconds_this_hour: number;
  /** All failed tasks. */
  failed: number;
  /** The total bytes of all inputs. */
  input_bytes: number;
  /** The number of unfinished tasks. */
  live_tasks: number;
  /** The number of its plugins. */
  plugins: number;
  /** All finished proofs. */
  proofs: number;
  /** The total bytes of their inputs. */
  queued_bytes: number;
  /** Its quotas. */
  quotas: Quotas;
  /** The number of running attempts. */
  running: number;
  /** The total bytes of its plugins. */
  stored_bytes: number;
  /** All accepted tasks. */
  tasks: number;
  /** The tenant. */
  tenant: string;
}

/** The result of a verification. */
export interface Verdict {
  /** Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof. */
  forgeable?: boolean;
  /** Why it is not valid. */
  reason?: string;
  /** Set if the circuit's key is revoked. Then the proof is not valid. */
  revoked?: Revocation;
  /**
   * The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
   * trust it.
   */
  trusted_ceremony?: string;
  /**
   * Whether the proof is valid for the circuit's key and these public inputs, and the key is not
   * revoked.
   */
  valid: boolean;
  /** Whether the proof itself is valid, regardless of a revoked key. Older nodes leave this out. */
  verifies?: boolean;
}

/** The verdicts. */
export interface VerifyBatchReport {
  /** Whether all proofs are valid. */
  valid: boolean;
  /** One verdict for each proof, in the same order. */
  verdicts: Verdict[];
}

/** A request to verify several proofs of one circuit. */
export interface VerifyBatchRequest {
  /** Id of the circuit. */
  circuit: string;
  /** The proofs, 1 to 64. */
  proofs: ProofClaim[];
}

/** A request to verify a proof. */
export interface VerifyRequest {
  /** Id of the circuit. */
  circuit: string;
  /** The proof in standard base64 with padding. */
  proof: string;
  /**
   * The public inputs by name, as a task shows them. A task's `public_signals` may stand here too, alone
   * or under the name `*`.
   */
  public_inputs: PublicInputs;
}

/** A published name and its keys. */
export interface VerifyingKey {
  /** The name. */
  name: string;
  /** The tenant that owns it. Each tenant has its own names. */
  tenant: string;
  /**
   * The keys, newest first. The first is the current one. Earlier ones still verify their proofs, unless
   * they are revoked.
   */
  versions: VerifyingKeyVersion[];
}

/** Published names and revoked keys. */
export interface VerifyingKeyList {
  /** The names in alphabetical order. */
  keys: VerifyingKey[];
  /** The revoked keys of the circuits that the caller may use, published or not. */
  revocations: Revocation[];
}

/** A request to publish a circuit's key. */
export interface VerifyingKeyRequest {
  /** The circuit. */
  circuit: string;
}

/**
 * The state of a published key.
 * - `current`: The current key, for new proofs.
 * - `superseded`: A newer key has replaced it. It still verifies its proofs.
 * - `revoked`: Revoked: its proofs are no longer valid.
 */
export type VerifyingKeyState = "current" | "superseded" | "revoked";

/** A version of a published key. */
export interface VerifyingKeyVersion {
  /** The circuit. */
  circuit: string;
  /** The key's digest. */
  key_digest: string;
  /** When it became the current one. */
  published_at: string;
  /** Set if the key is revoked. */
  revoked?: Revocation;
  /** Its state. */
  state: VerifyingKeyState;
  /** Its number, from 1. */
  version: number;
}

/**
 * What a task waits for.
 * - `ended`: Nothing: it has ended.
 * - `result`: The result: a worker runs the task.
 * - `circuit`: The preparation of its circuit.
 * - `back_off`: The pause after a lost attempt.
 * - `worker`: A worker: none is connected, or no connected one can run the task.
 * - `larger_worker`: A worker with more memory than the connected ones.
 * - `memory`: Memory that other tasks use at the moment.
 * - `slot`: A slot: all are in use.
 * - `turn`: Other tasks that come first.
 * - `nothing`: Nothing: it starts at once.
 * - `other`: A reason that this version of the client does not know.
 */
export type Wait = "ended" | "result" | "circuit" | "back_off" | "worker" | "larger_worker" | "memory" | "slot" | "turn" | "nothing" | "other";

/** A webhook. */
export interface Webhook {
  /** When it was created. */
  created_at: string;
  /**
   * When the webhook was disabled, because the receiver answered 410. Events wait for as long as failed
   * ones are retried. A delivered test event enables the webhook again.
   */
  disabled_at?: string;
  /** The events that it sends. */
  events: EventKind[];
  /** Its id. */
  id: string;
  /** The number of events that were dropped because too many were waiting. */
  missed: number;
  /** The number of waiting events. */
  pending: number;
  /**
   * Until this time, events are also signed with the previous secret. Missing unless the secret was
   * changed.
   */
  previous_secret_until?: string;
  /** Whether events contain the task's public inputs. */
  public_inputs: boolean;
  /** The secret for checking signatures, `whsec_...`. Only the answer that created it has it. */
  secret?: string;
  /** The tenant whose events it sends. Missing if the leader runs 0.2.0. */
  tenant?: string;
  /** The receiver's URL. */
  url: string;
}

/** A tenant's webhooks. */
export interface WebhookList {
  /** The webhooks. */
  webhooks: Webhook[];
}

/** A request to create a webhook. */
export interface WebhookRequest {
  /** The events to send, at least one. Default: all. */
  events?: EventKind[];
  /** Whether events contain the task's public inputs. */
  public_inputs?: boolean;
  /** The receiver's URL, at most 1024 bytes. */
  url: string;
}

/** The result of a test event. */
export interface WebhookTest {
  /** Whether the receiver accepted the event. */
  delivered: boolean;
  /** Why the delivery failed; see [`Delivery::last_failure`]. */
  failure?: string;
  /** Its status. */
  status?: number;
  /** The time of the delivery in milliseconds. */
  took_ms: number;
}

/** A worker that is connected, was lost in the last hour, or has delivered invalid proofs. */
export interface WorkerInfo {
  /** The backends that it proves with, while it is connected. */
  backends?: string[];
  /** The largest k of the ceremony's parameters that it gets for proofs on Ethereum. */
  ceremony_k?: number;
  /** The number of cores that it uses, while it is connected. */
  cores?: number;
  /** Whether it is draining: it finishes its tasks and accepts no more. */
  draining: boolean;
  /** Its GPUs that have passed their test. */
  gpus?: Gpu[];
  /** The number of its invalid proofs. */
  invalid_proofs: number;
  /** Whether it is connected. */
  joined: boolean;
  /** The largest k of a circuit that it accepts. */
  k_max?: number;
  /** The number of its running attempts. */
  leases: number;
  /** When it vanished without draining. A new leader does not know that. */
  lost_at?: string;
  /** The memory of its provers. */
  memory_bytes?: number;
  /** Its name. */
  name: string;
  /** When it was put into quarantine. */
  quarantined_at?: string;
  /** The code of its last failure, from when it is set aside until it completes a task again. */
  set_aside?: string;
  /** The number of tasks that it runs at the same time, while it is connected. */
  slots?: number;
  /** The version of its program. */
  version?: string;
  /** The number of circuits whose keys it has in memory. */
  warm: number;
}

/** The workers. */
export interface WorkerList {
  /** The workers by name. */
  workers: WorkerInfo[];
}
