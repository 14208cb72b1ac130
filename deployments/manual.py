#!/usr/bin/env python3
"""Checks the operator's manual: `deployments/manual.py`. `cargo xtask tidy` checks its links.

- Each alert names its row in the table of symptoms.
- Each error code whose advice is to ask the operator has a row there, and no page names a code that does not exist.

Prints each problem, and exits with 1 if there is any.
"""

import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent
SYMPTOMS = ROOT / "docs" / "operating" / "symptoms.md"
CODES = ROOT / "docs" / "errors.md"


def prose(page: pathlib.Path) -> str:
    """The text of a page without its blocks of code."""
    return re.sub(r"^ *```.*?^ *```$", "", page.read_text(encoding="utf-8"), flags=re.DOTALL | re.MULTILINE)


def anchors(page: pathlib.Path) -> set[str]:
    """What a link may name in a page: its headings, as GitHub writes them, and its own marks."""
    text = prose(page)
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    plain = (re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {*plain, *re.findall(r'<a id="([^"]+)">', text)}


def unexplained() -> list[str]:
    """Alerts and error codes that the table of symptoms lacks, and codes that the manual names by mistake."""
    found = []
    marks, rows = anchors(SYMPTOMS), SYMPTOMS.read_text(encoding="utf-8")
    alerts = (HERE / "monitoring" / "alerts.yaml").read_text(encoding="utf-8")
    for alert in re.split(r"^ +- alert: ", alerts, flags=re.MULTILINE)[1:]:
        name = alert.split("\n", maxsplit=1)[0]
        runbook = f"docs/operating/symptoms.md#{name.lower()}"
        if f'runbook: "{runbook}"' not in alert or name.lower() not in marks:
            found.append(f"{name}: its annotation `runbook` or its row in the table is missing: {runbook}")
    codes = dict(re.findall(r"^\| `([a-z_.]+)` .*\| (.*) \|$", CODES.read_text(encoding="utf-8"), re.MULTILINE))
    for code, advice in codes.items():
        if "operator" in advice and f"`{code}`" not in rows:
            found.append(f"{code}: its advice is to ask the operator, and the table of symptoms lacks it")
    for page in SYMPTOMS.parent.glob("*.md"):
        for code in re.findall(r"`((?:node|task|circuit|quota)\.[a-z_]+)`", page.read_text(encoding="utf-8")):
            if code not in codes and code != "node.toml":
                found.append(f"{page.relative_to(ROOT)}: there is no error code {code}")
    return found


def main() -> None:
    """Checks the manual."""
    found = unexplained()
    for line in found:
        print(line)
    if found:
        sys.exit(1)


if __name__ == "__main__":
    main()
