/** Goal: lines reach a terminal in the order of their writes, other processes can share it, and a consumer ends with its reader. */
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { BackgroundProcess, HAS_PTY, repository, run } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

const OTTLA = join(repository, 'bin/ottla');
let broker: Broker;
beforeAll(async () => {
  broker = await startBroker({ topics: [{ name: 'jobs', records: ['job-1', 'job-2'] }, 'copy'] });
});
afterAll(() => broker.close());

const env = () => ({ TERM: 'xterm', NODE: process.execPath, OTTLA, OTTLA_BOOTSTRAP_SERVERS: broker.bootstrapServers });
const onTerminal = (line: string) => [
  '-qfec',
  `stty cols 80; ottla() { "$NODE" "$OTTLA" "$@"; }; ${line}`,
  '/dev/null',
];

describe.skipIf(!HAS_PTY)('on a terminal', () => {
  test.each(['tail jobs', 'consume jobs --exit'])('%s prints heading, records and count in order', async (line) => {
    const { stdout } = await run('script', onTerminal(`ottla ${line}`), { env: env() });
    expect(stdout).toMatch(/jobs: 1 partition.*job-1.*job-2.*\n2 records/s);
  });

  test('a line of another process in the pipeline does not continue the progress line', async () => {
    const line = '{ echo a; read go; echo notice >&2; } | ottla produce copy';
    const terminal = new BackgroundProcess('script', onTerminal(`stty -echo; ${line}`), { env: env() });
    await terminal.untilPrinted(/Sent: 1 record/);
    terminal.child.stdin.write('\n');
    await until('it ends', () => terminal.exit);
    const [before = ''] = stripVTControlCharacters(terminal.stdout).split('notice');
    // The terminal wraps a line after its last column.
    expect(before.split(/[\r\n]/).at(-1)).toMatch(/^Sent: .{74}$/);
  });
});

// The pipes that Node gives a child process are sockets.
test.skipIf(process.platform !== 'linux').each(['tail -f jobs', 'consume jobs', 'consume jobs --group readers'])(
  '%s ends without another record when the reader has closed its socket',
  async (line) => {
    const consumer = new BackgroundProcess(process.execPath, [OTTLA, ...line.split(' ')], { env: env() });
    await consumer.untilPrinted(/job-2\n/);
    consumer.child.stdout.destroy();
    expect(await until('it ends', () => consumer.exit)).toEqual({ code: 0, signal: null });
    expect([consumer.stdout, consumer.stderr]).toEqual(['job-1\njob-2\n', '']);
  },
);
