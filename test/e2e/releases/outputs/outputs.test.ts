/** Goal: the recorded outputs cover every command, and their comparison accepts exactly the changes that a release may make. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { releaseDirectory } from '../builds.ts';
import { Surface } from '../surface.ts';
import { missingCases } from './completeness.ts';
import { differences, RECORDED_RELEASES, type Result, readRecordings, recordingOf } from './recording.ts';

describe.each(RECORDED_RELEASES)('the outputs of %s', (version) => {
  const surface = Surface.parse(readFileSync(join(releaseDirectory(version), 'surface.txt'), 'utf8'));
  const releases = RECORDED_RELEASES.slice(0, RECORDED_RELEASES.indexOf(version) + 1);
  const recordings = releases.flatMap((release) => [...readRecordings(release).values()].flat());

  test('have a success and a failure of every command, as text and as JSON', () => {
    expect(missingCases(surface, recordings)).toEqual([]);
  });

  test('are incomplete without the failures of one subcommand', () => {
    const fewer = recordings.filter(({ command, code }) => code === 0 || !command.startsWith('ottla groups reset'));
    expect(missingCases(surface, fewer)).toEqual([
      'ottla groups reset: failure as text',
      'ottla groups reset: failure as JSON',
    ]);
  });
});

const json: Result = {
  command: 'ottla topics create a --output json',
  label: 'fails',
  code: 1,
  stdout: '[{"topic":"a","created":false,"outcome":"refused","error":"it exists","pid":7,"id":null}]\n',
};
const table: Result = {
  command: 'ottla topics',
  label: 'table',
  code: 0,
  stdout: 'Topic  Partitions  Records  Size  Kept  Read by\na  2  2  5 B  7 days  g (3 behind)\n',
};
const data: Result = { command: 'ottla consume a', label: 'data', code: 0, stdout: 'tea\nnull\n' };
const prose: Result = { command: 'ottla stop', label: 'prose', code: 0, stdout: 'stopped it\n' };
const silent: Result = { ...json, stdout: '' };

type Change = [name: string, result: Result, from: string | RegExp, to: string];

function differencesAfter(...[, result, from, to]: Change): string[] {
  const stdout = result.stdout.replace(from, to);
  expect(stdout).not.toBe(result.stdout);
  return differences(recordingOf(result), { ...result, stdout });
}

test.each<Change>([
  ['a new field', json, '{', '{"code":"exists",'],
  ['another message', json, 'it exists', 'already exists'],
  ['another pid', json, '7', '8'],
  ['a JSON error in place of no output', silent, '', '{"error":"no"}\n'],
  ['a renamed column', table, 'Kept', 'Retention'],
  ['other prose in a cell', table, '3 behind', 'lag 3'],
  ['other prose', prose, 'stopped it', 'Stopped.'],
])('%s is compatible', (...change) => {
  expect(differencesAfter(...change)).toEqual([]);
});

test.each<Change>([
  ['a renamed field', json, 'created', 'isCreated'],
  ['a missing null', json, ',"id":null', ''],
  ['another type', json, '7', '"7"'],
  ['an object in place of a message', json, '"it exists"', '{"message":"it exists"}'],
  ['another enumerated value', json, 'refused', 'rejected'],
  ['an object in place of an array', json, /[[\]]/g, ''],
  ['a further item', json, ']', ',{}]'],
  ['a line of JSON over several lines', json, '{', '\n{'],
  ['a second JSON value', json, '\n', '\n{"error":"no"}\n'],
  ['a text error in place of no output', silent, '', 'error\n'],
  ['a JSON error without --output json', { ...silent, command: 'ottla stop' }, '', '{"error":"no"}\n'],
  ['a new column', table, /\n/g, '  x\n'],
  ['a missing column', table, / {2}(?:Size|5 B)/g, ''],
  ['a swap of columns with equal cells', table, 'Partitions  Records', 'Records  Partitions'],
  ['a swap of renamed columns', table, /Kept.*/s, 'Groups  Retention\na  2  2  5 B  g (lag 3)  7 days\n'],
  ['another number in a cell', table, '2  2', '2  ~2'],
  ['a line below a table', table, /$/, '1 topic\n'],
  ['other data', data, 'null', ''],
  ['a missing line end', data, /\n$/, ''],
])('%s is a break', (...change) => {
  expect(differencesAfter(...change)).toHaveLength(1);
});

test('another exit code is a break', () => {
  expect(differences(recordingOf(json), { ...json, code: 2 })).toEqual([
    `${json.command}: the exit code was 1, and is 2`,
  ]);
});
