"""calcom/cal.diy#12922: a repeated request to reschedule turns one booking into two active ones."""

from kit import FIXED, Answer, Refusal, Request, Row, Sql, db, route, serve, transaction


@route("POST /hosts")
def sign_up(request: Request) -> Answer:
    return 201, db.create("hosts", email=request.json["email"])


def lock_calendar(sql: Sql, host: object) -> None:
    sql.one("select id from hosts where id = %s for no key update", host)


def reserve(sql: Sql, **booking: object) -> Row:
    """Adds a booking to a locked calendar, unless its time is taken."""
    row = sql.create("bookings", **booking)
    others = "select id from bookings where host_id = %s and starts = %s and status = 'accepted' and id <> %s"
    if row["status"] == "accepted" and sql(others, row["host_id"], row["starts"], row["id"]):
        raise Refusal(409, "this time is taken")
    return row


@route("POST /hosts/*/bookings")
def book(request: Request, host: str) -> Answer:
    form = request.json
    with transaction() as sql:
        lock_calendar(sql, host)
        return 201, reserve(sql, host_id=host, reference=form["reference"], guest=form["guest"], starts=form["starts"])


@route("POST /bookings/*/reschedule")
def reschedule(request: Request, booking: str) -> Answer:
    starts = request.json["starts"]
    with transaction() as sql:
        lock_calendar(sql, sql.one("select host_id from bookings where id = %s", booking)["host_id"])
        old = sql.one("select * from bookings where id = %s", booking)
        if same := sql("select * from bookings where rescheduled_from = %s and starts = %s", booking, starts):
            return 201, same[0]
        if FIXED and old["status"] != "accepted":
            raise Refusal(409, "this booking has been rescheduled already")
        sql("update bookings set status = 'cancelled' where id = %s", booking)
        return 201, reserve(sql, host_id=old["host_id"], guest=old["guest"], starts=starts, rescheduled_from=booking)


@route("GET /hosts/*/bookings")
def calendar(request: Request, host: str) -> Answer:
    return 200, db("select * from bookings where host_id = %s and status = 'accepted' order by starts", host)


serve()
