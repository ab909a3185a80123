/** Goal: every generated test takes its seeds from test/support/seeds.ts, so that the soak gives it fresh ones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';
import { seedOf, seedsOf } from '../support/seeds.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

/** The files that choose seeds in another way, with the reasons. */
const EXCEPTIONS: Readonly<Record<string, string>> = {
  'test/server/log/directories.test.ts': 'the seed only drives a simulated disk, and makes ids',
  'test/e2e/simulation/main.ts': 'the soak passes the fresh seed as --from',
  'test/cli/ottla/produce/produce.test.ts': 'the seed only drives the partitioner',
};

/**
 * The ways around the shared seeds. A fixed seed may still be an argument, as in `{ random: seededRandom(1) }`: that makes the product
 * repeatable, and generates no cases.
 */
function bypassesIn(path: string, text: string): string[] {
  const hasSharedSeeds = /\bseeds?Of\(/.test(text) && text.includes("/support/seeds.ts'");
  const takesSeeds = /(?<!random: )seededRandom\((?!\d+\))|\(seed\) =>/.test(text);
  return [
    /\benv(?:\.|\[['"`])OTTLA_\w*(?:SEED|ORDERS)/.test(text) && 'it reads a seed from the environment',
    /\bconst \w+ = seededRandom\([\d_]+\)(?!\.bytes)|\bconst \w*SEED = [\d_]+;/.test(text) && 'it has a fixed seed',
    /\bfor \((?:let seed =|const seed of \[)|\.each\((?:\[|Array).*\(seed\) =>/.test(text) && 'it has fixed seeds',
    /\b(?:0x6d2b79f5|1103515245|1664525)\b/.test(text) && 'it has a generator of its own',
    path.endsWith('.test.ts') && takesSeeds && !hasSharedSeeds && 'it does not use seedOf or seedsOf',
  ].filter((bypass) => typeof bypass === 'string');
}

test('no generated test chooses its seeds by itself', () => {
  const files = projectFiles().filter((path) => /^test\/.*\.ts$/.test(path) && path !== 'test/tidy/seeds.test.ts');
  const found = files.flatMap((path) => bypassesIn(path, read(path)).map((bypass) => ({ path, bypass })));
  expect(found.filter(({ path }) => !(path in EXCEPTIONS))).toEqual([]);
  expect(Object.keys(EXCEPTIONS).filter((path) => !found.some((each) => each.path === path))).toEqual([]);
});

test.each([
  "const seed = Number(process.env['OTTLA_NEW_SEED'] ?? 1);",
  'const random = seededRandom(7);',
  'const SEED = 7;',
  'for (let seed = 1; seed < 9; seed++) play(seed);',
  "test.each([1, 2])('seed %i', (seed) => play(seed));",
  'play(seededRandom(round));',
])('this is found: %s', (text) => {
  expect(bypassesIn('new.test.ts', text)).not.toEqual([]);
});

test("the fresh seed moves the fixed ones, and a test's own variable wins", () => {
  const chosen = () => [seedOf(7, 'OTTLA_NEW_SEED'), seedsOf(1, 2, 'OTTLA_NEW_SEEDS')];
  vi.stubEnv('OTTLA_FRESH_SEED', undefined);
  expect(chosen()).toEqual([7, [1, 2]]);
  vi.stubEnv('OTTLA_FRESH_SEED', '1000');
  expect(chosen()).toEqual([1007, [1001, 1002]]);
  vi.stubEnv('OTTLA_NEW_SEED', '3');
  vi.stubEnv('OTTLA_NEW_SEEDS', '0,3');
  expect(chosen()).toEqual([3, [0, 1, 2]]);
  vi.stubEnv('OTTLA_NEW_SEEDS', '1-3');
  expect(chosen).toThrow('OTTLA_NEW_SEEDS must be SEED or FIRST,COUNT');
});
