#!/usr/bin/env python3
"""Shows without the simulator that a server of ZooKeeper never rejoins if it has crashed with an uncommitted reconfiguration.

Only the leader sees a request, and then all servers are killed. In the control, that request is a write.
"""

import contextlib
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
import zookeeper_ensemble

SETTINGS = "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes\n"
OBSERVER = "server.0=127.0.0.1:29300:29310:observer;127.0.0.1:29320"
PATIENCE = 60


def trial(directory: Path, fault: bool) -> bool:
    with contextlib.ExitStack() as stack:
        leader, *others = zookeeper_ensemble.start(directory, 3, stack, SETTINGS)
        session = leader.session()
        session.socket.settimeout(3)
        for server in others:
            server.process.send_signal(signal.SIGSTOP)
        with contextlib.suppress(TimeoutError):
            if fault:
                session.reconfigure(OBSERVER)
            else:
                session.add(2)
        assert leader.configuration.with_name("zoo.cfg.dynamic.next").exists() == fault, "the leader has not seen the request"
        for server in [leader, *others]:
            server.kill()

        for server in others:
            server.start()
        others[0].session().add(3)
        leader.start()
        if leader.joins_within(PATIENCE):
            print("The former leader has the nodes", leader.session().numbers())
            return True
        assert leader.process.poll() is None, "the former leader has exited"
        assert "n.state:LEADING" in leader.output.read_text(), "the former leader has not heard of the new one"
        print(f"After {PATIENCE} s, the former leader still looks for a leader. The others have the nodes", others[0].session().numbers())
        return False


confirm.run(trial)
