#!/usr/bin/env python3
"""Shows that dqlite elects two leaders in one term, and loses a commit.

The link between the nodes 2 and 3 is cut. Node 1 transfers its leadership to node 3, whose messages are late, and after
the timeout to node 2. It then gets the requests for votes of node 3 and of node 2. In the control, it gets them in the other order.
"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from dqlite_cluster import ELECTION_TIMEOUT, Cluster
from dqlite_protocol import TRANSFER, Refused


def trial(directory: Path, fault: bool) -> bool:
    with ThreadPoolExecutor() as pool, Cluster(directory) as cluster:
        leader = cluster.create(3)
        time.sleep(0.1)
        cluster.held = {(2, 3), (3, 2), (1, 3), (3, 1)}
        transfer = pool.submit(leader.call, TRANSFER, 3)
        time.sleep(0.7 * ELECTION_TIMEOUT)
        cluster.held.remove((1, 3))
        assert isinstance(transfer.exception(), Refused)
        cluster.held.add((2, 1))
        pool.submit(leader.call, TRANSFER, 2)
        time.sleep(0.1)
        # Both requests arrive within one round trip.
        cluster.held |= {(1, 2), (1, 3)}
        for candidate in [3, 2] if fault else [2, 3]:
            cluster.held.remove((candidate, 1))
            time.sleep(0.05)
        cluster.held = {(2, 3), (3, 2)}
        time.sleep(0.1)

        committed = []
        for node in [2, 3]:
            with suppress(Refused):
                cluster.open(node).execute(f"insert into notes values ({node})")
                committed.append(node)
        print("nodes that have committed a row:", committed)
        assert committed
        rows = {node: cluster.open(node).query("select group_concat(note) from notes") for node in committed}
        print("their rows:", rows)
        return ",".join(map(str, committed)) in rows.values()


confirm.run(trial)
