"""The application of six-tests.test.ts with confluent-kafka."""
import sys
import threading

from confluent_kafka import Consumer, Producer

settings = {'bootstrap.servers': sys.argv[1], 'client.id': 'app'}
leaving = threading.Event()


def say(line: str) -> None:
    sys.stdout.write(line + '\n')
    sys.stdout.flush()


def send(topic: str, value: str, kind: str) -> None:
    producer = Producer({**settings, 'enable.idempotence': kind == 'idempotent', 'linger.ms': 0})
    producer.produce(topic, value, on_delivery=lambda error, _: say('failed' if error else 'sent'))
    producer.flush()


def consume(group: str, topic: str) -> None:
    consumer = Consumer({**settings, 'group.id': group, 'auto.offset.reset': 'earliest', 'fetch.wait.max.ms': 50,
                         'auto.commit.interval.ms': 50, 'heartbeat.interval.ms': 100, 'session.timeout.ms': 300_000})
    consumer.subscribe([topic], on_assign=lambda *_: say('assigned'))
    while not leaving.is_set():
        message = consumer.poll(0.05)
        if message is not None and message.error() is None:
            say('record ' + message.value().decode())
    consumer.close()
    leaving.clear()
    say('left')


for line in sys.stdin:
    verb, *words = line.split()
    if verb == 'send':
        send(*words)
    elif verb == 'join':
        threading.Thread(target=consume, args=words, daemon=True).start()
    else:
        leaving.set()
