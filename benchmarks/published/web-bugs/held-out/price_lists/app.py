"""Imports the price lists of suppliers in the background."""

import jobs
from flask import Flask, abort, request  # type: ignore[import-not-found]
from rq import Queue, Retry  # type: ignore[import-not-found]

app = Flask(__name__)
queue = Queue(connection=jobs.store, default_timeout=30)
OPTIONS = {"result_ttl": -1, "retry": Retry(max=3)}


def upload() -> tuple[dict[str, object], int]:
    name, text = request.json["name"], request.json["csv"]
    # The ids of the jobs come from the name, so a repeated upload adds only the missing jobs.
    first, second = f"parse-{name}", f"publish-{name}"
    with jobs.store.lock(f"upload:{name}", timeout=30, blocking_timeout=5):
        if queue.fetch_job(first) is None:
            queue.enqueue(jobs.parse, name, text, job_id=first, **OPTIONS)
        if queue.fetch_job(second) is None:
            queue.enqueue(jobs.publish, name, job_id=second, depends_on=first, **OPTIONS)
    return {"name": name}, 202


def progress(name: str) -> dict[str, object]:
    job = queue.fetch_job(f"publish-{name}") or abort(404)
    return {"name": name, "status": job.get_status()}


def prices(name: str) -> dict[str, object]:
    rows = jobs.store.hgetall(f"prices:{name}") or abort(404)
    return {"name": name, "prices": {article.decode(): int(cents) for article, cents in sorted(rows.items())}}


app.add_url_rule("/imports", view_func=upload, methods=["POST"])
app.add_url_rule("/imports/<name>", view_func=progress)
app.add_url_rule("/price-lists/<name>", view_func=prices)
