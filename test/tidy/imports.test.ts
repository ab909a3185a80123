/** Goal: every import of src follows the layers of docs/ARCHITECTURE.md, and that page shows the real tree. */
import { expect, test } from 'vitest';
import { commandEdgeOf, directoryCycles, importsOf, LAYERS, layerOf, TREE, violationOf } from './import-check.ts';
import { IMPORTS_BETWEEN_COMMANDS } from './import-control.ts';
import { isBelow, SOURCE_FILES } from './source-files.ts';

const IMPORTS = SOURCE_FILES.flatMap(importsOf);
const PATHS = SOURCE_FILES.map(({ path }) => path);

test('the page lists every layer, and only existing paths', () => {
  expect(PATHS.filter((path) => layerOf(path) < 0)).toEqual([]);
  const listed = [...LAYERS, ...TREE.flatMap(({ path, firstFile }) => (firstFile ? `${path}/${firstFile}` : []))];
  expect(listed.filter((entry) => !PATHS.some((path) => isBelow(path, entry)))).toEqual([]);
});

test('no import breaks a rule', () => {
  const broken = IMPORTS.filter(violationOf);
  expect(broken.map((edge) => `${edge.from} imports ${edge.to}: ${violationOf(edge)}`)).toEqual([]);
});

const WITHOUT_CYCLES = ['cli', 'local/compose', 'admin/inspect'];

test.each(WITHOUT_CYCLES)('no directories of %s import each other', (parent) => {
  const imports = IMPORTS.filter(({ from }) => isBelow(from, parent));
  expect(imports.length).toBeGreaterThan(0);
  expect(directoryCycles(imports)).toEqual([]);
});

test('each allowed import between commands is still needed', () => {
  const used = new Set(IMPORTS.map(commandEdgeOf));
  expect(Object.keys(IMPORTS_BETWEEN_COMMANDS).filter((edge) => !used.has(edge))).toEqual([]);
});

test.each([
  ['common/base/a.ts', "import { b } from './b';", 'no file extension'],
  ['common/base/a.ts', "import type { B } from '../../client/b.ts';", 'a higher layer'],
  ['server/log/a.ts', "export * from '../raft/b.ts';", 'a higher layer'],
  ['server/broker/listeners/a.ts', "await import(\n'../handlers/b.ts');", 'a higher layer'],
  ['server/broker/handlers/a.ts', "import '../b.ts';", 'a higher layer'],
  ['server/broker/handlers/a.ts', "import type { B } from '../diagnostics/b.ts';", 'a higher layer'],
  ['server/broker/force/a.ts', "import type { B } from '../diagnostics/b.ts';", 'a higher layer'],
  ['client/a.ts', "import { b } from '../server/log/b.ts';", 'not in import-control.ts'],
  ['client/a.ts', "import chalk from 'chalk';", 'not in import-control.ts'],
  ['http/a.ts', "import type { B } from '../server/broker/broker-view.ts';", undefined],
  ['http/a.ts', "import { b } from '../server/broker/broker-view.ts';", 'not in import-control.ts'],
  ['http/a.ts', "import type { B } from '../server/broker/b.ts';", 'not in import-control.ts'],
  ['cli/kafka/dump-log/a.ts', "import { b } from '../../../server/log/b.ts';", undefined],
  ['cli/kafka/topics/a.ts', "import { b } from '../../../server/log/b.ts';", 'not in import-control.ts'],
  ['server/broker/handlers/00-a.ts', "import { b } from './01-b.ts';", 'another handler'],
  ['cli/kafka/acls/a.ts', "import { b } from '../topics/b.ts';", 'another command'],
  ['cli/kafka/group-tools/a.ts', "import type { B } from '../groups/b.ts';", 'another command'],
])('in %s, %j has the violation: %s', (path, text, violation) => {
  expect(importsOf({ path, text }).map(violationOf)).toEqual([violation]);
});

test.each([
  ['a/1>b/1 b/2>c/1 a/1>c/1 a/1>a/2', []],
  ['a/x/1>b/1 b/2>a/y/1', ['a -> b', 'b -> a']],
  ['a/1>b/1 b/1>c/1 c/1>a/1 c/1>d/1', ['a -> b', 'b -> c', 'c -> a']],
  ['a/1>a/x/1 a/x/1>a/2', ['a/* -> a/x', 'a/x -> a/*']],
])('the imports %s have the cycle %j', (edges, cycle) => {
  const imports = edges.split(' ').map((edge) => edge.split('>'));
  expect(directoryCycles(imports.map(([from = '', to = '']) => ({ from, to, isType: false })))).toEqual(cycle);
});
