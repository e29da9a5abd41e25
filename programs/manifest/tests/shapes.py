"""Servers and clients that speak lines of JSON. The arguments name a program and its flaw."""

import _thread
import json
import os
import socket
import sys

ROLE, FLAW = sys.argv[1:]
lists, commits, seen = {}, [], set()


def serve(handle):
    def talk(link):
        state = {}
        try:
            for line in link.makefile():
                link.sendall(json.dumps(handle(json.loads(line), state)).encode() + b"\n")
        except OSError:
            link.close()

    listener = socket.create_server(("", 80))
    while True:
        _thread.start_new_thread(talk, listener.accept()[:1])


def ask(link, message):
    link.sendall(json.dumps(message).encode() + b"\n")
    if not (line := link.makefile().readline()).endswith("\n"):
        raise EOFError(line)
    return json.loads(line)


def store(step, state):
    """Validates the keys of a transaction at its commit. The flaw looks only at the latest other commit."""
    if step == "begin":
        return state.update(start=len(commits), lists=dict(lists), used=set(), written=set())
    if step == "commit":
        others = commits[state["start"] :][-1 if FLAW == "latest" else 0 :]
        if any(it & state["used"] for it in others):
            return False
        lists.update({it: state["lists"][it] for it in state["written"]})
        commits.append(state["written"])
        return True
    kind, key, value = step
    state["used"].add(key)
    if kind == "r":
        return [kind, key, state["lists"].get(key, [])]
    state["written"].add(key)
    state["lists"][key] = [*state["lists"].get(key, []), value]
    return step


def ledger(number, _):
    if number in seen:
        os.abort()
    seen.add(number)


def relay(number, _):
    """The flaw repeats a request after an end of file, with or without a part of the answer."""
    while True:
        try:
            return ask(socket.create_connection(("ledger", 80), 1), number)
        except EOFError as error:
            if FLAW != ("part" if error.args[0] else "empty"):
                return None
        except OSError:
            return None


def journal(*_):
    """Replaces its file after twenty requests."""
    with open("/log", "a") as file:
        file.write(".")
    if os.path.getsize("/log") == 20:
        open("/new", "w").close()
        if FLAW == "gap":
            os.remove("/log")
        os.rename("/new", "/log")


def client():
    link = None
    for request in map(json.loads, sys.stdin):
        try:
            link = link or socket.create_connection(("db", 80), 1)
            if "txn" in request:
                _, *steps, is_done = [ask(link, it) for it in ["begin", *request["txn"], "commit"]]
                answer = {"type": "txn_ok", "txn": steps} if is_done else {"type": "error", "code": 30}
            else:
                answer = {"type": "add_ok", "value": ask(link, request["number"])}
        except (OSError, EOFError):
            link, answer = None, {"type": "error", "code": 0}
        print(json.dumps(answer | {"in_reply_to": request["msg_id"]}), flush=True)


if os.path.exists("/new") and not os.path.exists("/log"):
    os.abort()
client() if ROLE == "client" else serve(globals()[ROLE])
