"""The client: one method for each operation of the API."""

from __future__ import annotations

import hashlib
import os
import secrets
import time
import urllib.parse
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from datetime import datetime
from typing import TYPE_CHECKING, Any, TypedDict

from .. import types
from .._document import Document, document
from .._encode import (
    UNSET,
    Bytes,
    PublicInputs,
    Reference,
    alternatives,
    claim,
    elements,
    given,
    identifier,
    named,
    plugin_path,
    segment,
)
from ..errors import AureoleError, BadResponse, TaskFailed, TaskUnfinished
from .requests import FINAL, POLL_MIN, AsyncRequests, Following
from .transport import read_file, sleep

if TYPE_CHECKING:
    from typing_extensions import Unpack

# The time that a node may work on a batch or a check before it answers.
WORK_MAX = 60.0


class ProveOptions(TypedDict, total=False):
    """The options of a submission. `submit` describes them."""

    circuit: Reference | None
    params: Any
    priority: int | None
    deadline: datetime | str | None
    labels: Mapping[str, str] | None
    idempotency_key: str | None


class AsyncAureole(AsyncRequests):
    """A client of one node. It keeps no connection open, so it needs no closing and may be shared.

    A method that takes the id of a task, a circuit or a webhook also takes the response that has the id.
    """

    def __init__(
        self,
        url: str | None = None,
        key: str | None = None,
        timeout: float = 30.0,
        retries: int = 4,
        plain_http: bool = False,
    ) -> None:
        """`key` is the API key or the text of a key file.

        Without `url`, the client finds the node and the key as the command line does: in AUREOLE_URL,
        AUREOLE_KEY_FILE and AUREOLE_KEY, or else at `aureole dev` in the current folder.

        `timeout` is the longest silence on a connection in seconds, in addition to any `wait`.
        `retries` is the number of retries of calls that are safe to repeat.
        `plain_http` lets the key go over http:// to another machine, as AUREOLE_PLAIN_HTTP=HOST:PORT does.
        """
        super().__init__(url, key, timeout, retries, plain_http)

    # Plugins and circuits

    async def plugins(self) -> list[types.Plugin]:
        """Every plugin."""
        return (await self._json(types.PluginList, "GET", "/plugins")).plugins

    async def versions(self, plugin: str) -> list[types.Plugin]:
        """Every version of a plugin, the newest first."""
        return (await self._json(types.PluginList, "GET", f"/plugins/{segment(plugin)}/versions")).plugins

    async def plugin(self, plugin: str, wait: float = 0) -> types.Plugin:
        """One plugin by name, name@version or digest."""
        return await self._json(types.Plugin, "GET", f"/plugins/{plugin_path(plugin)}", wait=wait)

    async def upload(
        self, component: Bytes | str | os.PathLike[str], wait: float = 60, signature: str | None = None
    ) -> types.Plugin:
        """Uploads a component (bytes or a path) and waits for its inspection. `signature` is the
        publisher's signature: `ed25519:KEY:SIGNATURE` in hex digits."""
        if not isinstance(component, (bytes, bytearray, memoryview)):
            component = await read_file(component)
        headers = {"content-type": "application/wasm"}
        if signature:
            headers["aureole-signature"] = signature
        return await self._registered(
            types.Plugin, "/plugins", wait=wait, raw=bytes(component), headers=headers
        )

    async def share(self, plugin: str, visibility: str, tenants: Iterable[str] | None = None) -> types.Plugin:
        """Shares a plugin with other tenants: `private` with none, `public` with all, `shared` with the
        given `tenants`. They can download its code, unless `configure_plugin` has set `use_only`."""
        body: dict[str, Any] = {"visibility": visibility}
        if tenants:
            body["with"] = [tenants] if isinstance(tenants, str) else list(tenants)
        return await self._json(types.Plugin, "PUT", f"/plugins/{segment(plugin)}/visibility", body=body)

    async def plugin_settings(self, plugin: str) -> types.PluginSettings:
        """The settings of one of the tenant's own plugins."""
        return await self._json(types.PluginSettings, "GET", f"/plugins/{segment(plugin)}/settings")

    async def configure_plugin(
        self, plugin: str, *, naming: types.Naming | None = None, use_only: bool | None = None
    ) -> types.PluginSettings:
        """Sets whether the bare name means this version, and whether sharing withholds its component."""
        path, body = f"/plugins/{segment(plugin)}/settings", given(naming=naming, use_only=use_only)
        return await self._json(types.PluginSettings, "PUT", path, body=body)

    async def preflight_plugin(self, plugin: str, **plan: Unpack[types.PreflightRequest]) -> None:
        """Raises an error if the cluster's rules forbid a planned upload or sharing. It changes nothing."""
        await self._call("POST", f"/plugins/{segment(plugin)}/preflight", body=given(**plan))

    async def retire(self, plugin: str) -> types.Plugin:
        """Retires a plugin, given as name@version or digest."""
        return await self._json(types.Plugin, "DELETE", f"/plugins/{plugin_path(plugin)}")

    async def register(self, plugin: str, params: Any = None, wait: float = 60) -> types.Circuit:
        """Registers a plugin's circuit and waits for its keys."""
        body = given(plugin=plugin, params=params)
        return await self._registered(types.Circuit, "/circuits", wait=wait, body=body)

    async def together_circuit(self, circuit: Reference, inputs: int, wait: float = 60) -> types.Circuit:
        """Registers the circuit whose proofs cover this number of inputs, and waits for its keys.
        `submit_together` does this too; call it to get the circuit or its contract before the first proof."""
        path = f"/circuits/{segment(circuit)}/together"
        return await self._registered(types.Circuit, path, wait=wait, body={"inputs": inputs})

    async def circuit(self, circuit: Reference, wait: float = 0) -> types.Circuit:
        """One circuit."""
        return await self._json(types.Circuit, "GET", f"/circuits/{segment(circuit)}", wait=wait)

    async def keep_circuit(self, circuit: Reference) -> types.Circuit:
        """Keeps a ready circuit, so that it is not forgotten to make room for others."""
        return await self._json(types.Circuit, "POST", f"/circuits/{segment(circuit)}/keep")

    async def ceremonies(self) -> list[types.Ceremony]:
        """The ceremonies whose public parameters were imported into the cluster."""
        return (await self._json(types.CeremonyList, "GET", "/ceremonies")).ceremonies

    async def circuit_ir(self, circuit: Reference) -> bytes:
        """A circuit's canonical bytes."""
        return await self._call("GET", f"/circuits/{segment(circuit)}/ir")

    async def component(self, plugin: str) -> bytes:
        """A ready plugin's component. Its SHA-256 is the plugin's digest."""
        return await self._call("GET", f"/plugins/{segment(plugin)}/component")

    async def circuit_setup(self, circuit: Reference) -> bytes:
        """The file of a circuit's public parameters, for a prover on another device."""
        return await self._call("GET", f"/circuits/{segment(circuit)}/setup")

    async def drawing(self, circuit: Reference) -> types.Drawing:
        """A picture of a circuit's layout as SVG, and its constraints as formulas."""
        return await self._json(types.Drawing, "GET", f"/circuits/{segment(circuit)}/drawing")

    async def contract(self, circuit: Reference) -> types.Contract:
        """The contract that verifies a circuit's proofs on Ethereum: `solidity`, how to compile it, and its
        cost. A task's `proof.calldata` is what to call it with."""
        return await self._json(types.Contract, "GET", f"/circuits/{segment(circuit)}/contract")

    async def check(self, circuit: Reference, input: Any, reveal: bool = False) -> types.CheckReport:
        """Checks whether an input satisfies a circuit, without creating a task. The report is true in an
        `if` only if it does, and then has the `public_inputs`."""
        path, body = f"/circuits/{segment(circuit)}/check", {"input": input, "reveal": reveal}
        return await self._json(types.CheckReport, "POST", path, body=body, patience=WORK_MAX)

    # Verifying keys

    async def circuit_key(self, circuit: Reference) -> types.CircuitKey:
        """A circuit's verifying key: its digest, its published names, and whether it is revoked."""
        return await self._json(types.CircuitKey, "GET", f"/circuits/{segment(circuit)}/key")

    async def verifying_keys(self) -> types.VerifyingKeyList:
        """All published names with their versions, and the revoked keys."""
        return await self._json(types.VerifyingKeyList, "GET", "/verifying-keys")

    async def verifying_key(self, name: str) -> types.VerifyingKey:
        """The versions of a name, newest first. The first is the current one."""
        return await self._json(types.VerifyingKey, "GET", f"/verifying-keys/{segment(name)}")

    async def publish_key(self, name: str, circuit: Reference) -> types.VerifyingKey:
        """Publishes a circuit's key as the current one of a name. Earlier keys of the name still verify
        their proofs."""
        body = {"circuit": identifier(circuit)}
        return await self._json(types.VerifyingKey, "PUT", f"/verifying-keys/{segment(name)}", body=body)

    async def revoke_verifying_key(self, circuit: Reference, reason: str) -> types.CircuitKey:
        """Revokes a circuit's key: all proofs under it become invalid. This cannot be undone."""
        path = f"/circuits/{segment(circuit)}/revocation"
        return await self._json(types.CircuitKey, "POST", path, body={"reason": reason}, patience=WORK_MAX)

    # Tasks

    async def submit(
        self,
        plugin: str | None = None,
        input: Any = None,
        *,
        circuit: Reference | None = None,
        params: Any = None,
        priority: int | None = None,
        deadline: datetime | str | None = None,
        labels: Mapping[str, str] | None = None,
        idempotency_key: str | None = None,
    ) -> types.Task:
        """Submits a task for a `plugin` with its `params`, or for a `circuit`, without waiting for its proof.

        `priority` is 0 to 9; tasks with 9 run first. After `deadline` an unfinished task fails. Repeating a
        request with the same `idempotency_key` creates no second task. By default each call has a new key.
        `labels` are your own references, such as `{"order": "7"}`. `tasks(label="order=7")` finds them.
        """
        circuit = circuit and identifier(circuit)
        body = given(
            plugin=plugin, circuit=circuit, params=params, priority=priority, deadline=deadline, labels=labels
        )
        key = idempotency_key or _fresh_key()
        return await self._json(types.Task, "POST", "/tasks", body={**body, "input": input}, key=key)

    async def submit_all(
        self, tasks: Iterable[types.TaskRequest | Mapping[str, Any]], *, idempotency_key: str | None = None
    ) -> list[types.BatchItem]:
        """Submits 1 to 100 tasks at once, each a dictionary with `input` and the options of `submit`.
        Returns one item for each task, in the same order: `status`, and `task` or `problem`."""
        body, key = {"tasks": list(tasks)}, idempotency_key or _fresh_key()
        call = self._json(types.BatchReport, "POST", "/tasks:batch", body=body, key=key, patience=WORK_MAX)
        return (await call).items_

    async def submit_together(
        self, plugin: str | None, inputs: Iterable[Any], **options: Unpack[ProveOptions]
    ) -> types.Task:
        """Submits one task whose single proof covers 1 to 64 inputs, with the options of `submit`.
        An error's `path` names a wrong input by its index, such as `/inputs/3/leaf_index`."""
        key = options.pop("idempotency_key", None) or _fresh_key()
        circuit = options.pop("circuit", None)
        body = given(plugin=plugin, circuit=circuit and identifier(circuit), inputs=inputs, **options)
        return await self._json(types.Task, "POST", "/tasks:together", body=body, key=key, patience=WORK_MAX)

    async def task(self, task: Reference, wait: float = 0) -> types.Task:
        """One task. If it is unfinished, the node answers after up to `wait` seconds, at most 45."""
        return await self._json(types.Task, "GET", f"/tasks/{segment(task)}", wait=wait)

    async def tasks(self, **filters: Unpack[types.TaskFilter]) -> types.TaskPage:
        """One page of tasks. `types.TaskFilter` describes the filters."""
        return await self._json(types.TaskPage, "GET", "/tasks", query=filters)

    async def all_tasks(self, **filters: Unpack[types.TaskFilter]) -> AsyncIterator[types.Task]:
        """Iterates over all matching tasks, page by page."""
        while True:
            page = await self.tasks(**filters)
            for task in page.tasks:
                yield task
            if not page.next:
                return
            filters["before"] = page.next

    async def events(self, task: Reference, within: float = 300.0) -> AsyncIterator[types.TaskEvent]:
        """Iterates over the task's progress until it ends, with an estimate of the remaining time.
        Reconnects when the node restarts, without repeating events."""
        async for event in self._events(Following(task, within)):
            if event is not None:
                yield event

    async def watch(self, task: Reference, within: float = 300.0) -> AsyncIterator[types.Task]:
        """Iterates over the task after every change of its state, stage or attempt, until it ends.
        Continues when the node restarts."""
        following = Following(task, within)
        known = await self._read_task(following, 0)
        yield known
        if known.state in FINAL:
            return
        async for event in self._events(following):
            found = await self._read_task(following, 0)
            if (
                event
                and event.state not in FINAL
                and (event.state, event.stage) != (found.state, found.stage)
            ):
                # The task has moved on since this event, and the next events will say how.
                found = document(types.Task, given(**{**known, "state": event.state, "stage": event.stage}))
            if _progress(found) != _progress(known):
                known = found
                yield found
            if found.state in FINAL:
                return

    async def wait(
        self, task: Reference, within: float = 300.0, seen: Callable[[types.Task], object] | None = None
    ) -> types.Task:
        """Waits until a task has ended, even if the node restarts. Raises `TaskUnfinished` after `within`
        seconds. `seen` is called with the task about twice a second; `watch` gives every change."""
        following = Following(task, within)
        while True:
            began = time.monotonic()
            found = await self._read_task(following, 0.5 if seen else 20.0)
            if seen:
                seen(found)
            if found.state in FINAL:
                return found
            following.expect_time()
            await sleep(max(0.0, began + POLL_MIN - time.monotonic()))

    async def prove(
        self, plugin: str | None, input: Any, within: float = 300.0, **options: Unpack[ProveOptions]
    ) -> types.Task:
        """Submits a task, waits, and returns the finished task. Raises `TaskFailed` if it has no proof, and
        `TaskUnfinished` after `within` seconds."""
        return _proved(await self.wait(await self.submit(plugin, input, **options), within))

    async def prove_together(
        self,
        plugin: str | None,
        inputs: Iterable[Any],
        within: float = 300.0,
        **options: Unpack[ProveOptions],
    ) -> types.Task:
        """Like `prove`, for one proof of 1 to 64 inputs. The task's `together` has the public inputs of each
        input. Its `public_inputs` has all of them, as `verify` takes them."""
        return _proved(await self.wait(await self.submit_together(plugin, inputs, **options), within))

    async def cancel(self, task: Reference) -> types.Task:
        """Cancels a task."""
        return await self._json(types.Task, "DELETE", f"/tasks/{segment(task)}")

    async def erase(self, task: Reference) -> types.Task:
        """Erases the proof, public inputs and labels of a finished task for good. Returns what remains."""
        return await self._json(types.Task, "POST", f"/tasks/{segment(task)}/erase")

    async def explain(self, task: Reference) -> types.Explanation:
        """Explains why a task waits, with an estimate of the time."""
        return await self._json(types.Explanation, "GET", f"/tasks/{segment(task)}/explain")

    async def proof_file(self, task: Reference) -> bytes:
        """The proof of a finished task as one JSON file, with all that verification needs. Save it unchanged;
        `aureole verify` and the verifier page read it."""
        return await self._call("GET", f"/tasks/{segment(task)}/bundle")

    async def proof(self, task: Reference) -> bytes:
        """The proof of a finished task. The client checks its digest. Raises `TaskUnfinished` if the task
        has not ended, and `TaskFailed` if it ended without a proof."""
        found = await self.task(task)
        # The node refuses an erased task's proof with `task.erased`.
        if found.proof is None and found.erased_at is None:
            if found.state in FINAL:
                raise TaskFailed(found)
            message = f"the task {found.id} is {found.state} and has no proof yet: call `wait` first"
            raise TaskUnfinished(message, found.id, found)
        proof = await self._call("GET", f"/tasks/{segment(task)}/proof")
        digest = hashlib.sha256(proof).hexdigest()
        expected = found.proof and found.proof.digest
        if digest != expected:
            raise BadResponse(f"the proof has the digest {digest}, expected {expected}")
        return proof

    async def verify(
        self, circuit: Reference | None, public_inputs: PublicInputs | None, proof: Bytes | str
    ) -> types.Verdict:
        """Verifies a proof on the node, given as bytes or base64. The verdict is true in an `if` only if the
        proof is valid."""
        body = {**claim(public_inputs, proof), "circuit": identifier(circuit)}
        return await self._json(types.Verdict, "POST", "/proofs/verify", body=body)

    async def verify_all(
        self, circuit: Reference | None, proofs: Iterable[tuple[PublicInputs | None, Bytes | str]]
    ) -> types.VerifyBatchReport:
        """Verifies 1 to 64 proofs of one circuit together, which is faster than one by one. `proofs` are
        pairs of public inputs and proof. The report is true if all are valid; `verdicts` has each result."""
        body = {"circuit": identifier(circuit), "proofs": [claim(*pair) for pair in proofs]}
        path = "/proofs/verify:batch"
        return await self._json(types.VerifyBatchReport, "POST", path, body=body, patience=WORK_MAX)

    async def verify_file(
        self,
        file: Bytes | str | Mapping[str, Any],
        *,
        circuit: Reference = UNSET,
        key: str = UNSET,
        keys: Iterable[str] = UNSET,
        key_name: str = UNSET,
        public_inputs: PublicInputs = UNSET,
        one_of: Mapping[str, Iterable[Any]] = UNSET,
    ) -> types.FileVerdict:
        """Verifies a proof file, given as its bytes, its text or its parsed JSON. Name the `circuit` that you
        expect, the digest of its `key`, several digests as `keys`, or a published `key_name`. `public_inputs`
        are values that the proof must have. `one_of` lists the values of which a public input must have one.
        An empty list is an error, and so is `None`. The verdict is true only if the proof is valid, and then
        has all `public_inputs` and the `key_digest` that matched."""
        if isinstance(keys, str):
            raise TypeError("`keys` is a list of digests: give one digest as `key`")
        checks = named(
            circuit=circuit, key=key, keys=keys, key_name=key_name, public_inputs=public_inputs, one_of=one_of
        )
        forms: dict[str, Callable[[Any], Any]] = {
            "circuit": identifier,
            "keys": list,
            "public_inputs": elements,
            "one_of": alternatives,
        }
        body = {name: forms[name](value) if name in forms else value for name, value in checks.items()}
        body["file"] = file if isinstance(file, (str, Mapping)) else bytes(file).decode(errors="replace")
        path = "/proofs/verify:file"
        return await self._json(types.FileVerdict, "POST", path, body=body, patience=WORK_MAX)

    # Receipts. `aureole receipts` and other readers of C2SP logs can check these answers.

    async def receipt(self, task: Reference) -> dict[str, Any]:
        """The receipt of a task's proof. It can be verified offline with the log's key."""
        return await self._json(Document, "GET", f"/tasks/{segment(task)}/receipt")

    async def checkpoint(self) -> str:
        """The newest signed checkpoint of the log, a signed note."""
        return (await self._call("GET", "/log/checkpoint")).decode()

    async def log_key(self) -> str:
        """The log's key. To check receipts without trusting the node, get this key in another way."""
        return (await self._call("GET", "/log/key")).decode().strip()

    async def inclusion(self, index: int, size: int | None = None) -> types.LogProof:
        """The proof that a leaf is in the log of `size` leaves, or of the newest checkpoint."""
        return await self._json(types.LogProof, "GET", "/log/inclusion", query={"index": index, "size": size})

    async def consistency(self, start: int, to: int | None = None) -> types.LogProof:
        """The proof that the log of `to` leaves, or of the newest checkpoint, continues that of `start`
        leaves."""
        return await self._json(types.LogProof, "GET", "/log/consistency", query={"from": start, "to": to})

    async def tile(self, path: str) -> bytes:
        """A tile of the log, or a bundle of its entries, by its path after `tile/`."""
        return await self._call("GET", f"/log/tile/{urllib.parse.quote(path)}")

    # Webhooks

    async def create_webhook(
        self, url: str, events: Iterable[str] | None = None, public_inputs: bool = False
    ) -> types.Webhook:
        """Creates a webhook: events are sent to the URL when tasks end. Only this answer has the `secret`."""
        events = None if events is None else [events] if isinstance(events, str) else list(events)
        body = given(url=url, events=events, public_inputs=public_inputs)
        return await self._json(types.Webhook, "POST", "/webhooks", body=body, key=_fresh_key())

    async def webhooks(self) -> list[types.Webhook]:
        """Every webhook."""
        return (await self._json(types.WebhookList, "GET", "/webhooks")).webhooks

    async def webhook(self, webhook: Reference) -> types.Webhook:
        """One webhook."""
        return await self._json(types.Webhook, "GET", f"/webhooks/{segment(webhook)}")

    async def delete_webhook(self, webhook: Reference) -> None:
        """Deletes a webhook."""
        await self._call("DELETE", f"/webhooks/{segment(webhook)}", repeatable=False)

    async def rotate_webhook_secret(self, webhook: Reference) -> types.Webhook:
        """Creates a new `secret`, which only this answer has. For one day, events are signed with both."""
        return await self._json(types.Webhook, "POST", f"/webhooks/{segment(webhook)}/secret", body={})

    async def test_webhook(self, webhook: Reference) -> types.WebhookTest:
        """Sends a test event now and returns the result. A delivered one enables a disabled webhook."""
        path = f"/webhooks/{segment(webhook)}/test"
        return await self._json(types.WebhookTest, "POST", path, body={}, repeatable=False)

    async def deliveries(self, webhook: Reference) -> list[types.Delivery]:
        """The waiting events and the past deliveries."""
        path = f"/webhooks/{segment(webhook)}/deliveries"
        return (await self._json(types.DeliveryList, "GET", path)).deliveries

    async def replay(self, webhook: Reference, task: Reference) -> types.Delivery:
        """Sends the event of a task again."""
        path = f"/webhooks/{segment(webhook)}/deliveries/{segment(task)}/replay"
        return await self._json(types.Delivery, "POST", path, body={})

    # Tenants, keys and workers: for administrators, except `me`

    async def me(self) -> types.Me:
        """This key's tenant and role, with the tenant's usage and quotas."""
        return await self._json(types.Me, "GET", "/me")

    async def tenants(self) -> list[types.Tenant]:
        """Every tenant."""
        return (await self._json(types.TenantList, "GET", "/admin/tenants")).tenants

    async def tenant(self, tenant: str) -> types.Tenant:
        """One tenant."""
        return await self._json(types.Tenant, "GET", f"/admin/tenants/{segment(tenant)}")

    async def put_tenant(
        self,
        tenant: str,
        weight: int | None = None,
        quotas: types.QuotasRequest | Mapping[str, int] | None = None,
        suspended: bool | None = None,
    ) -> types.Tenant:
        """Creates a tenant, or changes the given fields. `quotas` replaces all quotas."""
        body = given(weight=weight, quotas=quotas, suspended=suspended)
        return await self._json(types.Tenant, "PUT", f"/admin/tenants/{segment(tenant)}", body=body)

    async def usage(self, tenant: str) -> types.Usage:
        """A tenant's usage."""
        return await self._json(types.Usage, "GET", f"/admin/tenants/{segment(tenant)}/usage")

    async def bill(
        self, *, since: str | None = None, before: str | None = None, tenant: str | None = None
    ) -> types.Bill:
        """The tasks that ended in a period, summed by tenant and plugin. `since` is the first day and
        `before` the day after the last, such as "2026-11-01", in UTC."""
        query = {"since": since, "before": before, "tenant": tenant}
        return await self._json(types.Bill, "GET", "/admin/bill", query=query)

    async def keys(self, tenant: str | None = None) -> list[types.Key]:
        """Every API key, or those of one tenant."""
        return (await self._json(types.KeyList, "GET", "/admin/keys", query={"tenant": tenant})).keys_

    async def create_key(
        self,
        tenant: str,
        role: types.Role,
        label: str | None = None,
        expires_at: datetime | str | None = None,
    ) -> types.NewKey:
        """Creates an API key. Only this answer has the `secret`."""
        body = given(tenant=tenant, role=role, label=label, expires_at=expires_at)
        return await self._json(types.NewKey, "POST", "/admin/keys", body=body, key=_fresh_key())

    async def api_key(self, key: str) -> types.Key:
        """An API key, given by its public part."""
        return await self._json(types.Key, "GET", f"/admin/keys/{segment(key)}")

    async def revoke_key(self, key: str) -> types.Key:
        """Revokes an API key, given by its public part."""
        return await self._json(types.Key, "DELETE", f"/admin/keys/{segment(key)}")

    async def audit(self, **page: Unpack[types.AuditFilter]) -> types.AuditTrail:
        """One page of administrative acts, newest first. `limit` is the size of the page, and `before` the
        `next` value of the previous page."""
        return await self._json(types.AuditTrail, "GET", "/admin/audit", query=page)

    async def overview(self) -> types.Overview:
        """The state of the cluster: queue, tenants, workers and coordinators."""
        return await self._json(types.Overview, "GET", "/admin/overview")

    async def workers(self) -> list[types.WorkerInfo]:
        """The workers that are connected or have delivered invalid proofs."""
        return (await self._json(types.WorkerList, "GET", "/workers")).workers

    async def trust_worker(self, worker: str) -> list[types.WorkerInfo]:
        """Lifts a worker's quarantine."""
        return (
            await self._json(types.WorkerList, "DELETE", f"/workers/{segment(worker)}/quarantine")
        ).workers

    # The node

    async def errors(self) -> list[types.Code]:
        """All stable error codes, with their meaning and what to do."""
        return (await self._json(types.CodeTable, "GET", "/errors")).errors

    async def error(self, code: str) -> types.Code:
        """One stable code."""
        return await self._json(types.Code, "GET", f"/errors/{segment(code)}")

    async def live(self) -> bool:
        """True if the node's process runs. Raises `ConnectionFailed` if it does not answer."""
        return self._parsed(types.Live, await self._once("GET", "/health/live", {})).live

    async def ready(self) -> types.Health:
        """The node's health, whether it is ready or not. It is true in an `if` only if the node is ready."""
        try:
            return self._parsed(types.Health, await self._once("GET", "/health/ready", {}))
        except AureoleError as error:
            if error.status == 503 and error.problem:
                return document(types.Health, error.problem)
            raise


def _proved(task: types.Task) -> types.Task:
    if task.state != "done":
        raise TaskFailed(task)
    return task


def _progress(task: types.Task) -> tuple[object, ...]:
    return task.state, task.stage, [attempt.attempt for attempt in task.attempts]


def _fresh_key() -> str:
    return secrets.token_hex(16)
