"""The errors of the client. All are subclasses of `AureoleError`, and all can be pickled."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ._document import document
from .types import Problem, Task


class AureoleError(Exception):
    """A failed call."""

    code: str | None
    """The stable error code, which `Aureole.error` explains. None if the node reported none."""
    status: int | None
    """The HTTP status."""
    problem: Problem
    """The whole error document. Empty if the node sent none."""
    retry_after: float | None
    """Seconds to wait before the next try."""
    task_id: str | None
    """The task that the call was about."""
    task: Task | None = None
    """That task as the client last saw it."""
    idempotency_key: str | None = None
    """The key of the failed request. A submission with the same key creates no second task."""

    def __init__(
        self,
        message: str,
        code: str | None = None,
        status: int | None = None,
        problem: Mapping[str, Any] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(message)
        self.code = code
        self.status = status
        self.problem = document(Problem, problem or {})
        self.retry_after = retry_after
        self.task_id = self.problem.task

    @property
    def path(self) -> str | None:
        """The wrong value in the input or the body, as a JSON pointer."""
        return self.problem.path

    @property
    def request_id(self) -> str | None:
        """The id under which the node logged the request."""
        return self.problem.request_id

    def __reduce__(self) -> tuple[Any, ...]:
        # The default calls `__init__` with the message, which not every subclass takes.
        return _restored, (type(self), self.args), self.__dict__


def _restored(kind: type[AureoleError], args: tuple[Any, ...]) -> AureoleError:
    error = kind.__new__(kind)
    error.args = args
    return error


class InvalidRequest(AureoleError):
    """The node refused the request's content. `path` names the wrong value, if there is one."""


class Unauthenticated(AureoleError):
    """The request has no valid key (401)."""


class Forbidden(AureoleError):
    """The key does not allow the request (403)."""


class NotFound(AureoleError):
    """The resource does not exist, or belongs to another tenant (404)."""


class Conflict(AureoleError):
    """The resource's state does not allow the request (409, 412)."""


class RateLimited(AureoleError):
    """A rate limit or a quota is exceeded (429). See `retry_after`."""


class ServerError(AureoleError):
    """The node or a proxy is busy or has failed (5xx)."""


class ConnectionFailed(AureoleError):
    """No whole response arrived. The node may have carried out the request."""


class TimedOut(ConnectionFailed):
    """The connection was silent for longer than the client's `timeout`."""


class BadResponse(AureoleError):
    """The response is not what a node sends, or a proof does not match its digest."""


class InvalidSignature(AureoleError, ValueError):
    """A webhook request is unsigned, too old, or signed with another secret."""


class TaskFailed(AureoleError):
    """A task ended without a proof."""

    task: Task

    def __init__(self, task: Mapping[str, Any]) -> None:
        problem = task.get("error") or {}
        message = (
            f"the task {task['id']} ended as {task['state']}: {_sentence(problem, 'no reason is given')}"
        )
        super().__init__(message, problem.get("code"), problem.get("status"), problem)
        self.task = document(Task, task)
        self.task_id = task["id"]


class TaskUnfinished(AureoleError):
    """A task has not ended yet. It continues: wait for `task_id` again, or cancel it."""

    task_id: str

    def __init__(self, message: str, task_id: str, task: Task | None = None) -> None:
        super().__init__(message, "task.not_done")
        self.task = task
        self.task_id = task_id


_BY_STATUS: dict[int, type[AureoleError]] = {
    401: Unauthenticated,
    403: Forbidden,
    404: NotFound,
    409: Conflict,
    412: Conflict,
    429: RateLimited,
}


def _refusal(status: int, problem: Any, retry_after: float | None = None, advice: str = "") -> AureoleError:
    """The error for a status and the parsed body that came with it."""
    general = ServerError if status >= 500 else InvalidRequest if status >= 400 else BadResponse
    kind = _BY_STATUS.get(status, general)
    if not isinstance(problem, dict):
        message = f"status {status}, and the answer does not come from an Aureole node"
        if status == 413:
            message = (
                "a proxy refused the body as too large: raise its limit, such as nginx's client_max_body_size"
            )
        return kind(message, None, status, None, retry_after)
    message = _sentence(problem, f"status {status}") + advice
    return kind(message, problem.get("code"), status, problem, retry_after)


def _sentence(problem: Mapping[str, Any], fallback: str) -> str:
    """A problem's text with its place and its code."""
    text = str(problem.get("detail") or problem.get("title") or fallback)
    path, code = problem.get("path"), problem.get("code")
    if path and str(path) not in text:
        text = f"at {path}: {text}"
    return f"{text} ({code})" if code else text
