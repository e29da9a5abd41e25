"""knadh/listmonk#3022: a restart during a campaign leaves subscribers without their mail."""

import time
from contextlib import suppress

from kit import FIXED, Answer, Request, Row, call, db, repeat, route, serve


@route("POST /campaigns")
def create(request: Request) -> Answer:
    return 201, db.create("campaigns", subject=request.json["subject"], body=request.json["body"])


@route("POST /campaigns/*/start")
def start(request: Request, campaign: str) -> Answer:
    db("update campaigns set status = 'running' where id = %s and status = 'draft'", campaign)
    return show(request, campaign)


@route("GET /campaigns/*")
def show(request: Request, campaign: str) -> Answer:
    return 200, db.one("select * from campaigns where id = %s", campaign)


def checkpoint(campaign: Row, subscriber: Row) -> None:
    db("update campaigns set position = greatest(position, %s) where id = %s", subscriber["id"], campaign["id"])


def deliver(campaign: Row, subscriber: Row) -> None:
    mail = {"to": subscriber["email"], "subject": campaign["subject"], "text": campaign["body"]}
    while True:
        with suppress(OSError):
            call("POST", "mail.example.com/messages", mail, key=f"mail-{campaign['id']}-{subscriber['id']}")
            return
        time.sleep(1)


def send_campaigns() -> None:
    for campaign in db("select * from campaigns where status = 'running' order by id"):
        position = campaign["position"]
        while batch := db("select * from subscribers where id > %s order by id limit 10", position):
            if not FIXED:
                checkpoint(campaign, batch[-1])
            for subscriber in batch:
                deliver(campaign, subscriber)
            if FIXED:
                checkpoint(campaign, batch[-1])
            position = batch[-1]["id"]
        db("update campaigns set status = 'finished' where id = %s", campaign["id"])


repeat(send_campaigns)
serve()
