"""A Kafka client program on confluent-kafka (librdkafka)."""
import sys
import threading

from confluent_kafka import OFFSET_STORED, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from arguments import decoded, encoded, parse, records, emit


def login(args):
    return {} if not args.user else {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": args.user, "sasl.password": args.password}


def produce(args):
    failures = []

    def delivered(error, message):
        if error is not None:
            failures.append(str(error))
        else:
            emit(partition=message.partition(), offset=message.offset())

    producer = Producer({
        "bootstrap.servers": args.bootstrap,
        **login(args),
        "compression.type": args.codec,
        "enable.idempotence": args.idempotent,
        "acks": "all",
        "linger.ms": 5,
    })
    for record in records():
        partition = record.get("partition")
        producer.produce(
            args.topic, value=encoded(record["value"]), key=encoded(record.get("key")),
            partition=-1 if partition is None else partition,
            headers=[(name, encoded(value)) for name, value in (record.get("headers") or {}).items()],
            on_delivery=delivered)
        producer.poll(0)
    left = producer.flush(150)
    if left > 0:
        sys.exit("%d records have no answer" % left)
    if failures:
        sys.exit("not delivered: " + failures[0])


def show(message, **more):
    emit(topic=message.topic(), partition=message.partition(), offset=message.offset(),
        key=decoded(message.key()), value=decoded(message.value()), timestamp=message.timestamp()[1],
        headers={name: decoded(value) for name, value in (message.headers() or [])}, **more)


def consumer(args, **settings):
    return Consumer({
        "bootstrap.servers": args.bootstrap,
        **login(args),
        "group.id": args.group or "confluent-" + args.topic,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "session.timeout.ms": 45000,
        "heartbeat.interval.ms": 500,
        **settings,
    })


def consume(args):
    source = consumer(args)
    source.subscribe([args.topic])
    left = args.count
    while left > 0:
        message = source.poll(120)
        if message is None:
            sys.exit("no record for 120 s")
        if message.error():
            if message.error().code() == KafkaError._PARTITION_EOF:
                continue
            raise KafkaException(message.error())
        show(message)
        left -= 1
    source.commit(asynchronous=False)
    source.close()


def member(args):
    source = consumer(args, **({"partition.assignment.strategy": args.assignor} if args.assignor else {}))
    owned = set()  # With the cooperative assignor, each call has only the changes.

    def assigned(_, partitions):
        owned.update(p.partition for p in partitions)
        emit(event="assigned", partitions=sorted(owned))

    def revoked(_, partitions):
        owned.difference_update(p.partition for p in partitions)
        emit(event="assigned", partitions=sorted(owned))

    source.subscribe([args.topic], on_assign=assigned, on_revoke=revoked, on_lost=revoked)
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    while not ended.is_set():
        message = source.poll(0.2)
        if message is None:
            continue
        if message.error():
            print(message.error(), file=sys.stderr)
            continue
        show(message, event="record")
        try:
            source.commit(message, asynchronous=False)
        except KafkaException as e:  # The partition's next owner reads the record again.
            print(e, file=sys.stderr)
    source.close()
    emit(event="left")


def transform(args):
    def pause(step):
        if args.pause == step:
            emit(event="paused")
            sys.stdin.readline()
            args.pause = None

    producer = Producer({"bootstrap.servers": args.bootstrap, "transactional.id": args.id, "reconnect.backoff.max.ms": 500})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(args.topic, value="aborted")
    producer.flush(60)
    producer.abort_transaction(60)
    source = consumer(args, **{"isolation.level": "read_committed"})
    source.assign([TopicPartition(args.source, 0, OFFSET_STORED)])
    value = None
    while value != str(args.count - 1):
        messages = source.consume(5, 60)
        if not messages:
            sys.exit("no record for 60 s")
        producer.begin_transaction()
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            value = decoded(message.value())
            producer.produce(args.topic, value=message.value())
        producer.flush(60)
        pause("sent")
        producer.send_offsets_to_transaction(
            [TopicPartition(args.source, 0, messages[-1].offset() + 1)], source.consumer_group_metadata(), 60)
        pause("offsets")
        producer.commit_transaction(60)
        pause("committed")
    source.close()


def create(args):
    admin = AdminClient({"bootstrap.servers": args.bootstrap, **login(args)})
    for future in admin.create_topics([NewTopic(args.topic, args.partitions, 1)]).values():
        future.result(120)
    emit(created=args.topic)


if __name__ == "__main__":
    arguments = parse()
    {"produce": produce, "consume": consume, "member": member, "create": create, "transform": transform}[arguments.verb](arguments)
