"""What the tests share: a scripted server, and the asyncio client behind blocking calls."""

import asyncio
import contextlib
import http.client
import inspect
import json
import socket
import threading
from typing import NamedTuple

from aureole import AsyncAureole


class Blocking:
    """Runs each call of an `AsyncAureole` to its end, so that one test serves both clients."""

    def __init__(self, *arguments, **options):
        self._client = AsyncAureole(*arguments, **options)

    def __getattr__(self, name):
        async def call(*arguments, **options):
            result = getattr(self._client, name)(*arguments, **options)
            return [item async for item in result] if inspect.isasyncgen(result) else await result

        return lambda *arguments, **options: asyncio.run(call(*arguments, **options))


class Request(NamedTuple):
    line: str
    headers: http.client.HTTPMessage
    body: bytes


class Script:
    """A server that gives each connection the next step: the bytes to answer with, or a function of the
    script and the socket. It closes later connections without an answer."""

    def __init__(self, test, *steps):
        self.requests = []
        self.ended = threading.Event()
        listener = socket.create_server(("127.0.0.1", 0))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32 * 1024)
        address = listener.getsockname()
        self.url = f"http://127.0.0.1:{address[1]}"
        thread = threading.Thread(target=self._serve, args=(listener, iter(steps)))
        thread.start()

        def stop():
            self.ended.set()
            with contextlib.suppress(OSError):
                socket.create_connection(address).close()
            thread.join()

        test.addCleanup(stop)

    def _serve(self, listener, steps):
        with listener:
            while not self.ended.is_set():
                stream, _ = listener.accept()
                step = next(steps, b"")
                with stream, contextlib.suppress(OSError):
                    if callable(step):
                        step(self, stream)
                    else:
                        self.read(stream)
                        stream.sendall(step)

    def read(self, stream, with_body=True):
        with stream.makefile("rb", buffering=None if with_body else 0) as file:
            line = file.readline().decode().strip()
            headers = http.client.parse_headers(file)
            body = file.read(int(headers.get("content-length", 0))) if with_body else b""
        self.requests.append(Request(line, headers, body))
        return self.requests[-1]


def response(status, body):
    body = body if isinstance(body, bytes) else json.dumps(body).encode()
    return b"HTTP/1.1 %d X\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body)


def task(state, **fields):
    return response(200, {"id": "tsk_1", "state": state, **fields})


def events(*states):
    lines = (f'id: {state}\r\nevent: task\r\ndata: {{"state":"{state}"}}\r\n\r\n' for state in states)
    return response(200, "".join(lines).encode())
