"""Lets pytest list its tests, or run one of them after a pause."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator

import pytest
from stormglass_driver import pause, say

reports: list[pytest.TestReport] = []
skipped_modules: list[str] = []


def names_of(item: pytest.Item) -> set[str]:
    """Its name within its file. A parameter may have the project's path, which differs in the simulator."""
    name = item.nodeid.partition("::")[2]
    return {name, name.replace(str(item.config.rootpath), "<root>")}


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, action in [("listing", "store"), ("file", "store"), ("name", "append")]:
        parser.addoption("--stormglass-" + name, action=action, help="set by `stormglass test`")


@pytest.hookimpl(hookwrapper=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> Iterator[None]:
    # One test would miss the least coverage that pytest-cov demands.
    early_config.known_args_namespace.cov_source = []
    yield


@pytest.hookimpl(hookwrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Iterator[None]:
    # One test needs no workers of pytest-xdist.
    vars(config.option).update(cov_source=[], numprocesses=0, dist="no", tx=[])
    if config.option.stormglass_file:
        config.args, config.option.pyargs = [config.option.stormglass_file], False
    yield


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.option.stormglass_file:
        items[:] = [item for item in items if names_of(item) & set(config.option.stormglass_name)]
        # The files that they write would fill each story.
        for plugin in ["lfplugin", "nfplugin"]:
            config.pluginmanager.set_blocked(plugin)


def pytest_collection_finish(session: pytest.Session) -> None:
    if not session.config.option.stormglass_listing:
        pause()
        return
    tests = [{"id": it.nodeid, "names": sorted(names_of(it)), "file": str(it.path)} for it in session.items]
    with open(session.config.option.stormglass_listing, "w") as file:
        root = os.path.realpath(session.config.rootpath)
        json.dump({"root": root, "tests": tests, "skipped_modules": skipped_modules}, file)


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    reports.append(report)


def pytest_collectreport(report: pytest.CollectReport) -> None:
    if report.skipped:
        skipped_modules.append(report.nodeid)


def pytest_sessionfinish(session: pytest.Session) -> None:
    if session.config.option.stormglass_listing:
        return
    skipped = [report for report in reports if report.skipped]
    has_passed = any(report.when == "call" and report.passed for report in reports)
    if any(str(report.outcome) == "rerun" for report in reports):
        # pytest-rerunfailures would hide the failure.
        session.exitstatus = pytest.ExitCode.TESTS_FAILED
    elif session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
        say("skipped: pytest does not find it in the simulator")
        session.exitstatus = pytest.ExitCode.OK
    elif has_passed or session.exitstatus != pytest.ExitCode.OK:
        if skipped:
            say("skipped part: a subtest")
    elif skipped and isinstance(skipped[0].longrepr, tuple):
        say("skipped: " + skipped[0].longrepr[2].replace("Skipped: ", "", 1))
    else:
        say("skipped: " + ("it is expected to fail" if skipped else "pytest has not run it"))
    if session.exitstatus == pytest.ExitCode.OK:
        say("pytest has finished")
