/** Goal: a broker without a data directory of its own leaves nothing on a strict disk, also when its process ends at once. */
import { mkdirSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDir, ottla, removeTempDir, repository, run, serve } from '../../../support/processes.ts';

const LAYER = join(repository, 'test/e2e/strict-disk/strict-disk.cjs');

function strictDisk() {
  const home = realpathSync(createTempDir());
  onTestFinished(() => removeTempDir(home));
  const disk = join(home, 'disk');
  mkdirSync(disk);
  const env = { OTTLA_STRICT_DISK: home, TMPDIR: disk, NODE_OPTIONS: `--require "${LAYER}"` };
  const remains = () =>
    [...readdirSync(home), ...readdirSync(disk)].filter((name) => /^(violations|ottla-(?!running))/.test(name));
  return { env, remains };
}

test.each(['await broker.close()', 'process.exit()'])('startBroker, then %s, leaves no files', async (ending) => {
  const { env, remains } = strictDisk();
  const script = `
    const { startBroker } = await import('./dist/index.js');
    const broker = await startBroker({ topics: ['t'] });
    await broker.produce('t', ['a']);
    ${ending};`;
  expect(await run(process.execPath, ['--input-type=module', '-e', script], { env })).toMatchObject({
    code: 0,
    stderr: '',
  });
  expect(remains()).toEqual([]);
});

test.each(['SIGTERM', 'SIGUSR2'] as const)('serve --ephemeral, then %s, leaves no files', async (signal) => {
  const { env, remains } = strictDisk();
  // This ends the process as a second Ctrl-C does.
  const exit = "--import data:text/javascript,process.on('SIGUSR2',()=>process.exit())";
  const broker = await serve(['--topic', 't'], { env: { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS} ${exit}` } });
  expect(remains()).toHaveLength(1);
  expect(await broker.stop(signal)).toMatchObject({ code: 0 });
  expect(remains()).toEqual([]);
});

test('the nodes of `ottla exec --brokers 3` are on the strict disk, and reject a name that it cannot keep apart', async () => {
  const { env, remains } = strictDisk();
  const create = [process.execPath, join(repository, 'bin/kafka-topics'), '--create', '--topic', 'Orders'];
  const { code, stdout } = await ottla('ottla', ['exec', '--brokers', '3', '--topic', 'orders', '--', ...create], {
    env,
  });
  expect([code, stdout]).toEqual([1, expect.stringMatching(/Topic 'Orders' cannot be stored: .* is case-insensitive/)]);
  expect(remains()).toEqual([]);
});
