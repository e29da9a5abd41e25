"""Converts the results of a client's functions to the types of JSON."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sized
from enum import Enum
from typing import Any


class NotJson(Exception):
    """JSON has no value with the same meaning."""


def plain(value: object) -> Any:
    if isinstance(value, Enum):
        return plain(value.value)
    if value is None or isinstance(value, (str, int)) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value).decode(errors="backslashreplace")
    if isinstance(value, Mapping):
        return {str(plain(key)): plain(item) for key, item in value.items()}
    if isinstance(value, (Sized, Iterator)) and isinstance(value, Iterable):
        return [plain(item) for item in value]
    # Such as a UUID, a date, or the handle of a job.
    if type(value).__str__ is not object.__str__ and not hasattr(value, "__float__"):
        return str(value)
    return rare(value)


def rare(value: Any) -> object:
    # These imports would slow down each start.
    from dataclasses import fields, is_dataclass
    from decimal import Decimal
    from numbers import Real

    if is_dataclass(value):
        return {field.name: plain(getattr(value, field.name)) for field in fields(value)}
    if isinstance(value, (Decimal, Real)) and math.isfinite(value):
        if value == math.floor(value):
            return math.floor(value)
        if value in (float(value), Decimal(str(float(value)))):
            return float(value)
    raise NotJson(str(value) if isinstance(value, (Decimal, Real)) else type(value).__name__)
