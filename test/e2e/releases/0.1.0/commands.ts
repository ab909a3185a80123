/** Command lines of 0.1.0. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { freePort } from '../../../support/processes.ts';
import type { Machine } from '../harness.ts';

export async function commands(machine: Machine): Promise<void> {
  await tools(machine);
  await cluster(machine);
  await compose(machine);
}

/** Only 0.2.0 rejects options after a compose verb, and an action of `ottla topics` with one dash. */
const lacksOldForms = ({ build }: Machine): boolean => build.name === '0.2.0';

async function tools(machine: Machine): Promise<void> {
  machine.write('server.properties', 'num.partitions=2\n');
  machine.env['KAFKA_MESSAGE_MAX_BYTES'] = '2000000';
  const broker = await machine.serve(
    '--host 127.0.0.1 --data-dir data --config server.properties --override log.retention.hours=1 --topic orders:1:1:retention.ms=-1',
  );
  delete machine.env['KAFKA_MESSAGE_MAX_BYTES'];
  const keyed = '--reader-property parse.key=true --reader-property parse.headers=true';
  await machine.run(`kafka-console-producer.sh $AT --topic orders ${keyed}`, { input: 'h:1\ta\t1\nh:2\tb\t2\n' });
  if (!lacksOldForms(machine)) assert.equal(await machine.run('ottla topics $AT -list'), 'orders\n');
  assert.match(await machine.run('ottla topics $AT --describe --topic orders'), /max\.message\.bytes=2000000/);
  const partitions = [{ topic: 'orders', partition: 0, offset: 1, replicas: [1] }];
  machine.write('partitions.json', JSON.stringify({ version: 1, partitions }));
  machine.write('topics.json', JSON.stringify({ version: 1, topics: [{ topic: 'orders' }] }));
  await machine.jsonOfEach(`
    kafka-console-consumer $AT --topic orders --group billing --from-beginning --max-messages 2
    kafka-topics $AT --create --topic more --partitions 1 --config cleanup.policy=compact
    kafka-topics $AT --alter --topic more --partitions 2
    kafka-topics $AT --describe --topic orders
    kafka-topics $AT --delete --topic more
    kafka-topics $AT --list
    kafka-get-offsets $AT --topic orders
    kafka-groups $AT --list
    kafka-consumer-groups $AT --list --state
    kafka-consumer-groups $AT --describe --group billing
    kafka-consumer-groups $AT --describe --group billing --state
    kafka-consumer-groups $AT --reset-offsets --group billing --topic orders --to-earliest --execute
    kafka-consumer-groups $AT --delete-offsets --group billing --topic orders
    kafka-consumer-groups $AT --delete --group billing
    kafka-configs $AT --alter --user alice --add-config producer_byte_rate=1000000
    kafka-configs $AT --describe --user alice
    kafka-configs $AT --describe --topic orders
    kafka-client-metrics $AT --alter --name all --interval 60000
    kafka-client-metrics $AT --describe --name all
    kafka-broker-api-versions $AT
    kafka-cluster cluster-id $AT
    kafka-cluster list-endpoints $AT
    kafka-features $AT describe
    kafka-metadata-quorum $AT describe --status
    kafka-metadata-quorum $AT describe --replication
    kafka-log-dirs $AT --describe --topic-list orders
    kafka-leader-election $AT --election-type preferred --topic orders --partition 0
    kafka-reassign-partitions $AT --generate --topics-to-move-json-file topics.json --broker-list 1
    kafka-reassign-partitions $AT --execute --reassignment-json-file partitions.json
    kafka-reassign-partitions $AT --verify --reassignment-json-file partitions.json
    kafka-delete-records $AT --offset-json-file partitions.json
    kafka-transactions $AT describe-producers --topic orders --partition 0
    kafka-storage random-uuid
  `);
  await machine.json('kafka-topics $AT --describe --topic none --output json', { code: 1 });
  await machine.json('kafka-verifiable-producer $AT --topic orders --max-messages 1');
  assert.equal((await broker.stop()).code, 0);
}

async function cluster(machine: Machine): Promise<void> {
  await machine.jsonOfEach(`
    ottla cluster start --brokers 1 --rf 1 --port 0 --override num.partitions=2 --detach
    ottla cluster add-broker --port 0
    ottla cluster status
    ottla cluster pause 2
    ottla cluster resume 2
    ottla cluster partition 1 / 2
    ottla cluster heal
    ottla cluster restart 2
    ottla cluster kill 2
    ottla cluster stop
  `);
  assert.match(await machine.run('ottla cluster logs 1 --lines 100'), /ready/);
  await machine.json('ottla cluster purge --yes --output json');
}

async function compose(machine: Machine): Promise<void> {
  machine.values['PORT'] = await freePort();
  machine.write('own.yml', 'services: { kafka: { image: apache/kafka, ports: ["$PORT:9092"] } }');
  machine.write('volume.yml', 'services: { kafka: { volumes: ["data:/var/lib/kafka/data"] } }');
  const options = '-f own.yml --file volume.yml --data-dir projects --output json';
  await machine.json(`ottla compose ${options} up --detach`);
  await machine.json(`ottla compose ${options} ps`);
  if (!lacksOldForms(machine)) {
    await machine.json(`ottla compose up -d ${options}`);
    await machine.json(`ottla compose ps ${options}`);
    assert.match(await machine.run('ottla compose ps -f own.yml --data-dir projects'), /running/);
    const { event } = await machine.json<{ event: string }>(`ottla compose down ${options}`);
    assert.match(event, /^stopped; its data stays in /);
  }
  assert.deepEqual(await machine.json(`ottla compose ${options} down -v`), { event: 'stopped, data removed' });
}
