/** Goal: a short option means the same in each of ottla's own commands. */

import { expect, test } from 'vitest';
import { command as consume } from '../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../src/cli/ottla/produce/command.ts';
import { ottlaCommandParsers } from '../../support/commands.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { runCaptured } from '../../support/tool-io.ts';

const MEANINGS: Record<string, RegExp> = {
  b: /^bootstrap-server$/,
  c: /^configs?$/,
  d: /^detach$/,
  e: /^exit$/,
  f: /^format$/,
  g: /^group$/,
  h: /^help$/,
  H: /^header$/,
  k: /^key$/,
  K: /^key-separator$/,
  n: /^(max|num|count|last|lines)$/,
  o: /^offset$/,
  p: /^partitions?$/,
  r: /^(replication-factor|rf)$/,
  t: /^topic$/,
  v: /^volumes$/,
  w: /^watch$/,
  X: /^command-property$/,
  y: /^yes$/,
  z: /^compression$/,
  Z: /^tombstone$/,
};

test('each letter has one meaning, except where it is that of docker compose or tail', async () => {
  const commands = (await ottlaCommandParsers()).filter(({ path }) => !path.startsWith('ottla compose'));
  const all = commands.flatMap(({ path, options }) =>
    options.flatMap(({ short, long, hidden }) =>
      short && !hidden ? `${path.replace('ottla ', '')} ${short} ${long}` : [],
    ),
  );
  const others = all.filter((line) => {
    const [, letter = '', long = ''] = /-(\w) --(.*)$/.exec(line) ?? [];
    return MEANINGS[letter]?.test(long) !== true;
  });
  expect(others.sort()).toEqual(['cluster logs -f --follow', 'logs -f --follow', 'tail -f --follow']);
  expect(all).toEqual(
    expect.arrayContaining([
      'wait -g --group',
      'fault add -t --topic',
      'doctor -b --bootstrap-server',
      'cluster start -r --rf',
    ]),
  );
});

test('a record goes in and out with the letters of kcat', async () => {
  const bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }]);
  try {
    const to = ['-b', bench.broker.bootstrapServers, '-t', 'orders', '-p', '2'];
    const sent = [
      await runCaptured(produce, [...to, '-k', 'anna', '-H', 'a=b:c', '-H', 'd:e'], { stdin: 'tea\n' }),
      await runCaptured(produce, [...to, '-K', ':'], { stdin: 'ben:\x1b[2J\n' }),
    ];
    expect(sent.map(({ code, stderr }) => [code, stderr])).toEqual([
      [0, ''],
      [0, ''],
    ]);
    const read = [...to, '-e', '-f', '%k %h %s\\n'];
    expect((await runCaptured(consume, read)).stdout).toBe('anna a=b:c,d=e tea\nben  \x1b[2J\n');
    expect((await runCaptured(consume, read, { terminal: true })).stdout).toBe('anna a=b:c,d=e tea\nben  \\x1b[2J\n');
    expect((await runCaptured(produce, ['other', ...to])).stderr).toMatch(
      /^ottla produce: too many arguments: expected one topic\. .*--file PATH\n$/,
    );
  } finally {
    await bench.close();
  }
});
