"""Turns functions into a client of a manifest."""

from __future__ import annotations

import json
import os
import sys
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from functools import cache
from keyword import iskeyword
from typing import TYPE_CHECKING, Any

from ._results import NotJson, plain

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

Body = dict[str, Any]

# The requests whose results checkers judge, each with the field of its answer.
RESULTS = {"read": "value", "generate": "id", "txn": "txn", "watch": "events"}

LOOP_LOCK = threading.Lock()


class Failed(Exception):
    """The request has had no effect, and never will. The code 22 says that the data do not allow it.

    With the code 20 of `watch`, `first` is the first position that is not compacted.
    """

    def __init__(self, text: str = "", code: int = 11, first: int | None = None) -> None:
        super().__init__(text)
        self.code = code
        self.first = first


def serve(*functions: Callable[..., object], **named: Callable[..., object]) -> None:
    """Answers each request of the simulator with the function that has the name of its type.

    A function may be async. It gets the fields of the request as keyword arguments, with `from_` for `from`.
    It returns the result, or a dict with the fields of the answer. `watch` yields lists of events.
    After any exception but `Failed`, the request may have taken effect or not.
    """
    by_type = {function.__name__: function for function in functions} | named
    # From here on, all other output goes to standard error.
    output, lock = os.fdopen(os.dup(1), "w"), threading.Lock()
    os.dup2(2, 1)

    def answer(number: int, bodies: Iterator[Body]) -> None:
        for body in bodies:
            with lock:
                print(json.dumps(body | {"in_reply_to": number}), file=output, flush=True)

    for line in sys.stdin:
        fields = json.loads(line)
        kind, number = fields.pop("type"), fields.pop("msg_id")
        if kind not in by_type:
            sys.exit(f"the client has no function for the request `{kind}`; pass one to stormglass.serve")
        bodies = answers(kind, by_type[kind], fields)
        if kind == "watch":
            threading.Thread(name=kind, target=answer, args=(number, bodies), daemon=True).start()
        else:
            answer(number, bodies)


def answers(kind: str, function: Callable[..., object], fields: Body) -> Iterator[Body]:
    arguments = {name + "_" if iskeyword(name) else name: value for name, value in fields.items()}
    try:
        returned = awaited(function(**arguments))
        for result in items(returned) if kind == "watch" else [returned]:
            body = result if isinstance(result, dict) else {RESULTS.get(kind, "value"): result}
            yield plain(body) | {"type": f"{kind}_ok"}
    except Failed as error:
        position = {} if error.first is None else {"first": error.first}
        yield {"type": "error", "code": error.code, "text": str(error), **position}
    except NotJson as error:
        print_once(f"the result of `{kind}` does not fit JSON ({error}); return numbers, strings, lists or dicts")
        if kind in RESULTS:
            # `sys.exit` would end only the thread of a watch.
            os._exit(1)
        yield {"type": f"{kind}_ok"}
    except Exception as error:  # noqa: BLE001
        import traceback

        print_once(traceback.format_exc().rstrip())
        yield {"type": "error", "code": 0, "text": f"{type(error).__name__}: {error}"}


@cache
def print_once(text: str) -> None:
    print(text + "\n", end="", file=sys.stderr, flush=True)


def items(result: object) -> Iterator[object]:
    """The items of a generator, or else the result itself."""
    if isinstance(result, AsyncIterator):
        try:
            while True:
                yield awaited(result.__anext__())
        except StopAsyncIteration:
            return
    yield from result if isinstance(result, Iterator) else [result]


def awaited(result: object) -> object:
    if not isinstance(result, Awaitable):
        return result
    # The import takes longer than the rest of a start.
    import asyncio

    async def wait() -> object:
        return await result

    with LOOP_LOCK:
        loop = event_loop()
    return asyncio.run_coroutine_threadsafe(wait(), loop).result()


@cache
def event_loop() -> AbstractEventLoop:
    """The loop of all async functions. It also runs between requests, as pools of connections expect."""
    import asyncio

    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop
