"""Connections to PostgreSQL that notice a silent server."""

from typing import Any

import psycopg  # type: ignore[import-not-found]

OPTIONS = "user=postgres connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1 keepalives_count=2"


def connect(host: str) -> Any:
    return psycopg.connect(f"host={host} {OPTIONS}", autocommit=True)
