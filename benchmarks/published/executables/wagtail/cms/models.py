from wagtail.models import Page  # type: ignore[import-not-found]


class Article(Page):  # type: ignore[misc]
    pass
