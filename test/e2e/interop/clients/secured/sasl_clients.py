"""With each config in a JSON list: writes a record and reads it. Prints one line for each config."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, Producer, TopicPartition


def use(config):
    outcomes = []
    producer = Producer({**config, 'error_cb': outcomes.append, 'log_level': 0})
    producer.produce('orders', config['client.id'], callback=lambda error, message: outcomes.append(error or message))
    while not outcomes:
        producer.poll(0.05)
    producer.purge()
    if not hasattr(outcomes[0], 'offset'):
        return str(outcomes[0])
    consumer = Consumer({**config, 'group.id': 'unused', 'enable.auto.commit': False})
    consumer.assign([TopicPartition('orders', 0, outcomes[0].offset())])
    while (message := consumer.poll(30)).error():
        pass
    consumer.close()
    return 'ok' if message.value().decode() == config['client.id'] else 'read %s' % message.value()


with ThreadPoolExecutor(4) as threads:
    print('\n'.join(threads.map(use, json.loads(sys.argv[1]))))
