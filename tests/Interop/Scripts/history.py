"""Clients of the chaos test with confluent-kafka. They print each event with its time on the machine's monotonic clock."""
import argparse
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from arguments import decoded, emit

REQUEST_SECONDS = 10


def until_stdin_closes():
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    return ended


def produce(args):
    """Sends numbered records to all partitions in turn until stdin closes; then waits for all acknowledgements."""
    ended, fatal = until_stdin_closes(), []

    def on_error(error):
        emit(event="error", value=str(error))
        if error.fatal():
            fatal.append(error)
            ended.set()

    # The socket timeout is shorter than the pause of a broker, so that requests to a paused broker time out and go to the next leader.
    producer = Producer({
        "bootstrap.servers": args.bootstrap, "enable.idempotence": True, "acks": "all", "linger.ms": 5,
        "message.timeout.ms": 180000, "socket.timeout.ms": 10000, "topic.metadata.refresh.interval.ms": 10000,
        "reconnect.backoff.max.ms": 500, "retry.backoff.ms": 50, "error_cb": on_error,
    })

    def delivered(sent_at):
        def report(error, message):
            common = {"value": decoded(message.value()), "partition": message.partition(), "sentAt": sent_at, "at": time.monotonic_ns()}
            if error is not None:
                emit(event="refused", error=str(error), **common)
            else:
                emit(event="acked", offset=-1 if message.offset() is None else message.offset(), **common)
        return report

    number = 0
    while not ended.wait(1 / args.rate):
        partition = number % args.partitions
        key, value = f"{args.name}-{number % (2 * args.partitions)}", f"{args.name}:{number}"
        now = time.monotonic_ns()
        emit(event="sent", key=key, value=value, at=now)
        try:
            producer.poll(0)
            producer.produce(args.topic, key=key, value=value, partition=partition, on_delivery=delivered(now))
        except BufferError:
            # The record is not sent. It may be missing, as it was not acknowledged.
            producer.poll(0.1)
        except KafkaException as e:
            # A fatal error of the producer. Records that were acknowledged before must still be in the log.
            fatal.append(e)
            break
        number += 1
    left = producer.flush(180)
    emit(event="end", left=left)
    if fatal:
        sys.exit(f"fatal: {fatal[0]}")


def member(args):
    """A member of a group. Commits every 0.3 s, and requests the committed offsets after each rebalance."""
    ended = until_stdin_closes()
    source = Consumer({
        "bootstrap.servers": args.bootstrap, "group.id": args.group, "auto.offset.reset": "earliest",
        "enable.auto.commit": False, "session.timeout.ms": 6000, "heartbeat.interval.ms": 500,
        "socket.timeout.ms": 10000, "reconnect.backoff.max.ms": 500,
    })

    def emit_offsets(kind, started, partitions):
        for p in partitions:
            if p.error is None and p.offset >= 0:
                emit(event=kind, partition=p.partition, offset=p.offset, started=started, at=time.monotonic_ns())

    positions = {}

    def assigned(_, partitions):
        # Another member may have read and committed further, so this one must not commit its old positions.
        positions.clear()
        started = time.monotonic_ns()
        try:
            emit_offsets("fetched", started, source.committed(partitions, timeout=REQUEST_SECONDS))
        except KafkaException as e:
            emit(event="error", value=f"committed: {e}")

    source.subscribe([args.topic], on_assign=assigned)
    committed_at = time.monotonic()
    while not ended.is_set():
        message = source.poll(0.1)
        if message is not None and message.error():
            emit(event="error", value=str(message.error()))
        elif message is not None:
            emit(event="record", partition=message.partition(), offset=message.offset(), value=decoded(message.value()),
                at=time.monotonic_ns())
            positions[message.partition()] = message.offset() + 1
        if positions and time.monotonic() - committed_at > 0.3:
            owned = {p.partition for p in source.assignment()}
            offsets = [TopicPartition(args.topic, p, o) for p, o in positions.items() if p in owned]
            positions.clear()
            committed_at, started = time.monotonic(), time.monotonic_ns()
            try:
                if offsets:
                    emit_offsets("committed", started, source.commit(offsets=offsets, asynchronous=False))
            except KafkaException as e:
                emit(event="error", value=f"commit: {e}")
    source.close()
    emit(event="end", left=0)


def create(args):
    admin = AdminClient({"bootstrap.servers": args.bootstrap})
    topic = NewTopic(args.topic, args.partitions, 3, config={"min.insync.replicas": "2"})
    for future in admin.create_topics([topic], operation_timeout=30).values():
        future.result(120)
    emit(created=args.topic)


if __name__ == "__main__":
    verbs = {"produce": produce, "member": member, "create": create}
    parser = argparse.ArgumentParser()
    parser.add_argument("verb", choices=verbs)
    parser.add_argument("--bootstrap", required=True)
    parser.add_argument("--topic")
    parser.add_argument("--name")
    parser.add_argument("--group")
    parser.add_argument("--rate", type=float, default=50)
    parser.add_argument("--partitions", type=int, default=1)
    arguments = parser.parse_args()
    verbs[arguments.verb](arguments)
