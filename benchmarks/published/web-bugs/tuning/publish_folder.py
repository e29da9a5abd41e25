"""tinyhumansai/opencompany#759: two publishes create one folder twice, which blocks all later publishes."""

from kit import FIXED, Answer, Refusal, Request, Sql, db, route, serve, transaction

ROOT = 1


def resolve(sql: Sql, parent: int, name: str) -> int:
    """Finds or creates a folder."""
    if FIXED:
        sql("select id from folders where id = %s for no key update", parent)
    folders = sql("select id from folders where parent_id = %s and name = %s", parent, name)
    if len(folders) > 1:
        raise Refusal(409, f"several folders have the name {name}")
    if not folders:
        folders = sql("insert into folders (parent_id, name) values (%s, %s) returning id", parent, name)
    return int(folders[0]["id"])


@route("POST /files")
def publish(request: Request) -> Answer:
    *path, name = request.json["path"].split("/")
    with transaction() as sql:
        folder = ROOT
        for segment in path:
            folder = resolve(sql, folder, segment)
        return 201, sql.create("files", folder_id=folder, name=name, content=request.json["content"])


@route("GET /folders/*")
def show(request: Request, folder: str) -> Answer:
    row = db.one("select * from folders where id = %s", folder)
    return 200, row | {"files": db("select * from files where folder_id = %s order by name", folder)}


serve()
