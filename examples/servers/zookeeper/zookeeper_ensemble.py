"""Real servers for the scripts that confirm bugs. Needs java, and the ports 29300 to 29324 of loopback."""

import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

from zookeeper_protocol import Session

JARS = Path(__file__).resolve().parent / "jars"
CLASS_PATH = f"{JARS}/slf4j-simple.jar:{JARS}/slf4j-api.jar:{JARS}/zookeeper-jute.jar:{JARS}/zookeeper.jar:{JARS}/*"
JAVA = ["java", "-cp", CLASS_PATH, "-Xmx64m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]
CONFIGURATION = """
tickTime=2000
initLimit=10
syncLimit=5
preAllocSize=16
admin.enableServer=false
metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider
"""


class Server:
    def __init__(self, directory: Path, number: int, count: int, stack: contextlib.ExitStack, settings: str) -> None:
        directory.mkdir()
        self.port, self.stack = 29320 + number, stack
        self.data, self.output, self.configuration = directory / "version-2", directory / "output", directory / "zoo.cfg"
        members = "".join(f"server.{n}=127.0.0.1:{29300 + n}:{29310 + n};127.0.0.1:{29320 + n}\n" for n in range(count))
        self.configuration.write_text(f"dataDir={directory}{CONFIGURATION}{settings}{members}")
        (directory / "myid").write_text(str(number))
        self.start()

    def start(self, *wrapper: str | Path) -> None:
        command = [*wrapper, *JAVA, "org.apache.zookeeper.server.quorum.QuorumPeerMain", self.configuration]
        with self.output.open("w") as output:
            self.process = subprocess.Popen(command, stdout=output, stderr=output, start_new_session=True)
        self.stack.callback(self.kill)

    def kill(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def has_joined(self) -> bool:
        return self.output.read_text().rpartition("Peer state changed:")[2].partition("\n")[0].endswith("broadcast")

    def joins_within(self, seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while self.process.poll() is None and time.monotonic() < deadline:
            if self.has_joined():
                return True
            time.sleep(0.2)
        return False

    def serves(self) -> bool:
        """Waits until the server leads, follows or exits."""
        has_joined = self.joins_within(90)
        assert has_joined or self.process.poll() is not None, "a server neither serves nor exits"
        return has_joined

    def leads(self) -> bool:
        return "leading - broadcast" in self.output.read_text()

    def session(self) -> Session:
        assert self.serves(), f"a server has exited: {self.output.read_text()[-1000:]}"
        return Session("127.0.0.1", self.port, timeout=10)


def start(directory: Path, count: int, stack: contextlib.ExitStack, settings: str = "") -> list[Server]:
    """Returns servers that have the node 1, and end with `stack`. The first has the highest id, so it leads."""
    servers = []
    for number in reversed(range(count)):
        servers.append(Server(directory / str(number), number, count, stack, settings))
        if len(servers) > count // 2:
            assert all(server.serves() for server in servers), "a server has exited; are its ports free?"
    servers[0].session().add(1)
    return servers
