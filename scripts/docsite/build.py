"""From docs/ to the site. The pages are written to be read in the checkout too; what MkDocs needs otherwise is changed in a copy."""
import json
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile

from . import checks, navigation, reference

# Pages from elsewhere in the checkout: {where it is: its name in the site}.
GUESTS = {"charts/penstock-operator/README.md": "reference/chart.md", "charts/penstock-cluster/README.md": "reference/cluster-chart.md"}
LINK_OR_CODE = re.compile(r"(!?)\[([^\]]*)\]\(([^)\s#]+)(#[^)\s]*)?\)|^ *```(?s:.*?)^ *```|`[^`]+`", re.M)
ITEM = re.compile(r"(- |\d+\. )")
PALETTE = [{"media": f"(prefers-color-scheme: {mode})", "scheme": scheme, "primary": "teal", "accent": "teal",
            "toggle": {"icon": f"material/{icon}", "name": f"Switch from {mode}"}}
           for mode, scheme, icon in (("light", "default", "weather-night"), ("dark", "slate", "weather-sunny"))]
CONFIG = {
    "site_name": "Penstock",
    "use_directory_urls": False,  # So that it can be read without a server.
    "theme": {"name": "material", "font": False, "palette": PALETTE, "features": ["navigation.tabs", "navigation.top"]},
    "markdown_extensions": ["tables", "pymdownx.highlight", "pymdownx.superfences", {"toc": {"permalink": True}}],
    "extra_css": ["site.css"],
}


def with_site_links(text, origin, name, source, problems):
    """Links of the page `origin`, which is `name` in the site. What is in the checkout but is no page is left as its text."""
    def replace(found):
        mark, label, target, anchor = found.groups("")
        if not target or ":" in target:
            return found[0]
        path = posixpath.normpath(posixpath.join(posixpath.dirname(origin), target))
        if not (source / path).exists():
            problems.append(f"{origin}: broken link to {target}")
            return label
        if path.startswith("docs/") and (source / path).is_dir():
            inner = sorted((source / path).glob("*.md"), key=lambda one: (one.name != navigation.INDEX, one.name))
            path = f"{path}/{inner[0].name}" if inner else ""
        in_site = GUESTS.get(path) or (path.startswith("docs/") and path.removeprefix("docs/"))
        return f"{mark}[{label}]({posixpath.relpath(in_site, posixpath.dirname(name) or '.')}{anchor})" if in_site else label
    return LINK_OR_CODE.sub(replace, text)


def with_lists_apart(text):
    """Python-Markdown takes a list or a table right under a sentence for more of that sentence."""
    lines, is_code = [], False
    for line in text.split("\n"):
        is_code ^= line.lstrip().startswith("```")
        before = lines[-1] if lines else ""
        if not is_code and before and not before.startswith((" ", "|")) and not ITEM.match(before) and (
                line.startswith(("- ", "1. ", "|"))):
            lines.append("")
        lines.append(line)
    return "\n".join(lines)


def with_items_indented(text: str) -> str:
    """Python-Markdown ends a list at a block that is indented by less than four spaces, and then restarts its numbers."""
    lines: list[str] = []
    padding, is_code, has_blocks = "", False, False
    for line in text.split("\n"):
        is_code ^= line.lstrip().startswith("```")
        if line and not line.startswith(" "):
            item = None if is_code else ITEM.match(line)
            if item and lines and lines[-1].startswith(" ") and has_blocks:
                lines.append("")
            padding, has_blocks = " " * (4 - len(item[0])) if item else "", False
        has_blocks |= not line
        lines.append(padding + line if line.startswith(" ") else line)
    return "\n".join(lines)


def html_name(name):
    folder, file = posixpath.split(name)
    return posixpath.join(folder, "index.html" if file == navigation.INDEX else file.removesuffix(".md") + ".html")


def run_mkdocs(source, pages, nav, output):
    with tempfile.TemporaryDirectory(prefix="penstock-docs-") as scratch:
        copy, config = pathlib.Path(scratch) / "docs", pathlib.Path(scratch) / "mkdocs.yml"
        shutil.copytree(source / "docs", copy)
        shutil.copy(pathlib.Path(__file__).with_name("site.css"), copy)
        for name, text in pages.items():
            (copy / name).parent.mkdir(exist_ok=True)
            (copy / name).write_text(text)
        config.write_text(json.dumps({**CONFIG, "site_dir": str(output), "nav": nav}))
        done = subprocess.run([sys.executable, "-m", "mkdocs", "build", "--strict", "-f", config], capture_output=True, text=True)
    return [] if done.returncode == 0 else [f"mkdocs failed (scripts/install-deps --test installs it):\n{done.stdout}{done.stderr}"]


def build(source, programs, output):
    """How many pages there are, and what is wrong."""
    origins = {path.relative_to(source / "docs").as_posix(): path.relative_to(source).as_posix()
               for path in (source / "docs").rglob("*.md")}
    origins.update((name, origin) for origin, name in GUESTS.items() if (source / origin).exists())
    written = {name: (source / origin).read_text() for name, origin in sorted(origins.items())}
    helps = reference.all_helps(programs)
    made = {**reference.resource_pages(source), **reference.command_pages(helps)}
    problems = [f"{called} --help fails or prints nothing" for called, text in helps.items() if not text]
    problems += [f"docs/{name}: this name is reserved for a generated page" for name in made.keys() & written.keys()]
    problems += checks.of_sentences(written, helps)
    pages = {name: with_items_indented(with_lists_apart(with_site_links(text, origins[name], name, source, problems)))
             for name, text in written.items()}
    failure = run_mkdocs(source, {**pages, **made}, navigation.navigation({**written, **made}), output)
    names = {html_name(name): origins.get(name, name) for name in [*pages, *made]}
    return len(names), problems + (failure or checks.of_site(output, names))
