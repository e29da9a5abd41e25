from django.db import models  # type: ignore[import-not-found]


class Order(models.Model):  # type: ignore[misc]
    confirmed = models.BooleanField(default=False)
