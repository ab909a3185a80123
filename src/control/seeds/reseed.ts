import { KafkaError } from '../../base/kafka-error.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import type { KafkaClient } from '../../client/index.ts';
import { type ClearOptions, clearWith } from '../clear.ts';
import type { Session } from '../session.ts';
import { claimTopics } from '../use/ownership.ts';
import { readMemory, type TopicShape } from './memory.ts';
import { parseSource } from './reading/load.ts';
import type { ParsedTopic } from './reading/parse.ts';
import { checkNoMembers } from './writing/groups.ts';
import { carryOut, planSeed } from './writing/plan.ts';
import { restoreShapes } from './writing/topics.ts';

async function defaultPartitions(client: KafkaClient): Promise<number> {
  await client.refreshNodes();
  const [id] = client.metadata.brokers.keys();
  const resource = { type: ConfigResourceType.BROKER, name: String(id) };
  const [described] = await describeConfigs(client, [resource], { names: ['num.partitions'] });
  if (described?.error) throw described.error;
  return Number(described?.entries[0]?.value ?? 1);
}

/** A topic gets the shape that it had after its seeding. Without one, as for the option `topics`, its definitions count. */
async function shapesOf(
  client: KafkaClient,
  topics: readonly ParsedTopic[],
  seeded: readonly TopicShape[],
): Promise<TopicShape[]> {
  const shapes = new Map<string, TopicShape>();
  let usual: number | undefined;
  for (const { name, partitions, replicationFactor, configs } of topics) {
    const earlier = shapes.get(name);
    let shape = seeded.find((known) => known.name === name);
    if (shape === undefined && (partitions ?? earlier) === undefined) usual ??= await defaultPartitions(client);
    shape ??= {
      name,
      partitions: partitions ?? earlier?.partitions ?? usual ?? 1,
      replicationFactor: replicationFactor ?? earlier?.replicationFactor ?? -1,
      configs: { ...earlier?.configs, ...configs },
    };
    shapes.set(name, shape);
  }
  return [...shapes.values()];
}

/** Clears, and writes all remembered seeds again in their order. Throws KafkaError before it clears when it cannot. */
export async function reseed(session: Session, options: ClearOptions): Promise<void> {
  const { target } = session;
  const memory = readMemory(target);
  if (memory.seeds.length === 0) {
    const ways = '--seed FILE, ottla seed FILE, the option or the call seed, or records in the option topics';
    throw new KafkaError(
      'INVALID_REQUEST',
      `there is no seed to bring back, so nothing was cleared; give one by ${ways}`,
    );
  }
  const seeds = await Promise.all(memory.seeds.map(({ source }) => parseSource(source)));
  await session.withClient(async (client) => {
    await claimTopics(
      client,
      target,
      seeds.flatMap(({ topics }) => topics.map(({ name }) => name)),
    );
    const [shapes] = await Promise.all([
      shapesOf(
        client,
        seeds.flatMap(({ topics }) => topics),
        memory.shapes,
      ),
      checkNoMembers(
        client,
        seeds.flatMap(({ groups }) => groups),
      ),
    ]);
    await clearWith(session, client, options);
    await restoreShapes(client, target, shapes);
    for (const seed of seeds)
      await carryOut(session, client, await planSeed(session, client, seed, { trustsShapes: true }));
  });
}
