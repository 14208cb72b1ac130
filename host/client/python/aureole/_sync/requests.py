# Generated from ../_async/requests.py by `python3 host/client/generate.py`. Do not edit.
"""The requests below the client's methods: retries, long waits and event streams."""

from __future__ import annotations

import time
import urllib.parse
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Any, TypedDict, TypeVar

from .. import _encode, _wire
from .._document import Document, document
from .._settings import Settings
from ..errors import AureoleError, BadResponse, ConnectionFailed, TaskUnfinished, _refusal
from ..types import Task, TaskEvent
from .transport import Response, Transport, sleep

if TYPE_CHECKING:
    from typing_extensions import Unpack

D = TypeVar("D", bound=Document)

# The longest wait of one request: proxies close connections after a minute. Longer waits take several.
WAIT_MAX = 45.0

# The shortest time between two reads of a task, should a node answer before the wait is over.
POLL_MIN = 0.1

FINAL = ("done", "failed", "cancelled")

NO_KEY = "; give the client a `key`, or leave out its `url` to use AUREOLE_URL and AUREOLE_KEY"


class Call(TypedDict, total=False):
    """The parts of a request beside its method and path."""

    body: Any
    raw: bytes
    headers: dict[str, str]
    query: Mapping[str, Any]
    wait: float
    """The time that the node may wait for a result."""
    patience: float
    """The time that the node may work on the request."""
    key: str
    """The idempotency key."""
    repeatable: bool
    """False if the request must not be sent again when its outcome is unknown."""
    retries: int


class Requests:
    """Sends requests to one node."""

    def __init__(
        self, url: str | None, key: str | None, timeout: float, retries: int, plain_http: bool
    ) -> None:
        self._settings = Settings(url, key, plain_http)
        self._transport = Transport(self._settings, timeout)
        self._retries = retries

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self._settings.url!r})"

    def _json(self, kind: type[D], method: str, path: str, **call: Unpack[Call]) -> D:
        return self._parsed(kind, self._call(method, path, **call))

    def _parsed(self, kind: type[D], body: bytes) -> D:
        fields = _wire.parsed(body)
        if not isinstance(fields, dict):
            raise BadResponse(f"{self._settings.url} did not answer like an Aureole node")
        return document(kind, fields)

    def _call(self, method: str, path: str, **call: Unpack[Call]) -> bytes:
        """Sends a request below /api/v1, and repeats it after a transient failure."""
        query = {
            name: _encode.instant(value) for name, value in _encode.given(**call.get("query", {})).items()
        }
        patience = call.get("patience", 0.0)
        if call.get("wait") is not None:
            patience = min(call["wait"], WAIT_MAX)
            query["wait"] = f"{int(patience * 1000)}ms"
        path = f"/api/v1{path}?{urllib.parse.urlencode(query)}".removesuffix("?")
        headers, body = dict(call.get("headers", {})), call.get("raw")
        if "body" in call:
            headers["content-type"], body = "application/json", _encode.body(call["body"])
        if "key" in call:
            headers["idempotency-key"] = call["key"]
        failures = 0
        while True:
            try:
                return self._once(method, path, headers, body, patience)
            except AureoleError as error:
                # A node that answers 429 has done nothing, so every request may be repeated after it.
                again = error.status == 429 or (call.get("repeatable", True) and _wire.is_transient(error))
                pause = _wire.pause(failures, error)
                if not again or failures >= call.get("retries", self._retries) or pause > _wire.PAUSE_MAX:
                    error.idempotency_key = call.get("key")
                    raise
            failures += 1
            sleep(pause)

    def _once(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        body: bytes | None = None,
        patience: float = 0,
    ) -> bytes:
        fields = {"accept": "application/json", **headers}
        with self._open(method, path, fields, body, patience) as response:
            self._expect_success(response)
            whole = _read(response)
        if response.status != 204 and _wire.looks_cut(response.headers, whole):
            raise ConnectionFailed(f"the answer from {self._settings.url} was cut short")
        return whole

    def _open(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes | None, patience: float
    ) -> AbstractContextManager[Response]:
        return self._transport.open(method, path, headers, body, patience)

    def _expect_success(self, response: Response) -> None:
        if response.status >= 300:
            after = response.headers.get("retry-after", "")
            advice = NO_KEY if response.status == 401 and not self._settings.key else ""
            problem = _wire.parsed(_read(response))
            raise _refusal(response.status, problem, float(after) if after.isdecimal() else None, advice)

    def _registered(self, kind: type[D], path: str, **call: Unpack[Call]) -> D:
        """Registers something. Repeats the request, which is harmless, until the node has finished."""
        while True:
            found = self._json(kind, "POST", path, **call)
            if found.get("state") not in ("inspecting", "preparing") or call["wait"] <= WAIT_MAX:
                return found
            call["wait"] -= WAIT_MAX

    def _read_task(self, following: Following, wait: float) -> Task:
        """Reads a task, however long the node is away within the caller's time."""
        path = f"/tasks/{_encode.segment(following.id)}"
        while True:
            try:
                task = self._json(Task, "GET", path, wait=min(wait, following.left()), retries=0)
            except AureoleError as error:
                sleep(following.pause_after(error))
            else:
                following.task, following.failures = task, 0
                return task

    def _events(self, following: Following) -> Iterator[TaskEvent | None]:
        """A task's events until it has ended. Gives None before each new connection."""
        path = f"/api/v1/tasks/{_encode.segment(following.id)}/events"
        headers = {"accept": "text/event-stream"}
        interruptions = 0
        while True:
            failure = None
            try:
                with self._open("GET", path, headers, None, 0) as response:
                    self._expect_success(response)
                    if response.status == 204:
                        return
                    parser = _wire.EventParser()
                    # The node sends a comment every few seconds, so this loop sees the time pass.
                    while chunk := response.read():
                        for kind, event_id, data in parser.feed(chunk):
                            if kind == "problem":
                                raise _refusal(data.get("status", 500), data)
                            # After `stopping` and `lagged` the node ends the stream.
                            if kind == "task":
                                interruptions = 0
                                headers.update({"last-event-id": event_id} if event_id else {})
                                yield document(TaskEvent, data)
                                if data.get("state") in FINAL:
                                    return
                        if not following.left():
                            break
            except AureoleError as error:
                failure = error
            following.failures = interruptions
            interruptions += 1
            sleep(following.pause_after(failure))
            yield None


class Following:
    """A task that a call waits for, and the time that remains."""

    def __init__(self, task: _encode.Reference, within: float) -> None:
        self.id = _encode.identifier(task)
        self.task = task if isinstance(task, Task) else None
        self.failures = 0
        self._within = within
        self._end = time.monotonic() + within

    def left(self) -> float:
        return max(0.0, self._end - time.monotonic())

    def pause_after(self, error: AureoleError | None) -> float:
        """The pause before the next try. Raises if the error is permanent or the time is over."""
        if error and not _wire.is_transient(error):
            error.task_id, error.task = self.id, self.task
            raise error
        self.expect_time(error)
        self.failures += 1
        return min(_wire.pause(self.failures - 1, error), self.left())

    def expect_time(self, error: AureoleError | None = None) -> None:
        """Raises if the time is over."""
        if not self.left():
            outcome = f"the last try failed: {error}" if error else "it continues"
            message = f"the task {self.id} is not finished after {self._within:g} s; {outcome}"
            raise TaskUnfinished(message, self.id, self.task) from error


def _read(response: Response) -> bytes:
    body = bytearray()
    while chunk := response.read():
        body += chunk
        if len(body) > _wire.RESPONSE_MAX:
            raise BadResponse(f"the answer has more than {_wire.RESPONSE_MAX} bytes")
    return bytes(body)
