/** Goal: on a terminal, messages wrap at words, and only ottla's own suggestions become lines to copy. */
import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { layOutMessage } from '../../../src/cli/framework/message-layout.ts';
import { BufferedOutput } from '../../../src/cli/framework/process-io.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { hintText } from '../../../src/common/base/text/hint.ts';

test.each([
  ['use localhost:9092,localhost:9093 now', 'use\nlocalhost:9092,localhost:9093\nnow'],
  ['in /Library/Application Support/ottla now', 'in\n/Library/Application Support/ottla\nnow'],
  ['日本語の名前 日本語の名前 x', '日本語の名前\n日本語の名前 x'],
  ['\x1b[1mone two three four\x1b[22m five', '\x1b[1mone two three four\x1b[22m\nfive'],
  ['  one two three four five', '  one two three four\n  five'],
  ['  one two three four 5', '  one two three four\n  5'],
  ['the group is "a b c d e"', 'the group is\n"a b c d e"'],
  ['{"error":"one two three four five"}', '{"error":"one two three four five"}'],
])('%j wraps at 20 columns', (text, expected) => {
  expect(layOutMessage(text, 20)).toBe(expected);
});

test.each([
  [
    hintText`Go back: [[ottla stop cluster && ottla start default]]\n`,
    'Go back:\n  ottla stop cluster && ottla start default\n',
  ],
  [hintText`Stop it: [[ottla stop a]]. Or wait.`, 'Stop it:\n  ottla stop a\nOr wait.'],
  [hintText`Run [[ottla ps]] for a list.`, 'Run\n  ottla ps\nfor a list.'],
  [hintText`Use: [[ottla a]], or ${hintText`try: [[ottla b]]`}`, 'Use:\n  ottla a\nor try:\n  ottla b'],
  [hintText`Try:\n  [[kcat -F 'a b, c.' -L -t orders.]]`, "Try:\n  kcat -F 'a b, c.' -L -t orders."],
])('a command stands alone and whole: %#', (hint, expected) => {
  expect(layOutMessage(hint, 20)).toBe(expected);
});

test.each(['[[ottla purge x]]', 'x, run: ottla purge x', 'x: ottla ps, y'])('the name %j is no command', (name) => {
  expect(layOutMessage(hintText`No group ${name}. See: [[ottla ps]]`, 80)).toBe(`No group ${name}. See:\n  ottla ps`);
});

test.each([
  [true, 'one two\nthree \\x1b:\n  ottla start\n'],
  [false, 'one two three \x1b: ottla start\n'],
])('stderr uses its own width, and only on a terminal (%s)', async (isTTY, expected) => {
  let written = '';
  const stream = new Writable({
    write(chunk, _encoding, done) {
      written += chunk;
      done();
    },
  });
  const output = new BufferedOutput(Object.assign(stream, { isTTY, columns: 12 }), systemClock, true);
  output.write(hintText`one two three ${'\x1b'}: [[ottla start]]\n`);
  await output.drained();
  expect(written).toBe(expected);
});

test('a line stays whole when the next one points into it', () => {
  const message = 'no operator\n  key:a and key:b and value =! 1\n                            ^\n';
  expect(layOutMessage(message, 20)).toBe(message);
});

test.each(['one two three four 5\nsix', 'NAME  one two three four five', '    at one two three four five'])(
  'full lines, columns and stack traces stay: %j',
  (text) => expect(layOutMessage(text.replace('\n', ' '), 20)).toBe(text),
);

test('a string with the text of a hint has no command', () => {
  const text = hintText`Then: [[ottla stop]]`.toString();
  expect(layOutMessage(text, 80)).toBe('Then: ottla stop');
});

test('a command and the text after it keep the indentation of their line', () => {
  expect(layOutMessage(hintText`Down\n  Run: [[ottla start]]. Or wait.`, 80)).toBe(
    'Down\n  Run:\n    ottla start\n  Or wait.',
  );
});
