"""glowfic-constellation/glowfic#1283: a killed job keeps its lock, so a page is never rendered again."""

import secrets

from kit import FIXED, Answer, Request, db, redis, repeat, route, serve

RELEASE = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])"


@route("POST /posts")
def create(request: Request) -> Answer:
    return 201, db.create("posts", title=request.json["title"])


@route("POST /posts/*/replies")
def reply(request: Request, post: str) -> Answer:
    return 201, db.create("replies", post_id=post, reference=request.json["reference"], body=request.json["body"])


@route("GET /posts/*/flat")
def show(request: Request, post: str) -> Answer:
    return 200, db.one("select id, title, flat from posts where id = %s", post)


def render(post: int) -> None:
    replies = db("select body from replies where post_id = %s order by id", post)
    flat, count = "\n".join(row["body"] for row in replies), len(replies)
    db("update posts set flat = %s, rendered = %s where id = %s and rendered < %s", flat, count, post, count)


def render_changed_posts() -> None:
    for post in db("select id from posts where rendered < (select count(*) from replies where post_id = posts.id)"):
        lock, owner = f"render:{post['id']}", secrets.token_hex(8)
        expiry = ["EX", "3"] if FIXED else []
        if redis("SET", lock, owner, "NX", *expiry):
            try:
                render(post["id"])
            finally:
                redis("EVAL", RELEASE, 1, lock, owner)


repeat(render_changed_posts)
serve()
