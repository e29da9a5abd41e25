"""Pinelab-studio/pinelab-vendure-plugins#433: a customer downloads the invoice of another customer."""

import os
import secrets
from pathlib import Path

from kit import FIXED, Answer, Request, Row, db, route, serve


def document(number: int) -> Path:
    return Path(f"invoice-{number}.txt")


def store(number: int, order: Row) -> None:
    """Replaces a document atomically, as an object store does."""
    draft = Path(f"draft-{secrets.token_hex(8)}")
    with draft.open("w") as file:
        file.write(f"Invoice {number} for {order['email']}: {order['total']} cents")
        file.flush()
        os.fsync(file.fileno())
    draft.replace(document(number))


@route("POST /orders")
def create(request: Request) -> Answer:
    fields = {name: request.json[name] for name in ("reference", "email", "total")}
    return 201, db.create("orders", **fields)


@route("POST /orders/*/invoice")
def issue(request: Request, order: str) -> Answer:
    row = db.one("select * from orders where id = %s", order)
    while not (invoices := db("select * from invoices where order_id = %s", order)):
        number = db.one("select coalesce(max(number), 0) + 1 as next from invoices")["next"]
        if not FIXED:
            store(number, row)  # Another order can still get this number.
        db("insert into invoices values (%s, %s) on conflict do nothing", number, order)
    if FIXED:
        store(invoices[0]["number"], row)
    return 201, invoices[0]


@route("GET /orders/*/invoice")
def download(request: Request, order: str) -> Answer:
    row = db.one("select * from orders join invoices on order_id = id where id = %s", order)
    if not document(row["number"]).exists():  # A crash has interrupted or undone `store`.
        store(row["number"], row)
    return 200, {"document": document(row["number"]).read_text()}


serve()
