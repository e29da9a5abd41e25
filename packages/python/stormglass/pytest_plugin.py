"""Collects manifests, Compose files and committed logs as tests."""

from __future__ import annotations

import glob
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import nullcontext
from functools import cached_property
from pathlib import Path
from typing import Any, NoReturn
from urllib.parse import unquote

import pytest

from ._command import NAME, executable, unsupported

MANIFESTS = ("stormglass.toml", "*.stormglass.toml")
COMPOSE_FILES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
LOG_SUFFIXES = (".json", ".bin")
TEST_FOLDERS = ("tests", "test")
# The property of a test that has passed with gaps. A warning would fail it in projects that turn warnings into errors.
GAPS = f"{NAME}_gaps"

# Each is an option, a variable and a key of the configuration, in this order. All have a default and a help text.
SETTINGS = {
    "seeds": ("50", "seeds of each manifest: 20 for the first twenty, or 100..200"),
    "shrink_for": ("3min", "time for shrinking a failure"),
    "args": ("", "further arguments of `stormglass campaign`"),
}


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, (default, text) in SETTINGS.items():
        parser.getgroup(NAME).addoption(f"--{NAME}-{name.replace('_', '-')}", help=text)
        parser.addini(f"{NAME}_{name}", text, default=default)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", f"{NAME}: the seeds of a manifest, or the replay of a log")


def pytest_terminal_summary(terminalreporter: Any) -> None:
    properties = (pair for report in terminalreporter.getreports("passed") for pair in report.user_properties)
    if verdicts := [value for name, value in properties if name == GAPS]:
        terminalreporter.section(f"gaps of {NAME}", yellow=True)
        terminalreporter.write_line("\n".join(verdicts))


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    is_named = parent.session.isinitpath(file_path)
    if any(map(file_path.match, MANIFESTS)) or is_compose_test(file_path, is_named) or is_log(file_path, is_named):
        return SimulationFile.from_parent(parent, path=file_path)
    return None


def is_compose_test(path: Path, is_named: bool) -> bool:
    """True for a Compose file that the command line names, or that has `x-stormglass` and no manifest."""
    if is_named:
        return path.suffix in (".yaml", ".yml") and has_line(path, "(services|include):")
    if path.name not in COMPOSE_FILES or has_line(path.with_name(MANIFESTS[0]), "compose *="):
        return False
    overrides = (path.with_name(name.replace(".", ".override.")) for name in COMPOSE_FILES)
    return any(has_line(file, f"x-{NAME}:") for file in (path, *overrides))


def has_line(path: Path, beginning: str) -> bool:
    return path.is_file() and bool(re.search(f"(?m)^{beginning}", path.read_text("utf-8-sig", "replace")))


def is_log(path: Path, is_named: bool) -> bool:
    """True for a committed log, and for any other that the command line names."""
    if path.suffix not in LOG_SUFFIXES:
        return False
    if path.parent.name == NAME and path.parent.parent.name in TEST_FOLDERS:
        return True
    return is_named and manifest_of(path) is not None


def manifest_of(log: Path) -> str | None:
    """The input `manifest file` of a log. The compact form has plain line breaks, and JSON escaped ones."""
    found = re.search(rb"(\n|\\n)manifest file = (.*?)\1", log.read_bytes())
    return unquote(found[2]) if found else None


class SimulationFile(pytest.File):
    def collect(self) -> Iterator[pytest.Item]:
        kind = Replay if self.path.suffix in LOG_SUFFIXES else Seeds
        item = kind.from_parent(self, name=kind.__name__.lower())
        item.add_marker(NAME)
        if reason := unsupported():
            item.add_marker(pytest.mark.skip(reason=reason))
        yield item


class Simulation(pytest.Item):
    """A test that runs the command in the folder of its manifest."""

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, self.nodeid

    @cached_property
    def folder(self) -> Path:
        return self.path.parent

    def run(self, *arguments: str) -> tuple[bool, str]:
        """Returns true if the status is 0, and the output. Fails the test if the command has no verdict."""
        # With this variable, the command ends if pytest is killed.
        variables = dict(os.environ, STORMGLASS_PARENT=str(os.getpid()))
        path, own = os.get_exec_path(), str(Path(sys.executable).parent)
        # An editor starts pytest without activating its environment.
        if own not in path:
            variables["PATH"] = os.pathsep.join([own, *path])
        with tempfile.TemporaryFile() as file:
            with subprocess.Popen(
                [NAME, *arguments], executable=executable(), cwd=self.folder, env=variables, stdout=file, stderr=subprocess.PIPE
            ) as child:
                try:
                    errors = "".join(map(self.show_progress, child.stderr or []))
                    status = child.wait()
                finally:
                    child.kill()
            file.seek(0)
            output = file.read().decode(errors="replace")
        if status not in (0, 1):
            fail(f"{output}{errors}{NAME} has ended with status {status}")
        return status == 0, output

    def show_progress(self, printed: bytes) -> str:
        """Shows a line of the command's standard error at once, since a test can take minutes. Returns its text."""
        line = printed.decode(errors="replace")
        terminal, capture = map(self.config.pluginmanager.get_plugin, ("terminalreporter", "capturemanager"))
        if terminal and self.config.getoption("verbose") >= 0:
            with capture.global_and_fixture_disabled() if capture else nullcontext():
                terminal.write_line(line.rstrip())
                terminal.flush()
        return line

    def shown(self, path: Path) -> str:
        """A path for a line that the user pastes."""
        return shlex.quote(os.path.relpath(path, self.config.invocation_params.dir))


class Seeds(Simulation):
    """Runs the seeds of a manifest, up to the first failure."""

    def setting(self, name: str) -> str:
        key = f"{NAME}_{name}"
        return str(self.config.getoption(key) or os.environ.get(key.upper()) or self.config.getini(key))

    def runtest(self) -> None:
        limits = ["--fail-fast", "--seeds", self.setting("seeds"), "--shrink-for", self.setting("shrink_for")]
        has_passed, report = self.run("campaign", self.path.name, "--json", *limits, *shlex.split(self.setting("args")))
        results = json.loads(report)
        text = results["text"]
        self.add_report_section("call", "report", text["figures"] + text["verdict"])
        if not has_passed:
            fail(text["verdict"] + "\n".join(map(self.describe, text["failures"])))
        if results.get("scope", {}).get("gaps"):
            self.user_properties.append((GAPS, text["verdict"].rstrip()))

    def describe(self, failure: dict[str, Any]) -> str:
        """The summary of a failure, and the lines to paste."""
        lines, folder = [failure["summary"]], self.folder
        if failure["log"]:
            log = self.shown(folder / failure["log"])
            kept = self.shown(folder / NAME if folder.name in TEST_FOLDERS else folder / "tests" / NAME)
            lines += [f"to replay it: pytest {log}", f"to keep it as a test: mkdir -p {kept} && cp {log} {kept}"]
            if failure["shrinkable"]:
                lines.append(f"to shrink it further: {NAME} shrink {log} --manifest {self.shown(self.path)}")
        return "\n".join(lines) + "\n"


class Replay(Simulation):
    """Replays a log, which must violate no property."""

    @cached_property
    def folder(self) -> Path:
        named = Path(manifest_of(self.path) or "").name
        choices = ([glob.escape(named)] if named else [], MANIFESTS, COMPOSE_FILES)
        found = (it for names in choices for it in self.path.parents if any(any(it.glob(name)) for name in names))
        return next(found, self.config.invocation_params.dir)

    def runtest(self) -> None:
        log = os.path.relpath(self.path, self.folder)
        replay = json.loads(self.run("replay", log, "--as-written", "--json")[1])
        if (replay["signature"] is not None and not replay.get("known")) or replay.get("not_deterministic"):
            fail(f"{self.run('replay', log)[1]}\nto replay it: pytest {self.shown(self.path)}")
        if reason := replay.get("inconclusive"):
            self.warn(pytest.PytestWarning(f"the replay is inconclusive: {reason}"))


def fail(message: str) -> NoReturn:
    pytest.fail(message.rstrip(), pytrace=False)
