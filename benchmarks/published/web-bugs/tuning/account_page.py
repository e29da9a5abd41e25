"""logto-io/js#1124: a signed-in user appears signed out, or gets the session of another user."""

from kit import FIXED, Answer, Refusal, Request, db, digest, route, serve


class Storage:
    """The session of one request."""

    def __init__(self, token: str) -> None:
        self.token = token
        self.user: int | None = None

    def load(self) -> None:
        for session in db("select user_id from sessions where token = %s", self.token):
            self.user = session["user_id"]


class Authenticator:
    storage: Storage

    def user(self, request: Request) -> int:
        self.storage = storage = Storage(request.token)
        storage.load()
        user = (storage if FIXED else self.storage).user
        if user is None:
            raise Refusal(401, "sign in first")
        return user


authenticator = Authenticator()


@route("POST /users")
def register(request: Request) -> Answer:
    email = request.json["email"]
    return 201, {"id": db.create("users", email=email, hash=digest(request.json["password"], email))["id"]}


@route("POST /sessions")
def sign_in(request: Request) -> Answer:
    email = request.json["email"]
    hashed = digest(request.json["password"], email)
    user = db.one("select id from users where email = %s and hash = %s", email, hashed, missing=401)
    return 201, db.create("sessions", user_id=user["id"], device=request.json["device"])


@route("GET /account")
def show(request: Request) -> Answer:
    return 200, db.one("select id, email from users where id = %s", authenticator.user(request))


serve()
