/** Goal: each damage gives one finding with its offsets and effect, for as long as it lasts, and the suggested command helps. */
import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { expect, test } from 'vitest';
import { CorruptibleBroker } from '../../support/corruptible-broker.ts';
import { ottla } from '../../support/ottla.ts';

/** Topic t has the values 0 to 5, two in each segment. */
async function withRecords(): Promise<CorruptibleBroker> {
  const it = await CorruptibleBroker.start([{ name: 't', configs: { 'internal.segment.bytes': '150' } }]);
  for (const value of '012345') await it.broker.produce('t', [value]);
  return it;
}

/** Expects one finding, and runs its command. */
async function follow(it: CorruptibleBroker, sentence: string, ...args: string[]): Promise<string> {
  const findings = await it.findings();
  expect(findings).toMatchObject([{ sentence: expect.stringContaining(sentence) }]);
  const line = findings[0]?.command?.replace(/^.*?ottla\S* /, '') ?? '';
  const result = await ottla(line, { args, defaultAddress: it.address });
  expect(result, line).toMatchObject({ code: 0 });
  return result.stdout;
}

test('a corrupt batch is reported after a clean restart, until the file is restored', async () => {
  const it = await withRecords();
  const whole = readFileSync(it.files('t-0')[0] ?? '');
  await it.restart('kill', () => it.corrupt('flip', 't-0', 1));
  await it.restart();
  expect(await follow(it, 't-0 on broker 1 is corrupt at offset 1. A fetch fails there')).toBe('2\n3\n4\n5\n');
  await it.restart('stop', () => writeFileSync(it.files('t-0')[0] ?? '', whole));
  expect(await it.findings()).toEqual([]);
  expect(it.files('', /damage/)).toEqual([]);
});

test('a group is moved past a missing segment, and emptying the topic ends the finding', async () => {
  const it = await withRecords();
  await ottla('groups reset g --create -t t --to 2 -y', { address: it.address });
  await it.restart('stop', () => {
    for (const path of it.files('t-0', /02\./)) rmSync(path);
  });
  expect(await ottla('consume t -e -g g', { address: it.address })).toMatchObject({ code: 1 });
  expect((await it.broker.doctor()).map(({ rule }) => rule)).not.toContain('client-refused');
  const { stdout } = await ottla('doctor -g g', { address: it.address });
  expect.soft(stdout).toMatch(/02\.log\s+is\s+missing/);
  expect.soft(stdout).not.toMatch(/00\.log|--offset 2/);
  await follow(it, 'has lost offsets 2 to 3.', '-y');
  expect(await ottla('consume t -e -g g', { address: it.address })).toMatchObject({ code: 0, stdout: '4\n5\n' });
  await ottla('topics empty t', { address: it.address });
  expect(await it.findings()).toEqual([]);
});

test('without its newest segment, the earlier records can be saved, and deleting them ends the finding', async () => {
  const it = await withRecords();
  await it.restart('stop', () => rmSync(it.files('t-0').at(-1) ?? ''));
  expect(await follow(it, 'has lost offsets 4 to 5. A fetch fails there')).toBe('0\n1\n2\n3\n');
  expect((await it.findings())[0]?.evidence.join()).toContain('also deletes the intact records at offsets 0 to 3:');
  const [, json = ''] = /kafka-delete-records.*?({.*})/.exec((await it.findings())[0]?.evidence.join() ?? '') ?? [];
  const path = it.path('..', 'offsets.json');
  writeFileSync(path, json);
  await ottla('kafka-delete-records', { args: ['--offset-json-file', path], address: it.address });
  expect(await it.findings()).toEqual([]);
});

test('segments that are deleted under a running broker are reported', async () => {
  const it = await withRecords();
  const [first = '', second = ''] = it.files('t-0');
  rmSync(second);
  expect(await it.findings()).toMatchObject([{ severity: 'problem', evidence: [expect.stringContaining('02.log')] }]);
  // A read creates an empty file in place of a missing one.
  writeFileSync(first, '');
  expect(await follow(it, 'has lost files with offsets 0 to 3.')).toBe('4\n5\n');
});

test('a lost oldest segment is reported until later records are deleted', async () => {
  const it = await withRecords();
  await it.restart('stop', () => rmSync(it.files('t-0')[0] ?? ''));
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets 0 to 1.') }]);
  await it.broker.clear();
  expect(await it.findings()).toEqual([]);
});

/** Returns a function that restores the segments of a partition as they are now, without their indexes. */
function saveSegments(it: CorruptibleBroker, directory = 't-0'): (pattern?: RegExp) => void {
  const saved = it.files(directory).map((path) => [basename(path), readFileSync(path)] as const);
  return (pattern = /./) => {
    for (const [name, bytes] of saved) if (pattern.test(name)) writeFileSync(it.path(directory, name), bytes);
  };
}

test.each<[string, 'stop' | 'kill', (segments: string[]) => void]>([
  ['the oldest segment', 'stop', ([oldest = '']) => rmSync(oldest)],
  ['a middle segment', 'stop', ([, middle = '']) => rmSync(middle)],
  ['the end of a middle segment', 'stop', ([, middle = '']) => truncateSync(middle, 69)],
  ['the newest segment', 'stop', ([, , newest = '']) => rmSync(newest)],
  ['the newest segment in a crash', 'kill', ([, , newest = '']) => rmSync(newest)],
  ['the last batch in a crash', 'kill', ([, , newest = '']) => truncateSync(newest, 100)],
  ['the directory', 'stop', ([oldest = '']) => rmSync(dirname(oldest), { recursive: true })],
])('the loss of %s ends when the file is restored', async (_, mode, lose) => {
  const it = await withRecords();
  const restore = saveSegments(it);
  await it.restart(mode, () => lose(it.files('t-0')));
  expect(await it.findings()).toHaveLength(1);
  await it.restart('stop', restore);
  await it.broker.produce('t', ['6']);
  expect(await it.read('t')).toEqual({ values: [...'0123456'], errors: new Map() });
  expect(await it.findings()).toEqual([]);
  expect(it.files('', /damage/)).toEqual([]);
});

test.each([
  [/00\.log/, 'offsets 2 to 3.'],
  [/02\.log/, 'offsets 0 to 1.'],
])('of two lost oldest segments, only %s is restored', async (name, offsets) => {
  const it = await withRecords();
  const restore = saveSegments(it);
  await it.restart('stop', () => {
    for (const path of it.files('t-0').slice(0, 2)) rmSync(path);
  });
  await it.restart('stop', () => restore(name));
  await it.restart();
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining(`has lost ${offsets}`) }]);
});

test('new records with old timestamps do not count as restored', async () => {
  const it = await withRecords();
  await it.restart('kill', () => truncateSync(it.files('t-0').at(-1) ?? '', 100));
  await it.broker.produce('t', [{ value: 'new', timestamp: Date.now() - 60_000 }]);
  await it.restart();
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('has lost offsets from 5 on') }]);
});

test('a transaction has its outcome again when its marker is restored', async () => {
  const it = await CorruptibleBroker.start(['t']);
  const { write, end } = await it.producer('p', 2);
  await write('t', 'committed');
  await end(true);
  await it.broker.produce('t', ['later']);
  const restore = saveSegments(it);
  await it.restart('kill', () => {
    it.corrupt('cut', 't-0', 1);
    it.corrupt('cut', '__transaction_state-0', 1);
  });
  await it.restart();
  expect(await it.findings()).toMatchObject([{ sentence: expect.stringContaining('transaction at offset 0.') }]);
  await it.restart('stop', restore);
  expect(await it.read('t')).toEqual({ values: ['committed', 'later'], errors: new Map() });
  expect(await it.findings()).toEqual([]);
});

test('a loss of metadata ends when its directory is restored', async () => {
  const it = await CorruptibleBroker.start(['a', 'b']);
  await it.restart('kill', () => {
    cpSync(it.path(), it.path('..', 'backup'), { recursive: true });
    rmSync(it.path('recovery-point-offset-checkpoint'), { force: true });
    it.corrupt('flip', '__cluster_metadata-0', -2);
  });
  expect(await it.findings()).toHaveLength(1);
  await it.restart('stop', () => {
    for (const name of ['__cluster_metadata-0', 'recovery-point-offset-checkpoint'])
      rmSync(it.path(name), { recursive: true });
    cpSync(it.path('..', 'backup'), it.path(), { recursive: true });
  });
  expect(await it.findings()).toEqual([]);
});

test('a lost partition directory is still reported after a restart', async () => {
  const it = await withRecords();
  await it.restart('stop', () => rmSync(it.path('t-0'), { recursive: true }));
  await follow(it, 'has lost records of t-0');
  await it.restart();
  await follow(it, 'has lost offsets 0 to 5. New records reuse these offsets.');
  await it.broker.deleteTopic('t');
  await it.broker.createTopic('t');
  expect(await it.findings()).toEqual([]);
});

test.each([
  ['__consumer_offsets', 'Groups may have fallen back', 'billing'],
  ['__transaction_state', 'restart their producers', 'payments'],
  ['_schemas', 'The schema registry cannot load', '"subject":"b"'],
  ['__cluster_metadata', 'are undone', 'kept'],
])('damage in %s is reported with its effect and a command that works', async (topic, effect, output) => {
  const it = await CorruptibleBroker.start(['kept']);
  for (const name of ['a', 'b']) {
    await ottla('groups reset billing --create -t kept --to 0 -y', { address: it.address });
    await ottla(`groups reset ${name} --create -t kept --to 0 -y`, { address: it.address });
    await it.producer('payments', 2);
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"schema":"\\"int\\""}' };
    await fetch(`${it.broker.url}/subjects/${name}/versions`, request);
  }
  for (const name of ['a', 'b']) await it.broker.createTopic(name);
  await it.restart('kill', () => {
    rmSync(it.path('recovery-point-offset-checkpoint'), { force: true });
    it.corrupt('flip', `${topic}-0`, -2);
  });
  await it.restart();
  expect(await follow(it, effect)).toContain(output);
});
