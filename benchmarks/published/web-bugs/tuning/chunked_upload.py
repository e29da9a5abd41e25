"""appwrite/appwrite#8402: a retried chunk counts twice, so the upload never yields a usable file."""

from kit import FIXED, Answer, Refusal, Request, db, route, serve, transaction


@route("POST /files")
def create(request: Request) -> Answer:
    return 201, db.create("files", name=request.json["name"], total=request.json["chunks"])


@route("PUT /files/*/chunks/*")
def upload(request: Request, file: str, number: str) -> Answer:
    with transaction() as sql:
        row = sql.one("select * from files where id = %s for update", file)
        if not 1 <= int(number) <= row["total"]:
            raise Refusal(400, "the chunk number is out of range")
        sql.create("chunks", file_id=file, number=number, data=request.json["data"])
        if row["content"] is None:
            chunks = sql("select data from chunks where file_id = %s order by number", file)
            uploaded = len(chunks) if FIXED else row["uploaded"] + 1
            complete = uploaded == row["total"] == len(chunks)
            content = "".join(chunk["data"] for chunk in chunks) if complete else None
            sql("update files set uploaded = %s, content = %s where id = %s", uploaded, content, file)
        return 200, sql.one("select id, uploaded, total from files where id = %s", file)


@route("GET /files/*")
def download(request: Request, file: str) -> Answer:
    row = db.one("select name, content from files where id = %s", file)
    if row["content"] is None:
        raise Refusal(409, "the upload is incomplete")
    return 200, row


serve()
