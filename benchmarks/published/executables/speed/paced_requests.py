"""Makes 30 requests before the crash, and 30 after it. Exits, which fails the run, unless most of them succeed in time.

The arguments are the name of a function below, or a request and the command of a client.
"""

import importlib
import signal
import subprocess
import sys
import time
import traceback
from functools import cache


@cache
def client() -> subprocess.Popen[str]:
    return subprocess.Popen(sys.argv[2:], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def ask_client(number: int) -> None:
    requests, answers = client().stdin, client().stdout
    assert requests and answers
    print('{"msg_id": #, %s}'.replace("%s", sys.argv[1]).replace("#", str(number)), file=requests, flush=True)
    answer = answers.readline()
    assert '_ok"' in answer, answer


def consul(number: int) -> None:
    connection = importlib.import_module("http.client").HTTPConnection(f"server-{number % 3}", 8500, timeout=1)
    connection.request("PUT", f"/v1/kv/{number}", "value")
    assert connection.getresponse().status == 200


def mysql(number: int) -> None:
    with importlib.import_module("pymysql").connect(host="server-0", user="user", autocommit=True) as connection:
        connection.query(f"insert into test.numbers values ({number})")


def rabbitmq(number: int) -> None:
    pika = importlib.import_module("pika")
    with pika.BlockingConnection(pika.ConnectionParameters("server-0")) as connection:
        channel = connection.channel()
        channel.queue_declare("numbers", durable=True)
        channel.confirm_delivery()
        channel.basic_publish("", "numbers", str(number), pika.BasicProperties(delivery_mode=2))


def zookeeper(number: int) -> None:
    session = importlib.import_module("kazoo.client").KazooClient(f"server-{number % 3}")
    session.start(timeout=1)
    session.create(f"/{number}")
    session.stop()


signal.alarm(29)
ask = {it.__name__: it for it in [consul, mysql, rabbitmq, zookeeper]}.get(sys.argv[1], ask_client)
start, failures = time.monotonic(), 0
for nth in range(60):
    time.sleep(max(0, start + 8 + nth / 10 + (10 if nth >= 30 else 0) - time.monotonic()))
    try:
        ask(nth)
    except (OSError, AssertionError):
        traceback.print_exc(limit=0)
        failures += 1
assert failures <= 10, f"{failures} requests have failed"
signal.alarm(0)
signal.pause()
