/** Goal: confluent-kafka for Python works unchanged: admin calls, produce with delivery reports, a consumer group. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { GroupOverview } from '../../../../src/admin/inspect/overview/groups.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { BackgroundProcess, isMissing, repository, run, type ServedBroker, serve } from '../../../support/processes.ts';

/** The Python that .ci/run installs; OTTLA_PYTHON may name another one that has confluent-kafka. */
const virtualEnvironment = join(repository, 'node_modules/.cache/ottla-python/bin/python');
const python = process.env['OTTLA_PYTHON'] ?? virtualEnvironment;

const SCRIPT = `
import sys
from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap = sys.argv[1]
admin = AdminClient({'bootstrap.servers': bootstrap})
for future in admin.create_topics([NewTopic('python', num_partitions=2, replication_factor=1)]).values():
    future.result(10)

failures = []
producer = Producer({'bootstrap.servers': bootstrap, 'enable.idempotence': True, 'compression.type': 'lz4'})
for i in range(1000):
    producer.produce('python', key=str(i), value='value %d' % i, callback=lambda error, message: error and failures.append(error))
producer.flush(20)
assert not failures, failures

consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': 'pythons', 'auto.offset.reset': 'earliest'})
consumer.subscribe(['python'])
seen = set()
while len(seen) < 1000:
    message = consumer.poll(15)
    assert message is not None, 'timed out with %d records' % len(seen)
    assert message.error() is None, message.error()
    seen.add(message.value().decode())
consumer.commit(asynchronous=False)
committed = sum(p.offset for p in consumer.committed(consumer.assignment(), 10))
consumer.close()
groups = [g.group_id for g in admin.list_consumer_groups().result(10).valid]
print('read %d committed %d groups %s' % (len(seen), committed, groups))
`;

/** A member that never commits. */
const MEMBER_SCRIPT = `
import sys
from confluent_kafka import Consumer

bootstrap, group, *topics = sys.argv[1:]
consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': group, 'auto.offset.reset': 'earliest', 'enable.auto.commit': False})
consumer.subscribe(topics)
while True:
    consumer.poll(0.1)
`;

/** KIP-848 members: by pattern and static. A group also changes to the new protocol and back while it has members. */
const CONSUMER_PROTOCOL_SCRIPT = `
import sys, time
from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap = sys.argv[1]
admin = AdminClient({'bootstrap.servers': bootstrap})
for future in admin.create_topics([NewTopic(t, num_partitions=2, replication_factor=1) for t in ('new-a', 'new-b')]).values():
    future.result(10)
producer = Producer({'bootstrap.servers': bootstrap})
for i in range(100):
    producer.produce('new-a', key=str(i), value='a%d' % i)
    producer.produce('new-b', key=str(i), value='b%d' % i)
producer.flush(20)

def consumer(group, **extra):
    return Consumer({'bootstrap.servers': bootstrap, 'group.id': group, 'auto.offset.reset': 'earliest', **extra})

def poll_until(what, condition, *consumers):
    end = time.time() + 40
    while not condition():
        assert time.time() < end, what
        for each in consumers:
            message = each.poll(0.1)
            if message is not None:
                assert message.error() is None, message.error()
                seen.add(message.value())

def counts(*consumers):
    return [len(each.assignment()) for each in consumers]

def kind(group):
    return admin.describe_consumer_groups([group])[group].result(10).type.name

seen = set()
one = consumer('next', **{'group.protocol': 'consumer', 'group.instance.id': 'one'})
one.subscribe(['^new-.*'])
poll_until('read all', lambda: len(seen) == 200, one)
one.commit(asynchronous=False)
two = consumer('next', **{'group.protocol': 'consumer'})
two.subscribe(['^new-.*'])
poll_until('share', lambda: counts(one, two) == [2, 2], one, two)
one.close()
back = consumer('next', **{'group.protocol': 'consumer', 'group.instance.id': 'one'})
back.subscribe(['^new-.*'])
poll_until('static member back', lambda: counts(back, two) == [2, 2], back, two)
two.close()
poll_until('alone', lambda: counts(back) == [4], back)
print('committed', sum(p.offset for p in back.committed(back.assignment(), 10)), kind('next'))
back.close()

classic = consumer('move', **{'partition.assignment.strategy': 'cooperative-sticky'})
classic.subscribe(['new-a', 'new-b'])
poll_until('classic', lambda: counts(classic) == [4], classic)
before = kind('move')
new = consumer('move', **{'group.protocol': 'consumer'})
new.subscribe(['new-a', 'new-b'])
poll_until('mixed', lambda: counts(classic, new) == [2, 2], classic, new)
mixed = kind('move')
new.close()
poll_until('classic again', lambda: counts(classic) == [4], classic)
print(before, mixed, kind('move'))
classic.close()
`;

/** Each of two static members of a classic group restarts, so once the leader does. */
const STATIC_MEMBER_SCRIPT = `
import sys, time, uuid
from confluent_kafka import Consumer
from confluent_kafka.admin import AdminClient, NewTopic

bootstrap = sys.argv[1]
topic = 'static-' + uuid.uuid4().hex
admin = AdminClient({'bootstrap.servers': bootstrap})
admin.create_topics([NewTopic(topic, num_partitions=4, replication_factor=1)])[topic].result(20)

def start(name):
    member = Consumer({'bootstrap.servers': bootstrap, 'group.id': topic + strategy, 'group.instance.id': name,
        'partition.assignment.strategy': strategy, 'heartbeat.interval.ms': 100, 'fetch.wait.max.ms': 50,
        'topic.metadata.refresh.interval.ms': 500})
    member.subscribe([subscription], on_assign=lambda *_: events.append(name), on_revoke=lambda *_: events.append('revoked'))
    return member

def partitions():
    return {name: sorted(p.partition for p in member.assignment()) for name, member in members.items()}

def settle():
    end, quiet_polls = time.time() + 40, 0
    while quiet_polls < 10:
        assert time.time() < end, partitions()
        for member in members.values():
            member.poll(0.02)
        quiet_polls = quiet_polls + 1 if all(len(own) == 2 for own in partitions().values()) else 0
    return partitions()

for strategy, subscription in (('range,roundrobin', '^' + topic + '.*'), ('cooperative-sticky', topic)):
    events = []
    members = {name: start(name) for name in 'ab'}
    before = settle()
    for name in 'ab':
        members[name].close()
        events.clear()
        members[name] = start(name)
        print(settle() == before, events)
    for member in members.values():
        member.close()
`;

const TELEMETRY_SCRIPT = `
import sys, time, urllib.request
from confluent_kafka import Producer

producer = Producer({'bootstrap.servers': sys.argv[1], 'client.id': 'measured'})
metrics, end = '', time.time() + 40
while 'latency_max{node_id="1"' not in metrics and time.time() < end:
    producer.produce('measured', 'x')
    time.sleep(0.1)
    metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open('http://%s/metrics' % sys.argv[1]).read().decode()
print(metrics)
`;

/** KIP-932: the consumer releases one record and rejects another. Only the released one comes again. */
const SHARE_SCRIPT = `
import sys, time
from confluent_kafka import AcknowledgeType, Producer, ShareConsumer
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

config = {'bootstrap.servers': sys.argv[1]}
admin = AdminClient(config)
earliest = ConfigEntry('share.auto.offset.reset', 'earliest', incremental_operation=AlterConfigOpType.SET)
group = ConfigResource('group', 'workers', incremental_configs=[earliest])
admin.incremental_alter_configs([group])[group].result(10)
admin.create_topics([NewTopic('jobs', num_partitions=3, replication_factor=1)])['jobs'].result(10)
producer = Producer(config)

def work(values, count):
    for value in values:
        producer.produce('jobs', key=value, value=value)
    producer.flush(20)
    deliveries = []
    answers = {('7', 1): AcknowledgeType.RELEASE, ('8', 1): AcknowledgeType.REJECT}
    with ShareConsumer({**config, 'group.id': 'workers', 'share.acknowledgement.mode': 'explicit'}) as consumer:
        consumer.subscribe(['jobs'])
        end = time.time() + 40
        while len(deliveries) < count:
            assert time.time() < end, deliveries
            for message in consumer.poll(0.2):
                deliveries.append((message.value().decode(), message.delivery_count()))
                consumer.acknowledge(message, answers.get(deliveries[-1], AcknowledgeType.ACCEPT))
            errors = consumer.commit_sync()
            assert not any(errors.values()), errors
    return deliveries

first = work(map(str, range(300)), 301)
print(len(set(first)), [each for each in first if each[1] > 1], work(['last'], 1))
`;

describe.skipIf(isMissing(python) || !existsSync(python))('confluent-kafka for Python', () => {
  let broker: ServedBroker;
  beforeAll(async () => {
    broker = await serve();
  });
  afterAll(async () => {
    await broker.stop();
  });

  test('a topic that was missing when a member joined is in the lag of its group, and of no other', async () => {
    const own = await serve([]);
    onTestFinished(() => own.stop().then(() => {}));
    const command = (...words: string[]) => ottla('ottla', [...words, '-b', own.bootstrap], { input: 'kettle\n' });
    await command('topics', 'create', 'sales');
    const joinGroup = async (group: string, ...topics: string[]) => {
      const member = new BackgroundProcess(python, ['-c', MEMBER_SCRIPT, own.bootstrap, group, ...topics]);
      onTestFinished(() => void member.child.kill('SIGKILL'));
      expect((await command('wait', '--group', group, '--timeout', '50s')).code).toBe(0);
    };
    await joinGroup('books', 'sales', 'returns');
    await joinGroup('tills', 'sales');
    await command('topics', 'create', 'returns');
    await command('produce', 'returns');
    const lags = async () =>
      JSON.parse((await command('groups', 'books', 'tills', '--output', 'json')).stdout).map(
        ({ lag }: GroupOverview) => lag,
      );
    await expect.poll(lags, { timeout: 60_000 }).toEqual([1, 0]);
  });

  test('creates a topic, produces a thousand records idempotently and reads them in a group', async () => {
    const { stdout, stderr, code } = await run(python, ['-c', SCRIPT, broker.bootstrap]);
    expect(stderr).toBe('');
    expect(stdout).toBe("read 1000 committed 1000 groups ['pythons']\n");
    expect(code).toBe(0);
  });

  test('a static member that restarts keeps its partitions without a rebalance', async () => {
    const { stdout, stderr } = await run(python, ['-c', STATIC_MEMBER_SCRIPT, broker.bootstrap]);
    expect(stdout, stderr).toBe("True ['a']\nTrue ['b']\n".repeat(2));
  });

  test('the metrics that a client pushes are shown to Prometheus', async () => {
    // This test has its own broker, because librdkafka logs a line for every client of a broker that takes metrics.
    const measuring = await serve(['--override', 'metric.reporters=ottla']);
    onTestFinished(async () => void (await measuring.stop()));
    const subscription = '--alter --name all --metrics * --interval 200 --match client_id=measured'.split(' ');
    await ottla('kafka-client-metrics', ['--bootstrap-server', measuring.bootstrap, ...subscription]);
    const { stdout, stderr } = await run(python, ['-c', TELEMETRY_SCRIPT, measuring.bootstrap]);
    expect(stdout, stderr).toMatch(
      /^kafka_client_producer_node_request_latency_max\{node_id="1",client_id="measured",.*\} \d/m,
    );
  });

  test('group.protocol=consumer: patterns, static members, and a group that changes between the protocols', async () => {
    const { stdout, stderr, code } = await run(python, ['-c', CONSUMER_PROTOCOL_SCRIPT, broker.bootstrap]);
    expect(stderr).toBe('');
    expect(stdout).toBe('committed 200 CONSUMER\nCLASSIC CONSUMER CLASSIC\n');
    expect(code).toBe(0);
  });

  test('share consumers accept, release and reject records', async () => {
    const { stdout, stderr, code } = await run(python, ['-c', SHARE_SCRIPT, broker.bootstrap]);
    expect(stdout, stderr).toBe("301 [('7', 2)] [('last', 1)]\n");
    expect(code).toBe(0);
  });
});
