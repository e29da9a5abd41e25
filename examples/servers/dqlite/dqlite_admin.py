"""Administers a cluster of dqlite: dqlite_admin.py ADDRESSES create|transfer|rotate|vacuum|check"""

import random
import socket
import sys
import time
from contextlib import suppress

from dqlite_protocol import (
    ADD,
    ASSIGN,
    OPEN,
    REMOVE,
    SPARE,
    STANDBY,
    TRANSFER,
    VOTER,
    Connection,
    Refused,
    connect_to_leader,
)

addresses = sys.argv[1].split(",")
leader = connect_to_leader(addresses)
leader.socket.settimeout(5)
roles = leader.roles()
voters = [member for member, role in roles.items() if role == VOTER]
others = [member for member in range(1, len(addresses) + 1) if member not in voters]


def promote(member: int) -> None:
    if member not in roles:
        host, port = addresses[member - 1].split(":")
        leader.call(ADD, member, f"{socket.gethostbyname(host)}:{port}")
    leader.call(ASSIGN, member, VOTER)


def content(voter: int) -> str:
    """Makes a voter the leader, and returns the result of its integrity check with its elements."""
    while True:
        with suppress(OSError):
            connect_to_leader(addresses).call(TRANSFER, voter)
        try:
            node = Connection(addresses[voter - 1])
            node.call(OPEN, "test", 0, "")
            return node.query("select * from pragma_integrity_check") + node.query("select json_group_array(element) from lists")
        except OSError as error:
            print(addresses[voter - 1], "does not take the leadership:", error)
            time.sleep(2)


match sys.argv[2]:
    case "create":
        promote(2)
        promote(3)
        leader.execute("create table lists (id integer primary key, key, element, padding)")
        leader.execute("create index by_key on lists (key)")
    case "transfer":
        # After a failure, it tries the next voter.
        for voter in random.sample(voters, len(voters)):
            with suppress(Refused):
                leader.call(TRANSFER, voter)
                sys.exit()
        sys.exit("no voter has taken the leadership")
    case "rotate":
        # Another node becomes a voter, and then one of the voters retires.
        if others:
            promote(random.choice(others))
        if role := random.choice([STANDBY, SPARE, None]):
            leader.call(ASSIGN, random.choice(voters), role)
        else:
            leader.call(REMOVE, random.choice(voters))
    case "vacuum":
        leader.execute("vacuum")
    case "check":
        contents = {voter: content(voter) for voter in voters}
        if len(set(contents.values())) > 1 or not contents[voters[0]].startswith("ok"):
            sys.exit(f"the voters differ, or are corrupt: {contents}")
