"""Writes a program's values as the API reads them, and refuses those that would change on the way."""

from __future__ import annotations

import base64
import dataclasses
import datetime
import decimal
import enum
import json
import math
import numbers
import operator
import re
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping, Sequence, ValuesView
from typing import Any, SupportsIndex, Union

Bytes = Union[bytes, bytearray, memoryview]

Reference = Union[str, Mapping[str, Any]]
"""An id, or the response that has it."""

PublicInputs = Union[Mapping[str, Any], Sequence[Any]]
"""Field elements by name, each as text, an integer or 32 big-endian bytes, alone or in a list."""

# Deeper than any document that a node accepts, and well inside Python's recursion limit.
DEPTH_MAX = 200


def body(value: Any) -> bytes:
    """A request's body as JSON."""
    return json.dumps(_plain(value, "", 0)).encode()


def _plain(value: Any, path: str, depth: int) -> Any:
    """A value made of JSON's types. Messages name the place and never the value, which may be private."""
    if depth > DEPTH_MAX:
        raise ValueError(f"{path[:80]}...: the value contains itself, or has more than {DEPTH_MAX} levels")
    if value is None or isinstance(value, (str, bool)):
        return value
    if isinstance(value, (bytes, bytearray, memoryview)):
        return "0x" + value.hex()
    if isinstance(value, int):
        # A field element must not have 64 decimal digits, which could be hexadecimal.
        if 10**63 <= value < 10**64:
            return hex(value)
        # The node reads numbers of up to 64 bits, and longer ones as strings of their digits.
        return int(value) if -(2**63) <= value < 2**64 else str(int(value))
    if isinstance(value, float):
        if not math.isfinite(value) or abs(value) >= 2**53:
            raise ValueError(f"{path}: the float is not finite or may have lost digits: use an int")
        return value
    if isinstance(value, Mapping):
        fields = {_name(name, path): each for name, each in value.items()}
        if len(fields) != len(value):
            raise ValueError(f"{path}: two keys are the same as text")
        return {name: _plain(each, f"{path}/{_escaped(name)}", depth + 1) for name, each in fields.items()}
    if isinstance(value, (Sequence, Iterator, ValuesView)):
        return [_plain(each, f"{path}/{index}", depth + 1) for index, each in enumerate(value)]
    return _plain(_simpler(value, path), path, depth + 1)


def _simpler(value: Any, path: str) -> Any:
    """A value of another library, as Python's own types."""
    if isinstance(value, datetime.datetime):
        return instant(value)
    if isinstance(value, enum.Enum):
        return value.value
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    # numpy and pandas. This comes first because an array has `__index__` too.
    if hasattr(value, "tolist"):
        return value.tolist()
    if isinstance(value, SupportsIndex):
        return operator.index(value)
    if isinstance(value, decimal.Decimal) and value.is_finite() and value == value.to_integral_value():
        return int(value)
    if isinstance(value, numbers.Rational) and value.denominator == 1:
        return operator.index(value.numerator)
    # pydantic
    if hasattr(value, "model_dump"):
        return value.model_dump(by_alias=True)
    expected = "an integer, a float, text, bytes, a list or a dictionary"
    raise TypeError(f"{path}: this {type(value).__name__} cannot be sent exactly: use {expected}")


def _name(name: Any, path: str) -> str:
    if isinstance(name, str):
        return name
    if name is None or isinstance(name, (int, float)):
        return json.dumps(name)
    if isinstance(name, SupportsIndex):
        return str(operator.index(name))
    raise TypeError(f"{path}: a key is of type {type(name).__name__}: use text")


def _escaped(name: str) -> str:
    return name.replace("~", "~0").replace("/", "~1")


def instant(value: Any) -> Any:
    """A datetime as the API writes it; anything else as it is. One without a zone is local time."""
    if isinstance(value, datetime.datetime):
        return value.astimezone(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    return value


UNSET: Any = ...
"""The default of an option that switches a check on."""


def named(**checks: Any) -> dict[str, Any]:
    """The checks that the caller has named. `None`, as from a missing variable, must not switch one off."""
    for name, value in checks.items():
        if value is None:
            raise TypeError(f"`{name}` is None, so it would check nothing: give a value, or leave it out")
    return {name: value for name, value in checks.items() if value is not UNSET}


def given(**fields: Any) -> dict[str, Any]:
    """The fields that have a value."""
    return {name: value for name, value in fields.items() if value is not None}


def claim(public_inputs: PublicInputs | None, proof: Bytes | str) -> dict[str, Any]:
    """A proof with its public inputs, as the routes that verify take them."""
    if not isinstance(proof, str):
        proof = base64.b64encode(proof).decode("ascii")
    # Hex digits are valid base64 too, and would make a good proof invalid.
    elif re.fullmatch(r"(0x)?[0-9a-fA-F]*", proof) or not re.fullmatch(r"[A-Za-z0-9+/]+={0,2}", proof):
        raise TypeError("the proof is text but not base64: give its bytes, or the task's `proof.base64`")
    return {"public_inputs": elements(public_inputs), "proof": proof}


def elements(public_inputs: PublicInputs | None) -> Any:
    """Public inputs as the routes that verify take them."""
    return _elements(_plain(public_inputs, "/public_inputs", 0))


def alternatives(one_of: Mapping[str, Iterable[Any]]) -> Any:
    """The values of which each public input must have one."""
    for name, values in one_of.items():
        # A text would count as a list of its digits.
        if isinstance(values, (str, bytes, bytearray, Mapping)) or not isinstance(values, Iterable):
            raise TypeError(f"/one_of/{_escaped(name)}: give a list of the values to accept")
    return _elements(_plain({name: list(values) for name, values in one_of.items()}, "/one_of", 0))


def _elements(value: Any) -> Any:
    """Public inputs are text, also the small ones."""
    if isinstance(value, dict):
        return {name: _elements(each) for name, each in value.items()}
    if isinstance(value, list):
        return [_elements(each) for each in value]
    return f"0x{value:064x}" if type(value) is int and value >= 0 else value


def identifier(reference: Reference | None) -> str:
    """The id of a task, a circuit or a webhook."""
    found = reference.get("id") if isinstance(reference, Mapping) else reference
    if not isinstance(found, str):
        raise TypeError(f"expected an id, or a response that has one, not {type(reference).__name__}")
    return found


def segment(reference: Reference) -> str:
    """An id or a name as one part of a path."""
    return urllib.parse.quote(identifier(reference), safe="")


def plugin_path(plugin: str) -> str:
    """`name@version` is two parts of a path."""
    return "/".join(segment(part) for part in plugin.split("@", 1))
