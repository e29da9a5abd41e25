"""A job that runs every second, from APScheduler's job store in PostgreSQL."""
import time

from apscheduler.jobstores.sqlalchemy import SQLAlchemyJobStore  # type: ignore[import-not-found]
from apscheduler.schedulers.background import BackgroundScheduler  # type: ignore[import-not-found]
from sqlalchemy import create_engine, text  # type: ignore[import-not-found]

engine = create_engine("postgresql+psycopg://postgres@db/postgres", pool_pre_ping=True)


def tick() -> None:
    with engine.begin() as connection:
        connection.execute(text("insert into ticks default values"))


scheduler = BackgroundScheduler(jobstores={"default": SQLAlchemyJobStore(engine=engine)})
scheduler.add_job(tick, "interval", seconds=1, id="tick", replace_existing=True)
scheduler.start()
print("scheduler has started")
time.sleep(1e6)  # stands for the web server
