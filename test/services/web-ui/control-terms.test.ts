/** Goal: the pickers limit every search, and a URL with only `q` lists the records that this search matches. */
import { expect, test } from 'vitest';
import {
  ALL_RECORDS,
  queryStringOf,
  readView,
  withTopic,
} from '../../../src/services/web-ui/app/screens/records/view.ts';
import { replaceTimes } from '../../../src/services/web-ui/records/control-terms.ts';
import { parseListQuery, rangeWarning } from '../../../src/services/web-ui/records/list-query.ts';

test.each([
  ['', {}],
  ['tea topic:old "a  b"', { topic: 'old', query: 'tea "a  b"' }],
  ['topic:"old" and tea partition:2', { topic: 'old', partition: '2', query: 'tea' }],
  ['a AND topic:o* and b', { topic: 'o*', query: 'a and b' }],
  ['topic:a or b start:"1 h"', { start: '1 h', query: 'topic:a or b' }],
  ['(a or b) topic:old', { topic: 'old', query: '(a or b)' }],
  ['not topic:old', {}],
  ['topic:a 5" or b', {}],
  ['topic:a "x"or b', {}],
  ['start:failed partition:x topic:', {}],
  ['"x topic:a" /( topic:b/', {}],
  ["key:'a or b' value.x = topic:a", {}],
])('q=%s sets only the pickers that apply to the whole search', (q, expected) => {
  expect(readView(new URLSearchParams({ q }))).toEqual({ ...ALL_RECORDS, query: q, ...expected });
});

test.each([
  { query: 'topic:half-typ' },
  { topic: 'a', partition: '0', start: '5', query: 'topic:b start:7' },
  { columns: ['value["a,b&c"]', 'header:x y'], hiddenColumns: ['key.id'] },
])('the URL keeps the view %j', (changes) => {
  const view = { ...ALL_RECORDS, ...changes };
  expect(readView(new URLSearchParams(queryStringOf(view)))).toEqual(view);
});

test.each(['a or b', 'a or topic:other', 'not a OR partition:0', '5" or b'])('the pickers limit %s', async (text) => {
  const { matchesPartition } = await parseListQuery(text, 0, { topic: 'orders', partition: '1' });
  expect(matchesPartition({ topic: 'other', partition: 1 })).toBe(false);
  expect(matchesPartition({ topic: 'orders', partition: 0 })).toBe(false);
  expect(matchesPartition({ topic: 'orders', partition: 1 })).toBeUndefined();
});

test('an error has its position in the search box, and a conflict with a picker is named', async () => {
  await expect(parseListQuery('a) or (b', 0, { topic: 'orders' })).rejects.toMatchObject({ at: 1 });
  await expect(parseListQuery('a', 0, { partition: 'x' })).rejects.toMatchObject({ at: -1 });
  const query = await parseListQuery('topic:other', 0, { topic: 'orders' });
  expect(rangeWarning(query, [], new Map([['orders', 2]]))).toBe('The search excludes the picked topic "orders".');
});

test.each([
  [{ start: '500' }, ''],
  [{ query: 'start:500' }, ''],
  [{ start: 'oldest' }, 'oldest'],
  [{ start: '2h' }, '2h'],
])('another topic changes %j to the start "%s"', (changes, start) => {
  expect(withTopic({ ...ALL_RECORDS, topic: 'a', partition: '3', ...changes }, 'b')).toEqual({
    ...ALL_RECORDS,
    topic: 'b',
    start,
  });
});

test('only the times of conditions are replaced', () => {
  expect(replaceTimes('(after:"a b" or before:c) "after:d" key = start:e', () => 'T')).toBe(
    '(after:T or before:T) "after:d" key = start:e',
  );
});

test('the text that a cursor saves stays within the pickers', async () => {
  const { text } = await parseListQuery('a or b', 0, { topic: 'orders' });
  expect((await parseListQuery(text, 0)).matchesPartition({ topic: 'other', partition: 0 })).toBe(false);
});

test('a picked internal topic is searched', async () => {
  expect((await parseListQuery('a', 0, { topic: '__consumer_offsets' })).hasInternalTopics).toBe(true);
});
