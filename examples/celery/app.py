"""A web server that hands jobs to Celery on Redis. Each job appends its number to a list in a second Redis."""
# mypy: disable-error-code="import"
import time

import redis
from celery import Celery
from flask import Flask

queue = Celery("app", broker="redis://broker:6379/0")
queue.conf.update(
    task_acks_late=True,  # the broker keeps a job until it has finished
    task_reject_on_worker_lost=True,
    task_ignore_result=True,
    broker_connection_max_retries=None,
    broker_transport_options={"visibility_timeout": 5},
)
store = redis.Redis("store", socket_timeout=1, socket_connect_timeout=1)


def work(key: str, number: int) -> None:
    time.sleep(0.005)  # stands for the real work
    store.rpush(key, number)


job = queue.task(work, autoretry_for=(redis.RedisError,), max_retries=None, default_retry_delay=1)


def submit(key: str, number: int) -> str:
    job.delay(key, number)
    return "null"


def finished(key: str) -> list[int]:
    return [int(number) for number in store.lrange(key, 0, -1)]


web = Flask(__name__)
web.add_url_rule("/<key>/<int:number>", view_func=submit, methods=["POST"])
web.add_url_rule("/<key>", view_func=finished)
