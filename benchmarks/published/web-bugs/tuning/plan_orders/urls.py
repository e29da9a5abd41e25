"""What the library leaves to the site: accounts, and the notification of the payment provider."""

import json
from typing import Any

from django import http, shortcuts, urls  # type: ignore[import-not-found]
from django.conf import settings  # type: ignore[import-not-found]
from django.contrib import auth  # type: ignore[import-not-found]
from django.contrib.auth import forms, views  # type: ignore[import-not-found]
from django.db import transaction  # type: ignore[import-not-found]
from django.views.decorators import csrf  # type: ignore[import-not-found]
from plans.models import Order  # type: ignore[import-not-found]


class SignupForm(forms.UserCreationForm):  # type: ignore[misc]
    class Meta(forms.UserCreationForm.Meta):  # type: ignore[misc]
        fields = ("username", "email")


def signup(request: Any) -> Any:
    form = SignupForm(request.POST or None)
    if not form.is_valid():
        return shortcuts.render(request, "form.html", {"form": form}, status=400 if form.is_bound else 200)
    with transaction.atomic():
        user = form.save()
        user.userplan.initialize()
    auth.login(request, user)
    return shortcuts.redirect("current_plan")


def notify(request: Any) -> Any:
    if request.headers.get("X-Provider-Token") != settings.PAYMENT_TOKEN:
        return http.HttpResponseForbidden()
    payment = json.loads(request.body)
    order = shortcuts.get_object_or_404(Order, pk=payment["order"])
    if payment["status"] == "paid":
        order.complete_order()
    return http.JsonResponse({"received": True})


urlpatterns = [
    urls.path("signup/", signup),
    urls.path("login/", views.LoginView.as_view(template_name="form.html")),
    urls.path("payments/notify/", csrf.csrf_exempt(notify)),
    urls.path("plan/", urls.include("plans.urls")),
]
