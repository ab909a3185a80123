/**
 * Goal: `kcat -P` and `ottla produce` store the same records for generated separators, lines, files and options. The generator
 * leaves out the differences on purpose, which docs/reference/differences.md lists.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/produce/command.ts';
import { type Random, seededRandom } from '../../../../src/common/base/random.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { createTempDir, isMissing, removeTempDir, run } from '../../../support/processes.ts';
import { seedOf, seedsOf } from '../../../support/seeds.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const SEEDS = seedsOf(1, 40);

/** Pieces of a separator, as they are typed and as bytes in hex. The generator takes the meaning of `\x` from no parser. */
const PIECES: readonly (readonly [typed: string, hex: string])[] = [
  [':', '3a'],
  ['|', '7c'],
  [' ', '20'],
  ['§', 'c2a7'],
  ['→', 'e28692'],
  ['\\t', '09'],
  ['\\x1f', '1f'],
  ['\\x1', '01'],
  ['\\x7C', '7c'],
  ['\\xa7', 'a7'],
  ['\\xFE', 'fe'],
  ['\\x0001', '01'],
  ['\\x13b', '3b'],
  ['\\x0x2c', '2c'],
  ['\\r', '5c72'],
  ['\\q', '5c71'],
];
const WORDS = ['', '', 'a', 'tea', ' two words ', 'é', '😀', '\\t', '\\x1f', '"', '{"id":1}', 'x'.repeat(300)];

const pick = <T>(random: Random, list: readonly T[]): T => list[random.int(list.length)] as T;
const some = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

function linesCase(random: Random): { argv: string[]; stdin: Buffer; count: number } {
  const pieces = some(random.int(4), () => pick(random, PIECES));
  const separator = Buffer.from(pieces.map(([, hex]) => hex).join(''), 'hex');
  // A part may hold the separator again, or only its beginning.
  const part = (): Buffer =>
    Buffer.concat([
      Buffer.from(pick(random, WORDS)),
      separator.subarray(0, random.int(3) === 0 ? random.int(separator.length + 1) : 0),
    ]);
  const line = (): Buffer => Buffer.concat([part(), pieces.length === 0 ? Buffer.from('.') : separator, part()]);
  const lines = [Buffer.concat([Buffer.from('the first key'), line()]), ...some(random.int(40), line)];
  const stdin = Buffer.concat(lines.flatMap((bytes) => [bytes, Buffer.from('\n')]));
  const keys = pieces.length > 0 ? ['-K', pieces.map(([typed]) => typed).join('')] : pick(random, [[], ['-k', 'é']]);
  const argv = [...keys, ...pick(random, [[], ['-Z']]), ...pick(random, [[], ['-H', 'a=b=c', '-H', 'a=']])];
  return { argv, stdin: stdin.subarray(0, stdin.length - random.int(2)), count: lines.length };
}

describe.skipIf(isMissing('kcat'))('kcat and ottla', () => {
  let broker: Broker;
  let directory: string;
  beforeAll(async () => {
    broker = await startBroker();
    directory = createTempDir();
  });
  afterAll(async () => {
    await broker.close();
    removeTempDir(directory);
  });

  const stored = async (topic: string) =>
    (await broker.records(topic)).map(({ keyBytes, valueBytes, headers }) => ({
      key: keyBytes?.toString('latin1'),
      value: valueBytes?.toString('latin1'),
      headers,
    }));

  async function compare(name: string, argv: string[], stdin: Buffer, files: string[], count: number): Promise<void> {
    const server = ['-b', broker.bootstrapServers];
    await Promise.all([broker.createTopic(`kcat-${name}`), broker.createTopic(`ottla-${name}`)]);
    const asOptions = files.flatMap((file) => ['--file', file]);
    const results = await Promise.all([
      run('kcat', ['-P', ...server, '-t', `kcat-${name}`, ...argv, ...files], { input: stdin }),
      runCaptured(tool, [...server, '-t', `ottla-${name}`, ...argv, ...asOptions], { stdin }),
    ]);
    expect(results, argv.join(' ')).toMatchObject([{ code: 0 }, { code: 0 }]);
    const expected = await stored(`kcat-${name}`);
    expect(expected).toHaveLength(count);
    expect(await stored(`ottla-${name}`), argv.join(' ')).toEqual(expected);
  }

  test.each(SEEDS)('store the same lines, seed %i', async (seed) => {
    const { argv, stdin, count } = linesCase(seededRandom(seed));
    await compare(`lines-${seed}`, argv, stdin, [], count);
  });

  test('store the same files', async () => {
    const random = seededRandom(seedOf(1));
    const contents = [Buffer.from('\ufeff{\r\n}\r\n'), ...some(8, () => random.bytes(1 + random.int(100_000)))];
    const files = contents.map((content, index) => {
      writeFileSync(join(directory, String(index)), content);
      return join(directory, String(index));
    });
    await compare('files', ['-k', 'anna', '-H', 'via=web'], Buffer.alloc(0), files, files.length);
  });
});
