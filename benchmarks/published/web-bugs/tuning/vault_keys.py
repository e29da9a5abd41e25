"""dani-garcia/vaultwarden#3152: an interrupted key rotation leaves passwords that the account's key cannot decrypt."""

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    Sql,
    db,
    digest,
    route,
    serve,
    transaction,
)


@route("POST /accounts")
def register(request: Request) -> Answer:
    email = request.json["email"]
    password = digest(request.json["password"], email)
    with transaction() as sql:
        account = sql.create("accounts", email=email, password=password)
        sql("update accounts set wrapped_key = %s where id = %s and wrapped_key is null", request.json["key"], account["id"])
    return 201, {"id": account["id"], "token": account["token"]}


def lock_account(sql: Sql, request: Request) -> Row:
    return sql.one("select * from accounts where token = %s for no key update", request.token, missing=401)


@route("POST /ciphers")
def add(request: Request) -> Answer:
    body = request.json
    with transaction() as sql:
        account = lock_account(sql, request)
        if body["key_version"] != account["key_version"]:
            raise Refusal(409, "the key has changed")
        return 201, sql.create(
            "ciphers", account_id=account["id"], name=body["name"], data=body["data"], key_version=body["key_version"]
        )


def rotate(sql: Sql, request: Request) -> None:
    account = lock_account(sql, request)
    key, version = request.json["key"], request.json["key_version"]
    if (account["wrapped_key"], account["key_version"]) == (key, version):
        return
    if version != account["key_version"] + 1:
        raise Refusal(409, "the key has changed")
    ciphers = {int(cipher["id"]): cipher["data"] for cipher in request.json["ciphers"]}
    if set(ciphers) != {row["id"] for row in sql("select id from ciphers where account_id = %s", account["id"])}:
        raise Refusal(409, "the vault has changed")
    for cipher, data in ciphers.items():
        sql("update ciphers set data = %s, key_version = %s where id = %s", data, version, cipher)
    sql("update accounts set wrapped_key = %s, key_version = %s where id = %s", key, version, account["id"])


@route("POST /accounts/key")
def change_key(request: Request) -> Answer:
    if FIXED:
        with transaction() as sql:
            rotate(sql, request)
    else:
        rotate(db, request)
    return 200, {"key_version": request.json["key_version"]}


@route("GET /sync")
def sync(request: Request) -> Answer:
    with transaction() as sql:
        account = lock_account(sql, request)
        ciphers = sql("select id, name, data, key_version from ciphers where account_id = %s order by id", account["id"])
    return 200, {"key": account["wrapped_key"], "key_version": account["key_version"], "ciphers": ciphers}


serve()
