"""The site's navigation is docs/README.md: its headings are the sections, and the links under them the pages.

A page that is not linked there follows the others of its folder, or else is in a last section. A link to a folder gives its pages
a heading of their own.
"""
import posixpath
import re

INDEX = "README.md"
OTHERS = "More"
TITLES = {"adr": "Decisions", "formats": "On-disk formats", "reference/chart.md": "Helm chart"}


def title_of(pages, name):
    found = re.search(r"^# (.+)$", pages[name], re.M)
    return TITLES.get(name) or (found[1].replace("`", "") if found else name)


def listed_sections(pages):
    """{heading: [name of a page or a folder]}; each where it is linked first."""
    sections, seen = {}, {INDEX}
    folders = {posixpath.dirname(name) for name in pages}
    for part in re.split(r"^## ", pages[INDEX], flags=re.M)[1:]:
        names = sections.setdefault(part.partition("\n")[0], [])
        for target in re.findall(r"\]\(([^)#]+)[^)]*\)", part):
            name = target.rstrip("/")
            if name not in seen and (name in pages or name in folders):
                seen.add(name)
                names.append(name)
    return sections


def navigation(pages):
    """`pages`: {path in docs/: text}. As MkDocs has it: [{title: path, or such a list}]."""
    sections = listed_sections(pages)
    listed = {INDEX}.union(*sections.values())
    unlisted = {}
    for name in sorted(pages.keys() - listed):
        unlisted.setdefault(posixpath.dirname(name), []).append(name)

    def entries(names):
        return [{title_of(pages, name): name} for name in names]

    result = [{"Home": INDEX}]
    for heading, names in sections.items():
        items = entries(name for name in names if name in pages)
        for name in names:
            if name not in pages:
                items.append({TITLES.get(name, name.capitalize()): entries(unlisted.pop(name, []))})
            elif folder := posixpath.dirname(name):
                items += entries(unlisted.pop(folder, []))
        result.append({heading: [item for item in items if all(item.values())]})
    result.append({OTHERS: entries(name for names in unlisted.values() for name in names)})
    return [section for section in result if all(section.values())]
