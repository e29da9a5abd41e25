from celery import shared_task  # type: ignore[import-not-found]
from django.db import DatabaseError  # type: ignore[import-not-found]

from .models import Order


@shared_task(autoretry_for=(DatabaseError,), max_retries=None, default_retry_delay=1)  # type: ignore[untyped-decorator]
def confirm(key: int) -> None:
    order = Order.objects.get(pk=key)
    order.confirmed = True
    order.save()
