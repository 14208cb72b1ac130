"""What the blocking client and the asyncio client share about HTTP: limits, retries and event streams."""

from __future__ import annotations

import contextlib
import http.client
import json
import random
import socket
import ssl
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from ._settings import Address, Settings
from .errors import AureoleError, BadResponse, ConnectionFailed, TimedOut

RESPONSE_MAX = 2 * 1024 * 1024 * 1024
EVENT_MAX = 1024 * 1024

# The timeout applies to each block of a body, so a slow transfer goes on as long as it moves.
BLOCK = 16 * 1024

# The end of a body may wait in buffers along the way, where the client cannot see it move. The response
# gets extra time for that: as long as its last megabyte takes at the slowest rate that a node accepts.
SLOW_BYTES_PER_SECOND = 8 * 1024
DRAIN_MAX = 120.0

# The longest pause that a call sleeps through before a retry. A longer `Retry-After` goes to the caller.
PAUSE_MAX = 30.0

# OpenSSL's codes for a certificate that no trusted authority has signed.
UNKNOWN_AUTHORITY = (2, 7, 18, 19, 20, 21)
TRUST_ADVICE = (
    "its certificate is from an unknown authority; set AUREOLE_CA_FILE to that authority's certificate, "
    "such as admin/ca.pem of `aureole cluster init`"
)


class Route(NamedTuple):
    """How one request reaches the node."""

    connect_to: Address
    tunnel: bool
    target: str
    headers: dict[str, str]


def route(settings: Settings, path: str, headers: Mapping[str, str], body: bytes | None) -> Route:
    node, proxy = settings.node, settings.proxy
    path = settings.prefix + path
    host = node.authority.removesuffix(":443" if node.tls else ":80")
    fields = {"host": host, "user-agent": "aureole-python", "connection": "close", **headers}
    if settings.key:
        fields["authorization"] = f"Bearer {settings.key}"
    if body is not None:
        fields["content-length"] = str(len(body))
    for name, value in fields.items():
        if not (value.isascii() and value.isprintable()):
            raise ValueError(f"the {name} has a line break or a character outside ASCII")
    if proxy is None:
        return Route(node, False, path, fields)
    if node.tls:
        return Route(proxy, True, path, fields)
    return Route(proxy, False, f"http://{host}{path}", {**fields, **settings.proxy_headers})


def blocks(body: bytes | None) -> Iterator[bytes]:
    for start in range(0, len(body or b""), BLOCK):
        yield (body or b"")[start : start + BLOCK]


def drain_time(body: bytes | None) -> float:
    return min(DRAIN_MAX, len(body or b"") / SLOW_BYTES_PER_SECOND)


def limit_unsent(connection: socket.socket) -> None:
    """Keeps the kernel from queueing megabytes, which would hide the progress of an upload."""
    option = getattr(socket, "TCP_NOTSENT_LOWAT", None)
    if option is not None:
        with contextlib.suppress(OSError):
            connection.setsockopt(socket.IPPROTO_TCP, option, 2 * BLOCK)


@contextlib.contextmanager
def connection_errors(url: str) -> Iterator[None]:
    """Raises the errors of sockets and of HTTP as the client's."""
    try:
        yield
    except (socket.timeout, TimeoutError) as error:
        raise TimedOut(
            f"no answer from {url}: the connection was silent for longer than `timeout`"
        ) from error
    except (http.client.IncompleteRead, EOFError) as error:
        raise ConnectionFailed(f"the answer from {url} was cut short") from error
    except ssl.SSLCertVerificationError as error:
        reason = TRUST_ADVICE if error.verify_code in UNKNOWN_AUTHORITY else error
        raise ConnectionFailed(f"no answer from {url}: {reason}") from error
    except (OSError, http.client.HTTPException) as error:
        raise ConnectionFailed(f"no answer from {url}: {error}") from error


def parsed(text: bytes | str) -> Any:
    """JSON's value, or None for anything else."""
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        return None


def looks_cut(headers: http.client.HTTPMessage, body: bytes) -> bool:
    """Whether a body that only the end of its connection delimits is visibly incomplete."""
    if "content-length" in headers or "transfer-encoding" in headers:
        return False
    return not body or (body.startswith(b"{") and parsed(body) is None)


def is_transient(error: AureoleError) -> bool:
    """No response, a proxy that lost the node for a moment, or a node that is busy."""
    if isinstance(error.__cause__, ssl.SSLCertVerificationError):
        return False
    return isinstance(error, ConnectionFailed) or error.status in (429, 502, 503, 504)


def pause(failures: int, error: AureoleError | None = None) -> float:
    """Seconds before the next try. Random, so that many clients do not return at the same moment."""
    grown: float = min(2.5, 0.2 * 2 ** min(failures, 8)) * random.uniform(1.0, 2.0)
    return max(grown, (error and error.retry_after) or 0.0)


class ServerEvent(NamedTuple):
    kind: str
    id: str | None
    data: dict[str, Any]


class EventParser:
    """Cuts the bytes of a stream into server-sent events."""

    def __init__(self) -> None:
        self._rest = b""

    def feed(self, chunk: bytes) -> Iterator[ServerEvent]:
        *whole, self._rest = (self._rest + chunk).replace(b"\r\n", b"\n").split(b"\n\n")
        for block in whole:
            lines = (line.partition(":") for line in block.decode("utf-8", "replace").split("\n"))
            fields = {name: value.removeprefix(" ") for name, _, value in lines}
            if "data" in fields:
                data = parsed(fields["data"])
                if not isinstance(data, dict):
                    raise BadResponse("an event is not a JSON object")
                yield ServerEvent(fields.get("event", ""), fields.get("id"), data)
        if len(self._rest) > EVENT_MAX:
            raise BadResponse(f"an event has more than {EVENT_MAX} bytes")
