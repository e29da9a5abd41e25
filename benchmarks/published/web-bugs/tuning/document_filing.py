"""paperless-ngx/paperless-ngx#5614: files are renamed on disk but not in the database, so documents cannot be opened."""

import hashlib
import os
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

from kit import (
    FIXED,
    Answer,
    Refusal,
    Request,
    Row,
    db,
    repeat,
    route,
    serve,
    transaction,
)

MEDIA = Path("media")


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def filename(document: Row) -> str:
    parts = [quote(document[key], safe="")[:80] for key in ("correspondent", "title")]
    return f"{'_'.join(parts)}_{document['id']}.txt"


@route("POST /documents")
def upload(request: Request) -> Answer:
    title, content = request.json["title"], request.json["content"]
    checksum = hashlib.sha256(content.encode()).hexdigest()
    db(
        "insert into documents (title, checksum, upload) values (%s, %s, %s) on conflict do nothing",
        title,
        checksum,
        content,
    )
    return 201, db.one("select id from documents where title = %s and checksum = %s", title, checksum, missing=409)


@route("PUT /documents/*/correspondent")
def assign(request: Request, document: str) -> Answer:
    name = request.json["name"]
    db(
        "update documents set correspondent = %s, status = 'pending' where id = %s and correspondent <> %s",
        name,
        document,
        name,
    )
    return show(request, document)


@route("GET /documents/*")
def show(request: Request, document: str) -> Answer:
    return 200, db.one("select id, title, correspondent, filename, status from documents where id = %s", document)


@route("GET /documents/*/download")
def download(request: Request, document: str) -> Answer:
    with transaction() as sql:
        row = sql.one("select * from documents where id = %s for share", document)
        content = row["upload"]
        if content is None:
            with suppress(FileNotFoundError):
                content = (MEDIA / row["filename"]).read_bytes().decode()
    if content is None:
        raise Refusal(404, "the file is missing")
    return 200, {"content": content}


def place(document: Row) -> str:
    """Puts the file under the name that its metadata call for, and returns the name to record."""
    target = MEDIA / filename(document)
    if document["upload"] is not None:
        target.write_bytes(document["upload"].encode())
        sync(target)
    elif (source := MEDIA / document["filename"]) != target:
        if not source.exists():
            print(f"{source} has gone", flush=True)
            return str(source.name)
        if FIXED:
            target.unlink(missing_ok=True)
            os.link(source, target)
        else:
            source.rename(target)
    sync(MEDIA)
    return target.name


def file_documents() -> None:
    for row in db("select id from documents where status = 'pending' order by id"):
        with transaction() as sql:
            document = sql.one("select * from documents where id = %s for update", row["id"])
            name = place(document)
            sql("update documents set filename = %s, upload = null where id = %s", name, row["id"])
        if FIXED:
            for path in MEDIA.glob(f"*_{row['id']}.txt"):
                if path.name != name:
                    path.unlink()
            sync(MEDIA)
        db(
            "update documents set status = 'filed' where id = %s and correspondent = %s",
            row["id"],
            document["correspondent"],
        )


MEDIA.mkdir(exist_ok=True)
sync(MEDIA.parent)
repeat(file_documents, pause=0.5)
serve()
