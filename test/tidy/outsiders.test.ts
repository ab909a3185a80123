/** Goal: code outside the broker sees it only through its declared interfaces, and a node is assembled in one place. */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';

const source = new URL('../../src/', import.meta.url);
const files = readdirSync(source, { recursive: true, encoding: 'utf8' })
  .filter((path) => /\.tsx?$/.test(path))
  .map((path) => path.replaceAll('\\', '/'))
  .map((path) => ({ path, text: readFileSync(new URL(path, source), 'utf8') }));

const pathsWith = (pattern: RegExp): string[] => files.filter(({ text }) => pattern.test(text)).map(({ path }) => path);

/** The files of src/broker that the files in a folder import. */
function brokerFilesOf(folder: string): string[] {
  const imported = files
    .filter(({ path }) => path.startsWith(`${folder}/`))
    .flatMap(({ path, text }) =>
      Array.from(text.matchAll(/'(\.\.?\/[^']+\.ts)'/g), ([, target = '']) => posix.join(posix.dirname(path), target)),
    );
  return [...new Set(imported.filter((path) => path.startsWith('broker/')))].map((path) => path.slice(7)).sort();
}

test.each([
  ['doctor', ['broker-view.ts', 'faults/types.ts']],
  ['metrics', ['broker-view.ts']],
  ['control', ['broker-view.ts', 'faults/types.ts', 'operations.ts']],
  ['page', ['broker-view.ts']],
  ['testing', []],
  ['http', ['broker-view.ts', 'http-gateway.ts']],
  ['node', ['broker-view.ts', 'http-gateway.ts', 'index.ts', 'operations.ts']],
  ['tools/ottla', []],
])('of the broker, %s imports only %j', (folder, allowed) => {
  expect(brokerFilesOf(folder)).toEqual(allowed);
});

test('only tests use the internals of a broker', () => {
  // Texts with the names of Java's classes have this word, too.
  expect(pathsWith(/(?<!['`][\w.]+)\.internals\b|[{,] internals\b/)).toEqual([]);
});

test("no file that is loaded on demand imports the code of the broker's entry", () => {
  expect(pathsWith(/^import \{[^}]*\} from '[./]+\/broker\/index\.ts'/m).sort()).toEqual(['node/start-node.ts']);
});

test('only startNode starts a broker and builds its HTTP entry', () => {
  expect(pathsWith(/\bBrokerServer\.start\(/)).toEqual(['node/start-node.ts']);
  expect(pathsWith(/\bnew HttpEntry\(/)).toEqual(['node/start-node.ts']);
});

test("only the operations and Kafka's tools send the changes of topics and groups", () => {
  const calls =
    'createTopics|createPartitions|deleteTopics|deleteRecords|deleteGroups|alter(?:Consumer|Share)GroupOffsets';
  const users = pathsWith(new RegExp(`import {[^}]*\\b(?:${calls})\\b[^}]*} from '[./]*client/admin/`));
  expect(users).toContain('operations/create-topics.ts');
  // The registry creates its own topic, and tells nobody.
  expect(users.filter((path) => !/^(?:operations|tools\/kafka|tools\/shared\/groups)\//.test(path))).toEqual([
    'registry/store/schemas-topic.ts',
  ]);
});
