"""One HTTP request over asyncio's streams. Redirects are not followed, so a key is never sent elsewhere.

The standard library has no HTTP client for asyncio, and this package has no dependencies.
"""

from __future__ import annotations

import asyncio
import contextlib
import http.client
import io
import os
import re
import socket
import ssl
from collections.abc import AsyncIterator, Awaitable, Mapping
from pathlib import Path
from typing import TypeVar

from .. import _wire
from .._settings import Settings

T = TypeVar("T")


async def sleep(seconds: float) -> None:
    await asyncio.sleep(seconds)


async def read_file(path: str | os.PathLike[str]) -> bytes:
    return await asyncio.to_thread(Path(path).read_bytes)


async def _within(seconds: float, step: Awaitable[T]) -> T:
    """Awaits one step of a request, with the errors that a blocking socket would raise."""
    try:
        return await asyncio.wait_for(step, seconds)
    except asyncio.TimeoutError:
        raise TimeoutError from None
    except asyncio.LimitOverrunError:
        raise http.client.LineTooLong("the head or a chunk's size") from None


class Response:
    """A response whose body is still to be read."""

    def __init__(self, head: bytes, reader: asyncio.StreamReader, timeout: float) -> None:
        line, _, fields = head.partition(b"\r\n")
        status = re.match(rb"HTTP/1\.[01] (\d{3})\b", line)
        if not status:
            raise http.client.BadStatusLine("the answer is not HTTP")
        self.status = int(status[1])
        self.headers = http.client.parse_headers(io.BytesIO(fields))
        self._reader = reader
        self._timeout = timeout
        self._chunked = self.headers.get("transfer-encoding", "").lower() == "chunked"
        length = self.headers.get("content-length", "")
        # The bytes that remain of the body or of the current chunk. None: all until the connection ends.
        self._left = 0 if self._chunked or self.status == 204 else int(length) if length.isdecimal() else None

    async def read(self) -> bytes:
        """The next bytes of the body; none at its end."""
        if self._chunked and self._left == 0:
            self._left = await _within(self._timeout, self._chunk_size())
            self._chunked = self._left > 0
        if self._left == 0:
            return b""
        chunk = await _within(self._timeout, self._reader.read(min(self._left or _wire.BLOCK, _wire.BLOCK)))
        if self._left is not None:
            if not chunk:
                raise EOFError
            self._left -= len(chunk)
        return chunk

    async def _chunk_size(self) -> int:
        line = await self._reader.readuntil(b"\r\n")
        # The end of the previous chunk.
        if line == b"\r\n":
            line = await self._reader.readuntil(b"\r\n")
        size = re.match(rb"[0-9a-fA-F]{1,16}(?=[; \r])", line)
        if not size:
            raise http.client.HTTPException("a chunk of the answer has no size")
        return int(size[0], 16)


class Transport:
    """Opens a connection for each request."""

    def __init__(self, settings: Settings, timeout: float) -> None:
        self._settings = settings
        self._timeout = timeout
        self._tls: ssl.SSLContext | None = settings.tls

    @contextlib.asynccontextmanager
    async def open(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes | None, patience: float
    ) -> AsyncIterator[Response]:
        """Sends a request. `patience` is the time that the node may work before it answers."""
        route = _wire.route(self._settings, path, headers, body)
        with _wire.connection_errors(self._settings.url):
            reader, writer = await _within(self._timeout, self._connect(route))
            # A node may refuse a request before its end and stop reading, so read while writing.
            response = asyncio.ensure_future(self._response(reader))
            sending = asyncio.ensure_future(
                self._send(writer, _head(method, route.target, route.headers), body)
            )
            try:
                await asyncio.wait((response, sending), return_when=asyncio.FIRST_COMPLETED)
                if not response.done():
                    sending.result()
                sending.cancel()
                yield await _within(self._timeout + patience + _wire.drain_time(body), response)
            finally:
                writer.transport.abort()
                for task in (response, sending):
                    # Taking the outcome keeps asyncio from logging it as an unhandled error.
                    if not task.cancel() and not task.cancelled():
                        task.exception()

    async def _send(self, writer: asyncio.StreamWriter, head: bytes, body: bytes | None) -> None:
        _wire.limit_unsent(writer.get_extra_info("socket"))
        # If the node has closed the connection, the reader finds its response or the same error.
        with contextlib.suppress(ConnectionError):
            writer.write(head)
            for block in _wire.blocks(body):
                writer.write(block)
                await _within(self._timeout, writer.drain())

    async def _response(self, reader: asyncio.StreamReader) -> Response:
        while True:
            response = Response(await reader.readuntil(b"\r\n\r\n"), reader, self._timeout)
            if response.status >= 200:
                return response

    async def _connect(self, route: _wire.Route) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        node, first = self._settings.node, route.connect_to
        if (node.tls or first.tls) and self._tls is None:
            # Loading the system's certificates takes long enough to stall other tasks.
            self._tls = await asyncio.to_thread(ssl.create_default_context)
        if route.tunnel:
            tunnel = await self._tunnel(route)
            return await asyncio.open_connection(sock=tunnel, ssl=self._tls, server_hostname=node.host)
        return await asyncio.open_connection(first.host, first.port, ssl=self._tls if first.tls else None)

    async def _tunnel(self, route: _wire.Route) -> socket.socket:
        """A socket that the proxy has connected to the node."""
        authority = self._settings.node.authority
        reader, writer = await asyncio.open_connection(route.connect_to.host, route.connect_to.port)
        try:
            writer.write(_head("CONNECT", authority, {"host": authority, **self._settings.proxy_headers}))
            status = (await self._response(reader)).status
            if status != 200:
                raise OSError(f"the proxy refused the connection with status {status}")
            # Streams cannot start TLS before Python 3.11, so a new stream takes the socket over.
            tunnel: socket.socket = writer.get_extra_info("socket").dup()
            return tunnel
        finally:
            writer.transport.abort()


def _head(method: str, target: str, headers: Mapping[str, str]) -> bytes:
    lines = [f"{method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), "", ""]
    return "\r\n".join(lines).encode("ascii")
