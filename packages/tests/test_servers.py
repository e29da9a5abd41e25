"""The servers of `stormglass new --with` work again after the default faults."""

import pytest
from shell import Shell

# For each server: the number of seeds, and a command that uses it.
SERVERS = {
    "postgres": (50, 'psql "$DATABASE_URL" -c "create table if not exists t (a int); insert into t values (1)"'),
    "redis": (200, 'redis-cli -e -u "$REDIS_URL" incr n'),
    "mysql": (10, 'mysql -h mysql -u app app -e "create table if not exists t (a int); insert into t values (1)"'),
    "rabbitmq": (4, r"exec 3<>/dev/tcp/rabbitmq/5672; printf 'AMQP\0\0\11\1' >&3; head -c 400 <&3 | grep -aq capabilities"),
}

CHECKS = """
[checks]
anytime = "sh -c 'timeout 2 bash use || true'"
times = 10
finally = "sh -c 'until timeout 5 bash use; do sleep 1; done'"
"""


@pytest.mark.parametrize("server", SERVERS)
def test_a_server_survives(shell: Shell, pytestconfig: pytest.Config, server: str) -> None:
    if not pytestconfig.getoption("all"):
        pytest.skip("needs --all")
    if "is not on the PATH" in shell.run(f"~/stormglass/command new --with {server} || true"):
        pytest.skip("is not installed")
    seeds, command = SERVERS[server]
    shell.write("use", command)
    manifest = (shell.folder / "stormglass.toml").read_text().replace("draft = true", "")
    shell.write("stormglass.toml", manifest + CHECKS)
    shell.run(f"~/stormglass/command campaign stormglass.toml --seeds {seeds} --fail-fast --shrink-for 1min")
