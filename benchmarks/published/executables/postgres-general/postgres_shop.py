"""Takes orders, makes payments in two phases, and loads and summarizes events. The audit checks all three servers."""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from postgres_session import Session, SqlError
from request_loop import Request, main

ACCOUNTS = 8
BATCH_LINES = 1200
TABLES = ["accounts", "orders", "payments", "events", "totals"]
BATCHES = "(select batch, 1 as lines from events union all table totals) as batches"
STORED_IDS = {"order": "select id from orders", "prepare": "select id from payments", "load": f"select distinct batch from {BATCHES}"}
VIOLATIONS = {
    "batches have lost rows": f"select batch from {BATCHES} group by 1 having sum(lines) < {BATCH_LINES}",
    "batches have gained rows": f"select batch from {BATCHES} group by 1 having sum(lines) > {BATCH_LINES}",
    "accounts miscount their orders": "select id from accounts a where orders <> (select count(*) from orders where account = a.id)",
    "finished transactions have state files": "select pg_ls_dir('pg_twophase')",
}
# The SQLSTATEs for a prepared transaction that another client has committed, or is committing.
ALREADY_SETTLED = ("42704", "55000")
# The SQLSTATEs for corrupted data and for a corrupted index.
CORRUPTED = ("XX001", "XX002")

idle: dict[str, Session] = {}


@contextmanager
def session(host: str) -> Iterator[Session]:
    """Reuses the session with a host until its first error. A report of corruption fails the run."""
    db = idle.pop(host, None) or Session(host)
    try:
        yield db
    except SqlError as error:
        if error.state in CORRUPTED:
            sys.exit(f"the {host} is corrupted: {error}")
        raise
    idle[host] = db


def order(db: Session, number: int) -> None:
    # A restarted standby may show an older state, so the session there must begin before the commit.
    standby = None
    with suppress(OSError):
        standby = idle.pop("standby", None) or Session("standby")
    db.query("begin")
    db.query(f"insert into orders values ({number}, {number % ACCOUNTS})")
    db.query(f"update accounts set orders = orders + 1 where id = {number % ACCOUNTS}")
    db.query("commit")
    if standby:
        with suppress(OSError):
            if not standby.query(f"select id from orders where id = {number}"):
                sys.exit(f"the synchronous standby lacks the committed order {number}")
            idle["standby"] = standby


def settle(db: Session) -> None:
    for name in db.query("select gid from pg_prepared_xacts"):
        try:
            db.query(f"commit prepared '{name}'")
        except SqlError as error:
            if error.state not in ALREADY_SETTLED:
                raise


def audit_primary(db: Session) -> None:
    indexes = "pg_index join pg_stat_user_indexes using (indexrelid) where indisvalid"
    db.query(f"select bt_index_check(indexrelid, heapallindexed => true) from {indexes}")
    history = [json.loads(line) for line in Path("/tmp/history.jsonl").read_text().splitlines()]
    confirmed = [it["request"] for it in history if it["outcome"] == "ok"]
    for kind, query in STORED_IDS.items():
        if lost := {str(it["id"]) for it in confirmed if it["type"] == kind} - set(db.query(query)):
            raise LookupError(f"confirmed requests of the type {kind} are lost: {sorted(lost)}")
    for violation, query in VIOLATIONS.items():
        if rows := db.query(query):
            raise ValueError(f"{violation}: {rows}")


def audit_replica(db: Session, host: str) -> None:
    with session(host) as replica:
        for table in TABLES if host == "standby" else replica.query("select srrelid::regclass from pg_subscription_rel order by 1"):
            digest = f"select concat(count(*), ' rows with the hash ', sum(hashtext(t::text))) from {table} t"
            if (copy := replica.query(digest)) != (original := db.query(digest)):
                raise ValueError(f"the {host} has other {table}: {copy[0]}, not {original[0]}")


def audit_archiver() -> None:
    archiver = subprocess.run(["bash", "admin.sh", "archive"], capture_output=True, text=True, check=False)
    if archiver.returncode != 0:
        raise OSError(archiver.stderr)


def handle(request: Request) -> None:
    number = request.get("id", 0)
    with session("primary") as db:
        match request["type"]:
            case "order":
                order(db, number)
            case "prepare":
                db.query(f"begin; insert into payments values ({number}); prepare transaction '{number}'")
            case "settle":
                settle(db)
            case "load":
                db.query("copy events from stdin", "".join(f"{number}\t{line}\n" for line in range(BATCH_LINES)))
            case "summarize":
                db.query("with old as (delete from events returning batch) insert into totals select batch, count(*) from old group by 1")
            case "audit":
                settle(db)
                audit_primary(db)
                audit_replica(db, "standby")
                audit_replica(db, "subscriber")
                audit_archiver()


main(handle)
