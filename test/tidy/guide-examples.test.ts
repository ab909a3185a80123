/**
 * Goal: no code block of a language guide escapes the tests unnoticed. It is a file of an example that a test runs, a `console` block,
 * which guides.test.ts plays, or is listed here.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { blocksIn, fileNameOf, readPage } from '../support/doc-pages.ts';
import { EXAMPLES } from '../support/guide-examples.ts';
import { repository } from '../support/processes.ts';

/** How the blocks begin that are no complete example, in the order of their page: excerpts and command lines. */
const OTHER_BLOCKS: Record<string, readonly string[]> = {
  'node.md': [
    'projects: [',
    'await consumer.run(',
    'await broker.fault(',
    'let state;',
    'const broker = await startBroker({ schemaRegistry',
    'await broker.produce(',
    'const broker = await startBroker({\n  users',
    'const cluster =',
  ],
  'python.md': ['npm ci'],
  // java.test.ts finds the excerpts in Java and XML in the samples.
  'java.md': [
    'npm ci',
    '<dependency>',
    'repositories {',
    '@TestFactory',
    '@SpringBootTest(',
    '-@EmbeddedKafka',
    '@Ottla(',
    'var lost =',
    'try (',
  ],
  'other-languages.md': ['ottla exec -- go test', 'ottla exec --user', 'ottla serve', 'OTTLA_USE='],
};
const GUIDES = readdirSync(join(repository, 'docs/guides'));
const LANGUAGE_GUIDES = GUIDES.filter(
  (guide) => guide in OTHER_BLOCKS || readPage(`guides/${guide}`).startsWith('# Test in '),
);

test.each(LANGUAGE_GUIDES)('each block of %s is in EXAMPLES or in OTHER_BLOCKS', (guide) => {
  const blocks = blocksIn(readPage(`guides/${guide}`)).filter(({ language }) => language !== 'console');
  const files = Object.values(EXAMPLES).flatMap((example) => (example.guide === guide ? example.files : []));
  expect(blocks.flatMap(({ code }) => fileNameOf(code) ?? [])).toEqual(files);
  const starts = OTHER_BLOCKS[guide] ?? [];
  const others = blocks.filter(({ code }) => fileNameOf(code) === undefined);
  expect(others.map(({ code }, at) => code.slice(0, starts[at]?.length))).toEqual(starts);
});

test('the other guides have fenced programs only where recipes.test.ts runs them', () => {
  const programs = GUIDES.filter((guide) => !LANGUAGE_GUIDES.includes(guide)).flatMap((guide) =>
    blocksIn(readPage(`guides/${guide}`))
      .filter(({ language }) => !['', 'console', 'text', 'sh', 'yaml', 'properties'].includes(language))
      .map(({ language }) => `${guide} ${language}`),
  );
  expect([...new Set(programs)]).toEqual(['fault-injection.md js', 'fault-injection.md mjs']);
});

test('each example has an interop test', () => {
  const interop = join(repository, 'test/e2e/interop');
  const sources = readdirSync(interop, { recursive: true, encoding: 'utf8' })
    .flatMap((path) => (path.endsWith('.test.ts') ? readFileSync(join(interop, path), 'utf8') : []))
    .join('');
  expect(Object.keys(EXAMPLES).filter((name) => !sources.includes(`writeExample('${name}',`))).toEqual([]);
});

test.each(['    a()\n', '```\na()\n```\n', '~~~c++\na()\n~~~\n', '- item\n\n  ```js title\n  a()\n  ```\n'])(
  '%j counts as a block',
  (block) => {
    expect(blocksIn(`Text\n\n${block}\nText\n`).map(({ code }) => code.trim())).toEqual(['a()']);
  },
);
