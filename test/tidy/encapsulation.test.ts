/** Goal: code outside the broker sees it only through its declared interfaces, and a node is assembled in one place. */
import { expect, test } from 'vitest';
import { SOURCE_FILES } from './source-files.ts';

const pathsWith = (pattern: RegExp): string[] =>
  SOURCE_FILES.filter(({ text }) => pattern.test(text)).map(({ path }) => path);

test('only tests use the internals of a broker', () => {
  // Texts with the names of Java's classes have this word, too.
  expect(pathsWith(/(?<!['`][\w.]+)\.internals\b|[{,] internals\b/)).toEqual([]);
});

test("only the diagnostics and the views read the coordinator's histories", () => {
  expect(pathsWith(/\.events\.(?:histories|eventsOf|recentCommits)\b|\bcoordinator\.events;/).sort()).toEqual([
    'server/broker/diagnostics/consumption-view.ts',
    'server/broker/facades.ts',
    'server/broker/node-components.ts',
    'server/broker/recent-view.ts',
  ]);
});

test("no file that is loaded on demand imports the code of the broker's entry", () => {
  expect(pathsWith(/^import \{[^}]*\} from '[./]+\/server\/broker\/index\.ts'/m).sort()).toEqual([
    'node/start-node.ts',
  ]);
});

test('only startNode starts a broker and builds its HTTP acceptor', () => {
  expect(pathsWith(/\bBrokerServer\.start\(/)).toEqual(['node/start-node.ts']);
  expect(pathsWith(/\bnew HttpAcceptor\(/)).toEqual(['node/start-node.ts']);
});

test("only the operations and Kafka's tools send the changes of topics and groups", () => {
  const calls =
    'createTopics|createPartitions|deleteTopics|deleteRecords|deleteGroups|alter(?:Consumer|Share)GroupOffsets';
  const users = pathsWith(new RegExp(`import {[^}]*\\b(?:${calls})\\b[^}]*} from '[./]*client/admin/`));
  expect(users).toContain('admin/operations/create-topics.ts');
  // The registry creates its own topic, and tells nobody.
  expect(users.filter((path) => !/^(?:admin\/operations|cli\/kafka)\//.test(path))).toEqual([
    'schema-registry/store/schemas-topic.ts',
  ]);
});
