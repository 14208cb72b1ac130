"""Both clients against the node in AUREOLE_URL, which has the plugins merkle, preimage and range."""

import asyncio
import os
import re
import subprocess
import sys
import unittest
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import aureole

PACKAGE = Path(__file__).parent.parent
LEAVES = [bytes([n]) * 32 for n in (1, 2, 3)]


def setUpModule():
    assert "AUREOLE_URL" in os.environ, "these tests need a node: set AUREOLE_URL and AUREOLE_KEY"


def prove_range(value):
    return aureole.Aureole().prove("range", {"value": value, "lo": 18, "hi": 120, "blinding": LEAVES[0]})


class Node(unittest.TestCase):
    def test_the_examples_of_the_readme_run(self):
        examples = re.findall(r"```python\n(.*?)```", (PACKAGE / "README.md").read_text("utf-8"), re.DOTALL)
        self.assertGreaterEqual(len(examples), 3)
        for example in examples:
            ran = subprocess.run([sys.executable, "-c", example], cwd=PACKAGE, capture_output=True, text=True)
            self.assertEqual((ran.returncode, ran.stderr), (0, ""), example)

    def test_the_asyncio_client_proves_watches_lists_and_verifies(self):
        async def use(node):
            inputs = [{"leaves": LEAVES, "leaf_index": index} for index in range(2)]
            first, second = await asyncio.gather(*(node.submit("merkle", input) for input in inputs))
            states = [seen.state async for seen in node.watch(second)]
            self.assertEqual(states[-1], "done")
            task = await node.wait(first)
            self.assertTrue(await node.verify(task.circuit, task.public_inputs, task.proof.base64))
            proof = await node.proof(task)
            self.assertFalse(await node.verify(task.circuit, task.public_inputs, proof[::-1]))
            self.assertIn(
                first.id, [each.id async for each in node.all_tasks(since=first.submitted_at, limit=1)]
            )

        asyncio.run(use(aureole.AsyncAureole()))

    def test_a_failed_task_and_a_result_cross_into_the_parent_process(self):
        with ProcessPoolExecutor(1) as pool:
            failed, proved = pool.submit(prove_range, 17), pool.submit(prove_range, 30)
            self.assertIsInstance(failed.exception(), aureole.TaskFailed)
            self.assertEqual(failed.exception().task.error.code, "input.invalid")
            self.assertEqual(proved.result().state, "done")

    def test_an_int_of_any_size_is_a_field_element(self):
        node, message = aureole.Aureole(), [123, 10**63]
        numbers = node.prove("preimage", {"message": message})
        texts = node.prove("preimage", {"message": map(hex, message)})
        self.assertEqual(numbers.public_inputs, texts.public_inputs)

    def test_a_message_names_the_wrong_value(self):
        with self.assertRaisesRegex(aureole.AureoleError, "/leaves/3"):
            aureole.Aureole().prove("merkle", {"leaves": [*LEAVES, "an address"], "leaf_index": 0})
