/** Goal: offsets that retention, DeleteRecords or compaction removed are no damage, and a real loss beside them is. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CorruptibleBroker } from '../../../support/corruptible-broker.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { ottla } from '../../../support/ottla.ts';
import { until } from '../../../support/wait.ts';

const TWO_PER_SEGMENT = { 'internal.segment.bytes': '150' };

async function produce(it: CorruptibleBroker, values: string): Promise<void> {
  for (const value of values) await it.broker.produce('t', [{ key: value, value }]);
}

async function expectIntact(it: CorruptibleBroker, values: string): Promise<void> {
  const startOffset = Number((await ottla('kafka-get-offsets --topic t --time -2', it)).stdout.split(':')[2]);
  const result = await it.read('t');
  expect(result.values.join('')).toBe(values);
  expect([...result.errors].filter(([offset]) => offset >= startOffset)).toEqual([]);
  expect(await it.findings()).toEqual([]);
}

/**
 * Refreshes a backup as `cp -a` does, without deleting files. Without a filter, newer versions of Node do not replace a read-only
 * file, such as a metadata snapshot.
 */
const backUp = (it: CorruptibleBroker) =>
  cpSync(it.path(), it.path('..', 'backup'), { recursive: true, filter: () => true });

function openBackup(it: CorruptibleBroker): void {
  backUp(it);
  rmSync(it.path(), { recursive: true });
  renameSync(it.path('..', 'backup'), it.path());
}

function removeSegment(it: CorruptibleBroker, baseOffset: number): void {
  for (const path of it.files('t-0', new RegExp(`^0+${baseOffset}\\.`))) rmSync(path);
}

async function deleteRecords(it: CorruptibleBroker, offset: number): Promise<void> {
  const path = it.path('..', 'offsets.json');
  writeFileSync(path, JSON.stringify({ partitions: [{ topic: 't', partition: 0, offset }] }));
  await ottla('kafka-delete-records', { args: ['--offset-json-file', path], address: it.address });
}

/** The backup has the offsets 0 and 1. The broker has the offsets 0 to 7. */
async function withBackup(): Promise<CorruptibleBroker> {
  const it = await CorruptibleBroker.start([{ name: 't', configs: TWO_PER_SEGMENT }]);
  await produce(it, 'ab');
  await it.restart('stop', () => backUp(it));
  await produce(it, 'cdefgh');
  return it;
}

test.each([
  [4, 'abefgh'],
  [5, 'fgh'],
  [8, 'ab'],
])('a backup with a segment from before DeleteRecords to offset %i is no damage', async (offset, values) => {
  const it = await withBackup();
  await deleteRecords(it, offset);
  await it.restart();
  await it.restart('stop', () => openBackup(it));
  await expectIntact(it, values);
  await it.restart('kill');
  await produce(it, 'i');
  await it.restart();
  await expectIntact(it, `${values}i`);
});

test('a backup with expired segments on both sides of a gap is no damage', async () => {
  const it = await withBackup();
  await deleteRecords(it, 6);
  await it.restart('stop', () => backUp(it));
  await it.broker.applyRetention('t', { after: '8d' });
  await produce(it, 'ij');
  await it.restart('stop', () => openBackup(it));
  await expectIntact(it, 'abghij');
  await it.restart();
  await expectIntact(it, 'abghij');
});

test('a live segment that such a backup lacks is reported', async () => {
  const it = await withBackup();
  await deleteRecords(it, 4);
  await produce(it, 'ij');
  await it.restart('stop', () => {
    openBackup(it);
    removeSegment(it, 6);
  });
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets 6 to 7.') }]);
});

test('an expired segment whose abort marker is gone is moved aside', async () => {
  const it = await CorruptibleBroker.start([{ name: 't', configs: TWO_PER_SEGMENT }]);
  const { write, end } = await it.producer('p', 2);
  await write('t', 'x');
  await it.restart('stop', () => backUp(it));
  await produce(it, 'ab');
  await end(false);
  await it.broker.applyRetention('t', { after: '8d' });
  await write('t', 'y');
  await end(true);
  await it.restart('stop', () => openBackup(it));
  await expectIntact(it, 'y');
  const [stray = ''] = it.files('', /-stray$/);
  expect(readFileSync(`${stray}/00000000000000000000.log`).includes('x')).toBe(true);
});

test("another producer's marker does not make up for a lost abort marker", async () => {
  const it = await CorruptibleBroker.start([{ name: 't', configs: TWO_PER_SEGMENT }]);
  const [aborting, committing] = [await it.producer('p', 2), await it.producer('q', 2)];
  await aborting.write('t', 'x');
  await committing.write('t', 'a');
  await committing.end(true);
  await it.restart('stop', () => backUp(it));
  await produce(it, 'bc');
  await aborting.end(false);
  await it.broker.applyRetention('t', { after: '8d' });
  await aborting.write('t', 'y');
  await aborting.end(true);
  await it.restart('stop', () => openBackup(it));
  await expectIntact(it, 'y');
});

test('a backup with segments that compaction has merged is no damage', async () => {
  const configs = { ...TWO_PER_SEGMENT, 'cleanup.policy': 'compact' };
  const it = await CorruptibleBroker.start([{ name: 't', configs }]);
  await produce(it, 'aabbcdd');
  await it.restart('stop', () => backUp(it));
  await ottla('kafka-configs --alter --topic t --delete-config internal.segment.bytes', it);
  await it.broker.compact('t');
  await produce(it, 'e');
  await it.restart('stop', () => openBackup(it));
  await expectIntact(it, 'abcde');
  expect(it.files('', /-stray$/)).toHaveLength(1);
});

/** Compaction has removed offset 1, the end of the first segment. The topic is not compacted any more. */
async function formerlyCompacted(): Promise<CorruptibleBroker> {
  const configs = { ...TWO_PER_SEGMENT, 'cleanup.policy': 'compact' };
  const it = await CorruptibleBroker.start([{ name: 't', configs }]);
  await produce(it, 'abbcde');
  // The first pass leaves an empty batch there.
  await it.broker.compact('t');
  await it.broker.compact('t');
  await ottla('topics alter t -c cleanup.policy=delete', it);
  return it;
}

test('without cleaner-offset-checkpoint, the config history explains a gap', async () => {
  const it = await formerlyCompacted();
  await it.restart('stop', () => rmSync(it.path('cleaner-offset-checkpoint')));
  await expectIntact(it, 'abcde');
  await produce(it, 'fghij');
  await it.restart('stop', () => removeSegment(it, 8));
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets 8 to 9.') }]);
});

test('without cleaner-offset-checkpoint, a gap in a topic that was never compacted is reported', async () => {
  const it = await withBackup();
  await it.restart('stop', () => {
    rmSync(it.path('cleaner-offset-checkpoint'));
    removeSegment(it, 2);
  });
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets 2 to 3.') }]);
});

test.each(['this release', '0.7.0'])('a restored cleaner-offset-checkpoint ends a finding of %s', async (release) => {
  const it = await formerlyCompacted();
  const [checkpoint, damage] = [it.path('cleaner-offset-checkpoint'), it.path('ottla-damage.json')];
  const saved = readFileSync(checkpoint);
  await it.restart('stop', () => writeFileSync(checkpoint, ''));
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offset 1.') }]);
  await it.restart('stop', () => {
    writeFileSync(checkpoint, saved);
    if (release === '0.7.0') writeFileSync(damage, readFileSync(damage, 'utf8').replace(/"isAbove\w+":true,/, ''));
  });
  await expectIntact(it, 'abcde');
  expect(it.files('', /damage/)).toEqual([]);
});

test('a loss stays reported when the cleaner passes it', async () => {
  const it = await withBackup();
  await it.restart('stop', () => removeSegment(it, 2));
  await ottla('topics alter t -c cleanup.policy=compact', it);
  await it.broker.compact('t');
  await ottla('topics alter t -c cleanup.policy=delete', it);
  await it.restart();
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets 2 to 3.') }]);
});

test('a single broker serves a partition again whose topic id a power failure took before the first flush', async () => {
  const it = await CorruptibleBroker.start(['t']);
  await produce(it, 'a');
  await it.restart('kill', () => {
    writeFileSync(it.path('t-0', 'partition.metadata'), '');
    writeFileSync(it.path('recovery-point-offset-checkpoint'), '0\n1\nt 0 0\n');
    writeFileSync(it.path('replication-offset-checkpoint'), '0\n1\nt 0 1\n');
  });
  await produce(it, 'b');
  expect((await it.read('t')).values).toEqual(['b']);
  expect(it.files('.', /-stray$/)).toHaveLength(1);
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('t-0') }]);
});

test('retention leaves a log alone whose topic is unknown', async () => {
  const config = { 'log.retention.check.interval.ms': '10', 'log.initial.task.delay.ms': '0' };
  const it = await CorruptibleBroker.start(['t', 'other'], config);
  for (const topic of ['t', 'other']) await it.broker.produce(topic, ['a']);
  await it.restart('stop', () => rmSync(it.path('t-0', 'partition.metadata')));
  const segments = it.files('t-0');
  for (const topic of ['t', 'other'])
    await ottla(`kafka-configs --alter --topic ${topic} --add-config retention.ms=1`, it);
  await until('the other topic has expired', () => it.files('other-0', /00\.log$/).length === 0);
  expect(it.files('t-0')).toEqual(segments);
});

test('leader epochs that a power failure has emptied are rebuilt from the log start, not from the recovery point', async () => {
  const it = await withBackup();
  const path = () => it.path('t-0', 'leader-epoch-checkpoint');
  await it.restart();
  await it.restart('kill', () => writeFileSync(path(), ''));
  await it.restart('stop', () => expect(readFileSync(path(), 'utf8').split('\n')[2]).toBe('0 0'));
});

test('a compacted gap inside a transaction moves no segment aside, even if the leader epochs start after it', async () => {
  const configs = { ...TWO_PER_SEGMENT, 'cleanup.policy': 'compact' };
  const it = await CorruptibleBroker.start([{ name: 't', configs }]);
  const producer = createKafka(it.address).producer({ transactionalId: 'p' });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 't', messages: [{ key: 'x', value: 'x' }] });
  await produce(it, 'aa');
  await transaction.commit();
  await producer.disconnect();
  await produce(it, 'bcd');
  await it.broker.compact('t');
  await it.restart('stop', () => writeFileSync(it.path('t-0', 'leader-epoch-checkpoint'), '0\n1\n0 6\n'));
  expect(it.files('', /-stray$/)).toEqual([]);
  await expectIntact(it, 'xabcd');
});
