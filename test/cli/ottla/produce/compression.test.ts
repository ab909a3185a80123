/** Goal: `ottla produce -z` chooses the codec of the batches, whatever the settings say. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { startBroker } from '../../../../src/index.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { runCaptured } from '../../../support/tool-io.ts';

/** In the order of their numbers in a batch's attributes. */
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const ATTRIBUTES_POSITION = 21;

test('each codec is in the stored batch', async () => {
  const dataDir = createTempDir();
  onTestFinished(() => removeTempDir(dataDir));
  await using broker = await startBroker({ dataDir, topics: CODECS });
  for (const [number, codec] of CODECS.entries()) {
    const line = [codec, '-b', broker.bootstrapServers, '-z', codec, '-X', 'compression.codec=gzip'];
    expect(await runCaptured(produce, line, { stdin: `${'tea '.repeat(500)}\n` })).toMatchObject({
      code: 0,
      stderr: '',
    });
    const directory = join(dataDir, `${codec}-0`);
    const segment = readdirSync(directory).find((name) => name.endsWith('.log')) ?? '';
    expect(readFileSync(join(directory, segment)).readInt16BE(ATTRIBUTES_POSITION) & 7).toBe(number);
  }
});
