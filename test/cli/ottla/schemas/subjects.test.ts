/** Goal: `ottla schemas` registers files with their imports in any registry, says why it cannot, and changes nothing when it checks. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { candidatesFor } from '../../../../src/cli/ottla/completion/candidates.ts';
import { listenOn } from '../../../../src/common/base/system/listen.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { TestIo } from '../../../support/tool-io.ts';

type Response = readonly [status: number, body: unknown];

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders' }], true);
  return () => bench.close();
});

function environment() {
  const { directory, broker } = bench;
  const env = { TMPDIR: directory, XDG_DATA_HOME: directory, XDG_CONFIG_HOME: directory };
  return { cwd: directory, env: { ...env, OTTLA_BOOTSTRAP_SERVERS: broker.bootstrapServers } };
}

const ottla = ottlaWith(() => ({ ...environment(), calledAs: 'ottla schemas' }));

const jsonOf = async (line: string, stdin = '') => JSON.parse((await ottla(`${line} --json`, { stdin })).stdout);
const fromRegistry = async (path: string) => (await fetch(bench.broker.url + path)).json();

function write(files: Record<string, string | Buffer | object>): void {
  for (const [name, content] of Object.entries(files)) {
    const path = join(bench.directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content));
  }
}

const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});

/** A registry with only the old routes, whose registrations tell no version. `intercept` may answer in its place. */
async function oldRegistry(intercept: (request: string) => Response | undefined = () => undefined) {
  const requests: string[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url = '' } = request;
    const line = `${method} ${url}`;
    requests.push(line);
    const forward = async (): Promise<Response> => {
      if (/^\/schemas\?|^\/compatibility\/.*versions\?/.test(url)) return [404, { error_code: 404 }];
      const answer = await fetch(bench.broker.url + url, {
        method,
        ...(method === 'POST' && { body: await textOf(request) }),
      });
      const body = JSON.parse(await answer.text());
      return [answer.status, answer.ok && /^POST \/subjects.*versions$/.test(line) ? { id: body.id } : body];
    };
    const [status, body] = intercept(line) ?? (await forward());
    response.writeHead(status).end(JSON.stringify(body));
  });
  onTestFinished(() => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${await listenOn(server, '127.0.0.1', 0)}`, requests };
}

describe.each(['broker', 'http'])('the registry of the %s', (kind) => {
  const optionOf = async () => (kind === 'http' ? ` --schema-registry ${(await oldRegistry()).url}` : '');
  const proto = (body: string) => `syntax = "proto3";\n${body}\n`;
  const formats = {
    'o.avsc': (type: string) => ({
      [`${kind}/o.avsc`]: record(`${kind}.Order`, { to: 'Address', via: 'City' }),
      [`${kind}/a.avsc`]: record(`${kind}.Address`, { city: 'City' }),
      [`${kind}/c.avsc`]: record(`${kind}.City`, { zip: type }),
    }),
    'o.proto': (type: string) => ({
      [`${kind}/o.proto`]: proto(
        `import "${kind}/a.proto"; import "google/protobuf/empty.proto"; message Order { Address to = 1; }`,
      ),
      [`${kind}/a.proto`]: proto(`import "${kind}/c.proto"; message Address { City city = 1; }`),
      [`${kind}/c.proto`]: proto(`message City { ${type === 'string' ? type : 'bool'} zip = 1; }`),
    }),
    'o.json': (type: string) => ({
      [`${kind}/o.json`]: {
        type: 'object',
        properties: { default: { $ref: `./${kind}-a.json` } },
        examples: [{ $ref: 'no' }],
      },
      [`${kind}/${kind}-a.json`]: { properties: { city: { $ref: `urn:${kind}:city#/definitions/c` } } },
      [`${kind}/c.json`]: { $id: `urn:${kind}:city`, definitions: { c: { type } } },
    }),
  };

  test.each([
    ['o.avsc', [`${kind}.City`, `${kind}.Address`]],
    ['o.proto', [`${kind}/c.proto`, `${kind}/a.proto`]],
    ['o.json', [`urn:${kind}:city`, `${kind}-a.json`]],
  ] as const)('%s is registered after its imports, and a changed import is checked', async (file, imports) => {
    const subject = `${kind}-${file}-value`;
    const line = `${subject} ${kind}/${file}${await optionOf()}`;
    const subjects = [...imports, subject];
    write(formats[file]('string'));
    expect(await ottla(`schemas check ${line}`)).toMatchObject({ code: 0, stderr: '' });
    expect(await fromRegistry('/subjects')).not.toContain(imports[0]);
    for (const created of [true, false])
      expect(await jsonOf(`schemas create ${line}`)).toMatchObject(
        subjects.map((name) => ({ subject: name, version: 1, created, outcome: 'done' })),
      );
    expect((await jsonOf(`schema get ${subject}`)).references[0]).toMatchObject({ subject: imports[1], version: 1 });
    write(formats[file]('boolean'));
    const checked = await ottla(`schemas check ${line}`);
    expect(checked.code).toBe(1);
    expect(checked.stderr).toMatch(new RegExp(`${file} is incompatible with subject ${subject}:\\n.*(?:TYPE|KIND)_`));
    expect(checked.stderr).not.toContain('errorType');
    expect(await jsonOf(`schemas create ${line}`)).toMatchObject({ code: 'INCOMPATIBLE_SCHEMA', outcome: 'refused' });
    expect(await jsonOf(`schemas list ${subjects.join(' ')}`)).toMatchObject(subjects.map(() => ({ version: 1 })));
    expect(await jsonOf(`schemas delete ${imports[0]}`)).toMatchObject([
      { deleted: false, outcome: 'refused', error: expect.stringMatching(`referenced by .*${imports[1]}`) },
    ]);
  });

  test('a transitive level is checked against all versions', async () => {
    const line = `${kind}-t -${await optionOf()}`;
    for (const type of ['string', undefined])
      expect(
        (await ottla(`schemas create ${line}`, { stdin: JSON.stringify(record('T', type ? { a: type } : {})) })).code,
      ).toBe(0);
    const third = JSON.stringify({ ...record('T', {}), fields: [{ name: 'a', type: 'int', default: 0 }] });
    expect((await ottla(`schemas check ${line}`, { stdin: third })).code).toBe(0);
    await fetch(`${bench.broker.url}/config/${kind}-t`, {
      method: 'PUT',
      body: '{"compatibility":"BACKWARD_TRANSITIVE"}',
    });
    expect(await jsonOf(`schemas check ${line}`, third)).toMatchObject([{ compatible: false }]);
  });

  test('versions are deleted softly or permanently, after all names were checked', async () => {
    const [subject, option] = [`${kind}-d`, await optionOf()];
    for (const type of ['int', 'long', 'double']) await ottla(`schemas create ${subject} -`, { stdin: `"${type}"` });
    const versions = (query = '') => fromRegistry(`/subjects/${subject}/versions${query}`);
    expect(await jsonOf(`schemas delete ${subject} nothing${option}`)).toMatchObject({
      code: 'NOT_FOUND',
      outcome: 'refused',
    });
    expect((await ottla(`schemas get ${subject} --version 2${option}`)).stdout).toBe('"long"\n');
    expect((await ottla(`schemas delete ${subject} --version latest --permanent${option}`)).code).toBe(0);
    expect((await ottla(`schemas delete ${subject} --version 1${option}`)).code).toBe(0);
    expect([await versions(), await versions('?deleted=true')]).toEqual([[2], [1, 2]]);
    expect((await ottla(`schemas get ${subject} --version 1${option}`)).stderr).toContain(
      'no version 1. Its versions: 2.',
    );
    expect(await jsonOf(`schemas delete ${subject} --permanent${option}`)).toMatchObject([
      { versions: [1, 2], deleted: true },
    ]);
    expect(await versions('?deleted=true')).toMatchObject({ error_code: 40401 });
    expect(await jsonOf(`schemas delete ${subject} --if-exists${option}`)).toMatchObject([
      { deleted: false, outcome: 'done' },
    ]);
  });
});

// A reader may widen int to long, but not the reverse.
test.each([
  ['BACKWARD', ['string', 'int'], true],
  ['BACKWARD', ['int', 'double'], false],
  ['BACKWARD_TRANSITIVE', ['string', 'int'], false],
  ['FORWARD', ['int', 'double'], true],
  ['FORWARD_TRANSITIVE', ['int', 'double'], false],
  ['FULL', ['int', 'long'], true],
  ['FULL_TRANSITIVE', ['int', 'long'], false],
  ['FULL_TRANSITIVE', ['double', 'long'], false],
  ['NONE', ['int', 'string'], true],
])('with an unregistered import, a long under %s after %j is compatible: %s', async (level, types, compatible) => {
  const subject = [level, ...types].join('-');
  const setLevel = (compatibility: string) =>
    fetch(`${bench.broker.url}/config/${subject}`, { method: 'PUT', body: JSON.stringify({ compatibility }) });
  await setLevel('NONE');
  for (const type of types) {
    const stdin = JSON.stringify(record('Outer', { inner: record('Inner', { n: type }) }));
    expect((await ottla(`schemas create ${subject} -`, { stdin })).code).toBe(0);
  }
  await setLevel(level);
  write({
    'levels/outer.avsc': record('Outer', { inner: 'Inner' }),
    'levels/inner.avsc': record('Inner', { n: 'long' }),
  });
  expect(await jsonOf(`schemas check ${subject} levels/outer.avsc`)).toMatchObject([
    { subject: 'Inner' },
    { subject, compatible },
  ]);
  // JSON Schema cannot include its imports, so ottla compares it.
  const maxima: Record<string, number> = { int: 1, long: 2, double: 3 };
  const innerOf = (type: string) => (type === 'string' ? { type } : { type: 'number', maximum: maxima[type] });
  await ottla(`schemas delete ${subject} --permanent`);
  await setLevel('NONE');
  for (const type of types) {
    const stdin = JSON.stringify({ type: 'object', properties: { n: innerOf(type) } });
    expect((await ottla(`schemas create ${subject} -`, { stdin })).code).toBe(0);
  }
  await setLevel(level);
  write({
    'levels/outer.json': { type: 'object', properties: { n: { $ref: 'inner.json' } } },
    'levels/inner.json': innerOf('long'),
  });
  expect(await jsonOf(`schemas check ${subject} levels/outer.json`)).toMatchObject([{}, { subject, compatible }]);
});

const ORDER = JSON.stringify(record('Order', { id: 'string' }), null, 2);

test.each([
  ['bom.avsc', `\ufeff// comment\r\n${ORDER.replaceAll('\n', '\r\n')}`, 'AVRO'],
  ['wide.json', Buffer.from(`\ufeff${ORDER}`, 'utf16le'), 'AVRO'],
  ['wide.txt', Buffer.from('\ufeffsyntax = "proto3";\r\nmessage A { int32 a = 1; }', 'utf16le'), 'PROTOBUF'],
  ['object', '{"type":"object"}', 'JSON'],
  ['text.json', '{"type":"string"}', 'JSON'],
  ['text', '{"type":"string"}', 'AVRO'],
  ['list.json', '{"type":"array","items":"long"}', 'AVRO'],
])('the format of %s is found, and get prints what create takes', async (name, content, type) => {
  write({ [name]: content });
  expect(await ottla(`schemas create f-${name} ${name}`)).toMatchObject({ code: 0, stderr: '' });
  expect(await jsonOf(`schemas list f-${name}`)).toMatchObject([{ type }]);
  const { stdout } = await ottla(`schemas get f-${name}`);
  expect(await jsonOf(`schemas create f-${name} - --type ${type}`, stdout)).toMatchObject([{ created: false }]);
});

test.each([
  ['create s data.json', 'looks like neither Avro nor JSON Schema'],
  ['create s body.json', 'jq -r .schema'],
  ['create s broken.avsc', 'broken.avsc, line 2'],
  ['create s lost.json', 'the $ref "gone.json" is no file'],
  ['create s cycle/a.avsc', 'cannot form a cycle'],
  ['create data.json s', 'the subject must come before the file'],
  ['create s', 'the schema file is missing'],
  ['create s none.avsc', 'none.avsc'],
  ['delete ..', 'is no valid subject'],
  ['subject list', 'ottla schemas list'],
])('schemas %s names its mistake', async (line, text) => {
  write({
    'data.json': { id: 1 },
    'body.json': { schema: '"int"' },
    'broken.avsc': '{\n"type" "int"}',
    'lost.json': { $ref: 'gone.json' },
    'cycle/a.avsc': record('A', { b: 'B' }),
    'cycle/b.avsc': record('B', { a: ['null', 'A'] }),
  });
  expect(await ottla(`schemas ${line}`)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(text) });
});

test("rpk's command gets a hint, and subjects are completed", async () => {
  expect((await ottla('registry subject delete')).stderr).toContain('Did you mean: ottla schemas delete SUBJECT');
  await ottla('schema create completed-value -', { stdin: '"int"' });
  const words = await candidatesFor(['ottla', 'schemas', 'get', 'compl'], Object.assign(new TestIo(), environment()));
  expect(words).toEqual([{ word: 'completed-value' }]);
});

test('check warns of a new subject that looks like a typo', async () => {
  await ottla('schemas create invoices-value -', { stdin: '"int"' });
  expect(await ottla('schemas check invoice-value -', { stdin: '"string"' })).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('Did you mean invoices-value?'),
  });
});

test('commands that run at once get different ids', async () => {
  const names = ['A', 'B', 'C', 'D'];
  const results = await Promise.all(
    names.map((name) => jsonOf(`schemas create race-${name} -`, JSON.stringify(record(name, {})))),
  );
  expect(new Set(results.map(([{ id }]) => id)).size).toBe(names.length);
});

test('a read-only profile checks, and changes nothing', async () => {
  const { url, requests } = await oldRegistry();
  await ottla('schemas create kept -', { stdin: '"int"' });
  for (const [name, more] of [
    ['plain', ''],
    ['named', ` --schema-registry ${url}`],
  ]) {
    expect((await ottla(`profile add ${name} -b ${bench.broker.bootstrapServers} --read-only${more}`)).code).toBe(0);
    expect((await ottla(`schemas check kept - --profile ${name}`, { stdin: '"long"' })).code).toBe(0);
    for (const line of ['create kept -', 'delete kept'])
      expect(await jsonOf(`schemas ${line} --profile ${name}`, '"long"')).toMatchObject({ code: 'READ_ONLY' });
  }
  expect(requests).toContain('POST /compatibility/subjects/kept/versions/latest?verbose=true');
  expect(await fromRegistry('/subjects/kept/versions')).toEqual([1]);
});

test('a change without a clear response is unknown, and is not repeated', async () => {
  await ottla('schemas create doubt -', { stdin: '"int"' });
  const { url, requests } = await oldRegistry((line) => (line.startsWith('DELETE') ? [504, {}] : undefined));
  expect(await jsonOf(`schemas delete doubt --schema-registry ${url}`)).toMatchObject([
    { outcome: 'unknown', deleted: null },
  ]);
  expect(requests.filter((line) => line.startsWith('DELETE'))).toHaveLength(1);
});

test('a subject that cannot be read is unknown, and its name stays text', async () => {
  const { url } = await oldRegistry((line) =>
    /^GET \/subjects(?:\?|$)/.test(line) ? [200, ['a\x1b[41m\nb']] : [403, { error_code: 40301 }],
  );
  const { code, stdout, stderr } = await ottla(`schemas --schema-registry ${url}`);
  expect([code, stderr]).toEqual([0, expect.stringContaining('HTTP 403')]);
  expect(stdout).toMatch(/^a\\x1b\[41m\S+b +- +- +-$/m);
});

test('brokers without a registry are not shown as an empty one', async () => {
  const other = await ToolFixture.start([]);
  onTestFinished(() => other.close());
  // A config tells ottla's brokers from others.
  await other.broker.fault({ api: 'DescribeConfigs', error: 'INVALID_REQUEST' });
  for (const line of ['list', 'create s -'])
    expect((await ottla(`schemas ${line} -b ${other.broker.bootstrapServers}`, { stdin: '"int"' })).stderr).toContain(
      '--schema-registry URL',
    );
});
