#!/usr/bin/env python3
"""Shows that dqlite undoes a committed update after one failed sync and a restart of a follower.

strace fails the sync with which node 3 closes a segment of its log. A row of that segment is updated later. Then the
leader dies, and node 3 restarts. In the control, no sync fails.
"""

import sys
import time
from itertools import cycle
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm
from dqlite_cluster import Cluster, within
from dqlite_protocol import TRANSFER, Connection


def close_segment(cluster: Cluster, leader: Connection) -> None:
    """Causes a snapshot, for which each node closes its current segment. Waits for node 3, which strace slows down."""
    folder = cluster.directory / "3"
    earlier = set(folder.glob("snapshot-*.meta"))

    def check_snapshot() -> None:
        if set(folder.glob("snapshot-*.meta")) <= earlier:
            raise FileNotFoundError("node 3 has no new snapshot")

    for _ in range(cluster.entries_per_snapshot):
        leader.execute("update filler set number = number + 1")
    within(60, check_snapshot)
    # The node then removes older segments.
    time.sleep(2)


def read_note(cluster: Cluster, node: int) -> tuple[int, str]:
    note = cluster.open(node).query("select note from notes")
    print(f"the note with node {node} as the leader: {note}", flush=True)
    return node, note


def trial(directory: Path, fault: bool) -> bool:
    with Cluster(directory) as cluster:
        leader = cluster.create(3)
        leader.execute("create table filler as select 0 as number")
        close_segment(cluster, leader)
        leader.execute("insert into notes values ('old')")
        if fault:
            cluster.inject(3, ["open-2"], "fsync", "error=EIO")
        close_segment(cluster, leader)
        leader.execute("update notes set note = 'new'")
        close_segment(cluster, leader)
        assert read_note(cluster, 1) == (1, "new")

        cluster.kill(1)
        cluster.kill(3)
        cluster.start(3)
        survivors = cycle([2, 3])
        elected, first = within(20, lambda: read_note(cluster, next(survivors)))
        if first != "new":
            return False
        other = next(survivors)
        cluster.open(elected).call(TRANSFER, other)
        _, second = within(20, lambda: read_note(cluster, other))
        return second == "new"


confirm.run(trial)
