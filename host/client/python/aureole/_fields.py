"""Reads field elements as a node does. Messages name the place and never the value, which may be private."""

from __future__ import annotations

import operator
import re
from collections.abc import Iterable, Mapping, Set
from typing import Any, Literal, SupportsIndex, Union

from ._encode import Bytes

Field = Literal["pasta", "bn254"]
"""The circuit's field: `"pasta"` is the default, and `"bn254"` is that of proofs for Ethereum."""

Element = Union[SupportsIndex, str, Bytes]
"""A number below the modulus: an integer, decimal digits, `0x` and hex digits, or big-endian bytes."""

# The base field of Pallas, and the scalar fields of BN254 and BLS12-381.
MODULI = {
    "pasta": 0x40000000000000000000000000000000224698FC094CF91B992D30ED00000001,
    "bn254": 0x30644E72E131A029B85045B68181585D2833E84879B9709143E1F593F0000001,
    "bls12-381": 0x73EDA753299D7D483339D80809A1D80553BDA402FFFE5BFEFFFFFFFF00000001,
}

# 64 decimal digits could be hexadecimal, and so could digits after a zero. 2^256 has 78 digits.
NOTATION = re.compile(r"0x[0-9a-fA-F]{1,64}|0|(?![0-9]{64}$)[1-9][0-9]{0,77}")


def to_element(value: Element, *, field: Field | Literal["bls12-381"] = "pasta") -> str:
    """Checks an element, and writes it as a node writes public inputs."""
    return to_hex(element_of(value, field if field == "bls12-381" else field_of(field), "value"))


def field_of(name: Field) -> Field:
    if str(name) == "bls12-381":
        raise ValueError("field: this package has no hash over bls12-381, so take a port of your circuit's")
    if name not in tuple(MODULI):
        raise ValueError('field: must be "pasta" or "bn254"')
    return name


def element_of(value: Any, field: str, place: str) -> int:
    number = natural_of(value, place)
    if number >= MODULI[field]:
        largest = to_hex(MODULI[field] - 1)
        raise ValueError(f"{place}: must be below the modulus of {field}, so at most {largest}")
    return number


def natural_of(value: Any, place: str) -> int:
    """A whole number that is not negative."""
    if isinstance(value, str):
        if not NOTATION.fullmatch(value):
            decimal = "decimal digits (not 64 of them, and no leading zero)"
            raise ValueError(f"{place}: the text must be 0x and 1 to 64 hex digits, or {decimal}")
        return int(value, 0)
    if isinstance(value, (bytes, bytearray, memoryview)):
        if not 1 <= len(bytes(value)) <= 32:
            raise ValueError(f"{place}: must have 1 to 32 bytes")
        return int.from_bytes(value, "big")
    if isinstance(value, float):
        raise TypeError(f"{place}: a float may be rounded: use an int or a string of digits")
    if not is_integer(value):
        raise TypeError(f"{place}: must be an int, a string of digits or bytes")
    if value < 0:
        raise ValueError(f"{place}: must not be negative")
    return operator.index(value)


def is_integer(value: Any) -> bool:
    """True for Python's and numpy's integers, but not for `True` and `False`."""
    return hasattr(value, "__index__") and not isinstance(value, bool)


def list_of(values: Any, place: str) -> list[Any]:
    """The items of an iterable. Text and bytes are single values, and a set has no order."""
    is_refused = isinstance(values, (str, bytes, bytearray, memoryview, Mapping, Set))
    if is_refused or not isinstance(values, Iterable):
        raise TypeError(f"{place}: must be a list")
    return list(values)


def to_hex(element: int) -> str:
    return f"0x{element:064x}"
