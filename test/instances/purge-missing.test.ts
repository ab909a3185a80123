/** Goal: `ps` folds the stopped instances whose data is gone, and `purge --missing` removes only their records and logs. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ottla } from '../support/ottla.ts';
import { answerPrompts } from '../support/prompts.ts';
import { DataHome, format, METADATA_SEGMENT, remove, write } from './data-home.ts';

function setUp() {
  const home = new DataHome();
  const [shop, gone] = [home.addBroker('shop'), home.addBroker('gone')];
  for (const { directory } of [gone, home.addCluster('lab')]) remove(directory);
  const run = (line: string, terminal = false) => ottla(line, { env: home.env, terminal, columns: 200 });
  return { home, shop, gone, run };
}

test('on a terminal they share one line, and a pipe has a row for each', async () => {
  const { run } = setUp();
  const { stdout } = await run('ps', true);
  expect(stdout).toMatch(/^NAME.*\nshop .*\nMissing data: gone, lab\. .*\s+ottla purge --missing\n$/);
  expect((await run('ps')).stdout).toMatch(/^gone +broker +missing .*\nlab +cluster +missing /m);
});

test('everything else stays', async () => {
  const { home, shop, gone, run } = setUp();
  const running = home.addBroker('running');
  running.run();
  const second = home.path('second');
  const split = home.addBroker('split', { entry: { dataDirs: [home.path('disk/split'), second] } });
  format(second, split.node.clusterId);
  const shared = home.addBroker('shared', { entry: { logPath: shop.node.logPath } });
  const outside = home.addBroker('outside', { entry: { logPath: home.path('kafkaServer.out') } });
  const elsewhere = home.addBroker('elsewhere', { entry: { scope: 'container' } });
  write(home.path(`ottla/run/container/${process.pid}.json`));
  for (const { directory } of [running, split, shared, outside, elsewhere]) remove(directory);
  const halfPurged = home.addBroker('half-purged').directory;
  remove(halfPurged);
  write(join(halfPurged, 'ottla-security.json'));
  const { directory } = home.addBroker('replaced');
  format(directory);
  const { code, stdout } = await run('purge --missing --yes --output json');
  const removed = ['gone', 'lab', 'outside', 'replaced', 'shared'].map((name) => ({ event: 'removed', name }));
  expect([
    code,
    ...stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)),
  ]).toMatchObject([0, ...removed]);
  expect(home.names()).toEqual(['elsewhere', 'half-purged', 'running', 'shop', 'split']);
  const kept = [shop.node.logPath, outside.node.logPath, join(directory, METADATA_SEGMENT)];
  expect([...kept, gone.node.logPath].filter(existsSync)).toEqual(kept);
});

test('it needs --yes and no name, and says that the selection stays', async () => {
  const { home, run } = setUp();
  await run('profile use gone');
  for (const line of ['purge --missing', 'purge --missing gone --yes']) expect((await run(line)).code).toBe(1);
  expect(home.names()).toEqual(['gone', 'lab', 'shop']);
  expect((await run('purge --missing --yes')).stdout).toMatch(/2 instances.*"gone" is still selected/);
  expect(await run('purge --missing')).toMatchObject({ code: 0 });
});

describe('on a terminal', () => {
  let duringPrompt: () => void;
  answerPrompts(() => {
    duringPrompt();
    return true;
  });

  test('it removes only what the prompt has named, and is still gone', async () => {
    const { home, shop, gone, run } = setUp();
    duringPrompt = () => {
      remove(shop.directory);
      format(gone.directory, gone.node.clusterId);
    };
    expect(await run('purge --missing', true)).toMatchObject({ code: 0 });
    expect(home.names()).toEqual(['gone', 'shop']);
  });
});
