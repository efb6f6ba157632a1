"""Derives the values schema of the cluster chart from crds/, and Argo CD's configuration from health.lua, for manifests.py."""
import json
import textwrap
from pathlib import Path
from typing import Any

from resource_kinds import read_crds

Schema = dict[str, Any]

HEALTH = "manifests/examples/gitops/argocd/health/"
KINDS = ("KafkaCluster", "KafkaTopic", "KafkaUser", "KafkaMirror")
STRING: Schema = {"type": "string"}
BOOLEAN: Schema = {"type": "boolean"}
STRING_MAP: Schema = {"type": "object", "additionalProperties": STRING}


def closed(**properties: Schema) -> Schema:
    return {"type": "object", "additionalProperties": False, "properties": properties}


def from_crd(field: Schema) -> Schema:
    """Keeps the names, types and enums of a CRD field. The API server checks the rest, but it only warns Helm of unknown fields."""
    if field.get("x-kubernetes-int-or-string"):
        return {"type": ["integer", "string"]}
    if "properties" in field and not field.get("x-kubernetes-preserve-unknown-fields"):
        return closed(**{name: from_crd(inner) for name, inner in field["properties"].items()})
    schema: Schema = {key: field[key] for key in ("type", "enum") if key in field}
    if "items" in field:
        schema["items"] = from_crd(field["items"])
    if "additionalProperties" in field:
        # Without a type, this is a Kafka config. An object there comes from `--set` with unescaped dots.
        schema["additionalProperties"] = from_crd(field["additionalProperties"]) or {"type": ["string", "number", "boolean"]}
    return schema


def entries(spec: Schema, key_pattern: str) -> Schema:
    fields = {name: field for name, field in spec["properties"].items() if name != "clusterRef"}
    entry = closed(metadata=closed(name=STRING, labels=STRING_MAP, annotations=STRING_MAP), **fields)
    return {"type": "object", "propertyNames": {"pattern": key_pattern}, "additionalProperties": entry | {"type": ["object", "null"]}}


def values_schema(source: Path) -> str:
    specs = {crd["names"]["kind"]: crd["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] for crd in read_crds(source)}
    cluster, topic, user, mirror = (from_crd(specs[kind]) for kind in KINDS)
    schema = closed(
        enabled=BOOLEAN,
        cluster=closed(create=BOOLEAN, name=STRING, namespace=STRING, keep=BOOLEAN,
                       metadata=closed(labels=STRING_MAP, annotations=STRING_MAP), spec=cluster) | {"required": ["create", "keep"]},
        topics=entries(topic, specs["KafkaTopic"]["properties"]["topicName"]["pattern"]),
        users=entries(user, specs["KafkaUser"]["properties"]["userName"]["pattern"]),
        mirrors=entries(mirror, "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$"),
        commonLabels=STRING_MAP,
        commonAnnotations=STRING_MAP,
        test=closed(user=STRING, image=STRING, imagePullSecrets={"type": "array", "items": closed(name=STRING)},
                    podSecurityContext={"type": "object"}),
        **{"global": {"type": "object"}})
    header = {"$schema": "http://json-schema.org/draft-07/schema#",
              "$comment": "Derived from crds/ by scripts/checks/manifests.py --update."}
    return json.dumps(header | schema, indent=1) + "\n"


def health_keys(source: Path, script: str, indent: int) -> str:
    first, *others = (f"resource.customizations.health.penstock.dev_{crd['names']['kind']}" for crd in read_crds(source))
    text = f"{first}: &penstock |\n{textwrap.indent(script, '  ')}" + "".join(f"{key}: *penstock\n" for key in others)
    return textwrap.indent(text, " " * indent)


def derive(source: Path) -> dict[str, str]:
    """Returns the text of each derived file by its path."""
    script = (source / HEALTH / "health.lua").read_text()
    origin = "# Derived from health.lua by scripts/checks/manifests.py --update.\n"
    return {
        "charts/penstock-cluster/values.schema.json": values_schema(source),
        HEALTH + "argocd-cm-patch.yaml": (
            "# Adds Penstock's health checks to Argo CD:\n#\n"
            "#   kubectl -n argocd patch configmap argocd-cm --patch-file argocd-cm-patch.yaml\n#\n"
            f"{origin}data:\n{health_keys(source, script, 2)}"),
        HEALTH + "helm-values.yaml": (
            f"# Values that add Penstock's health checks to Argo CD's Helm chart.\n#\n{origin}configs:\n  cm:\n"
            f"{health_keys(source, script, 4)}"),
    }
