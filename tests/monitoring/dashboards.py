"""Asks a Prometheus what Grafana would ask for a dashboard, with its variables as a person first sees them."""
import json
import re

# What a broker cannot tell: of a JVM, and what the kubelet and cAdvisor report.
OF_JVM = re.compile(r"\bjvm_")
OF_KUBELET = re.compile(r"\b(container|kubelet)_[a-z_]+\{")


def queries(panels):
    """(title of the panel, expression)."""
    for panel in panels:
        yield from ((panel["title"], target["expr"]) for target in panel.get("targets", []) if target.get("expr"))
        yield from queries(panel.get("panels", []))


def filled(text, values):
    return re.sub(r"\$(\w+)", lambda found: values.get(found[1], found[0]), text)


def choices(prometheus, variable, values):
    call, inner = re.fullmatch(r"(\w+)\((.*)\)", filled(variable["query"], values)).groups()
    if call == "label_values":
        selector, _, label = inner.rpartition(",")
        return sorted({one["metric"][label.strip()] for one in prometheus.query(selector)})
    texts = (",".join(f'{name}="{value}"' for name, value in one["metric"].items()) for one in prometheus.query(inner))
    return sorted({found[1] for text in texts if (found := re.search(filled(variable["regex"], values).strip("/"), text))})


def check(prometheus, path, has_kubelet=False):
    """What has no data; and how many queries were asked, are of a JVM, and are of the kubelet."""
    dashboard, values, empty = json.loads(path.read_text()), {"__rate_interval": "20s"}, []
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            found = choices(prometheus, variable, values)
            if not found:
                return [f"the variable {variable['name']}"], (0, 0, 0)
            values[variable["name"]] = (variable.get("allValue") or f"({'|'.join(found)})") if variable.get("includeAll") else found[0]
    asked, of_jvm, of_kubelet = 0, 0, 0
    for title, expression in queries(dashboard["panels"]):
        if OF_JVM.search(expression):
            of_jvm += 1
        elif OF_KUBELET.search(expression) and not has_kubelet:
            of_kubelet += 1
        else:
            asked += 1
            if not prometheus.query(filled(expression, values)):
                empty.append(f"{title}: {expression}")
    return empty, (asked, of_jvm, of_kubelet)
