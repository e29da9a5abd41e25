"""ushahidi/platform#1843: an import that fails halfway keeps its posts, so the next attempt duplicates them."""

import csv

from kit import FIXED, Answer, Request, db, route, serve, transaction


@route("POST /surveys")
def create(request: Request) -> Answer:
    return 201, db.create("surveys", name=request.json["name"])


@route("POST /surveys/*/uploads")
def upload(request: Request, survey: str) -> Answer:
    return 201, db.create("uploads", survey_id=survey, filename=request.json["filename"], content=request.json["content"])


@route("POST /uploads/*/import")
def run(request: Request, upload: str) -> Answer:
    with transaction() as sql:
        file = sql.one("select * from uploads where id = %s for update", upload)
        if file["status"] != "imported":
            for row in csv.DictReader(file["content"].splitlines()):
                post = (file["survey_id"], row[request.json["title"]], row[request.json["location"]])
                sql("insert into posts (survey_id, title, location) values %s", post)
                if not FIXED:
                    sql.commit()
            sql("update uploads set status = 'imported' where id = %s", upload)
    return 200, {"id": file["id"], "status": "imported"}


@route("GET /surveys/*/posts")
def posts(request: Request, survey: str) -> Answer:
    rows = db("select id, title, location from posts where survey_id = %s order by id", survey)
    return 200, {"count": len(rows), "results": rows}


serve()
