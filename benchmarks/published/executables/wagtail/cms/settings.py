"""A minimal site with Wagtail."""

SECRET_KEY = "only-for-tests"
ALLOWED_HOSTS = ["*"]
STATIC_URL = "/static/"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
LOGGING = {"version": 1, "disable_existing_loggers": False, "handlers": {"stderr": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["stderr"]}}
ROOT_URLCONF = "cms.urls"
WAGTAIL_SITE_NAME = "News"
WAGTAILADMIN_BASE_URL = "http://web:8000"
WAGTAIL_ENABLE_UPDATE_CHECK = False
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres"}}
INSTALLED_APPS = [
    "cms",
    *(f"wagtail.{it}" for it in ["users", "documents", "images", "search", "admin"]),
    "wagtail",
    "taggit",
    *(f"django.contrib.{it}" for it in ["auth", "contenttypes", "sessions", "messages", "staticfiles", "postgres"]),
]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
]
processors = [
    "django.template.context_processors.request",
    "django.contrib.auth.context_processors.auth",
    "django.contrib.messages.context_processors.messages",
]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True, "OPTIONS": {"context_processors": processors}}]
