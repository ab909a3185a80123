/** Goal: more records than the heap could hold are written, and each rejection of a large seed fits into a small heap. */
import { appendFileSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { listTopics } from '../../../../../../src/client/admin/topics/list-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../../../../src/client/admin/topics/offsets.ts';
import { unwrapResults } from '../../../../../../src/client/results.ts';
import { directoryWith, seedFile, withAdmin } from '../../../../../services/test-api/seeds/harness.ts';
import { ottla, serve } from '../../../../../support/processes.ts';

const SMALL_HEAP = { env: { NODE_OPTIONS: '--max-old-space-size=32' } };
/** As objects, these records would not fit into that heap. */
const COUNT = 50_000;
const LINES = '{"key":"k","value":"v"}\n'.repeat(COUNT);

test('records pass a small heap at the start, by ottla seed and in a reseed; a bad last line leaves nothing', async () => {
  const path = seedFile('topics: [{ name: first, recordsFile: r.jsonl }]', {
    'r.jsonl': LINES,
    'second.yaml': 'topics: [{ name: second, recordsFile: r.jsonl }]',
    'third.yaml': 'topics: [{ name: third, recordsFile: r.jsonl }]',
  });
  const cwd = dirname(path);
  const broker = await serve(['--seed', path], { ...SMALL_HEAP, timeoutMs: 120_000 });
  onTestFinished(() => broker.stop().then(() => {}));
  const command = (...args: string[]) =>
    ottla('ottla', [...args, '--bootstrap-server', broker.bootstrap], { ...SMALL_HEAP, cwd, timeoutMs: 120_000 });
  expect(await command('clear', '--reseed')).toMatchObject({ code: 0 });
  expect(await command('seed', 'second.yaml')).toMatchObject({ code: 0 });
  appendFileSync(join(cwd, 'r.jsonl'), '{"value":');
  const stderr = expect.stringMatching(/r.jsonl:50001: it is not valid JSON.* \(topic third\)/);
  expect(await command('seed', 'third.yaml')).toMatchObject({ code: 1, stderr });
  const ends = await withAdmin(broker.ready, async (client) => {
    const partitions = (await listTopics(client)).map(({ name: topic }) => ({ topic, partition: 0 }));
    return unwrapResults(await listOffsetsAt(client, partitions, OffsetSpec.LATEST));
  });
  expect(Object.fromEntries(Array.from(ends, ([name, { offset }]) => [name, offset]))).toEqual({
    'first-0': 2 * COUNT,
    'second-0': COUNT,
  });
}, 240_000);

test.each([
  [
    'kafka.yaml',
    'topics:\n- name: t\n  records:\n',
    '  - {key: k, value: v}\n',
    170_000,
    /500,000 values.*recordsFile/,
  ],
  ['kafka.yaml', 'topics:\n- name: t\n  records:\n', '  - a\n', 900_000, /4 MiB of YAML.*recordsFile/],
  ['kafka.json', '{"topics":[{"name":"t","records":[', '1,', 9_000_000, /16 MiB.*recordsFile/],
  ['kafka.json', '{"topics":[{"name":"t","records":[', '1,', 100_000, /:1: .* has room for .*recordsFile/],
])('%s with too many records is rejected with the fix (%#)', async (name, start, record, count, message) => {
  const cwd = directoryWith({ [name]: start + record.repeat(count) + (name.endsWith('.json') ? ']}]}' : '') });
  const stderr = expect.stringMatching(message);
  // Node 24 has this much room for young objects, which a list cannot use.
  const env = { NODE_OPTIONS: `${SMALL_HEAP.env.NODE_OPTIONS} --max-semi-space-size=64` };
  expect(await ottla('ottla', ['seed', name], { env, cwd })).toMatchObject({ code: 1, stderr });
});

test('a file of records above 1 GiB is rejected by its size', async () => {
  const path = seedFile('topics: [{ name: t, recordsFile: r.jsonl }]', { 'r.jsonl': '' });
  truncateSync(join(dirname(path), 'r.jsonl'), 1024 ** 3 + 1);
  const stderr = expect.stringMatching(/kafka.yaml:1: topics\[0\].recordsFile: .*at most 1 GiB/);
  expect(await ottla('ottla', ['seed', path], SMALL_HEAP)).toMatchObject({ code: 1, stderr });
});
