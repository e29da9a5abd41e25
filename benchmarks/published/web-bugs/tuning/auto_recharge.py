"""ITISFoundation/osparc-simcore#8580: a retry after a gateway timeout charges the card twice."""

from kit import FIXED, Answer, Request, call, db, repeat, route, serve, transaction

MINIMUM = 500
TOP_UP = 2000


@route("POST /wallets")
def create(request: Request) -> Answer:
    return 201, db.create("wallets", owner=request.json["owner"], card=request.json["card"])


@route("POST /wallets/*/usage")
def spend(request: Request, wallet: str) -> Answer:
    job, cost = request.json["job"], request.json["cost"]
    with transaction() as sql:
        sql.one("select id from wallets where id = %s for no key update", wallet)
        if not sql("select 1 from usage where job = %s", job):
            row = sql.one("update wallets set balance = balance - %s where id = %s returning *", cost, wallet)
            pending = sql("select 1 from recharges where wallet_id = %s and charge is null", wallet)
            if row["balance"] < MINIMUM and not pending:
                sql("insert into recharges (wallet_id, amount) values (%s, %s)", wallet, TOP_UP)
        return 201, sql.create("usage", wallet_id=wallet, job=job, cost=cost)


@route("GET /wallets/*")
def show(request: Request, wallet: str) -> Answer:
    return 200, db.one("select * from wallets where id = %s", wallet)


def recharge() -> None:
    for due in db("select r.*, card from recharges r join wallets w on w.id = wallet_id where charge is null"):
        key = f"recharge-{due['id']}" if FIXED else None
        charge = call("POST", "pay.example.com/charges", {"card": due["card"], "amount": due["amount"]}, key)["id"]
        with transaction() as sql:
            if sql("update recharges set charge = %s where id = %s and charge is null returning 1", charge, due["id"]):
                sql("update wallets set balance = balance + %s where id = %s", due["amount"], due["wallet_id"])


repeat(recharge)
serve()
