/** Goal: printed commands are quoted for the shell of the user's system. */
import { expect, test } from 'vitest';
import { setVariableLine, shellWord, userShell } from '../../../src/common/base/system/shell-word.ts';

test('the shell is told by the system and its variables', () => {
  const modules = 'C:\\Users\\a\\Documents\\PowerShell\\Modules;C:\\Program Files\\PowerShell\\Modules';
  expect(userShell({ PROMPT: '$' }, 'darwin')).toBe('sh');
  expect(userShell({ PROMPT: '$P$G', MSYSTEM: 'MINGW64' }, 'win32')).toBe('sh');
  expect(userShell({ PROMPT: '$P$G' }, 'win32')).toBe('cmd');
  expect(userShell({ PROMPT: '$P$G', PSModulePath: modules }, 'win32')).toBe('powershell');
  expect(userShell({}, 'win32')).toBe('powershell');
});

test.each([
  ['C:\\data\\a.txt', "'C:\\data\\a.txt'", 'C:\\data\\a.txt', 'C:\\data\\a.txt'],
  ["it's here", "'it'\\''s here'", `"it's here"`, `"it's here"`],
  ['a:1,b:2', 'a:1,b:2', '"a:1,b:2"', '"a:1,b:2"'],
  ['$x', "'$x'", '"$x"', "'$x'"],
  ['', "''", '""', '""'],
])('the word %j is quoted for each shell', (text, ...expected) => {
  expect([shellWord(text, 'sh'), shellWord(text, 'cmd'), shellWord(text, 'powershell')]).toEqual(expected);
});

test('a variable is set in the way of each shell', () => {
  expect(setVariableLine('A', '/x y', 'sh')).toBe("export A='/x y'");
  expect(setVariableLine('A', 'C:\\x y', 'cmd')).toBe('set "A=C:\\x y"');
  expect(setVariableLine('A', 'C:\\x', 'powershell')).toBe('$env:A = "C:\\x"');
});
