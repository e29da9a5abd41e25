"""Creates the tables and one product."""

import django  # type: ignore[import-not-found]
from django.apps import apps  # type: ignore[import-not-found]
from django.core.management import call_command  # type: ignore[import-not-found]


def create(model: str, **fields: object) -> object:
    return apps.get_model(model).objects.create(**fields)


django.setup()
call_command("migrate", verbosity=0)
books = create("catalogue.ProductClass", name="Books", requires_shipping=False)
book = create("catalogue.Product", title="Atlas", product_class=books)
price = {"price_excl_tax" if django.VERSION[0] == 1 else "price": 12}
create("partner.StockRecord", product=book, partner=create("partner.Partner", name="Depot"), partner_sku="atlas", num_in_stock=10000, num_allocated=0, **price)
