"""Prints the data of a server, or changes it from a voter to an observer or back: zookeeper_admin.py HOST dump|reconfigure"""

import sys

from zookeeper_protocol import GET_DATA, NO_WATCH, Session

host, action = sys.argv[1:]
session = Session(host)
if action == "dump":
    print(*session.numbers(), sep="\n")
else:
    server = f"server.{host.removeprefix('zk-')}={host}:2888:3888"
    observes = f"{server}:observer".encode() in session.call(GET_DATA, "/zookeeper/config", NO_WATCH)
    role = "participant" if observes else "observer"
    session.reconfigure(f"{server}:{role};2181")
