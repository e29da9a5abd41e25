"""`gateway` forwards each HTTP request to `backend`, through a pool of two connections."""

from wsgiref.types import StartResponse, WSGIEnvironment

import httpcore  # type: ignore[import-not-found]

TIMEOUTS = {"connect": 2, "read": 2, "write": 2, "pool": 1}
pool = httpcore.ConnectionPool(max_connections=2)


def backend(_environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    start_response("200 OK", [("Content-Length", "2")])
    return [b"42"]


def gateway(_environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    try:
        quote = pool.request("POST", "http://backend:8000/", extensions={"timeout": TIMEOUTS})
    except (httpcore.TimeoutException, httpcore.NetworkError, httpcore.ProtocolError) as error:
        start_response("503 Unavailable", [])
        return [repr(error).encode()]
    start_response("200 OK", [])
    return [quote.content]
