/** Cluster problems that block clients, and their messages. Shared by the doctor and `cause.ts`. */

import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import type { LogDirDescription } from '../../../client/admin/cluster/log-dirs.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { plural } from '../../../common/base/text/counts.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import { formatList } from '../format.ts';

/** With less space, a broker may reject writes soon. */
const LOW_SPACE_BYTES = 1_000_000_000;
const LOW_SPACE_RATIO = 0.05;
/** With less space, brokers cannot even write the next segment's index. */
const NO_SPACE_BYTES = 20_000_000;
/** ottla keeps a disk reserve, and rejects writes before the last bytes are used. */
const RESERVED_BYTES = 5_300_000;

export interface NodeInfo {
  readonly id: number;
  readonly address: string;
  /** Registered, but considered dead. */
  readonly isFenced: boolean;
}

export interface LogDirInfo {
  readonly node: number;
  readonly path: string;
  readonly isOffline: boolean;
  /** -1 when the broker does not report it. */
  readonly totalBytes: number;
  readonly usableBytes: number;
}

/** The brokers, including the fenced ones, and the user's authorized operations on the cluster. */
export async function readNodes(client: KafkaClient, { timeoutMs }: { readonly timeoutMs: number }) {
  const options = { timeoutMs, includeAuthorizedOperations: true };
  const retryWith = (fallback: typeof options) => (error: unknown) => {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION')
      return describeCluster(client, fallback);
    throw error;
  };
  // Kafka before 4.0 does not list fenced brokers, and before 2.3 no operations.
  const cluster = await describeCluster(client, { ...options, includeFencedBrokers: true })
    .catch(retryWith(options))
    .catch(retryWith({ timeoutMs, includeAuthorizedOperations: false }));
  const nodes = cluster.nodes.map(({ id, host, port, isFenced }) => ({ id, address: `${host}:${port}`, isFenced }));
  return {
    nodes: new Map<number, NodeInfo>(nodes.map((it) => [it.id, it])),
    operations: cluster.authorizedOperations,
  };
}

export function toLogDirInfo(node: number, { logDir, error, totalBytes, usableBytes }: LogDirDescription): LogDirInfo {
  return { node, path: logDir, isOffline: error?.errorName === 'KAFKA_STORAGE_ERROR', totalBytes, usableBytes };
}

/** Undefined for a healthy disk with enough free space. */
export function diskState({ isOffline, totalBytes, usableBytes }: LogDirInfo) {
  if (isOffline) return 'failed';
  const lowBytes = Math.max(
    Math.min(LOW_SPACE_BYTES, totalBytes * LOW_SPACE_RATIO),
    Math.min(RESERVED_BYTES, totalBytes / 6),
  );
  if (totalBytes <= 0 || usableBytes > lowBytes) return undefined;
  return usableBytes < NO_SPACE_BYTES ? 'full' : 'almost full';
}

/** The reason why a broker with these disks cannot store records; undefined when it can. */
export function diskProblem(dirs: readonly LogDirInfo[]): 'full' | 'failed' | undefined {
  const states = dirs.map(diskState);
  return (['failed', 'full'] as const).find((state) => states.includes(state));
}

export function diskProblemText(node: number, state: 'full' | 'failed'): string {
  return `the disk of broker ${node} ${state === 'full' ? 'is full' : 'has failed'}`;
}

export function freeSpaceText({ totalBytes, usableBytes }: LogDirInfo): string {
  return `${sizeText(usableBytes)} of ${sizeText(totalBytes)} are free`;
}

/** `broker 1`, or `brokers 1 and 2`. */
export function brokersText(ids: readonly number[]): string {
  return `${plural(ids.length, 'broker')} ${formatList(ids)}`;
}

/** The configs of a broker that say whether it is a controller, and which controllers there are. */
export const ROLE_CONFIGS = ['process.roles', 'controller.quorum.voters', 'controller.quorum.bootstrap.servers'];

/** True for a broker that is its own and only controller. It needs no other node to lead. */
export function isOnlyController(configs: ReadonlyMap<string, string | null>): boolean {
  const [roles, ...lists] = ROLE_CONFIGS.map((name) => configs.get(name) ?? '');
  return roles?.includes('controller') === true && lists.every((list) => !list.includes(','));
}

export function majorityOf(controllers: number): number {
  return Math.floor(controllers / 2) + 1;
}

/**
 * Explains why there is no active controller.
 * @param controllerCount the number of controllers; 0 when unknown
 * @param reachableCount the number of reachable ones, when known
 */
export function quorumText(controllerCount: number, reachableCount: number | undefined): string {
  const needed = majorityOf(controllerCount);
  if (controllerCount === 1)
    return reachableCount === 0 ? 'its only controller does not answer' : 'its only controller must run';
  if (reachableCount === 0) return `none of its ${controllerCount} controllers answers, and ${needed} are needed`;
  if (reachableCount !== undefined && reachableCount < needed)
    return `only ${reachableCount} of ${controllerCount} controllers ${plural(reachableCount, 'answers', 'answer')}, and ${needed} are needed`;
  const majorityText =
    controllerCount === 0 ? 'more than half of its controllers' : `${needed} of its ${controllerCount} controllers`;
  return `${majorityText} must run and reach each other`;
}
