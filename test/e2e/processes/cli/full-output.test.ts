/** Goal: a command whose output cannot be written ends with 1, and commits no record that was lost. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { createTempDir, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';

let broker: Broker;
let directory: string;
const RECORDS = Array.from({ length: 50 }, (_, i) => `record ${i}`.padEnd(100));
beforeAll(async () => {
  broker = await startBroker({ topics: [{ name: 't', records: RECORDS }] });
  directory = createTempDir();
});
afterAll(async () => {
  await broker.close();
  removeTempDir(directory);
});

function shell(before: string, command: string, target: string) {
  const line = `${before} exec "$0" "$1" ${command} --bootstrap-server ${broker.bootstrapServers} > "$2"`;
  return run('sh', ['-c', line, process.execPath, join(repository, 'bin/ottla'), target], {
    env: { NODE_DISABLE_COMPILE_CACHE: '1' },
  });
}

describe.skipIf(process.platform !== 'linux')('output that is lost', () => {
  test('a file that takes only a part of the last write fails the command', async () => {
    const { code, stderr } = await shell("trap '' XFSZ; ulimit -f 1;", 'consume t --exit', join(directory, 'backup'));
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('the output is incomplete') });
  });

  test.each([
    ['own', 'consume t --exit'],
    ['console', 'console-consumer --topic t --from-beginning --max-messages 50'],
  ])('the %s consumer leaves the records to the next one', async (group, command) => {
    expect((await shell('', `${command} --group ${group}`, '/dev/full')).code).toBe(1);
    const next = await ottla('ottla', [
      'consume',
      't',
      '--exit',
      '--group',
      group,
      '--bootstrap-server',
      broker.bootstrapServers,
    ]);
    expect(next.stdout).toBe(`${RECORDS.join('\n')}\n`);
  });
});
