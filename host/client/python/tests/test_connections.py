"""Both clients over connections that are slow, silent, cut or proxied."""

import asyncio
import os
import pickle
import shutil
import ssl
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import aureole
from support import Blocking, Script, events, response, task

BODY = b"x" * 1000
CHUNKED = b"HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n"
BUSY = response(503, {"code": "node.starting"})


class BlockingClient(unittest.TestCase):
    client = aureole.Aureole

    def after_refusal(self, script):
        """The server resets the connection, which ends the client's blocked write."""

    def test_a_cut_response_is_never_taken_for_a_whole_one(self):
        whole = CHUNKED + b"1f4\r\n%s\r\n1F4;a=b\r\n%s\r\n0\r\n\r\n" % (BODY[:500], BODY[500:])
        for cut in (response(200, BODY)[:200], whole[:200], whole[:-5], whole[:20]):
            with self.subTest(cut=len(cut)):
                self.assertEqual(self.client(Script(self, cut, whole).url).circuit_ir("c"), BODY)
                with self.assertRaises(aureole.ConnectionFailed):
                    self.client(Script(self, cut).url, retries=0).circuit_ir("c")
        undelimited = b'HTTP/1.0 200 X\r\n\r\n{"state": "done"}'
        self.assertEqual(self.client(Script(self, undelimited[:-3], undelimited).url).task("t").state, "done")

    def test_a_transfer_may_take_longer_than_the_timeout_while_it_moves(self):
        def slow(script, stream):
            left = int(script.read(stream, with_body=False).headers["content-length"])
            while left:
                left -= len(stream.recv(min(left, 32 * 1024))) or left
                time.sleep(0.005)
            for byte in task("queued"):
                stream.sendall(bytes([byte]))
                time.sleep(0.02)

        client = self.client(Script(self, slow).url, timeout=1, retries=0)
        self.assertEqual(client.submit("merkle", "x" * 8_000_000).state, "queued")

    def test_silence_times_out_before_the_response_in_it_and_in_an_upload(self):
        for sent, input in ((b"", ""), (task("queued")[:-5], ""), (b"", "x" * 16_000_000)):

            def silent(script, stream, sent=sent):
                script.read(stream, with_body=False)
                stream.sendall(sent)
                script.ended.wait()

            with self.subTest(sent=len(sent), input=len(input)), self.assertRaises(aureole.TimedOut):
                self.client(Script(self, silent).url, timeout=0.1, retries=0).submit("merkle", input)

    def test_a_refusal_before_the_end_of_an_upload_is_reported(self):
        def early(script, stream):
            script.read(stream, with_body=False)
            stream.sendall(response(413, {"code": "plugin.too_large"}))
            self.after_refusal(script)

        with self.assertRaises(aureole.InvalidRequest) as refused:
            self.client(Script(self, early).url, retries=0).upload(bytes(16_000_000))
        self.assertEqual(refused.exception.code, "plugin.too_large")

    def test_waiting_outlasts_the_retries(self):
        client = self.client(Script(self, b"", BUSY, task("done")).url, retries=0)
        self.assertEqual(client.wait("tsk_1").state, "done")
        client = self.client(Script(self, b"", BUSY, events("done")).url, retries=0)
        self.assertEqual([event.state for event in client.events("tsk_1")], ["done"])

    def test_every_error_after_a_submission_leads_to_its_task(self):
        for later, kind in (
            (task("queued"), aureole.TaskUnfinished),
            (b"", aureole.TaskUnfinished),
            (response(401, {"code": "access.unauthenticated"}), aureole.Unauthenticated),
            (task("failed", error={"code": "input.invalid", "path": "/lo"}), aureole.TaskFailed),
        ):
            with self.subTest(kind=kind), self.assertRaises(kind) as raised:
                self.client(Script(self, task("queued"), later).url).prove("merkle", {}, within=0)
            copy = pickle.loads(pickle.dumps(raised.exception))
            self.assertEqual((type(copy), str(copy)), (kind, str(raised.exception)))
            self.assertEqual((copy.task_id, copy.task.id), ("tsk_1", "tsk_1"))
            self.assertEqual(vars(copy), vars(raised.exception))

    def test_a_submission_without_an_answer_names_its_idempotency_key(self):
        script = Script(self)
        with self.assertRaises(aureole.ConnectionFailed) as lost:
            self.client(script.url, retries=0).submit("merkle", {})
        self.assertEqual(lost.exception.idempotency_key, script.requests[0].headers["idempotency-key"])

    def test_a_proxys_limit_on_bodies_is_named(self):
        with self.assertRaisesRegex(aureole.InvalidRequest, "raise its limit"):
            self.client(Script(self, response(413, b"<html>")).url, retries=0).me()

    def test_each_status_has_its_class(self):
        for status, kind in {
            302: aureole.BadResponse,
            403: aureole.Forbidden,
            404: aureole.NotFound,
            409: aureole.Conflict,
            422: aureole.InvalidRequest,
            429: aureole.RateLimited,
            507: aureole.ServerError,
            200: aureole.BadResponse,
        }.items():
            with self.subTest(status=status), self.assertRaises(kind):
                self.client(Script(self, response(status, b"<html>")).url, retries=0).me()

    def test_an_unfinished_task_has_no_proof_yet_and_has_not_failed(self):
        with self.assertRaises(aureole.TaskUnfinished) as early:
            self.client(Script(self, task("running")).url).proof("tsk_1")
        self.assertEqual((early.exception.code, early.exception.task.state), ("task.not_done", "running"))

    def test_a_watcher_sees_a_state_that_ended_before_it_could_be_read(self):
        done = task("done", priority=5)
        script = Script(self, task("queued"), events("running", "done"), done, done)
        seen = list(self.client(script.url).watch("tsk_1"))
        self.assertEqual([each.state for each in seen], ["queued", "running", "done"])
        self.assertEqual(seen[-1].priority, 5)

    def test_a_watcher_polls_while_the_node_refuses_its_stream(self):
        script = Script(self, task("queued"), response(429, {"code": "access.concurrency"}), task("done"))
        self.assertEqual([each.state for each in self.client(script.url).watch("tsk_1")], ["queued", "done"])

    def test_a_line_break_in_a_header_is_refused_without_showing_the_value(self):
        script = Script(self)
        with self.assertRaisesRegex(ValueError, "^(?!.*secret).*key"):
            self.client(script.url, key="aur_secret\nmore")
        with self.assertRaisesRegex(ValueError, "idempotency-key"):
            self.client(script.url).submit("merkle", {}, idempotency_key="a\r\nb: c")
        self.assertEqual(script.requests, [])

    def test_tls_is_verified_directly_and_through_a_proxy(self):
        pem = certificate(self)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)

        def node(script, stream):
            with context.wrap_socket(stream, server_side=True) as secure:
                script.read(secure)
                secure.sendall(task("done"))

        def proxy(script, stream):
            script.read(stream)
            stream.sendall(b"HTTP/1.1 200 Connection established\r\n\r\n")
            node(script, stream)

        script = Script(self, node, node, proxy)
        url = script.url.replace("http", "https")
        with self.assertRaisesRegex(aureole.ConnectionFailed, "certificate"):
            self.client(url, retries=0).task("t")
        variables = {"SSL_CERT_FILE": pem, "https_proxy": script.url.replace("//", "//me:p%40ss@")}
        with mock.patch.dict(os.environ, variables, clear=True):
            self.assertEqual(self.client(url, retries=0).task("t").state, "done")
            self.assertEqual(self.client("https://node.test", "aur_k", retries=0).task("t").state, "done")
        _, tunnel, inside = script.requests
        self.assertTrue(tunnel.line.startswith("CONNECT node.test:443 "), tunnel.line)
        names = ("proxy-authorization", "authorization")
        self.assertEqual([tunnel.headers[name] for name in names], ["Basic bWU6cEBzcw==", None])
        self.assertEqual([inside.headers[name] for name in names], [None, "Bearer aur_k"])


class AsyncioClient(BlockingClient):
    client = Blocking

    def after_refusal(self, script):
        """The server stops reading. This client reads while it writes, so it needs no reset."""
        script.ended.wait()

    def test_cancelling_a_call_closes_its_connection(self):
        async def cancel():
            loop, arrived, closed = asyncio.get_running_loop(), asyncio.Event(), asyncio.Event()

            def silent(script, stream):
                script.read(stream)
                loop.call_soon_threadsafe(arrived.set)
                stream.recv(1)
                loop.call_soon_threadsafe(closed.set)

            waiting = asyncio.ensure_future(aureole.AsyncAureole(Script(self, silent).url).wait("tsk_1"))
            await arrived.wait()
            waiting.cancel()
            await asyncio.wait_for(closed.wait(), 20)
            self.assertTrue(waiting.cancelled())

        asyncio.run(cancel())


def certificate(test):
    """The path of a new key and its certificate, for node.test and 127.0.0.1."""
    folder = tempfile.mkdtemp()
    test.addCleanup(shutil.rmtree, folder)
    key, public = Path(folder, "key.pem"), Path(folder, "certificate.pem")
    command = [
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-subj",
        "/CN=node.test",
        "-addext",
    ]
    command += ["subjectAltName=DNS:node.test,IP:127.0.0.1", "-keyout", key, "-out", public]
    subprocess.run(command, check=True, capture_output=True)
    public.write_bytes(key.read_bytes() + public.read_bytes())
    return str(public)
