#!/usr/bin/env python3
"""Builds the wheels, the npm package and the archive of the command. Publishes nothing.

It needs Python 3.11, npm and binutils; without --command also Cargo and micromamba.
"""

import argparse
import base64
import gzip
import hashlib
import io
import json
import os
import platform
import re
import shutil
import stat
import subprocess
import sys
import tarfile
import tempfile
import tomllib
import zipfile
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
CARGO = tomllib.loads((ROOT / "Cargo.toml").read_text())
SKILL = "skills/stormglass/"
VERSION, LICENSE = (CARGO["workspace"]["package"][key] for key in ("version", "license"))
DESCRIPTION = CARGO["package"]["description"]

# glibc 2.28 is that of Debian 10 and of RHEL 8.
OLDEST_GLIBC = 28
OLDEST = TARGET / f"glibc-2.{OLDEST_GLIBC}"
SYSROOT = OLDEST / f"{platform.machine()}-conda-linux-gnu/sysroot"
# The libraries that each manylinux system has.
LIBRARIES = re.compile(r"(ld-linux-(x86-64|aarch64)|lib(c|dl|gcc_s|m|pthread|rt|util))\.so\.\d")
# Equal inputs give equal packages, so all files are from the start of 2020.
DATE, SECONDS = (2020, 1, 1, 0, 0, 0), 1_577_836_800

Files = dict[str, bytes]


class Processor(NamedTuple):
    """Its names in `uname -m`, in ELF files and in conda-forge, and the name of glibc's loader."""

    name: str
    elf: int
    conda: str
    loader: str


PROCESSORS = (
    Processor("x86_64", 62, "linux-64", "ld-linux-x86-64.so.2"),
    Processor("aarch64", 183, "linux-aarch64", "ld-linux-aarch64.so.1"),
)


def run(*words: str | Path, folder: Path = ROOT) -> str:
    try:
        return subprocess.run(words, cwd=folder, check=True, stdout=subprocess.PIPE, text=True).stdout
    except FileNotFoundError:
        sys.exit(f"{words[0]} is missing; install it")
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error.stdout}{words[0]} has failed")


def install_oldest(processor: Processor) -> None:
    if not SYSROOT.is_dir():
        packages = [f"sysroot_{processor.conda}=2.{OLDEST_GLIBC}", "libgcc", "patchelf"]
        run("micromamba", "create", "--quiet", "--yes", "--prefix", OLDEST, "--channel", "conda-forge", *packages)


def compile_command() -> Path:
    processor = next((it for it in PROCESSORS if it.name == platform.machine()), None)
    if sys.platform != "linux" or not processor:
        sys.exit("the command is built only on x86-64 or ARM64 Linux; build it there, and name it with --command")
    install_oldest(processor)
    # The libgcc_s of this computer needs a newer glibc. That of the user fits the user's glibc.
    flags = [f"--sysroot={SYSROOT}", f"-B{SYSROOT}/usr/lib64", f"-L{SYSROOT}/usr/lib64", "-Wl,--allow-shlib-undefined"]
    flags = [f"-Clink-arg={flag}" for flag in flags]
    run("cargo", "rustc", "--release", "--locked", "-p", "stormglass-cli", "--bin", "stormglass", "--", *flags)
    command = TARGET / "release/stormglass"
    check_oldest(command)
    return command


def check_oldest(command: Path) -> None:
    """Checks the versions of its symbols. Also runs a campaign with the oldest glibc, since it looks up others later."""
    if (needed := needed_glibc(command)) > OLDEST_GLIBC:
        sys.exit(f"{command} needs glibc 2.{needed}; `objdump -T` shows the functions that are too new")
    with tempfile.TemporaryDirectory() as folder:
        copy, patch = shutil.copy(command, folder), OLDEST / "bin/patchelf"
        run(patch, "--set-interpreter", SYSROOT / "lib64" / processor_of(command).loader, copy)
        run(patch, "--force-rpath", "--set-rpath", f"{SYSROOT}/lib64:{OLDEST}/lib", copy)
        Path(folder, "idle.toml").write_text('name = "idle"\nnodes.idle = { prepare = "true", run = "sleep 1000" }')
        run(copy, "campaign", "idle.toml", "--seeds", "4", folder=Path(folder))


def processor_of(command: Path) -> Processor:
    try:
        with command.open("rb") as file:
            header = file.read(20)
    except OSError as error:
        sys.exit(f"{command}: {error.strerror}; name a build of the command")
    for processor in PROCESSORS:
        if header.startswith(b"\x7fELF\2\1") and header[18:] == processor.elf.to_bytes(2, "little"):
            return processor
    sys.exit(f"{command} is not built for x86-64 or ARM64 Linux; no other build runs executables")


def needed_glibc(command: Path) -> int:
    """The minor version of the oldest glibc with which the command starts."""
    headers = run("readelf", "--wide", "--dynamic", "--version-info", command)
    versions = [int(minor) for minor in re.findall(r"GLIBC_2\.(\d+)", headers)]
    if not versions:
        sys.exit(f"{command} is not linked with a shared glibc; no other build runs executables")
    for library in re.findall(r"\(NEEDED\).*\[(.+)\]", headers):
        if not LIBRARIES.fullmatch(library):
            sys.exit(f"{command} needs {library}, which other computers may lack; link it statically")
    return max(versions)


def read(folder: Path, pattern: str, prefix: str = "") -> Files:
    return {prefix + path.name: path.read_bytes() for path in sorted(folder.glob(pattern)) if path.is_file()}


def mode(content: bytes) -> int:
    return 0o755 if content.startswith((b"\x7fELF", b"#!")) else 0o644


def portable_files(commands: Files) -> Files:
    """The commands of all processors, and the files that run them in a container on other systems."""
    files = {f"bin/{processor}/stormglass": command for processor, command in commands.items()}
    return files | read(HERE, "Dockerfile", "bin/") | read(ROOT / "cli/src", "container.sh") | read(HERE, "unsupported.txt")


def write_wheel(out: Path, system: str, command: bytes | Files, level: int) -> Path:
    """The wheel of one Linux has the command as its script. The wheel for all other systems has the portable files."""
    name, tag = f"stormglass-{VERSION}", f"py3-none-{system}"
    info = f"{name}.dist-info"
    files = read(HERE / "python/stormglass", "*", "stormglass/")
    entry_points = "[pytest11]\nstormglass = stormglass.pytest_plugin\n"
    if isinstance(command, bytes):
        files[f"{name}.data/scripts/stormglass"] = command
    else:
        files |= {f"stormglass/{file}": content for file, content in command.items()}
        entry_points += "[console_scripts]\nstormglass = stormglass._command:main\n"
    files |= read(HERE / SKILL, "*", f"stormglass/{SKILL}")
    files |= read(ROOT, "LICENSE-*", f"{info}/licenses/")
    files[f"{info}/entry_points.txt"] = entry_points.encode()
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: stormglass\nRoot-Is-Purelib: true\nTag: {tag}\n".encode()
    files[f"{info}/METADATA"] = (
        f"Metadata-Version: 2.4\nName: stormglass\nVersion: {VERSION}\nSummary: {DESCRIPTION}\n"
        f"License-Expression: {LICENSE}\nRequires-Python: >=3.9\nClassifier: Framework :: Pytest\n"
        f"Description-Content-Type: text/markdown\n\n{(HERE / 'README.md').read_text()}"
    ).encode()
    record = ""
    for file, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
        record += f"{file},sha256={digest},{len(content)}\n"
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    path = out / f"{name}-{tag}.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for file, content in files.items():
            entry = zipfile.ZipInfo(file, DATE)
            entry.external_attr = (stat.S_IFREG | mode(content)) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED, level)
    return path


def write_archive(path: Path, folder: str, files: Files, level: int) -> Path:
    # Users extract the command of a plain archive as `*/stormglass`, which must match no folder.
    skill = SKILL if path.suffix == ".tgz" else "skill/"
    with gzip.GzipFile(path, "wb", level, mtime=SECONDS) as packed, tarfile.open(fileobj=packed, mode="w") as archive:
        for file, content in (files | read(HERE, "README.md") | read(HERE / SKILL, "*", skill) | read(ROOT, "LICENSE-*")).items():
            entry = tarfile.TarInfo(f"{folder}/{file}")
            entry.size, entry.mode, entry.mtime = len(content), mode(content), SECONDS
            archive.addfile(entry, io.BytesIO(content))
    return path


def npm_files() -> Files:
    with tempfile.TemporaryDirectory() as temporary:
        folder = shutil.copytree(HERE / "node", Path(temporary, "node"))
        run("npm", "install", "--no-audit", "--no-fund", "--prefer-offline", folder=folder)
        run("node_modules/.bin/tsc", "--outDir", "lib", folder=folder)
        files = read(folder / "lib", "*", "lib/")
    package = json.loads((HERE / "node/package.json").read_text())
    del package["devDependencies"]
    package |= {"version": VERSION, "description": DESCRIPTION, "license": LICENSE}
    return {"package.json": json.dumps(package, indent=2).encode()} | files


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--command", type=Path, action="append", help="package this build; give one for each processor")
    parser.add_argument("--out", type=Path, default=TARGET / "dist", help="folder of the packages [target/dist]")
    parser.add_argument("--compression", type=int, choices=range(10), default=9, metavar="0..9", help="level [9]")
    arguments = parser.parse_args()
    builds: dict[str, Path] = {}
    for path in arguments.command or [compile_command()]:
        if (processor := processor_of(path).name) in builds:
            sys.exit(f"{builds[processor]} and {path} are both built for {processor}; name one build for each processor")
        builds[processor] = path.resolve()
    systems = {name: f"manylinux_2_{max(needed_glibc(path), OLDEST_GLIBC)}_{name}" for name, path in builds.items()}
    commands = {name: path.read_bytes() for name, path in sorted(builds.items())}
    out, level, portable = arguments.out, arguments.compression, portable_files(commands)
    out.mkdir(parents=True, exist_ok=True)
    written = [
        write_wheel(out, "any", portable, level),
        write_archive(out / f"stormglass-{VERSION}.tgz", "package", npm_files() | portable, level),
    ]
    for processor, command in commands.items():
        plain = f"stormglass-{VERSION}-{processor}-linux"
        written.append(write_wheel(out, systems[processor], command, level))
        written.append(write_archive(out / f"{plain}.tar.gz", plain, {"stormglass": command}, level))
    sums = (f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in written)
    (out / "SHA256SUMS").write_text("".join(sums))
    print(*written, sep="\n")


if __name__ == "__main__":
    main()
