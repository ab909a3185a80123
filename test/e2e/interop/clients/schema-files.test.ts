/**
 * Goal: for generated trees of .proto and .avsc files, `--schema-file` reads what protoc and fastavro write, and they read what it
 * writes. A copy through JSON keeps every byte. OTTLA_VALUE_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { isMissing, repository, run } from '../../../support/processes.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import type { Runnable } from '../../../support/tool-io.ts';

const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const seeds = seedsOf(0, 20, 'OTTLA_VALUE_SEEDS');

interface Case {
  readonly name: string;
  readonly file: string;
  readonly message: string | null;
  readonly texts: readonly string[];
  readonly payloads: readonly string[];
}

test.skipIf(isMissing(python, 'protoc'))('ottla agrees with protoc and fastavro', { timeout: 600_000 }, async () => {
  const bench = await ToolFixture.start([]);
  onTestFinished(() => bench.close());
  const judge = async (step: string): Promise<string> => {
    const script = join(repository, 'test/e2e/interop/clients/schema-registry/compare_files.py');
    const { stdout, stderr, code } = await run(
      python,
      ['-B', script, step, bench.directory, String(seeds[0]), String(seeds.length)],
      {
        timeoutMs: 280_000,
      },
    );
    expect(code, stderr).toBe(0);
    return stdout;
  };
  await judge('make');
  const cases: Case[] = JSON.parse(readFileSync(join(bench.directory, 'cases.json'), 'utf8'));
  expect(cases).toHaveLength(2 * seeds.length);
  const results = [];
  for (const [index, { name, file, message, texts, payloads }] of cases.entries()) {
    const part = index % 3 === 0 ? 'key' : 'value';
    const prefix = part === 'key' ? '--key-' : '--';
    const options = [`${prefix}schema-file`, file, ...(message === null ? [] : [`${prefix}message`, message])];
    const linesOf = async (tool: Runnable, argv: readonly string[], stdin = ''): Promise<string[]> => {
      const { code, stdout, stderr } = await bench.run(tool, [name, ...argv, ...options], { stdin });
      expect({ code, stderr }, name).toEqual({ code: 0, stderr: '' });
      return stdout.split('\n').slice(0, -1);
    };
    await bench.broker.createTopic(name);
    await bench.broker.produce(
      name,
      payloads.map((payload) => ({ value: null, [part]: Buffer.from(payload, 'base64') })),
    );
    const lines = await linesOf(consume, ['--exit', '--output', 'json']);
    const field = `,"decoded${part === 'key' ? 'Key' : 'Value'}":`;
    const shown = lines.map((line) => line.slice(line.indexOf(field) + field.length, -1));
    const fresh = texts.map((text) => (part === 'key' ? `{"key":${text},"value":null}` : `{"value":${text}}`));
    await linesOf(produce, ['--input', 'json', '--avro-json'], [...lines, ...fresh].join('\n'));
    const stored = (await bench.broker.records(name)).map((record) => record[`${part}Bytes`]?.toString('base64'));
    expect(stored.slice(lines.length, 2 * lines.length), name).toEqual(payloads);
    results.push({ shown, written: stored.slice(2 * lines.length) });
  }
  writeFileSync(join(bench.directory, 'results.json'), JSON.stringify(results));
  expect(await judge('check')).toBe('');
});
