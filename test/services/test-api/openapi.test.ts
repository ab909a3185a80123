/** Goal: openapi.json accepts the examples of the manual, the scenarios, and every body that the broker accepts. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { type Broker, startBroker } from '../../../src/index.ts';
import { NO_RETENTION_CHECK } from '../../support/batches.ts';
import { repository } from '../../support/processes.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { call } from './harness.ts';
import type { Fields } from './interfaces.ts';

const ajv = new Ajv2020();
/** An address has only texts. */
const ajvForAddresses = new Ajv2020({ coerceTypes: true });
let broker: Broker;
let operations: Fields[];
sharedSetup(async () => {
  broker = await startBroker({ page: true, config: NO_RETENTION_CHECK });
  const { status, json } = await call(broker.url, 'GET /openapi.json');
  expect(status, json.message).toBe(200);
  operations = Object.entries<Fields>(json.paths).flatMap(([path, methods]) =>
    Object.entries<Fields>(methods).map(([method, operation]) => ({ path, method, ...operation })),
  );
  return () => broker.close();
});

const named = (id: string): Fields => operations.find(({ operationId }) => operationId === id);

/** The validator's words on the fields of a request; undefined when it accepts them. */
function problemOf({ parameters, requestBody }: Fields, fields: Fields): string | undefined {
  const body = { ...fields };
  for (const { name, required, schema } of parameters) {
    if (!(name in body) && required) return `${name} is missing`;
    if (name in body && !ajvForAddresses.validate(schema, body[name])) return `${name} ${ajvForAddresses.errorsText()}`;
    delete body[name];
  }
  if (requestBody === undefined) return Object.keys(body)[0];
  return ajv.validate(requestBody.content['application/json'].schema, body) ? undefined : ajv.errorsText();
}

function problemOfRequest(method: string, address: string, body: Fields): string | undefined {
  const { pathname, searchParams } = new URL(`http://localhost/ottla/v1${address}`);
  for (const operation of operations.filter((it) => it.method === method)) {
    const match = new RegExp(`^${operation.path.replaceAll(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`).exec(pathname);
    if (match) return problemOf(operation, { ...match.groups, ...Object.fromEntries(searchParams), ...body });
  }
  return 'there is no such operation';
}

const pages = readdirSync(join(repository, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.md'))
  .map((path) => join('docs', path));
const manual = ['README.md', ...pages].map((path) => readFileSync(join(repository, path), 'utf8')).join('\n');

/** A request with curl, one in the examples for other languages, and one in a sentence. */
const REQUESTS = [
  /^.*curl .*?\/ottla\/v1(?<address>[^\s")]*)(?:.* -d '(?<body>[^']*)')?.*/gm,
  /^.*\b[oO]ttla\([^/\n]*"(?<address>\/[^"]*)"(?:[^{\n]*(?<body>\{.*?\})(?=`|"|\)))?.*/gm,
  /`POST \/ottla\/v1(?<address>[^`]*)` with `(?<body>\{[^`]*)`/g,
];

test('the requests of the manual are valid', () => {
  for (const pattern of REQUESTS) {
    const found = [...manual.matchAll(pattern)];
    expect(found, String(pattern)).not.toEqual([]);
    for (const { 0: line, groups: { address = '', body } = {} } of found) {
      const method = body !== undefined || line.includes('-X POST') ? 'post' : 'get';
      expect(problemOfRequest(method, address, JSON.parse(body ?? '{}')), line).toBeUndefined();
    }
  }
});

test('the seeds and the faults of the manual are valid', () => {
  const seeds = Array.from(manual.matchAll(/^```(?:yaml|json)\n([^`]*)```/gm), ([, text = '']) =>
    parse(text, { merge: true }),
  ).filter((document) => ['topics', 'schemas', 'groups'].some((name) => name in document));
  const faults = Array.from(manual.matchAll(/--fault '(\{[^']*)'/g), ([, text = '']) => JSON.parse(text));
  expect([seeds.length > 1, faults.length > 0]).toEqual([true, true]);
  for (const seed of seeds) expect(problemOf(named('seed'), seed), JSON.stringify(seed)).toBeUndefined();
  for (const fault of faults) expect(problemOf(named('fault'), fault), JSON.stringify(fault)).toBeUndefined();
});

test('the calls of all scenarios are valid', () => {
  const text = readFileSync(new URL('scenarios.json', import.meta.url), 'utf8');
  // The variables for ids and nodes hold numbers.
  const { scenarios } = JSON.parse(text, (name, value) =>
    /^(?:id|node)$/.test(name) && /^\$(?!name)/.test(value) ? 1 : value,
  );
  const steps = scenarios.flatMap(({ steps }: Fields) => steps).filter((step: Fields) => step.call !== undefined);
  expect(steps.length).toBeGreaterThan(50);
  for (const step of steps) expect(problemOf(named(step.call), step.input ?? {}), JSON.stringify(step)).toBeUndefined();
});

const RECORDS = [
  'tea',
  { key: 'k', value: 'v', headers: { a: 'b' }, partition: 0, timestamp: 1_700_000_000_000, schema: false },
  { keyBytes: 'AAAA', valueBytes: 'AAAA', headerBytes: [{ name: 'a', value: 'AAAA' }] },
];
const TOPIC = { partitions: 1, replicationFactor: 1, configs: { 'cleanup.policy': 'delete' } };
const BODIES: readonly (readonly [route: string, body: Fields])[] = [
  ['/topics', { name: 'created', ...TOPIC }],
  ['/topics/produced/records', { records: RECORDS }],
  ['/clear', { schemas: false, reseed: false }],
  ['/faults', { api: 'Produce', topic: 'other', chance: 0.5, seed: 1, error: 6, when: 'after', times: 1 }],
  ['/seed', { topics: ['named', { name: 'seeded', ...TOPIC, schema: false, records: RECORDS }] }],
  [
    '/seed',
    {
      topics: ['read'],
      groups: [
        { id: 'g', offsets: { read: 0 } },
        { id: 'h', offsets: { read: { 0: 'latest' } } },
      ],
    },
  ],
  ['/seed', { schemas: [{ subject: 's', schema: '"int"', type: 'AVRO', compatibility: 'NONE', references: [] }] }],
  ['/seed', { source: { text: 'topics: [a]', name: 'a.yaml', path: 'a.yaml', files: { a: 'b' } } }],
];
const VALUES = [undefined, null, true, 'False', 0, 1, -1, 1234, 1.5, '', '0', '1', '-1', 'avro', [], ['delete'], {}];

/** All bodies in which one part is missing, or has one of the values. */
function variantsOf(json: Fields): Fields[] {
  if (typeof json !== 'object') return [];
  return Object.entries(json).flatMap(([key, part]) =>
    [...VALUES, ...variantsOf(part)].map((other) =>
      JSON.parse(JSON.stringify(Object.assign(Array.isArray(json) ? [...json] : { ...json }, { [key]: other }))),
    ),
  );
}

test.each(BODIES)('the broker rejects each variant of a body for %s that is not valid (%#)', async (route, body) => {
  expect(problemOfRequest('post', route, body)).toBeUndefined();
  expect(await call(broker.url, `POST ${route}`, body)).toMatchObject({ status: 200 });
  const invalid = variantsOf(body).filter((variant) => problemOfRequest('post', route, variant) !== undefined);
  expect(invalid.length).toBeGreaterThan(10);
  for (const variant of invalid)
    expect((await call(broker.url, `POST ${route}`, variant)).status, JSON.stringify(variant)).toBe(400);
});
