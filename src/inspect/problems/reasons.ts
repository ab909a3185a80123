/**
 * Finds the cluster problem that explains a blocked request. Each reason is a clause whose text stays the same while
 * the problem lasts.
 */

import { internalLast, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../base/internal-topics.ts';
import { coordinatorPartition } from '../../base/java/hash.ts';
import { counted, plural } from '../../base/text/counts.ts';
import { safeLine } from '../../base/text/escape.ts';
import type { ControllerCount } from '../../client/environment.ts';
import { partitionName } from '../../client/types.ts';
import type { Wait, WaitSubject } from '../../client/waits.ts';
import { PeerError } from '../../network/errors.ts';
import type { PartitionFacts } from '../topics.ts';
import { listed } from '../words.ts';
import {
  brokersText,
  diskProblem,
  diskProblemText,
  diskState,
  isOnlyController,
  majorityOf,
  quorumText,
} from './facts.ts';
import type { Survey } from './survey.ts';

export interface Reason {
  readonly text: string;
  readonly kind?: 'full disk' | 'no broker' | 'no leader';
}

const COORDINATORS = {
  group: { topic: OFFSETS_TOPIC, factorConfig: 'offsets.topic.replication.factor' },
  'transactional id': { topic: TRANSACTIONS_TOPIC, factorConfig: 'transaction.state.log.replication.factor' },
} as const;
/** A voter that was caught up this recently is running, even when its broker is fenced. */
const FOLLOWING_MS = 5000;
/** The errors that a cluster problem may explain. Others are self-explanatory. */
const VAGUE_ERRORS: ReadonlySet<string> = new Set([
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

export function mayBeExplained({ refusal, loss }: Wait): boolean {
  return refusal === undefined || loss !== undefined || VAGUE_ERRORS.has(refusal.errorName);
}

function isAboutReplicas({ refusal }: Wait): boolean {
  return refusal?.errorName.startsWith('NOT_ENOUGH_REPLICAS') === true;
}

/** The topics that the probe must describe for {@link reasonFor}. */
export function topicsFor(wait: Wait): readonly string[] | 'all' {
  const { topic, topics = [], coordinated } = wait.subject;
  if (coordinated !== undefined) return [COORDINATORS[coordinated.kind].topic];
  if (topic !== undefined) return [topic];
  return isAboutReplicas(wait) ? 'all' : topics;
}

/** @param local the controllers as their processes show them, when they run on this machine */
export function reasonFor(wait: Wait, survey: Survey, local: ControllerCount | undefined): Reason | undefined {
  if (survey.answering.size === 0) {
    if (survey.silent.size === 0 || survey.nodes !== undefined) return undefined;
    const text = nobodyText(survey);
    return [...survey.silent.values()].includes(undefined) ? { text } : { text, kind: 'no broker' };
  }
  const { subject, refusal } = wait;
  const isStorage = refusal?.errorName === 'KAFKA_STORAGE_ERROR';
  const disk = diskReason(survey, subject, isStorage);
  if (isStorage) return disk;
  const near = subjectText(wait, survey);
  const quorum = lostQuorumText(survey, local);
  // Without a controller, nobody replaces a dead leader or a replica that is missing.
  const text = near === undefined || quorum === undefined ? (near ?? quorum) : `${near}, and ${quorum}`;
  const isLeaderless = survey.topics?.get(subject.topic ?? '')?.partitions[subject.partition ?? -1]?.leader === -1;
  if (text !== undefined) return isLeaderless && quorum === undefined ? { text, kind: 'no leader' } : { text };
  // A leader cannot open a new partition on a full disk.
  const isUnopened = subject.partition !== undefined && refusal?.errorName === 'NOT_LEADER_OR_FOLLOWER';
  if (disk !== undefined && (subject.isWrite === true || subject.coordinated !== undefined || isUnopened)) return disk;
  // An unresponsive broker that the request does not need cannot explain another broker's error.
  const silent = refusal === undefined || refusal.errorName === 'REQUEST_TIMED_OUT' ? silentIds(survey) : [];
  const isElsewhere = subject.node !== undefined || subject.partition !== undefined;
  return silent.length === 0 || isElsewhere ? heldRequestReason(wait, survey) : { text: silenceText(silent) };
}

/** Explains a request that got no response from a broker that did respond to the probe. */
function heldRequestReason({ loss }: Wait, { nodes, answering, mayHaveFaults }: Survey): Reason | undefined {
  if (!(loss instanceof PeerError) || loss.kind !== 'silent') return undefined;
  const node = [...(nodes?.values() ?? [])].find(({ id, address }) => address === loss.address && answering.has(id));
  const advice = mayHaveFaults ? 'a fault rule can do that; see "ottla fault list"' : 'it may be overloaded';
  return node && { text: `broker ${node.id} answers other requests, but not this one (${advice})` };
}

function nobodyText({ silent }: Survey): string {
  const addresses = [...new Set([...silent.keys()].map(({ host, port }) => safeLine(`${host}:${port}`)))];
  if (addresses.length > 1) return `no broker answers at ${listed(addresses)}`;
  const [error] = silent.values();
  if (error === undefined) return `the broker at ${addresses[0]} does not answer`;
  if (!(error instanceof PeerError)) return safeLine(error.message);
  const isRefused = error.cause instanceof Error && 'code' in error.cause && error.cause.code === 'ECONNREFUSED';
  return isRefused ? `no broker runs at ${addresses[0]}` : `the broker at ${safeLine(error.message)}`;
}

function silentIds({ silent }: Survey): number[] {
  return [...new Set([...silent.keys()].map(({ id }) => id))].filter((id) => id >= 0).sort((a, b) => a - b);
}

function silenceText(ids: readonly number[]): string {
  return `${brokersText(ids)} ${plural(ids.length, 'does', 'do')} not answer`;
}

function isMissing(survey: Survey, id: number): boolean {
  const { answering, nodes } = survey;
  if (answering.has(id) || survey.fenced?.has(id) === true) return false;
  return silentIds(survey).includes(id) || (nodes !== undefined && nodes.get(id)?.isFenced !== false);
}

/** Says why some of these brokers cannot hold replicas; undefined when all can. */
function absenceText(survey: Survey, brokers: readonly number[]): string | undefined {
  const ids = [...new Set(brokers)].sort((a, b) => a - b);
  const missing = ids.filter((id) => isMissing(survey, id));
  const others = ids.flatMap((id) => {
    const fencedDirs = survey.fenced?.get(id);
    const state = diskProblem(fencedDirs ?? survey.logDirs.filter(({ node }) => node === id));
    if (state !== undefined) return diskProblemText(id, state);
    return fencedDirs === undefined ? [] : `broker ${id} runs but is fenced`;
  });
  return [...(missing.length === 0 ? [] : [silenceText(missing)]), ...others].join(', and ') || undefined;
}

function diskReason(
  survey: Survey,
  { topic = '', partition = -1, node }: WaitSubject,
  isRejected: boolean,
): Reason | undefined {
  const brokerId = survey.topics?.get(topic)?.partitions[partition]?.leader ?? node ?? -1;
  // A broker that has rejected writes may have fenced itself since.
  const dirs = [...survey.logDirs, ...(isRejected ? [...(survey.fenced?.values() ?? [])].flat() : [])];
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
function subjectText(wait: Wait, survey: Survey): string | undefined {
  const { node, topic, partition, coordinated, brokers } = wait.subject;
  if (brokers !== undefined) return absenceText(survey, brokers);
  if (coordinated !== undefined) return coordinatorText(wait, COORDINATORS[coordinated.kind], survey);
  const isWrite = wait.subject.isWrite === true || isAboutReplicas(wait);
  const partitions = topic === undefined ? undefined : survey.topics?.get(topic)?.partitions;
  const isAbsent = topic !== undefined && survey.topics !== undefined && partitions === undefined;
  if (isAbsent) return `no topic is named ${safeLine(JSON.stringify(topic))}`;
  if (partitions !== undefined && partition !== undefined && partition >= partitions.length)
    return `${topic} has no partition ${partition}`;
  const own = partitionsText(survey, isWrite, partition);
  return own ?? (node === undefined || survey.answering.has(node) ? undefined : absenceText(survey, [node]));
}

/** The problem of the first probed partition that has one. */
function partitionsText(survey: Survey, isWrite: boolean, only?: number): string | undefined {
  for (const { name, partitions } of internalLast([...(survey.topics?.values() ?? [])], (topic) => topic.name)) {
    const needed = isWrite ? (survey.minInsyncReplicas.get(name) ?? 1) : undefined;
    for (const [partition, facts] of partitions.entries()) {
      const text =
        (only ?? partition) === partition && partitionText(partitionName(name, partition), facts, needed, survey);
      if (text) return text;
    }
  }
  return undefined;
}

/** @param minInsync the value of `min.insync.replicas` for a write; undefined for anything else */
function partitionText(name: string, facts: PartitionFacts, minInsync: number | undefined, survey: Survey) {
  const { leader, replicas, isr } = facts;
  const why = (ids: readonly number[]): string => {
    const text = absenceText(survey, ids);
    return text === undefined ? '' : ` (${text})`;
  };
  if (leader < 0 || survey.fenced?.has(leader) === true) return `${name} has no leader${why(replicas)}`;
  if (isMissing(survey, leader)) return `broker ${leader}, which leads ${name}, does not answer`;
  if (minInsync === undefined) return undefined;
  const followers = replicas.filter((id) => id !== leader);
  // Apache Kafka 4 and ottla cap `min.insync.replicas` at the replication factor.
  if (isr.length < Math.min(minInsync, replicas.length))
    return `${name} has ${isr.length} of ${replicas.length} replicas in sync${why(followers)}, but min.insync.replicas is ${minInsync}`;
  const inSync = followers.filter((id) => isr.includes(id));
  const awaited = absenceText(survey, inSync);
  return awaited && `a write to ${name} needs its ${isr.length} replicas in sync, but ${awaited}`;
}

function coordinatorText(wait: Wait, { topic, factorConfig }: { topic: string; factorConfig: string }, survey: Survey) {
  const { node } = wait.subject;
  if (node !== undefined && isMissing(survey, node))
    return `broker ${node}, which coordinates ${wait.subjectText}, does not answer`;
  const partitions = survey.topics?.get(topic)?.partitions;
  const own = partitions && coordinatorPartition(wait.subject.coordinated?.id ?? '', partitions.length);
  const factor = Number(configOf(survey, factorConfig));
  // A controller also places replicas on fenced brokers.
  const brokers = survey.nodes?.size ?? 0;
  const isTooSmall = survey.topics !== undefined && partitions === undefined && brokers > 0 && factor > brokers;
  const why = isTooSmall
    ? `${topic} cannot be created, because ${factorConfig} is ${factor} and the cluster has ${counted(brokers, 'broker')}`
    : partitionsText(survey, true, own);
  return why && `${wait.subjectText} has no coordinator that can work: ${why}`;
}

function configOf({ answering }: Survey, name: string): string | undefined {
  return [...answering.values()].map((configs) => configs.get(name)).find((value) => value) ?? undefined;
}

function lostQuorumText(survey: Survey, local: ControllerCount | undefined): string | undefined {
  const { all, present } = local ?? countControllers(survey);
  const isTooFew = present !== undefined && present < majorityOf(all);
  // A controller that has just lost the others still believes for some seconds that it leads.
  if (!isTooFew && (survey.quorum !== undefined || survey.holdsDescribeQuorum !== true)) return undefined;
  // A single broker that is its own controller, or that is late with its configs too, is only slow.
  const [only, ...others] = survey.answering.values();
  const isAlone = others.length === 0 && survey.silent.size === 0 && (survey.nodes?.size ?? 1) === 1;
  if (!isTooFew && isAlone && only !== undefined && (only.size === 0 || isOnlyController(only))) return undefined;
  return `the cluster has no active controller: ${quorumText(all, present)}`;
}

/** Clients cannot reach controllers. But in a cluster whose nodes have both roles, the brokers stand for them. */
function countControllers(survey: Survey): { all: number; present?: number } {
  const { quorum, answering, nodes, holdsDescribeQuorum } = survey;
  const silent = silentIds(survey);
  if (quorum !== undefined) {
    const newestMs = Math.max(...quorum.voters.map((voter) => voter.lastCaughtUpTimestamp));
    const absent = quorum.voters.filter(
      ({ replicaId: id, lastCaughtUpTimestamp }) =>
        id !== quorum.leaderId &&
        survey.fenced?.has(id) !== true &&
        (silent.includes(id) || (nodes?.get(id)?.isFenced === true && newestMs - lastCaughtUpTimestamp > FOLLOWING_MS)),
    );
    return { all: quorum.voters.length, present: quorum.voters.length - absent.length };
  }
  const named = configOf(survey, 'controller.quorum.voters') ?? configOf(survey, 'controller.quorum.bootstrap.servers');
  const all = named?.split(',').length ?? 0;
  const present = [...answering.values()].filter((it) => it.get('process.roles')?.includes('controller')).length;
  const missing = [...(nodes?.keys() ?? [])].filter((id) => isMissing(survey, id)).length;
  const isCounted = holdsDescribeQuorum === true && present > 0 && present <= all && present + missing >= all;
  return isCounted ? { all, present } : { all };
}
