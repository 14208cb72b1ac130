"""The three kinds of Merkle tree that the SDK and the first-party plugins prove paths in."""

from __future__ import annotations

import abc
import operator
import unicodedata
from collections.abc import Iterable, Mapping
from typing import Any, Generic, NamedTuple, TypedDict, TypeVar

from ._fields import MODULI, Element, Field, element_of, field_of, is_integer, list_of, natural_of, to_hex
from ._poseidon import digest

# An index has 32 bits in every circuit.
DEPTH_MAX = 32

# The limits of the plugin `liabilities`, whose `limits.rs` has their reasons.
SUM_DEPTH_MAX = 24
SUM_BITS = 96
DECIMALS_MAX = 28
ACCOUNT_BYTES_MAX = 62

Leaf = TypeVar("Leaf")
Node = TypeVar("Node")


class Path(TypedDict):
    """`siblings` go from the leaves up. Bit `i` of `index` is 1 if the path is on the right at height `i`."""

    root: str
    index: int
    siblings: list[str]


class LeanPath(Path):
    last_index: int


class Account(TypedDict):
    """`balance` is in the smallest unit. `salt` hides the account only if it is random and secret."""

    account: str
    balance: int | str
    salt: Element


class SumSibling(TypedDict):
    hash: str
    sum: str


class SumPath(TypedDict):
    decimals: int
    index: int
    siblings: list[SumSibling]


class _SumNode(NamedTuple):
    hash: int
    sum: int


NO_ACCOUNTS = _SumNode(0, 0)


class _Tree(abc.ABC, Generic[Leaf, Node]):
    """Leaves fill a tree from the left. A change that is refused leaves the tree as it was."""

    def __init__(self, depth: int) -> None:
        # The nodes that have a leaf below them, from the leaves up.
        self._heights: list[list[Node]] = [[] for _ in range(depth + 1)]

    def __len__(self) -> int:
        return len(self._heights[0])

    @property
    def depth(self) -> int:
        """The circuit's depth. The tree holds 2^depth leaves."""
        return len(self._heights) - 1

    def append(self, leaf: Leaf) -> int:
        """Adds a leaf, and returns its index."""
        self._write(len(self), [self._read(leaf, "leaf")])
        return len(self) - 1

    def extend(self, leaves: Iterable[Leaf]) -> None:
        """Adds many leaves, with fewer hashes than `append` takes."""
        given = enumerate(list_of(leaves, "leaves"))
        self._write(len(self), [self._read(leaf, f"leaves[{index}]") for index, leaf in given])

    def update(self, index: int, leaf: Leaf) -> None:
        """Replaces a leaf."""
        self._write(self._index(index), [self._read(leaf, "leaf")])

    @abc.abstractmethod
    def _read(self, leaf: Leaf, place: str) -> Node: ...

    @abc.abstractmethod
    def _parent(self, left: Node, right: Node | None, height: int) -> Node: ...

    def _write(self, start: int, leaves: list[Node]) -> None:
        """Puts leaves at `start` and after it, and computes each node above them once."""
        end = start + len(leaves)
        if end > 2**self.depth:
            room = f"a tree of depth {self.depth} holds {2**self.depth} leaves, not {end}"
            raise ValueError(f"the tree is full: {room}: use a larger depth, in the circuit too")
        if not leaves:
            return
        self._heights[0][start:end] = leaves
        for height in range(self.depth):
            start //= 2
            end = (end + 1) // 2
            self._heights[height + 1][start:end] = [
                self._parent(self._heights[height][2 * index], self._node(height, 2 * index + 1), height)
                for index in range(start, end)
            ]

    def _node(self, height: int, index: int) -> Node | None:
        nodes = self._heights[height]
        return nodes[index] if index < len(nodes) else None

    def _top(self) -> Node:
        if not self:
            raise ValueError("this kind of tree has no root while it is empty: append a leaf")
        return self._heights[-1][0]

    def _siblings(self, index: int) -> list[Node | None]:
        return [self._node(height, index >> height ^ 1) for height in range(self.depth)]

    def _index(self, index: int) -> int:
        if not (is_integer(index) and 0 <= index < len(self)):
            limit = f"below the number of leaves, {len(self)}"
            raise IndexError(f"index: must be a whole number from 0, and {limit}")
        return operator.index(index)


class MerkleTree(_Tree[Element, int]):
    """A tree of a fixed depth from 1 to 32, in which a position without a leaf holds 0."""

    def __init__(self, leaves: Iterable[Element], *, depth: int, field: Field = "pasta") -> None:
        super().__init__(_bounded(depth, "depth", 1, DEPTH_MAX))
        self._field = field_of(field)
        # The node over no leaves, at each height.
        self._empty = [0]
        for _ in range(depth):
            self._empty.append(digest([self._empty[-1]] * 2, field))
        self.extend(leaves)

    @property
    def root(self) -> str:
        return to_hex(self._top() if self else self._empty[-1])

    def path(self, index: int) -> Path:
        """The root and one sibling for each height."""
        index = self._index(index)
        beside = zip(self._siblings(index), self._empty)
        siblings = [to_hex(empty if node is None else node) for node, empty in beside]
        return {"root": self.root, "index": index, "siblings": siblings}

    def _read(self, leaf: Element, place: str) -> int:
        return element_of(leaf, self._field, place)

    def _parent(self, left: int, right: int | None, height: int) -> int:
        return digest([left, self._empty[height] if right is None else right], self._field)


class LeanTree(_Tree[Element, int]):
    """The LeanIMT of `lean-imt`: a node without a sibling is its own parent."""

    def __init__(self, leaves: Iterable[Element], *, depth: int, field: Field = "pasta") -> None:
        super().__init__(_bounded(depth, "depth", 1, DEPTH_MAX))
        self._field = field_of(field)
        self.extend(leaves)

    @property
    def root(self) -> str:
        """An empty tree has none."""
        return to_hex(self._top())

    def path(self, index: int) -> LeanPath:
        """It leaves out the heights without a sibling."""
        index = self._index(index)
        siblings = [to_hex(node) for node in self._siblings(index) if node is not None]
        return {"root": self.root, "last_index": len(self) - 1, "index": index, "siblings": siblings}

    def padded_path(self, index: int) -> LeanPath:
        """The same with 0 at those heights, as the SDK's `lean_imt::Path` takes it."""
        path = self.path(index)
        path["siblings"] = [to_hex(node or 0) for node in self._siblings(path["index"])]
        return path

    def _read(self, leaf: Element, place: str) -> int:
        return element_of(leaf, self._field, place)

    def _parent(self, left: int, right: int | None, height: int) -> int:
        return left if right is None else digest([left, right], self._field)


class MemberGroup(LeanTree):
    """A group of `member`, whose `path` goes into an input."""

    @property
    def root(self) -> str:
        """That of its LeanIMT plus its size."""
        return to_hex((self._top() + len(self)) % MODULI[self._field])


class SumTree(_Tree[Account, _SumNode]):
    """The tree of `liabilities`, of a depth from 1 to 24. All amounts have `decimals` decimal places."""

    def __init__(self, accounts: Iterable[Account], *, depth: int, decimals: int) -> None:
        super().__init__(_bounded(depth, "depth", 1, SUM_DEPTH_MAX))
        self._decimals = _bounded(decimals, "decimals", 0, DECIMALS_MAX)
        self.extend(accounts)

    @property
    def root(self) -> str:
        """An empty tree has none."""
        return to_hex(digest([self._top().hash, self._decimals], "pasta"))

    @property
    def total(self) -> int:
        """The sum of all balances."""
        return self._top().sum if self else 0

    def path(self, index: int) -> SumPath:
        """With the account's own three fields, this is an input of `liabilities`."""
        index = self._index(index)
        nodes = [node or NO_ACCOUNTS for node in self._siblings(index)]
        siblings = [SumSibling(hash=to_hex(node.hash), sum=str(node.sum)) for node in nodes]
        return {"decimals": self._decimals, "index": index, "siblings": siblings}

    def _write(self, start: int, leaves: list[_SumNode]) -> None:
        removed = self._heights[0][start : start + len(leaves)]
        total = self.total + sum(leaf.sum for leaf in leaves) - sum(leaf.sum for leaf in removed)
        if total >> SUM_BITS:
            raise ValueError(f"the total must be below 2^{SUM_BITS}: use a larger unit")
        super()._write(start, leaves)

    # `plugins/liabilities/src/tree.rs` defines the hashes of these two methods.
    def _read(self, leaf: Account, place: str) -> _SumNode:
        if not (isinstance(leaf, Mapping) and isinstance(leaf.get("account"), str)):
            raise TypeError(f"{place}: must have account (text), balance and salt")
        name = leaf["account"].encode(errors="replace")
        has_control = any(unicodedata.category(character) in ("Cc", "Cs") for character in leaf["account"])
        if has_control or not 1 <= len(name) <= ACCOUNT_BYTES_MAX:
            limit = f"1 to {ACCOUNT_BYTES_MAX} bytes, and no control character"
            raise ValueError(f"{place}.account: must have {limit}")
        balance = natural_of(leaf.get("balance"), f"{place}.balance")
        if balance >> SUM_BITS:
            raise ValueError(f"{place}.balance: must be below 2^{SUM_BITS}")
        salt = element_of(leaf.get("salt"), "pasta", f"{place}.salt")
        halves = [int.from_bytes(half, "little") for half in (name[:31], name[31:])]
        salted = digest([digest(halves, "pasta"), salt], "pasta")
        return _SumNode(digest([salted, balance + 2**224], "pasta"), balance)

    def _parent(self, left: _SumNode, right: _SumNode | None, height: int) -> _SumNode:
        right = right or NO_ACCOUNTS
        hashes = digest([left.hash, right.hash], "pasta")
        return _SumNode(digest([hashes, left.sum + (right.sum << 112)], "pasta"), left.sum + right.sum)


def _bounded(value: Any, place: str, least: int, most: int) -> int:
    if not (is_integer(value) and least <= value <= most):
        raise ValueError(f"{place}: must be a whole number from {least} to {most}")
    return operator.index(value)
