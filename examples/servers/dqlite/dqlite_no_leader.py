#!/usr/bin/env python3
"""Shows that three of four voters of dqlite elect no leader, if one of them has not learned of its promotion.

The leader promotes the standby 4, and is killed before that entry reaches the standby. In the control, the entry arrives.
"""

import sys
import time
from itertools import cycle
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from dqlite_cluster import ELECTION_TIMEOUT, Cluster, within
from dqlite_protocol import ASSIGN, STANDBY, VOTER, Refused


def trial(directory: Path, fault: bool) -> bool:
    with Cluster(directory) as cluster:
        leader = cluster.create(4)
        leader.call(ASSIGN, 4, STANDBY)
        time.sleep(0.5)
        cluster.held = {(1, 4)} if fault else set()
        leader.call(ASSIGN, 4, VOTER)
        time.sleep(0.2)
        cluster.processes[1].kill()
        survivors = cycle([2, 3, 4])
        try:
            within(15 * ELECTION_TIMEOUT, lambda: cluster.open(next(survivors)).execute("insert into notes values (1)"))
        except Refused as error:
            print("after 15 election timeouts:", error)
            return False
        return True


confirm.run(trial)
