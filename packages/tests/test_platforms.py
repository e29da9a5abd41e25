"""The packages for two processors, and on other systems. A script stands in for the container engine."""

import platform
import shlex
import shutil
import sys
from pathlib import Path

import pytest
from shell import ROOT, SHORT, Shell

pytestmark = SHORT

# Notes each call in a line, and keeps the arguments of the last one.
ENGINE = """#!/bin/sh
echo "${0##*/} $1 ${DOCKER_DEFAULT_PLATFORM:-}" >>calls
printf '%s\\0' "$@" >arguments
case $1 in
version) test ! -e "${0##*/}-is-down" ;;
image) test -e built ;;
build) test -e "$4/Dockerfile" && test -e "$4/$(uname -m)/stormglass" && : >built ;;
run) echo result; exit 1 ;;
esac
"""
WORDS = ["campaign", "it's $(touch ran) `touch ran`; *.yaml", "", "--seeds", "3"]


def on(shell: Shell, system: str) -> str:
    """The command of the unpacked npm package on another system."""
    shell.write(f"{system}.js", f"Object.defineProperty(process, 'platform', {{ value: '{system}' }})")
    return f"node -r ./{system}.js package/lib/main.js"


@pytest.mark.parametrize("package", ["wheel", "npm"])
def test_a_mac_runs_the_command_in_a_container(shell: Shell, package: str) -> None:
    if package == "wheel":
        shell.install_wheel("*-any.whl")
        shell.write("stormglass.toml", "")
        assert "1 skipped" in shell.run("python -m pytest")
    else:
        shell.run("tar -xzf ~/stormglass/target/dist/*.tgz")
        assert shell.run(on(shell, "win32"), status=2) == (ROOT / "packages/unsupported.txt").read_text()
    line = f"{'stormglass' if package == 'wheel' else on(shell, 'darwin')} {shlex.join(WORDS)}"
    shell.write("engines/docker", ENGINE)
    shell.run("chmod +x engines/docker; cp engines/{docker,podman}; PATH=$PWD/engines:$PATH")
    shell.run("export DOCKER_DEFAULT_PLATFORM=linux/amd64 STORMGLASS_MIRROR=m STORMGLASS_CACHE=c")

    def arguments() -> list[str]:
        return (shell.folder / "arguments").read_text().split("\0")[:-1]

    assert shell.run(f"{line} 2>/dev/null", status=1) == "result\n"
    assert shell.run(line, status=1) == "result\n"
    calls = ["version", "image", "build", "run", "version", "image", "run"]
    assert shell.run("cat calls") == "".join(f"docker {it} \n" for it in calls)
    given, socket = arguments(), "/var/run/docker.sock:/var/run/docker.sock"
    assert given[-len(WORDS) :] == WORDS and given[-len(WORDS) - 1].startswith("stormglass:")
    assert {f"{shell.folder}:{shell.folder}", "STORMGLASS_MIRROR", socket} <= set(given) and "STORMGLASS_CACHE" not in given
    shell.run(f"STORMGLASS_OFFLINE=1 {line}", status=1)
    assert socket not in arguments()

    shell.run(f"touch docker-is-down; {line}", status=1)
    assert shell.run("tail -1 calls") == "podman run \n" and socket not in arguments()

    shell.run(f"touch podman-is-down; {line} --bisect", status=125)
    problem, pasted = shell.run(line, status=2).splitlines()
    assert "neither Docker nor Podman" in problem
    assert shell.run(pasted, status=1) == "result\n" and arguments() == given
    assert not (shell.folder / "ran").exists()


def test_each_processor_gets_its_own_command(shell: Shell, tmp_path: Path) -> None:
    own = Path(shutil.copy("/bin/true", tmp_path / "own")).read_bytes()
    name, number = ("aarch64", 183) if platform.machine() == "x86_64" else ("x86_64", 62)
    (tmp_path / "other").write_bytes(own[:18] + bytes([number]) + own[19:])
    build = f"{sys.executable} {ROOT}/packages/build.py --compression 0 --out dist --command own --command"
    assert "both built for" in shell.run(f"{build} own", status=1)
    assert "is not built for" in shell.run(f"{build} {ROOT}/README.md", status=1)
    shell.run(f"{build} other; tar -xzf dist/*.tgz; {sys.executable} -m zipfile -e dist/*-any.whl any")
    for processor, file in ((platform.machine(), "own"), (name, "other")):
        shell.run(f"""
            cmp {file} package/bin/{processor}/stormglass; cmp {file} any/stormglass/bin/{processor}/stormglass
            tar -xzOf dist/*-{processor}-linux.tar.gz --wildcards '*/stormglass' | cmp {file}
            uv pip install --python {sys.executable} --python-platform {processor}-manylinux_2_39 \\
                --no-index --find-links dist --target {processor} stormglass
            cmp {file} {processor}/bin/stormglass""")
