/**
 * Writes a planned seed (a test fixture of topics, schemas, records and group offsets). When a step fails, the earlier
 * steps are rolled back.
 */

import { waitUntilTopicsKnown } from '../../../../client/admin/topics/known-topics.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { recordNewGroups } from '../../external-cluster/owned-groups.ts';
import { checkOwnedTopics } from '../../external-cluster/ownership.ts';
import type { TestApiSession } from '../../session.ts';
import { commitOffsets } from './groups.ts';
import { planSeed, type SeedPlan } from './plan.ts';
import { writeRecords } from './records.ts';
import { needsRegistry, registerSchemas, withRegistryIf } from './schemas.ts';
import { createSeedTopics } from './topics.ts';
import { SeedUndoLog } from './undo-log.ts';

/** Thousands of concurrent commits would starve the broker's other clients. */
const MAX_CONCURRENT_COMMITS = 50;

/** A seed failed and could not be rolled back completely. The message lists what remains. */
export class PartialSeedError extends KafkaError {}

/** Returns the plan, recomputed if a topic was created concurrently. */
async function createTopics(
  session: TestApiSession,
  client: KafkaClient,
  plan: SeedPlan,
  created: string[],
): Promise<SeedPlan> {
  const missing = plan.topics.filter(({ exists }) => !exists);
  try {
    await createSeedTopics(client, session.target, missing, created, plan.seed.topics);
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
export async function executeSeedPlan(
  session: TestApiSession,
  client: KafkaClient,
  initialPlan: SeedPlan,
): Promise<number> {
  const { target, clock } = session;
  const { schemas } = initialPlan.seed;
  const undoLog = new SeedUndoLog();
  let plan = initialPlan;
  try {
    plan = await createTopics(session, client, plan, undoLog.topics);
    const { writes, commits } = plan;
    await undoLog.saveOffsets(client, plan);
    const parsed = writes.map((write) => write.parsed);
    await withRegistryIf(needsRegistry(schemas, parsed), session, false, async (registry) => {
      const source = await undoLog.trackSubjects(registry, schemas, () => registerSchemas(session, registry, schemas));
      await writeRecords(session, source, writes, clock.nowMs(), undoLog.records);
    });
    await recordNewGroups(client, target, plan.progress.groups);
    await checkOwnedTopics(
      client,
      target,
      commits.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)),
    );
    for (let start = 0; start < commits.length; start += MAX_CONCURRENT_COMMITS) {
      const batch = commits.slice(start, start + MAX_CONCURRENT_COMMITS);
      undoLog.commits.push(...batch);
      for (const result of await Promise.allSettled(batch.map((commit) => commitOffsets(client, commit))))
        if (result.status === 'rejected') throw result.reason;
    }
    return [...undoLog.records.values()].reduce((sum, count) => sum + count, 0);
  } catch (error) {
    if (session.isEnded) throw error;
    const notRolledBack = await undoLog.rollBack(session, client, plan);
    if (notRolledBack === undefined || !(error instanceof KafkaError)) throw error;
    throw new PartialSeedError(error.errorName, `${error.message}; ${notRolledBack}`, { cause: error });
  }
}
