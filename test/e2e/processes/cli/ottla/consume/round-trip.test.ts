/** Goal: shell pipes can copy, back up, edit and distribute a topic without losing a byte. */

import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Producer } from '../../../../../../src/client/producer/producer.ts';
import {
  BackgroundProcess,
  ottla,
  repository,
  run,
  type ServedBroker,
  serve,
} from '../../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../../support/system.ts';
import { until } from '../../../../../support/wait.ts';

let broker: ServedBroker;
let env: NodeJS.ProcessEnv;

beforeAll(async () => {
  broker = await serve(['--topic', 'odd:3', '--topic', 'work:4']);
  env = { OTTLA_BOOTSTRAP_SERVERS: broker.bootstrap, PATH: `${join(repository, 'bin')}:${process.env['PATH']}` };
});
afterAll(() => broker.stop());

async function shell(command: string): Promise<string> {
  const result = await run('bash', ['-o', 'pipefail', '-c', command], { env });
  expect(result).toMatchObject({ code: 0, stderr: '' });
  return result.stdout;
}

const ODD_VALUES = [
  null,
  Buffer.alloc(0),
  Buffer.from('two\nlines\r\n'),
  Buffer.from([0, 0xff, 0xfe, 0x0a, 0x80]),
  Buffer.from('{"id": 12345678901234567890}'),
  Buffer.from('null'),
  Buffer.from('\x1b[2J\u009b2J"\\'),
  Buffer.from(`large ${'ü'.repeat(100_000)}`),
];

async function produceOddRecords(): Promise<void> {
  const producer = await Producer.create(new Map([['bootstrap.servers', broker.bootstrap]]));
  await producer.connectTopic('odd');
  let timestampMs = Date.now() - 100_000;
  for (const key of ODD_VALUES.slice(0, 4)) {
    for (const value of ODD_VALUES) {
      const headers = [
        { key: 'same', value: Buffer.from('1') },
        { key: 'same', value },
        { key: '', value: null },
      ];
      const partition = timestampMs % 3;
      producer.send('odd', {
        key,
        value,
        headers: value === null ? [] : headers,
        partition,
        timestampMs: timestampMs++,
      });
    }
  }
  await producer.close();
}

test.skipIf(IS_WINDOWS)('a copy has the same keys, values, headers, timestamps and partitions', async () => {
  await produceOddRecords();
  await shell('ottla consume odd --exit --output json | ottla produce copy --create 3 --input json');
  const linesOf = async (topic: string) =>
    (await shell(`ottla consume ${topic} --exit --output json`)).split('\n').sort();
  const original = await linesOf('odd');
  expect(original).toHaveLength(4 * ODD_VALUES.length + 1);
  expect((await linesOf('copy')).map((line) => line.replace('"topic":"copy"', '"topic":"odd"'))).toEqual(original);
});

test.skipIf(IS_WINDOWS)('produce also accepts the JSON of the console consumer', async () => {
  const before = '--topic odd --from-beginning --max-messages 32 --output json';
  const consumer = `kafka-console-consumer --bootstrap-server ${broker.bootstrap} ${before} 2>/dev/null`;
  await shell(`${consumer} | ottla produce again --create 3 --input json`);
  const valuesOf = (topic: string) => shell(`ottla consume ${topic} --exit --output json | sed 's/.*"key"//' | sort`);
  expect(await valuesOf('again')).toBe(await valuesOf('odd'));
});

test.skipIf(IS_WINDOWS)('--tail shows the newest records, then new ones as they arrive', async () => {
  await shell("printf '1\\n2\\n3\\n' | ottla produce news --create 1");
  const tail = new BackgroundProcess(
    process.execPath,
    [join(repository, 'bin/ottla'), 'consume', 'news', '--tail', '1'],
    {
      env,
    },
  );
  await tail.untilPrinted(/^3\n/);
  await shell('echo 4 | ottla produce news');
  await tail.untilPrinted(/^3\n4\n$/);
  expect((await tail.stop('SIGINT')).code).toBe(130);
});

test.skipIf(IS_WINDOWS)('workers in one group share the piped lines, even if there are only a few', async () => {
  const workers = [1, 2].map(
    () =>
      new BackgroundProcess(
        process.execPath,
        [join(repository, 'bin/ottla'), 'consume', 'work', '--group', 'workers'],
        { env },
      ),
  );
  await until('both workers have partitions', async () => {
    const args = [
      '--bootstrap-server',
      broker.bootstrap,
      '--describe',
      '--group',
      'workers',
      '--members',
      '--output',
      'json',
    ];
    const { stdout } = await ottla('kafka-consumer-groups', args);
    const described: { members?: { assignment: unknown[] }[] }[] = JSON.parse(stdout);
    const sizes = described[0]?.members?.map(({ assignment }) => assignment.length);
    return sizes?.join() === '2,2';
  });
  await shell('seq 1 10 | ottla produce work');
  await until(
    'all lines were read',
    () =>
      workers
        .map(({ stdout }) => stdout)
        .join('')
        .split('\n').length === 11,
  );
  const shares = workers.map(({ stdout }) => stdout.trim().split('\n'));
  expect(shares.flat().toSorted()).toEqual(Array.from({ length: 10 }, (_, i) => `${i + 1}`).toSorted());
  for (const share of shares) expect(share.length).toBeGreaterThanOrEqual(4);
  for (const worker of workers) expect((await worker.stop('SIGINT')).code).toBe(130);
});
