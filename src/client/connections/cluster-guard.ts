/**
 * Pins clients to one cluster id. An address is not enough: ports are reused, and brokers may advertise another
 * cluster's address.
 * The id is verified by ApiVersions where KIP-1242 applies, and otherwise by the first Metadata response. Only writes
 * wait for it, so a read costs no extra round trip. A broker of another cluster counts as down, because it may only
 * have reused a dead node's port. SASL and HTTP send credentials before any verification, so for a local instance the
 * port's owner is first looked up in the instance registry.
 */

import type { KafkaError } from '../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import type { Connection, Node, PeerCheck } from '../../common/network/connection.ts';
import { PeerError } from '../../common/network/errors.ts';
import { hostPortText } from '../../common/network/tunnels.ts';
import { metadataRequest, metadataResponse } from '../../common/protocol/messages/03-metadata.ts';
import { describeClusterRequest, describeClusterResponse } from '../../common/protocol/messages/60-describe-cluster.ts';
import type { ClientConfig } from '../client-config.ts';
import type { NodeAddress } from '../environment.ts';
import { describeMutation } from '../read-only.ts';
import { ApiVersionsCache } from './api-versions-cache.ts';
import type { ReachabilityTracker } from './reachability-tracker.ts';

/** Kafka's config for KIP-1242. With `false` a client uses whichever cluster responds. */
export const CLUSTER_CHECK_SETTING = 'metadata.cluster.check.enable';
export const CONTROLLER_ENDPOINT = 2;
const FIRST_METADATA_VERSION_WITH_CLUSTER_ID = 2;

/** What a node reports about its cluster. */
export interface ClusterIdentity {
  /** Some services have none. */
  readonly clusterId: string | undefined;
  /** The advertised addresses. */
  readonly brokers: readonly NodeAddress[];
}

export interface GuardOptions {
  readonly reachability?: ReachabilityTracker;
  /** Without it, the first response pins the cluster id. */
  readonly clusterId?: string | undefined;
  /** Returns the name by which the user knows a cluster, such as `the local broker shop`. */
  readonly nameOf?: (clusterId: string) => string | undefined;
  /** Called when the first response has pinned the cluster id. */
  readonly onIdentified?: (clusterId: string) => void;
  /**
   * Receives a warning for each rejected address, and for each timeout caused by a quota. The operation may still
   * succeed.
   */
  readonly warn?: (message: string) => void;
  /**
   * Returns the process that listens on an address instead of the cluster's own node; `clusterId` is undefined for an
   * unknown process.
   */
  readonly otherProcessAt?: ((address: NodeAddress) => { readonly clusterId?: string } | undefined) | undefined;
}

/** Holds the pinned cluster id of all clients that share this object. */
export class ClusterGuard {
  clusterId: string | undefined;
  /** The error for the last rejected address; cleared when the expected cluster responds there again. */
  lastRejection: PeerError | undefined;
  /** When set, no connection is used until this has resolved for its cluster. */
  approve: ((identity: ClusterIdentity) => Promise<void>) | undefined;
  /** When set, the cluster at the bootstrap address replaces the former one, and this is called with its description. */
  onReplaced: ((cluster: string) => void) | undefined;
  /** Set for the clients of a CLI command. */
  readonly reachability: ReachabilityTracker | undefined;
  /** The brokers whose addresses have last led to another broker, by id. */
  readonly misrouted = new Map<number, Node>();
  readonly versions = new ApiVersionsCache();
  readonly #options: GuardOptions;
  /** The addresses at which the cluster has responded. They were advertised correctly. */
  readonly #verifiedAddresses = new Set<string>();

  constructor(options: GuardOptions = {}) {
    this.#options = options;
    this.reachability = options.reachability;
    this.clusterId = options.clusterId;
  }

  warn(message: string): void {
    this.#options.warn?.(message);
  }

  /** Pins the cluster id at the first response. Returns the error for a later response from another cluster. */
  checkClusterId(address: NodeAddress, clusterId: string, isAdvertised: boolean): PeerError | undefined {
    if (this.clusterId === undefined) {
      this.clusterId = clusterId;
      this.#options.onIdentified?.(clusterId);
    } else if (clusterId !== this.clusterId && !isAdvertised && this.onReplaced !== undefined) {
      this.onReplaced(this.#describe(clusterId));
      this.clusterId = clusterId;
      this.lastRejection = undefined;
    }
    return clusterId === this.clusterId
      ? this.#accept(address)
      : this.#clusterMismatchError(address, clusterId, isAdvertised);
  }

  /**
   * Returns the error for an address that must get no credentials. They are sent before a broker reports its cluster
   * id.
   */
  checkPortOwner(address: NodeAddress): PeerError | undefined {
    const otherProcess = this.#options.otherProcessAt?.(address);
    if (otherProcess === undefined) return this.#accept(address);
    if (otherProcess.clusterId !== undefined) return this.#clusterMismatchError(address, otherProcess.clusterId, false);
    // The node itself may be starting there, so this is not reported, and never final.
    const problem = `is not a running node of ${this.#describe(this.clusterId ?? '')}, so nothing was sent to it`;
    this.lastRejection = new PeerError(address, problem, 'gone');
    return this.lastRejection;
  }

  #accept({ host, port }: NodeAddress): undefined {
    this.#verifiedAddresses.add(`${host}:${port}`);
    if (this.lastRejection?.address === `${host}:${port}`) this.lastRejection = undefined;
  }

  #clusterMismatchError(address: NodeAddress, actualId: string, isAdvertised: boolean): PeerError {
    const cause =
      isAdvertised && !this.#verifiedAddresses.has(`${address.host}:${address.port}`)
        ? `the cluster's advertised.listeners are wrong for this machine, or another broker has reused the port; for a tunnel, add --connect-to ${hostPortText(address)}=localhost:PORT`
        : 'another broker has reused the port, or the data was deleted';
    const problem = `belongs to ${this.#describe(actualId)}, but this command works on ${this.#describe(this.clusterId ?? '')}: ${cause}`;
    this.lastRejection = new PeerError(address, problem, 'wrong answer', { reason: 'other-cluster' });
    this.warn(this.lastRejection.message);
    return this.lastRejection;
  }

  #describe(clusterId: string): string {
    const name = this.#options.nameOf?.(clusterId);
    return `cluster ${clusterId}${name === undefined ? '' : ` (${name})`}`;
  }
}

/** False for brokers before 0.10.1 and controllers before 3.7. */
export function reportsClusterId({ versions }: Connection, { usesControllers }: ClientConfig): boolean {
  const { apiKey } = usesControllers ? describeClusterRequest : metadataRequest;
  const maxVersion = versions.apiVersions.get(apiKey)?.maxVersion ?? -1;
  return maxVersion >= (usesControllers ? 1 : FIRST_METADATA_VERSION_WITH_CLUSTER_ID);
}

/** A read-only request. Resolves to undefined for a controller that does not report its cluster id. */
export async function fetchClusterIdentity(
  connection: Connection,
  config: ClientConfig,
): Promise<ClusterIdentity | undefined> {
  if (config.usesControllers && !reportsClusterId(connection, config)) return undefined;
  const options = { timeoutMs: config.requestTimeoutMs };
  const { clusterId, brokers } = await (config.usesControllers
    ? connection.send(describeClusterRequest, describeClusterResponse, { endpointType: CONTROLLER_ENDPOINT }, options)
    : connection.send(metadataRequest, metadataResponse, { topics: [] }, options));
  return { clusterId: clusterId || undefined, brokers };
}

/** The ids and names of all topics, by which a cluster without an id is recognized. */
export async function fetchTopicIdsAndNames(connection: Connection, { requestTimeoutMs: timeoutMs }: ClientConfig) {
  const { topics } = await connection.send(metadataRequest, metadataResponse, { topics: null }, { timeoutMs });
  return {
    ids: topics.map(({ topicId }) => topicId).filter((id) => id !== ZERO_UUID),
    names: topics.map(({ name }) => name),
  };
}

/**
 * Ensures that the first response on a connection carries the cluster id. Only a write waits for that response. A read
 * is pipelined behind the check, and fails with the connection.
 * @param verify returns the error for another cluster
 */
export function clusterCheck(
  connection: Connection,
  config: ClientConfig,
  guard: ClusterGuard,
  verify: (clusterId: string) => KafkaError | undefined,
): PeerCheck {
  let isRequested = false;
  return {
    mustWait(apiName, version, body) {
      // With a single bootstrap address and no pinned id, any cluster is the right one.
      const isUnpinned = guard.clusterId === undefined && config.bootstrapServers.length === 1;
      const mustWait =
        !isUnpinned && (apiName === 'FindCoordinator' || describeMutation(apiName, version, body) !== undefined);
      if (isRequested) return mustWait;
      isRequested = true;
      // A failure closes the connection, and so reaches the caller's own request.
      if (mustWait || !['Metadata', 'DescribeCluster'].includes(apiName))
        fetchClusterIdentity(connection, config).catch(() => {});
      return mustWait;
    },
    verify: (response) =>
      'clusterId' in response && typeof response.clusterId === 'string' && response.clusterId !== ''
        ? verify(response.clusterId)
        : undefined,
  };
}
