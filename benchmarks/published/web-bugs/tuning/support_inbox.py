"""archestra-ai/archestra#5580: an incoming mail is never answered if the agent fails once."""

from kit import FIXED, Answer, Request, Row, call, db, repeat, route, serve


@route("POST /inboxes")
def create(request: Request) -> Answer:
    return 201, db.create("inboxes", address=request.json["address"], prompt=request.json["prompt"])


def answer(email: Row) -> None:
    inbox = db.one("select * from inboxes where id = %s", email["inbox_id"])
    question = {"prompt": inbox["prompt"], "input": email["body"]}
    text = call("POST", "agent.example.com/runs", question, key=f"run-{email['id']}")["text"]
    mail = {"from": inbox["address"], "to": email["sender"], "text": text}
    call("POST", "mail.example.com/messages", mail, key=f"reply-{email['id']}")
    db.create("replies", email_id=email["id"], body=text)


@route("POST /inboxes/*/incoming")
def receive(request: Request, inbox: str) -> Answer:
    # The row keeps other servers from processing the same mail.
    claimed = db(
        "insert into processed_emails (inbox_id, message_id, sender, body) values %s on conflict do nothing returning *",
        (inbox, request.json["message_id"], request.json["from"], request.json["text"]),
    )
    for email in claimed:
        try:
            answer(email)
        except OSError as error:
            print(f"cannot answer {email['message_id']}: {error!r}", flush=True)
    return 200, {"message_id": request.json["message_id"]}


@route("GET /inboxes/*/replies/*")
def show(request: Request, inbox: str, message: str) -> Answer:
    return 200, db.one(
        "select message_id, sender, replies.body from replies join processed_emails on id = email_id"
        " where inbox_id = %s and message_id = %s",
        inbox,
        message,
    )


def answer_remaining() -> None:
    for email in db("select * from processed_emails where id not in (select email_id from replies) order by id"):
        answer(email)


if FIXED:
    repeat(answer_remaining)
serve()
