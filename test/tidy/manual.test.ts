/** Goal: each page of the manual can be reached from the README, and its links, paths and variables are true. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { projectFiles } from '../support/project-files.ts';

const root = join(import.meta.dirname, '../..');
const below = (directory: string, pattern: RegExp): string[] =>
  readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
    .filter((path) => pattern.test(path))
    .map((path) => join(directory, path));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const PAGES = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', ...below('docs', /\.md$/)];

const headingsOf = (page: string): string[] => Array.from(read(page).matchAll(/^#+ (.+)$/gm), ([, text = '']) => text);
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** The links of a page within the repository, with their paths from its root. */
function linksOf(page: string): { path: string; anchor: string }[] {
  return Array.from(read(page).matchAll(/\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)/g), ([, target = '', anchor = '']) => ({
    path: target === '' ? page : relative(root, join(root, dirname(page), target)),
    anchor,
  }));
}

test('each page is linked from the README, or from another page of the command reference', () => {
  const generated = PAGES.filter((page) => /reference.commands/.test(page));
  const links = ['README.md', ...generated].flatMap((page) => linksOf(page));
  expect(PAGES.slice(1).filter((page) => !links.some(({ path }) => path === page))).toEqual([]);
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

test("the table in scripts/reference/variables.ts has all of ottla's variables, and no others", () => {
  const namesIn = (text: string): string[] => [...new Set(text.match(/\bOTTLA_[A-Z_]+/g))].sort();
  const product = [
    ...below('src', /\.tsx?$/),
    ...below('image', /\.ts$/),
    ...below('bindings/python/ottla', /\.py$/),
    ...below('bindings/java/src/main', /\.java$/),
  ];
  expect(namesIn(read('docs/reference/environment-variables.md'))).toEqual(namesIn(product.map(read).join('\n')));
});

/** Directories that a build or a test run writes. */
const GENERATED = /^(?:dist|coverage|node_modules|bin\/(?:kafka|zookeeper)-[^/]*)(?:\/|$)/;
const TOP_DIRECTORIES = ['src', 'test', 'docs', 'bench', 'scripts', 'bin', '.ci', '.github'];
const FILES = projectFiles();
const SOURCE_DIRECTORIES = new Set(
  FILES.flatMap((path) => (path.startsWith('src/') ? path.split('/').slice(1, -1) : [])),
);
/** Entry points of the package, directories of the user's data, media types, and the files that a reader of a guide writes. */
const OTHER_NAME = /^(?:(?:ottla|text)\/[\w-]+|orders\.(?:test|spec)\.ts|recipes\.test\.mjs|billing\.mjs)$/;

/** The words in backticks that are paths of the repository: files of code, and paths that begin with one of its directories. */
function pathsIn(text: string): string[] {
  const words = Array.from(text.replaceAll(/^```[\s\S]*?^```/gm, '').matchAll(/`([^`]+)`/g)).flatMap(([, code = '']) =>
    code.split(/\s/),
  );
  return words.filter((word) => {
    const [first = '', ...rest] = word.split('/');
    if (!/^[\w.][\w./*-]*$/.test(word) || GENERATED.test(word) || OTHER_NAME.test(word)) return false;
    return (
      /\w\.(?:tsx?|[cm]js|md)$/.test(word) ||
      (rest.length > 0 && (TOP_DIRECTORIES.includes(first) || SOURCE_DIRECTORIES.has(first)))
    );
  });
}

/** True when the path of a file or directory ends with this one. `*`, and a part with a placeholder such as `NN` or `COMMIT`, match any name. */
function isInRepository(path: string): boolean {
  const parts = path.replace(/\/$/, '').split('/');
  const isPlaceholder = (part: string): boolean => /^[A-Z]{2,}(?!.*\.md$)/.test(part);
  const pattern = parts.map((part) =>
    (isPlaceholder(part) ? '*' : part).replaceAll('.', '\\.').replaceAll('*', '[^/]*'),
  );
  const isFromRoot = TOP_DIRECTORIES.includes(parts[0] ?? '');
  const whole = new RegExp(`${isFromRoot ? '^' : '(?:^|/)'}${pattern.join('/')}(?:/|$)`);
  return FILES.some((file) => whole.test(file));
}

test('a path is recognized among other words, and a wrong one is found', () => {
  const paths = pathsIn(
    '`node scripts/run-ts.mjs FILE.ts`, `base/clock.ts`, `log/gone`, `src/clock.ts`, `gone.ts`, `dist/x.js`, `a.b`',
  );
  expect(paths.filter(isInRepository)).toEqual(['scripts/run-ts.mjs', 'FILE.ts', 'base/clock.ts']);
  expect(paths.filter((path) => !isInRepository(path))).toEqual(['log/gone', 'src/clock.ts', 'gone.ts']);
});

test('each path of the repository that a page names exists', () => {
  const missing = PAGES.flatMap((page) =>
    pathsIn(read(page)).flatMap((path) => (isInRepository(path) ? [] : `${page}: ${path}`)),
  );
  expect(missing).toEqual([]);
});
