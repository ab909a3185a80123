/** Goal: the XDG variables count on Windows too, except where that would hide the data of a release. */
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { cacheDirectory } from '../../../src/common/base/system/files/code-cache.ts';
import { configDirectory, defaultDirectory } from '../../../src/common/base/system/files/user-directories.ts';

const USER = { HOME: '/home/jo', LOCALAPPDATA: 'C:\\Local', APPDATA: 'C:\\Roaming' };
const withXdg = (path: string) => ({ ...USER, XDG_DATA_HOME: path, XDG_CONFIG_HOME: path, XDG_CACHE_HOME: path });
const WINDOWS_PATHS = ['D:\\xdg', 'd:/xdg', '\\\\server\\share\\xdg'];

test.each(WINDOWS_PATHS)('on Windows, profiles and compiled code go below %s', (path) => {
  expect(configDirectory(withXdg(path), 'win32')).toBe(join(path, 'ottla'));
  expect(dirname(cacheDirectory(withXdg(path), 'win32'))).toBe(join(path));
});

test.each(WINDOWS_PATHS)('on Windows, data stays where releases have stored it with XDG_DATA_HOME=%s', (path) => {
  expect(defaultDirectory('broker', withXdg(path), 'win32')).toBe(join(USER.LOCALAPPDATA, 'ottla', 'broker'));
});

test.each([
  ['win32', 'xdg'],
  ['win32', 'D:xdg'],
  ['win32', ''],
  ['linux', 'xdg'],
  ['linux', 'D:\\xdg'],
] as const)('on %s, the relative path %j is ignored', (platform, path) => {
  const directoriesOf = (env: Record<string, string>) => [
    defaultDirectory('broker', env, platform),
    configDirectory(env, platform),
    cacheDirectory(env, platform),
  ];
  expect(directoriesOf(withXdg(path))).toEqual(directoriesOf(USER));
});
