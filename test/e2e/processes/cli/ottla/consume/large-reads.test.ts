/** Goal: readers that use their memory again print every byte right, also into a pipe that is read in fits and starts. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { seededRandom } from '../../../../../../src/common/base/random.ts';
import { type Broker, startBroker } from '../../../../../../src/index.ts';
import { repository } from '../../../../../support/processes.ts';
import { seedOf } from '../../../../../support/seeds.ts';

const PARTITIONS = 12;
const random = seededRandom(seedOf(1));
const values = Array.from(
  { length: 12_000 },
  (_, i) => `${i} ${String(i).repeat(random.int(i % 50 === 0 ? 20_000 : 400))}`,
);
let broker: Broker;

beforeAll(async () => {
  broker = await startBroker({ topics: [{ name: 'large', partitions: PARTITIONS }] });
  await broker.produce(
    'large',
    values.map((value, i) => ({ value, partition: i % PARTITIONS })),
  );
});
afterAll(() => broker.close());

/** Reads the lines of a tool, and stops reading now and then, so that the pipe fills. */
async function linesOf(program: string, args: readonly string[]): Promise<string[]> {
  const all = [join(repository, 'bin', program), ...args, '--bootstrap-server', broker.bootstrapServers];
  const chunks: Buffer[] = [];
  for await (const chunk of spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'ignore'] }).stdout) {
    if (chunks.push(chunk) % 40 === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return Buffer.concat(chunks).toString().split('\n').slice(0, -1);
}

test.each([
  ['ottla', ['consume', 'large', '-e']],
  ['ottla', ['consume', 'large', '-e', '-g', 'large']],
  ['ottla', ['consume', 'large', '-e', '--tail', `${values.length}`]],
  ['kafka-console-consumer', ['--topic', 'large', '--from-beginning', '--max-messages', `${values.length}`]],
])('%s %j prints each record exactly once', async (program, args) => {
  const lines = await linesOf(program, args);
  const wrong = lines.filter((line) => line !== values[Number.parseInt(line, 10)]);
  expect([wrong.length, lines.length, new Set(lines).size]).toEqual([0, values.length, values.length]);
});
