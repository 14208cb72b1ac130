"""One HTTP request over a blocking socket. Redirects are not followed, so a key is never sent elsewhere."""

from __future__ import annotations

import contextlib
import http.client
import os
import ssl
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

from .. import _wire
from .._settings import Settings


def sleep(seconds: float) -> None:
    time.sleep(seconds)


def read_file(path: str | os.PathLike[str]) -> bytes:
    return Path(path).read_bytes()


class Response:
    """A response whose body is still to be read."""

    def __init__(self, response: http.client.HTTPResponse) -> None:
        self.status = response.status
        self.headers = response.headers
        self._response = response

    def read(self) -> bytes:
        """The next bytes of the body; none at its end."""
        chunk = self._response.read1(_wire.BLOCK)
        # `http.client` takes the end of the connection for the end of the body.
        if not chunk and self._response.length:
            raise EOFError
        return chunk


class Transport:
    """Opens a connection for each request."""

    def __init__(self, settings: Settings, timeout: float) -> None:
        self._settings = settings
        self._timeout = timeout

    @contextlib.contextmanager
    def open(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes | None, patience: float
    ) -> Iterator[Response]:
        """Sends a request. `patience` is the time that the node may work before it answers."""
        node = self._settings.node
        route = _wire.route(self._settings, path, headers, body)
        host, port, tls = route.connect_to.host, route.connect_to.port, self._settings.tls
        connection = (
            http.client.HTTPSConnection(host, port, timeout=self._timeout, context=tls)
            if node.tls or route.connect_to.tls
            else http.client.HTTPConnection(host, port, timeout=self._timeout)
        )
        if route.tunnel:
            connection.set_tunnel(node.host, node.port, self._settings.proxy_headers)
        with _wire.connection_errors(self._settings.url), contextlib.closing(connection):
            connection.connect()
            socket = connection.sock
            _wire.limit_unsent(socket)
            # A node that refuses a request before its end closes the connection. Its response says why.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                connection.request(
                    method, route.target, None if body is None else _wire.blocks(body), route.headers
                )
            socket.settimeout(self._timeout + patience + _wire.drain_time(body))
            with connection.getresponse() as response:
                if not response.isclosed():
                    socket.settimeout(self._timeout)
                yield Response(response)
