"""devpi/devpi#892: new projects that are uploaded at the same time are missing from the index."""

import hashlib

from kit import FIXED, Answer, Request, db, route, serve, transaction


@route("POST /indexes/*/files")
def upload(request: Request, name: str) -> Answer:
    project, version, content = request.json["project"], request.json["version"], request.json["content"]
    with transaction() as sql:
        index = sql.one("select * from indexes where name = %s" + (" for no key update" if FIXED else ""), name)
        file = sql.create(
            "files",
            index_id=index["id"],
            project=project,
            filename=f"{project}-{version}.tar.gz",
            sha256=hashlib.sha256(content.encode()).hexdigest(),
            content=content,
        )
        if project not in index["projects"]:
            sql("update indexes set projects = %s where id = %s", sorted([*index["projects"], project]), index["id"])
    return 200, {key: file[key] for key in ("project", "filename", "sha256")}


@route("GET /indexes/*/projects/*")
def show(request: Request, name: str, project: str) -> Answer:
    index = db.one("select id from indexes where name = %s and %s = any (projects)", name, project)
    files = db("select filename, sha256 from files where index_id = %s and project = %s order by id", index["id"], project)
    return 200, {"project": project, "files": files}


@route("GET /indexes/*/files/*")
def download(request: Request, name: str, filename: str) -> Answer:
    index = db.one("select id from indexes where name = %s", name)
    return 200, db.one("select filename, content from files where index_id = %s and filename = %s", index["id"], filename)


serve()
