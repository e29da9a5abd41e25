"""Creates the tables and the editor's account."""

import django  # type: ignore[import-not-found]
from django.contrib.auth import get_user_model  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]

django.setup()
call_command("makemigrations", "cms", verbosity=0)
call_command("migrate", verbosity=0)
get_user_model().objects.create_superuser("editor", password="only-for-tests")
