# Generated from host/api/openapi.json by `python3 host/client/generate.py`. Do not edit.
"""The responses and requests of the REST API."""

from __future__ import annotations

import datetime
from collections.abc import Mapping, Sequence
from typing import Any, Literal, TypedDict, Union

from ._document import Document

CircuitState = Literal["preparing", "ready", "rejected"]
DeliveryState = Literal["pending", "delivered", "dead"]
Elements = Union[str, list[str]]
EventKind = Literal["task.done", "task.failed", "task.cancelled"]
Naming = Literal["automatic", "pinned", "standby"]
PluginRef = str
PluginState = Literal["inspecting", "ready", "rejected", "retired"]
Role = Literal["admin", "author", "submitter", "auditor"]
Stage = Literal["queue", "circuit", "compile", "inspect", "keygen", "witness", "check", "prove", "verify", "other"]
TaskKind = Literal["inspect", "prepare", "prove"]
TaskState = Literal["queued", "running", "done", "failed", "cancelled"]
VerifyingKeyState = Literal["current", "superseded", "revoked"]
Wait = Literal["ended", "result", "circuit", "back_off", "worker", "larger_worker", "memory", "slot", "turn", "nothing", "other"]


class Attempt(Document):
    """One attempt at a task."""

    attempt: int
    """The number of the attempt, from 1."""
    ended_at: str | None
    """When it ended."""
    leased_at: str
    """When the worker got the task."""
    problem: Problem | None
    """Why the attempt failed."""
    worker: str
    """The worker."""


class AuditEntry(Document):
    """One administrative act."""

    act: str
    """The kind of act: `tenant_put`, `key_created`, `key_revoked`, `plugin_shared`, `plugin_retired`,
    `verifying_key_revoked`, `worker_trusted`, `member_added`, `member_removed`, `leader_moved`,
    `certificate_signed`, `blobs_collected`, `archive_accepted`, `plugin_configured`,
    `restore_finished`, `certificate_revoked`, `task_erased`, `webhook_created`, `webhook_changed` or
    `webhook_deleted`."""
    actor: str
    """The actor: the public part of a key, the subject of a token, or the name in a certificate."""
    at: str
    """When it happened."""
    detail: str
    """Details as text."""
    number: int
    """Its number."""
    subject: str | None
    """The changed object: an API key's public part, the digest of a plugin or a verifying key, a
    worker's name, the id of a task, a webhook or a coordinator, the name in a certificate, or an
    archive."""
    tenant: str
    """The affected tenant."""


class AuditFilter(TypedDict, total=False):
    """Selects the items of a list."""

    before: int | None
    """Only acts before this number: the `next` of the previous page."""
    limit: int | None
    """The maximum number of items. Default: 50."""


class AuditTrail(Document):
    """A page of administrative acts."""

    acts: list[AuditEntry]
    """The acts, newest first."""
    next: int | None
    """The value for `before` to get the next page; missing on the last page."""


class BatchItem(Document):
    """The result of one submission: a task or a problem."""

    problem: Problem | None
    """Why the submission was refused."""
    status: int
    """The HTTP status that a single submission would have got."""
    task: Task | None
    """The task."""


class BatchReport(Document):
    """The result of each submission, in the same order."""

    items_: list[BatchItem]
    """One item for each submission."""


_BatchRequestRequired = TypedDict("_BatchRequestRequired", {"tasks": "Sequence[TaskRequest]"}, total=True)


class BatchRequest(_BatchRequestRequired, total=False):
    """A request for several proofs."""


class Bill(Document):
    """The tasks that ended in a period, summed by tenant and plugin."""

    end: str
    """The end of the period that is covered. It is the present if the period has not ended."""
    lines: list[BillLine]
    """One line for each tenant and plugin with tasks, by tenant."""
    start: str
    """The start of the period that is covered. It is later than asked if the cluster has no earlier
    sums."""


class BillLine(Document):
    """One tenant's tasks with one plugin."""

    cancelled: int
    """Tasks that were cancelled."""
    component: str | None
    """The digest of the plugin's component. Two tenants may use one name for different plugins."""
    failed: int
    """Tasks that failed."""
    failed_processor_ms: int
    """The processor time of the attempts with which tasks failed, in milliseconds."""
    gpu_ms: int
    """The clock time of those proofs on their GPU, in milliseconds."""
    gpu_proofs: int
    """The proofs that a GPU has made."""
    input_bytes: int
    """Bytes of the inputs of all those tasks."""
    plugin: str | None
    """`name@version` of the plugin. Missing for uploads that never became a plugin."""
    preparations: int
    """Plugins that were inspected and circuits that were prepared."""
    processor_ms: int
    """The processor time of the proofs and preparations, in milliseconds."""
    proofs: int
    """Proofs that were made. A proof of several inputs counts once."""
    tenant: str
    """The tenant that owns the tasks."""
    unmeasured: int
    """Proofs and preparations without processor time, because their worker has an earlier version."""


class Cell(Document):
    """A cell of a failure. Its `Debug` form hides the value."""

    column: int
    """Index among the columns of the kind."""
    kind: str
    """`advice`, `fixed` or `instance`."""
    name: str
    """The cell as in formulas: `a0`, `f1[+1]`."""
    public_input: str | None
    """The public input in this cell."""
    row: int
    """Row."""
    value: str | None
    """Its value, if requested."""


class Ceremony(Document):
    """One file of a ceremony's public parameters."""

    k: int
    """The file serves circuits of up to 2^k rows."""
    name: str
    """The ceremony's name or fingerprint."""


class CeremonyList(Document):
    """The ceremonies whose public parameters were imported into the cluster."""

    ceremonies: list[Ceremony]
    """One item for each file, sorted by name and k."""


class Check(Document):
    """One thing that the node depends on."""

    detail: str | None
    """An explanation for operators. Only a caller with a key gets it."""
    name: str
    """Its name: `ledger`, `depot`, `workers`, ..."""
    ok: bool
    """Whether the check passes."""


class CheckReport(Document):
    """The result of a check."""

    code: str | None
    """Stable code of the first failure: `witness.unsatisfied`, `witness.lookup`, `witness.shape`."""
    failures: list[Failure]
    """The first sixteen failures."""
    more: int | None
    """The number of further failures."""
    public_inputs: dict[str, Elements] | None
    """The public inputs by name, as a task shows them. Only an input that satisfies the circuit has
    them."""
    satisfied: bool
    """Whether the input satisfies the circuit."""

    def __bool__(self) -> bool:
        return self.get("satisfied") is True


_CheckRequestRequired = TypedDict("_CheckRequestRequired", {"input": "Any"}, total=True)


class CheckRequest(_CheckRequestRequired, total=False):
    """A request to check whether an input satisfies a circuit, without a proof."""

    reveal: bool | None
    """Whether the report contains the values of cells. They are calculated from the input, and are
    neither logged nor stored."""


class Circuit(Document):
    """A circuit. Its shape and digests are available when it is ready."""

    circuit_digest: str | None
    """SHA-256 of the circuit's canonical bytes."""
    component: str
    """Digest of its plugin's component."""
    contract: ContractCost | None
    """The cost of the Ethereum contract that verifies its proofs. Missing if no contract can."""
    estimate: Any
    """The estimated memory for its keys and a proof."""
    field: str | None
    """The field of its public inputs: `pallas-base`, `bn254-scalar` or `bls12-381-scalar`."""
    gates: list[str]
    """The names of its gates."""
    id: str
    """Its id, computed from the component and the parameters."""
    inputs: int | None
    """The number of inputs that each proof covers, if they are proved together. Shape, public inputs and
    key are those of one input."""
    key_digest: str | None
    """Digest of its verifying key."""
    lints: list[Lint]
    """Warnings about the circuit."""
    params: Any
    """The complete parameters."""
    plugin: str | None
    """`name@version` of the plugin."""
    problem: Problem | None
    """Why it was rejected."""
    proof_bytes: int | None
    """The exact size of its proofs."""
    public_inputs: list[PublicInput]
    """Its public inputs in the plugin's order."""
    regions: list[NamedRegions]
    """Its named regions in the order of their rows: the 64 names with the most rows."""
    registered_at: str
    """When it was registered."""
    setup: CircuitSetup | None
    """Its ceremony's parameters, if it needs any and has no contract."""
    shape: Shape | None
    """k, columns, degree, rows."""
    state: CircuitState
    """Its state."""
    verifying_key: str | None
    """A large circuit's verifying key in hex, if workers have stored it. `key_digest` covers it."""


class CircuitKey(Document):
    """A circuit's verifying key.
    halo2 keys have no binary form. A verifier makes the key from the circuit's canonical bytes and
    compares its digest with this one."""

    also_revoked: list[str]
    """In the answer to a revocation: the other digests of the same halo2 key, which are revoked too."""
    circuit: str
    """The circuit."""
    circuit_digest: str
    """SHA-256 of the circuit's canonical bytes."""
    key_digest: str
    """The key's digest: a hash over proof system, crate versions, k, circuit and pinned key."""
    names: list[str]
    """Its published names, each with the key's version."""
    proof_bytes: int
    """The exact size of its proofs."""
    revoked: Revocation | None
    """Set if the key is revoked."""
    url: str
    """The path of these bytes on this node."""


_CircuitRequestRequired = TypedDict("_CircuitRequestRequired", {"plugin": "PluginRef"}, total=True)


class CircuitRequest(_CircuitRequestRequired, total=False):
    """A request for a plugin's circuit."""

    params: Any | None
    """Its parameters. Default: the plugin's own."""


class CircuitSetup(Document):
    """The parameters that a circuit's proofs depend on."""

    backend: str
    """The proof system, such as `halo2-kzg-poseidon`."""
    forgeable: bool
    """Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs."""
    params_digest: str
    """SHA-256 of the ceremony's parameters."""


class ClusterMember(Document):
    """A coordinator."""

    id: int
    """Its id."""
    lag: int | None
    """The number of log entries that it lacks. Missing if the leader has no information."""
    leader: bool
    """Whether it is the leader."""
    voter: bool
    """Whether it is a voter. A learner is not."""


class ClusterStanding(Document):
    """The coordinators."""

    applied: int | None
    """Index of the last entry that the leader has applied."""
    leader: int | None
    """The id of the leader."""
    members: list[ClusterMember]
    """The members by id."""
    name: str
    """Its name."""
    term: int
    """The Raft term."""


class Code(Document):
    """One stable error code with its texts."""

    code: str
    """The stable name, `family.item`."""
    meaning: str
    """What happened, or when this error occurs."""
    status: int
    """The HTTP status of an answer that carries it."""
    title: str
    """The error in one line; also the `title` of the problem document."""
    what_to_do: str
    """What the caller can do about it."""


class CodeTable(Document):
    """All stable error codes."""

    errors: list[Code]
    """The codes by family."""


class ConstraintFormula(Document):
    """A polynomial that is zero on every row on which its selectors are on."""

    gate: str
    """The author's name for its gate."""
    name: str
    """The author's name for it. It may be empty."""
    polynomial: str
    """The polynomial without them. A very long part is written as `(...)`."""
    selectors: list[str]
    """Its selectors."""


class Contract(Document):
    """The contract that verifies a circuit's proofs on Ethereum."""

    abi: Any
    """Its ABI."""
    cost: ContractCost
    """Its cost on Ethereum."""
    key_digest: str
    """Digest of the verifying key that it contains."""
    solc_settings: Any
    """The `settings` for solc's JSON input."""
    solc_version: str
    """The version of solc to compile it with."""
    solidity: str
    """Its source in Solidity. A call with a task's `calldata` reverts unless the proof is valid."""


class ContractCost(Document):
    """A contract's cost on Ethereum, and the parameters that its proofs depend on."""

    calldata_bytes: int
    """The size in bytes of the calldata with public inputs and a proof."""
    code_bytes: int
    """The size of its code in bytes, within 2%."""
    code_bytes_max: int
    """The most bytes of code that Ethereum accepts."""
    forgeable: bool
    """Whether the parameters are those of `--unsafe-setup`: then anybody can forge proofs."""
    gas: int
    """The gas of a verifying transaction, within 2%. Each zero byte of calldata saves 12."""
    params_digest: str
    """SHA-256 of the ceremony's parameters."""


class Delivery(Document):
    """The delivery of an event."""

    attempts: int
    """The number of attempts that the current leader knows of."""
    ended_at: str | None
    """When it was delivered or given up."""
    event: EventKind
    """The kind of event."""
    id: str
    """The event's `webhook-id`, the same in all attempts."""
    last_attempt_at: str | None
    """When the last attempt ended."""
    last_failure: str | None
    """Why the last attempt failed: `unresolved`, `denied`, `connect`, `tls`, `timeout`, `answer`,
    `status`, `forgotten` or `unattempted`."""
    last_status: int | None
    """The HTTP status of the last answer."""
    next_attempt_at: str | None
    """When the next attempt will be made."""
    since: str
    """When the event was created."""
    state: DeliveryState
    """Its state."""
    task: str
    """The task."""


class DeliveryList(Document):
    """A webhook's deliveries: the waiting ones, oldest first, then the others, newest first."""

    deliveries: list[Delivery]
    """The deliveries."""
    more: bool
    """Whether there are more waiting events than shown."""


class Drawing(Document):
    """A circuit for people: a picture of its layout, and its constraints as formulas."""

    constraints: list[ConstraintFormula]
    """The first constraints of its gates."""
    lookups: list[LookupFormula]
    """Its first lookups."""
    more: int
    """The number of further constraints and lookups."""
    svg: str | None
    """The picture as an SVG document without scripts. Absent if it would have more than 3 MiB."""


class Estimate(Document):
    """The estimated cost of an attempt."""

    basis: str
    """The basis of the estimate, such as `measured 12 times here` or `predicted from the shape`."""
    duration_ms: int
    """The expected time."""
    memory_bytes: int
    """The reserved memory."""
    threads: int
    """The number of threads."""


class Explanation(Document):
    """The state of a task, and what it waits for."""

    ahead: int | None
    """The number of tasks that will start before this one, if it can start."""
    ahead_is_more: bool
    """Whether there are more than `ahead`, because counting has a limit."""
    deadline: str | None
    """Its deadline."""
    ends_in_ms: int | None
    """The estimated time until it is done, in milliseconds. Missing if it cannot be estimated."""
    estimate: Estimate
    """The estimated cost of an attempt."""
    queued: int
    """The total number of queued tasks."""
    starts_in_ms: int | None
    """The estimated time until it starts, in milliseconds. Missing if it cannot be estimated."""
    state: TaskState
    """Its state."""
    summary: str
    """The explanation in one sentence."""
    task: str
    """The task."""
    tenant: str
    """The tenant that owns it."""
    tenant_running: int
    """The tenant's number of running attempts."""
    wait: Wait
    """What it waits for."""
    weight: int
    """The tenant's weight. The default is 100."""


class Failure(Document):
    """A constraint, lookup or copy that fails on one or more rows."""

    cells: list[Cell]
    """The cells that it reads."""
    constraint: int | None
    """Index of the constraint within its gate."""
    constraint_name: str | None
    """The author's name for it."""
    fault: str
    """`constraint`, `unusable_row`, `lookup`, `copy`, `accumulator` or `malformed`."""
    gate: int | None
    """Index of the gate."""
    gate_name: str | None
    """The author's name for it."""
    lookup: int | None
    """Index of the lookup."""
    message: str
    """The failure in one sentence, without values."""
    region: Region | None
    """The region of that row."""
    row: int
    """The first row on which it fails."""
    rows: int
    """The number of rows on which it fails."""


class FileVerdict(Document):
    """The result of verifying a proof file."""

    circuit: str
    """Id of the expected circuit. Empty if no key of `keys` or `key_name` matched."""
    forgeable: bool | None
    """Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof."""
    key_digest: str
    """Digest of its verifying key, and so the key that matched. Empty if none did."""
    key_version: int | None
    """For a request with `key_name`: the newest version of the name that has this key."""
    public_inputs: dict[str, Elements]
    """The public inputs by name. Empty unless the proof is valid."""
    reason: str | None
    """Why it is not valid."""
    revoked: Revocation | None
    """Set if that key is revoked. Then the proof is not valid."""
    trusted_ceremony: str | None
    """The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
    trust it."""
    valid: bool
    """Whether the proof is valid for the expected key and public inputs, the key is not revoked, and the
    request compares all that the plugin requires."""

    def __bool__(self) -> bool:
        return self.get("valid") is True


_FileVerifyRequestRequired = TypedDict("_FileVerifyRequestRequired", {"file": "Any"}, total=True)


class FileVerifyRequest(_FileVerifyRequestRequired, total=False):
    """A request to verify a proof file. It must have `circuit`, `key`, `keys` or `key_name`, because a
    file cannot choose its own key."""

    circuit: str | None
    """Id of the circuit that the proof must be for."""
    key: str | None
    """Digest of the verifying key that the proof must be for. A circuit on the node must have this key."""
    key_name: str | None
    """In place of those: a name under which the caller's tenant has published keys. Each of them counts
    unless it is revoked."""
    keys: Sequence[str] | None
    """In place of `circuit` and `key`: the digests of the keys to accept. An empty list is an error."""
    one_of: Mapping[str, Sequence[Elements]] | None
    """By name, the values of which a public input must have one, such as recent roots. Each value has
    all rows of the public input, for one input of the proof. A name such as `root,last_index` takes
    the elements of both in each value. An empty list is an error."""
    public_inputs: Mapping[str, Elements] | None
    """The values that some or all of the public inputs must have. A list of all public signals may stand
    here too, alone or under the name `*`."""


class Gpu(Document):
    """One GPU of a worker."""

    memory_bytes: int
    """Its free memory when the worker started."""
    name: str
    """The card's model."""


class Health(Document):
    """Whether the node accepts work, with the checks of what it depends on."""

    checks: list[Check]
    """The checks by name."""
    node: str | None
    """The node's id. Only a caller with a key gets it."""
    ready: bool
    """Whether the node accepts requests: the check `ledger` passes. The other checks are informative;
    requests that need them fail with a specific code."""
    version: str | None
    """The node's version. Only a caller with a key gets it."""

    def __bool__(self) -> bool:
        return self.get("ready") is True


class Key(Document):
    """An API key without its secret."""

    created_at: str
    """When it was created."""
    expires_at: str | None
    """When it expires."""
    id: str
    """Its public part."""
    label: str
    """A note about its purpose."""
    revoked_at: str | None
    """When it was revoked."""
    role: Role
    """Its role."""
    tenant: str
    """The tenant that owns it."""


class KeyList(Document):
    """API keys."""

    keys_: list[Key]
    """The keys by their public parts."""


_KeyRequestRequired = TypedDict("_KeyRequestRequired", {"role": "Role", "tenant": "str"}, total=True)


class KeyRequest(_KeyRequestRequired, total=False):
    """A request to create an API key."""

    expires_at: str | datetime.datetime | None
    """When it expires. Default: never."""
    label: str | None
    """A note about its purpose: at most 128 bytes of plain text."""


class Lint(Document):
    """A warning about a valid circuit: a possible mistake of its author."""

    code: str
    """A stable code, such as `lint.gate_never_on`. These are not error codes."""
    detail: str
    """The warning."""
    item: str
    """The affected item: a gate, a column or a public input."""


class Live(Document):
    """The answer of a running process."""

    live: bool
    """Always true."""


class LogProof(Document):
    """A proof about the log. Check it against the checkpoint in the same answer."""

    checkpoint: str
    """The newest signed checkpoint, of `size` leaves or more."""
    hashes: list[str]
    """The hashes, 64 hexadecimal digits each, in the order of RFC 9162."""
    of: int
    """The index of the proven leaf, or the log's earlier size."""
    root: str
    """Their root hash, 64 hexadecimal digits."""
    size: int
    """The number of leaves that the proof is for."""


class LookupFormula(Document):
    """A lookup: on each row, the inputs are a row of the table."""

    inputs: list[str]
    """The inputs' expressions."""
    table: list[str]
    """The table's columns or expressions."""


class Me(Document):
    """The identity of the caller."""

    credential: str
    """The public part of the key, or the subject of the token."""
    role: Role
    """The caller's role."""
    tenant: str
    """The tenant."""
    usage: Usage
    """The tenant's usage."""


class NamedRegions(Document):
    """All regions with the same name, except for numbers in it: the rounds of a loop are one entry."""

    cells: int
    """The sum of their cells: rows times columns."""
    end_row: int
    """The row after the last region."""
    first_row: int
    """The first row of the first region."""
    name: str
    """Namespaces and name, joined by `/`. `#` replaces numbers."""
    regions: int
    """The number of regions."""
    rows: int
    """The sum of their rows. Regions may be side by side."""


class NewKey(Document):
    """A new API key. Its `Debug` form leaves the secret out."""

    key: Key
    """The key's record."""
    secret: str
    """The key itself. Only this answer has it, and repetitions of the request with the same Idempotency-
    Key."""


class Overview(Document):
    """The state of the cluster."""

    at: str
    """The time of this state, by the leader's clock."""
    cluster: ClusterStanding
    """The coordinators."""
    tasks: TaskCounts
    """The numbers of unfinished tasks."""
    tenant_count: int
    """The number of tenants."""
    tenants: list[TenantLoad]
    """The tenants with the most unfinished tasks, largest first; at most 100."""
    workers: list[WorkerInfo]
    """The workers that are connected, lost or in quarantine, by name."""


class Plugin(Document):
    """A plugin. Its description is available after the inspection."""

    backend: str | None
    """The proof system, such as `halo2-ipa`."""
    bytes: int
    """Size of the component."""
    default_circuit: str | None
    """Id of the circuit for the default parameters."""
    default_params: Any
    """The default parameters."""
    digest: str
    """SHA-256 of the component. It identifies the plugin."""
    field: str | None
    """The field, such as `pallas-base`."""
    input_schema: Any
    """JSON Schema of one input."""
    lints: list[Lint]
    """Warnings about the circuit for the default parameters."""
    name: str | None
    """Its name."""
    params_schema: Any
    """JSON Schema of the parameters."""
    problem: Problem | None
    """Why it was rejected."""
    public_inputs: list[PublicInputName]
    """The public inputs of its circuits."""
    registered_at: str
    """When it was first uploaded."""
    sharing: Sharing | None
    """Which other tenants may use it. Missing if another tenant shares it with the caller."""
    signer: str | None
    """The first trusted publisher who signed it, or else the first: `ed25519:` and the public key in
    hex."""
    state: PluginState
    """Its state."""
    summary: str | None
    """A summary in one sentence."""
    task: str | None
    """The task that inspects the plugin. Only its owner sees it, until the inspection ends."""
    version: str | None
    """Its version."""


class PluginList(Document):
    """All plugins by name and version, without schemas and warnings."""

    plugins: list[Plugin]
    """The plugins."""


class PluginSettings(Document):
    """The settings that a plugin's owner has for one version."""

    declared: bool
    """Whether a file of `aureole apply` chose `naming`, so that the next file may change it."""
    naming: Naming
    """When the bare name means this version."""
    signers: list[str]
    """All publishers who signed it, oldest first. Each signed upload can add one."""
    use_only: bool
    """Whether the tenants that it is shared with are refused its component."""


class PluginSettingsRequest(TypedDict, total=False):
    """Changes a plugin's settings. Missing fields keep their value."""

    declared: bool | None
    """`aureole apply` sends true. It is read only together with `naming`, and is then false by default."""
    naming: Naming | None
    """When the bare name means this version."""
    use_only: bool | None
    """Whether the tenants that it is shared with are refused its component."""


class PreflightRequest(TypedDict, total=False):
    """An upload or a sharing that the caller plans."""

    name: str | None
    """The plugin's name. It is checked only together with `version`."""
    public: bool | None
    """Whether it will be made public."""
    signature: str | None
    """The signature of that upload, as in its header."""
    tenants: Sequence[str] | None
    """The tenants that it will be shared with."""
    upload: bool | None
    """Whether the component will be uploaded."""
    version: str | None
    """The plugin's version."""


class Problem(Document):
    """An error document (RFC 9457)."""

    code: str
    """The stable code; `GET /api/v1/errors` lists all."""
    detail: str
    """The details of this error."""
    failures: list[Failure]
    """The constraints that the input does not satisfy."""
    path: str | None
    """A JSON pointer to the wrong value in the body or the input."""
    request_id: str | None
    """The id of the request, which its log lines contain."""
    retry_after: int | None
    """The seconds to wait before the next try."""
    status: int
    """The HTTP status."""
    task: str | None
    """The affected task."""
    title: str
    """The error in one line."""
    type: str
    """The path of the code's explanation."""


_ProofClaimRequired = TypedDict("_ProofClaimRequired", {"proof": "str", "public_inputs": "Mapping[str, Elements]"}, total=True)


class ProofClaim(_ProofClaimRequired, total=False):
    """A proof with its public inputs."""


class ProofRecord(Document):
    """A finished task's proof."""

    base64: str | None
    """The bytes in base64. Missing in lists."""
    bytes: int
    """The size in bytes."""
    calldata: str | None
    """The public inputs and the proof as the circuit's contract on Ethereum takes them: `0x` and hex
    digits. Missing in lists, and for circuits without a contract."""
    digest: str
    """SHA-256 of the bytes."""
    forgeable: bool | None
    """Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge such a proof."""
    trusted_ceremony: str | None
    """The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
    trust it."""
    url: str
    """The path of the bytes on this node."""


class ProvedInput(Document):
    """One input's part of a proof of several."""

    public_inputs: dict[str, Elements]
    """Its public inputs by name."""


class PublicInput(Document):
    """A public input: consecutive cells of an instance column."""

    column: int
    """The instance column."""
    name: str
    """Its name."""
    rows: int
    """The number of field elements, after those of earlier public inputs in the same column."""


class PublicInputName(Document):
    """The description of a public input."""

    name: str
    """Its name."""
    summary: str
    """Its meaning."""


class Quotas(Document):
    """A tenant's quotas. A missing quota means that only the cluster's limits apply."""

    core_seconds: int | None
    """Core-seconds in each hour."""
    live_tasks: int | None
    """The number of unfinished tasks."""
    queued_bytes: int | None
    """The total bytes of their inputs."""
    stored_bytes: int | None
    """The total bytes of the tenant's plugins, without retired ones."""


class QuotasRequest(TypedDict, total=False):
    """A tenant's quotas. A missing quota means that only the cluster's limits apply."""

    core_seconds: int | None
    """Core-seconds in each hour."""
    live_tasks: int | None
    """The number of unfinished tasks."""
    queued_bytes: int | None
    """The total bytes of their inputs."""
    stored_bytes: int | None
    """The total bytes of the tenant's plugins, without retired ones."""


class Region(Document):
    """A row of a region."""

    name: str
    """Namespaces and name, joined by `/`."""
    offset: int
    """The offset from the region's first row."""


class Revocation(Document):
    """The revocation of a key."""

    at: str
    """When it was revoked."""
    key_digest: str
    """The key's digest."""
    reason: str
    """The reason."""


_RevocationRequestRequired = TypedDict("_RevocationRequestRequired", {"reason": "str"}, total=True)


class RevocationRequest(_RevocationRequestRequired, total=False):
    """A request to revoke a circuit's key."""


class Shape(Document):
    """The numbers of a circuit. `more` contains further ones."""

    advice_columns: int
    """Advice columns."""
    degree: int
    """The highest degree of gates and lookups."""
    fixed_columns: int
    """Fixed columns."""
    instance_columns: int
    """Instance columns."""
    k: int
    """The circuit has 2^k rows."""
    rows_used: int
    """The number of used rows."""


class Sharing(Document):
    """Which other tenants may use a plugin."""

    visibility: Literal["private", "public", "shared"]
    with_: list[str]
    """Their names."""


_SharingRequestRequired = TypedDict("_SharingRequestRequired", {"visibility": "Literal[\"private\", \"public\", \"shared\"]"}, total=True)


_SharingRequestKeywords = TypedDict("_SharingRequestKeywords", {"with": "Sequence[str]"}, total=False)


class SharingRequest(_SharingRequestRequired, _SharingRequestKeywords, total=False):
    """Which other tenants may use a plugin."""


class Task(Document):
    """A task. It never contains the input."""

    attempts: list[Attempt]
    """The newest attempts, oldest first."""
    circuit: str | None
    """Id of its circuit."""
    deadline: str | None
    """Its deadline."""
    device: str | None
    """Where its proof was made: `gpu` or `cpu`."""
    erased_at: str | None
    """When it was erased. An erased task has no proof, public inputs, receipt or labels."""
    error: Problem | None
    """Why it failed."""
    finished_at: str | None
    """When it ended."""
    id: str
    """Its id."""
    kind: TaskKind
    """Its kind."""
    labels: dict[str, str] | None
    """The labels that it was submitted with."""
    plugin: str | None
    """`name@version` of its plugin, or the component's digest."""
    priority: int
    """0 to 9. Tasks with 9 run first."""
    processor_ms: int | None
    """The processor time of the attempt that ended the task, in milliseconds, as it is billed. Missing
    if no worker reported it."""
    proof: ProofRecord | None
    """The proof."""
    public_inputs: dict[str, Elements] | None
    """The public inputs by name. In a proof of several inputs, each name has the elements of all inputs,
    in order."""
    public_signals: list[str]
    """The same values as snarkjs lists them: in decimal, and in the order of the contract. Missing in
    lists, and for circuits without a contract."""
    receipt: TaskReceipt | None
    """The proof's position in the log of proofs."""
    stage: Stage | None
    """Its current stage."""
    state: TaskState
    """Its state."""
    submitted_at: str
    """When it was submitted."""
    tenant: str
    """The tenant that owns it."""
    timings_ms: Timings | None
    """The time of each stage."""
    together: list[ProvedInput]
    """For a proof of several inputs: one entry for each input, in order."""


class TaskCounts(Document):
    """The numbers of unfinished tasks."""

    queued: int
    """Tasks that wait for a worker, or for the pause after a lost attempt."""
    running: int
    """Running tasks."""
    waiting: int
    """Tasks that wait for their circuit."""


class TaskEvent(Document):
    """The progress of a watched task, with estimates."""

    attempt: int
    """The number of its newest attempt; 0 before the first."""
    ends_in_ms: int | None
    """The estimated time until it is done, in milliseconds. Missing if it cannot be estimated."""
    error: Problem | None
    """Why it failed."""
    stage: Stage | None
    """Its current stage."""
    starts_in_ms: int | None
    """The estimated time until it starts, in milliseconds. Missing if it cannot be estimated."""
    state: TaskState
    """Its state."""
    summary: str | None
    """What it waits for, in one sentence."""
    task: str
    """The task."""


class TaskFilter(TypedDict, total=False):
    """Selects the items of a list."""

    state: TaskState | None
    """Tasks in this state only."""
    plugin: str | None
    """Tasks of this plugin only."""
    circuit: str | None
    """Tasks of this circuit only."""
    code: str | None
    """Tasks that failed with this code only."""
    label: str | None
    """Tasks with this label only, as `name=value`. The value must match exactly."""
    tenant: str | None
    """Tasks of this tenant only. Only an administrator sees another tenant's tasks; other callers get an
    empty list."""
    since: str | datetime.datetime | None
    """Only tasks submitted at this time or later."""
    until: str | datetime.datetime | None
    """Only tasks submitted before this time."""
    sort: Literal["newest", "oldest", "ended"] | None
    """The order. `newest` (the default) and `oldest` sort by submission time. `ended` lists only
    finished tasks that are not erased, latest end first, and cannot be combined with state, plugin,
    circuit, code, label, since or until."""
    limit: int | None
    """The maximum number of items. Default: 50."""
    before: str | None
    """The `next` of the previous page."""


class TaskPage(Document):
    """A page of tasks, newest first."""

    next: str | None
    """The value for `before` to get the next page; missing on the last page."""
    tasks: list[Task]
    """The tasks. If few match the filters, a page before the last may be short or empty."""


class TaskReceipt(Document):
    """The position of a task's proof in the log of proofs."""

    leaf: int
    """The index of its leaf."""
    public_inputs_digest: str
    """SHA-256 of the public inputs, 32 little-endian bytes each, in the circuit's order."""
    salt: str
    """The salt of the leaf's commitment to the public inputs. With it and the public inputs, anyone can
    check that the leaf belongs to them."""
    url: str
    """The path of the receipt on this node."""


_TaskRequestRequired = TypedDict("_TaskRequestRequired", {"input": "Any"}, total=True)


class TaskRequest(_TaskRequestRequired, total=False):
    """A request for a proof: of a circuit by its id, or of a plugin's circuit."""

    circuit: str | None
    """Id of the circuit. Exactly one of `circuit` and `plugin` is required."""
    deadline: str | datetime.datetime | None
    """The deadline: an unfinished task fails then. Default: none."""
    labels: Mapping[str, str] | None
    """The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes in
    all. They are stored unencrypted."""
    params: Any | None
    """Parameters for the plugin. Default: the plugin's own."""
    plugin: PluginRef | None
    """The plugin: a name, name@version, or the component's digest."""
    priority: int | None
    """0 to 9. Tasks with 9 run first."""


class Tenant(Document):
    """A tenant."""

    created_at: str | None
    """When it was created. Missing for the default tenant until it is changed."""
    id: str
    """Its name."""
    quotas: Quotas
    """Its quotas."""
    suspended: bool
    """Whether the tenant is suspended."""
    weight: int
    """Its share of the workers when several tenants have queued tasks. The default is 100."""


class TenantList(Document):
    """All tenants."""

    tenants: list[Tenant]
    """The tenants by name."""


class TenantLoad(Document):
    """The load of a tenant."""

    failed: int
    """All failed tasks."""
    live: int
    """Unfinished tasks."""
    proofs: int
    """All finished proofs."""
    running: int
    """Running attempts."""
    tenant: str
    """Its name."""


class TenantRequest(TypedDict, total=False):
    """Creates or changes a tenant. Missing fields keep their value, or get the default for a new tenant."""

    quotas: QuotasRequest | None
    """Replaces all quotas: a missing one is removed."""
    suspended: bool | None
    """Whether the tenant is suspended."""
    weight: int | None
    """1 to 10,000."""


class Timings(Document):
    """The time of each stage in milliseconds, for the attempt that ended the task."""

    check: float | None
    """Checking it."""
    compile: float | None
    """Compiling the component."""
    inspect: float | None
    """Describing the plugin."""
    keygen: float | None
    """Making keys."""
    prove: float | None
    """Making the proof."""
    queue: float | None
    """From submission to the start on a worker."""
    total: float | None
    """From submission to the end, with all attempts and waits."""
    verify: float | None
    """Verifying."""
    witness: float | None
    """Computing the witness."""


_TogetherCircuitRequestRequired = TypedDict("_TogetherCircuitRequestRequired", {"inputs": "int"}, total=True)


class TogetherCircuitRequest(_TogetherCircuitRequestRequired, total=False):
    """A request for the circuit whose proofs cover several inputs of another."""


_TogetherRequestRequired = TypedDict("_TogetherRequestRequired", {"inputs": "Sequence[Any]"}, total=True)


class TogetherRequest(_TogetherRequestRequired, total=False):
    """A request for one proof of several inputs: of a circuit by its id, or of a plugin's circuit."""

    circuit: str | None
    """Id of the circuit, for any number of inputs. Exactly one of `circuit` and `plugin` is required."""
    deadline: str | datetime.datetime | None
    """The deadline: an unfinished task fails then. Default: none."""
    labels: Mapping[str, str] | None
    """The caller's own references, such as an order's number: up to 8 texts by name, with 512 bytes in
    all. They are stored unencrypted."""
    params: Any | None
    """Parameters for the plugin. Default: the plugin's own."""
    plugin: PluginRef | None
    """The plugin: a name, name@version, or the component's digest."""
    priority: int | None
    """0 to 9. Tasks with 9 run first."""


class Usage(Document):
    """A tenant's usage and quotas."""

    core_seconds: int
    """All used core-seconds."""
    core_seconds_this_hour: int
    """Core-seconds used in this hour."""
    failed: int
    """All failed tasks."""
    input_bytes: int
    """The total bytes of all inputs."""
    live_tasks: int
    """The number of unfinished tasks."""
    plugins: int
    """The number of its plugins."""
    proofs: int
    """All finished proofs."""
    queued_bytes: int
    """The total bytes of their inputs."""
    quotas: Quotas
    """Its quotas."""
    running: int
    """The number of running attempts."""
    stored_bytes: int
    """The total bytes of its plugins."""
    tasks: int
    """All accepted tasks."""
    tenant: str
    """The tenant."""


class Verdict(Document):
    """The result of a verification."""

    forgeable: bool | None
    """Set if the node uses the parameters of `--unsafe-setup`: then anybody can forge a valid proof."""
    reason: str | None
    """Why it is not valid."""
    revoked: Revocation | None
    """Set if the circuit's key is revoked. Then the proof is not valid."""
    trusted_ceremony: str | None
    """The fingerprint of the circuit's ceremony, if that is not a known one and the operator chose to
    trust it."""
    valid: bool
    """Whether the proof is valid for the circuit's key and these public inputs, and the key is not
    revoked."""
    verifies: bool | None
    """Whether the proof itself is valid, regardless of a revoked key. Older nodes leave this out."""

    def __bool__(self) -> bool:
        return self.get("valid") is True


class VerifyBatchReport(Document):
    """The verdicts."""

    valid: bool
    """Whether all proofs are valid."""
    verdicts: list[Verdict]
    """One verdict for each proof, in the same order."""

    def __bool__(self) -> bool:
        return self.get("valid") is True


_VerifyBatchRequestRequired = TypedDict("_VerifyBatchRequestRequired", {"circuit": "str", "proofs": "Sequence[ProofClaim]"}, total=True)


class VerifyBatchRequest(_VerifyBatchRequestRequired, total=False):
    """A request to verify several proofs of one circuit."""


_VerifyRequestRequired = TypedDict("_VerifyRequestRequired", {"circuit": "str", "proof": "str", "public_inputs": "Mapping[str, Elements]"}, total=True)


class VerifyRequest(_VerifyRequestRequired, total=False):
    """A request to verify a proof."""


class VerifyingKey(Document):
    """A published name and its keys."""

    name: str
    """The name."""
    tenant: str
    """The tenant that owns it. Each tenant has its own names."""
    versions: list[VerifyingKeyVersion]
    """The keys, newest first. The first is the current one. Earlier ones still verify their proofs,
    unless they are revoked."""


class VerifyingKeyList(Document):
    """Published names and revoked keys."""

    keys_: list[VerifyingKey]
    """The names in alphabetical order."""
    revocations: list[Revocation]
    """The revoked keys of the circuits that the caller may use, published or not."""


_VerifyingKeyRequestRequired = TypedDict("_VerifyingKeyRequestRequired", {"circuit": "str"}, total=True)


class VerifyingKeyRequest(_VerifyingKeyRequestRequired, total=False):
    """A request to publish a circuit's key."""


class VerifyingKeyVersion(Document):
    """A version of a published key."""

    circuit: str
    """The circuit."""
    key_digest: str
    """The key's digest."""
    published_at: str
    """When it became the current one."""
    revoked: Revocation | None
    """Set if the key is revoked."""
    state: VerifyingKeyState
    """Its state."""
    version: int
    """Its number, from 1."""


class Webhook(Document):
    """A webhook."""

    created_at: str
    """When it was created."""
    disabled_at: str | None
    """When the webhook was disabled, because the receiver answered 410. Events wait for as long as
    failed ones are retried. A delivered test event enables the webhook again."""
    events: list[EventKind]
    """The events that it sends."""
    id: str
    """Its id."""
    missed: int
    """The number of events that were dropped because too many were waiting."""
    pending: int
    """The number of waiting events."""
    previous_secret_until: str | None
    """Until this time, events are also signed with the previous secret. Missing unless the secret was
    changed."""
    public_inputs: bool
    """Whether events contain the task's public inputs."""
    secret: str | None
    """The secret for checking signatures, `whsec_...`. Only the answer that created it has it."""
    tenant: str | None
    """The tenant whose events it sends. Missing if the leader runs 0.2.0."""
    url: str
    """The receiver's URL."""


class WebhookList(Document):
    """A tenant's webhooks."""

    webhooks: list[Webhook]
    """The webhooks."""


_WebhookRequestRequired = TypedDict("_WebhookRequestRequired", {"url": "str"}, total=True)


class WebhookRequest(_WebhookRequestRequired, total=False):
    """A request to create a webhook."""

    events: Sequence[EventKind] | None
    """The events to send, at least one. Default: all."""
    public_inputs: bool | None
    """Whether events contain the task's public inputs."""


class WebhookTest(Document):
    """The result of a test event."""

    delivered: bool
    """Whether the receiver accepted the event."""
    failure: str | None
    """Why the delivery failed; see [`Delivery::last_failure`]."""
    status: int | None
    """Its status."""
    took_ms: int
    """The time of the delivery in milliseconds."""

    def __bool__(self) -> bool:
        return self.get("delivered") is True


class WorkerInfo(Document):
    """A worker that is connected, was lost in the last hour, or has delivered invalid proofs."""

    backends: list[str]
    """The backends that it proves with, while it is connected."""
    ceremony_k: int | None
    """The largest k of the ceremony's parameters that it gets for proofs on Ethereum."""
    cores: int | None
    """The number of cores that it uses, while it is connected."""
    draining: bool
    """Whether it is draining: it finishes its tasks and accepts no more."""
    gpus: list[Gpu]
    """Its GPUs that have passed their test."""
    invalid_proofs: int
    """The number of its invalid proofs."""
    joined: bool
    """Whether it is connected."""
    k_max: int | None
    """The largest k of a circuit that it accepts."""
    leases: int
    """The number of its running attempts."""
    lost_at: str | None
    """When it vanished without draining. A new leader does not know that."""
    memory_bytes: int | None
    """The memory of its provers."""
    name: str
    """Its name."""
    quarantined_at: str | None
    """When it was put into quarantine."""
    set_aside: str | None
    """The code of its last failure, from when it is set aside until it completes a task again."""
    slots: int | None
    """The number of tasks that it runs at the same time, while it is connected."""
    version: str | None
    """The version of its program."""
    warm: int
    """The number of circuits whose keys it has in memory."""


class WorkerList(Document):
    """The workers."""

    workers: list[WorkerInfo]
    """The workers by name."""
