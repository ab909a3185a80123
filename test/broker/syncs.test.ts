/** Goal: a broker waits for the disk only where that promises something, because on macOS each sync flushes the whole drive. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { type StartBrokerOptions, startBroker } from '../../src/index.ts';
import { removeFolder, temporaryFolder } from '../support/processes.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** The number of syncs in the life of a broker that gets a record. */
async function syncsOf(options: StartBrokerOptions): Promise<number> {
  const spies = (['fsync', 'fsyncSync', 'fdatasync', 'fdatasyncSync'] as const).map((name) => vi.spyOn(fs, name));
  syncBuiltinESMExports();
  const broker = await startBroker({ ...options, topics: ['t'] });
  await broker.produce('t', ['a']);
  await broker.close();
  return spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
}

test('a broker whose data is removed at its end never syncs', async () => {
  expect(await syncsOf({})).toBe(0);
});

test.each([
  ['dataDir', (dataDir: string) => ({ dataDir })],
  ['log.dirs', (folder: string) => ({ config: { 'log.dirs': `${folder}/a,${folder}/b` } })],
])('a broker that keeps data in %s syncs', async (_, optionsFor) => {
  const folder = temporaryFolder();
  onTestFinished(() => removeFolder(folder));
  expect(await syncsOf(optionsFor(folder))).toBeGreaterThan(0);
});
