"""Generates the clients' types from the OpenAPI document, and Python's blocking client from the async one.

python3 host/client/generate.py            writes the files
python3 host/client/generate.py --check    fails if a file is out of date
"""

from __future__ import annotations

import argparse
import json
import keyword
import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Schema = dict[str, Any]

HERE = Path(__file__).resolve().parent
COMMAND = "python3 host/client/generate.py"
WIDTH = 110

# The field of each verdict that Python's `if` tests.
TRUTH = {
    "CheckReport": "satisfied",
    "FileVerdict": "valid",
    "Health": "ready",
    "Verdict": "valid",
    "VerifyBatchReport": "valid",
    "WebhookTest": "delivered",
}

# The operations whose query parameters a client takes as one object.
QUERIES = {"listTasks": "TaskFilter", "audit": "AuditFilter"}


class Api:
    """The schemas of an OpenAPI document by name, and which of them are requests and responses."""

    def __init__(self, document: Schema) -> None:
        self.schemas: dict[str, Schema] = dict(document["components"]["schemas"])
        operations = [operation for path in document["paths"].values() for operation in path.values()]
        self.responses = self._reached([operation["responses"] for operation in operations])
        self.requests = self._reached([operation.get("requestBody") for operation in operations])
        for operation in operations:
            if name := QUERIES.get(operation["operationId"]):
                self.schemas[name] = query(operation, self.schemas)
                self.requests.add(name)

    def _reached(self, start: Any) -> set[str]:
        names: set[str] = set()
        pending = references(start)
        while pending:
            name = pending.pop()
            if name not in names:
                names.add(name)
                pending.extend(references(self.schemas[name]))
        return names


def references(value: Any) -> list[str]:
    """The names of the schemas that a part of the document refers to."""
    return re.findall(r'"#/components/schemas/(\w+)"', json.dumps(value))


def query(operation: Schema, schemas: dict[str, Schema]) -> Schema:
    """An operation's query parameters as the schema of an object. A known enumeration gets its name."""
    named = {
        tuple(schema["enum"]): {"$ref": f"#/components/schemas/{name}"}
        for name, schema in schemas.items()
        if "enum" in schema
    }
    properties = {}
    for parameter in operation["parameters"]:
        if parameter["in"] == "query":
            schema = named.get(tuple(parameter["schema"].get("enum", ())), parameter["schema"])
            properties[parameter["name"]] = {**schema, "description": parameter["description"]}
    return {"description": "Selects the items of a list.", "properties": properties}


def items(array: Schema) -> Schema:
    """The schema of a list's items. `true` allows any item, as the empty schema does."""
    schema = array.get("items")
    return schema if isinstance(schema, dict) else {}


def alternatives(schema: Schema) -> list[Schema]:
    """The forms that a value may have. The API leaves an empty field out, so null is not among them."""
    if forms := schema.get("anyOf") or schema.get("oneOf"):
        return [each for form in forms for each in alternatives(form)]
    kinds = schema.get("type")
    kinds = kinds if isinstance(kinds, list) else [kinds]
    excluded = ("null", schema.get("not", {}).get("type", "null"))
    return [{**schema, "type": kind} for kind in kinds if kind not in excluded]


def literals(schema: Schema) -> list[str]:
    """The texts of an enumeration, quoted."""
    values = schema.get("enum", [schema["const"]] if "const" in schema else [])
    return [json.dumps(value) for value in values if isinstance(value, str)]


def objects(schema: Schema) -> list[Schema]:
    """The forms of an object; those with the same fields become one. Empty for another kind of value."""
    forms = alternatives(schema)
    if not all("properties" in form for form in forms):
        return []
    groups: dict[frozenset[str], list[Schema]] = {}
    for form in forms:
        groups.setdefault(frozenset(form["properties"]), []).append(form)
    return [merged(group) for group in groups.values()]


def merged(forms: list[Schema]) -> Schema:
    """One object that accepts each of the forms."""
    properties: dict[str, list[Schema]] = {}
    for form in forms:
        for name, field in form["properties"].items():
            properties.setdefault(name, []).extend([field] if alternatives(field) else [])
    return {
        "properties": {
            name: {"anyOf": fields, "description": fields[0].get("description", "")}
            for name, fields in properties.items()
            if fields
        },
        "required": [name for name in properties if all(name in form.get("required", []) for form in forms)],
    }


def union(parts: list[str]) -> str:
    return " | ".join(dict.fromkeys(parts))


def paragraph(schema: Schema, indent: str) -> list[str]:
    """A schema's description, wrapped to leave room for the marks of a comment."""
    parts = re.split(r"\n\n|\n(?=- )", schema.get("description", ""))
    width = WIDTH - len(indent) - 8
    return [line for part in parts for line in textwrap.wrap(part, width, break_long_words=False)]


# TypeScript


def typescript(api: Api) -> str:
    lines = [
        f"// Generated from host/api/openapi.json by `{COMMAND}`. Do not edit.",
        "",
        'import type { Json, PublicInputs, Sent } from "./aureole.mjs";',
    ]
    for name, schema in sorted(api.schemas.items()):
        lines += ["", *typescript_comment(schema, "")]
        request = name in api.requests and name not in api.responses
        forms = objects(schema)
        if len(forms) == 1:
            lines += [f"export interface {name} {{", *typescript_fields(forms[0], request), "}"]
        elif forms:
            bodies = ["\n".join(["{", *typescript_fields(form, request), "}"]) for form in forms]
            lines.append(f"export type {name} = {' | '.join(bodies)};")
        else:
            lines.append(f"export type {name} = {typescript_type(schema, request)};")
    return "\n".join(lines) + "\n"


def typescript_fields(schema: Schema, request: bool) -> Iterator[str]:
    for name, field in schema["properties"].items():
        yield from typescript_comment(field, "  ")
        key = name if name.isidentifier() else json.dumps(name)
        yield f"  {key}{'' if name in schema['required'] else '?'}: {typescript_type(field, request)};"


def typescript_type(schema: Schema, request: bool) -> str:
    parts: list[str] = []
    for form in alternatives(schema):
        kind = form["type"]
        if "$ref" in form:
            parts += references(form["$ref"])
        elif literals(form):
            parts += literals(form)
        elif kind == "array":
            item = typescript_type(items(form), request)
            parts.append(f"({item})[]" if " | " in item else f"{item}[]")
        elif kind == "object":
            values = form.get("additionalProperties")
            value = typescript_type(values if isinstance(values, dict) else {}, request)
            parts.append("PublicInputs" if value == "Elements" else f"Record<string, {value}>")
        elif request and form.get("format") == "date-time":
            parts += ["string", "Date"]
        else:
            simple = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean"}
            parts.append(simple.get(kind, "Sent" if request else "Json"))
    return union(parts)


def typescript_comment(schema: Schema, indent: str) -> list[str]:
    lines = [line.replace("*/", "*\\/") for line in paragraph(schema, indent)]
    if len(lines) <= 1:
        return [f"{indent}/** {line} */" for line in lines]
    return [f"{indent}/**", *(f"{indent} * {line}" for line in lines), f"{indent} */"]


# Python


def python(api: Api) -> str:
    """Responses are classes. Requests are typed dictionaries, called `NameRequest` if `Name` is a class."""
    aliases: list[str] = []
    classes: list[str] = []
    for name, schema in sorted(api.schemas.items()):
        forms = objects(schema)
        if not forms:
            parts = python_parts(api, schema, request=False)
            # An alias is evaluated, and Python 3.9 has no `|` between types.
            quoted = [json.dumps(part) if refers(api, part) else part for part in parts]
            aliases.append(f"{name} = " + (f"Union[{', '.join(quoted)}]" if quoted[1:] else parts[0]))
            continue
        whole = {**merged(forms), "description": schema.get("description", "")}
        if name in api.responses or name not in api.requests:
            classes += ["", "", *python_response(api, name, whole)]
        if name in api.requests:
            classes += ["", "", *python_request(api, request_name(api, name), whole)]
    head = [
        f"# Generated from host/api/openapi.json by `{COMMAND}`. Do not edit.",
        '"""The responses and requests of the REST API."""',
        "",
        "from __future__ import annotations",
        "",
        "import datetime",
        "from collections.abc import Mapping, Sequence",
        "from typing import Any, Literal, TypedDict, Union",
        "",
        "from ._document import Document",
        "",
    ]
    return "\n".join(head + aliases + classes) + "\n"


def refers(api: Api, annotation: str) -> bool:
    return not annotation.startswith("Literal") and any(
        word in api.schemas for word in re.findall(r"\w+", annotation)
    )


def request_name(api: Api, name: str) -> str:
    return f"{name}Request" if name in api.responses and objects(api.schemas[name]) else name


def python_response(api: Api, name: str, schema: Schema) -> Iterator[str]:
    yield f"class {name}(Document):"
    yield from python_docstring(schema if schema["description"] else {"description": f"{name}."})
    yield ""
    for key, field in schema["properties"].items():
        if not key.isidentifier():
            continue
        parts = python_parts(api, field, request=False)
        # `Document` gives an empty list for a list that the node left out.
        if key not in schema["required"] and not (len(parts) == 1 and parts[0].startswith(("list[", "Any"))):
            parts.append("None")
        taken = keyword.iskeyword(key) or hasattr(dict, key)
        yield f"    {key}{'_' if taken else ''}: {union(parts)}"
        yield from python_docstring(field)
    if name in TRUTH:
        yield from [
            "",
            "    def __bool__(self) -> bool:",
            f'        return self.get("{TRUTH[name]}") is True',
        ]


def python_request(api: Api, name: str, schema: Schema) -> Iterator[str]:
    # Python 3.9 has no `Required`, and a keyword cannot name a field of a class: both need a base class.
    required: dict[str, str] = {}
    keywords: dict[str, str] = {}
    body: list[str] = []
    for key, field in schema["properties"].items():
        annotation = union(python_parts(api, field, request=True))
        if key in schema["required"]:
            required[key] = annotation
        elif keyword.iskeyword(key) or not key.isidentifier():
            keywords[key] = annotation
        else:
            body += [f"    {key}: {annotation} | None", *python_docstring(field)]
    bases = []
    for suffix, fields, total in (("Required", required, True), ("Keywords", keywords, False)):
        if fields:
            bases.append(base := f"_{name}{suffix}")
            yield f'{base} = TypedDict("{base}", {json.dumps(fields)}, total={total})'
            yield from ["", ""]
    yield f"class {name}({', '.join(bases) or 'TypedDict'}, total=False):"
    yield from python_docstring(schema if schema["description"] else {"description": f"{name}."})
    yield from ["", *body] if body else []


def python_parts(api: Api, schema: Schema, request: bool) -> list[str]:
    parts = []
    texts = [text for form in alternatives(schema) for text in literals(form)]
    if texts:
        parts.append(f"Literal[{', '.join(dict.fromkeys(texts))}]")
    for form in alternatives(schema):
        kind = form["type"]
        if "$ref" in form:
            parts += [request_name(api, name) if request else name for name in references(form["$ref"])]
        elif kind == "array":
            item = union(python_parts(api, items(form), request))
            parts.append(f"{'Sequence' if request else 'list'}[{item}]")
        elif kind == "object":
            values = form.get("additionalProperties")
            value = union(python_parts(api, values if isinstance(values, dict) else {}, request))
            parts.append(f"{'Mapping' if request else 'dict'}[str, {value}]")
        elif request and form.get("format") == "date-time":
            parts += ["str", "datetime.datetime"]
        elif not literals(form):
            simple = {"string": "str", "integer": "int", "number": "float", "boolean": "bool"}
            parts.append(simple.get(kind, "Any"))
    return list(dict.fromkeys(parts))


def python_docstring(schema: Schema) -> list[str]:
    lines = [line.replace("\\", "\\\\").replace('"', '\\"') for line in paragraph(schema, "    ")]
    return ['    """' + "\n    ".join(lines) + '"""'] if lines else []


def blocking(name: str) -> str:
    """A module of the async client without `async` and `await`."""
    text = (HERE / "python/aureole/_async" / name).read_text(encoding="utf-8")
    for pattern, replacement in (
        (r"\b(async|await) ", ""),
        (r"\bAsync(?=[A-Z])", ""),
        (r"\bAbstractAsync", "Abstract"),
    ):
        text = re.sub(pattern, replacement, text)
    return f"# Generated from ../_async/{name} by `{COMMAND}`. Do not edit.\n{text}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--check", action="store_true", help="only check that the files are up to date")
    check = parser.parse_args().check
    api = Api(json.loads((HERE.parent / "api/openapi.json").read_text(encoding="utf-8")))
    files = {
        "typescript/types.d.mts": typescript(api),
        "python/aureole/types.py": python(api),
        "python/aureole/_sync/client.py": blocking("client.py"),
        "python/aureole/_sync/requests.py": blocking("requests.py"),
    }
    stale = [
        name
        for name, text in files.items()
        if not (HERE / name).is_file() or (HERE / name).read_text(encoding="utf-8") != text
    ]
    for name in stale:
        if check:
            print(f"host/client/{name} is out of date: run `{COMMAND}`", file=sys.stderr)
        else:
            (HERE / name).write_bytes(files[name].encode())
            print(f"wrote host/client/{name}")
    return int(check and bool(stale))


if __name__ == "__main__":
    sys.exit(main())
