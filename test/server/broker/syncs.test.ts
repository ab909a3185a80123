/** Goal: a broker waits for the disk only where that promises something, because on macOS each sync flushes the whole drive. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { type StartBrokerOptions, startBroker } from '../../../src/index.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** The number of syncs in the life of a broker that gets a record. */
async function syncsOf(options: StartBrokerOptions): Promise<number> {
  const opens = vi.spyOn(fs, 'openSync');
  const spies = (['fsync', 'fsyncSync', 'fdatasync', 'fdatasyncSync'] as const).map((name) => vi.spyOn(fs, name).mock);
  syncBuiltinESMExports();
  const broker = await startBroker({ ...options, topics: ['t'] });
  await broker.produce('t', ['a']);
  await broker.close();
  // Files of other tests may still be synced in this process.
  const { calls, results, invocationCallOrder } = opens.mock;
  const isOwn = (descriptor: number, order = 0): boolean => {
    const last = results.findLastIndex(({ value }, i) => value === descriptor && (invocationCallOrder[i] ?? 0) < order);
    return String(calls[last]?.[0]).startsWith(broker.dataDir);
  };
  return spies.flatMap((spy) => spy.calls.filter(([descriptor], i) => isOwn(descriptor, spy.invocationCallOrder[i])))
    .length;
}

test('a broker whose data is removed at its end never syncs', async () => {
  expect(await syncsOf({})).toBe(0);
});

test.each([
  ['dataDir', (dataDir: string) => ({ dataDir })],
  ['log.dirs', (directory: string) => ({ config: { 'log.dirs': `${directory}/a,${directory}/b` } })],
])('a broker that keeps data in %s syncs', async (_, optionsFor) => {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  expect(await syncsOf(optionsFor(directory))).toBeGreaterThan(0);
});
