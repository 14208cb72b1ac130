"""The hashes and Merkle trees of Aureole's circuits, for a backend. They need no node.

Each result is `0x` and 64 hex digits, as a node writes public inputs.
"""

from ._fields import Element, Field, to_element
from ._poseidon import merkle_leaf, poseidon
from ._trees import Account, LeanPath, LeanTree, MemberGroup, MerkleTree, Path, SumPath, SumSibling, SumTree

__all__ = [
    "Account",
    "Element",
    "Field",
    "LeanPath",
    "LeanTree",
    "MemberGroup",
    "MerkleTree",
    "Path",
    "SumPath",
    "SumSibling",
    "SumTree",
    "merkle_leaf",
    "poseidon",
    "to_element",
]
