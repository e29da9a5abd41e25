from django.http import JsonResponse  # type: ignore[import-not-found]
from django.urls import path  # type: ignore[import-not-found]

from .models import Order
from .tasks import confirm


def order(request: object) -> JsonResponse:
    order = Order.objects.create()
    # The bug: the task may run before the commit. The usual repair is confirm.delay_on_commit(order.pk).
    confirm.delay(order.pk)
    return JsonResponse({"id": order.pk})


def unconfirmed(request: object) -> JsonResponse:
    return JsonResponse({"ids": list(Order.objects.filter(confirmed=False).values_list("pk", flat=True))})


urlpatterns = [path("order", order), path("unconfirmed", unconfirmed)]
