/**
 * Goal: for generated schemas and values of all three formats, ottla reads what Confluent's Python serializers write, writes what
 * they write, rejects what they reject, and copies every record byte for byte through jq and JavaScript. OTTLA_VALUE_SEEDS=FIRST,COUNT
 * chooses other seeds.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { jsonSchemaFormat } from '../../../../src/schema-registry/formats/json-schema/index.ts';
import { isMissing, repository, run, serve } from '../../../support/processes.ts';
import { seedsOf } from '../../../support/seeds.ts';

const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const seeds = seedsOf(0, 80, 'OTTLA_VALUE_SEEDS');

test.skipIf(isMissing(python, 'jq'))('ottla and the serializers agree', { timeout: 600_000 }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ottla-values-'));
  const broker = await serve();
  onTestFinished(async () => {
    await broker.stop();
    rmSync(directory, { recursive: true });
  });
  const misfitsFile = join(directory, 'misfits.json');
  const { stdout, stderr, code } = await run(
    python,
    [
      ...['-B', join(repository, 'test/e2e/interop/clients/schema-registry/compare_values.py')],
      ...[process.execPath, join(repository, 'bin/ottla'), String(seeds[0]), String(seeds.length), misfitsFile],
      ...[broker.bootstrap, `http://${broker.bootstrap}`],
    ],
    { timeoutMs: 580_000 },
  );
  expect(code, `${stdout}\n${stderr}`).toBe(0);
  const differences = stdout.trimEnd().split('\n');
  const counts: Record<string, number> = JSON.parse(differences.pop() ?? '');
  expect(differences).toEqual([]);
  for (const format of ['avro', 'protobuf', 'json']) {
    for (const step of [
      'is read',
      'is written',
      'is copied unchanged',
      'is copied jq',
      'is copied node',
      'is read over HTTP',
      'is copied over HTTP',
    ]) {
      expect(counts[`${format} ${step}`], `${format} ${step}`).toBeGreaterThan(seeds.length);
    }
  }
  const misfits: { schema: string; value: string }[] = JSON.parse(readFileSync(misfitsFile, 'utf8'));
  expect(misfits.length).toBeGreaterThan(seeds.length);
  for (const { schema, value } of misfits) {
    expect(() => jsonSchemaFormat.parse(schema, []).fromJson(value), `${schema} ${value}`).toThrow(
      /is needed|not allowed by the schema/,
    );
  }
});

test.skipIf(isMissing('jq', 'sh'))(
  'the recipes of docs/guides/produce-and-consume.md change what they say and nothing else',
  async () => {
    const broker = await serve();
    onTestFinished(async () => void (await broker.stop()));
    const shell = async (script: string, input = ''): Promise<string> => {
      const env = { OTTLA_BOOTSTRAP_SERVERS: broker.bootstrap, NODE: process.execPath };
      const { stdout, stderr, code } = await run('sh', ['-c', `ottla() { "$NODE" bin/ottla "$@"; }\n${script}`], {
        env,
        input,
      });
      expect(code, stderr).toBe(0);
      return stdout;
    };
    const body = JSON.stringify({ schemaType: 'JSON', schema: '{"type":"object"}' });
    await fetch(`http://${broker.bootstrap}/subjects/orders-value/versions`, { method: 'POST', body });
    const order = (total: number): string => `{"id":202601180000000014,"price":1.10,"total":${total}}`;
    await shell(
      'ottla produce orders --create 1 --input json --schema',
      `{"value":${order(7)}}\n{"key":"gone","value":null}`,
    );
    const recipe = /^ {4}ottla consume orders --exit --output json \|\n.*\n.*--schema.*$/m;
    await shell(
      recipe.exec(readFileSync(join(repository, 'docs/guides/produce-and-consume.md'), 'utf8'))?.[0] ?? 'false',
    );
    expect(await shell('ottla consume copy --exit')).toBe(`${order(0)}\nnull\n`);
    await shell('ottla produce orders --input json', '{"value":"tea"}\n{"value":"/2E=","valueEncoding":"base64"}');
    const loud = /^ {4}ottla consume .*\n.*ascii_upcase.*\n.*$/m;
    await shell(
      loud.exec(readFileSync(join(repository, 'docs/guides/produce-and-consume.md'), 'utf8'))?.[0] ?? 'false',
    );
    const values = (topic: string) => shell(`ottla consume ${topic} --exit --output json | jq -c .value`);
    expect(await values('loud')).toBe((await values('orders')).replace('tea', 'TEA'));
  },
);
