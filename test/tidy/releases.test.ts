/** Goal: releases are named by their numbers. Only one table names commits, and all packages have the same version. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';
import { tableOf } from './harness.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
const FILES = projectFiles();
const filesLike = (pattern: RegExp): string[] => FILES.filter((path) => pattern.test(path));

const RELEASES = tableOf('../CHANGELOG.md', '| release | commit |');
const { version }: { version: string } = JSON.parse(read('package.json'));
const PAGES = filesLike(/^(?:[^/]+|docs\/.+)\.md$/);

/** Words of hex digits with a letter and a digit. Parts of a UUID, colours and the name of a signature are no commit ids. */
function commitIdsIn(text: string): string[] {
  const words = text.match(/(?<![\w#-])(?:[\da-f]{7,12}|[\da-f]{40})(?![\w-])/g) ?? [];
  return words.filter((word) => /\d/.test(word) && /[a-f]/.test(word) && word !== 'ed25519');
}

test('a commit id is recognized among other words', () => {
  const text = 'since 1a2b3c4, 0x1a2b3c4d, #1a2b3c4d, 3f2b6c1e-9f0a, 1048576, defaced, ed25519 (0f1e2d3c)';
  expect(commitIdsIn(text)).toEqual(['1a2b3c4', '0f1e2d3c']);
});

test('no page and no source file names a commit, except the table of releases', () => {
  const sources = filesLike(/^(?:src|scripts|bench|bindings|\.ci|test\/e2e\/releases)\//);
  const found = [...PAGES, ...sources].flatMap((path) => commitIdsIn(read(path)).map((id) => `${path}: ${id}`));
  expect(found).toEqual(RELEASES.map(([, commit]) => `CHANGELOG.md: ${commit}`));
});

test('no test names the commit of a release', () => {
  const commits = new RegExp(RELEASES.map(([, commit = '']) => commit.slice(0, 7)).join('|'));
  expect(FILES.filter((path) => commits.test(read(path)))).toEqual(['CHANGELOG.md']);
});

test('the changelog has a section for this version and for each earlier release', () => {
  const earlier = RELEASES.map(([release]) => release).reverse();
  expect(read('CHANGELOG.md').match(/(?<=^## ).+/gm)).toEqual([version, ...earlier]);
});

test('the pages and the Java projects name the version of the package', () => {
  const named = /(?:\bottla(?:-node-[\w-]+)?[-:]|<artifactId>ottla[^<]*<\/artifactId>\s*<version>)(\d+\.\d+\.\d+)/g;
  const versions = [...PAGES, ...filesLike(/(?:pom\.xml|\.gradle)$/)].flatMap((path) =>
    Array.from(read(path).matchAll(named), ([text, found]) => ({ path, text, found })),
  );
  // The image also has a tag that Testcontainers takes for Confluent's version.
  const image = `ottla:${/CONFLUENT_TAG: (\S+)/.exec(read('.github/workflows/image.yml'))?.[1]}`;
  expect(versions.length).toBeGreaterThan(8);
  expect(versions.filter(({ text, found }) => found !== version && text !== image)).toEqual([]);
});
