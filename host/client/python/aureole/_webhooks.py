"""Checks the signature of a webhook request, after the Standard Webhooks scheme."""

from __future__ import annotations

import base64
import hmac
import json
import time
from collections.abc import Iterable
from typing import Any, Literal, Protocol

from ._document import Document, document
from .errors import InvalidSignature
from .types import EventKind, Task


class Headers(Protocol):
    """The headers of a request, as any web framework has them."""

    def items(self) -> Iterable[tuple[Any, Any]]: ...


class WebhookEvent(Document):
    """An event, as a webhook's receiver gets it."""

    type: EventKind | Literal["test"]
    timestamp: str
    data: Task
    """Some of the task's fields."""


def verify_webhook(
    secret: str,
    headers: Headers,
    body: bytes | bytearray | memoryview | str,
    tolerance: float = 300.0,
    now: float | None = None,
) -> WebhookEvent:
    """Checks the signature of a webhook event and returns the event.

    `body` is the request's unchanged body, as bytes or text. Raises `InvalidSignature`, a `ValueError`, if
    the signature is invalid or its time differs from the current time by more than `tolerance` seconds.
    An event may arrive twice: the caller ignores those whose `webhook-id` it already knows.
    """
    if not isinstance(body, (bytes, bytearray, memoryview, str)):
        raise TypeError(
            "the body must be bytes or text as it arrived: the signature does not fit parsed JSON"
        )
    fields = {_bytes(name).lower(): _bytes(value) for name, value in headers.items()}
    try:
        message, stamp = fields[b"webhook-id"], fields[b"webhook-timestamp"]
        signatures = fields[b"webhook-signature"].split(b" ")
        age = (time.time() if now is None else now) - int(stamp)
    except (KeyError, ValueError, OverflowError):
        raise InvalidSignature("the request has no signature") from None
    if abs(age) > tolerance:
        raise InvalidSignature("the signature is too old, or one of the clocks is wrong")
    if not secret.startswith("whsec_"):
        raise ValueError("a webhook's secret must begin with whsec_")
    key = base64.b64decode(secret.removeprefix("whsec_"))
    content = _bytes(body)
    expected = b"v1," + base64.b64encode(hmac.digest(key, b".".join((message, stamp, content)), "sha256"))
    if not any(hmac.compare_digest(expected, given) for given in signatures):
        raise InvalidSignature("the signature is invalid for this secret")
    return document(WebhookEvent, json.loads(content))


def _bytes(value: object) -> bytes:
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value)
    return str(value).encode("utf-8", "replace")
