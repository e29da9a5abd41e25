"""Follows the guides block by block."""

import os
import re
import textwrap
from pathlib import Path

import pytest
from shell import ROOT, SHORT, Shell

REGENERATES = os.environ.get("STORMGLASS_REGENERATE") == "1"
SECTION = re.compile(r"(?<=<!-- failure: begin -->\n).*(?=<!-- failure: end -->)", re.DOTALL)


@pytest.mark.parametrize(("name", "test"), [("python", "pytest"), pytest.param("node", "npm test", marks=SHORT)])
def test_a_guide_finds_and_repairs_its_bug(shell: Shell, pytestconfig: pytest.Config, name: str, test: str) -> None:
    page = ROOT / f"docs/guide/{name}.md"
    is_short, is_repaired = not pytestconfig.getoption("all"), False
    shell.variables["STORMGLASS_SHRINK_FOR"] = "3min" if REGENERATES else "1s"
    for language, block in re.findall(r"```(\w+)\n(.*?)```", page.read_text(), re.DOTALL):
        if block == f"$ {test}\n" and not is_repaired:
            compare(page, shell.run(test, status=1))
        elif language == "console":
            for line in block.splitlines():
                shell.run(line.removeprefix("$ "))
        elif language == "toml":
            start, _ = (shell.folder / "stormglass.toml").read_text().split("[clients]")
            shell.write("stormglass.toml", start + block)
        elif language == "js":
            assert block == (shell.folder / "test/simulation.js").read_text()
        elif language == "diff":
            apply(block, shell.folder)
            is_repaired = True
            if is_short:
                shell.variables["STORMGLASS_SEEDS"] = "1"
    assert is_repaired


def apply(diff: str, folder: Path) -> None:
    header, *lines = diff.splitlines(keepends=True)
    old, new = ("".join(line[1:] for line in lines if line[0] != sign) for sign in "+-")
    file = folder / header.removeprefix("---").strip()
    assert file.read_text().count(old) == 1
    file.write_text(file.read_text().replace(old, new))


def compare(page: Path, output: str) -> None:
    """Compares the property and the lines to paste. The seed and the steps depend on the installed versions."""
    found = re.search(r"^ *VIOLATED.*?^ *to keep it as a test: .*?\n", output, re.DOTALL | re.MULTILINE)
    assert found, output
    failure = textwrap.dedent(found[0])
    if REGENERATES:
        page.write_text(SECTION.sub(lambda _: f"```text\n{abridged(failure)}```\n", page.read_text()))

    def stable(text: str) -> list[str]:
        lines = re.findall(r"(?:VIOLATED in .*?|to replay it|to keep it as a test): (.*)", text)
        return [re.sub(r"\d+", "#", line) for line in lines]

    assert set(stable(page.read_text())) <= set(stable(failure)) and stable(page.read_text()), failure


def abridged(failure: str) -> str:
    """The verdict, the first printed error, the last causes, and the lines to paste."""
    verdict = failure.splitlines(keepends=True)[:2]
    verdict[1:] = re.findall(r"^ {4}in the log: .*\n", failure, re.MULTILINE)[:1] or verdict[1:]
    printed = re.findall(r"^ {6}printed .*\n(?: {17}.*\n)*", failure, re.MULTILINE)[:1]
    causes = re.findall(r"^ {6}(?:it takes|run has) .*\n(?: {16}.*\n)*", failure, re.MULTILINE)[:1]
    if len(lines := "".join(causes).splitlines(keepends=True)) > 6:
        causes = [f"{lines[0][:16]}…\n", *lines[-5:]]
    return "".join([*verdict, *printed, *causes, "\n", *re.findall(r"^to .*\n", failure, re.MULTILINE)[:2]])
