"""dimagi/commcare-hq#33509: an automatic payment that is run again charges the card twice for one invoice."""

from kit import FIXED, Answer, Request, call, db, repeat, route, serve, transaction


@route("POST /accounts")
def sign_up(request: Request) -> Answer:
    return 201, db.create("accounts", email=request.json["email"])


@route("PUT /accounts/*/autopay")
def enable(request: Request, account: str) -> Answer:
    return 200, db.one("update accounts set card = %s where id = %s returning *", request.json["card"], account)


@route("POST /accounts/*/invoices")
def issue(request: Request, account: str) -> Answer:
    return 201, db.create("invoices", account_id=account, number=request.json["number"], amount=request.json["amount"])


@route("GET /invoices/*")
def show(request: Request, invoice: str) -> Answer:
    row = db.one("select * from invoices where id = %s", invoice)
    return 200, row | {"payments": db("select * from payments where invoice_id = %s", invoice)}


def pay(invoice: int) -> None:
    with transaction() as sql:
        for row in sql("select * from invoices where id = %s and status = 'due' for update skip locked", invoice):
            charge = {"source": row["card"], "amount": row["amount"], "description": f"Invoice {row['number']}"}
            call("POST", "pay.example.com/charges", charge, key=f"autopay-{row['number']}" if FIXED else None)
            sql("insert into payments (invoice_id, amount) values (%s, %s)", invoice, row["amount"])
            sql("update invoices set status = 'paid' where id = %s", invoice)


def pay_invoices() -> None:
    # An invoice keeps its card, so that all attempts make the same call.
    db(
        "update invoices set card = accounts.card from accounts"
        " where accounts.id = account_id and invoices.card is null and accounts.card is not null"
    )
    for invoice in db("select id from invoices where status = 'due' and card is not null order by id"):
        pay(invoice["id"])


repeat(pay_invoices)
serve()
