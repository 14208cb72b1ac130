"""What the client makes of a program's values, of responses, and of the environment."""

import base64
import copy
import dataclasses
import decimal
import enum
import fractions
import hmac
import json
import os
import pickle
import tempfile
import types
import unittest
from pathlib import Path
from unittest import mock

from aureole import Aureole, InvalidSignature, Unauthenticated, verify_webhook
from support import Script, response, task


class Int64:
    """Behaves like an integer of numpy."""

    def __index__(self):
        return 42


class Array(Int64):
    """Behaves like an array of numpy with one element."""

    def tolist(self):
        return [42]


@dataclasses.dataclass
class Range:
    lo: object


class Inputs(unittest.TestCase):
    def sent(self, call):
        script = Script(self, task("queued"))
        call(Aureole(script.url))
        return json.loads(script.requests[0].body)

    def test_values_of_other_libraries_are_sent_exactly(self):
        for value, expected in (
            (Int64(), 42),
            (Array(), [42]),
            (decimal.Decimal("1e30"), "1" + "0" * 30),
            (fractions.Fraction(6, 3), 2),
            (memoryview(b"\x01"), "0x01"),
            (enum.Enum("Side", {"LEFT": "left"}).LEFT, "left"),
            (Range(Int64()), {"lo": 42}),
            (types.MappingProxyType({1: range(2)}), {"1": [0, 1]}),
            (map(abs, [-1]), [1]),
        ):
            body = self.sent(lambda node, value=value: node.submit("range", value))
            self.assertEqual(body["input"], expected)

    def test_a_value_that_would_change_is_refused_by_its_place_and_stays_private(self):
        circular = []
        circular.append(circular)
        for value in (7.0**77, {77}, decimal.Decimal("77.5"), {77: 0, "77": 1}, object(), circular):
            with self.assertRaises((TypeError, ValueError)) as refused:
                self.sent(lambda node, value=value: node.submit("range", {"a/b": [0, value]}))
            self.assertRegex(str(refused.exception), "^/input/a~1b/1[^7]*$")

    def test_one_name_is_not_cut_into_letters(self):
        self.assertEqual(self.sent(lambda node: node.share("merkle", "shared", "acme"))["with"], ["acme"])

    def test_a_proof_is_bytes_or_base64_and_public_inputs_may_be_integers(self):
        for proof in (b"\xff\xfe", "//4="):
            body = self.sent(lambda node, proof=proof: node.verify("c", {"lo": [18]}, proof))
            self.assertEqual((body["proof"], body["public_inputs"]), ("//4=", {"lo": [f"0x{18:064x}"]}))
        for proof in ("0xfffe", "fffe", "proof.bin"):
            with self.assertRaisesRegex(TypeError, "bytes"):
                self.sent(lambda node, proof=proof: node.verify("c", {}, proof))


class Responses(unittest.TestCase):
    def answering(self, body, status=200):
        return Aureole(Script(self, response(status, body)).url)

    def test_a_response_is_a_dictionary_with_attributes(self):
        fields = {"id": "tsk_1", "attempts": [{"problem": {"code": "task.timeout"}}], "newer": 1}
        found = self.answering(fields).task("tsk_1")
        for each in (found, pickle.loads(pickle.dumps(found)), copy.deepcopy(found)):
            self.assertEqual((each, repr(each)), (fields, repr(fields)))
            self.assertEqual((each.proof, each.newer), (None, 1))
            self.assertEqual(
                (each.attempts[0].problem.code, each.attempts[0].problem.failures), ("task.timeout", [])
            )
        self.assertIs(type(found.to_dict()["attempts"][0]), dict)
        self.assertFalse(hasattr(found, "sate"))

    def test_a_field_does_not_hide_a_method_of_dictionaries(self):
        found = self.answering({"keys": [{"name": "a"}]}).verifying_keys()
        self.assertEqual((list(found.keys()), found.keys_[0].name), (["keys"], "a"))

    def test_a_verdict_is_true_only_if_it_is_good(self):
        for good in (True, False):
            self.assertIs(bool(self.answering({"valid": good}).verify("c", {}, b"p")), good)
            self.assertIs(bool(self.answering({"satisfied": good}).check("c", {})), good)
            self.assertIs(bool(self.answering({"ready": good}, 200 if good else 503).ready()), good)
            self.assertIs(bool(self.answering({"delivered": good}).test_webhook("w")), good)
            report = self.answering({"valid": good, "verdicts": [{"valid": good}]}).verify_all("c", [])
            self.assertEqual((bool(report), all(report.verdicts)), (good, good))

    def test_a_webhook_is_checked_in_the_forms_that_frameworks_give(self):
        body = '{"type":"task.done","data":{"id":"é"}}'
        tag = base64.b64encode(hmac.digest(b"key", f"m.5.{body}".encode(), "sha256"))
        headers = {b"Webhook-Id": b"m", "webhook-timestamp": 5, b"webhook-signature": b"v1," + tag}
        for form in (body, body.encode(), memoryview(body.encode())):
            self.assertEqual(verify_webhook("whsec_a2V5", headers, form, now=5).data.id, "é")
        with self.assertRaises(InvalidSignature):
            verify_webhook("whsec_a2V5", headers, body + " ", now=5)
        with self.assertRaisesRegex(TypeError, "parsed JSON"):
            verify_webhook("whsec_a2V5", headers, json.loads(body), now=5)


class Environment(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        Path(".aureole").mkdir()
        Path(".aureole/admin.key").write_text("aur_dev\n")
        Path("key").write_text("\ufeffaur_file\r\n", encoding="utf-8")

    def key_sent(self, variables, **arguments):
        script = Script(self, response(200, {}))
        with mock.patch.dict(os.environ, {"AUREOLE_URL": script.url, **variables}, clear=True):
            Aureole(**arguments).me()
        return script.requests[0].headers["authorization"]

    def test_the_key_is_found_in_the_order_of_the_command_line(self):
        both = {"AUREOLE_KEY_FILE": "key", "AUREOLE_KEY": "aur_variable"}
        self.assertEqual(self.key_sent(both, key="aur_given"), "Bearer aur_given")
        self.assertEqual(self.key_sent(both), "Bearer aur_file")
        self.assertEqual(self.key_sent({"AUREOLE_KEY": "aur_variable"}), "Bearer aur_variable")
        self.assertEqual(self.key_sent({}), "Bearer aur_dev")
        with self.assertRaisesRegex(ValueError, "^(?!.*aur_secret).*AUREOLE_KEY_FILE"):
            self.key_sent({"AUREOLE_KEY_FILE": "aur_secret"})

    def test_a_key_file_is_read_in_utf16_and_refused_in_a_code_page(self):
        Path("key").write_text("aur_wide\r\n", encoding="utf-16")
        self.assertEqual(self.key_sent({"AUREOLE_KEY_FILE": "key"}), "Bearer aur_wide")
        Path("key").write_text("aur_secr\u00e9t", encoding="cp1252")
        with self.assertRaisesRegex(ValueError, "^(?!.*aur_secr).*AUREOLE_KEY_FILE.*save the file as UTF-8"):
            self.key_sent({"AUREOLE_KEY_FILE": "key"})

    def test_a_signing_key_is_not_sent_as_the_api_key(self):
        Path("key").write_text("ed25519-secret:00\n")
        with self.assertRaisesRegex(ValueError, "signing key"):
            self.key_sent({"AUREOLE_KEY_FILE": "key"})

    def test_a_key_goes_to_another_machine_without_tls_only_if_the_user_lists_it(self):
        script = Script(self, *[response(200, {})] * 2)
        variables = {"http_proxy": script.url, "AUREOLE_PLAIN_HTTP": "Node.test:8080, mesh"}
        with mock.patch.dict(os.environ, variables, clear=True):
            for url in (
                "http://node.test",
                "http://mesh:8080",
                "http://192.0.2.7:8080",
                "http://localhost.test",
            ):
                with self.assertRaisesRegex(ValueError, "^(?!.*aur_k).*AUREOLE_PLAIN_HTTP"):
                    Aureole(url, "aur_k")
            for url in ("http://node.test:8080", "http://mesh"):
                Aureole(url, "aur_k").me()
        sent = [request.headers["authorization"] for request in script.requests]
        self.assertEqual(sent, ["Bearer aur_k"] * 2)

    def test_a_key_stays_with_its_own_node(self):
        script = Script(self, *[response(401, {"code": "access.unauthenticated"})] * 2)
        remote = {"AUREOLE_URL": "http://node.test", "http_proxy": script.url}
        for url, variables in ((script.url, {"AUREOLE_KEY": "aur_variable"}), (None, remote)):
            with mock.patch.dict(os.environ, variables, clear=True):
                node = Aureole(url)
            with self.assertRaisesRegex(Unauthenticated, "AUREOLE_KEY"):
                node.me()
        self.assertEqual([request.headers["authorization"] for request in script.requests], [None, None])
