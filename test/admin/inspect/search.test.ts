/** Goal: the search line finds what its words say, keeps all digits of numbers, and explains an error at its place. */
import { describe, expect, test } from 'vitest';
import type { QueriedRecord } from '../../../src/admin/inspect/search/conditions.ts';
import { parseQuery, QueryError } from '../../../src/admin/inspect/search/query.ts';

const NOW_MS = Date.parse('2026-12-24T12:00');

const order: QueriedRecord = {
  topic: 'orders',
  partition: 3,
  offset: 12,
  timestampMs: NOW_MS - 60_000,
  sizeBytes: 200,
  keyText: 'customer-7',
  valueText: `{"id": 1152921504606846976, "total": 12.50, "tea": "Earl \\"Grey\\"", "paid": true, "note": null,
    "items": [{"name": "x", "tags": ["a", "b,]"]}, {"name": "y"}], "a.b": {"}": 1}, "day": "2026-12-01"}`,
  headers: [
    { key: 'trace', value: Buffer.from('abc-123') },
    { key: 'tries', value: Buffer.from('12') },
    { key: 'the type', value: Buffer.from('"a b"') },
  ],
  isDecoded: () => false,
  protobufJson: () => undefined,
};

async function matches(query: string, record: Partial<QueriedRecord> = {}): Promise<boolean> {
  return (await parseQuery(query, NOW_MS)).matches({ ...order, ...record });
}

describe('a query matches', () => {
  test.each([
    '',
    'earl',
    'EARL',
    'CUSTOMER',
    '"y\\"}]"',
    'abc-123',
    'trace',
    'topic:orders',
    'topic:ord*s',
    'topic:*',
    'partition:3',
    'offset:12',
    'key:customer-7',
    'key:*-7',
    'header:trace',
    'header:trace=abc-123',
    'header:trace=abc*',
    'after:10m',
    'before:30s',
    'after:2026-12-24',
    'before:2026-12-24T11:59:30',
    'value.total > 10',
    'value.total>10',
    'value.total = 12.5',
    'value.total = 1250e-2',
    'value.total <= 12.50',
    'value.id = 1152921504606846976',
    'value.id > 1152921504606846975',
    'value.id < 1152921504606846977',
    'value.items[0].name = "x"',
    'value.items[1].name = y',
    'value.items[0].tags[1] = "b,]"',
    'value.tea = "Earl \\"Grey\\""',
    'value.paid = true',
    'value.note = null',
    'value.day >= 2026-12-01',
    'value.tea != coffee',
    'key = customer-7',
    'offset > 11',
    'size < 1000',
    'size < 0.5kb',
    'size = 0.2KB',
    '/customer-[0-9]$/',
    '/EARL/i',
    'earl and grey',
    'earl grey',
    'coffee or earl',
    'not coffee',
    'not (coffee or milk) topic:orders',
    'topic:payments and coffee or earl',
    '/usr/bin or earl',
    'header:trace=abc-123 and value.total > 10',
    'earl AND NOT(coffee)',
    'value.total == 12.5',
    "value.items[0].name = 'x'",
    'value.items[*].name = y',
    'value.items[].tags[*] = a',
    'value.items[-1].name = y',
    'value.items.0.name = x',
    'value["a.b"]."}" = 1',
    'value.tea:Earl*',
    'value.total:*',
    'value.day > 2026',
    'header:trace = abc*',
    'header:trace=="abc-123"',
    'header:trace!=abc',
    'header:tries > 9',
    'header:"the type"="a b"',
    'partition >= 3',
    'partition = 3',
    'topic != payments',
    'size < 1 kb',
  ])('%s', async (query) => {
    expect(await matches(query)).toBe(true);
  });
});

describe('a query does not match', () => {
  test.each([
    'coffee',
    'topic:order',
    'topic:Orders',
    'partition:4',
    'key:customer',
    'header:trace=abc',
    'header:span',
    'after:30s',
    'before:2026-12-24',
    'value.total > 12.5',
    'value.id = 1152921504606846977',
    'value.missing != 1',
    'value.items[2].name = x',
    'value.items.name = x',
    'value.tea.x = 1',
    'earl and coffee',
    'not earl',
    'earl (coffee or milk)',
    '/^earl/',
    'value.note > 10',
    'value.paid > 10',
    'value.items > 10',
    'value.tea > 10',
    'value.missing:*',
    'value.items[-3].name = x',
    'header:trace != abc*',
    'header:span != abc',
    'header:tries<9',
    'value = null',
    'topic=orders',
  ])('%s', async (query) => {
    expect(await matches(query)).toBe(false);
  });
});

test('a record without key and value has only its place and headers', async () => {
  const tombstone = { keyText: null, valueText: null };
  expect(await matches('topic:orders trace', tombstone)).toBe(true);
  expect(await matches('value.total > 1 or value > 1 or key:a', tombstone)).toBe(false);
  expect(await matches('value = null and key:null', tombstone)).toBe(true);
  expect(await matches('value != null or value = "null"', tombstone)).toBe(false);
});

test('a string that was written with a schema is found without its quotes', async () => {
  const decoded = { keyText: '"anna"', isDecoded: () => true };
  expect(await matches('key:anna key = anna key > a key:"\\"anna\\"" not key != anna', decoded)).toBe(true);
  expect(await matches('key:anna', { keyText: '"anna"' })).toBe(false);
});

test.each([
  ['total > 10', 1, 'write value.total > …'],
  ['a status:paid', 3, 'write value.status:…'],
  ['.total>10', 1, 'write value.total > …'],
  ['Value.total > 10', 1, 'write value.total'],
  ['headers:a=b', 1, 'write header:…'],
  ['header.trace = b', 1, 'header:NAME=VALUE'],
  ['partition=1', 1, 'write partition:…'],
  ['timestamp > 5', 1, 'after:10m'],
  ['a && b', 3, 'write and'],
  ['a || b', 3, 'write or'],
  ['!a', 1, 'write not'],
  ['-topic:a', 1, 'write not'],
  ['a and and b', 7, 'joins nothing'],
  ['value.tags contains a', 1, 'conditions look like'],
  ['value is null', 1, 'conditions look like'],
  ['value.a > 1 and < 5', 17, 'conditions look like'],
  ['value.a=1&&value.b=2', 9, 'to join conditions'],
  ['value.a > 1,000', 11, 'a number looks like'],
  ['value.a = an*', 11, 'only after a colon'],
  ['value.a = /an/', 11, 'stands alone'],
  ['value.a > value.b', 11, 'two fields'],
  ['value.tea = Earl Grey', 18, 'needs quotes'],
  ['after:2026-12-24 18:30', 18, 'needs quotes'],
  ['header:trace:abc', 8, 'after ='],
  ["'two apples'", 1, 'double quotes'],
  ['ord*', 1, 'only after a colon'],
])('%s gets one warning with its place', async (query, place, advice) => {
  const remarks = (await parseQuery(query, NOW_MS)).notes.filter((remark) => remark.includes('(character'));
  expect(remarks).toEqual([expect.stringContaining(advice)]);
  expect(remarks[0]).toContain(`(character ${place})`);
});

test.each([
  'earl grey',
  '"total > 10"',
  'https://a.b/c 12:30 -5',
  'value.a = b and c',
  'value.a > 1 tea',
  'key:a* value.day > 2026-12-01',
])('%s gets no warning', async (query) => expect((await parseQuery(query, NOW_MS)).notes).toEqual([]));

test('a query names the paths that have led to no value', async () => {
  const query = await parseQuery('value.totl > 1 or value.items = x or value.items[0] = x or value.total = 1', NOW_MS);
  expect(query.unmatchedPathWarnings()).toEqual([]);
  query.matches(order);
  expect(query.unmatchedPathWarnings()).toEqual([
    'no record that was searched has value.totl (character 1)',
    'value.items (character 19) is an array; value.items[*] means any of its elements',
    'value.items[0] (character 38) is an object; name one of its fields',
  ]);
});

test('text that is not JSON has no fields, however it is broken', async () => {
  for (const valueText of [
    '',
    '{',
    '{"total"',
    '{"total":',
    '{"total" 5}',
    '[',
    '"',
    '{"a":"\\',
    'total: 5',
    '{total: 5}',
  ]) {
    expect(await matches('value.total = 5', { valueText })).toBe(false);
  }
});

test('an error names its reason and its place', async () => {
  const errorOf = async (query: string) => {
    const error = await parseQuery(query, NOW_MS).catch((thrown: unknown) => thrown);
    return error instanceof QueryError ? [error.message, error.at] : 'no error';
  };
  expect(await errorOf('(a or b')).toEqual(['this "(" has no ")"', 0]);
  expect(await errorOf('a) b')).toEqual(['a ")" has no "(" before it', 1]);
  expect(await errorOf('a and')).toEqual(['something to search for is missing here', 5]);
  expect(await errorOf('a "b')).toEqual(['this quote has no end', 2]);
  expect(await errorOf('partition:x')).toEqual(['"partition:" needs a number, received "x"', 10]);
  expect(await errorOf('value.a >')).toEqual(['after ">" a value is missing', 9]);
  expect(await errorOf('value.a => 1')).toEqual([expect.stringContaining('"=>" is no operator'), 8]);
  expect(await errorOf('value.a =~ b')).toEqual([expect.stringContaining('"=~" is no operator'), 8]);
  expect(await errorOf('key !== b')).toEqual([expect.stringContaining('"!==" is no operator'), 4]);
  expect(await errorOf('offset > x')).toEqual(['"offset" needs a number, received "x"', 9]);
  expect(await errorOf('a after:soon')).toEqual([expect.stringContaining('needs a time such as 10m'), 8]);
  expect(await errorOf('/a(/')).toEqual([expect.stringContaining('this regular expression is not valid'), 0]);
  expect(await errorOf('('.repeat(60))).toEqual([expect.stringContaining('more than 50'), 50]);
  expect(await errorOf('a'.repeat(3000))).toEqual([expect.stringContaining('at most 2000'), 2000]);
});

test('a query tells which partitions it can skip', async () => {
  const covers = async (query: string) =>
    (await parseQuery(query, NOW_MS)).matchesPartition({ topic: 'orders', partition: 0 });
  expect(await covers('topic:orders')).toBe(true);
  expect(await covers('topic:payments earl')).toBe(false);
  expect(await covers('topic:payments or earl')).toBe(undefined);
  expect(await covers('not topic:orders')).toBe(false);
  expect(await covers('not earl')).toBe(undefined);
});

test.each([
  ['/(a+)+b/', 'a', 'ab'],
  ['/a(?:a|b){900}c/', 'ab', `a${'b'.repeat(900)}c`],
])('%s searches only the start of a large value, so that it does not stop the broker', async (query, part, found) => {
  const isFoundIn = (valueText: string) => matches(query, { valueText, keyText: null, headers: [] });
  expect(await isFoundIn(found + part.repeat(500_000))).toBe(true);
  expect(await isFoundIn(part.repeat(500_000) + found)).toBe(false);
});

test.each([
  ['2026-12-01T10:00:00+02:00', '< 2026-12-01T09:00:00Z'],
  ['2026-12-01T09:00:00.500Z', '> 2026-12-01T09:00:00Z'],
  ['2026-12-01T09:00:00.000000001Z', '> 2026-12-01T09:00Z'],
  ['2026-12-01T09:00:00.000Z', '= 2026-12-01T04:00:00-05:00'],
  ['2026-12-01T09:00:00Z', '> 2026-12-01'],
])('the time %s is %s', async (at, condition) => {
  const record = { valueText: JSON.stringify({ at }) };
  const opposite = condition.replace(/^./, (sign) => ({ '<': '>=', '>': '<=' })[sign] ?? '!=');
  expect([await matches(`value.at ${condition}`, record), await matches(`value.at ${opposite}`, record)]).toEqual([
    true,
    false,
  ]);
});

test('a text is found behind the optional escapes of JSON', async () => {
  const record = { valueText: String.raw`{"name":"M\u00fcller","url":"http:\/\/x","path":"a\\u0062"}` };
  for (const search of ['müller', 'value:*Müller*', '"http://x"', '/Mü+ller/', 'u00fc'])
    expect(await matches(search, record), search).toBe(true);
  expect(await matches('value:*a\\b*', record)).toBe(false);
});
