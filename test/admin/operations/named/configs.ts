/** The model of `ottla configs`. Its neighbours are the other configs of a resource, and resources of another name or type. */
import type { Admin } from 'kafkajs';
import { expect } from 'vitest';
import type { Random } from '../../../../src/common/base/random.ts';
import { pick } from '../cases.ts';
import { adminOf, type Model, runJson, SOON, shuffled } from './target.ts';

type Overrides = Readonly<Record<string, string>>;

interface Resource {
  readonly kind: 'topic' | 'broker';
  readonly name: string;
  /** The number of the source of its overrides. */
  readonly source: number;
  overrides: Overrides;
}

const NAMES = {
  topic: ['retention.ms', 'delete.retention.ms', 'retention.bytes', 'cleanup.policy'],
  broker: ['log.retention.ms', 'log.cleaner.delete.retention.ms', 'log.retention.bytes'],
};

/** A value as it is typed, and as it is stored. */
function generateValue(random: Random, name: string): readonly [string, string] {
  if (name === 'cleanup.policy') {
    const items = shuffled(random, ['compact', 'delete']);
    return [pick(random, [`${items}`, items.join(' '), `[${items}]`, `[${items.join(' ')}]`]), `${items}`];
  }
  const days = 1000 + random.int(1000);
  const stored = String(days * 86_400_000);
  return [name.endsWith('.ms') ? `${days}d` : stored, stored];
}

async function read(admin: Admin, { kind, name, source }: Resource): Promise<Overrides> {
  const resources = [
    { type: kind === 'topic' ? 2 : 4, name: name === 'default' ? '1' : name, configNames: NAMES[kind] },
  ];
  const [described] = (await admin.describeConfigs({ resources, includeSynonyms: true })).resources;
  const own = described?.configEntries
    .flatMap(({ configSynonyms }) => configSynonyms)
    .filter(({ configSource }) => configSource === source);
  return Object.fromEntries(own?.map(({ configName, configValue }) => [configName, configValue]) ?? []);
}

export const configModel: Model = async (target, random) => {
  const admin = adminOf(target);
  const id = `config-${random.int(2 ** 30)}`;
  const topics = [id, `${id}x`];
  const resources: Resource[] = [
    ...topics.map((name): Resource => ({ kind: 'topic', name, source: 1, overrides: {} })),
    { kind: 'broker', name: '1', source: 2, overrides: {} },
    { kind: 'broker', name: 'default', source: 3, overrides: {} },
  ];
  await admin.createTopics({
    waitForLeaders: false,
    topics: topics.map((topic) => ({ topic, numPartitions: 1, replicationFactor: 1 })),
  });
  await expect.poll(() => admin.listTopics(), SOON).toEqual(expect.arrayContaining(topics));

  /** @param configs the expected changes; undefined when all must be rejected */
  async function change(
    resource: Resource,
    verb: string,
    items: string[],
    configs?: Record<string, string | null>,
  ): Promise<void> {
    const words = pick(random, [items, [items.join()], [items.join(' ').replaceAll(',', ' ')]]);
    const { code, json, line } = await runJson(target, [
      'configs',
      verb,
      ...words,
      `--${resource.kind}`,
      resource.name,
    ]);
    expect([code, json[0]?.outcome, json[0]?.configs], line).toEqual(
      configs ? [0, 'done', configs] : [1, 'refused', {}],
    );
    const merged = Object.entries({ ...resource.overrides, ...configs });
    resource.overrides = Object.fromEntries(merged.flatMap(([name, value]) => (value === null ? [] : [[name, value]])));
    for (const each of resources) expect(await read(admin, each), `${each.name} after ${line}`).toEqual(each.overrides);
  }
  const set = (resource: Resource, names: string[]): Promise<void> => {
    const values = names.map((name) => [name, ...generateValue(random, name)]);
    return change(
      resource,
      'set',
      values.map(([name, typed]) => `${name}=${typed}`),
      Object.fromEntries(values.map(([name, , stored]) => [name, stored])),
    );
  };
  const unset = (resource: Resource, names: string[]) =>
    change(resource, 'unset', names, Object.fromEntries(names.map((name) => [name, null])));

  for (const resource of resources) await set(resource, shuffled(random, NAMES[resource.kind]));
  for (const resource of shuffled(random, resources)) {
    const names = NAMES[resource.kind];
    await change(resource, 'set', [`${names[0]}=999d`, `${names[2]}=many`]);
    for (const step of shuffled(random, [set, unset]))
      await step(resource, shuffled(random, names).slice(0, 1 + random.int(2)));
  }
  for (const resource of resources) await unset(resource, NAMES[resource.kind]);
};
