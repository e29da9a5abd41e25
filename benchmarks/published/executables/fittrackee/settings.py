"""The settings for production, with a cheap password hash."""

from fittrackee.config import ProductionConfig  # type: ignore[import-not-found]


class Config(ProductionConfig):  # type: ignore[misc]
    BCRYPT_LOG_ROUNDS = 4
