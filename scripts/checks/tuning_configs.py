"""Derives the configs that spec.config accepts from their definitions as base::TuningKey, for manifests.py."""
import re
import sys
from pathlib import Path

DEFINITION = re.compile(r'TuningKey<[^>]+>+\s+\w+\{\s*this,\s*"([\w.]+)"')
CRD = "crds/kafkacluster.yaml"
MANUAL = "docs/operations/configure.md"
HEADER = """\
// Derived from the definitions of type base::TuningKey by scripts/checks/manifests.py --update.
#pragma once

#include <array>
#include <string_view>

namespace penstock::resources {{

// clang-format off
inline constexpr auto kTuningConfigs = std::to_array<std::string_view>({{
{rows}}});
// clang-format on

}}  // namespace penstock::resources
"""


def derive(source: Path) -> dict[str, str]:
    """Returns the text of each derived file by its path."""
    headers = [path for folder in ("base", "broker") for path in (source / folder).rglob("*.h")]
    names = sorted(name for path in headers for name in DEFINITION.findall(path.read_text()))
    manual = (source / MANUAL).read_text()
    if missing := [name for name in names if f"`{name}`" not in manual]:
        sys.exit(f"Add these tuning configs to {MANUAL}: {', '.join(missing)}")
    listed = f"plus {', '.join(names[:-1])} and {names[-1]}. "
    return {"operator/resources/schema/tuning_configs.h": HEADER.format(rows="".join(f'    "{name}",\n' for name in names)),
            CRD: re.sub(r"plus penstock\..*?\. ", listed, (source / CRD).read_text())}
