/** Goal: no text tells users to install ottla from a package registry. */

import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const docs = join(dirname(fileURLToPath(import.meta.url)), '../../docs');

/** A package manager, its verb and options, and then the bare name. A tarball, a path or a URL does not match. */
const ASKS_REGISTRY =
  /\b(?:p?npx|bunx|uvx|(?:pip[3x]?|uv|poetry) (?:install|add|run)|(?:p?npm|yarn|bun|deno)(?: global)? (?:i|install|add|exec|x|dlx|run(?= .*npm:)))(?: -[\w-]*)*[ =](?:npm:)?ottla(?![\w-]|@file:)/;

test.each([
  ['npx ottla serve', true],
  ['npx -y --package=ottla kafka-topics', true],
  ['npm install --save-dev ottla', true],
  ['pnpm add -D ottla@latest', true],
  ['deno run -A npm:ottla', true],
  ['pip install ottla', true],
  ['uv add --dev ottla', true],
  ['npm install -g ./ottla-0.1.0.tgz', false],
  ['yarn ottla serve', false],
  ['yarn add -D ottla@file:./ottla-0.1.0.tgz', false],
])('"%s" asks a registry for the name ottla: %s', (command, isAsking) => {
  expect(ASKS_REGISTRY.test(command)).toBe(isAsking);
});

test('no document and no message asks a registry for the name ottla, which is not published', () => {
  const below = (directory: string): string[] =>
    readdirSync(join(docs, directory), { recursive: true, encoding: 'utf8' }).map((path) => join(directory, path));
  const offenders = ['../README.md', '../CHANGELOG.md', ...below('.'), ...below('../src')]
    .filter((path) => /\.(?:md|tsx?)$/.test(path))
    .flatMap((path) =>
      readFileSync(join(docs, path), 'utf8')
        .split('\n')
        .filter((line) => ASKS_REGISTRY.test(line))
        .map((line) => `${path}: ${line}`),
    );
  expect(offenders).toEqual([]);
});
