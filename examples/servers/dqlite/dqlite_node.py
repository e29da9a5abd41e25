"""Runs one node of the library dqlite: dqlite_node.py INDEX DIRECTORY ENTRIES_PER_SNAPSHOT ADDRESS [BIND_ADDRESS]"""

import ctypes
import signal
import sys
from contextlib import suppress

from dqlite_protocol import raft_runs

library, node = ctypes.CDLL("libdqlite.so.0"), ctypes.c_void_p()
library.dqlite_node_errmsg.restype = ctypes.c_char_p


def call(function: str, *arguments: object) -> None:
    if getattr(library, f"dqlite_node_{function}")(*arguments):
        sys.exit(f"{function}: {library.dqlite_node_errmsg(node).decode()}")


index, directory, entries, address = sys.argv[1:5]
signals = [signal.SIGTERM, signal.SIGALRM]
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
# The node with the id 1 founds the cluster.
call("create", ctypes.c_uint64(int(index) + 1), address.encode(), directory.encode(), ctypes.byref(node))
call("set_bind_address", node, sys.argv[-1].encode())
call("set_network_latency_ms", node, 60)
call("set_snapshot_params", node, int(entries), int(entries))
call("start", node)
# `sigtimedwait` would be simpler, but has a bug: see python-invents-a-signal.
signal.setitimer(signal.ITIMER_REAL, 30, 30)
while signal.sigwait(signals) == signal.SIGALRM:
    # The library does not report that its Raft has stopped.
    with suppress(OSError):
        if not raft_runs(sys.argv[-1]):
            print("Raft has stopped")
call("stop", node)
