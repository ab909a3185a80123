/** Elects the leaders of partitions. */
import { KafkaError } from '../base/kafka-error.ts';
import { ElectionType, electLeaders } from '../client/admin/topics/partitions.ts';
import { partitionName, type TopicPartition } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import type { TopicFacts } from '../inspect/topics.ts';
import { existingTopics, topicsAt } from './facts.ts';
import { type Ending, failureOf, type Plan, type PlanItem, type Report, type Site } from './outcome.ts';
import { carryOut, type Step, unlessShown } from './step.ts';

/** `unclean` gives a partition without a leader any live replica, which may lack records. */
export type Election = 'preferred' | 'unclean';

interface PartitionElection extends PlanItem, TopicPartition {
  /** The leader before the election; -1 = none. */
  readonly previousLeader: number;
  readonly preferredLeader: number;
  readonly isNeeded: boolean;
}

interface ElectionReport extends Report, PartitionElection {
  /** Undefined when it is not known; -1 = none. */
  readonly leader: number | undefined;
}

const NO_LEADER = -1;

const isSettled = (election: Election, leader: number, preferredLeader: number): boolean =>
  election === 'preferred' ? leader === preferredLeader : leader !== NO_LEADER;

const topicsOf = (items: readonly PartitionElection[]): string[] => items.map(({ topic }) => topic);

const leaderIn = (topics: ReadonlyMap<string, TopicFacts> | undefined, { topic, partition }: TopicPartition) =>
  topics?.get(topic)?.partitions[partition]?.leader;

function electionStep({ client }: Site, election: Election, items: readonly PartitionElection[]): Step {
  const findChanged: Step['findChanged'] = async (keys, question) => {
    const wanted = new Set(keys);
    const asked = items.filter(({ name }) => wanted.has(name));
    const topics = await topicsAt(client, topicsOf(asked), question);
    return asked
      .filter((item) => isSettled(election, leaderIn(topics, item) ?? NO_LEADER, item.preferredLeader))
      .map(({ name }) => name);
  };
  const send: Step['send'] = async (options) => {
    const type = election === 'preferred' ? ElectionType.PREFERRED : ElectionType.UNCLEAN;
    const results = await electLeaders(client, type, items, options);
    // The controller has already elected the leader, by itself or for an earlier attempt.
    for (const [name, result] of results)
      if (result instanceof KafkaError && result.errorName === 'ELECTION_NOT_NEEDED') results.set(name, undefined);
    return results;
  };
  return { keys: items.map(({ name }) => name), send, findChanged, findDelay: unlessShown(findChanged) };
}

/** Kafka's own text for this error names no broker. */
function explained(
  ending: Exclude<Ending, { outcome: 'done' }>,
  { preferredLeader }: PartitionElection,
): typeof ending {
  const { errorName } = ending.cause;
  if (errorName !== 'PREFERRED_LEADER_NOT_AVAILABLE') return ending;
  const text = `its preferred leader, broker ${preferredLeader}, is offline or not in sync`;
  return { ...ending, cause: new KafkaError(errorName, text, { cause: ending.cause }) };
}

/**
 * Plans an election in all partitions of some topics. Throws KafkaError when a topic is missing. Partitions are independent: one
 * whose replica is offline does not stop the others.
 */
export async function planElection(
  site: Site,
  names: readonly string[],
  election: Election,
): Promise<Plan<PartitionElection, ElectionReport>> {
  const items = (await existingTopics(site, names)).flatMap(({ name: topic, partitions }) =>
    partitions.map(({ leader, replicas: [preferredLeader = NO_LEADER] }, partition) => ({
      name: partitionName(topic, partition),
      topic,
      partition,
      previousLeader: leader,
      preferredLeader,
      isNeeded: !isSettled(election, leader, preferredLeader),
    })),
  );
  const needed = items.filter(({ isNeeded }) => isNeeded);
  const apply = async (): Promise<ElectionReport[]> => {
    const endings = await carryOut(site, electionStep(site, election, needed));
    const after = election === 'unclean' ? await ifAnswered(topicsAt(site.client, topicsOf(needed))) : undefined;
    return items.map((item) => {
      const ending = endings.get(item.name);
      if (ending === undefined) return { ...item, outcome: 'done', leader: item.previousLeader };
      if (ending.outcome === 'done')
        return { ...item, ...ending, leader: election === 'preferred' ? item.preferredLeader : leaderIn(after, item) };
      const { outcome } = ending;
      const what = `${outcome === 'refused' ? 'no' : 'it is unknown whether a'} leader was elected for ${item.name}`;
      const failure = failureOf(site, 'topic', item.topic, what, explained(ending, item));
      return { ...item, outcome, failure, leader: outcome === 'refused' ? item.previousLeader : undefined };
    });
  };
  return { items, apply };
}
