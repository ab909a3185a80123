// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of compose files.
/**
 * Goal: a mistake in a compose project stops it when a broker would be another one, and is a warning otherwise. Files past a
 * limit are rejected. test/e2e/interop/containers/compose.test.ts compares the values with Docker's.
 */
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { command as composeCommand } from '../../../../../src/cli/ottla/compose/command.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { readComposeFile } from '../../../../../src/local/compose/project/file.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { runCaptured } from '../../../../support/tool-io.ts';

type Files = Record<string, string | Buffer>;

const KAFKA = 'services:\n  kafka:\n    image: apache/kafka\n';
const APP = `${KAFKA}  app:\n    image: app\n`;
const USES_A = `${KAFKA}    environment: { KAFKA_A: "\${A-none}" }\n`;

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

function write(files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
}

const compose = (...args: string[]) =>
  runCaptured(composeCommand, ['--data-dir', join(directory, 'data'), ...args], { cwd: directory });
const lines = (count: number, line: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');

function read(yaml: string | Buffer, others: Files = {}) {
  write({ 'compose.yaml': yaml, ...others });
  return readComposeFile([join(directory, 'compose.yaml')], nodeFileSystem, {});
}

test.each<[string, string, Files?]>([
  ['kafka.env does not exist', `${KAFKA}    env_file: kafka.env`],
  ['is a directory, not a file', `${KAFKA}    env_file: [{ path: a, required: false }]`, { 'a/b': '' }],
  ['unknown key "enviroment"; did you mean environment?', `${KAFKA}    enviroment: { A: 1 }`],
  ['unknown key "Environment"', `${KAFKA}    Environment: { A: 1 }`],
  ['unknown key "port"', `${KAFKA}    port: ["1:1"]`],
  ['unknown key "env"', `${KAFKA}    env: [KAFKA_A=1]`],
  ['unknown key "KAFKA_A"', `${KAFKA}    environment:\n    KAFKA_A: 1`],
  ['unknown key "publish"', `${KAFKA}    ports: [{ target: 1, publish: 2 }]`],
  [
    'the top level has the unknown key "service"',
    KAFKA,
    { 'compose.override.yaml': 'service: { kafka: { ports: [1] } }' },
  ],
  [
    'did you mean the service kafka?',
    KAFKA,
    { 'compose.override.yaml': 'services: { kafak: { environment: [KAFKA_A=1] } }' },
  ],
  ['services.two has the unknown key', 'services: { one: { port: [1] }, two: { extends: one, image: kafka } }'],
  ['in a list, write NAME=value', `${KAFKA}    environment:\n      - KAFKA_A: 1`],
  ['"KAFKA_A" is not written as NAME=value', `${KAFKA}    environment: ["KAFKA_A = 1"]`],
  ['environment.KAFKA_A is a list', `${KAFKA}    environment: { KAFKA_A: [a, b] }`],
  ['"70000" is not a port', `${KAFKA}    ports: ["70000:9092"]`],
  ['.env, line 2: it is not NAME=value', USES_A, { '.env': '# port\nA 1\n' }],
  ['line 1: the quote in the value of A is not closed', USES_A, { '.env': 'A="1\nB=2\n' }],
  ['a.env, line 1', `${KAFKA}    env_file: a.env`, { 'a.env': 'set KAFKA_A=1' }],
  ['of the secret s does not exist', `${KAFKA}    secrets: [s]\nsecrets: { s: { file: no } }`],
  ['the secret s needs the variable S', `${KAFKA}    secrets: [s]\nsecrets: { s: { environment: S } }`],
  ['the config c is not defined', `${KAFKA}    configs: [c]`],
  ['has characters other than', 'services: { ../../a: { image: apache/kafka } }'],
])('up and config stop, and down works: %s', async (why, yaml, others = {}) => {
  write({ 'compose.yaml': yaml, ...others });
  for (const args of [['config', '-q'], ['create']])
    expect(await compose(...args)).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(why) });
  expect(await compose('down')).toMatchObject({ code: 0, stderr: '' });
});

test.each<[string, string | Buffer, Files?]>([
  ['app.env does not exist', `${APP}    env_file: app.env`],
  ['unknown key "enviroment"', `${APP}    enviroment: { KAFKA_URL: a }`],
  ['"x" is not a port', `${APP}    ports: [x]`],
  ['unknown key "restrat"', `${KAFKA}    restrat: always`],
  ['unknown key "common"', `common: &c { image: apache/kafka }\nservices: { kafka: *c }`],
  ['ports is a string, but must be a list', `${KAFKA}    ports: "1:1"`],
  ['environment is empty', `${KAFKA}    environment:`],
  ['the variable word is not set', `${KAFKA}    environment: { KAFKA_A: pa$word }`],
  ['.env, line 1: it is not NAME=value', USES_A, { '.env': 'B 1\nA=1' }],
  ['is read as UTF-16LE', USES_A, { '.env': Buffer.from('\ufeffA=1\r\n', 'utf16le') }],
  ['is not UTF-8', Buffer.from(`# größe\n${KAFKA}`, 'latin1')],
  ['the volume data is not defined', `${KAFKA}    volumes: ["data:/data"]`],
  ['it depends on zookeeper, which is not a service', `${KAFKA}    depends_on: [zookeeper]`],
  ['ottla runs one broker for it, not 3', `${KAFKA}    deploy: { replicas: 3 }`],
  ['the version 1 format', 'kafka: { image: apache/kafka, net: host }'],
])('a warning, and the broker stays: %s', async (why, yaml, others = {}) => {
  write({ 'compose.yaml': yaml, ...others });
  const { code, stdout, stderr } = await compose('config', '--services');
  expect([code, stdout.split('\n')[0], stderr.split('\n')]).toEqual([0, 'kafka', [expect.stringContaining(why), '']]);
});

test.each<[string, string]>([
  ['9223372036854775807', '9223372036854775807'],
  ['1_000', '1000'],
  ['0123', '83'],
  ['1e8', '1e+08'],
  ['${COMPOSE_PROJECT_NAME}-orders', 'shop-orders'],
  ['${constructor:-none}', 'none'],
])('the value %s is %s', (written, value) => {
  const { services } = read(`name: shop\n${KAFKA}    environment:\n      A: ${written}`);
  expect(services[0]?.environment).toEqual({ A: value });
});

test.each<BufferEncoding>(['utf8', 'utf16le', 'latin1'])('files in %s with a mark and CRLF are read', (encoding) => {
  const saved = (text: string) =>
    Buffer.from(`${encoding === 'latin1' ? '' : '\ufeff'}${text}`.replaceAll('\n', '\r\n'), encoding);
  const yaml = `${KAFKA}    env_file: a.env\n    environment:\n      A: |\n        $A\n        ö\n`;
  const { services } = read(saved(yaml), { '.env': saved('A=ä\n'), 'a.env': saved('B=ü\n') });
  expect(services[0]?.environment).toEqual({ A: 'ä\nö\n', B: 'ü' });
});

test('a project keeps the data that it has under the name of an included file', async () => {
  write({ 'compose.yaml': `name: inner\n${KAFKA}` });
  await compose('create');
  write({ 'compose.yaml': 'include: [a.yml]', 'a.yml': `name: inner\n${KAFKA}` });
  expect((await compose('ps', '--services')).stdout).toBe('kafka\n');
  write({ 'compose.yaml': `name: other\n${KAFKA}` });
  expect((await compose('create')).stderr).toMatch(/has data of kafka.* ottla compose -p inner-\w{8} up/);
});

test.each([
  ['stop nobody --json', KAFKA, 'NOT_FOUND'],
  ['--output json stop', KAFKA, 'INSTANCE_ERROR'],
  ['config --json', `${KAFKA}    port: [1]`, 'INVALID_INPUT'],
])('%s fails with a JSON error', async (line, yaml, code) => {
  write({ 'compose.yaml': yaml });
  const result = await compose(...line.split(' '));
  expect([result.code, JSON.parse(result.stdout).code]).toEqual([1, code]);
});

test('create does not call a broker ready that it has not started', async () => {
  write({ 'compose.yaml': KAFKA });
  expect((await compose('create')).stdout).toBe('kafka is created, and not started\n');
});

test('up names a variable that is not set before the failure that it causes', async () => {
  write({ 'compose.yaml': `${KAFKA}    environment: { KAFKA_LISTENERS: "SASL_SSL://:$PORT" }` });
  expect((await compose('create')).stderr).toMatch(/the variable PORT is not set.*\n.*kafka cannot start/);
});

test('a missing --env-file stops the real command, although Node looks at this option, too', async () => {
  write({ 'compose.yaml': USES_A, 'a.env': `A='it\\'s'` });
  const config = (file: string) => ottla('ottla', ['compose', '--env-file', file, 'config'], { cwd: directory });
  const [missing, present] = await Promise.all([config('no.env'), config('a.env')]);
  expect([missing.code === 0, missing.stderr]).toEqual([false, expect.stringContaining('no.env')]);
  expect(present.stdout).toContain("KAFKA_A: it's");
});

test('names from the file reach the terminal as text', async () => {
  const name = 'a\x1b]0;x\x07\x9b\nottla compose: b';
  const kafka = { image: 'apache/kafka', command: 'sh -c "kafka-topics --delete; run.sh"' };
  const other = { image: name, profiles: [name], depends_on: [name], [name]: 1 };
  write({ 'compose.yaml': JSON.stringify({ services: { 'k;$(id)': kafka, [name]: { image: name }, other } }) });
  const commands = ['config', 'config --format json', 'config --services', 'config --images', 'config --profiles'];
  for (const command of [...commands, 'create', 'ps', 'stop nobody', 'ls', 'down']) {
    const { stdout, stderr } = await compose(...command.split(' '));
    expect(stdout + stderr, command).not.toMatch(/[^\P{Cc}\n]|^ottla compose: b/mu);
    if (command === 'create') expect(stderr).toMatch(/exec (['"])k;\$\(id\)\1 TOOL/);
  }
});

describe('limits', () => {
  const doubling = (line: (own: number, before: number) => string) => lines(40, (i) => line(i + 1, i));
  const VALUES = 'more than 500,000 values';
  const CHARACTERS = 'more than 32,000,000 characters';
  const DEPTH = 'nested more than 200 levels deep';

  test.each<[string, string, string, Files?]>([
    ['aliases', VALUES, `x-0: &a0 [a]\n${doubling((i, j) => `x-${i}: &a${i} [*a${j}, *a${j}]`)}`],
    ['merge keys', VALUES, `x-0: &a0 { a: 1 }\n${doubling((i, j) => `x-${i}: &a${i} { <<: [*a${j}, *a${j}] }`)}`],
    ['aliases of a long text', CHARACTERS, `x-a: &a ${'a'.repeat(100_000)}\nx-b: [${'*a,'.repeat(400)}]`],
    ['variables', CHARACTERS, KAFKA, { '.env': `A0=aa\n${doubling((i, j) => `A${i}=$A${j}$A${j}`)}` }],
    ['ranges of ports', VALUES, `${KAFKA}    ports:\n${lines(9, (i) => `    - ${i + 1}-65535`)}`],
    ['brackets', DEPTH, `x-a: ${'['.repeat(20_000)}`],
    ['lists', DEPTH, `x-a:\n${'- '.repeat(20_000)}`],
    ['a chain of anchors', DEPTH, `x-0: &a0 a\n${lines(300, (i) => `x-${i + 1}: &a${i + 1} [*a${i}]`)}`],
    ['defaults', DEPTH, `x-a: ${'${A:-'.repeat(5000)}${'}'.repeat(5000)}`],
    ['extends', DEPTH, `services:\n${lines(300, (i) => `  s${i}: { extends: s${i + 1} }`)}`],
    ['an anchor in itself', 'the anchor &k contains itself', 'services:\n  kafka: &k\n    x-me: *k'],
    [
      'a file that extends itself',
      'extends itself',
      'services: { a: { extends: { file: compose.yaml, service: a } } }',
    ],
    [
      'includes',
      'includes more than 1000 files',
      'include: [0.yml]',
      Object.fromEntries(
        Array.from({ length: 12 }, (_, i) => [`${i}.yml`, i < 11 ? `include: [${i + 1}.yml, ./${i + 1}.yml]` : '{}']),
      ),
    ],
  ])('stop a file that exceeds them: %s', (_, why, yaml, others) => {
    expect(() => read(yaml, others)).toThrow(why);
  });

  test('a large file is not read', async () => {
    write({ 'big.yml': '' });
    truncateSync(join(directory, 'big.yml'), 5 * 1024 * 1024);
    expect((await compose('-f', 'big.yml', 'config')).stderr).toContain('big.yml is larger than the limit of 4 MiB');
  });

  test('the variables of the shell are asked once for each use, not once for each line', () => {
    let steps = 0;
    const count = <T>(result: T): T => {
      steps++;
      return result;
    };
    const env = new Proxy({}, { get: () => count(undefined), ownKeys: () => count([]) });
    write({ 'compose.yaml': USES_A, '.env': lines(5000, (i) => `V${i}=x`) });
    expect(readComposeFile([join(directory, 'compose.yaml')], nodeFileSystem, env).services).toHaveLength(1);
    expect(steps).toBeLessThan(50);
  });
});
