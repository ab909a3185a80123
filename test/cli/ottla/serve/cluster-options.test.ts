/** Goal: a node understands the options and the fault file that its launcher passes, and errors name the mistake. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parseVoters } from '../../../../src/cli/instances/start-options.ts';
import { watchNetworkPartitionFile } from '../../../../src/cli/ottla/serve/network-partition-file.ts';
import { nodeOptions } from '../../../../src/cli/ottla/serve/node-options.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { nodeFileSystem } from '../../../../src/common/base/system/files/file-system.ts';
import { brokerConfigs } from '../../../../src/instances/options/broker-configs.ts';
import { ManualClock } from '../../../support/clock.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

const DIRECTORY_ID = 'mEYyVNs6Sc2VU2JDGAiiew';

describe('--initial-controllers', () => {
  test('names voters with their address and directory id', () => {
    const text = `1@localhost:9093:${DIRECTORY_ID}, 2@[::1]:9094:${DIRECTORY_ID}`;
    expect(parseVoters(text)).toEqual([
      { id: 1, host: 'localhost', port: 9093, directoryId: DIRECTORY_ID },
      { id: 2, host: '::1', port: 9094, directoryId: DIRECTORY_ID },
    ]);
  });

  test.each([
    ['', 'must be ID@HOST:PORT:DIRECTORY_ID, received ""'],
    [`localhost:9093:${DIRECTORY_ID}`, 'must be ID@HOST:PORT:DIRECTORY_ID'],
    ['1@localhost:9093', 'must be ID@HOST:PORT:DIRECTORY_ID'],
    ['1@localhost:9093:short', 'The directory id of controller 1 must be a UUID in base64, received "short"'],
  ])('rejects %j', (text, message) => {
    expect(() => parseVoters(text)).toThrow(message);
  });
});

test.each([
  ['--cluster-dir', { clusterDir: 'cluster', faultsFile: join('else', 'where', 'faults.json') }, 'cluster'],
  [
    '--faults alone, as launchers of 0.1.0 and 0.2.0 pass it',
    { faultsFile: join('old', 'node-1', 'faults.json') },
    'old',
  ],
  ['neither', {}, undefined],
])('a node learns the directory of its cluster from %s', (_, given, expected) => {
  const { http } = nodeOptions(
    { ephemeral: true, ...given },
    brokerConfigs({ ephemeral: true }, new TestIo()),
    { ...silentLogger, onPasswordReset() {} },
    new TestIo(),
    false,
  );
  expect(http).toMatchObject({ clusterDirectory: expected });
});

describe('the fault file', () => {
  let directory: string;
  let path: string;
  let file: { stop(): void } | undefined;
  const applied: (readonly number[])[] = [];
  beforeEach(() => {
    directory = createTempDir();
    path = join(directory, 'faults.json');
    applied.length = 0;
  });
  afterEach(() => {
    file?.stop();
    removeTempDir(directory);
  });
  const watch = () => {
    file = watchNetworkPartitionFile(path, systemClock, (nodeIds) => applied.push(nodeIds));
  };
  const write = (text: string) => nodeFileSystem.writeFileAtomically(path, text);

  test('is applied at the start and after each change, and each time a second file confirms it', async () => {
    write('{"cutOffFrom":[2,3]}');
    watch();
    expect(applied).toEqual([[2, 3]]);
    expect(nodeFileSystem.readFile(`${path}.applied`).toString()).toBe('{"cutOffFrom":[2,3]}');
    write('{"cutOffFrom":[]}');
    await until('the change is applied', () => applied.length === 2);
    expect(applied[1]).toEqual([]);
    expect(nodeFileSystem.readFile(`${path}.applied`).toString()).toBe('{"cutOffFrom":[]}');
  });

  test.runIf(process.platform === 'linux')(
    'is applied without a timer in a node that has run for a while',
    async () => {
      const clock = new ManualClock();
      file = watchNetworkPartitionFile(path, clock, (nodeIds) => applied.push(nodeIds));
      clock.advance(60_000);
      write('{"cutOffFrom":[2]}');
      await until('the change is applied', () => applied.length > 0);
      expect(applied).toEqual([[2]]);
    },
  );

  test.each(['no JSON', '{"cutOffFrom":"all"}', '[]'])('cuts no connection when it holds %j', (text) => {
    writeFileSync(path, text);
    watch();
    expect(applied).toEqual([[]]);
  });
});
