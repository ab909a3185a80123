"""The story of transactions.test.ts with confluent-kafka."""
import sys
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

bootstrap, name = sys.argv[1:]


def start():
    producer = Producer({'bootstrap.servers': bootstrap, 'transactional.id': name})
    producer.init_transactions(60)
    return producer


def begin(producer, value):
    producer.begin_transaction()
    for partition in range(3):
        producer.produce(name, value, partition=partition)
    producer.flush()


first = start()
begin(first, 'committed')
first.commit_transaction()
begin(first, 'aborted')
first.abort_transaction()
begin(first, 'fenced')
second = start()
try:
    first.commit_transaction()
except KafkaException:
    print('rejected')
begin(second, 'last')
second.commit_transaction()

consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': name, 'auto.offset.reset': 'earliest', 'enable.auto.commit': False})
consumer.subscribe([name])
values = []
while values.count('last') < 3:
    values.append(consumer.poll(60).value().decode())
print('\n'.join(values))
for offset, end in ((1, second.commit_transaction), (2, second.abort_transaction)):
    second.begin_transaction()
    second.send_offsets_to_transaction([TopicPartition(name, 0, offset)], consumer.consumer_group_metadata())
    end()
consumer.close()
