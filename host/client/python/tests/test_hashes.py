"""The hashes and trees against the vectors that bind them to the circuits. Only one test needs a node."""

import json
import os
import pickle
import re
import subprocess
import sys
import unittest
from functools import partial
from pathlib import Path

from aureole.hashes import LeanTree, MemberGroup, MerkleTree, SumTree, merkle_leaf, poseidon, to_element

PACKAGE = Path(__file__).resolve().parent.parent
VECTORS = json.loads((PACKAGE.parent / "vectors.json").read_text("utf-8"))
MODULI = {
    "pasta": 0x40000000000000000000000000000000224698FC094CF91B992D30ED00000001,
    "bn254": 21888242871839275222246405745257275088548364400416034343698204186575808495617,
}


def account(balance):
    return {"account": "ada", "balance": balance, "salt": 5}


def everything(tree):
    return tree.root, [tree.path(index) for index in range(len(tree))]


# Each kind of tree at depth 3, with a function that makes a leaf of a number.
KINDS = [
    (partial(MerkleTree, depth=3), int),
    (partial(LeanTree, depth=3, field="bn254"), int),
    (partial(SumTree, depth=3, decimals=2), account),
]


class Hashes(unittest.TestCase):
    def refused(self, reason, call, *arguments, **options):
        with self.assertRaisesRegex((TypeError, ValueError, IndexError), reason) as caught:
            call(*arguments, **options)
        return str(caught.exception)

    def has_paths(self, tree, case):
        self.assertEqual([tree.path(path["index"]) for path in case["paths"]], case["paths"])

    def test_the_hashes_are_those_of_the_vectors(self):
        for case in VECTORS["poseidon"]:
            self.assertEqual(poseidon(case["inputs"], field=case["field"]), case["hash"])

    def test_the_roots_and_paths_are_those_of_the_vectors(self):
        for kind, name in [(MerkleTree, "merkle_trees"), (LeanTree, "lean_trees")]:
            for case in VECTORS[name]:
                self.has_paths(kind(case["leaves"], depth=case["depth"], field=case["field"]), case)
        for case in VECTORS["lean_trees"]:
            paths = [{**path, "root": case["group_root"]} for path in case["paths"]]
            group = MemberGroup(case["leaves"], depth=case["depth"], field=case["field"])
            self.has_paths(group, {"paths": paths})
        for case in VECTORS["merkle_plugin"]:
            tree = MerkleTree(map(merkle_leaf, case["leaves"]), depth=case["depth"])
            self.assertEqual(tree.root, case["root"])
        for case in VECTORS["sum_trees"]:
            tree = SumTree(case["accounts"], depth=case["depth"], decimals=case["decimals"])
            self.assertEqual((tree.root, tree.total), (case["root"], int(case["total"])))
            self.has_paths(tree, case)

    def test_an_element_is_read_as_a_node_reads_it(self):
        for case in VECTORS["notation"]["accepted"]:
            self.assertEqual(to_element(case["text"]), case["element"])
        for text in VECTORS["notation"]["refused"]:
            self.refused("value: the text must be", to_element, text)
        for value in [258, b"\x01\x02", bytearray(b"\x01\x02")]:
            self.assertEqual(to_element(value), to_element("258"))

    def test_appends_extensions_and_updates_give_the_tree_that_is_built_at_once(self):
        for build, leaf_of in KINDS:
            leaves = []
            grown = build([])
            for index in range(8):
                leaves.append(leaf_of(index))
                self.assertEqual(grown.append(leaf_of(index)), index)
                leaves[index // 2] = leaf_of(100 + index)
                grown.update(index // 2, leaf_of(100 + index))
                extended = pickle.loads(pickle.dumps(build(leaves[:3])))
                extended.extend(leaves[3:])
                self.assertEqual([everything(grown), everything(extended)], [everything(build(leaves))] * 2)

    def test_a_padded_path_has_0_at_each_height_without_a_sibling(self):
        siblings = [to_element(node) for node in (0, poseidon([1, 2]), 0)]
        self.assertEqual(LeanTree([1, 2, 3], depth=3).padded_path(2)["siblings"], siblings)

    def test_only_a_tree_of_a_fixed_depth_has_a_root_while_it_is_empty(self):
        self.assertEqual(MerkleTree([], depth=1).root, poseidon([0, 0]))
        for build, _ in KINDS[1:]:
            self.refused("no root while it is empty", everything, build([]))

    def test_a_bad_element_is_refused_with_its_place_and_without_its_value(self):
        for field, modulus in MODULI.items():
            for value, reason in [
                (modulus, "below the modulus"),
                (str(modulus + 777), "below the modulus"),
                (777.0, "may be rounded"),
                (-777, "negative"),
                (bytes(33), "1 to 32 bytes"),
                *((other, "must be an int") for other in (True, None, [777])),
            ]:
                message = self.refused(rf"^inputs\[1\]: .*{reason}", poseidon, [1, value], field=field)
                self.assertNotIn(str(value), message)

    def test_a_wrong_list_option_or_account_is_refused_by_its_name(self):
        self.refused("at least one", poseidon, [])
        for inputs in ["12", bytes(2), {1, 2}, 1]:
            self.refused("inputs: must be a list", poseidon, inputs)
        self.refused("2 elements over bn254, not 3", poseidon, [1, 2, 3], field="bn254")
        self.refused("field: must be", poseidon, [1, 2], field="bn256")
        self.refused("depth: .* 1 to 32", MerkleTree, [], depth=33)
        self.refused("decimals: .* 0 to 28", SumTree, [], depth=3, decimals=29)
        self.refused("leaf: must be 32 bytes", merkle_leaf, bytes(31))
        names = [("account", name) for name in ("", "a\n", "\ud800", "é" * 32)]
        for name, value in [("balance", 2**96), ("salt", None), *names]:
            self.refused(rf"leaves\[0\].{name}", SumTree, [{**account(1), name: value}], depth=1, decimals=0)

    def test_a_refused_change_leaves_the_tree_as_it_was(self):
        for build, leaf_of in KINDS:
            tree = build(map(leaf_of, range(7)))
            before = everything(tree)
            self.refused("full: a tree of depth 3 holds 8 leaves, not 9", tree.extend, map(leaf_of, (8, 9)))
            self.refused(r"leaves\[1\]", tree.extend, map(leaf_of, (8, -1)))
            for index in [7, -1, 0.0, "0", True]:
                self.refused("index: .* number of leaves, 7", tree.path, index)
                self.refused("index: ", tree.update, index, leaf_of(1))
            self.assertEqual(everything(tree), before)
        tree = SumTree([account(2**96 - 1)], depth=1, decimals=0)
        self.refused(r"total must be below 2\^96", tree.append, account(1))
        tree.update(0, account(2**96 - 2))
        self.assertEqual((len(tree), tree.total), (1, 2**96 - 2))

    def test_the_example_of_the_manual_runs(self):
        self.assertIn("AUREOLE_URL", os.environ, "this test needs a node that has the plugin member")
        page = (PACKAGE / "../../../docs/hashes.md").read_text("utf-8")
        [example] = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
        ran = subprocess.run([sys.executable, "-c", example], cwd=PACKAGE, capture_output=True, text=True)
        self.assertEqual((ran.returncode, ran.stderr), (0, ""))
