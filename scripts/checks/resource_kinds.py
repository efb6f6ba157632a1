"""Reads the resource kinds from crds/, and derives the lists of them in the RBAC rules, for manifests.py."""
import functools
import re
import textwrap
from pathlib import Path
from typing import Any

import yaml

# A list of resources is derived if it follows a comment such as "# Derived: KIND, KIND/status".
DERIVED_LIST = re.compile(r"(  # Derived: (.*)\n)  resources: \[[^]]*\]")


@functools.cache
def read_crds(source: Path) -> list[dict[str, Any]]:
    return [yaml.safe_load(path.read_text())["spec"] for path in sorted((source / "crds").glob("*.yaml"))]


def with_all_kinds(rules: str, source: Path) -> str:
    def expand(match: re.Match[str]) -> str:
        names = [pattern.replace("KIND", crd["names"]["plural"]) for crd in read_crds(source) for pattern in match[2].split(", ")]
        return match[1] + textwrap.fill(f"  resources: [{', '.join(dict.fromkeys(names))}]", 130, subsequent_indent=" " * 14)
    return DERIVED_LIST.sub(expand, rules)
