/** Goal: the manual has short pages without dates, each can be reached from the README, and its links and variables are true. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, test } from 'vitest';

const root = join(import.meta.dirname, '../..');
const below = (folder: string, pattern: RegExp): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => pattern.test(path))
    .map((path) => join(folder, path));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const PAGES = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', ...below('docs', /\.md$/)];

const headingsOf = (page: string): string[] => Array.from(read(page).matchAll(/^#+ (.+)$/gm), ([, text = '']) => text);
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** The links of a page within the repository, with their paths from its root. */
function linksOf(page: string, text = read(page)): { path: string; anchor: string }[] {
  return Array.from(text.matchAll(/\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)/g), ([, target = '', anchor = '']) => ({
    path: target === '' ? page : relative(root, join(root, dirname(page), target)),
    anchor,
  }));
}

test('no page has more than 300 lines, and no heading is a date', () => {
  expect(PAGES.filter((page) => read(page).trimEnd().split('\n').length > 300)).toEqual([]);
  expect(PAGES.flatMap(headingsOf).filter((heading) => /\d{4}-\d\d-\d\d/.test(heading))).toEqual([]);
});

test('each page is in the table of the README', () => {
  const listed = linksOf('README.md', read('README.md').split('## The pages')[1] ?? '').map(({ path }) => path);
  expect(PAGES.slice(1).filter((page) => !listed.includes(page))).toEqual([]);
});

test('each link leads to a file and a heading', () => {
  const broken = PAGES.flatMap((page) =>
    linksOf(page)
      .filter(
        ({ path, anchor }) =>
          !existsSync(join(root, path)) || (anchor !== '' && !headingsOf(path).map(anchorOf).includes(anchor)),
      )
      .map(({ path, anchor }) => `${page}: ${path}#${anchor}`),
  );
  expect(broken).toEqual([]);
});

test("variables.md has all of ottla's variables, and no others", () => {
  const namesIn = (text: string): string[] => [...new Set(text.match(/\bOTTLA_[A-Z_]+/g))].sort();
  expect(namesIn(read('docs/variables.md'))).toEqual(
    namesIn(
      below('src', /\.tsx?$/)
        .map(read)
        .join('\n'),
    ),
  );
});
