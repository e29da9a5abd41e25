"""Each HTTP request adds a page below the root of a tree, in a transaction."""

from wsgiref.types import StartResponse, WSGIEnvironment

import django  # type: ignore[import-not-found]
from django.conf import settings  # type: ignore[import-not-found]
from django.db import Error, connection, transaction  # type: ignore[import-not-found]

OPTIONS = {"connect_timeout": 2, "tcp_user_timeout": 2000, "keepalives_idle": 1, "keepalives_interval": 1}
DATABASE = {"ENGINE": "django.db.backends.postgresql", "HOST": "db", "NAME": "postgres", "USER": "postgres", "OPTIONS": OPTIONS}
settings.configure(DATABASES={"default": DATABASE}, TIME_ZONE="UTC", USE_I18N=False)
django.setup()

# Models need the settings.
from treebeard.mp_tree import MP_Node  # type: ignore[import-not-found]


class Page(MP_Node):  # type: ignore[misc]
    class Meta:
        app_label = "site"


def app(_environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    try:
        with transaction.atomic():
            Page.objects.get(depth=1).add_child()
        start_response("200 OK", [])
    except Error as error:
        print(repr(error))
        connection.close()
        start_response("503 Unavailable", [])
    return []
