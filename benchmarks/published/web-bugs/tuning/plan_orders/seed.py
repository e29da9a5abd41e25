"""Creates the tables, a free plan and a paid one."""

import django  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]

django.setup()
call_command("migrate", verbosity=0)
plans = apps.get_model("plans", "Plan").objects
plans.create(name="Free", default=True, available=True)
apps.get_model("plans", "PlanPricing").objects.create(
    plan=plans.create(name="Premium", available=True),
    pricing=apps.get_model("plans", "Pricing").objects.create(name="Month", period=30),
    price=20,
)
