"""snipcart/snipcart-v3-feedback#97: an order contains items that the customer did not pay for."""

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Sql,
    call,
    db,
    route,
    serve,
    transaction,
)


def total(sql: Sql, cart: str) -> int:
    lines = sql("select price, quantity from items join products on id = product_id where cart_id = %s", cart)
    return sum(line["price"] * line["quantity"] for line in lines)


@route("POST /carts")
def create(request: Request) -> Answer:
    return 201, db.create("carts", reference=request.json["reference"])


@route("POST /carts/*/items")
def add(request: Request, cart: str) -> Answer:
    with transaction() as sql:
        status = sql.one("select status from carts where id = %s for update", cart)["status"]
        if status == "ordered" or (FIXED and status == "paying"):
            raise Refusal(409, "the cart is closed")
        product, quantity = request.json["product"], request.json["quantity"]
        return 201, sql.create("items", cart_id=cart, product_id=product, quantity=quantity)


@route("POST /carts/*/payment")
def pay(request: Request, cart: str) -> Answer:
    with transaction() as sql:
        row = sql.one("select * from carts where id = %s for update", cart)
        amount = row["amount"] or total(sql, cart)
        if not amount:
            raise Refusal(409, "the cart is empty")
        sql("update carts set status = 'paying', amount = %s where id = %s and status = 'open'", amount, cart)
    body = {"amount": amount, "reference": row["reference"]}
    payment = row["payment"] or call("POST", "pay.example.com/sessions", body, key=f"cart-{cart}")["id"]
    return 200, db.one("update carts set payment = coalesce(payment, %s) where id = %s returning *", payment, cart)


@route("POST /carts/*/order")
def confirm(request: Request, cart: str) -> Answer:
    row = db.one("select * from carts where id = %s and payment is not null", cart, missing=409)
    if call("GET", f"pay.example.com/sessions/{row['payment']}")["status"] != "paid":
        raise Refusal(409, "complete the payment first")
    with transaction() as sql:
        sql("update carts set status = 'ordered' where id = %s", cart)
        return 201, sql.create("orders", cart_id=cart, total=total(sql, cart))


@route("GET /orders/*")
def show(request: Request, order: str) -> Answer:
    row = db.one("select * from orders where id = %s", order)
    return 200, row | {"items": db("select * from items where cart_id = %s order by product_id", row["cart_id"])}


serve()
