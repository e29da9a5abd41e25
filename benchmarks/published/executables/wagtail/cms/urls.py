from django.urls import include, path  # type: ignore[import-not-found]

urlpatterns = [path("admin/", include("wagtail.admin.urls")), path("", include("wagtail.urls"))]
