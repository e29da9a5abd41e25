"""Creates the tables, and one project with a webhook."""

import json

import django  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]


def create(model: str, **fields: object) -> object:
    return apps.get_model(model).objects.create(**fields)


django.setup()
call_command("migrate", verbosity=0)
owner = create("auth.User", username="owner", email="owner@example.com")
apps.get_model("accounts.Profile").objects.for_user(owner)
project = create("accounts.Project", owner=owner, badge_key="badge", ping_key="only-for-tests-1234567")
call = {"method": "POST", "url": "http://alerts.example.com/$STATUS/$NAME", "body": "", "headers": {}}
webhook = {f"{key}_{status}": value for status in ("up", "down") for key, value in call.items()}
create("api.Channel", project=project, kind="webhook", value=json.dumps(webhook))
