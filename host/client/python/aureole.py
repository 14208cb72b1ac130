"""A client of an Aureole node: proofs of sandboxed halo2 circuits.

One file, the standard library only, Python 3.9 and later. Documents are plain dictionaries with the
fields of the REST API. Errors are raised as `AureoleError` with a stable code.

    node = Aureole("http://localhost:8080", key="aur_...")
    task = node.prove("merkle", {"leaves": ["0x" + "01" * 32], "leaf_index": 0})
    proof = node.proof(task["id"])

In inputs and parameters `bytes` are sent as `0x` and hex digits, and integers of any size keep every digit.

The client retries only calls that are safe to repeat: reads, registrations and cancels, and submissions,
because each has an idempotency key.
"""

import base64
import contextlib
import datetime
import hashlib
import hmac
import http.client
import ipaddress
import json
import random
import secrets
import time
import urllib.error
import urllib.parse
import urllib.request

__all__ = ["Aureole", "AureoleError", "TaskFailed", "verify_webhook"]

_ANSWER_MAX = 256 * 1024 * 1024
_EVENT_MAX = 1024 * 1024
_POLL = 20.0
# The longest wait of one request: proxies close connections after a minute. Longer waits take several.
_WAIT_MAX = 50.0
_FINAL = ("done", "failed", "cancelled")
_GOES_ON = ("inspecting", "preparing")
# No answer, a proxy that lost the node for a moment, or a node that is busy.
_PASSING = (None, 502, 503, 504)


class AureoleError(Exception):
    """A failed call.

    `code` is the stable error code (`GET /api/v1/errors/{code}` explains it), or None if no node
    answered. `status` is the HTTP status, `problem` the whole error document.
    """

    def __init__(self, message, code=None, status=None, problem=None, retry_after=None):
        super().__init__(message)
        self.code = code
        self.status = status
        self.problem = problem or {}
        self.retry_after = retry_after

    @property
    def path(self):
        """The wrong value in the input or the body, as a JSON pointer."""
        return self.problem.get("path")


class TaskFailed(AureoleError):
    """A task ended without a proof; `task` is the whole task."""

    def __init__(self, task):
        problem = task.get("error") or {}
        detail = problem.get("detail") or problem.get("title") or "no reason is given"
        message = "the task %s ended as %s: %s" % (task["id"], task["state"], detail)
        super().__init__(message, problem.get("code"), problem.get("status"), problem)
        self.task = task


class _NoRedirect(urllib.request.HTTPRedirectHandler):
    """A node never redirects, so a key is never sent elsewhere."""

    def redirect_request(self, *_):
        return None


class Aureole:
    """A client of one node. Threads may share it."""

    def __init__(self, url, key=None, timeout=30.0, retries=4):
        """`key` is the API key or the text of a key file. `timeout` is the time for an answer in seconds,
        in addition to any `wait`. `retries` is the number of retries of calls that are safe to repeat."""
        parts = urllib.parse.urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError("%r is not the address of a node: expected http://host:port" % url)
        if parts.path not in ("", "/") or parts.query or parts.fragment:
            raise ValueError("%r must end after host and port" % url)
        self._base = "%s://%s" % (parts.scheme, parts.netloc)
        # On Windows the text may begin with a byte-order mark.
        self._key = key.lstrip("\ufeff").strip() if key else None
        self._timeout = timeout
        self._retries = retries
        handlers = [_NoRedirect]
        if _is_here(parts.hostname):
            # A proxy would look for the node on its own machine, and read the key.
            handlers.append(urllib.request.ProxyHandler({}))
        self._opener = urllib.request.build_opener(*handlers)

    # Plugins and circuits

    def plugins(self):
        """Every plugin."""
        return self._json("GET", "/plugins")["plugins"]

    def versions(self, plugin):
        """Every version of a plugin, the newest first."""
        return self._json("GET", "/plugins/" + _quoted(plugin) + "/versions")["plugins"]

    def plugin(self, plugin, wait=0):
        """One plugin by name, name@version or digest."""
        return self._json("GET", "/plugins/" + _plugin_path(plugin), wait=wait)

    def upload(self, component, wait=60, signature=None):
        """Uploads a component (bytes or a path) and waits for its inspection. `signature` is the
        publisher's signature: `ed25519:KEY:SIGNATURE` in hex digits."""
        if not isinstance(component, (bytes, bytearray)):
            with open(component, "rb") as file:
                component = file.read()
        fields = {"content-type": "application/wasm"}
        if signature:
            fields["aureole-signature"] = signature
        return self._registered("/plugins", wait, raw=bytes(component), fields=fields)

    def share(self, plugin, visibility, tenants=None):
        """Shares a plugin with other tenants: `private` with none, `public` with all, `shared` with the
        given `tenants`."""
        body = dict({"visibility": visibility}, **({"with": list(tenants)} if tenants else {}))
        return self._json("PUT", "/plugins/%s/visibility" % _quoted(plugin), body=body)

    def retire(self, plugin):
        """Retires a plugin, given as name@version or digest."""
        return self._json("DELETE", "/plugins/" + _plugin_path(plugin))

    def register(self, plugin, params=None, wait=60):
        """Registers a plugin's circuit and waits for its keys."""
        body = _given(plugin=plugin, params=params)
        return self._registered("/circuits", wait, body=body)

    def circuit(self, circuit, wait=0):
        """One circuit."""
        return self._json("GET", "/circuits/" + _quoted(circuit), wait=wait)

    def circuit_ir(self, circuit):
        """A circuit's canonical bytes."""
        return self._call("GET", "/circuits/%s/ir" % _quoted(circuit))

    def contract(self, circuit):
        """The contract that verifies a circuit's proofs on Ethereum: `solidity`, how to compile it, and its cost.
        A task's `proof["calldata"]` is what to call it with."""
        return self._json("GET", "/circuits/%s/contract" % _quoted(circuit))

    def check(self, circuit, input, reveal=False):
        """Checks whether an input satisfies a circuit, without creating a task."""
        body = {"input": input, "reveal": reveal}
        path = "/circuits/%s/check" % _quoted(circuit)
        return self._json("POST", path, body=body, patience=60)

    # Verifying keys

    def circuit_key(self, circuit):
        """A circuit's verifying key: its digest, its published names, and whether it is revoked."""
        return self._json("GET", "/circuits/%s/key" % _quoted(circuit))

    def verifying_keys(self):
        """All published names with their versions, and the revoked keys."""
        return self._json("GET", "/verifying-keys")

    def verifying_key(self, name):
        """The versions of a name, newest first. The first is the current one."""
        return self._json("GET", "/verifying-keys/" + _quoted(name))

    def publish_key(self, name, circuit):
        """Publishes a circuit's key as the current one of a name. Earlier keys of the name still verify
        their proofs."""
        return self._json("PUT", "/verifying-keys/" + _quoted(name), body={"circuit": circuit})

    def revoke_verifying_key(self, circuit, reason):
        """Revokes a circuit's key: all proofs under it become invalid. This cannot be undone."""
        path = "/circuits/%s/revocation" % _quoted(circuit)
        return self._json("POST", path, body={"reason": reason})

    # Tasks

    def submit(
        self,
        plugin=None,
        input=None,
        *,
        circuit=None,
        params=None,
        priority=None,
        deadline=None,
        idempotency_key=None
    ):
        """Submits a task without waiting for its proof. Repeating a request with the same
        `idempotency_key` creates no second task. By default each call has a new key."""
        body = _given(
            plugin=plugin, circuit=circuit, params=params, priority=priority, deadline=_instant(deadline)
        )
        body["input"] = input
        return self._json("POST", "/tasks", body=body, key=idempotency_key or _fresh_key())

    def submit_all(self, tasks, *, idempotency_key=None):
        """Submits 1 to 100 tasks at once, each a dictionary with `input` and the options of `submit`.
        Returns one item for each task, in the same order: `status`, and `task` or `problem`."""
        body = {"tasks": [dict(task, **_given(deadline=_instant(task.get("deadline")))) for task in tasks]}
        key = idempotency_key or _fresh_key()
        return self._json("POST", "/tasks:batch", body=body, key=key, patience=60)["items"]

    def task(self, task, wait=0):
        """One task. If it is unfinished, the node answers after up to `wait` seconds, at most 50."""
        return self._json("GET", "/tasks/" + _quoted(task), wait=wait)

    def tasks(self, **filters):
        """One page of tasks. Filters: `state`, `plugin`, `circuit`, `code` (of the error), `tenant` (for
        administrators), `since` (inclusive) and `until` (exclusive), each a datetime or an ISO 8601
        text. `sort` is `newest` (the default), `oldest`, or `ended` (last ended first), which allows
        only the filter `tenant`. `limit` is the size of the page, and `before` the `next` value of the
        previous page."""
        return self._json("GET", "/tasks", query=filters)

    def all_tasks(self, **filters):
        """Iterates over all matching tasks, page by page."""
        while True:
            page = self.tasks(**filters)
            yield from page["tasks"]
            if not page.get("next"):
                return
            filters["before"] = page["next"]

    def events(self, task, within=300.0):
        """Iterates over the task's progress until it ends, with an estimate of the remaining time.
        Reconnects when the node restarts, without repeating events."""
        path = "/api/v1/tasks/%s/events" % _quoted(task)
        end, last, turn = time.monotonic() + within, None, 0
        while True:
            try:
                for kind, id, told in self._events(path, last, end):
                    if kind == "problem":
                        raise AureoleError(told.get("detail"), told.get("code"), told.get("status"), told)
                    if kind != "task":
                        break  # The node stops, or this reader was too slow: it comes again.
                    last, turn = id, 0
                    yield told
                    if told["state"] in _FINAL:
                        return
            except AureoleError as error:
                if error.status not in _PASSING + (429,) or turn >= self._retries:
                    raise
            if time.monotonic() >= end:
                raise AureoleError("the task %s is not finished after %g s; it continues" % (task, within))
            turn += 1
            time.sleep(min(5.0, 0.1 * 2**turn))

    def wait(self, task, within=300.0, seen=None):
        """Waits until a task has ended, even if the node restarts. `seen` is called with every state of the
        task that the client reads."""
        end = time.monotonic() + within
        while True:
            left = max(0.0, end - time.monotonic())
            found = self.task(task, wait=min(_POLL, left))
            if seen:
                seen(found)
            if found["state"] in _FINAL:
                return found
            if time.monotonic() >= end:
                raise AureoleError("the task %s is not finished after %g s; it continues" % (task, within))

    def prove(self, plugin, input, within=300.0, **options):
        """Submits a task, waits, and returns the finished task. Raises `TaskFailed` if it has no proof."""
        task = self.submit(plugin, input, **options)
        task = self.wait(task["id"], within)
        if task["state"] != "done":
            raise TaskFailed(task)
        return task

    def cancel(self, task):
        """Cancels a task."""
        return self._json("DELETE", "/tasks/" + _quoted(task))

    def explain(self, task):
        """Explains why a task waits, with an estimate of the time."""
        return self._json("GET", "/tasks/%s/explain" % _quoted(task))

    def proof(self, task):
        """The proof of a finished task. The client checks its digest."""
        found = self.task(task)
        if not found.get("proof"):
            raise TaskFailed(found)
        proof = self._call("GET", "/tasks/%s/proof" % _quoted(task))
        digest = hashlib.sha256(proof).hexdigest()
        if digest != found["proof"]["digest"]:
            expected = found["proof"]["digest"]
            raise AureoleError("the proof has the digest %s, expected %s" % (digest, expected))
        return proof

    def verify(self, circuit, public_inputs, proof):
        """Verifies a proof on the node. `valid` in the result is the verdict."""
        body = dict(_claim(public_inputs, proof), circuit=circuit)
        return self._json("POST", "/proofs/verify", body=body)

    def verify_all(self, circuit, proofs):
        """Verifies 1 to 64 proofs of one circuit together, which is faster than one by one. `proofs` are
        pairs of public inputs and bytes. `valid` is true if all are valid; `verdicts` has each result."""
        claims = [_claim(public_inputs, proof) for public_inputs, proof in proofs]
        body = {"circuit": circuit, "proofs": claims}
        return self._json("POST", "/proofs/verify:batch", body=body, patience=60)

    # Receipts. `aureole receipts` and other readers of C2SP logs can check these answers.

    def receipt(self, task):
        """The receipt of a task's proof. It can be verified offline with the log's key."""
        return self._json("GET", "/tasks/%s/receipt" % _quoted(task))

    def checkpoint(self):
        """The newest signed checkpoint of the log, a signed note."""
        return self._call("GET", "/log/checkpoint").decode("utf-8")

    def log_key(self):
        """The log's key. To check receipts without trusting the node, get this key in another way."""
        return self._call("GET", "/log/key").decode("utf-8").strip()

    def inclusion(self, index, size=None):
        """The proof that a leaf is in the log of `size` leaves, or of the newest checkpoint."""
        return self._json("GET", "/log/inclusion", query={"index": index, "size": size})

    def consistency(self, start, to=None):
        """The proof that the log of `to` leaves, or of the newest checkpoint, continues that of `start`
        leaves."""
        return self._json("GET", "/log/consistency", query={"from": start, "to": to})

    def tile(self, path):
        """A tile of the log, or a bundle of its entries, by its path after `tile/`."""
        return self._call("GET", "/log/tile/" + urllib.parse.quote(path))

    # Webhooks

    def create_webhook(self, url, events=None, public_inputs=False):
        """Creates a webhook: events are sent to the URL when tasks end. Only this answer has the `secret`."""
        body = _given(url=url, events=events)
        body["public_inputs"] = public_inputs
        return self._json("POST", "/webhooks", body=body, key=_fresh_key())

    def webhooks(self):
        """Every webhook."""
        return self._json("GET", "/webhooks")["webhooks"]

    def webhook(self, webhook):
        """One webhook."""
        return self._json("GET", "/webhooks/" + _quoted(webhook))

    def delete_webhook(self, webhook):
        """Deletes a webhook."""
        self._call("DELETE", "/webhooks/" + _quoted(webhook), again=False)

    def rotate_webhook_secret(self, webhook):
        """Creates a new `secret`, which only this answer has. For one day, events are signed with both."""
        return self._json("POST", "/webhooks/%s/secret" % _quoted(webhook), body={})

    def test_webhook(self, webhook):
        """Sends a test event now and returns the result. A delivered one enables a disabled webhook."""
        return self._json("POST", "/webhooks/%s/test" % _quoted(webhook), body={}, again=False)

    def deliveries(self, webhook):
        """The waiting events and the past deliveries."""
        return self._json("GET", "/webhooks/%s/deliveries" % _quoted(webhook))["deliveries"]

    def replay(self, webhook, task):
        """Sends the event of a task again."""
        path = "/webhooks/%s/deliveries/%s/replay" % (_quoted(webhook), _quoted(task))
        return self._json("POST", path, body={})

    # Tenants, keys and workers: for administrators, except `me`

    def me(self):
        """This key's tenant and role, with the tenant's usage and quotas."""
        return self._json("GET", "/me")

    def tenants(self):
        """Every tenant."""
        return self._json("GET", "/admin/tenants")["tenants"]

    def tenant(self, tenant):
        """One tenant."""
        return self._json("GET", "/admin/tenants/" + _quoted(tenant))

    def put_tenant(self, tenant, weight=None, quotas=None, suspended=None):
        """Creates a tenant, or changes the given fields. `quotas` replaces all quotas: `live_tasks`,
        `queued_bytes`, `stored_bytes`, and `core_seconds` in each hour."""
        body = _given(weight=weight, quotas=quotas, suspended=suspended)
        return self._json("PUT", "/admin/tenants/" + _quoted(tenant), body=body)

    def usage(self, tenant):
        """A tenant's usage."""
        return self._json("GET", "/admin/tenants/%s/usage" % _quoted(tenant))

    def keys(self, tenant=None):
        """Every API key, or those of one tenant."""
        return self._json("GET", "/admin/keys", query={"tenant": tenant})["keys"]

    def create_key(self, tenant, role, label=None, expires_at=None):
        """Creates an API key with the role `admin`, `author`, `submitter` or `auditor`. Only this answer
        has the `secret`."""
        body = _given(tenant=tenant, role=role, label=label, expires_at=_instant(expires_at))
        return self._json("POST", "/admin/keys", body=body, key=_fresh_key())

    def api_key(self, key):
        """An API key, given by its public part."""
        return self._json("GET", "/admin/keys/" + _quoted(key))

    def revoke_key(self, key):
        """Revokes an API key, given by its public part."""
        return self._json("DELETE", "/admin/keys/" + _quoted(key))

    def audit(self, **page):
        """One page of administrative acts, newest first. `limit` is the size of the page, and `before` the
        `next` value of the previous page."""
        return self._json("GET", "/admin/audit", query=page)

    def overview(self):
        """The state of the cluster: queue, tenants, workers and coordinators."""
        return self._json("GET", "/admin/overview")

    def workers(self):
        """The workers that are connected or have delivered invalid proofs."""
        return self._json("GET", "/workers")["workers"]

    def trust_worker(self, worker):
        """Lifts a worker's quarantine."""
        return self._json("DELETE", "/workers/%s/quarantine" % _quoted(worker))["workers"]

    # The node

    def errors(self):
        """All stable error codes, with their meaning and what to do."""
        return self._json("GET", "/errors")["errors"]

    def error(self, code):
        """One stable code."""
        return self._json("GET", "/errors/" + _quoted(code))

    def live(self):
        """True if the node's process runs. Raises `AureoleError` if it does not answer."""
        return json.loads(self._once("GET", "/health/live", {}, None, self._timeout))["live"]

    def ready(self):
        """The node's health, whether it is ready or not."""
        try:
            return json.loads(self._once("GET", "/health/ready", {}, None, self._timeout))
        except AureoleError as error:
            if error.status == 503 and error.problem:
                return error.problem
            raise

    # Requests

    def _registered(self, path, wait, **options):
        """Registers something and waits for it. Repeats the request, which is harmless, until the node has
        finished or the time is over."""
        while True:
            found = self._json("POST", path, wait=wait, **options)
            if found.get("state") not in _GOES_ON or wait <= _WAIT_MAX:
                return found
            wait -= _WAIT_MAX

    def _json(self, method, path, **options):
        answer = self._call(method, path, **options)
        try:
            return json.loads(answer)
        except ValueError:
            raise AureoleError("%s did not answer like an Aureole node" % self._base) from None

    def _call(
        self,
        method,
        path,
        body=None,
        raw=None,
        fields=None,
        query=None,
        wait=None,
        patience=0,
        key=None,
        again=True,
    ):
        pairs = {name: _instant(value) for name, value in (query or {}).items() if value is not None}
        if wait is not None:
            wait = min(wait, _WAIT_MAX)
            pairs["wait"] = "%dms" % int(wait * 1000)
        path = "/api/v1" + path
        if pairs:
            path += "?" + urllib.parse.urlencode(pairs)
        headers = dict(fields or {})
        if body is not None:
            raw = json.dumps(_sent(body), allow_nan=False).encode("utf-8")
            headers["content-type"] = "application/json"
        if key:
            headers["idempotency-key"] = key
        timeout = self._timeout + (wait or patience)
        for turn in range(self._retries + 1):
            try:
                return self._once(method, path, headers, raw, timeout)
            except AureoleError as error:
                transient = error.status == 429 or (again and error.status in _PASSING)
                pause = min(5.0, 0.2 * 2**turn) * random.uniform(1.0, 2.0)
                pause = max(pause, error.retry_after or 0.0)
                if not transient or turn == self._retries or pause > 30.0:
                    raise
                time.sleep(pause)
        raise AssertionError("the loop returns or raises")

    def _once(self, method, path, headers, raw, timeout):
        with self._open(method, path, dict(headers, accept="application/json"), raw, timeout) as answer:
            return _read(answer)

    def _events(self, path, last, end):
        """Iterates over the events of one connection: kind, id and document."""
        headers = {"accept": "text/event-stream"}
        if last:
            headers["last-event-id"] = last
        with self._open("GET", path, headers, None, self._timeout) as answer:
            event = {}
            # A comment comes every few seconds, so a silent connection is a dead one.
            while time.monotonic() < end:
                line = answer.readline(_EVENT_MAX)
                if not line.endswith(b"\n"):
                    return
                name, _, value = line.decode("utf-8").rstrip("\r\n").partition(": ")
                if name:
                    event[name] = value
                elif "data" in event:
                    yield event.get("event"), event.get("id"), json.loads(event["data"])
                    event = {}

    @contextlib.contextmanager
    def _open(self, method, path, headers, raw, timeout):
        if self._key:
            headers["authorization"] = "Bearer " + self._key
        request = urllib.request.Request(self._base + path, raw, headers, method=method)
        try:
            with self._opener.open(request, timeout=timeout) as answer:
                yield answer
        except urllib.error.HTTPError as refusal:
            with refusal:
                raise _refusal(refusal) from None
        except (OSError, http.client.HTTPException) as error:
            reason = getattr(error, "reason", None) or error
            raise AureoleError("no answer from %s: %s" % (self._base, reason)) from error


def verify_webhook(secret, headers, body, tolerance=300.0, now=None):
    """Checks the signature of a webhook event and returns the event.

    `headers` is any mapping with the request's headers, `body` the unchanged bytes of its body. Raises
    `ValueError` if the signature is invalid, or its time differs too much from the current time. An
    event may arrive twice: the caller ignores those whose `webhook-id` it already knows.
    """
    fields = {str(name).lower(): value for name, value in headers.items()}
    try:
        message, stamp = fields["webhook-id"], fields["webhook-timestamp"]
        signatures = fields["webhook-signature"].split(" ")
        seconds = int(stamp)
    except (KeyError, ValueError):
        raise ValueError("the request has no signature") from None
    if abs((time.time() if now is None else now) - seconds) > tolerance:
        raise ValueError("the signature is too old, or one of the clocks is wrong")
    if not secret.startswith("whsec_"):
        raise ValueError("a webhook's secret must begin with whsec_")
    key = base64.b64decode(secret[len("whsec_") :])
    signed = message.encode() + b"." + stamp.encode() + b"." + body
    expected = "v1," + base64.b64encode(hmac.new(key, signed, hashlib.sha256).digest()).decode()
    # Compare bytes: compare_digest accepts only ASCII strings, and a sender can send any text.
    if not any(hmac.compare_digest(expected.encode(), given.encode()) for given in signatures):
        raise ValueError("the signature is invalid for this secret")
    return json.loads(body)


def _is_here(host):
    """True if a URL's host is this machine, without asking a resolver."""
    name = host[:-1] if host.endswith(".") else host
    if name == "localhost" or name.endswith(".localhost"):
        return True
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return False
    return (getattr(address, "ipv4_mapped", None) or address).is_loopback


def _read(answer):
    body = answer.read(_ANSWER_MAX + 1)
    if len(body) > _ANSWER_MAX:
        raise AureoleError("the answer has more than %d bytes" % _ANSWER_MAX)
    return body


def _refusal(refusal):
    body = _read(refusal)
    retry_after = refusal.headers.get("retry-after", "")
    retry_after = float(retry_after) if retry_after.isdigit() else None
    try:
        problem = json.loads(body)
    except ValueError:
        problem = None
    if not isinstance(problem, dict):
        message = "status %d, and the answer does not come from an Aureole node" % refusal.code
        # A proxy answered instead of the node: retry only if its status is a temporary one.
        return AureoleError(message, None, refusal.code, None, retry_after)
    message = problem.get("detail") or problem.get("title") or "status %d" % refusal.code
    code = problem.get("code")
    if code:
        message = "%s (%s)" % (message, code)
    return AureoleError(message, code, refusal.code, problem, retry_after)


def _claim(public_inputs, proof):
    return {"public_inputs": public_inputs, "proof": base64.b64encode(proof).decode("ascii")}


def _instant(value):
    """A datetime as the API writes it; anything else as it is. One without a zone is local time."""
    if isinstance(value, datetime.datetime):
        value = value.astimezone(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    return value


def _sent(value):
    """A value as the API takes it: JSON has no bytes, and its readers keep integers of 64 bits at most; longer
    ones go as strings of their digits."""
    if isinstance(value, (bytes, bytearray)):
        return "0x" + value.hex()
    if isinstance(value, int) and not -(2**63) <= value < 2**64:
        return str(value)
    if isinstance(value, dict):
        return {name: _sent(each) for name, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [_sent(each) for each in value]
    return value


def _given(**fields):
    return {name: value for name, value in fields.items() if value is not None}


def _fresh_key():
    return secrets.token_hex(16)


def _quoted(segment):
    return urllib.parse.quote(segment, safe="")


def _plugin_path(plugin):
    return "/".join(_quoted(part) for part in plugin.split("@", 1))
