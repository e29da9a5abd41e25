"""Follows the guide to deploys block by block."""

import re

import pytest
from shell import ROOT, Shell
from test_guides import apply


def test_only_the_migration_in_two_steps_passes(shell: Shell, pytestconfig: pytest.Config) -> None:
    if not pytestconfig.getoption("all"):
        pytest.skip("needs --all")
    shell.variables |= {f"GIT_{role}_{part}": "test" for role in ("AUTHOR", "COMMITTER") for part in ("NAME", "EMAIL")}
    shell.variables |= {"GIT_CONFIG_GLOBAL": "/dev/null"}
    statuses, output = [1, 0, 0], ""
    for language, block in re.findall(r"```(\w+)\n(.*?)```", (ROOT / "docs/guide/deploys.md").read_text(), re.DOTALL):
        if language == "console":
            for line in block.splitlines():
                output = shell.run(line.removeprefix("$ "), statuses.pop(0) if " campaign " in line else 0)
        elif language == "toml":
            assert block in (shell.folder / "stormglass.toml").read_text()
        elif language == "python":
            shell.write(block.splitlines()[0].removeprefix("# "), block)
        elif language == "diff":
            apply(block, shell.folder)
        elif language == "text":
            # The request that fails first depends on the installed versions.
            assert block.split("[")[0] in output and "HTTP 500" in output, output
    assert not statuses
