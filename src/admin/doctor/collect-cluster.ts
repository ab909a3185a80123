import { describeLogDirs } from '../../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../../client/admin/cluster/quorum.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { effectiveTimeoutMs, raiseMinTimeout } from '../../client/admin/snapshot.ts';
import {
  ALL_ALLOWED,
  type AuthorizedOperations,
  getAuthorizedOperations,
} from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError, resultOf } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { PeerError } from '../../common/network/errors.ts';
import {
  isOnlyController,
  type LogDirInfo,
  ROLE_CONFIGS,
  readNodes,
  toLogDirInfo,
} from '../inspect/problems/cluster-health.ts';
import { probeFencedBrokers } from '../inspect/problems/fenced.ts';
import { readAllTopics, type TopicInfo } from '../inspect/topics.ts';
import { findUnresponsive } from '../inspect/unresponsive-brokers.ts';
import type { ClusterHealth, DoctorOptions } from './context.ts';
import { gapIf, TIMED_OUT } from './gaps.ts';

/** A broker counts as unresponsive after this time. Elections take less. */
const UNRESPONSIVE_AFTER_MS = 4000;
const RECHECK_TIMEOUT_MS = 2000;
/** A voter that has not caught up for this long is lagging. */
const MAX_VOTER_LAG_MS = 5000;
/** A running voter fetches at least once in this time. */
const VOTER_FETCH_INTERVAL_MS = 600;
const MAX_QUORUM_QUERIES = 10;
const MAX_TOPICS_WITH_CONFIGS = 200;
/** A slow or distant cluster gets this many times as long as its first responses took. */
const TIMEOUT_FACTOR = 3;
/** The round trips of two new connections with TLS and SASL, one after the other, and of a request on each. */
const MAX_ROUND_TRIPS = 16;
/** A slower response is due to the broker, not to the distance. */
const MAX_ROUND_TRIP_MS = 1000;

/** The timeout of each request. An unresponsive broker must not block the diagnosis. */
export function requestOptions(client: KafkaClient): { readonly timeoutMs: number } {
  return { timeoutMs: effectiveTimeoutMs(client, 5000) };
}

/** Finds the brokers that do not even respond to Metadata, and describes the log directories of the others. */
async function collectBrokers(client: KafkaClient, ids: readonly number[], mayDescribe: boolean, timeoutMs: number) {
  const unresponsive = new Set<number>();
  let hasTimedOut = false;
  const dirsOf = async (node: number): Promise<LogDirInfo[]> => {
    if ((await findUnresponsive(client, [node], timeoutMs)).size > 0) unresponsive.add(node);
    if (unresponsive.has(node) || !mayDescribe) return [];
    const result = (await describeLogDirs(client, [node], { timeoutMs, includeReplicas: false })).get(node) ?? [];
    if (!(result instanceof KafkaError)) return result.map((dir) => toLogDirInfo(node, dir));
    hasTimedOut ||= result.errorName === 'REQUEST_TIMED_OUT';
    return [];
  };
  return { logDirs: (await Promise.all(ids.map(dirsOf))).flat(), unresponsive, hasTimedOut };
}

/**
 * True when DescribeQuorum timed out because the broker knows no quorum leader. A broker that also times out other
 * requests, or that is itself the only controller, was merely slow.
 */
async function lacksLeader(client: KafkaClient, node: number, brokerCount: number): Promise<boolean> {
  const resource = { type: ConfigResourceType.BROKER, name: String(node) };
  const options = { timeoutMs: effectiveTimeoutMs(client, RECHECK_TIMEOUT_MS), names: ROLE_CONFIGS };
  const result = await resultOf(describeConfigs(client, [resource], options));
  const [described] = result instanceof KafkaError ? [{ error: result, entries: [] }] : result;
  if (described?.error?.errorName === 'REQUEST_TIMED_OUT') return false;
  return brokerCount > 1 || !isOnlyController(new Map(described?.entries.map(({ name, value }) => [name, value])));
}

/**
 * Queries all brokers, because some may be partitioned. `timedOutIds` has those that did not respond in time, as when
 * they know no leader.
 */
async function collectQuorum(client: KafkaClient, ids: readonly number[], timeoutMs: number) {
  const quorums: QuorumInfo[] = [];
  const timedOutIds: number[] = [];
  const queryBroker = async (node: number): Promise<void> => {
    const result = await resultOf(describeMetadataQuorum(client.forController, { timeoutMs, node }));
    if (!(result instanceof KafkaError)) quorums.push(result);
    else if (result.cause instanceof PeerError && result.cause.kind === 'silent') timedOutIds.push(node);
  };
  await Promise.all(ids.slice(0, MAX_QUORUM_QUERIES).map(queryBroker));
  const [newest] = quorums.sort((a, b) => b.leaderEpoch - a.leaderEpoch);
  if (newest === undefined) return { timedOutIds };
  // The leader's clock counts, because it wrote the timestamps.
  const nowMs = Math.max(...newest.voters.map((voter) => voter.lastCaughtUpTimestamp));
  const lagging = newest.voters.flatMap(({ replicaId: id, lastCaughtUpTimestamp: atMs }) => {
    const lagMs = atMs > 0 ? nowMs - atMs : undefined;
    return id !== newest.leaderId && (lagMs === undefined || lagMs > MAX_VOTER_LAG_MS) ? { id, lagMs } : [];
  });
  return { timedOutIds, quorum: { voterCount: newest.voters.length, lagging } };
}

/** Describes only the topics where the config can matter: first the under-replicated ones, then those with a single replica. */
async function collectMinInsync(client: KafkaClient, topics: readonly TopicInfo[], allowed: AuthorizedOperations) {
  const underReplicated = topics.filter(({ partitions }) =>
    partitions.some(({ isr, replicas }) => isr.length < replicas.length),
  );
  const single = topics.filter(({ partitions }) => partitions.some(({ replicas }) => replicas.length === 1));
  const names = [...new Set([...underReplicated, ...single])].slice(0, MAX_TOPICS_WITH_CONFIGS).map(({ name }) => name);
  const resources = names
    .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
    .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const options = { timeoutMs: effectiveTimeoutMs(client, UNRESPONSIVE_AFTER_MS), names: ['min.insync.replicas'] };
  const described =
    resources.length === 0 ? [] : ((await ignoreKafkaError(describeConfigs(client, resources, options))) ?? []);
  const minInsyncReplicas = new Map(
    described.flatMap(({ resource, entries }) => entries.map(({ value }) => [resource.name, Number(value)] as const)),
  );
  const hasDeniedConfigs =
    resources.length < names.length || described.some(({ error }) => error?.errorName === 'TOPIC_AUTHORIZATION_FAILED');
  const isPartial = !hasDeniedConfigs && underReplicated.some(({ name }) => !minInsyncReplicas.has(name));
  return { minInsyncReplicas, hasDeniedConfigs, isPartial };
}

/** Describes the cluster without its groups. Throws KafkaError when no broker responds. */
export async function collectCluster(client: KafkaClient, options: DoctorOptions): Promise<ClusterHealth> {
  const { brokerView, hasActiveController } = options;
  const { clock } = client.environment;
  const startMs = clock.monotonicMs();
  const { nodes, operations } = brokerView
    ? { nodes: brokerView.nodes() }
    : await readNodes(client, requestOptions(client));
  const topicsStartMs = clock.monotonicMs();
  const topics = brokerView?.topics() ?? (await readAllTopics(client, requestOptions(client)));
  // In a cluster, that time may include an attempt on an unresponsive broker.
  const scaledTimeoutMs = nodes.size === 1 ? Math.round(TIMEOUT_FACTOR * (clock.monotonicMs() - topicsStartMs)) : 0;
  raiseMinTimeout(
    client,
    MAX_ROUND_TRIPS * Math.min(topicsStartMs - startMs, clock.monotonicMs() - topicsStartMs, MAX_ROUND_TRIP_MS),
  );
  const timeoutMs = effectiveTimeoutMs(client, Math.max(UNRESPONSIVE_AFTER_MS, scaledTimeoutMs));
  const alive = [...nodes.values()].filter(({ isFenced }) => !isFenced).map(({ id }) => id);
  const allowed =
    brokerView === undefined ? await getAuthorizedOperations(client, requestOptions(client), operations) : ALL_ALLOWED;
  const isDescribeDenied = !allowed.onCluster('DESCRIBE');
  options.onConnected?.();
  const [brokers, initialQuorum, { isPartial, ...configs }, fenced] = await Promise.all([
    collectBrokers(client, alive, !isDescribeDenied, timeoutMs),
    collectQuorum(client, isDescribeDenied ? [] : alive, timeoutMs),
    collectMinInsync(client, [...topics.values()], allowed),
    probeFencedBrokers(client, nodes, !isDescribeDenied),
  ]);
  // The broker in which the doctor runs is evidently alive.
  const unresponsive = new Set([...brokers.unresponsive].filter((id) => id !== brokerView?.nodeId));
  // After an election, or a pause of the leader, running voters seem to lag until their next fetch.
  if (initialQuorum.quorum?.lagging.length) await client.sleep(VOTER_FETCH_INTERVAL_MS);
  // A leader that has just lost the other voters still leads for some seconds.
  const isUncertain = initialQuorum.quorum !== undefined && unresponsive.size + initialQuorum.quorum.lagging.length > 0;
  const responsive = alive.filter((id) => !unresponsive.has(id));
  const recheckMs = unresponsive.size > 0 ? effectiveTimeoutMs(client, RECHECK_TIMEOUT_MS) : timeoutMs;
  const { quorum, timedOutIds } = isUncertain ? await collectQuorum(client, responsive, recheckMs) : initialQuorum;
  // A hung broker times out every request, which says nothing about the controllers.
  const timedOutId = quorum === undefined ? timedOutIds.find((id) => !brokers.unresponsive.has(id)) : undefined;
  const hasNoController =
    timedOutId !== undefined &&
    (unresponsive.size > 0 ||
      ((await lacksLeader(client, timedOutId, nodes.size)) && (await hasActiveController?.()) !== true));
  const gapText = (subject: string, hasTimedOut: boolean) =>
    hasTimedOut || !(isDescribeDenied || unresponsive.size > 0)
      ? `${subject} (${hasTimedOut ? TIMED_OUT : 'not supported'})`
      : undefined;
  const hasQuorumTimedOut = timedOutIds.some((id) => !unresponsive.has(id));
  const haveDisksTimedOut = brokers.hasTimedOut || unresponsive.size < brokers.unresponsive.size;
  const gaps = [
    ...gapIf(hasNoController, 'metadata'),
    ...gapIf(
      quorum === undefined,
      'quorum',
      hasNoController ? undefined : gapText('controller quorum', hasQuorumTimedOut),
    ),
    ...gapIf(brokers.logDirs.length === 0 || haveDisksTimedOut, 'disks', gapText('disk space', haveDisksTimedOut)),
    ...gapIf(isPartial, 'configs', 'min.insync.replicas of some under-replicated topics'),
  ];
  const logDirs = [...brokers.logDirs, ...[...fenced.values()].flat()];
  return { nodes, topics, isDescribeDenied, logDirs, unresponsive, fenced, quorum, hasNoController, gaps, ...configs };
}
