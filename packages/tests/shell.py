"""Runs commands as a user without Rust would."""

import os
import subprocess
import sys
import sysconfig
import tempfile
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]

# These tests share one core, while the guide for Python has the other.
SHORT = pytest.mark.xdist_group("short")


class Shell:
    """Keeps its folder and its variables from one line to the next."""

    def __init__(self, folder: Path, checkout: Path) -> None:
        self.folder, self.checkout = folder, checkout
        self.variables = {name: value for name, value in os.environ.items() if not name.startswith(("STORMGLASS", "PYTEST"))}
        # With CI, pytest prints each failure twice.
        self.variables.pop("CI", None)
        self.variables |= {
            "PATH": ":".join(it for it in os.get_exec_path() if ".cargo" not in it),
            "STORMGLASS_CACHE": str(checkout / "cache"),
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
            "npm_config_audit": "false",
            "npm_config_cache": str(checkout / "npm"),
            "npm_config_update_notifier": "false",
            # Otherwise npx would fetch a missing command from the registry.
            "npm_config_yes": "false",
            "UV_CACHE_DIR": str(checkout / "uv"),
            "UV_PYTHON_DOWNLOADS": "never",
        }

    def run(self, line: str, status: int = 0) -> str:
        """Returns the output of a line, which must end with this status."""
        with tempfile.NamedTemporaryFile("r") as left:
            script = f"trap 'env -0 >{left.name}' EXIT; exec 2>&1\n" + line.replace("~/stormglass", str(self.checkout))
            ran = subprocess.run(
                ["bash", "-ec", script], cwd=self.folder, env=self.variables, stdout=subprocess.PIPE, text=True, check=False
            )
            self.variables = dict(it.split("=", 1) for it in left.read().split("\0") if it)
        self.folder = Path(self.variables["PWD"])
        assert ran.returncode == status, f"$ {line}\n{ran.stdout}"
        return ran.stdout

    def install_wheel(self, pattern: str) -> None:
        """Installs it in a new venv, which borrows pytest from this one."""
        self.run(f"uv venv --python {sys.executable}; . .venv/bin/activate")
        self.run(f"uv pip install --no-index ~/stormglass/target/dist/{pattern}")
        self.run(f"echo {sysconfig.get_path('purelib')} >$(echo .venv/lib/*/site-packages)/tools.pth")

    def write(self, file: str, text: str) -> None:
        (self.folder / file).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / file).write_text(text)
