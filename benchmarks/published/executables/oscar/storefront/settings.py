"""A minimal shop with Oscar 1 or 3."""

import os

import oscar  # type: ignore[import-not-found]
from oscar.defaults import *  # type: ignore[import-not-found]

SECRET_KEY = "only-for-tests"
ALLOWED_HOSTS = ["*"]
STATIC_URL = "/static/"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
LOGGING = {"version": 1, "disable_existing_loggers": False, "handlers": {"stderr": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["stderr"]}}
ROOT_URLCONF = "storefront.urls"
SITE_ID = 1
THUMBNAIL_DUMMY = True
EMAIL_BACKEND = "django.core.mail.backends.dummy.EmailBackend"
OSCAR_ALLOW_ANON_CHECKOUT = True
HAYSTACK_CONNECTIONS = {"default": {"ENGINE": "haystack.backends.simple_backend.SimpleEngine"}}
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres", "ATOMIC_REQUESTS": "ATOMIC_REQUESTS" in os.environ}}
if oscar.VERSION[0] == 1:
    contrib = ["auth", "contenttypes", "sessions", "sites", "messages", "staticfiles", "flatpages"]
    INSTALLED_APPS = [*(f"django.contrib.{it}" for it in contrib), "widget_tweaks", *oscar.get_core_apps()]
    folders = [oscar.OSCAR_MAIN_TEMPLATE_DIR]
else:
    INSTALLED_APPS = [*oscar.INSTALLED_APPS, "sorl.thumbnail"]
    folders = []
MIDDLEWARE_CLASSES = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "oscar.apps.basket.middleware.BasketMiddleware",
]
MIDDLEWARE = None if oscar.VERSION[0] == 1 else MIDDLEWARE_CLASSES
processors = [
    "django.template.context_processors.request",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
    "oscar.apps.checkout.context_processors.checkout",
    "oscar.core.context_processors.metadata",
]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "DIRS": folders, "APP_DIRS": True, "OPTIONS": {"context_processors": processors}}]
