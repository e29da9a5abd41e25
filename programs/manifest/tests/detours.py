"""A service of notes on SQLite. The argument names a flaw, or an unusual design. Each race has a window of 0.1 s."""

import contextlib
import json
import os
import smtplib
import socket
import sqlite3
import sys
import threading
import time

MODE = sys.argv[1]
sqlite3.connect("/tmp/notes.db").executescript("""
    create table if not exists notes (id integer primary key autoincrement, title, body, state default 'new',
                                      stamp default 0, credit default 30, token, expires, file);
    create table if not exists deliveries (event);
    create table if not exists entries (id integer primary key, note, amount, balance);
""")
if MODE in ("fails", "breaks"):
    sqlite3.connect("/tmp/notes.db").executescript("update notes set state = 'failed' where state = 'building'")
turn, pool, cache, current = threading.Lock(), threading.Semaphore(10), {}, {}


def sql(text, *values):
    with contextlib.closing(sqlite3.connect("/tmp/notes.db", isolation_level=None)) as db:
        db.row_factory = lambda cursor, row: {it[0]: cell for it, cell in zip(cursor.description, row)}
        return db.execute(text, values).fetchall()


def load(key):
    return next(iter(sql("select * from notes where id = ?", key)), None)


def save(key, **fields):
    sql(f"update notes set {', '.join(f'{it} = ?' for it in fields)} where id = ?", *fields.values(), key)


@contextlib.contextmanager
def slowly(key):
    with contextlib.nullcontext() if MODE in ("unlocked", "labels", "counts", "alerts", "cools") else turn:
        row = load(key)
        time.sleep(0.1)
        yield row


def create(_, given):
    token, name = os.urandom(16).hex(), "/tmp/1" + os.urandom(8).hex()
    open(name, "w").close()
    expires = int(time.time()) + 60
    text = "insert into notes (title, token, file, expires) values (?, ?, ?, ?) returning id, token"
    return 201, sql(text, given["title"], token, name, expires if "short" in given else None)[0]


def show(key, _):
    if cache.get(key, (0,))[0] < time.time():
        cache[key] = time.time() + (120 if MODE == "expiring" else 3600), load(key)
    if not (row := cache[key][1]):
        return 404, {}
    return 200 if MODE != "opens" or os.path.exists(row["file"]) else 500, {"title": row["title"]}


def change(key, given):
    cache.pop(key, None)
    with slowly(key) as row:
        save(key, **{"title": row["title"], "body": row["body"], **given})
    if MODE not in ("early", "expiring"):
        cache.pop(key, None)
    return 200, {}


def own(key, _):
    current["key"] = key
    time.sleep(0.1)
    titles = sql("select title from notes") if MODE == "lists" else []
    return 200, {"title": load(current["key"] if MODE == "global" else key)["title"], "all": titles}


def remove(key, _):
    if row := load(key):
        if MODE in ("unlinks", "opens"):
            os.unlink(row["file"])
        time.sleep(0.1)
        sql("delete from notes where id = ?", key)
        cache.pop(key, None)
    return 200, {}


def spend(key, _):
    with slowly(key) as row:
        if row["credit"] < 10:
            return 402, {}
        sql("update notes set credit = credit - 10 where id = ?", key)
        sql("update notes set state = 'empty' where id = ? and credit <= 0 and ?", key, MODE in ("labels", "counts"))
        sql("insert into entries (note) select id from notes where id = ? and credit <= 0 and ?", key, MODE == "alerts")
    if MODE in ("counts", "alerts"):
        threading.Timer(0.5, sql, ["update notes set stamp = stamp + 1 where id = ?", key]).start()
    return 200, {}


def debit(key, given):
    """Declines a payment if another one has taken the credit meanwhile, at once or in a job. Its flaw keeps the money."""

    def settle():
        with turn, contextlib.closing(sqlite3.connect("/tmp/notes.db")) as db, db:
            is_covered = load(key)["credit"] >= 10
            db.execute("update notes set credit = credit - 10 where id = ? and ?", (key, is_covered or MODE == "keeps"))
            db.execute("insert into deliveries values (?)", ["paid" if is_covered else "declined"])

    time.sleep(0.1)
    if load(key)["credit"] < 10:
        return 402, {}
    (job := threading.Timer(0.08, settle)).start()
    if "later" not in given:
        job.join()
    return 200, {}


def publish(key, given):
    """A job sets the title."""
    time.sleep(0.1)
    save(key, state="building")
    threading.Timer(0.5, save, [key], {"state": "built", **given}).start()
    return 200, {}


def view(key, _):
    row = load(key)
    return 500 if MODE == "breaks" and row["state"] == "failed" else 200, {"title": row["title"]}


def refill(key, _):
    """Replaces the row of a note, and marks the note meanwhile. Its flaws are to omit the mark, or to remove the file, too."""
    save(key, stamp=int(MODE != "unmarked"))
    sql("delete from deliveries where event = ?", key)
    if MODE == "unlinks":
        os.unlink(load(key)["file"])
    time.sleep(0.1)
    with open(load(key)["file"], "w"):
        sql("insert into deliveries values (?)", key)
    save(key, stamp=0)
    return 200, {}


def redeem(key, given):
    with slowly(key) as row:
        if row["token"] != given["token"]:
            return 403, {}
        save(key, token=(token := os.urandom(16).hex()))
    return 200, {"token": token}


def renew(key, _):
    """Replaces a token that has expired. Only its first renewal works."""
    if (row := load(key))["expires"] < time.time():
        time.sleep(0.1)
        with turn:
            if load(key)["token"] != row["token"] and MODE == "unlocked":
                return 401, {}
            save(key, token=os.urandom(16).hex(), expires=int(time.time()) + 60)
    return 200, {}


def paste(name, given):
    """Keeps all texts in one file."""
    with turn:
        texts = pasted(None, None)[1] | {name: given["text"]}
        with open(path := "/tmp/texts" if MODE == "in-place" else "/tmp/next", "w") as file:
            time.sleep(0.1)
            json.dump(texts, file)
        os.rename(path, "/tmp/texts")
    return 201, {}


def pasted(name, _):
    with open("/tmp/texts", "a+") as file:
        file.seek(0)
        texts = json.loads(file.read() or "{}")
    return (200, texts) if name is None else (200, [texts[name]]) if name in texts else (404, {})


def hook(key, event):
    is_known = sql("select 1 from deliveries where event = ?", event["id"])
    sql("insert into deliveries values (?)", event["id"])
    if not is_known or MODE == "forgets":
        sql("update notes set credit = credit + 10 where id = ?", key)
    if not is_known and (load(key)["stamp"] < event["sequence"] or MODE == "trusts"):
        save(key, state=event["state"], stamp=event["sequence"])
    return 200, {}


def number(key, _):
    with contextlib.nullcontext() if MODE == "unlocked" else turn:
        count = len(sql("select 1 from notes where body like 'No. %'"))
        time.sleep(0.1)
        if not str(load(key)["body"]).startswith("No. "):
            save(key, body=f"No. {count}")
    return 200, {}


def enter(key, _):
    """A request that overlaps another one takes longer."""
    time.sleep(1 if turn.locked() else 0)
    with slowly(key):
        if sql("insert into deliveries select ? except select * from deliveries returning 1", key):
            sql("update notes set stamp = stamp + 1, body = 'seen' where id = ?", key)
    return 200, {}


def leave(key, _):
    with slowly(key):
        if sql("delete from deliveries where event = ? returning 1", key) or MODE == "forgets":
            sql("update notes set stamp = stamp - 1 where id = ?", key)
    return 200, {}


def tag(key, given):
    """Adds a tag once, and counts the tags of its note. Their limit may hold only for 30 s."""
    with slowly(key) as row:
        if not sql("select 1 from deliveries where event = ?", given["name"]):
            is_cool = MODE == "cools" and cache.get(key, 0) < time.time()
            if row["stamp"] >= given["most"] and not is_cool:
                return 409, {}
            sql("insert into deliveries values (?)", given["name"])
            sql("update notes set state = 'several' where id = ? and stamp > 0 and ?", key, MODE == "labels")
            sql("update notes set stamp = ? + 1 where id = ?", load(key)["stamp"] if MODE == "cools" else row["stamp"], key)
            cache[key] = time.time() + 30
    return 200, {}


def pay(key, given):
    """Pays for a note with the credit of another one."""
    with slowly(given["from"]) as row:
        if load(key)["state"] == "new":
            if row["credit"] < 20:
                return 402, {}
            sql("update notes set credit = credit - 20 where id = ?", row["id"])
            save(key, state="paid")
    return 200, {}


def remark(key, given):
    """Keeps the remarks of a note in one file, or only the latest."""
    with contextlib.nullcontext() if MODE in ("unlocked", "latest") else turn:
        texts = {*([] if MODE == "latest" else remarks(key, None)[1]), given["text"]}
        time.sleep(0.1)
        with open(f"/tmp/remarks{key}", "w") as file:
            json.dump(sorted(texts), file)
    return 200, {}


def remarks(key, _):
    with open(f"/tmp/remarks{key}", "a+") as file:
        file.seek(0)
        return 200, json.loads(file.read() or "[]")


def part(key, _):
    sql(f"update notes set stamp = {'1' if MODE == 'none' else 'stamp + 1'} where id = ?", key)
    return 200, {}


def whole(key, _):
    return 200 if load(key)["stamp"] == 1 or MODE == "revises" else 409, {"parts": load(key)["stamp"]}


def pooled(key, _):
    time.sleep(6 if MODE == "batches" else 0)
    with pool:
        time.sleep(0.05)
        if MODE == "nests":
            if not pool.acquire(timeout=8):
                return 503, {}
            pool.release()
        save(key, state="saved")
    return 200, {}


def private(key, _):
    if cache.get(key, (0,))[0] < time.time():
        cache[key] = time.time() + (60 if MODE == "expiring" else 290), load(key)
    return 200 if cache[key][1]["body"] is None else 403, {}


def line(key, _):
    """Adds a line to an open note, which then needs its body again."""
    with contextlib.nullcontext() if MODE == "unlocked" else turn:
        text = "update notes set stamp = stamp + 1, body = null where id = ? and state = 'new' returning 1"
        return 200 if sql(text, key) else 409, {}


def close(key, given):
    with slowly(key) as row:
        if "needs" in given and not row["body"]:
            return 409, {}
        if row["state"] == "new" and "ships" in given:
            for _ in range(row["stamp"]):
                sql("insert into deliveries values (?)", key)
            save(key, state="closed")
        elif row["state"] == "new":
            save(key, state="closed", credit=row["credit"] - 10 * row["stamp"])
    return 200, {}


def claim(key, _):
    """Saves a note under a lock that is a row. It expires after an hour, or after two minutes."""
    sql("delete from entries where amount < ?", time.time())
    if sql("select 1 from entries where note = ?", key):
        return 423, {}
    sql("insert into entries (note, amount) values (?, ?)", key, time.time() + (120 if MODE == "expiring" else 3600))
    time.sleep(0.1)
    save(key, state="saved")
    sql("delete from entries where note = ?", key)
    return 200, {}


def build(key, _):
    """Works once for each note, in two commits."""
    if load(key)["state"] not in ("new", "building" if MODE == "resumes" else ""):
        return 400, {}
    save(key, state="building")
    time.sleep(0.1)
    save(key, state="built")
    return 200, {}


def reward(key, given):
    """Confirms a note, and books a bonus or a deposit."""
    with turn:
        if load(key)["state"] == "new" or MODE == "forgets":
            sql("insert into deliveries values (?)", key)
            sql("update notes set state = 'paid', credit = credit + ? where id = ?", given.get("amount", 10), key)
    time.sleep(0.1)
    return 200, {}


def attach(key, _):
    """Adds a row once. Its cleanup after a refusal may remove the row of the first request."""
    with slowly(key) as row:
        if row["state"] != "new":
            sql("delete from deliveries where event = ? and ?", key, MODE == "cleans")
            return 409, {}
        sql("insert into deliveries values (?)", key)
        save(key, state="saved")
    return 200, {}


def book(key, given):
    """Continues the balance that all notes share, once for each note and amount."""
    with contextlib.nullcontext() if MODE == "unlocked" else turn:
        balance = sql("select coalesce((select balance from entries order by id desc), 0) as it")[0]["it"]
        time.sleep(0.1)
        if not sql("select 1 from entries where note = ? and amount = ?", key, given["amount"]):
            sql("insert into entries values (null, ?, ?, ?)", key, given["amount"], balance + given["amount"])
    return 200, {}


def place(key, given):
    """Gives an item the next position in its note, a second of the clock, or ids of two tables that overlap."""
    with contextlib.nullcontext() if MODE == "unlocked" else turn:
        count = int(time.time()) % 1000 if MODE == "times" else len(sql("select 1 from entries where note = ?", key))
        time.sleep(0.1)
        if not sql("select 1 from entries where balance = ?", given["name"]):
            for number in [int(key), int(key) + 1] * 3 if MODE == "ids" else [count]:
                sql("insert into entries values (null, ?, ?, ?)", key, number, given["name"])
    return 200, {}


def announce(key, _):
    """Queues a mail, and starts a worker for the whole queue."""

    def send(row):
        with smtplib.SMTP("smtp.test", local_hostname="web") as server:
            server.sendmail("notes@web", "all@web", f"Subject: {row['title']}\r\n\r\n")

    def work():
        with contextlib.nullcontext() if MODE == "unlocked" else turn:
            for row in sql("select * from notes where state = 'queued'"):
                time.sleep(0.1)
                send(row)
                save(row["id"], state="sent")

    sql("update notes set state = 'queued' where id = ? and state = 'new'", key)
    threading.Thread(target=work).start()
    return 202, {}


def serve(client):
    with client, contextlib.suppress(OSError, ValueError, IndexError):
        head, body = client.recv(9999).decode().split("\r\n\r\n")
        _, action, key = head.split(" ")[1].split("/")
        status, answer = globals()[action](key, json.loads(body or "{}"))
        text = json.dumps(answer)
        if MODE == "logs":
            threading.Timer(0.5, sql, ["insert into deliveries values (?)", f"/{action}/{key}"]).start()
        client.sendall(f"HTTP/1.0 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


listener = socket.create_server(("", 80))
while True:
    threading.Thread(target=serve, args=listener.accept()[:1]).start()
