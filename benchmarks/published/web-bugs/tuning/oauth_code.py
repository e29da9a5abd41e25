"""juanifioren/django-oidc-provider#410: parallel requests redeem one authorization code several times."""

from kit import FIXED, Answer, Refusal, Request, db, digest, route, serve, transaction


@route("POST /users")
def register(request: Request) -> Answer:
    email = request.json["email"]
    return 201, {"id": db.create("users", email=email, hash=digest(request.json["password"], email))["id"]}


@route("POST /authorize")
def authorize(request: Request) -> Answer:
    email = request.json["email"]
    hashed = digest(request.json["password"], email)
    user = db.one("select id from users where email = %s and hash = %s", email, hashed, missing=401)
    grant = db.create("codes", user_id=user["id"], state=request.json["state"])
    return 200, {"code": grant["code"], "state": grant["state"]}


@route("POST /token")
def exchange(request: Request) -> Answer:
    lock = " for update" if FIXED else ""
    with transaction() as sql:
        grant = sql.one("select * from codes where code = %s" + lock, request.json["code"], missing=400)
        if grant["used"]:
            raise Refusal(409, "the code is used; authorize again")
        token = sql.create("tokens", user_id=grant["user_id"])["token"]
        sql("update codes set used = true where code = %s", grant["code"])
    return 200, {"access_token": token}


@route("GET /userinfo")
def show(request: Request) -> Answer:
    statement = "select id, email from users join tokens on user_id = id where token = %s"
    return 200, db.one(statement, request.token, missing=401)


serve()
