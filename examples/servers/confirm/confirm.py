"""Runs an experiment that shows a bug without the simulator, after its control.

The script exits with 1 if the bug shows, with 0 if it does not, and with 2 if it could not run or its control failed.
Import this module before the library under test: from then on, an uncaught exception gives 2.
"""

import sys
import tempfile
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn


def run(trial: Callable[[Path, bool], bool]) -> NoReturn:
    """Calls `trial(directory, fault)` without the fault and then with it, each time with an empty directory.

    The trial returns whether the program has kept its promise. It raises an exception if it cannot tell.
    """

    def holds(fault: bool) -> bool:
        print("With the fault:" if fault else "Control:", flush=True)
        with tempfile.TemporaryDirectory() as directory:
            return trial(Path(directory), fault)

    if not holds(fault=False):
        _end(2, "The control has failed.")
    if not holds(fault=True):
        _end(1, "The bug shows.")
    _end(0, "The bug does not show.")


def _end(status: int, verdict: str) -> NoReturn:
    print(verdict)
    sys.exit(status)


def _give_up(_kind: object, error: BaseException, _stack: object) -> None:
    traceback.print_exception(error)
    _end(2, "The script could not run.")


sys.excepthook = _give_up
