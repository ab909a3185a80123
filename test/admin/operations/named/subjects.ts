/**
 * The model of `ottla schemas`. Its neighbours differ in context, case or suffix, and already have each schema that the subject gets.
 * Apache Kafka has no registry, so ottla's runs beside the target. At the end, the command reads a copy of its topic from the target.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { ottla } from '../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { pick } from '../cases.ts';
import { type Model, runJson, SOON, shuffled, type Target } from './target.ts';

interface Version {
  readonly version: number;
  readonly schema: string;
  readonly isDeleted?: true;
}

const HEADERS = { 'content-type': 'application/vnd.schemaregistry.v1+json' };

const present = (versions: readonly Version[]): Version[] => versions.filter(({ isDeleted }) => !isDeleted);
const numbersOf = (versions: readonly Version[]): number[] => versions.map(({ version }) => version);

/** Two of these schemas are compatible when they have the same type. */
function schemaOf(type: string, variant: number): string {
  return JSON.stringify({
    type: 'record',
    name: 'Order',
    fields: [
      { name: 'id', type },
      { name: `note${variant}`, type: 'string', default: '' },
    ],
  });
}
const typeOf = (schema: string): string => JSON.parse(schema).fields[0].type;

/** Replaces the target's topic `_schemas` by the registry's. */
async function copySchemasTopic(registryAddress: string, target: Target): Promise<void> {
  const { stdout } = await ottla('consume _schemas -e -f %k\\t%s\\n', { address: registryAddress });
  const messages = Array.from(stdout.matchAll(/(.+)\t(.*)/g), ([, key = '', value]) => ({ key, value: value || null }));
  for (const words of [
    ['delete', '--if-exists'],
    ['create', '-p', '1'],
  ])
    await expect.poll(() => runJson(target, ['topics', ...words, '_schemas']), SOON).toMatchObject({ code: 0 });
  const producer = createKafka(target.address).producer();
  await producer.connect();
  await producer.send({ topic: '_schemas', messages }).finally(() => producer.disconnect());
}

/** The versions of a subject: those that are present, and all that are not deleted permanently. */
function read(url: string, subject: string): Promise<unknown[]> {
  const reads = [false, true].map(async (deleted) => {
    const response = await fetch(`${url}/subjects/${encodeURIComponent(subject)}/versions?deleted=${deleted}`);
    return response.status === 404 ? [] : response.json();
  });
  return Promise.all(reads);
}

export const subjectModel: Model = async (target, random) => {
  await using registry = await startBroker({ schemaRegistry: true });
  const [url, directory] = [registry.url, createTempDir()];
  onTestFinished(() => removeTempDir(directory));
  const subject = `orders${random.int(2 ** 30)}${pick(random, ['-value', '/v1', ' eu', '%41'])}`;
  const neighbours = [`:.staging:${subject}`, subject.toUpperCase(), `${subject}x`];
  const schemas = ['int', 'boolean', 'int', 'int', 'boolean', 'int', 'int', 'boolean'].map(schemaOf);
  for (const name of neighbours.map(encodeURIComponent)) {
    await fetch(`${url}/config/${name}`, {
      method: 'PUT',
      headers: HEADERS,
      body: JSON.stringify({ compatibility: 'NONE' }),
    });
    for (const schema of schemas)
      await fetch(`${url}/subjects/${name}/versions`, {
        method: 'POST',
        headers: HEADERS,
        body: JSON.stringify({ schema }),
      });
  }
  let state: Version[] = [];

  async function expectRun(verb: string, words: string[], report: object): Promise<void> {
    const result = await runJson(target, ['schemas', verb, subject, ...words, '--schema-registry', url]);
    expect(result, result.line).toMatchObject(report);
    expect(await read(url, subject), result.line).toEqual([numbersOf(present(state)), numbersOf(state)]);
  }

  async function register(schema: string): Promise<void> {
    const file = join(directory, 'order.avsc');
    writeFileSync(file, schema);
    const isAccepted = present(state).every((it) => typeOf(it.schema) === typeOf(schema));
    await expectRun('check', [file], { code: isAccepted ? 0 : 1 });
    if (!isAccepted) return expectRun('create', [file], { code: 1 });
    const version = Math.max(0, ...numbersOf(state)) + 1;
    state.push({ version, schema });
    for (const created of [true, false])
      await expectRun('create', [file], { code: 0, json: [{ subject, version, created }] });
    await expectRun('get', [], { code: 0, json: { subject, version, schema } });
  }

  async function remove(isWhole: boolean, isPermanent: boolean): Promise<void> {
    const version = isWhole ? undefined : 1 + random.int(4);
    const named = (isPermanent ? state : present(state)).filter((it) => it.version === (version ?? it.version));
    state = state.flatMap((it) => (named.includes(it) ? (isPermanent ? [] : { ...it, isDeleted: true }) : it));
    const words = ['--if-exists', version ? ['--version', `${version}`] : [], isPermanent ? '--permanent' : []].flat();
    await expectRun('delete', words, {
      code: 0,
      json: [{ subject, versions: numbersOf(named), deleted: named.length > 0 }],
    });
  }

  await expectRun('get', [], { code: 1 });
  await remove(true, true);
  const registrations = schemas.map((schema) => () => register(schema));
  const removals = [false, true].flatMap((isWhole) =>
    [false, true].map((isPermanent) => () => remove(isWhole, isPermanent)),
  );
  for (const step of [...registrations.slice(0, 4), ...shuffled(random, [...registrations.slice(4), ...removals])])
    await step();
  const all = schemas.map((_, i) => i + 1);
  for (const name of neighbours) expect(await read(url, name), name).toEqual([all, all]);

  await copySchemasTopic(registry.bootstrapServers, target);
  const latest = present(state).at(-1);
  const get = (name: string) => runJson(target, ['schemas', 'get', name]);
  expect(await get(subject)).toMatchObject(latest ? { json: { subject, ...latest } } : { code: 1 });
  for (const name of neighbours) expect((await get(name)).json).toMatchObject({ subject: name, version: all.length });
};
