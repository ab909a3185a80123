import { KafkaError } from '../base/kafka-error.ts';
import { describeLogDirs } from '../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../client/admin/cluster/quorum.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { allowAtLeast, timeLimitMs } from '../client/admin/snapshot.ts';
import type { KafkaClient } from '../client/index.ts';
import { ALL_ALLOWED, type Allowed, allowedTo } from '../client/refusals/allowed.ts';
import { ifAnswered, resultOf } from '../client/results.ts';
import { isOnlyController, type LogDirFacts, logDirFacts, ROLE_CONFIGS, readNodes } from '../inspect/problems/facts.ts';
import { askFenced } from '../inspect/problems/fenced.ts';
import { silentAmong } from '../inspect/silent-brokers.ts';
import { readAllTopics, type TopicFacts } from '../inspect/topics.ts';
import { PeerError } from '../network/errors.ts';
import type { ClusterFacts, DoctorOptions } from './facts.ts';
import { gapIf, TIMED_OUT } from './gaps.ts';

/** A broker counts as unresponsive after this time. Elections take less. */
const SILENCE_MS = 4000;
const RECHECK_TIMEOUT_MS = 2000;
/** A voter that has not caught up for this long is lagging. */
const MAX_VOTER_LAG_MS = 5000;
/** A running voter fetches at least once in this time. */
const VOTER_FETCH_MS = 600;
const MAX_ASKED_FOR_QUORUM = 10;
const MAX_TOPICS_WITH_CONFIGS = 200;
/** A slow or distant cluster gets this many times as long as its first responses took. */
const TIMEOUT_FACTOR = 3;
/** The round trips of two new connections with TLS and SASL, one after the other, and of a request on each. */
const MAX_ROUND_TRIPS = 16;
/** A slower response is due to the broker, not to the distance. */
const MAX_ROUND_TRIP_MS = 1000;

/** The timeout of each request. An unresponsive broker must not block the diagnosis. */
export function requestOptions(client: KafkaClient): { readonly timeoutMs: number } {
  return { timeoutMs: timeLimitMs(client, 5000) };
}

/** Finds the brokers that do not even respond to Metadata, and describes the log directories of the others. */
async function collectBrokers(client: KafkaClient, ids: readonly number[], mayDescribe: boolean, timeoutMs: number) {
  const silent = new Set<number>();
  let isLate = false;
  const dirsOf = async (node: number): Promise<LogDirFacts[]> => {
    if ((await silentAmong(client, [node], timeoutMs)).size > 0) silent.add(node);
    if (silent.has(node) || !mayDescribe) return [];
    const result = (await describeLogDirs(client, [node], { timeoutMs, includeReplicas: false })).get(node) ?? [];
    if (!(result instanceof KafkaError)) return result.map((dir) => logDirFacts(node, dir));
    isLate ||= result.errorName === 'REQUEST_TIMED_OUT';
    return [];
  };
  return { logDirs: (await Promise.all(ids.map(dirsOf))).flat(), silent, isLate };
}

/**
 * True when a broker has held DescribeQuorum because it knows no leader. A broker that is slow with other requests too, or that is
 * itself the only controller, was only late.
 */
async function lacksLeader(client: KafkaClient, node: number, brokerCount: number): Promise<boolean> {
  const resource = { type: ConfigResourceType.BROKER, name: String(node) };
  const options = { timeoutMs: timeLimitMs(client, RECHECK_TIMEOUT_MS), names: ROLE_CONFIGS };
  const answer = await resultOf(describeConfigs(client, [resource], options));
  const [described] = answer instanceof KafkaError ? [{ error: answer, entries: [] }] : answer;
  if (described?.error?.errorName === 'REQUEST_TIMED_OUT') return false;
  return brokerCount > 1 || !isOnlyController(new Map(described?.entries.map(({ name, value }) => [name, value])));
}

/**
 * Queries all brokers, because some may be partitioned. `timedOutIds` has those that did not respond in time, as when
 * they know no leader.
 */
async function collectQuorum(client: KafkaClient, ids: readonly number[], timeoutMs: number) {
  const quorums: QuorumInfo[] = [];
  const heldBy: number[] = [];
  const askBroker = async (node: number): Promise<void> => {
    const result = await resultOf(describeMetadataQuorum(client.forController, { timeoutMs, node }));
    if (!(result instanceof KafkaError)) quorums.push(result);
    else if (result.cause instanceof PeerError && result.cause.kind === 'silent') heldBy.push(node);
  };
  await Promise.all(ids.slice(0, MAX_ASKED_FOR_QUORUM).map(askBroker));
  const [newest] = quorums.sort((a, b) => b.leaderEpoch - a.leaderEpoch);
  if (newest === undefined) return { heldBy };
  // The leader's clock counts, because it wrote the timestamps.
  const nowMs = Math.max(...newest.voters.map((voter) => voter.lastCaughtUpTimestamp));
  const lagging = newest.voters.flatMap(({ replicaId: id, lastCaughtUpTimestamp: atMs }) => {
    const lagMs = atMs > 0 ? nowMs - atMs : undefined;
    return id !== newest.leaderId && (lagMs === undefined || lagMs > MAX_VOTER_LAG_MS) ? { id, lagMs } : [];
  });
  return { heldBy, quorum: { voterCount: newest.voters.length, lagging } };
}

/** Describes only the topics where the config can matter: first the under-replicated ones, then those with a single replica. */
async function collectMinInsync(client: KafkaClient, topics: readonly TopicFacts[], allowed: Allowed) {
  const thin = topics.filter(({ partitions }) => partitions.some(({ isr, replicas }) => isr.length < replicas.length));
  const single = topics.filter(({ partitions }) => partitions.some(({ replicas }) => replicas.length === 1));
  const names = [...new Set([...thin, ...single])].slice(0, MAX_TOPICS_WITH_CONFIGS).map(({ name }) => name);
  const resources = names
    .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
    .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const options = { timeoutMs: timeLimitMs(client, SILENCE_MS), names: ['min.insync.replicas'] };
  const described =
    resources.length === 0 ? [] : ((await ifAnswered(describeConfigs(client, resources, options))) ?? []);
  const minInsyncReplicas = new Map(
    described.flatMap(({ resource, entries }) => entries.map(({ value }) => [resource.name, Number(value)] as const)),
  );
  const hasHiddenConfigs =
    resources.length < names.length || described.some(({ error }) => error?.errorName === 'TOPIC_AUTHORIZATION_FAILED');
  const isPartial = !hasHiddenConfigs && thin.some(({ name }) => !minInsyncReplicas.has(name));
  return { minInsyncReplicas, hasHiddenConfigs, isPartial };
}

/** Describes the cluster without its groups. Throws KafkaError when no broker responds. */
export async function collectCluster(client: KafkaClient, options: DoctorOptions): Promise<ClusterFacts> {
  const { inside, knowsController } = options;
  const { clock } = client.environment;
  const startMs = clock.monotonicMs();
  const { nodes, operations } = inside ? { nodes: inside.nodes() } : await readNodes(client, requestOptions(client));
  const askedMs = clock.monotonicMs();
  const topics = inside?.topics() ?? (await readAllTopics(client, requestOptions(client)));
  // In a cluster, that time may include an attempt on an unresponsive broker.
  const slowMs = nodes.size === 1 ? Math.round(TIMEOUT_FACTOR * (clock.monotonicMs() - askedMs)) : 0;
  allowAtLeast(client, MAX_ROUND_TRIPS * Math.min(askedMs - startMs, clock.monotonicMs() - askedMs, MAX_ROUND_TRIP_MS));
  const timeoutMs = timeLimitMs(client, Math.max(SILENCE_MS, slowMs));
  const alive = [...nodes.values()].filter(({ isFenced }) => !isFenced).map(({ id }) => id);
  const allowed = inside === undefined ? await allowedTo(client, requestOptions(client), operations) : ALL_ALLOWED;
  const isHidden = !allowed.onCluster('DESCRIBE');
  options.onConnected?.();
  const [brokers, first, { isPartial, ...configs }, fenced] = await Promise.all([
    collectBrokers(client, alive, !isHidden, timeoutMs),
    collectQuorum(client, isHidden ? [] : alive, timeoutMs),
    collectMinInsync(client, [...topics.values()], allowed),
    askFenced(client, nodes, !isHidden),
  ]);
  // The broker in which the doctor runs is evidently alive.
  const silent = new Set([...brokers.silent].filter((id) => id !== inside?.nodeId));
  // After an election, or a pause of the leader, running voters seem to lag until their next fetch.
  if (first.quorum?.lagging.length) await client.sleep(VOTER_FETCH_MS);
  // A leader that has just lost the other voters still leads for some seconds.
  const isUncertain = first.quorum !== undefined && silent.size + first.quorum.lagging.length > 0;
  const answering = alive.filter((id) => !silent.has(id));
  const recheckMs = silent.size > 0 ? timeLimitMs(client, RECHECK_TIMEOUT_MS) : timeoutMs;
  const { quorum, heldBy } = isUncertain ? await collectQuorum(client, answering, recheckMs) : first;
  // A hung broker times out every request, which says nothing about the controllers.
  const holder = quorum === undefined ? heldBy.find((id) => !brokers.silent.has(id)) : undefined;
  const hasNoController =
    holder !== undefined &&
    (silent.size > 0 || ((await lacksLeader(client, holder, nodes.size)) && (await knowsController?.()) !== true));
  const gapText = (facts: string, isLate: boolean) =>
    isLate || !(isHidden || silent.size > 0) ? `${facts} (${isLate ? TIMED_OUT : 'not supported'})` : undefined;
  const isQuorumLate = heldBy.some((id) => !silent.has(id));
  const areDisksLate = brokers.isLate || silent.size < brokers.silent.size;
  const gaps = [
    ...gapIf(hasNoController, 'metadata'),
    ...gapIf(quorum === undefined, 'quorum', hasNoController ? undefined : gapText('controller quorum', isQuorumLate)),
    ...gapIf(brokers.logDirs.length === 0 || areDisksLate, 'disks', gapText('disk space', areDisksLate)),
    ...gapIf(isPartial, 'configs', 'min.insync.replicas of some under-replicated topics'),
  ];
  const logDirs = [...brokers.logDirs, ...[...fenced.values()].flat()];
  return { nodes, topics, isHidden, logDirs, silent, fenced, quorum, hasNoController, gaps, ...configs };
}
