#!/usr/bin/env python3
"""Checks that every JSON path below /spec or /status in the operator and the CLI is a field of a CRD or of Kubernetes.

A mistyped path reads as a missing field, so the code would silently use its default.
"""
import argparse
import re
import sys
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from resource_kinds import read_crds

PATH = re.compile(r'"(/(?:spec|status)/[\w/.-]*)"')
# These read the resources of other projects, or implement Kubernetes' own.
IGNORED_FOLDERS = ("cli/import/", "operator/local/")
# These are fields of Kubernetes' own kinds, the Gateway API, OpenShift and cert-manager.
KUBERNETES_FIELDS = {
    "spec": {"acquireTime", "affinity", "commonName", "containers", "csi", "dataSource", "dataSourceRef", "holderIdentity", "host",
             "ingress", "initContainers", "leaseDurationSeconds", "leaseTransitions", "limits", "loadBalancerClass", "maxUnavailable",
             "nodeAffinity", "nodeName", "nodeSelector", "ordinals", "parentRefs", "podCIDRs", "ports", "renewTime", "selector",
             "storageClassName", "taints", "template", "tolerations", "unschedulable", "volumeClaimTemplates", "volumeName", "volumes"},
    "status": {"addresses", "allocatedResourceStatuses", "allocatedResources", "capacity", "containerStatuses", "hostIP", "ingress",
               "initContainerStatuses", "lastFailureTime", "loadBalancer", "parents", "podIP", "updateRevision"},
}


def has_path(schema: dict[str, Any], names: list[str]) -> bool:
    if not names:
        return True
    name, *rest = names
    child = schema.get("items") if name.isdigit() else schema.get("properties", {}).get(name, schema.get("additionalProperties"))
    return has_path(child, rest) if isinstance(child, dict) else bool(schema.get("x-kubernetes-preserve-unknown-fields"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--source", default=Path(__file__).resolve().parents[2], type=Path)
    source = parser.parse_args().source
    schemas = [crd["versions"][0]["schema"]["openAPIV3Schema"] for crd in read_crds(source)]
    files = [str(file.relative_to(source)) for folder in ("cli", "operator") for file in sorted((source / folder).rglob("*"))
             if file.suffix in (".cc", ".h")]
    uses = [(file, path) for file in files if not file.startswith(IGNORED_FOLDERS) for path in PATH.findall((source / file).read_text())]
    unknown = []
    for file, path in uses:
        names = path.strip("/").split("/")
        if not any(has_path(schema, names) for schema in schemas) and names[1] not in KUBERNETES_FIELDS[names[0]]:
            unknown.append(f"{file}: no CRD has {path}")
    if unknown:
        sys.exit("\n".join([*unknown, "Correct the path, or add a field of a built-in kind to KUBERNETES_FIELDS."]))
    print(f"{len(uses)} JSON paths exist")


if __name__ == "__main__":
    main()
