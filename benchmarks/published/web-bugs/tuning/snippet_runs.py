"""Healthlane-Technologies/Zango#599: a run stays queued forever because its task starts before the commit."""

import sys
from contextlib import suppress

from kit import (
    FIXED,
    Answer,
    Request,
    Row,
    db,
    redis,
    repeat,
    route,
    serve,
    transaction,
)


def enqueue(run: Row) -> None:
    with suppress(OSError):  # `redeliver` replaces lost messages.
        redis("LPUSH", "tasks", run["id"])


@route("POST /snippets")
def create(request: Request) -> Answer:
    return 201, db.create("snippets", name=request.json["name"], source=request.json["source"])


@route("POST /snippets/*/runs")
def start(request: Request, snippet: str) -> Answer:
    with transaction() as sql:
        run = sql.create("runs", snippet_id=snippet, reference=request.json["reference"])
        if not FIXED:
            enqueue(run)
    if FIXED:
        enqueue(run)
    return 202, run


@route("GET /runs/*")
def show(request: Request, run: str) -> Answer:
    return 200, db.one("select * from runs where id = %s", run)


def work() -> None:
    for run in redis("BRPOP", "tasks", 2)[1:]:
        with transaction() as sql:
            found = sql("select source from runs join snippets on snippets.id = snippet_id where runs.id = %s", run)
            outcome = "success" if found else "run not found"
            first = sql("insert into task_results values (%s, %s) on conflict do nothing returning 1", run, outcome)
            if found and first:
                output = found[0]["source"].removeprefix("echo ")
                sql("update runs set status = 'done', output = %s where id = %s", output, run)


def redeliver() -> None:
    """Delivers each task until it has a result, as a durable broker does."""
    for run in db("select id from runs where id not in (select task from task_results) order by id"):
        enqueue(run)


if sys.argv[1:] == ["worker"]:
    repeat(work, pause=0)
    repeat(redeliver, pause=2)
else:
    serve()
