"""Keeps a set in ZooKeeper, with a node for each element."""

import random
import sys
from collections.abc import Callable

import stormglass
from zookeeper_protocol import Session

idle: list[Session] = []


def in_session(action: Callable[[Session], object]) -> object:
    try:
        session = idle.pop() if idle else Session(random.choice(sys.argv[1].split(",")))
    except OSError as error:
        raise stormglass.Failed(str(error)) from error
    result = action(session)
    idle.append(session)
    return result


stormglass.serve(
    add=lambda element: in_session(lambda session: session.add(element)),
    read=lambda: in_session(Session.numbers),
)
