/** Goal: after `restore`, a group without members misses no later record, wherever the logs now begin and end. */
import { describe, expect, test } from 'vitest';
import { throwUnlessDone } from '../../../../src/admin/operations/outcome.ts';
import { setOffsets } from '../../../../src/admin/operations/reset-group.ts';
import { listShareGroupOffsets } from '../../../../src/client/admin/groups/share-groups.ts';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import type { Broker } from '../../../../src/index.ts';
import { committed, withAdmin } from '../seeds/harness.ts';
import { brokerWith } from './harness.ts';

const FIVE = ['0', '1', '2', '3', '4'];
const SEED = { topics: [{ name: 'a', records: FIVE }] };

const write = (broker: Broker, values: readonly string[]) =>
  broker.produce(
    'a',
    values.map((value) => ({ partition: 0, value })),
  );

const setOffset = (broker: Broker, type: string, offset: number) =>
  withAdmin(broker, async (client) =>
    throwUnlessDone([await setOffsets({ client }, 'g', type, [{ topic: 'a', partition: 0, offset }])]),
  );

async function offsetOf(broker: Broker, type: string): Promise<number | undefined> {
  if (type !== 'share') return (await committed(broker, 'g'))['a-0'];
  return (await withAdmin(broker, (client) => listShareGroupOffsets(client, 'g')))[0]?.startOffset;
}

/** The values that the group gets with the reset policy `earliest`. */
async function aheadOf(broker: Broker, type: string) {
  const [offset = 0, records] = await Promise.all([offsetOf(broker, type), broker.records('a')]);
  return records.filter((record) => record.offset >= offset).map(({ value }) => value);
}

const recreate = (count: number) => async (broker: Broker) => {
  await broker.deleteTopic('a');
  await broker.createTopic('a:1');
  await write(broker, Array(count).fill('of a test'));
};

const CHANGES: Readonly<Record<string, (broker: Broker) => Promise<unknown>>> = {
  nothing: async () => {},
  written: (broker) => write(broker, ['of a test']),
  grown: (broker) => withAdmin(broker, (client) => createPartitions(client, new Map([['a', { totalCount: 2 }]]))),
  deleted: (broker) => broker.deleteTopic('a'),
  shorter: recreate(1),
  longer: recreate(8),
  cleared: (broker) => broker.clear(),
};

describe.each(['classic', 'share'])('a %s group', (type) => {
  test.each([
    [5, false],
    [2, false],
    [5, true],
  ])('at offset %i gets the records of the next test; with a seed: %s', async (offset, isSeeded) => {
    const broker = await brokerWith(isSeeded ? { seed: SEED } : { topics: ['a:1'] });
    if (!isSeeded) await write(broker, FIVE);
    await setOffset(broker, type, offset);
    const state = await broker.remember();
    for (const [name, change] of Object.entries(CHANGES)) {
      await change(broker);
      expect(await broker.restore(state), name).toEqual({ notes: [] });
      // The records of a seed are written again, so they may wait for the group.
      const findings = (await broker.doctor()).filter(({ rule }) => !isSeeded || rule !== 'group-without-members');
      expect(findings, name).toEqual([]);
      await write(broker, ['next']);
      expect((await aheadOf(broker, type)).at(-1), name).toBe('next');
    }
  });

  test.each([
    ['written', ['2', '3', '4', 'of a test']],
    ['grown', []],
    ['shorter', ['of a test']],
  ])('misses no record that keepRecords leaves in a topic that is %s', async (name, kept) => {
    const broker = await brokerWith({ topics: ['a:1'] });
    await write(broker, FIVE);
    await setOffset(broker, type, 2);
    const state = await broker.remember();
    await CHANGES[name]?.(broker);
    await broker.restore(state, { keepRecords: true });
    await write(broker, ['next']);
    expect(await aheadOf(broker, type)).toEqual([...kept, 'next']);
  });

  test('gets back an offset that was after the end at remember', async () => {
    const broker = await brokerWith({ topics: ['a:1'] });
    await setOffset(broker, type, 9);
    const state = await broker.remember();
    await broker.deleteTopic('a');
    await broker.restore(state);
    expect(await offsetOf(broker, type)).toBe(9);
  });
});
