"""NangoHQ/nango#2045: concurrent batches exhaust the connection pool, and their records are not saved."""

from kit import FIXED, Answer, Request, Row, Sql, db, route, serve, transaction


@route("POST /sources")
def create(request: Request) -> Answer:
    return 201, db.create("sources", name=request.json["name"])


def summarize(sql: Sql, source: str, records: Row) -> Row:
    known = sql("select key from records where source_id = %s and key = any(%s)", source, list(records))
    return {"added": len(records) - len(known), "updated": len(known)}


@route("POST /sources/*/batches")
def save(request: Request, source: str) -> Answer:
    reference, records = request.json["reference"], request.json["records"]
    with transaction() as sql:
        sql.one("select id from sources where id = %s for no key update", source)
        if saved := sql("select * from batches where source_id = %s and reference = %s", source, reference):
            return 201, saved[0]
        # `db` waits for a second connection while the transaction holds the first.
        summary = summarize(sql if FIXED else db, source, records)
        for key, value in records.items():
            sql(
                "insert into records values %s on conflict (source_id, key) do update set value = excluded.value",
                (source, key, value),
            )
        return 201, sql.create("batches", source_id=source, reference=reference, **summary)


@route("GET /sources/*/records")
def index(request: Request, source: str) -> Answer:
    return 200, {"records": db("select key, value from records where source_id = %s order by key", source)}


serve()
