from django.urls import include, path  # type: ignore[import-not-found]

urlpatterns = [path("auth/", include("djoser.urls.authtoken"))]
