"""Poseidon over both fields, as the SDK and the first-party plugins compute it."""

from __future__ import annotations

import functools
import itertools
import re
from collections.abc import Iterable, Iterator, Sequence

from ._encode import Bytes
from ._fields import MODULI, Element, Field, element_of, field_of, list_of, to_hex

# Those of halo2_gadgets' `P128Pow5T3`, and those of circomlib for two inputs.
WIDTH = 3
FULL_ROUNDS = 8
PARTIAL_ROUNDS = {"pasta": 56, "bn254": 57}

# The first element of a leaf's hash in the plugin `merkle`.
LEAF_TAG = int.from_bytes(b"aureole/leaf/v1.", "big")


def poseidon(inputs: Iterable[Element], *, field: Field = "pasta") -> str:
    """Over Pasta the hash of halo2_gadgets, for any number of inputs; over BN254 circomlib's, for two."""
    field = field_of(field)
    given = enumerate(list_of(inputs, "inputs"))
    elements = [element_of(value, field, f"inputs[{index}]") for index, value in given]
    if not elements:
        raise ValueError("inputs: must have at least one element")
    if field == "bn254" and len(elements) != 2:
        instead = "each width of circomlib's Poseidon is another hash, so take this one from a port of it"
        raise ValueError(f"inputs: must have 2 elements over bn254, not {len(elements)}: {instead}")
    return to_hex(digest(elements, field))


def merkle_leaf(leaf: Bytes | str) -> str:
    """The node that the plugin `merkle` makes of a leaf of 32 bytes."""
    text = "0x" + leaf.hex() if isinstance(leaf, (bytes, bytearray, memoryview)) else leaf
    if not isinstance(text, str) or not re.fullmatch(r"0x[0-9a-fA-F]{64}", text):
        raise ValueError("leaf: must be 32 bytes, or 0x and 64 hex digits")
    return to_hex(digest([LEAF_TAG, *divmod(int(text, 16), 2**128)], "pasta"))


def digest(elements: Sequence[int], field: Field) -> int:
    """The hash of elements that are already checked."""
    if field == "bn254":
        return _permute(0, elements[0], elements[1], field)[0]
    # halo2's `ConstantLength` puts the length into the capacity element, and pads with zeros.
    state = (0, 0, len(elements) << 64)
    for first, second in itertools.zip_longest(elements[::2], elements[1::2], fillvalue=0):
        state = _permute(state[0] + first, state[1] + second, state[2], field)
    return state[0]


def _permute(x: int, y: int, z: int, field: Field) -> tuple[int, int, int]:
    modulus = MODULI[field]
    rounds, (top, middle, bottom) = _constants(field)
    partial = range(FULL_ROUNDS // 2, len(rounds) - FULL_ROUNDS // 2)
    for index, constants in enumerate(rounds):
        x = pow(x + constants[0], 5, modulus)
        y += constants[1]
        z += constants[2]
        if index not in partial:
            y = pow(y, 5, modulus)
            z = pow(z, 5, modulus)
        x, y, z = (
            (top[0] * x + top[1] * y + top[2] * z) % modulus,
            (middle[0] * x + middle[1] * y + middle[2] * z) % modulus,
            (bottom[0] * x + bottom[1] * y + bottom[2] * z) % modulus,
        )
    return x, y, z


@functools.cache
def _constants(field: Field) -> tuple[list[list[int]], list[list[int]]]:
    """Each round's constants and the matrix, derived as the Poseidon paper specifies."""
    modulus = MODULI[field]
    numbers = _grain(modulus.bit_length(), PARTIAL_ROUNDS[field])
    elements = (number for number in numbers if number < modulus)
    rounds = [list(itertools.islice(elements, WIDTH)) for _ in range(FULL_ROUNDS + PARTIAL_ROUNDS[field])]
    rows = list(itertools.islice(numbers, WIDTH))
    columns = list(itertools.islice(numbers, WIDTH))
    return rounds, [[pow(row + column, -1, modulus) for column in columns] for row in rows]


def _grain(bits: int, partial_rounds: int) -> Iterator[int]:
    """Numbers of so many bits from the Grain LFSR, whose seed describes the hash."""
    seed = f"010000{bits:012b}{WIDTH:012b}{FULL_ROUNDS:010b}{partial_rounds:010b}" + "1" * 30
    # The first 160 bits are dropped. Of each later pair, the first bit says whether the second counts.
    stream = itertools.islice(itertools.chain.from_iterable(_shift_register(int(seed[::-1], 2))), 160, None)
    kept = (bit for is_kept, bit in zip(stream, stream) if is_kept == "1")
    while True:
        yield int("".join(itertools.islice(kept, bits)), 2)


def _shift_register(state: int) -> Iterator[str]:
    """The state has 80 bits, and the lowest is the oldest. No tap reads the newest 17, so a step makes 16."""
    while True:
        bits = (state ^ state >> 13 ^ state >> 23 ^ state >> 38 ^ state >> 51 ^ state >> 62) & 0xFFFF
        state = state >> 16 | bits << 64
        yield f"{bits:016b}"[::-1]
