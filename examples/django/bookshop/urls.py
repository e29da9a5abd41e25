from django.http import HttpRequest, JsonResponse  # type: ignore[import-not-found]
from django.urls import path  # type: ignore[import-not-found]

from .models import Order


def orders(request: HttpRequest) -> JsonResponse:
    if request.method == "POST":
        order = Order.objects.create(item=request.POST["item"])
        return JsonResponse({"id": order.pk}, status=201)
    latest = Order.objects.order_by("-pk")[:10]
    return JsonResponse({"orders": [{"id": order.pk, "item": order.item} for order in latest]})


urlpatterns = [path("orders", orders)]
