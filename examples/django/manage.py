"""Runs a command of Django, such as `migrate`."""

import os

from django.core.management import execute_from_command_line  # type: ignore[import-not-found]

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "bookshop.settings")
execute_from_command_line()
