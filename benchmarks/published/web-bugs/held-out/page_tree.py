"""growilabs/growi#9755: a page move that fails midway makes the page vanish from the wiki's tree."""

from kit import FIXED, Answer, Refusal, Request, Row, Sql, db, route, serve, transaction


def lock(sql: Sql, space: str) -> None:
    sql.one("select id from spaces where id = %s for no key update", space)


def find(sql: Sql, space: str, page: object) -> Row:
    return sql.one("select * from pages where space_id = %s and id = %s", space, page)


@route("POST /spaces")
def create_space(request: Request) -> Answer:
    with transaction() as sql:
        space = sql.create("spaces", name=request.json["name"])
        home = sql.create("pages", space_id=space["id"], name="home", path="/home", body="")
    return 201, space | {"home": home["id"]}


@route("POST /spaces/*/pages")
def create_page(request: Request, space: str) -> Answer:
    name, body = request.json["name"], request.json["body"]
    if not name or "/" in name:
        raise Refusal(400, "invalid name")
    with transaction() as sql:
        lock(sql, space)
        parent = find(sql, space, request.json["parent"])
        path = f"{parent['path']}/{name}"
        page = sql.create("pages", space_id=space, parent_id=parent["id"], name=name, path=path, body=body)
    return 201, page


def relocate(sql: Sql, space: str, page_id: str, parent_id: object) -> Row:
    page, target = find(sql, space, page_id), find(sql, space, parent_id)
    if f"{target['path']}/".startswith(f"{page['path']}/"):
        raise Refusal(400, "a page cannot move below itself")
    sql("update pages set parent_id = null where id = %s", page_id)
    parent = sql.one("select * from pages where space_id = %s and path = %s", space, target["path"])
    path = f"{parent['path']}/{page['name']}"
    moved = sql.one("update pages set parent_id = %s, path = %s where id = %s returning *", parent["id"], path, page_id)
    sql(
        "update pages set path = %s || substr(path, %s) where space_id = %s and starts_with(path, %s)",
        path,
        len(page["path"]) + 1,
        space,
        f"{page['path']}/",
    )
    return moved


@route("POST /spaces/*/pages/*/move")
def move(request: Request, space: str, page: str) -> Answer:
    parent = request.json["parent"]
    if FIXED:
        with transaction() as sql:
            lock(sql, space)
            return 200, relocate(sql, space, page, parent)
    if not db("insert into page_operations values (%s) on conflict do nothing returning *", page):
        raise Refusal(409, "the page is being moved")
    try:
        return 200, relocate(db, space, page, parent)
    finally:
        db("delete from page_operations where page_id = %s", page)


@route("GET /spaces/*/pages/*")
def show(request: Request, space: str, page: str) -> Answer:
    return 200, find(db, space, page)


@route("GET /spaces/*/tree")
def tree(request: Request, space: str) -> Answer:
    pages = db("select * from pages where space_id = %s order by id", space)
    if not pages:
        raise Refusal(404, "unknown space")

    def branch(page: Row) -> Row:
        children = [branch(child) for child in pages if child["parent_id"] == page["id"]]
        return {"id": page["id"], "path": page["path"], "children": children}

    return 200, branch(pages[0])


serve()
