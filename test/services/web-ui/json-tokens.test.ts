/** Goal: highlighting never changes a record's text, even when it is truncated or no JSON at all. */
import { expect, test } from 'vitest';
import { highlightTokens } from '../../../src/services/web-ui/app/components/json-tokens.ts';

const JSON_TEXT = String.raw`{"id": 9007199254740993,"a\":":["x 1",-1.5e+3,null],"ok" :true}`;

test('names, strings and literals are told apart', () => {
  expect(highlightTokens(JSON_TEXT).flatMap(({ kind, text }) => (kind ? `${kind} ${text}` : []))).toEqual([
    'name "id"',
    'literal 9007199254740993',
    String.raw`name "a\":"`,
    'string "x 1"',
    'literal -1.5e+3',
    'literal null',
    'name "ok"',
    'literal true',
  ]);
});

test('the tokens add up to the text', () => {
  const prefixes = Array.from(JSON_TEXT, (_, length) => JSON_TEXT.slice(0, length));
  for (const text of [...prefixes, '[INFO] <b>"\\\n', `["${'x'.repeat(1_000_000)}"]`])
    expect(
      highlightTokens(text)
        .map((token) => token.text)
        .join(''),
    ).toBe(text);
});
