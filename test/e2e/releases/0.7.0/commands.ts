/** Command lines that 0.7.0 added, besides those of scenarios.ts. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { freePort } from '../../../support/processes.ts';
import type { Machine } from '../harness.ts';

/** A script from a tutorial for Kafka 2 and Confluent's tools. */
export async function commands(machine: Machine): Promise<void> {
  const port = await freePort();
  Object.assign(machine.values, { BROKER: `localhost:${port}`, PORT: port, ZOOKEEPER: port + 1 });
  machine.write('zookeeper.properties', 'dataDir=zookeeper\nclientPort=$ZOOKEEPER\n');
  machine.write(
    'server.properties',
    'broker.id=0\nlisteners=PLAINTEXT://$BROKER\nlog.dirs=data\nzookeeper.connect=localhost:$ZOOKEEPER\n',
  );
  await machine.run('zookeeper-server-start -daemon zookeeper.properties');
  await machine.run('kafka-server-start -daemon server.properties');
  await machine.run('ottla ready -b :$PORT --wait 1m');
  assert.match(await machine.run('zookeeper-shell localhost:$ZOOKEEPER ls /brokers/ids'), /^\[0\]$/m);

  const topics = 'kafka-topics --zookeeper localhost:$ZOOKEEPER --topic orders';
  await machine.run(`${topics} --create`);
  await machine.run(`${topics} --alter --config retention.ms=-1`);
  assert.match(await machine.run(`${topics} --describe`), /retention\.ms=-1/);
  await machine.run('kafka-preferred-replica-election --zookeeper localhost:$ZOOKEEPER');
  await machine.run('kafka-console-producer --broker-list :$PORT --topic orders --new-producer', { input: 'tea\n' });
  const offsets = 'kafka-run-class kafka.tools.GetOffsetShell --broker-list PLAINTEXT://$BROKER --topic orders';
  assert.equal(await machine.run(offsets), 'orders:0:1\n');
  const formatter = '--new-consumer --formatter kafka.tools.DefaultMessageFormatter';
  const consume = `kafka-console-consumer $AT --topic orders --from-beginning --max-messages 1 ${formatter}`;
  assert.equal(await machine.run(consume), 'tea\n');
  await recordsWithSchemas(machine);

  await machine.run('kafka-server-stop server.properties');
  await machine.run('zookeeper-server-stop zookeeper.properties');
}

const SCHEMAS = {
  avro: '{"type":"record","name":"Item","fields":[{"name":"n","type":"int"}]}',
  protobuf: 'syntax = "proto3"; message Item { int32 n = 1; }',
  'json-schema': '{"type":"object"}',
};

async function recordsWithSchemas(machine: Machine): Promise<void> {
  for (const [format, schema] of Object.entries(SCHEMAS)) {
    const options = `$AT --topic ${format} --property schema.registry.url=http://$BROKER`;
    const produce = `kafka-${format}-console-producer ${options} --property 'value.schema=${schema}'`;
    await machine.run(produce, { input: '{"n":7}\n' });
    const consume = `kafka-${format}-console-consumer ${options} --from-beginning --max-messages 1`;
    assert.equal(await machine.run(consume), '{"n":7}\n');
  }
}
