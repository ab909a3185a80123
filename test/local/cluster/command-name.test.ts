/** Goal: the commands that `ottla serve` suggests work when pasted, however ottla was installed. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { shellWord } from '../../../src/common/base/system/shell-word.ts';
import { commandName } from '../../../src/local/cluster/processes/command-name.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { IS_WINDOWS } from '../../support/system.ts';

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

function makeLauncher(...path: string[]): string {
  const launcher = join(directory, ...path, 'bin', 'ottla');
  mkdirSync(dirname(launcher), { recursive: true });
  writeFileSync(launcher, '');
  return launcher;
}

function link(launcher: string, ...path: string[]): string {
  const bin = join(directory, ...path);
  mkdirSync(bin, { recursive: true });
  symlinkSync(launcher, join(bin, 'ottla'));
  return bin;
}

/** Windows cannot run a script by its first line. */
const byFullPath = (launcher: string, word = shellWord(launcher)): string => (IS_WINDOWS ? `node "${launcher}"` : word);

test('a global installation is called as ottla', () => {
  const launcher = makeLauncher('lib', 'node_modules', 'ottla');
  const PATH = ['/usr/bin', link(launcher, 'global')].join(delimiter);
  expect(commandName({ PATH }, directory, launcher)).toBe('ottla');
});

test('ottla in a project is called by its path, because only npm puts its directory on the PATH', () => {
  const launcher = makeLauncher('project', 'node_modules', 'ottla');
  const PATH = link(launcher, 'project', 'node_modules', '.bin');
  expect(commandName({ PATH }, directory, launcher)).toBe(byFullPath(launcher));
  expect(commandName({ PATH }, join(directory, 'project'), launcher)).toBe(join('node_modules/.bin/ottla'));
  expect(commandName({ PATH }, join(directory, 'project', 'test'), launcher)).toBe(join('../node_modules/.bin/ottla'));
});

test('a global installation with a .cmd script is called as ottla', () => {
  const launcher = makeLauncher('npm', 'node_modules', 'ottla');
  writeFileSync(join(directory, 'npm', 'ottla.cmd'), '');
  expect(commandName({ PATH: join(directory, 'npm') }, directory, launcher)).toBe('ottla');
});

test('ottla in the cache of npx is called by its full path, quoted for the shell', () => {
  const launcher = makeLauncher('my cache', '_npx', 'node_modules', 'ottla');
  const PATH = link(launcher, 'my cache', '_npx', 'node_modules', '.bin');
  expect(commandName({ PATH }, directory, launcher)).toBe(byFullPath(launcher, `'${launcher}'`));
});

test('ottla in an archive of Yarn is called through Yarn', () => {
  expect(commandName({}, directory, makeLauncher('cache', 'ottla-file-1a2b.zip', 'node_modules', 'ottla'))).toBe(
    'yarn ottla',
  );
});

test('a clone is called as bin/ottla or by its full path, even if another ottla is on the PATH', () => {
  const launcher = makeLauncher('clone');
  const PATH = link(makeLauncher('other'), 'global');
  expect(commandName({ PATH }, join(directory, 'clone'), launcher)).toBe(IS_WINDOWS ? 'node bin/ottla' : 'bin/ottla');
  expect(commandName({ PATH }, directory, launcher)).toBe(byFullPath(launcher));
});

test('the command of the package for Python is used as it is named', () => {
  expect(commandName({ OTTLA_COMMAND_NAME: 'ottla' }, '/', '/site-packages/ottla/program/bin/ottla')).toBe('ottla');
  expect(commandName({ OTTLA_COMMAND_NAME: '/my env/bin/ottla' }, '/', '')).toMatch(/^["']\/my env\/bin\/ottla["']$/);
});
