/** Goal: the registry decides about the named subject, also beside namesakes, missing permissions, truncated lists and rate limits. */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import { listenOn } from '../../../../src/common/base/system/listen.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { NEVER_MS } from '../../../support/wait.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'pay' }], true);
  return () => bench.close();
});

const ottla = ottlaWith(() => ({ cwd: bench.directory, defaultAddress: bench.broker.bootstrapServers }));
const schemas = async (line: string, stdin = '', clock = systemClock) =>
  JSON.parse((await ottla(`schemas ${line} --json`, { stdin, clock })).stdout);
const send = async (method: string, path: string, body?: object) =>
  (await fetch(bench.broker.url + path, { method, ...(body && { body: JSON.stringify(body) }) })).json();
const register = (subject: string, schema: string, more = {}) =>
  send('POST', `/subjects/${subject}/versions`, { schema, ...more });
const record = (name: string, ...fields: object[]) => JSON.stringify({ type: 'record', name, fields });

interface Request {
  readonly line: string;
  readonly url: URL;
  readonly body: Record<string, unknown>;
}
type Rejection = readonly [errorCode: number, headers?: Record<string, string>];

/** The option for a proxy to the broker's registry. `intercept` may edit a request, or reject it. */
async function proxy(intercept: (request: Request) => Promise<Rejection | undefined> | Rejection | undefined) {
  const server = createServer(async (request, response) => {
    const { method = '' } = request;
    const [url, body] = [new URL(bench.broker.url + request.url), JSON.parse((await text(request)) || '{}')];
    const [code, headers] = (await intercept({ line: `${method} ${url.pathname}`, url, body })) ?? [];
    if (code) return void response.writeHead(Number(`${code}`.slice(0, 3)), headers).end(`{"error_code":${code}}`);
    const answer = await fetch(url, { method, ...(method === 'POST' && { body: JSON.stringify(body) }) });
    response.writeHead(answer.status).end(await answer.text());
  });
  onTestFinished(() => void server.close().closeAllConnections());
  return `--schema-registry http://127.0.0.1:${await listenOn(server, '127.0.0.1', 0)}`;
}
const rejecting = (pattern: RegExp, code: number) => proxy(({ line }) => (pattern.test(line) ? [code] : undefined));

test.each(['topic', 'http'])('a namesake in another context is not the subject (%s)', async (name) => {
  const subject = name === 'http' ? `${name} --schema-registry ${bench.broker.url}` : name;
  for (const schema of ['"int"', '"long"']) await register(`:.staging:${name}`, schema);
  for (const command of ['get', 'list', 'delete', 'delete --version 1', 'delete --version latest --permanent'])
    expect(await schemas(`${command} ${subject}`)).toMatchObject({ code: 'NOT_FOUND' });
  expect((await ottla(`produce pay --schema ${subject}`, { stdin: '1' })).stderr).toContain(
    `so :.staging:${name} is used`,
  );
  expect(await schemas(`create ${subject} -`, '"long"')).toMatchObject([{ created: true, version: 1 }]);
  expect(await schemas(`check ${subject} -`, '"int"')).toMatchObject([{ compatible: false, version: null }]);
  expect(await schemas(`get ${subject} --version 2`)).toMatchObject({ code: 'NOT_FOUND' });
  expect(await schemas(`delete ${subject} --permanent`)).toMatchObject([{ versions: [1] }]);
  expect(await send('GET', `/subjects/:.staging:${name}/versions`)).toEqual([1, 2]);
  await send('PUT', `/config/${name}`, { alias: `:.staging:${name}` });
  expect(await schemas(`create ${subject} -`, '"int"')).toMatchObject([{ created: false, version: 1 }]);
  expect(await schemas(`get ${subject}`)).toMatchObject({ version: 2 });
});

test('produce tells a schema file from a subject', async () => {
  writeFileSync(join(bench.directory, 'int.json'), '"int"');
  // The lookup must not run into its time limit.
  const clock: Clock = {
    ...systemClock,
    schedule: (ms, run, isBackground) => systemClock.schedule(isBackground ? NEVER_MS : ms, run, isBackground),
  };
  const stderrOf = async (options: string) =>
    (await ottla(`produce pay --key 1 ${options} int.json`, { stdin: '1', clock })).stderr;
  expect(await stderrOf('--schema')).toContain('ottla schemas create pay-value int.json');
  for (const [subject, option] of [
    ['pay-value', '--schema-file'],
    ['pay-key', '--key-schema-file'],
  ] as const) {
    expect(await stderrOf(option)).toBe('');
    await register(subject, '"int"');
    expect(await stderrOf(option)).toContain(`${subject}, but ${option} writes no schema id`);
  }
});

test('names and patterns are in the context of the URL', async () => {
  await register(':.c2:ord', '"int"');
  for (const names of ['ord', 'or*', 'ord :.c2:*'])
    expect(await schemas(`list ${names} --schema-registry ${bench.broker.url}/contexts/.c2`)).toMatchObject([
      { subject: ':.c2:ord', version: 1 },
    ]);
});

test('the registry checks a first version, also with an unregistered import', async () => {
  await send('PUT', '/config/strict', { validateNewSchemas: true });
  writeFileSync(join(bench.directory, 'Part.avsc'), record('Part'));
  for (const type of ['int', 'Part']) {
    const schema = record('A', { name: 'a', type: 'int', default: 'x' }, { name: 'b', type });
    expect((await schemas('check strict -', schema)).at(-1)).toMatchObject({ compatible: false });
  }
});

test('a check that cannot be made fails', async () => {
  await send('PUT', '/config/all', { compatibility: 'BACKWARD_TRANSITIVE' });
  for (const schema of [record('A'), record('A', { name: 'a', type: 'int', default: 0 })])
    await register('all', schema);
  const check = async (option: Promise<string>, subject = 'all') =>
    schemas(`check ${subject} - ${await option}`, record('A', { name: 'a', type: 'int' }));
  const failure = { error: expect.stringContaining('could not be checked') };
  expect(await check(rejecting(/config/, 40301))).toMatchObject([{ compatible: false }]);
  const old = proxy(({ line }) => (/config/.test(line) ? [40301] : /compat.*versions$/.test(line) ? [404] : undefined));
  expect(await check(old)).toMatchObject(failure);
  for (const subject of ['all', 'new'])
    for (const route of [/compat/, /GET .subjects/])
      expect(await check(rejecting(route, 40301), subject)).toMatchObject(failure);
});

// Confluent's CompatibilityResource uses the request's metadata, while a registration inherits it.
test('a check and a new version stay in the compatibility group', async () => {
  const metadata = { properties: { major: '1' } };
  await send('PUT', '/config/grouped', { compatibilityGroup: 'major' });
  await register('grouped', '"int"', { metadata });
  const option = await proxy(({ line, body }) => {
    if (/compat/.test(line)) body['metadata'] ??= {};
    return undefined;
  });
  expect(await schemas(`check grouped - ${option}`, '"string"')).toMatchObject([{ compatible: false }]);
  await schemas(`create grouped - ${option}`, '"long"');
  expect(await send('GET', '/subjects/grouped/versions/2')).toMatchObject({ metadata });
});

test.each([
  [/compat/, 42201, true],
  [/compat|config|GET|subjects\/\w+$/, 40301, null],
])('the registration decides when %s gets the error %d', async (routes, code, created) => {
  const line = `create s${code} - ${await rejecting(routes, code)}`;
  await register(`s${code}`, '"int"');
  expect(await schemas(line, '"long"')).toMatchObject([{ version: 2, created, outcome: 'done' }]);
  expect(await schemas(line, '"string"')).toMatchObject({ code: 'INCOMPATIBLE_SCHEMA', outcome: 'refused' });
});

test('a deletion reports the versions that the registry has deleted', async () => {
  await register('raced', '"int"');
  const option = await proxy(async ({ line }) => void (/DELETE/.test(line) && (await register('raced', '"long"'))));
  expect(await schemas(`delete raced ${option}`)).toMatchObject([{ versions: [1, 2] }]);
});

test.each<[string, (query: URLSearchParams) => void]>([
  ['caps the limit', (query) => query.set('limit', '7')],
  ['has only a default limit', (query) => void [query.delete('offset'), query.set('limit', query.get('limit') ?? '7')]],
  ['has no pages', (query) => void [query.delete('offset'), query.delete('limit')]],
])('the list is complete when the registry %s', async (_, edit) => {
  for (let i = 0; i < 20; i++) await register(`z${i}`, '"int"');
  const option = await proxy(({ url }) => void edit(url.searchParams));
  expect(await schemas(`list z* ${option}`)).toMatchObject(Array(20).fill({ version: 1 }));
  expect(await schemas(`list z9 ${await rejecting(/subjects$/, 40301)}`)).toMatchObject([{ version: 1 }]);
});

/** Time passes only in pauses, which end at once. The longer timeouts never expire. */
function skippingClock(): Clock {
  let nowMs = 0;
  return {
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    schedule: (delayMs, run) =>
      systemClock.schedule(0, () => {
        if (delayMs > 5000) return;
        nowMs += delayMs;
        run();
      }),
  };
}

const DATE = 'Sun, 06 Nov 1994 08:49:37 GMT';

test.each([
  [429, { 'retry-after': '3' }, 3000],
  [503, { 'retry-after': '3' }, 3000],
  [429, { date: DATE, 'retry-after': 'Sun, 06 Nov 1994 08:49:41 GMT' }, 4000],
  [503, { date: DATE, 'retry-after': 'Sun Nov  6 08:49:41 1994' }, 4000],
  [429, {}, 100],
])('every request waits after HTTP %d with %j', async (status, headers, pauseMs) => {
  const [clock, subject] = [skippingClock(), `limited-${status}-${pauseMs}`];
  const times: number[] = [];
  const option = await proxy(() => (times.push(clock.nowMs()) % 2 === 1 ? [status, headers] : undefined));
  expect(await schemas(`create ${subject} - ${option}`, '"int"', clock)).toMatchObject([{ created: true }]);
  expect(await schemas(`delete ${subject} ${option}`, '', clock)).toMatchObject([{ deleted: true }]);
  expect(times).toEqual([0, 1, 1, 2, 2, 3, 3, 4, 4, 5].map((pauses) => pauses * pauseMs));
});

test.each(['5', '3600'])('a rate limit that lasts is named (Retry-After: %s)', async (seconds) => {
  const option = await proxy(({ line }) =>
    /POST.*versions/.test(line) ? [429, { 'retry-after': seconds }] : undefined,
  );
  expect(await schemas(`create never - ${option}`, '"int"', skippingClock())).toMatchObject([
    { outcome: 'refused', error: expect.stringContaining('rate limit') },
  ]);
});

test('a list that hits the rate limit fails as a whole', async () => {
  await register('listed', '"int"');
  const option = await proxy(({ line }) => (/latest/.test(line) ? [429, { 'retry-after': '3600' }] : undefined));
  expect(await schemas(`list listed* ${option}`)).toMatchObject({ error: expect.stringContaining('rate limit') });
});

test('a registration that returns an existing version has created nothing', async () => {
  await register('same', '"int"');
  const option = await rejecting(/POST .subjects.same$/, 40403);
  expect(await schemas(`create same - ${option}`, '"int"')).toMatchObject([{ version: 1, created: false }]);
});
