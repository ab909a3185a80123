/** Executes a seed plan. When a step fails, the earlier steps are rolled back. */
import { KafkaError } from '../../../base/kafka-error.ts';
import { waitUntilTopicsKnown } from '../../../client/admin/topics/known-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Session } from '../../session.ts';
import { noteNewGroups } from '../../use/own-groups.ts';
import { checkOwnTopics } from '../../use/ownership.ts';
import { commitOffsets } from './groups.ts';
import { type Plan, planSeed } from './plan.ts';
import { writeRecords } from './records.ts';
import { needsRegistry, registerSchemas, withRegistryIf } from './schemas.ts';
import { createShapes } from './topics.ts';
import { Traces } from './traces.ts';

/** Thousands of concurrent commits would starve the broker's other clients. */
const GROUPS_AT_ONCE = 50;

/** A seed failed and could not be rolled back completely. The message lists what remains. */
export class PartialSeedError extends KafkaError {}

/** Returns the plan, recomputed if a topic was created concurrently. */
async function createTopics(session: Session, client: KafkaClient, plan: Plan, created: string[]): Promise<Plan> {
  const missing = plan.topics.filter(({ exists }) => !exists);
  try {
    await createShapes(client, session.target, missing, created, plan.seed.topics);
    return plan;
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'TOPIC_ALREADY_EXISTS') throw error;
    // Another client won the race, or the request was retried. Replanning validates the existing topic.
    await waitUntilTopicsKnown(
      client,
      missing.map(({ name }) => name),
    );
    return createTopics(session, client, await planSeed(session, client, plan.seed, plan.options), created);
  }
}

/** Returns the number of written records. Throws KafkaError. Nothing is rolled back once the session has ended. */
export async function carryOut(session: Session, client: KafkaClient, planned: Plan): Promise<number> {
  const { target, clock } = session;
  const { schemas } = planned.seed;
  const traces = new Traces();
  let plan = planned;
  try {
    plan = await createTopics(session, client, plan, traces.topics);
    const { writes, commits } = plan;
    await traces.noteOffsets(client, plan);
    const parsed = writes.map((write) => write.parsed);
    await withRegistryIf(needsRegistry(schemas, parsed), session, false, async (registry) => {
      const source = await traces.noteSubjects(registry, schemas, () => registerSchemas(session, registry, schemas));
      await writeRecords(session, source, writes, clock.nowMs(), traces.records);
    });
    await noteNewGroups(client, target, plan.progress.groups);
    await checkOwnTopics(
      client,
      target,
      commits.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)),
    );
    for (let start = 0; start < commits.length; start += GROUPS_AT_ONCE) {
      const some = commits.slice(start, start + GROUPS_AT_ONCE);
      traces.commits.push(...some);
      for (const result of await Promise.allSettled(some.map((commit) => commitOffsets(client, commit))))
        if (result.status === 'rejected') throw result.reason;
    }
    return [...traces.records.values()].reduce((sum, count) => sum + count, 0);
  } catch (error) {
    if (session.isEnded) throw error;
    const left = await traces.takeBack(session, client, plan);
    if (left === undefined || !(error instanceof KafkaError)) throw error;
    throw new PartialSeedError(error.errorName, `${error.message}; ${left}`, { cause: error });
  }
}
