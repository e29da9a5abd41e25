"""Invites people to a team by mail."""

import json
from typing import Any

from django.db import IntegrityError  # type: ignore[import-not-found]
from django.http import HttpResponseNotAllowed, JsonResponse  # type: ignore[import-not-found]
from django.shortcuts import get_object_or_404  # type: ignore[import-not-found]
from django.urls import path  # type: ignore[import-not-found]
from post_office import mail  # type: ignore[import-not-found]
from post_office.models import Email  # type: ignore[import-not-found]


def describe(email: Any) -> dict[str, object]:
    return {"id": email.id, "to": email.to, "subject": email.subject, "status": email.get_status_display()}


def invite(request: Any) -> Any:
    if request.method != "POST":
        return HttpResponseNotAllowed(["POST"])
    form = json.loads(request.body)
    subject = f"Join {form['team']}"
    try:
        email = mail.send([form["email"]], subject=subject, message=form["message"])
    except IntegrityError:  # This person already has an invitation to this team.
        email = Email.objects.get(to=form["email"], subject=subject)
    return JsonResponse(describe(email), status=202)


def show(request: Any, number: int) -> Any:
    return JsonResponse(describe(get_object_or_404(Email, id=number)))


urlpatterns = [path("invitations", invite), path("invitations/<int:number>", show)]
