import oscar  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]

if oscar.VERSION[0] == 1:
    from oscar.app import application  # type: ignore[import-not-found]
else:
    application = apps.get_app_config("oscar")

urlpatterns = application.urls[0]
