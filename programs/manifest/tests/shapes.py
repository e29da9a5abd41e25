"""Servers and clients that speak lines of JSON. The arguments name a program and its flaw."""

import _thread
import json
import os
import select
import socket
import sys
import time

ROLE, FLAW = sys.argv[1:]
lists, commits, seen = {}, [], set()
pool, disk = _thread.allocate_lock(), _thread.allocate_lock()


def serve(handle):
    def talk(link):
        state = {"link": link}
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


def pooled(number, state):
    """Has one connection. Each flaw is in the path of another timeout."""
    if not pool.acquire(timeout=0.2):
        return FLAW == "waiter" and os.abort()
    try:
        with socket.create_connection(("ledger", 80), 0.3 if FLAW == "timer" else None) as link:
            began = time.monotonic()
            ask(link, number)
            is_late, is_gone = time.monotonic() > began + 0.31, select.select([state["link"]], [], [], 0)[0]
            return {"timer": is_late, "caller": is_gone}.get(FLAW) and os.abort()
    except (OSError, EOFError):
        return None
    finally:
        pool.release()


def counter(*_):
    """Appends to its file in a thread. One flaw waits only for the usual time of a sync, and one takes a stall for a defect."""

    def append():
        with open("/count", "ab", 0) as file:
            file.write(b".")
            with disk:
                os.fsync(file.fileno())
        is_synced.release()

    with pool:
        (is_synced := _thread.allocate_lock()).acquire()
        _thread.start_new_thread(append, ())
        if not is_synced.acquire(timeout={"early": 0.002, "watchdog": 1.2}.get(FLAW, -1)) and FLAW == "watchdog":
            os.abort()
        return os.path.getsize("/count")


def loader(*_):
    """Needs the data that a thread loads at its start. The flaw expects that no request comes before that thread."""
    while not commits:
        os.abort() if FLAW == "eager" else time.sleep(0.01)
    return counter()


def register(request, _):
    """The flaw has room for only a few comparisons that succeed."""
    counter()
    kind, key = request["type"], request["key"]
    if kind == "cas":
        if lists.get(key) != request["from"]:
            return {"type": "error", "code": 22}
        commits.append(key)
        if FLAW == "room" and len(commits) > 6:
            os.abort()
    if kind != "read":
        lists[key] = request.get("to", request.get("value"))
    return {"type": f"{kind}_ok", "value": lists.get(key)}


def primary(*_):
    """Keeps the changes for its replica in memory. The flaw cannot resend more than a few from its file after a restart."""
    commits.append(count := counter())
    try:
        known = ask(socket.create_connection(("ledger", 80), 0.02), count)
    except (OSError, EOFError):
        return
    if FLAW == "forgets" and 0 < known < commits[0] - 8:
        os.abort()


def replica(count, _):
    commits.append(count)
    return [0, *commits][-2]


def sleeper(*_):
    """The flaw reads the clock again after its check, so the rest can be negative."""
    deadline = time.monotonic() + 0.01
    if (now := time.monotonic()) < deadline and (time.monotonic() if FLAW == "twice" else now) > deadline:
        os.abort()


def greeter(_, state):
    """The flaw expects that a socket takes each write as a whole."""
    if state["link"].send(b" " * 9000, socket.MSG_DONTWAIT) < 9000 and FLAW == "whole":
        os.abort()


def scan():
    """An operator that scans the file of `counter`. The flaw copes with only one change of the file during a scan."""

    def sizes_from(depth):
        """The operator of a real store has hundreds of callers. `map` gives each level its own, by a deeper native stack."""
        with open("/count", "rb") as file:
            size = len(file.read())
        return {size}.union(*map(sizes_from, [depth - 1] if depth else []))

    sizes = sizes_from(40)
    if FLAW == "once" and len(sizes) > 2:
        os.truncate("/count", 0)


def client():
    link, highest = None, 0
    for request in map(json.loads, sys.stdin):
        try:
            link = link or socket.create_connection(("db", 80), 1)
            if "txn" in request:
                _, *steps, is_done = [ask(link, it) for it in ["begin", *request["txn"], "commit"]]
                answer = {"type": "txn_ok", "txn": steps} if is_done else {"type": "error", "code": 30}
            elif "key" in request:
                answer = ask(link, request)
            else:
                answer = {"type": "add_ok", "value": ask(link, request["number"])}
                if count := answer["value"]:
                    highest = count if count > highest else os.abort()
        except (OSError, EOFError):
            link, answer = None, {"type": "error", "code": 0}
        print(json.dumps(answer | {"in_reply_to": request["msg_id"]}), flush=True)


if os.path.exists("/new") and not os.path.exists("/log"):
    os.abort()
if os.path.exists("/mark") and not os.path.getsize("/table"):
    os.abort()
if ROLE in ("counter", "primary", "loader", "register"):
    open("/count", "a").close()
    os.sync()
if ROLE == "loader":
    _thread.start_new_thread(lambda: commits.append(os.path.getsize("/count")), ())
globals()[ROLE]() if ROLE in ("client", "scan") else serve(globals()[ROLE])
