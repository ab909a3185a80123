/** Command lines that 0.6.0 added, besides those of scenarios.ts. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../support/processes.ts';
import type { Machine } from '../harness.ts';

/** A script from a ZooKeeper-era tutorial. */
export async function commands(machine: Machine): Promise<void> {
  const port = await freePort();
  Object.assign(machine.values, { BROKER: `localhost:${port}`, ZOOKEEPER: port + 1 });
  machine.write('zookeeper.properties', 'dataDir=zookeeper\nclientPort=$ZOOKEEPER\n');
  machine.write(
    'server.properties',
    'broker.id=0\nbroker.rack=east\nlisteners=PLAINTEXT://$BROKER\nlog.dirs=data\nzookeeper.connect=localhost:$ZOOKEEPER\n',
  );
  await machine.run('zookeeper-server-start -daemon zookeeper.properties');
  await machine.run('kafka-server-start -daemon server.properties', { env: { LOG_DIR: 'logs' } });
  await machine.json('ottla ready $AT --wait 1m --json');
  for (const name of ['server.log', 'kafkaServer.out']) assert.ok(existsSync(join(machine.cwd, 'logs', name)), name);
  await machine.json('ottla status --json');

  await machine.run('kafka-topics --zookeeper localhost:$ZOOKEEPER --create --topic orders');
  await machine.run('kafka-console-producer --broker-list $BROKER --topic orders', { input: 'tea\n' });
  const consume = 'kafka-console-consumer $AT --whitelist ord.* --from-beginning --max-messages 1';
  assert.equal(await machine.run(consume), 'tea\n');
  await records(machine);

  await machine.run('kafka-server-stop server.properties');
  await machine.run('zookeeper-server-stop zookeeper.properties');
}

async function records(machine: Machine): Promise<void> {
  assert.equal(await machine.run('ottla consume orders $AT -g late -o end --exit'), '');
  await machine.run('ottla produce orders $AT -z zstd -X metadata.cluster.check.enable=false', { input: 'milk\n' });
  assert.equal(await machine.run('ottla consume orders $AT -g late --exit'), 'milk\n');
  const tunnel = '-b localhost:$ZOOKEEPER --connect-to localhost:$ZOOKEEPER=$BROKER';
  for (const options of ['$AT --replica 0', '$AT --rack east', tunnel])
    assert.equal(await machine.run(`ottla consume orders ${options} --exit`), 'tea\nmilk\n');
}
