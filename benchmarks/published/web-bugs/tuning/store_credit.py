"""medusajs/medusa#16347: concurrent checkouts spend the balance of one gift card twice."""

from kit import FIXED, Answer, Refusal, Request, Row, Sql, db, route, serve, transaction


def balance(sql: Sql, card: Row) -> int:
    debits = sql("select amount from debits where card_id = %s", card["id"])
    return int(card["value"] - sum(debit["amount"] for debit in debits))


@route("POST /cards")
def issue(request: Request) -> Answer:
    return 201, db.create("cards", code=request.json["code"], value=request.json["value"])


@route("POST /carts")
def create(request: Request) -> Answer:
    price = db.one("select price from products where id = %s", request.json["product"])["price"]
    return 201, db.create("carts", reference=request.json["reference"], total=price)


@route("POST /carts/*/checkout")
def check_out(request: Request, cart: str) -> Answer:
    with transaction() as sql:
        row = sql.one("select * from carts where id = %s for update", cart)
        if not row["paid"]:
            lock = " for no key update" if FIXED else ""
            card = sql.one("select * from cards where code = %s" + lock, request.json["code"])
            if balance(sql, card) < row["total"]:
                raise Refusal(409, "the balance is too low")
            sql.create("debits", card_id=card["id"], cart_id=cart, amount=row["total"])
            row = sql.one("update carts set paid = true where id = %s returning *", cart)
    return 200, row


@route("GET /cards/*")
def show(request: Request, code: str) -> Answer:
    card = db.one("select * from cards where code = %s", code)
    return 200, card | {"balance": balance(db, card)}


serve()
