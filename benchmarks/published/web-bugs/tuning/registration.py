"""GeoNode/geonode#1591: a failed mail leaves an account that can be neither confirmed nor registered again."""

from contextlib import suppress

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    call,
    db,
    digest,
    repeat,
    route,
    serve,
)


def send_confirmation(user: Row) -> None:
    link = f"https://maps.example.com/confirm?code={user['code']}"
    mail = {"to": user["email"], "subject": "Confirm your address", "text": f"Welcome! Please open {link}"}
    call("POST", "mail.example.com/messages", mail, key=f"confirmation-{user['code']}")
    db("update users set mailed = true where id = %s", user["id"])


@route("POST /signup")
def sign_up(request: Request) -> Answer:
    email = request.json["email"]
    if not FIXED and db("select id from users where email = %s", email):
        raise Refusal(400, "a user with this address already exists")
    user = db.create("users", email=email, password=digest(request.json["password"], email))
    if not FIXED:
        send_confirmation(user)
    elif not user["mailed"]:
        with suppress(OSError):  # `send_pending` tries again.
            send_confirmation(user)
    return 201, {"id": user["id"], "email": email}


@route("POST /confirm")
def confirm(request: Request) -> Answer:
    return 200, db.one("update users set confirmed = true where code = %s returning id, email", request.json["code"])


@route("POST /login")
def log_in(request: Request) -> Answer:
    email = request.json["email"]
    password = digest(request.json["password"], email)
    user = db.one("select * from users where email = %s and password = %s", email, password, missing=401)
    if not user["confirmed"]:
        raise Refusal(403, "confirm your address first")
    return 200, {"token": user["token"]}


@route("GET /profile")
def profile(request: Request) -> Answer:
    return 200, db.one("select id, email, confirmed from users where token = %s", request.token, missing=401)


def send_pending() -> None:
    for user in db("select * from users where not mailed order by id"):
        send_confirmation(user)


if FIXED:
    repeat(send_pending)
serve()
