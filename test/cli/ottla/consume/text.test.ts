/** Goal: a terminal shows the content of a record, and no record can send control sequences to the terminal. */

import { describe, expect, test } from 'vitest';
import { safeBytes } from '../../../../src/cli/ottla/consume/safe-text.ts';
import { prettyJson } from '../../../../src/cli/terminal/pretty-json.ts';
import { safeLine } from '../../../../src/common/base/text/escape.ts';

const plain = (name: string) => name;

describe('safe text', () => {
  test.each([
    ['\x1b]0;title\x07\x9b31m', '\\x1b]0;title\\x07\\u009b31m'],
    ['line\nnext\tcell\r', 'line\nnext\tcell\\r'],
    ['admin\u202ecod', 'admin\\u202ecod'],
    ['grüße 😀', 'grüße 😀'],
  ])('shows %j as %j', (text, safe) => {
    expect(safeBytes(Buffer.from(text))).toBe(safe);
  });

  test('escapes line breaks and tabs in one-line text', () => {
    expect(safeLine('a\nb\tc')).toBe('a\\nb\\tc');
  });

  test('escapes binary data, however long it is', () => {
    expect(safeBytes(Buffer.from([0, 0x41, 0xff, 0x1b]))).toBe('\\x00A\\xff\\x1b');
    expect(safeBytes(Buffer.alloc(5000, 0xff))).toBe('\\xff'.repeat(5000));
  });
});

describe('JSON', () => {
  test('is printed on one line if it fits, otherwise indented', () => {
    const text = '{"a":[1,2,{}],"b":{"c":null}}';
    expect(prettyJson(text, 80, plain)).toBe('{ "a": [1, 2, {}], "b": { "c": null } }');
    expect(prettyJson(text, 24, plain)).toBe('{\n  "a": [1, 2, {}],\n  "b": { "c": null }\n}');
    expect(prettyJson(text, 5, plain)).toBe(JSON.stringify(JSON.parse(text), null, 2));
  });

  test('a deeply nested document is formatted without a stack overflow and in reasonable time', () => {
    const depth = 100_000;
    const text = `${'[1,'.repeat(depth)}2${']'.repeat(depth)}`;
    expect(prettyJson(text, 80, plain)?.replace(/\s/g, '') === text).toBe(true);
  });

  test('numbers keep their digits, and control characters are escaped', () => {
    expect(prettyJson('{"id":12345678901234567890,"x":1.50}', 80, plain)).toBe(
      '{ "id": 12345678901234567890, "x": 1.50 }',
    );
    expect(prettyJson('["\x9b31m"]', 80, plain)).toBe('["\\u009b31m"]');
  });

  test.each(['text', '12', '{"a":', '{a}'])('%j is not a document', (text) => {
    expect(prettyJson(text, 80, plain)).toBeUndefined();
  });
});
