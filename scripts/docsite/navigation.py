"""The site's navigation is docs/README.md: its headings are the sections, and the links under them the pages.

A page that is not linked there follows the others of its folder, or else is in a last section.
"""
import posixpath
import re

INDEX = "README.md"
OTHERS = "More"
FOLDER_TITLES = {"adr": "Decisions", "formats": "Files on disk"}
# So many pages of a folder that the index does not list get a heading of their own.
FOLDED_FROM = 5


def title_of(pages, name):
    found = re.search(r"^# (.+)$", pages[name], re.M)
    return found[1].replace("`", "") if found else name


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

    def rest_of(folder):
        rest = entries(unlisted.pop(folder, []))
        return [{FOLDER_TITLES.get(folder, folder.capitalize()): rest}] if folder and len(rest) >= FOLDED_FROM else rest

    result = [{"Home": INDEX}]
    for heading, names in sections.items():
        items = entries(name for name in names if name in pages)
        for folder in dict.fromkeys(posixpath.dirname(name) if name in pages else name for name in names):
            rest = rest_of(folder) if folder else []
            # A section that is one folder needs no second heading.
            is_whole = rest and all(name.startswith(folder + "/") for name in names)
            items += [one for entry in rest for inner in entry.values()
                      for one in (inner if is_whole and isinstance(inner, list) else [entry])]
        result.append({heading: items})
    result.append({OTHERS: [entry for folder in list(unlisted) for entry in rest_of(folder)]})
    return [section for section in result if all(section.values())]
