from django.db import models  # type: ignore[import-not-found]


class Order(models.Model):  # type: ignore[misc]
    item = models.TextField()
    coupon = models.TextField(null=True)
