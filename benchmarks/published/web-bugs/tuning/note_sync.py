"""memrynote/memry#2282: a device never receives a change that commits behind its sync cursor."""

from kit import FIXED, Answer, Request, db, route, serve, transaction


@route("POST /vaults")
def create(request: Request) -> Answer:
    return 201, db.create("vaults", owner=request.json["owner"])


@route("PUT /vaults/*/notes/*")
def push(request: Request, vault: str, name: str) -> Answer:
    revision, body = request.json["revision"], request.json["body"]
    with transaction() as sql:
        sql.one("select id from vaults where id = %s for no key update", vault)
        if not sql("select 1 from notes where vault_id = %s and name = %s and revision >= %s", vault, name, revision):
            cursor = sql.one("update vaults set cursor = cursor + 1 where id = %s returning cursor", vault)["cursor"]
            if not FIXED:
                sql.commit()  # Releases the lock, so a higher cursor can become visible first.
            sql(
                "insert into notes values %s on conflict (vault_id, name) do update"
                " set revision = excluded.revision, body = excluded.body, cursor = excluded.cursor"
                " where notes.revision < excluded.revision",
                (vault, name, revision, body, cursor),
            )
        note = (vault, name, revision, body)
        return 200, sql.one("select * from notes where (vault_id, name, revision, body) = %s", note, missing=409)


@route("GET /vaults/*/changes/*")
def pull(request: Request, vault: str, since: str) -> Answer:
    notes = db("select * from notes where vault_id = %s and cursor > %s order by cursor", vault, since)
    return 200, {"notes": notes, "cursor": notes[-1]["cursor"] if notes else int(since)}


serve()
