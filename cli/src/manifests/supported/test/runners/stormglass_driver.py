"""Runs a script or `-m unittest` as Python does, and pauses after its imports."""

from __future__ import annotations

import _ast
import gc
import os
import sys
import time

BEGAN = time.monotonic()


def say(line: str) -> None:
    os.write(1, ("\nstormglass: " + " ".join(line.split()) + "\n").encode(errors="replace"))


def pause() -> None:
    """Ends the warm-up, which lasts up to twice as long as the imports, plus 250 ms."""
    # Otherwise each run would search, and so copy, the objects of all modules.
    gc.freeze()
    say("the imports are done")
    time.sleep(1 + 2 * (time.monotonic() - BEGAN))


def watch_unittest(pauses: bool) -> None:
    """Reports the tests that the first runner of unittest skips."""
    import unittest

    original = unittest.TextTestRunner.run

    def run(runner: unittest.TextTestRunner, suite: unittest.TestSuite) -> unittest.TestResult:
        unittest.TextTestRunner.run = original  # type: ignore[method-assign]
        if pauses:
            pause()
        count = suite.countTestCases()
        result = original(runner, suite)
        skipped = [test for test, _ in result.skipped if type(test).__name__ != "_SubTest"]
        if len(skipped) >= count or result.testsRun == 0:
            say("skipped: unittest has run no test")
        for test, _ in result.skipped:
            say("skipped part: " + test.id())
        return result

    unittest.TextTestRunner.run = run  # type: ignore[assignment]


def run_script(path: str) -> None:
    main = sys.modules["__main__"] = type(sys)("__main__")
    vars(main).update(__file__=path, __builtins__=sys.modules["builtins"])
    with open(path, "rb") as file:
        tree = compile(file.read(), path, "exec", _ast.PyCF_ONLY_AST, dont_inherit=True)
    assert isinstance(tree, _ast.Module)
    whole = compile(tree, path, "exec", dont_inherit=True)
    imports: list[_ast.stmt] = []
    for statement in tree.body:
        if isinstance(statement, (_ast.Import, _ast.ImportFrom)):
            imports.append(statement)
        elif not (isinstance(statement, _ast.Expr) and isinstance(statement.value, _ast.Constant)):
            break
    tree.body = imports
    exec(compile(tree, path, "exec", dont_inherit=True), vars(main))  # noqa: S102
    if "unittest" in sys.modules:
        watch_unittest(pauses=False)
    pause()
    exec(whole, vars(main))  # noqa: S102


if __name__ == "__main__":
    sys.modules["stormglass_driver"] = sys.modules["__main__"]
    del sys.argv[0]
    is_module = sys.argv[0] == "-m"
    if sys.path[0] == os.path.dirname(__file__):
        sys.path[0] = os.getcwd() if is_module else os.path.dirname(os.path.realpath(sys.argv[0]))
    if is_module:
        import runpy

        del sys.argv[0]
        watch_unittest(pauses=True)
        runpy.run_module("unittest", run_name="__main__", alter_sys=True)
    else:
        run_script(os.path.abspath(sys.argv[0]))
