/** The logs of a single broker. */
import { expect } from 'vitest';
import {
  checkCompactedTopic,
  checkCutTopic,
  checkOrders,
  checkSchema,
  checkShareGroup,
  checkTransactions,
  writeCompactedTopic,
  writeCutTopic,
  writeOrders,
  writeSchema,
  writeShareGroup,
  writeTransactions,
} from './contents.ts';
import { dataKind } from './kind.ts';

const OWN_METADATA_DIR = '--override log.dirs=data --override metadata.log.dir=metadata';

const brokerThatWas = (how: 'stopped' | 'killed') =>
  dataKind({
    name: `${how} broker`,
    title: `a broker that was ${how} has all its data, and accepts more`,
    async write(machine) {
      const broker = await machine.serve('--override log.cleaner.backoff.ms=100');
      const orders = await writeOrders(machine, ['none', 'gzip', 'snappy', 'lz4', 'zstd']);
      await writeCompactedTopic(machine);
      // A killed broker knows only the start offset of its last checkpoint, which is up to a minute old.
      if (how === 'stopped') await writeCutTopic(machine);
      let schema: object | undefined;
      if (machine.isAtLeast('0.2.0')) {
        await writeTransactions(machine);
        await writeShareGroup(machine);
        schema = await writeSchema(machine);
      }
      await broker.stop(how === 'stopped' ? 'SIGTERM' : 'SIGKILL');
      return { orders, schema };
    },
    async check(machine, { orders, schema }) {
      await machine.serve();
      await checkOrders(machine, orders);
      await checkCompactedTopic(machine);
      if (how === 'stopped') await checkCutTopic(machine);
      // 0.1.0 has none of the rest.
      if (schema === undefined) return;
      await checkTransactions(machine);
      await checkShareGroup(machine);
      await checkSchema(machine, schema);
    },
  });

export const BROKER_KINDS = [
  brokerThatWas('stopped'),
  brokerThatWas('killed'),

  dataKind({
    name: 'metadata.log.dir',
    title: 'a broker with metadata.log.dir has its topic, records and offsets',
    async write(machine) {
      const broker = await machine.serve(OWN_METADATA_DIR);
      const orders = await writeOrders(machine);
      await broker.stop();
      return orders;
    },
    async check(machine, orders) {
      await machine.serve(OWN_METADATA_DIR);
      await checkOrders(machine, orders);
    },
  }),

  dataKind({
    name: 'uncompacted schemas',
    title: 'schemas in a topic that was not compacted outlast retention',
    since: '0.2.0',
    until: '0.2.0',
    async write(machine) {
      const broker = await machine.serve('--topic _schemas');
      await writeSchema(machine);
      await broker.stop();
    },
    async check(machine) {
      await machine.serve(
        '--override log.retention.ms=1 --override log.retention.check.interval.ms=1 --override log.initial.task.delay.ms=0',
      );
      expect(await machine.run('kafka-configs $AT --describe --topic _schemas')).toContain('cleanup.policy=compact');
      expect(await machine.http('GET /subjects/items-value/versions/1')).toMatchObject({ id: 1 });
    },
  }),
];
