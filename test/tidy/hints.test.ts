/** Goal: no warning or suggested command bypasses the terminal's renderer. */
import { expect, test } from 'vitest';
import { COMMANDS } from '../../src/cli/commands.ts';
import { SOURCE_FILES } from './source-files.ts';

const files = SOURCE_FILES.filter(({ path }) => /^(?:cli|instances|local|node)\//.test(path)).map(({ path, text }) => ({
  path,
  // Comments and help are no messages.
  code: text.replaceAll(/^ *(?:\/\/|\/?\*).*|(?:description:|HELP =)\s+(?:`[^`]*`|'.*)|#!\/bin\/sh.*/gm, ''),
}));

const matchesOf = (pattern: RegExp): string[] =>
  files.flatMap(({ path, code }) => Array.from(code.matchAll(pattern), ([text]) => `${path}: ${text}`));

test('a suggested command is marked with hintText`… [[command]]`', () => {
  const leadIn = String.raw`(?:\w: |\\n  |\b(?:[Rr]un|[Uu]se|mean|try|with) "?)`;
  const literal = String.raw`ottla (?:${[...COMMANDS.keys()].join('|')})\b(?!, stop)`;
  const computed = String.raw`\$\{(?:[\w.]*[cC]ommand(?:For)?[(}]|suggest(?:OnTarget|ion\}(?!\?)))`;
  expect(matchesOf(new RegExp(`${leadIn}(?:${literal}|${computed}).*`, 'g'))).toEqual([]);
});

test('brackets stand only in the literals of hintText', () => {
  expect(matchesOf(/^(?!.*hintText`).*\[\[(?:ottla|kafka-|\$\{).*/gm)).toEqual([]);
});

test('a command ends its sentence or clause, and has no quotes or parentheses', () => {
  expect(matchesOf(/hintText`.*\]\](?!`|\\n|\$\{|\. |, or).*/g)).toEqual([]);
});

test('warnings and hints on stdout use printMessage', () => {
  expect(matchesOf(/stdout\.write\(\s*(?!.*messageText).*(?:warn|deprecated|hintText).*/gi)).toEqual([]);
});

test('nothing writes to the stderr of the process directly', () => {
  expect(matchesOf(/process\.stderr\.write|console\.(?:warn|error)\(/g)).toEqual([]);
});
