"""The base of all responses: a dictionary whose fields are also typed attributes."""

from __future__ import annotations

import functools
import json
import re
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypeVar

D = TypeVar("D", bound="Document")


class Document(dict[str, Any]):
    """A response of the node. `task.state` and `task["state"]` are the same value.

    An attribute that the node left out is `None`, or an empty list. A field whose name Python uses has an
    underscore after it, such as `keys_`. Fields that are newer than this client are kept.
    """

    def to_dict(self) -> dict[str, Any]:
        """A copy made of plain dictionaries, for libraries that refuse subclasses."""
        plain: dict[str, Any] = json.loads(json.dumps(self))
        return plain

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *_annotations(type(self))]

    # Hidden from type checkers, so that they report a misspelt attribute.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            annotation = _annotations(type(self)).get(name)
            if annotation is not None:
                return self.get(name.rstrip("_"), [] if annotation.startswith("list[") else None)
            if name in self:
                return self[name]
            raise AttributeError(f"{type(self).__name__} has no field {name!r}")


def document(kind: type[D], fields: Mapping[str, Any]) -> D:
    """Gives parsed JSON, and the objects inside it, their classes."""
    made = kind(fields)
    for name, (container, inner) in _nested(kind).items():
        value = made.get(name)
        if container == "list" and isinstance(value, list):
            made[name] = [_inner(inner, item) for item in value]
        elif container == "dict" and isinstance(value, dict):
            made[name] = {key: _inner(inner, item) for key, item in value.items()}
        elif name in made:
            made[name] = _inner(inner, value)
    return made


def _inner(kind: type[Document], value: Any) -> Any:
    return document(kind, value) if isinstance(value, dict) else value


def _annotations(kind: type) -> dict[str, str]:
    return getattr(kind, "__annotations__", {})


@functools.cache
def _nested(kind: type) -> dict[str, tuple[str, type[Document]]]:
    """The fields that hold documents, each with its container (`list`, `dict` or none) and its class."""
    names = vars(sys.modules[kind.__module__])
    nested = {}
    for field, annotation in _annotations(kind).items():
        for word in re.findall(r"\w+", annotation):
            inner = names.get(word)
            if isinstance(inner, type) and issubclass(inner, Document):
                nested[field.rstrip("_")] = (annotation.partition("[")[0], inner)
    return nested
