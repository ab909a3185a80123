/**
 * Finds the cluster problem that explains a blocked request. Each reason is a clause whose text stays the same while
 * the problem lasts.
 */

import type { ControllerCount } from '../../../client/environment.ts';
import type { OperationWait, WaitSubject } from '../../../client/waits.ts';
import { internalLast, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { coordinatorPartition } from '../../../common/base/java/hash.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { PeerError } from '../../../common/network/errors.ts';
import { formatList } from '../format.ts';
import type { PartitionInfo } from '../topics.ts';
import {
  brokersText,
  diskProblem,
  diskProblemText,
  diskState,
  isOnlyController,
  majorityOf,
  quorumText,
} from './cluster-health.ts';
import type { ClusterProbe } from './probe.ts';

export interface BlockingCause {
  readonly text: string;
  readonly kind?: 'full disk' | 'no broker' | 'no leader' | 'dead leader';
}

const COORDINATORS = {
  group: { topic: OFFSETS_TOPIC, factorConfig: 'offsets.topic.replication.factor' },
  'transactional id': { topic: TRANSACTIONS_TOPIC, factorConfig: 'transaction.state.log.replication.factor' },
} as const;
/** A voter that was caught up this recently is running, even when its broker is fenced. */
const RECENTLY_CAUGHT_UP_MS = 5000;
/** The errors that a cluster problem may explain. Others are self-explanatory. */
const DIAGNOSABLE_ERRORS: ReadonlySet<string> = new Set([
  'REQUEST_TIMED_OUT',
  'KAFKA_STORAGE_ERROR',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'BROKER_NOT_AVAILABLE',
  'REPLICA_NOT_AVAILABLE',
  'OFFSET_NOT_AVAILABLE',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'NOT_CONTROLLER',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
]);

export function isDiagnosable({ brokerError, connectionError }: OperationWait): boolean {
  return brokerError === undefined || connectionError !== undefined || DIAGNOSABLE_ERRORS.has(brokerError.errorName);
}

function isNotEnoughReplicas({ brokerError }: OperationWait): boolean {
  return brokerError?.errorName.startsWith('NOT_ENOUGH_REPLICAS') === true;
}

/** The topics that the probe must describe for {@link findBlockingCause}. */
export function topicsToProbe(wait: OperationWait): readonly string[] | 'all' {
  const { topic, topics = [], coordinatorKey } = wait.subject;
  if (coordinatorKey !== undefined) return [COORDINATORS[coordinatorKey.kind].topic];
  if (topic !== undefined) return [topic];
  return isNotEnoughReplicas(wait) ? 'all' : topics;
}

/**
 * @param wait the retry state of the blocked request
 * @param local the controller counts from the process states, when the cluster runs on this machine
 */
export function findBlockingCause(
  wait: OperationWait,
  probe: ClusterProbe,
  local: ControllerCount | undefined,
): BlockingCause | undefined {
  if (probe.responsive.size === 0) {
    if (probe.unresponsive.size === 0 || probe.nodes !== undefined) return undefined;
    const text = noBrokerText(probe);
    return [...probe.unresponsive.values()].includes(undefined) ? { text } : { text, kind: 'no broker' };
  }
  const { subject, brokerError } = wait;
  const isStorage = brokerError?.errorName === 'KAFKA_STORAGE_ERROR';
  const disk = diskReason(probe, subject, isStorage);
  if (isStorage) return disk;
  const directCause = subjectText(wait, probe);
  const quorum = lostQuorumText(probe, local);
  // Without a controller, nobody replaces a dead leader or a replica that is missing.
  const text =
    directCause === undefined || quorum === undefined ? (directCause ?? quorum) : `${directCause}, and ${quorum}`;
  const leader = probe.topics?.get(subject.topic ?? '')?.partitions[subject.partition ?? -1]?.leader;
  const isDead = [...probe.unresponsive].some(([{ id }, error]) => id === leader && isRefused(error));
  const kind = leader === -1 ? 'no leader' : isDead && 'dead leader';
  if (text !== undefined) return kind && quorum === undefined ? { text, kind } : { text };
  // A leader cannot open a new partition on a full disk.
  const isUnopened = subject.partition !== undefined && brokerError?.errorName === 'NOT_LEADER_OR_FOLLOWER';
  if (disk !== undefined && (subject.isWrite === true || subject.coordinatorKey !== undefined || isUnopened))
    return disk;
  // An unresponsive broker that the request does not need cannot explain another broker's error.
  const unresponsive =
    brokerError === undefined || brokerError.errorName === 'REQUEST_TIMED_OUT' ? unresponsiveIds(probe) : [];
  const hasSpecificTarget = subject.node !== undefined || subject.partition !== undefined;
  return unresponsive.length === 0 || hasSpecificTarget
    ? pendingRequestReason(wait, probe)
    : { text: unresponsiveText(unresponsive) };
}

/** Explains a request that got no response from a broker that did respond to the probe. */
function pendingRequestReason(
  { connectionError }: OperationWait,
  { nodes, responsive, mayHaveFaults }: ClusterProbe,
): BlockingCause | undefined {
  if (!(connectionError instanceof PeerError) || connectionError.kind !== 'silent') return undefined;
  const node = [...(nodes?.values() ?? [])].find(
    ({ id, address }) => address === connectionError.address && responsive.has(id),
  );
  const hint = mayHaveFaults ? 'a fault rule can do that; see "ottla fault list"' : 'it may be overloaded';
  return node && { text: `broker ${node.id} answers other requests, but not this one (${hint})` };
}

function isRefused(error: Error | undefined): boolean {
  return error?.cause instanceof Error && 'code' in error.cause && error.cause.code === 'ECONNREFUSED';
}

function noBrokerText({ unresponsive }: ClusterProbe): string {
  const addresses = [...new Set([...unresponsive.keys()].map(({ host, port }) => safeLine(`${host}:${port}`)))];
  if (addresses.length > 1) return `no broker answers at ${formatList(addresses)}`;
  const [error] = unresponsive.values();
  if (error === undefined) return `the broker at ${addresses[0]} does not answer`;
  if (!(error instanceof PeerError)) return safeLine(error.message);
  return isRefused(error) ? `no broker runs at ${addresses[0]}` : `the broker at ${safeLine(error.message)}`;
}

function unresponsiveIds({ unresponsive }: ClusterProbe): number[] {
  return [...new Set([...unresponsive.keys()].map(({ id }) => id))].filter((id) => id >= 0).sort((a, b) => a - b);
}

function unresponsiveText(ids: readonly number[]): string {
  return `${brokersText(ids)} ${plural(ids.length, 'does', 'do')} not answer`;
}

function isMissing(probe: ClusterProbe, id: number): boolean {
  const { responsive, nodes } = probe;
  if (responsive.has(id) || probe.fenced?.has(id) === true) return false;
  return unresponsiveIds(probe).includes(id) || (nodes !== undefined && nodes.get(id)?.isFenced !== false);
}

/** Says why some of these brokers cannot hold replicas; undefined when all can. */
function unavailableText(probe: ClusterProbe, brokers: readonly number[]): string | undefined {
  const ids = [...new Set(brokers)].sort((a, b) => a - b);
  const missing = ids.filter((id) => isMissing(probe, id));
  const others = ids.flatMap((id) => {
    const fencedDirs = probe.fenced?.get(id);
    const state = diskProblem(fencedDirs ?? probe.logDirs.filter(({ node }) => node === id));
    if (state !== undefined) return diskProblemText(id, state);
    return fencedDirs === undefined ? [] : `broker ${id} runs but is fenced`;
  });
  return [...(missing.length === 0 ? [] : [unresponsiveText(missing)]), ...others].join(', and ') || undefined;
}

function diskReason(
  probe: ClusterProbe,
  { topic = '', partition = -1, node }: WaitSubject,
  isRejected: boolean,
): BlockingCause | undefined {
  const brokerId = probe.topics?.get(topic)?.partitions[partition]?.leader ?? node ?? -1;
  // A broker that has rejected writes may have fenced itself since.
  const dirs = [...probe.logDirs, ...(isRejected ? [...(probe.fenced?.values() ?? [])].flat() : [])];
  for (const dir of dirs.filter(({ node: id }) => brokerId < 0 || id === brokerId)) {
    const state = diskState(dir);
    const path = safeLine(dir.path);
    if (state === 'failed')
      return { text: `broker ${dir.node} cannot use its log directory ${path}, because the disk failed` };
    if (state === 'full' || (state === 'almost full' && isRejected))
      return { text: `the disk of broker ${dir.node} is full (${path})`, kind: 'full disk' };
  }
  return undefined;
}

/** The problem of the broker, partitions or coordinator that the request needs. */
function subjectText(wait: OperationWait, probe: ClusterProbe): string | undefined {
  const { node, topic, partition, coordinatorKey, brokers } = wait.subject;
  if (brokers !== undefined) return unavailableText(probe, brokers);
  if (coordinatorKey !== undefined) return coordinatorText(wait, COORDINATORS[coordinatorKey.kind], probe);
  const isWrite = wait.subject.isWrite === true || isNotEnoughReplicas(wait);
  const partitions = topic === undefined ? undefined : probe.topics?.get(topic)?.partitions;
  const isAbsent = topic !== undefined && probe.topics !== undefined && partitions === undefined;
  if (isAbsent) return `no topic is named ${safeLine(JSON.stringify(topic))}`;
  if (partitions !== undefined && partition !== undefined && partition >= partitions.length)
    return `${topic} has no partition ${partition}`;
  const partitionProblem = partitionsText(probe, isWrite, partition);
  return (
    partitionProblem ?? (node === undefined || probe.responsive.has(node) ? undefined : unavailableText(probe, [node]))
  );
}

/** The problem of the first probed partition that has one. */
function partitionsText(probe: ClusterProbe, isWrite: boolean, only?: number): string | undefined {
  for (const { name, partitions } of internalLast([...(probe.topics?.values() ?? [])], (topic) => topic.name)) {
    const needed = isWrite ? (probe.minInsyncReplicas.get(name) ?? 1) : undefined;
    for (const [partition, info] of partitions.entries()) {
      const text =
        (only ?? partition) === partition && partitionText(partitionName(name, partition), info, needed, probe);
      if (text) return text;
    }
  }
  return undefined;
}

/** @param minInsync the value of `min.insync.replicas` for a write; undefined for anything else */
function partitionText(name: string, info: PartitionInfo, minInsync: number | undefined, probe: ClusterProbe) {
  const { leader, replicas, isr } = info;
  const why = (ids: readonly number[]): string => {
    const text = unavailableText(probe, ids);
    return text === undefined ? '' : ` (${text})`;
  };
  if (leader < 0 || probe.fenced?.has(leader) === true) return `${name} has no leader${why(replicas)}`;
  if (isMissing(probe, leader)) return `broker ${leader}, which leads ${name}, does not answer`;
  if (minInsync === undefined) return undefined;
  const followers = replicas.filter((id) => id !== leader);
  // Apache Kafka 4 and ottla cap `min.insync.replicas` at the replication factor.
  if (isr.length < Math.min(minInsync, replicas.length))
    return `${name} has ${isr.length} of ${replicas.length} replicas in sync${why(followers)}, but min.insync.replicas is ${minInsync}`;
  const inSync = followers.filter((id) => isr.includes(id));
  const awaited = unavailableText(probe, inSync);
  return awaited && `a write to ${name} needs its ${isr.length} replicas in sync, but ${awaited}`;
}

function coordinatorText(
  wait: OperationWait,
  { topic, factorConfig }: { topic: string; factorConfig: string },
  probe: ClusterProbe,
) {
  const { node } = wait.subject;
  if (node !== undefined && isMissing(probe, node))
    return `broker ${node}, which coordinates ${wait.subjectText}, does not answer`;
  const partitions = probe.topics?.get(topic)?.partitions;
  const coordinatorIndex = partitions && coordinatorPartition(wait.subject.coordinatorKey?.id ?? '', partitions.length);
  const factor = Number(configOf(probe, factorConfig));
  // A controller also places replicas on fenced brokers.
  const brokers = probe.nodes?.size ?? 0;
  const isTooSmall = probe.topics !== undefined && partitions === undefined && brokers > 0 && factor > brokers;
  const why = isTooSmall
    ? `${topic} cannot be created, because ${factorConfig} is ${factor} and the cluster has ${pluralize(brokers, 'broker')}`
    : partitionsText(probe, true, coordinatorIndex);
  return why && `${wait.subjectText} has no coordinator that can work: ${why}`;
}

function configOf({ responsive }: ClusterProbe, name: string): string | undefined {
  return [...responsive.values()].map((configs) => configs.get(name)).find((value) => value) ?? undefined;
}

function lostQuorumText(probe: ClusterProbe, local: ControllerCount | undefined): string | undefined {
  const { all, present } = local ?? countControllers(probe);
  const isTooFew = present !== undefined && present < majorityOf(all);
  // A controller that has just lost the others still believes for some seconds that it leads.
  if (!isTooFew && (probe.quorum !== undefined || probe.isDescribeQuorumPending !== true)) return undefined;
  // A single broker that is its own controller, or that is late with its configs too, is only slow.
  const [only, ...others] = probe.responsive.values();
  const isSingleBroker = others.length === 0 && probe.unresponsive.size === 0 && (probe.nodes?.size ?? 1) === 1;
  if (!isTooFew && isSingleBroker && only !== undefined && (only.size === 0 || isOnlyController(only)))
    return undefined;
  return `the cluster has no active controller: ${quorumText(all, present)}`;
}

/** Clients cannot reach controllers, but in combined mode a responsive broker implies a running controller. */
function countControllers(probe: ClusterProbe): { all: number; present?: number } {
  const { quorum, responsive, nodes, isDescribeQuorumPending } = probe;
  const unresponsive = unresponsiveIds(probe);
  if (quorum !== undefined) {
    const newestMs = Math.max(...quorum.voters.map((voter) => voter.lastCaughtUpTimestamp));
    const absent = quorum.voters.filter(
      ({ replicaId: id, lastCaughtUpTimestamp }) =>
        id !== quorum.leaderId &&
        probe.fenced?.has(id) !== true &&
        (unresponsive.includes(id) ||
          (nodes?.get(id)?.isFenced === true && newestMs - lastCaughtUpTimestamp > RECENTLY_CAUGHT_UP_MS)),
    );
    return { all: quorum.voters.length, present: quorum.voters.length - absent.length };
  }
  const voterList =
    configOf(probe, 'controller.quorum.voters') ?? configOf(probe, 'controller.quorum.bootstrap.servers');
  const all = voterList?.split(',').length ?? 0;
  const present = [...responsive.values()].filter((it) => it.get('process.roles')?.includes('controller')).length;
  const missing = [...(nodes?.keys() ?? [])].filter((id) => isMissing(probe, id)).length;
  const isCounted = isDescribeQuorumPending === true && present > 0 && present <= all && present + missing >= all;
  return isCounted ? { all, present } : { all };
}
