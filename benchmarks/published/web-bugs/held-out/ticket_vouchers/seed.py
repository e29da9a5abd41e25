"""Creates the tables, and an organizer with an API token."""

import django  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]
from django.conf import settings  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]
from django_scopes import scopes_disabled  # type: ignore[import-not-found]

django.setup()
# The tables come straight from the models, as in pretix's own tests. Its migrations take minutes.
settings.MIGRATION_MODULES = {app.label: None for app in apps.get_app_configs()}
call_command("migrate", run_syncdb=True, skip_checks=True, verbosity=0)

with scopes_disabled():
    organizer = apps.get_model("pretixbase", "Organizer").objects.create(name="Town Hall", slug="hall")
    team = organizer.teams.create(
        name="Box office",
        all_events=True,
        all_event_permissions=True,
        all_organizer_permissions=True,
    )
    team.tokens.create(name="Till", token="boxofficetesttoken")
    apps.get_model("pretixbase", "GlobalSettingsObject_SettingsStore").objects.create(
        key="update_check_perform", value="False"
    )
