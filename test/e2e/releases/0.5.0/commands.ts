/** Command lines and HTTP calls that 0.5.0 added. Each must succeed; the fields of their JSON are part of the recorded surface. */
import assert from 'node:assert/strict';
import type { Machine } from '../harness.ts';

export async function commands(machine: Machine): Promise<void> {
  const { bootstrapServers } = await machine.json<{ bootstrapServers: string }>(
    'ottla serve --name shop --detach --port 0 --allow-control --output json',
  );
  machine.values['BROKER'] = bootstrapServers;
  await targets(machine);
  await schemas(machine);
  await machine.http('POST /ottla/v1/topics', { body: { name: 'short', configs: { 'retention.ms': '6M' } } });
  await machine.run('ottla purge shop --yes');
}

async function targets(machine: Machine): Promise<void> {
  machine.write('kcat.conf', 'metadata.broker.list=$BROKER\n');
  await machine.run('ottla profile add staging --command-config kcat.conf');
  await machine.run('kafka-topics create orders --profile staging');
  assert.equal(await machine.run('kafka-topics list -X brokers=$BROKER'), 'orders\n');
  assert.equal(await machine.run('ottla --profile shop get-offsets --topic orders'), 'orders:0:0\n');
}

async function schemas(machine: Machine): Promise<void> {
  machine.write('order.proto', 'syntax = "proto3"; message Order { int32 n = 1; } message Other {}');
  const file = '--schema-file order.proto --message Order';
  await machine.run(`ottla produce orders $AT ${file}`, { input: '{"n":1}\n{"n":2}\n' });
  assert.equal(await machine.run(`ottla consume 'ord*' $AT ${file} --where 'value.n == 2' --exit`), '{"n":2}\n');

  await machine.http('POST /subjects/names-value/versions', { body: { schema: '"int"' } });
  const registry = '--schema-registry http://$BROKER';
  await machine.run(`ottla produce names $AT --create --schema ${registry}`, { input: '7\n' });
  assert.equal(await machine.run(`ottla consume names $AT ${registry} --exit`), '7\n');
}
