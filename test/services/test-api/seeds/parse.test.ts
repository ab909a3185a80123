/** Goal: the text of a seed is read as its writer meant it, or is rejected with the line and the cause. */

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Composer, Parser } from 'yaml';
import { JsonReader } from '../../../../src/common/base/text/json-reader.ts';
import { changedResources } from '../../../../src/services/test-api/seeds/changes.ts';
import { SeedField } from '../../../../src/services/test-api/seeds/parse/field.ts';
import { parseSource } from '../../../../src/services/test-api/seeds/parse/load.ts';

const parse = (name: string, text: string, files = {}) => parseSource({ name, text, files });

async function readJsonFile(text: string) {
  const { topics, warnings } = await parse('seed.json', text);
  return { values: topics.flatMap(({ records }) => records.map(({ value }) => value?.toString())), warnings };
}

/** The records begin in line 2. */
const withRecords = (records: string): string => `{"topics": [{"name": "t", "records": [\n${records}\n]}]}`;

describe('a .json file', () => {
  test.each([
    ['// the first order\n"tea"', 'tea'],
    ['{"value": {"price": 1.10 // in euros\n}}', '{"price":1.10}'],
    ['{"value": {"n": 2 /* cups */, "ok": true}}', '{"n":2,"ok":true}'],
    ['{"value": {\n// in euros\n"price": 1.10}}', '{"price":1.10}'],
    ['{"value": [1, 2,],},', '[1,2]'],
    ['"http://a/*b*/ // c"', 'http://a/*b*/ // c'],
  ])('has comments and trailing commas: %j', async (records, value) => {
    const text = `/* first */\n${withRecords(records)} // last`;
    expect(await readJsonFile(text)).toEqual({ values: [value], warnings: [] });
  });

  test.each([
    ['{"value": [1\n2]}', /^seed.json:3: it is not valid JSON: expected "," or "]", found 2/],
    ['"a"\n"b"', /^seed.json:3: it is not valid JSON/],
    ['{"value": {"n": NaN}}', /^seed.json:2: .*found NaN/],
    ['{"value": None}', /^seed.json:2: .*found None/],
    ['{"value": undefined}', /^seed.json:2: .*found undefined/],
    ['{"value": {"ok": True}}', /^seed.json:2: .*found True/],
    ['{"value": .5}', /^seed.json:2: .*found \.5/],
    ['{"value": }', /^seed.json:2: it is not valid JSON/],
    ['"a",,"b"', /^seed.json:2: it is not valid JSON/],
    [',', /^seed.json:2: it is not valid JSON/],
    ['"C:\\app\\etc"', /^seed.json:2: .*has \\a, which is not a JSON escape/],
    ['"two\nlines"', /^seed.json:2: .*has no closing quote in its line/],
    ['{value: 1.10 // in euros\n}', /^seed.json:2: it is not valid JSON/],
    ['“tea”', /^seed.json:2: .*U\+201C/],
    ['{"value":\u200b1}', /^seed.json:2: .*U\+200B/],
    ['"a" /* open', /^seed.json:\d: it is not valid JSON/],
  ])('is rejected with the line: %j', async (records, message) => {
    await expect(readJsonFile(withRecords(records))).rejects.toThrow(message);
  });

  test.each([
    "{topics: [{name: t, records: ['tea']}]}",
    '{"topics": [{"name": "t", "records": [tea]}]}',
    'topics:\n  - name: t\n    records: [tea]\n',
  ])('that can only be meant as YAML is read with a warning: %j', async (text) => {
    const warning = expect.stringMatching(/^seed.json:1: it is not valid JSON: .*the file is read as YAML/);
    expect(await readJsonFile(text)).toEqual({ values: ['tea'], warnings: [warning] });
  });

  test('is not bound to the size of YAML', async () => {
    const large = `"${'x'.repeat(5_000_000)}",`;
    expect((await readJsonFile(withRecords(large))).values).toHaveLength(1);
    await expect(readJsonFile(withRecords(`${large}\n"a" "b"`))).rejects.toThrow(/^seed.json:3: .{0,100}$/);
  });
});

describe('the type of a schema', () => {
  const schemaIn = (file: string, text: string) =>
    parse('kafka.yaml', `schemas: [{ subject: s, file: ${file} }]`, { [file]: text });

  test.each([
    ['JSON', '{"type":"string","maxLength":5}'],
    ['JSON', '{"type":"array","items":{"type":"string"},"minItems":1}'],
    ['JSON', '{"type":"array","items":{"type":"object"}}'],
    ['JSON', '{"type":"array","items":{"$ref":"order.json"}}'],
    ['JSON', '{"type":"array"}'],
    ['JSON', '{"enum":["a","b"]}'],
    ['JSON', '{"type":["object","null"]}'],
    ['JSON', 'true'],
    ['AVRO', '"string"'],
    ['AVRO', '["null","string"]'],
    ['AVRO', '{"type":"array","items":"string"}'],
    ['AVRO', '{"type":"string","logicalType":"uuid"}'],
    ['AVRO', '// an order\n{"type":"record","name":"A","description":"a","fields":[]}'],
    ['PROTOBUF', '// an order\nsyntax = "proto3"; message A {}'],
  ])('is %s for %j', async (type, text) => {
    expect(await schemaIn('s.json', text)).toMatchObject({ schemas: [{ type, text }], warnings: [] });
  });

  test('is Avro for the bare name of a type', async () => {
    const seed = await parse('kafka.yaml', 'schemas: [{ subject: s, schema: "string" }]');
    expect(seed).toMatchObject({ schemas: [{ type: 'AVRO', text: '"string"' }], warnings: [] });
  });

  test.each(['{"type":"string"}', '{"type":"array","items":{"type":"boolean"}}'])(
    'is asked for by %s',
    async (text) => {
      const warning = expect.stringMatching(/^kafka.yaml:1: .*s.json fits both .* add type: AVRO or type: JSON/);
      expect(await schemaIn('s.json', text)).toMatchObject({ schemas: [{ type: 'AVRO' }], warnings: [warning] });
      expect(await schemaIn('s.avsc', text)).toMatchObject({ schemas: [{ type: 'AVRO' }], warnings: [] });
    },
  );

  test('is needed for a schema without any sign', async () => {
    await expect(schemaIn('s.json', '{}')).rejects.toThrow('s.json does not show its type; add type:');
  });
});

describe('a message', () => {
  test.each([
    'topics:\n\u00a0 - name: t',
    'topics:\n  - name:\u00a0t\n    partitions: 2',
    'topics:\n  - name: t\n    records:\n      - key:\u00a0k',
    'topics: [t\u00a0]',
  ])('names the no-break space in %j', async (text) => {
    await expect(parse('kafka.yaml', text)).rejects.toThrow(/^kafka.yaml.*U\+00A0/);
  });

  test.each([
    ['topics: [{ name: t, partitions: LONG }]', 'partitions must be'],
    ['topics: [{ name: t, configs: { retention.ms: LONG } }]', 'Invalid value'],
    ['topics: [{ name: t, records: [{ timestamp: "LONG" }] }]', 'timestamp must be'],
    ['topics: [{ name: t, records: [{ headers: { "LONG": !!binary x } }] }]', 'base64'],
    ['topics: [{ name: t, "LONG": 1 }]', 'has no field'],
    ['topics: [*LONG]', 'no anchor'],
    ['topics: [{ "LONG": 1, "LONG": 2 }]', 'is duplicated'],
    ['topics: [!LONG a]', 'the tag'],
  ])('quotes only the start of a value in %s', async (text, words) => {
    const rejection = parse('kafka.yaml', text.replaceAll('LONG', 'x'.repeat(20_000)));
    await expect(rejection).rejects.toThrow(words);
    await expect(rejection).rejects.toThrow(/^.{1,1000}$/);
  });

  test.each([
    ['{ item: tea }', /records\[0\] has no field "item"; .*under "value".* \(topic t\)$/],
    ['{ headers: { "\\ud800": a } }', /unpaired surrogate/],
    ['{ timestamp: 1767225600.5 }', /1767225600.5 looks like seconds/],
    ['{ timestamp: 1767225600000000000 }', /looks like nanoseconds/],
  ])('explains the record %s', async (record, message) => {
    await expect(parse('kafka.yaml', `topics: [{ name: t, records: [${record}] }]`)).rejects.toThrow(message);
  });
});

describe('a large seed lets others run', () => {
  const COUNT = 6000;
  const many = (item: (i: number) => string, between: string): string =>
    Array.from({ length: COUNT }, (_, i) => item(i)).join(between);

  /** The most that a counter grows within one turn of the event loop, as a share of all its growth. */
  async function largestShares(counters: readonly (() => number)[], work: () => Promise<unknown>): Promise<number[]> {
    const seen = counters.map(() => ({ total: 0, most: 0 }));
    let isOver = false;
    const look = (): void => {
      for (const [i, counter] of counters.entries()) {
        const { total = 0, most = 0 } = seen[i] ?? {};
        seen[i] = { total: counter(), most: Math.max(most, counter() - total) };
      }
      if (!isOver) setImmediate(look);
    };
    look();
    await work().finally(() => {
      isOver = true;
    });
    look();
    return seen.map(({ total, most }) => (total < COUNT ? 0 : most / total));
  }

  test.each([
    ['block.yaml', `topics:\n- name: t\n  records:\n${many((i) => `  - {value: v${i}}`, '\n')}`],
    ['flow.yaml', `{topics: [{name: t, records: [${many((i) => `{value: v${i}}`, ', ')}]}]}`],
    ['topics.yaml', `topics:\n${many((i) => `- name: t${i}`, '\n')}`],
    ['seed.json', withRecords(many((i) => `{"key": "k", "value": "v${i}"}`, ','))],
  ])('%s', async (name, text) => {
    onTestFinished(() => void vi.restoreAllMocks());
    const spies = [
      vi.spyOn(Parser.prototype, 'next'),
      vi.spyOn(JsonReader.prototype, 'scalar'),
      vi.spyOn(SeedField.prototype, 'fields'),
    ];
    // The composer does a whole document in one call, so the size of each counts.
    let composed = 0;
    const { next } = Composer.prototype;
    const sizeOf = (token: unknown): number => JSON.stringify(token).length / 100;
    vi.spyOn(Composer.prototype, 'next').mockImplementation(function (this: Composer, token) {
      composed += sizeOf(token);
      return next.call(this, token);
    });
    const counters = [...spies.map((spy) => () => spy.mock.calls.length), () => composed];
    const shares = await largestShares(counters, () => parse(name, text));
    expect(Math.max(...shares)).toBeGreaterThan(0);
    expect(Math.max(...shares)).toBeLessThan(0.35);
  });

  test('while it is compared with its earlier version', async () => {
    const seed = await parse('seed.json', withRecords(many((i) => `"v${i}"`, ',')));
    onTestFinished(() => void vi.restoreAllMocks());
    const { mock } = vi.spyOn(JSON, 'stringify');
    const [share] = await largestShares([() => mock.calls.length], () => changedResources(seed, seed));
    expect(share).toBeGreaterThan(0);
    expect(share).toBeLessThan(0.35);
  });
});
