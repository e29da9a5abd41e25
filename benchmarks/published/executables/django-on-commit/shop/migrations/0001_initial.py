from django.db import migrations, models  # type: ignore[import-not-found]


class Migration(migrations.Migration):  # type: ignore[misc]
    operations = (migrations.CreateModel("Order", [("id", models.BigAutoField(primary_key=True)), ("confirmed", models.BooleanField(default=False))]),)
