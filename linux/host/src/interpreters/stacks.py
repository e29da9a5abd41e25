"""Prints the stack of the calling thread, and those of the tasks of its event loop.

This runs in a copy of the tested process, which can open no file. So it imports only built-in modules.
"""

import gc
import posix
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType


def describe(frames: "list[FrameType]") -> "list[str]":
    """Names the frames. Of the innermost ones in a library, those in the middle are left out."""
    library = str(sys.modules["os"].__file__).rpartition("/")[0]
    files = [frame.f_code.co_filename for frame in frames]
    own = [not file.startswith((library, "<frozen")) and "-packages/" not in file for file in files]
    names = [
        f"{frame.f_code.co_name} ({'/'.join(files[nth].split('/')[-2:])}:{frame.f_lineno})"
        for nth, frame in enumerate(frames)
    ]
    first_own = own.index(True) if True in own else 0
    return [*names[:2], "…", *names[first_own - 1 :]] if first_own > 4 else names


def callers(frame: "FrameType | None") -> "list[FrameType]":
    frames = []
    while frame := frame and frame.f_back:
        frames.append(frame)
    return frames


def awaited(coroutine: object) -> "list[FrameType]":
    frames = []
    while frame := getattr(coroutine, "cr_frame", None):
        frames.append(frame)
        coroutine = getattr(coroutine, "cr_await", None)
    return frames[::-1]


def tasks() -> "list[str]":
    asyncio = sys.modules.get("asyncio")
    if not asyncio or not (loop := asyncio._get_running_loop()):
        return []
    # The latest tasks come first: they serve requests, and the earliest ones wait for ever by design.
    latest = sorted(asyncio.all_tasks(loop), key=lambda task: (len(task.get_name()), task.get_name()), reverse=True)
    return [line for task in latest for line in ("\t" + task.get_name(), *describe(awaited(task.get_coro())))]


gc.disable()
posix.write(2, "\n".join(describe(callers(sys._getframe())) + tasks()).encode(errors="replace"))
