/** Elects the leaders of partitions. */

import { ElectionType, electLeaders } from '../../client/admin/topics/partitions.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import type { TopicInfo } from '../inspect/topics.ts';
import { fetchTopics, requireTopics } from './cluster-checks.ts';
import {
  type AdminContext,
  type ChangePlan,
  changeFailure,
  type ItemReport,
  type ItemResult,
  type PlanItem,
} from './outcome.ts';
import { type ChangeStep, executeStep, propagationCheck } from './step.ts';

/** `unclean` gives a partition without a leader any live replica, which may lack records. */
export type Election = 'preferred' | 'unclean';

interface PartitionElection extends PlanItem, TopicPartition {
  /** The leader before the election; -1 = none. */
  readonly previousLeader: number;
  readonly preferredLeader: number;
  readonly isNeeded: boolean;
}

interface ElectionReport extends ItemReport, PartitionElection {
  /** Undefined when it is not known; -1 = none. */
  readonly leader: number | undefined;
}

const NO_LEADER = -1;

const hasExpectedLeader = (election: Election, leader: number, preferredLeader: number): boolean =>
  election === 'preferred' ? leader === preferredLeader : leader !== NO_LEADER;

const topicsOf = (items: readonly PartitionElection[]): string[] => items.map(({ topic }) => topic);

const leaderIn = (topics: ReadonlyMap<string, TopicInfo> | undefined, { topic, partition }: TopicPartition) =>
  topics?.get(topic)?.partitions[partition]?.leader;

function electionStep({ client }: AdminContext, election: Election, items: readonly PartitionElection[]): ChangeStep {
  const findApplied: ChangeStep['findApplied'] = async (keys, requestOptions) => {
    const pendingKeys = new Set(keys);
    const pending = items.filter(({ name }) => pendingKeys.has(name));
    const topics = await fetchTopics(client, topicsOf(pending), requestOptions);
    return pending
      .filter((item) => hasExpectedLeader(election, leaderIn(topics, item) ?? NO_LEADER, item.preferredLeader))
      .map(({ name }) => name);
  };
  const send: ChangeStep['send'] = async (options) => {
    const type = election === 'preferred' ? ElectionType.PREFERRED : ElectionType.UNCLEAN;
    const results = await electLeaders(client, type, items, options);
    // The controller has already elected the leader, by itself or for an earlier attempt.
    for (const [name, result] of results)
      if (result instanceof KafkaError && result.errorName === 'ELECTION_NOT_NEEDED') results.set(name, undefined);
    return results;
  };
  return { keys: items.map(({ name }) => name), send, findApplied, checkPropagation: propagationCheck(findApplied) };
}

/** Kafka's own text for this error names no broker. */
function withPreferredLeaderMessage(
  result: Exclude<ItemResult, { outcome: 'done' }>,
  { preferredLeader }: PartitionElection,
): typeof result {
  const { errorName } = result.cause;
  if (errorName !== 'PREFERRED_LEADER_NOT_AVAILABLE') return result;
  const text = `its preferred leader, broker ${preferredLeader}, is offline or not in sync`;
  return { ...result, cause: new KafkaError(errorName, text, { cause: result.cause }) };
}

/**
 * Plans an election in all partitions of some topics. Throws KafkaError when a topic is missing. Partitions are independent: one
 * whose replica is offline does not stop the others.
 */
export async function planElection(
  context: AdminContext,
  names: readonly string[],
  election: Election,
): Promise<ChangePlan<PartitionElection, ElectionReport>> {
  const items = (await requireTopics(context, names)).flatMap(({ name: topic, partitions }) =>
    partitions.map(({ leader, replicas: [preferredLeader = NO_LEADER] }, partition) => ({
      name: partitionName(topic, partition),
      topic,
      partition,
      previousLeader: leader,
      preferredLeader,
      isNeeded: !hasExpectedLeader(election, leader, preferredLeader),
    })),
  );
  const needed = items.filter(({ isNeeded }) => isNeeded);
  const apply = async (): Promise<ElectionReport[]> => {
    const results = await executeStep(context, electionStep(context, election, needed));
    const after =
      election === 'unclean' ? await ignoreKafkaError(fetchTopics(context.client, topicsOf(needed))) : undefined;
    return items.map((item) => {
      const result = results.get(item.name);
      if (result === undefined) return { ...item, outcome: 'done', leader: item.previousLeader };
      if (result.outcome === 'done')
        return { ...item, ...result, leader: election === 'preferred' ? item.preferredLeader : leaderIn(after, item) };
      const { outcome } = result;
      const summary = `${outcome === 'refused' ? 'no' : 'it is unknown whether a'} leader was elected for ${item.name}`;
      const failure = changeFailure(context, 'topic', item.topic, summary, withPreferredLeaderMessage(result, item));
      return { ...item, outcome, failure, leader: outcome === 'refused' ? item.previousLeader : undefined };
    });
  };
  return { items, apply };
}
