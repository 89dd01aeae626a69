"""Checks scenarios with Celery against the broker at the URI in the first argument, and prints the name of each.
The program starts itself again as the worker."""
import subprocess
import sys
import time

from celery import Celery

TIMEOUT = 120
app = Celery("shop", broker=sys.argv[1], backend="rpc://")


@app.task
def divide(a, b):
    return a / b


@app.task(bind=True)
def succeed_at_third_attempt(task):
    if task.request.retries < 2:
        raise task.retry(countdown=0.1)
    return task.request.retries


@app.task
def now():
    return time.time()


def results():
    pending = [divide.delay(2 * number, 2) for number in range(50)]
    assert [result.get(TIMEOUT) for result in pending] == list(range(50))


def failure():
    assert isinstance(divide.delay(1, 0).get(TIMEOUT, propagate=False), ZeroDivisionError)


def retry():
    assert succeed_at_third_attempt.delay().get(TIMEOUT) == 2


def countdown():
    # The worker holds tasks that are not due, and raises its prefetch for each. These are more than its first prefetch.
    for _ in range(20):
        now.apply_async(countdown=3600)
    started = time.time()
    assert now.apply_async(countdown=1).get(TIMEOUT) - started > 0.95


def ping():
    assert app.control.ping(timeout=TIMEOUT, limit=1) == [{"worker@test": {"ok": "pong"}}]


def shutdown():
    app.control.shutdown()
    assert worker.wait(TIMEOUT) == 0


if sys.argv[2:] == ["worker"]:
    app.worker_main(["worker", "--hostname", "worker@test", "--concurrency", "2"])
else:
    with subprocess.Popen([sys.executable, *sys.argv, "worker"], stdout=sys.stderr) as worker:
        try:
            for scenario in results, failure, retry, countdown, ping, shutdown:
                scenario()
                print(scenario.__name__, flush=True)
        finally:
            worker.terminate()
