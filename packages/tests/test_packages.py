"""The installation of each package, its test runner and its clients."""

import json
import re
import sys
from pathlib import Path

import pytest
from shell import SHORT, Shell

pytestmark = SHORT

MANIFEST = """name = "tiny"
[nodes.idle]
run = "sleep 1000"
[checks]
finally = "sh check"
[faults]
only = []
"""

# Each runs the manifest in the folder `my app`.
RUNNERS = {
    "python": "python -m pytest",
    "node": """node -e 'require("stormglass").check("my app/stormglass.toml")'""",
}

CLIENTS = {
    "python": """
from pathlib import Path
from stormglass import Failed, serve
async def generate(): print("noise"); return 7
def transfer(from_): raise Failed(f"{from_} is empty", 22)
async def watch(): yield []; yield [[0, 5]]; raise Failed("compacted", 20, 3)
serve(generate, transfer, watch, read=lambda: {1}, order=lambda: {"id": Path("a")}, write=lambda: None, add=lambda: 1 / 0)
[it.join() for it in __import__("threading").enumerate() if it.name == "watch"]
""",
    "node": """
const { Failed, serve } = require("stormglass");
serve({
  async generate() { console.log("noise"); return 7n; },
  transfer({ from }) { throw new Failed(`${from} is empty`, 22); },
  async *watch() { yield []; yield [[0, 5]]; throw new Failed("compacted", 20, 3); },
  read: () => new Set([1]), order: () => ({ id: "a" }), write() {}, add: () => Promise.reject("ZeroDivisionError: division by zero"),
});
""",
}

# Clients whose results are the expressions in their requests.
EVALUATORS = {
    "python": """
from decimal import Decimal
from stormglass import serve
def charge(text): raise ValueError(text) from OSError("the cause")
serve(read=lambda code: eval(code), write=lambda code: eval(code))
""",
    "node": """
function charge(text) { throw new Error(text, { cause: new Error("the cause") }); }
require("stormglass").serve({ read: ({ code }) => eval(code), write: ({ code }) => eval(code) });
""",
}


@pytest.fixture(scope="module")
def installed(checkout: Path, tmp_path_factory: pytest.TempPathFactory) -> Shell:
    """A project with both packages."""
    shell = Shell(tmp_path_factory.mktemp("project"), checkout)
    shell.install_wheel("*manylinux*.whl")
    shell.run("echo {} >package.json; npm install ~/stormglass/target/dist/*.tgz; export STORMGLASS_SEEDS=1")
    return shell


@pytest.mark.parametrize("runner", RUNNERS.values(), ids=RUNNERS.keys())
def test_a_kept_log_fails_until_the_repair(installed: Shell, runner: str) -> None:
    installed.run("rm -rf 'my app'")
    installed.write("my app/stormglass.toml", MANIFEST)
    installed.write("my app/check", "echo the books differ; false")
    output = installed.run(runner, status=1)
    assert "the books differ" in output
    assert len(re.findall(r"replay .*\.json", output)) == 1
    replay, keep = re.findall(r"to (?:replay it|keep it as a test): (.*json.*)", output)[:2]
    assert "exact: " in installed.run(f"{replay.replace('pytest', 'python -m pytest')} || true")
    installed.run(keep)
    assert "exact: " in installed.run(runner, status=1)
    installed.write("my app/check", "true")
    installed.run(runner)

    installed.write("my app/tests/stormglass/damaged.json", "{")
    assert "damaged.json: " in installed.run(runner, status=1)
    installed.write("my app/stormglass.toml", MANIFEST.replace("run", "rnu"))
    assert "stormglass.toml:3: nodes.idle.rnu" in installed.run(f"rm -r 'my app/tests'; {runner}", status=1)


@pytest.mark.parametrize("runner", RUNNERS.values(), ids=RUNNERS.keys())
def test_a_pass_shows_its_gap(installed: Shell, runner: str) -> None:
    installed.run("rm -rf 'my app'")
    manifest = MANIFEST.replace("sh check", "true")
    installed.write("my app/stormglass.toml", manifest + '[nodes.unused]\nrun = "sleep 1000"\n')
    assert "tiny: passed, but " in installed.run(runner)


@pytest.mark.parametrize("runner", RUNNERS.values(), ids=RUNNERS.keys())
def test_the_command_ends_with_its_runner(installed: Shell, runner: str) -> None:
    installed.run("rm -rf 'my app'")
    installed.write("my app/stormglass.toml", MANIFEST.replace("sh check", "true"))
    installed.run(f"""
        STORMGLASS_SEEDS=1000000000 {runner} >/dev/null 2>&1 &
        is_campaign() {{ grep -qsa campaign /proc/${{command%% *}}/cmdline; }}
        for _ in $(seq 300); do command=$(cat /proc/$!/task/$!/children); is_campaign && break; sleep 0.1; done
        sleep 1; is_campaign; kill $!
        for _ in $(seq 100); do is_campaign || exit 0; sleep 0.1; done
        kill $command; false""")


def test_a_compact_log_finds_its_manifest(installed: Shell) -> None:
    installed.write(".two/my own.toml", MANIFEST)
    installed.write(".two/check", "false")
    installed.write(".two/stormglass.toml", MANIFEST.replace("sh check", "true"))
    installed.run("(cd .two; stormglass campaign 'my own.toml' --seeds 1 --out logs)", status=1)
    installed.run("(cd .two; mkdir -p test/stormglass; stormglass convert logs/*.json a.bin; cp a.bin test/stormglass)")
    assert "exact: " in installed.run("python -m pytest .two/a.bin", status=1)
    installed.run(RUNNERS["node"].replace("my app", ".two"))


@pytest.mark.parametrize("runner", [*RUNNERS.values(), "stormglass campaign */stormglass.toml || false"], ids=[*RUNNERS, "command"])
def test_the_output_of_a_failed_start_keeps_its_lines(installed: Shell, runner: str) -> None:
    installed.run("rm -rf 'my app'")
    installed.write("my app/stormglass.toml", MANIFEST.replace('"sleep 1000"', '"sh start"\nready.port = 1'))
    installed.write("my app/start", r"printf 'int | None\n  frame\n::error::a\a\n'; false")
    output = installed.run(runner, status=1)
    assert re.search(r"\n( +)int \| None\n\1  frame\n\1\\::error::a", output) and "\a" not in output, output


def test_pytest_collects_a_compose_file_with_our_keys_once(installed: Shell) -> None:
    def count(path: str) -> int:
        return installed.run(f"python -m pytest --collect-only -q {path} || true").count("::seeds")

    installed.write(".stack/compose.yaml", "services: {}\n")
    assert (count(".stack"), count(".stack/compose.yaml")) == (0, 1)
    installed.write(".stack/compose.override.yaml", "x-stormglass: {}\n")
    assert count(".stack") == 1
    installed.write(".stack/stormglass.toml", 'compose = "compose.yaml"\n')
    assert count(".stack") == 1


@pytest.mark.parametrize("language", CLIENTS)
def test_functions_become_a_client(installed: Shell, language: str) -> None:
    kinds = ["generate", "transfer", "read", "order", "write", "add", "watch"]
    requests = [{"type": it, "msg_id": nth} | ({"from": 2} if it == "transfer" else {}) for nth, it in enumerate(kinds)]
    installed.write("client", CLIENTS[language])
    installed.write("requests", "".join(f"{json.dumps(it)}\n" for it in requests))
    answers = map(json.loads, installed.run(f"{language} client <requests 2>/dev/null").splitlines())
    assert sorted(answers, key=lambda it: it.pop("in_reply_to")) == [
        {"type": "generate_ok", "id": 7},
        {"type": "error", "code": 22, "text": "2 is empty"},
        {"type": "read_ok", "value": [1]},
        {"type": "order_ok", "id": "a"},
        {"type": "write_ok", "value": None},
        {"type": "error", "code": 0, "text": "ZeroDivisionError: division by zero"},
        {"type": "watch_ok", "events": []},
        {"type": "watch_ok", "events": [[0, 5]]},
        {"type": "error", "code": 20, "text": "compacted", "first": 3},
    ]
    missing = installed.run(f"""echo '{{"type": "cas", "msg_id": 1}}' | {language} client""", status=1)
    assert "no function for the request `cas`" in missing


def evaluate(shell: Shell, language: str, kind: str, expressions: list[str], status: int = 0) -> tuple[list[object], str]:
    """The values that a client answers for these results, and its standard error."""
    shell.write("client", EVALUATORS[language])
    shell.write("requests", "".join(json.dumps({"type": kind, "msg_id": 0, "code": it}) + "\n" for it in expressions))
    answers = shell.run(f"{language} client <requests 2>errors", status).splitlines()
    return [json.loads(it).get("value") for it in answers], shell.run("cat errors")


@pytest.mark.parametrize("language", CLIENTS)
def test_a_client_prints_each_error_once(installed: Shell, language: str) -> None:
    _, errors = evaluate(installed, language, "read", ["charge('first')", "charge('first')", "charge('second')"])
    assert [errors.count(f"Error: {it}") for it in ("first", "second", "the cause")] == [1, 1, 2], errors
    assert re.search("(in|at) charge", errors)


@pytest.mark.parametrize(
    ("language", "results", "unfit"),
    [
        (
            "python",
            ["{0: 5}.values()", "range(2)", "[Decimal(5), Decimal('0.1')]", "[{b'a': 1}]", r"['é'.encode(), bytearray(b'\xff')]"],
            ["float('nan')", "[object()]"],
        ),
        (
            "node",
            ["new Map([[0, 5]]).values()", "Int32Array.of(0, 1)", "[5n, 0.1]", "[new Map([['a', 1]])]", "[Buffer.from('é'), Buffer.of(255)]"],
            ["NaN", "[Promise.resolve(1)]"],
        ),
    ],
)
def test_a_result_keeps_its_meaning_or_is_refused(installed: Shell, language: str, results: list[str], unfit: list[str]) -> None:
    assert evaluate(installed, language, "read", results) == ([[5], [0, 1], [5, 0.1], [{"a": 1}], ["é", r"\xff"]], "")
    assert "`read` does not fit JSON" in evaluate(installed, language, "read", unfit, status=1)[1]
    values, errors = evaluate(installed, language, "write", unfit)
    assert (values, errors.count("`write` does not fit JSON")) == ([None, None], 2)


def test_nodes_do_not_get_the_python_of_uvx(shell: Shell) -> None:
    shell.write("stormglass.toml", MANIFEST)
    shell.write("check", "python3 no-such-script")
    shell.run("mkdir bin; cp /bin/true bin/python3; PATH=$PWD/bin:$PATH")
    uvx = f"uvx --python {sys.executable} --no-index --find-links ~/stormglass/target/dist"
    shell.run(f"{uvx} stormglass run stormglass.toml --seed 0")


def test_the_command_of_the_archive_writes_a_manifest_once(shell: Shell) -> None:
    shell.run("tar -xzf ~/stormglass/target/dist/*.tar.gz --strip-components 1; printf build >.gitignore")
    assert "did you mean `redis`" in shell.run("./stormglass new --with reddis", status=2)
    assert "commas between" in shell.run("./stormglass new --with redis postgres", status=2)
    assert "found no worker" in shell.run("./stormglass new")
    shell.run("./stormglass run stormglass.toml --seed 0")
    assert "exists already" in shell.run("./stormglass new .", status=2)
    assert shell.run("cat .gitignore") == "build\nstormglass-logs/\n"
