"""Prints the stack of the calling thread with whole paths. Like stacks.py, it can import only built-in modules."""

import gc
import posix
import sys

gc.disable()
frame, lines = sys._getframe().f_back, []
while frame:
    lines.append(frame.f_code.co_name + " (" + frame.f_code.co_filename + ":" + str(frame.f_lineno) + ")")
    frame = frame.f_back
posix.write(2, "\n".join(lines).encode(errors="replace"))
