/** Command lines that 0.8.0 added, besides those of scenarios.ts. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import { freePort } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import type { Machine } from '../harness.ts';

/** A compose project whose scripts need bash. */
export async function commands(machine: Machine): Promise<void> {
  const port = await freePort();
  machine.values['BROKER'] = `localhost:${port}`;
  const topics = 'kafka-topics --bootstrap-server kafka:9092';
  machine.write('setup/topics.txt', 'orders\n# drafts\npayments\n');
  machine.write(
    'setup/init.sh',
    `grep -v '^#' /setup/topics.txt | while read -r name; do
      if [ "$name" = orders ]; then count=1; else count=2; fi
      ${topics} --create --topic "$prefix.$name" --partitions $count
    done\n`,
  );
  const image = 'apache/kafka:3.9.0';
  const environment = { prefix: 'shop' };
  const kafka = { image, ports: [`${port}:9092`], environment };
  const init = {
    image,
    depends_on: ['kafka'],
    environment,
    volumes: ['./setup:/setup'],
    command: 'bash /setup/init.sh',
  };
  machine.write('compose.yaml', JSON.stringify({ services: { kafka, init } }));
  await machine.run('ottla compose up -d');
  const script = `${topics} --list | grep "^$prefix" | sed "s/.*[.]//"`;
  assert.equal(await machine.run(`ottla compose exec kafka bash -c '${script}'`), 'orders\npayments\n');
  assert.equal(
    await machine.run('kafka-get-offsets $AT --topic shop.payments'),
    'shop.payments:0:0\nshop.payments:1:0\n',
  );

  await followTail(machine);
  await oldClient(machine);
  await machine.run('ottla compose down');
}

async function followTail(machine: Machine): Promise<void> {
  await machine.run('ottla produce shop.orders $AT', { input: 'tea\nmilk\n' });
  await machine.json('ottla tail shop.orders $AT -n 1 --json');
  const tail = machine.start('ottla tail shop.orders $AT -n 1 -f');
  await tail.untilPrinted(/milk\n/);
  await machine.run('ottla produce shop.orders $AT', { input: 'rice\n' });
  await tail.untilPrinted(/rice\n/);
  await tail.stop();
  assert.equal(tail.stdout, 'milk\nrice\n');
}

/** A topic config and a request version that Kafka 4 has removed. */
async function oldClient(machine: Machine): Promise<void> {
  await machine.run('kafka-configs $AT --alter --topic shop.orders --add-config message.format.version=0.10.2');
  assert.match(
    await machine.run('kafka-configs $AT --describe --topic shop.orders'),
    /message\.format\.version=0\.10\.2/,
  );
  const connection = await connectTo(machine.expand('$BROKER'));
  try {
    await connection.send(listOffsetsRequest, listOffsetsResponse, 0, { replicaId: -1, topics: [] });
  } finally {
    connection.close();
  }
  const { findings } = await machine.http<{ findings: { rule: string; severity: string }[] }>('GET /ottla/v1/doctor');
  assert.equal(findings.find(({ rule }) => rule === 'old-client')?.severity, 'note');
}
