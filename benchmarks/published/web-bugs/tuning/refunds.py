"""alphagov/pay-connector#5912: a refund that the gateway paid is recorded as failed after a timeout."""

from contextlib import suppress

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    Sql,
    call,
    db,
    repeat,
    route,
    serve,
    transaction,
)


@route("POST /payments")
def record(request: Request) -> Answer:
    return 201, db.create("payments", charge=request.json["charge"], amount=request.json["amount"])


def refundable(sql: Sql, payment: Row) -> int:
    refunds = sql("select amount from refunds where payment_id = %s and status <> 'failed'", payment["id"])
    return int(payment["amount"] - sum(refund["amount"] for refund in refunds))


def submit(refund: int) -> None:
    with transaction() as sql:
        for row in sql("select * from refunds where id = %s and status = 'pending' for update skip locked", refund):
            body = sql.one("select charge from payments where id = %s", row["payment_id"]) | {"amount": row["amount"]}
            try:
                call("POST", "pay.example.com/refunds", body, key=f"refund-{refund}")
                status = "submitted"
            except TimeoutError:
                status = "pending" if FIXED else "failed"
            sql("update refunds set status = %s where id = %s", status, refund)


@route("POST /payments/*/refunds")
def create(request: Request, payment: str) -> Answer:
    reference, amount = request.json["reference"], request.json["amount"]
    with transaction() as sql:
        row = sql.one("select * from payments where id = %s for no key update", payment)
        refund = sql.create("refunds", payment_id=payment, reference=reference, amount=amount)
        if refundable(sql, row) < 0:
            raise Refusal(409, "the refunds exceed the payment")
    with suppress(OSError):  # `resubmit` completes the refund.
        submit(refund["id"])
    return 202, db.one("select * from refunds where id = %s", refund["id"])


@route("GET /payments/*")
def show(request: Request, payment: str) -> Answer:
    row = db.one("select * from payments where id = %s", payment)
    return 200, row | {"refundable": refundable(db, row)}


def resubmit() -> None:
    for refund in db("select id from refunds where status = 'pending' order by id"):
        submit(refund["id"])


repeat(resubmit)
serve()
