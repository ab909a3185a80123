import { KafkaError } from '../base/kafka-error.ts';
import { describeLogDirs } from '../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../client/admin/cluster/quorum.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import type { KafkaClient } from '../client/index.ts';
import { ALL_ALLOWED, type Allowed, allowedTo } from '../client/refusals/allowed.ts';
import { ifAnswered } from '../client/results.ts';
import { readAllTopics, type TopicFacts } from '../inspect/topics.ts';
import { type LogDirFacts, logDirFacts, readNodes } from '../inspect/trouble/facts.ts';
import { askFenced } from '../inspect/trouble/fenced.ts';
import { PeerError } from '../network/errors.ts';
import { metadataRequest, metadataResponse } from '../protocol/messages/03-metadata.ts';
import type { ClusterFacts, InsideFacts, QuorumFacts } from './facts.ts';

/** The time limit of each question. A broker that does not answer must not hold up the diagnosis. */
export const QUESTION_MS = 5000;
/** A broker that does not answer for this long counts as silent. Elections take less time. */
const SILENCE_MS = 4000;
/** The time limit of a second look at the quorum. */
const SECOND_LOOK_MS = 2000;
/** The brokers that are asked for the leader of the controllers. */
const MAX_ASKED_FOR_LEADER = 10;
/** The topics whose min.insync.replicas is asked for. */
const MAX_TOPICS_WITH_CONFIGS = 200;

/** Asks all brokers for their disks. This also shows which of them answer. */
async function collectLogDirs(
  client: KafkaClient,
  ids: readonly number[],
): Promise<Pick<ClusterFacts, 'logDirs' | 'silent'>> {
  const described = await describeLogDirs(client, ids, { timeoutMs: SILENCE_MS, includeReplicas: false });
  const silent = new Set<number>();
  const dirs: LogDirFacts[] = [];
  for (const [node, result] of described) {
    if (result instanceof KafkaError) {
      if (result.errorName === 'REQUEST_TIMED_OUT') silent.add(node);
      continue;
    }
    dirs.push(...result.map((dir) => logDirFacts(node, dir)));
  }
  return { logDirs: dirs.length === 0 ? undefined : dirs, silent };
}

/** Finds the brokers that do not answer, for a user who may not ask for disks. */
async function collectSilent(client: KafkaClient, ids: readonly number[]): ReturnType<typeof collectLogDirs> {
  const silent = new Set<number>();
  const question = { name: 'listNodes', timeoutMs: SILENCE_MS, request: metadataRequest, response: metadataResponse };
  await Promise.all(
    ids.map((node) =>
      client.request({ ...question, node, body: () => ({ topics: [] }) }).catch(() => silent.add(node)),
    ),
  );
  return { logDirs: undefined, silent };
}

/** The answers of brokers to the question for the quorum. */
interface QuorumAnswers {
  /** Undefined when no broker has told. */
  readonly quorum: QuorumFacts | undefined;
  /** The brokers that took the question and did not answer in time, as they do while they know no leader. */
  readonly keptBy: readonly number[];
}

/** Asks all brokers for the quorum, because some may be cut off. Some Kafkas refuse to answer or do not know the question. */
async function collectQuorum(
  client: KafkaClient,
  ids: readonly number[],
  timeoutMs = SILENCE_MS,
): Promise<QuorumAnswers> {
  const quorums: QuorumInfo[] = [];
  const keptBy: number[] = [];
  const askBroker = async (node: number): Promise<void> => {
    try {
      quorums.push(await describeMetadataQuorum(client.forController, { timeoutMs, node }));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.cause instanceof PeerError && error.cause.kind === 'silent') keptBy.push(node);
    }
  };
  await Promise.all(ids.slice(0, MAX_ASKED_FOR_LEADER).map(askBroker));
  const [quorum] = quorums.sort((a, b) => b.leaderEpoch - a.leaderEpoch);
  return { quorum: quorum === undefined ? undefined : quorumFacts(quorum), keptBy };
}

function quorumFacts({ leaderId, voters }: QuorumInfo): QuorumFacts {
  // The leader's clock counts, because it wrote the times.
  const newestMs = Math.max(...voters.map((voter) => voter.lastCaughtUpTimestamp));
  const behindMs = (caughtUpMs: number) => (caughtUpMs > 0 ? newestMs - caughtUpMs : undefined);
  return {
    leader: leaderId,
    voters: voters.map(({ replicaId: id, lastCaughtUpTimestamp }) => {
      return { id, behindMs: id === leaderId ? 0 : behindMs(lastCaughtUpTimestamp) };
    }),
  };
}

/** Asks only for topics where the config can matter: those that more than one replica must have, or that lack replicas. */
async function collectMinInsync(
  client: KafkaClient,
  topics: Iterable<TopicFacts>,
  allowed: Allowed,
): Promise<Pick<ClusterFacts, 'minInsyncReplicas' | 'hasHiddenConfigs'>> {
  const isThin = ({ partitions }: TopicFacts) =>
    partitions.some(({ isr, replicas }) => isr.length < replicas.length || replicas.length === 1);
  const names: string[] = [];
  for (const topic of topics) {
    if (names.length < MAX_TOPICS_WITH_CONFIGS && isThin(topic)) names.push(topic.name);
  }
  const resources = names
    .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
    .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const options = { timeoutMs: SILENCE_MS, names: ['min.insync.replicas'] };
  const described =
    resources.length === 0 ? [] : ((await ifAnswered(describeConfigs(client, resources, options))) ?? []);
  const minInsyncReplicas = new Map(
    described.flatMap(({ resource, entries }) => entries.map(({ value }) => [resource.name, Number(value)] as const)),
  );
  const hasHiddenConfigs =
    resources.length < names.length || described.some(({ error }) => error?.errorName === 'TOPIC_AUTHORIZATION_FAILED');
  return { minInsyncReplicas, hasHiddenConfigs };
}

/**
 * Asks the cluster about itself. Throws KafkaError when no broker answers.
 * @param inside has the nodes and topics, so that they need not be asked for
 */
export async function collectCluster(client: KafkaClient, inside?: InsideFacts): Promise<ClusterFacts> {
  const nodes = inside?.nodes() ?? (await readNodes(client, { timeoutMs: QUESTION_MS }));
  const topics = inside?.topics() ?? (await readAllTopics(client, { timeoutMs: QUESTION_MS }));
  const alive = [...nodes.values()].filter(({ isFenced }) => !isFenced).map(({ id }) => id);
  const allowed = inside === undefined ? await allowedTo(client, { timeoutMs: QUESTION_MS }) : ALL_ALLOWED;
  const isHidden = !allowed.onCluster('DESCRIBE');
  const [{ logDirs, silent }, firstLook, configs, fenced] = await Promise.all([
    isHidden ? collectSilent(client, alive) : collectLogDirs(client, alive),
    collectQuorum(client, isHidden ? [] : alive),
    collectMinInsync(client, topics.values(), allowed),
    askFenced(client, nodes, !isHidden),
  ]);
  // A controller that has just lost the others still believes for some seconds that it leads.
  const isDoubtful = silent.size > 0 && firstLook.quorum !== undefined;
  const answering = alive.filter((id) => !silent.has(id));
  const { quorum, keptBy } = isDoubtful ? await collectQuorum(client, answering, SECOND_LOOK_MS) : firstLook;
  // A frozen broker takes any question and does not answer, so it tells nothing about the controllers.
  const hasNoLeader = quorum === undefined && keptBy.some((id) => !silent.has(id));
  return {
    nodes,
    topics,
    isHidden,
    logDirs,
    silent,
    fenced,
    quorum: hasNoLeader ? { leader: undefined } : quorum,
    ...configs,
  };
}
