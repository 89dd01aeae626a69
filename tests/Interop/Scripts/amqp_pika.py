"""Checks scenarios with pika against the broker at the URI in the first argument, and prints the name of each."""
import datetime
import decimal
import sys
import time
import uuid

import pika


def durable(channel, arguments=None):
    return channel.queue_declare(f"pika-{uuid.uuid4()}", durable=True, arguments=arguments).method.queue


def publish(channel):
    queue = durable(channel)
    headers = {"text": "Köln", "number": -7, "large": 2**40, "flag": True, "none": None, "bytes": b"\xff\x00", "list": [1, "a"],
               "table": {"inner": 1}, "price": decimal.Decimal("1.25"), "at": datetime.datetime(2020, 1, 2)}
    sent = pika.BasicProperties(content_type="text/plain", content_encoding="utf-8", headers=headers, delivery_mode=2, priority=3,
                                correlation_id="c", reply_to="r", expiration="600000", message_id="m", timestamp=1, type="t",
                                user_id="guest", app_id="a")
    channel.confirm_delivery()
    channel.basic_publish("", queue, b"body", sent)
    _, received, body = channel.basic_get(queue, auto_ack=True)
    assert (body, vars(received)) == (b"body", vars(sent)), received


def returned(channel):
    channel.confirm_delivery()
    try:
        channel.basic_publish("amq.topic", "nowhere", b"", mandatory=True)
    except pika.exceptions.UnroutableError:
        return
    raise AssertionError("The message was not returned.")


def request(channel):
    queue, answers = durable(channel), []
    channel.basic_consume(queue, lambda _, __, asked, body: channel.basic_publish("", asked.reply_to, body.upper()), auto_ack=True)
    channel.basic_consume("amq.rabbitmq.reply-to", lambda *delivery: answers.append(delivery[3]), auto_ack=True)
    channel.basic_publish("", queue, b"shout", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    while not answers:
        channel.connection.process_data_events(time_limit=None)
    assert answers == [b"SHOUT"], answers


def retry_and_error_queue(channel):
    errors = durable(channel)
    queue = durable(channel, {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": errors})
    channel.basic_publish("", queue, b"poison")
    for is_retry, (delivery, _, _) in zip([False, True], channel.consume(queue)):
        assert delivery.redelivered == is_retry
        channel.basic_nack(delivery.delivery_tag, requeue=not is_retry)
    channel.cancel()
    _, dead, body = next(channel.consume(errors, auto_ack=True))
    assert (body, dead.headers["x-death"][0]["reason"]) == (b"poison", "rejected"), dead


def delay(channel):
    due = durable(channel)
    waiting = durable(channel, {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": due})
    started = time.monotonic()
    channel.basic_publish("", waiting, b"later", pika.BasicProperties(expiration="500"))
    assert next(channel.consume(due, auto_ack=True))[2] == b"later"
    assert time.monotonic() - started > 0.45


for scenario in publish, returned, request, retry_and_error_queue, delay:
    with pika.BlockingConnection(pika.URLParameters(sys.argv[1])) as connection:
        scenario(connection.channel())
    print(scenario.__name__, flush=True)
