"""documenso/documenso#2563: a contract that everyone has signed is never sealed, and stays pending."""

import hashlib
import json
import threading
import time

from kit import (
    FAILURES,
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    Sql,
    db,
    repeat,
    route,
    serve,
    transaction,
)


def lock(sql: Sql, envelope: object) -> Row:
    return sql.one("select * from envelopes where id = %s for no key update", envelope)


def recipients(sql: Sql, envelope: object) -> list[Row]:
    return sql("select email, status, signature from recipients where envelope_id = %s order by id", envelope)


@route("POST /envelopes")
def create(request: Request) -> Answer:
    return 201, db.create("envelopes", title=request.json["title"], content=request.json["content"])


@route("POST /envelopes/*/recipients")
def invite(request: Request, envelope: str) -> Answer:
    email = request.json["email"]
    with transaction() as sql:
        if lock(sql, envelope)["status"] != "draft" and email not in [r["email"] for r in recipients(sql, envelope)]:
            raise Refusal(409, "the envelope has been sent")
        return 201, sql.create("recipients", envelope_id=envelope, email=email)


@route("POST /envelopes/*/send")
def send(request: Request, envelope: str) -> Answer:
    with transaction() as sql:
        lock(sql, envelope)
        if not recipients(sql, envelope):
            raise Refusal(400, "the envelope has no recipients")
        sql("update envelopes set status = 'pending' where id = %s and status = 'draft'", envelope)
    return 200, {"sent": True}


def seal(envelope: int) -> None:
    with transaction() as sql:
        row, signers = lock(sql, envelope), recipients(sql, envelope)
        if row["status"] == "pending" and all(signer["status"] == "signed" for signer in signers):
            digest = hashlib.sha256(json.dumps([row["content"], signers]).encode()).hexdigest()
            sql("insert into certificates (envelope_id, digest) values (%s, %s)", envelope, digest)
            sql("update envelopes set status = 'completed' where id = %s", envelope)


def seal_job(envelope: int) -> None:
    for _ in range(3):
        try:
            seal(envelope)
            return
        except FAILURES as error:
            print(f"seal: {error!r}", flush=True)
            time.sleep(1)


@route("POST /sign/*")
def sign(request: Request, token: str) -> Answer:
    with transaction() as sql:
        envelope = sql.one("select envelope_id from recipients where token = %s", token)["envelope_id"]
        if lock(sql, envelope)["status"] == "draft":
            raise Refusal(409, "the envelope has not been sent")
        signed = sql(
            "update recipients set status = 'signed', signature = %s"
            " where token = %s and status = 'unsigned' returning id",
            request.json["signature"],
            token,
        )
    if signed and all(signer["status"] == "signed" for signer in recipients(db, envelope)):
        threading.Thread(target=seal_job, args=[envelope]).start()
    return 200, {"status": "signed"}


@route("GET /envelopes/*")
def show(request: Request, envelope: str) -> Answer:
    row = db.one("select * from envelopes where id = %s", envelope)
    return 200, row | {"recipients": recipients(db, envelope)}


@route("GET /envelopes/*/certificate")
def certificate(request: Request, envelope: str) -> Answer:
    return 200, db.one("select * from certificates where envelope_id = %s", envelope)


def sweep() -> None:
    for row in db(
        "select id from envelopes e where status = 'pending'"
        " and not exists (select from recipients where envelope_id = e.id and status = 'unsigned') order by id"
    ):
        seal(row["id"])


if FIXED:
    repeat(sweep)
serve()
