"""AI-Shipping-Labs/website#285: a paid upgrade is lost because a failed webhook counts as processed."""

from kit import (
    FAILURES,
    FIXED,
    Answer,
    Request,
    Row,
    call,
    db,
    route,
    serve,
    transaction,
)


@route("POST /members")
def register(request: Request) -> Answer:
    return 201, db.create("members", email=request.json["email"])


def upgrade(event: Row) -> None:
    plan = call("GET", f"pay.example.com/subscriptions/{event['subscription']}")["plan"]
    with transaction() as sql:
        if sql("insert into events values (%s) on conflict do nothing returning id", event["id"]):
            sql.one("update members set plan = %s where email = %s returning id", plan, event["email"])


@route("POST /webhooks/payments")
def receive(request: Request) -> Answer:
    event = request.json
    if event["type"] == "checkout.completed" and not db("select 1 from events where id = %s", event["id"]):
        try:
            upgrade(event)
        except FAILURES:
            if not FIXED:
                db("insert into events values (%s, true) on conflict do nothing", event["id"])
            raise
    return 200, {"received": True}


@route("GET /members/*")
def show(request: Request, member: str) -> Answer:
    return 200, db.one("select * from members where id = %s", member)


serve()
