/** Goal: the generated regions of the reference are current, and cover the library. `npm run reference -- --regions` updates them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ENTRY_POINTS, libraryExports } from '../../scripts/reference/library.ts';
import { pagesWithRegions } from '../../scripts/reference/regions.ts';
import { loadTypeScript } from '../../scripts/reference/typescript.ts';
import { optionsAcceptedBy } from '../../src/node/options/table.ts';

const root = join(import.meta.dirname, '../..');

/** Each step blocks for seconds. In between, vitest must read the replies to its messages, or it takes them for lost. */
async function afterPendingIo<T>(step: () => T): Promise<T> {
  await setImmediate();
  return step();
}

await afterPendingIo(() => loadTypeScript(root));
const EXPORTS = await afterPendingIo(() => libraryExports(root));
const PAGES = await afterPendingIo(() => pagesWithRegions(root));

test.each([...PAGES])('%s has no stale region', (path, text) => {
  expect(readFileSync(join(root, path), 'utf8')).toBe(text);
});

test('the reference has the entry points of the package', () => {
  const { exports }: { exports: object } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.keys(exports).filter((path) => path !== './package.json');
  expect(entries.map((path) => `ottla${path.slice(1)}`)).toEqual(Object.keys(ENTRY_POINTS));
});

test('each export has a declaration or members to show', () => {
  const empty = EXPORTS.filter(({ declaration, members }) => declaration === undefined && members.length === 0);
  expect(empty.map(({ name }) => name)).toEqual(['ClusterError']);
});

test.each([
  ['StartBrokerOptions', 'startBroker'],
  ['StartClusterOptions', 'startCluster'],
] as const)('%s has the options that the table of start options gives to %s', (type, starter) => {
  const members = EXPORTS.flatMap(({ name, members }) => (name === type ? members : []));
  expect(members.map(({ name }) => name).sort()).toEqual(
    optionsAcceptedBy(starter)
      .map(([name]) => name)
      .sort(),
  );
});
