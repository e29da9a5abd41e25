"""Finds the command that was installed with this package."""

from __future__ import annotations

import os
import sys
from importlib import metadata
from pathlib import Path

NAME = "stormglass"


def unsupported() -> str | None:
    """The reason why this computer cannot run the command. Only the wheel for other systems has one."""
    reason = Path(__file__).with_name("unsupported.txt")
    return reason.read_text("utf-8").strip() if reason.exists() else None


def executable() -> Path:
    """The path of the command."""
    recorded = [Path(file.locate()) for file in metadata.files(NAME) or [] if file.name == NAME]
    # `pip install --target` moves it after it has recorded its path.
    for path in [Path(__file__).parent.parent / "bin" / NAME, *recorded]:
        if path.is_file():
            return path.resolve()
    raise FileNotFoundError(f"the command {NAME} is missing; install its wheel again")


def main() -> None:
    """Replaces this process by the command, which runs in a container on other systems than Linux with glibc."""
    if reason := unsupported():
        if os.name == "posix":
            here = Path(__file__).resolve().parent
            os.execv("/bin/sh", ["sh", str(here / "container.sh"), str(here / "bin"), *sys.argv[1:]])
        print(reason, file=sys.stderr)
        sys.exit(2)
    command = str(executable())
    os.execv(command, [command, *sys.argv[1:]])
