"""Checks the links of all Markdown files, and prepares the manual for Zensical in the given directory.

The navigation of the site follows docs/README.md, so the pages are listed only there.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
DOCS = ROOT / "docs"
INDEX = DOCS / "README.md"
SOURCE_URL = os.environ.get("SOURCE_URL")

FENCE = re.compile(r"^ *```.*?^ *```$", re.DOTALL | re.MULTILINE)
CODE = r"`[^`\n]+`"
# Code matches first, so that brackets in it are no link.
CODE_OR_LINK = re.compile(
    rf"{FENCE.pattern}|{CODE}|\[(?P<title>(?:{CODE}|[^\[\]`])*)\]\((?!\w+:)(?P<path>[^)#\s]*)(?P<anchor>#[^)\s]*)?\)", FENCE.flags
)

Entry = dict[str, str]


def links(text: str) -> Iterator[re.Match[str]]:
    """The links to files of the repository."""
    return (found for found in CODE_OR_LINK.finditer(text) if found["title"] is not None)


def target(page: Path, link: re.Match[str]) -> Path:
    return (page.parent / link["path"]).resolve() if link["path"] else page


@cache
def anchors(page: Path) -> set[str]:
    """The anchors that GitHub gives to the headings of a page."""
    headings = re.findall(r"^#+ (.*)", FENCE.sub("", page.read_text()), re.MULTILINE)
    return {"#" + re.sub(r"\]\(.*?\)|[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(page: Path) -> Iterator[str]:
    text = page.read_text()
    for link in links(text):
        file, line = target(page, link), text.count("\n", 0, link.start()) + 1
        place = f"{page.relative_to(ROOT)}:{line}"
        if not file.exists() or not file.is_relative_to(ROOT):
            yield f"{place}: the repository has no file {link['path']}"
        elif link["anchor"] and file.suffix == ".md" and link["anchor"] not in anchors(file):
            yield f"{place}: {file.relative_to(ROOT)} has no heading {link['anchor']}"


def entries(index: Path, text: str, listed: set[Path]) -> Iterator[Entry]:
    """The linked pages that are not yet listed. The README of a directory adds the pages of that directory."""
    for link in links(text):
        page = target(index, link)
        if page.suffix == ".md" and page.is_relative_to(index.parent) and page not in listed:
            listed.add(page)
            yield {link["title"]: page.relative_to(DOCS).as_posix()}
            if page.name == INDEX.name and page.exists():
                yield from entries(page, page.read_text(), listed)


def for_site(page: Path) -> str:
    """The page without relative links that leave the manual, and without the syntax that only GitHub reads."""

    def rewrite(found: re.Match[str]) -> str:
        if found["title"] is None or (file := target(page, found)).is_relative_to(DOCS):
            return found[0]
        title, path = found["title"], file.relative_to(ROOT).as_posix() + (found["anchor"] or "")
        return f"[{title}]({SOURCE_URL}/{path})" if SOURCE_URL else f"{title} (`{path}`)"

    def without_escaped_bars(row: re.Match[str]) -> str:
        return re.sub(CODE, lambda code: code[0].replace("\\|", "|"), row[0])

    text = CODE_OR_LINK.sub(rewrite, page.read_text())
    text = re.sub(r"^(```\w+),.*", r"\1", text, flags=re.MULTILINE)
    return re.sub(r"^\|.*", without_escaped_bars, text, flags=re.MULTILINE)


def main(out: Path) -> None:
    tracked = subprocess.check_output(["git", "ls-files", "-z", "*.md"], cwd=ROOT, text=True).split("\0")[:-1]
    pages = set(DOCS.rglob("*.md"))
    problems = [problem for page in sorted(pages | {ROOT / name for name in tracked}) for problem in broken_links(page)]

    listed = {INDEX}
    sections = re.findall(r"^## (.*)\n((?:(?!## ).*\n)*)", INDEX.read_text(), re.MULTILINE)
    navigation = [{"Overview": INDEX.name}, *({title: list(entries(INDEX, text, listed))} for title, text in sections)]
    problems += [f"{page.relative_to(ROOT)}: add this page to docs/README.md" for page in sorted(pages - listed)]
    if problems:
        sys.exit("\n".join(problems))

    shutil.copytree(DOCS, out / "pages")
    for page in pages:
        (out / "pages" / page.relative_to(DOCS)).write_text(for_site(page))
    (out / "mkdocs.yml").write_text(f"{(HERE / 'mkdocs.yml').read_text()}nav: {json.dumps(navigation)}\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
