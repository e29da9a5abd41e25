"""XortexAI/XMem#212: after a failure, the repeated webhook is ignored, and a paid pack of credits never arrives."""

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    Sql,
    db,
    route,
    serve,
    transaction,
)

PACKS = {"small": 500, "large": 5000}
WEBHOOK_TOKEN = "provider-test-token"


@route("POST /accounts")
def sign_up(request: Request) -> Answer:
    return 201, db.create("accounts", email=request.json["email"])


@route("POST /accounts/*/checkouts")
def check_out(request: Request, account: str) -> Answer:
    credits = PACKS[request.json["pack"]]
    return 201, db.create("checkouts", account_id=account, reference=request.json["reference"], credits=credits)


def first_seen(sql: Sql, event: Row) -> bool:
    statement = "insert into payment_events (id, type) values (%s, %s) on conflict do nothing returning id"
    return bool(sql(statement, event["id"], event["event"]))


def grant(sql: Sql, checkout: int) -> None:
    for row in sql("update checkouts set status = 'paid' where id = %s and status = 'created' returning *", checkout):
        sql.create("ledger", account_id=row["account_id"], checkout_id=checkout, credits=row["credits"])
        sql("update accounts set credits = credits + %s where id = %s", row["credits"], row["account_id"])


@route("POST /webhooks/payments")
def receive(request: Request) -> Answer:
    if request.token != WEBHOOK_TOKEN:
        raise Refusal(401, "wrong token")
    event = request.json
    checkout = db.one("select id from checkouts where reference = %s", event["reference"])
    with transaction() as sql:
        if not first_seen(sql, event):
            return 200, {"received": True}
        if not FIXED:
            sql.commit()
        if event["event"] == "payment.captured":
            grant(sql, checkout["id"])
    return 200, {"received": True}


@route("GET /accounts/*")
def show(request: Request, account: str) -> Answer:
    return 200, db.one("select * from accounts where id = %s", account)


serve()
