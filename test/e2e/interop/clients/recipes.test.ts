/** Goal: the examples of docs/guides/fault-injection.md pass as they stand on the page, and openapi.json is valid OpenAPI. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { call } from '../../../services/test-api/harness.ts';
import { createTempDir, isMissing, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';

const page = readFileSync(join(repository, 'docs/guides/fault-injection.md'), 'utf8');
const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const project = createTempDir();

function blocks(language: string): string {
  return Array.from(page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gms')), ([, code]) => code).join(
    '\n',
  );
}

beforeAll(() => {
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(repository, join(project, 'node_modules/ottla'));
  symlinkSync(join(repository, 'node_modules/kafkajs'), join(project, 'node_modules/kafkajs'));
  const files = { 'kafka.yaml': 'yaml', 'recipes.test.mjs': 'js', 'billing.mjs': 'mjs', 'test.sh': 'sh' };
  for (const [name, language] of Object.entries(files)) writeFileSync(join(project, name), blocks(language));
});
afterAll(() => removeTempDir(project));

test('the tests in JavaScript pass', async () => {
  const args = ['--test', '--test-reporter=tap', 'recipes.test.mjs'];
  const { code, stdout } = await run(process.execPath, args, { cwd: project, timeoutMs: 110_000 });
  expect(code, stdout).toBe(0);
  expect(stdout).toContain(`# pass ${blocks('js').match(/^test\(/gm)?.length}\n`);
});

test.skipIf(isMissing('kcat', 'curl', 'jq'))('the script for a shell succeeds', async () => {
  const [, line = ''] = /Run this script with `ottla (.+?)`/.exec(page) ?? [];
  const env = { PATH: `${join(repository, 'bin')}${delimiter}${process.env['PATH']}`, no_proxy: '127.0.0.1' };
  const { code, stdout, stderr } = await ottla('ottla', line.split(' '), { cwd: project, env, timeoutMs: 110_000 });
  expect(code, stderr).toBe(0);
  expect(stdout).toContain('payments has 2 records');
});

test.skipIf(isMissing(python))('openapi-spec-validator accepts openapi.json', async () => {
  const broker = await startBroker({ page: true });
  onTestFinished(() => broker.close());
  const validate = (document: object) =>
    run(python, ['-m', 'openapi_spec_validator', '-'], { input: JSON.stringify(document), timeoutMs: 110_000 });
  const { json } = await call(broker.url, 'GET /openapi.json');
  const { code, stdout, stderr } = await validate(json);
  expect(code, stdout + stderr).toBe(0);
  json.paths['/ottla/v1/groups/{group}'].get.parameters.shift();
  expect((await validate(json)).stdout).toContain("'group'");
});
