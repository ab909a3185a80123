/** Probes a cluster on which a request is blocked. Any probe request may get no response. */

import { describeLogDirs } from '../../../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../../../client/admin/cluster/quorum.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { effectiveTimeoutMs } from '../../../client/admin/snapshot.ts';
import {
  type AuthorizedOperations,
  getAuthorizedOperations,
} from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { resultOf, successfulResults } from '../../../client/results.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { SERVES_HTTP_CONFIG } from '../../../common/base/client-ids.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Node } from '../../../common/network/connection.ts';
import { metadataRequest, metadataResponse } from '../../../common/protocol/messages/03-metadata.ts';
import { readAllTopics, readTopics, type TopicInfo } from '../topics.ts';
import { type LogDirInfo, type NodeInfo, ROLE_CONFIGS, readNodes, toLogDirInfo } from './cluster-health.ts';
import { type FencedBrokers, probeFencedBrokers } from './fenced.ts';

/** The probe follows the user's timeouts within these bounds, since it delays an error that is already certain. */
const MIN_PROBE_MS = 1800;
const MAX_PROBE_MS = 10_000;
/** Longer than the probe, so that only its end aborts the requests. */
const OPTIONS = { timeoutMs: 2 * MAX_PROBE_MS };
/** A node counts as unresponsive after this time, or after several round trips to a distant cluster. */
const MIN_UNRESPONSIVE_MS = 800;
const ROUND_TRIP_FACTOR = 3;
const MAX_TOPICS_WITH_CONFIGS = 200;
const BROKER_CONFIGS = [
  ...ROLE_CONFIGS,
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
];

/** The responses that arrived in time. */
export interface ClusterProbe {
  /** The nodes that did not respond, each with its connection error, if any. */
  readonly unresponsive: Map<Node, KafkaError | undefined>;
  /** The brokers that responded, each with the {@link BROKER_CONFIGS} that it reported. */
  readonly responsive: Map<number, ReadonlyMap<string, string | null>>;
  readonly logDirs: LogDirInfo[];
  readonly minInsyncReplicas: Map<string, number>;
  clusterId?: string | null;
  nodes?: ReadonlyMap<number, NodeInfo>;
  /** These are in neither `unresponsive` nor `responsive`. */
  fenced?: FencedBrokers;
  topics?: ReadonlyMap<string, TopicInfo>;
  quorum?: QuorumInfo;
  /** True when a responsive broker left DescribeQuorum pending, as it does while it knows no leader. */
  isDescribeQuorumPending?: boolean;
  /** True when a broker is ottla's and serves HTTP, so that it can have fault rules. */
  mayHaveFaults?: boolean;
}

/**
 * Never rejects. It has connections of its own, so it also works with a client that is stuck or closed.
 * @param topics the topics to describe, or all of them
 */
export async function probeCluster(client: KafkaClient, topics: readonly string[] | 'all'): Promise<ClusterProbe> {
  const prober = new ClusterProber(client.createSibling());
  const timeoutMs = Math.min(effectiveTimeoutMs(client, MIN_PROBE_MS), MAX_PROBE_MS);
  await withTimeout(client.environment.clock, timeoutMs, Promise.allSettled([prober.run(topics, timeoutMs / 2)]));
  return prober.end();
}

class ClusterProber {
  readonly #client: KafkaClient;
  readonly #result: ClusterProbe = {
    unresponsive: new Map(),
    responsive: new Map(),
    logDirs: [],
    minInsyncReplicas: new Map(),
  };
  readonly #startMs: number;
  #unresponsiveAfterMs = MIN_UNRESPONSIVE_MS;
  /** When each node was probed. */
  readonly #sentMs = new Map<Node, number>();
  /** When each pending DescribeQuorum request was sent, by broker. */
  readonly #quorumSentMs = new Map<number, number>();
  readonly #pings = new Map<string, Promise<boolean>>();

  constructor(client: KafkaClient) {
    this.#client = client;
    this.#startMs = this.#nowMs();
  }

  #nowMs(): number {
    return this.#client.environment.clock.monotonicMs();
  }

  async run(topics: readonly string[] | 'all', fencedTimeoutMs: number): Promise<void> {
    const client = this.#client;
    await Promise.any(client.knownNodes.map(async (node) => (await this.#ping(node)) || Promise.reject()));
    this.#unresponsiveAfterMs = Math.max(MIN_UNRESPONSIVE_MS, ROUND_TRIP_FACTOR * (this.#nowMs() - this.#startMs));
    const brokers = [...client.metadata.brokers.values()];
    // From here on, only the brokers in the current metadata count.
    for (const node of this.#result.unresponsive.keys()) if (node.id < 0) this.#result.unresponsive.delete(node);
    const allowed = getAuthorizedOperations(client, OPTIONS);
    await Promise.allSettled([
      ...brokers.map((broker) => this.#probeBroker(broker, allowed)),
      allowed.then((permissions) => this.#describeTopics(topics, permissions)),
      this.#describeNodes(allowed, fencedTimeoutMs),
    ]);
  }

  end(): ClusterProbe {
    const isLate = (sentMs = 0): boolean => this.#nowMs() - sentMs >= this.#unresponsiveAfterMs;
    const { unresponsive } = this.#result;
    const result = {
      ...this.#result,
      unresponsive: new Map(
        [...unresponsive].filter(([node, error]) => error !== undefined || isLate(this.#sentMs.get(node))),
      ),
      clusterId: this.#client.metadata.clusterId,
      isDescribeQuorumPending: [...this.#quorumSentMs.values()].some(isLate),
    };
    this.#client.close();
    return result;
  }

  /** Sends one Metadata request per node; true when it responds. */
  #ping(node: Node): Promise<boolean> {
    const key = `${node.id} ${node.host}:${node.port}`;
    const ping = this.#pings.get(key) ?? this.#requestMetadata(node);
    this.#pings.set(key, ping);
    return ping;
  }

  async #requestMetadata(node: Node): Promise<boolean> {
    const { unresponsive, responsive } = this.#result;
    unresponsive.set(node, undefined);
    this.#sentMs.set(node, this.#nowMs());
    const send = async () =>
      (await this.#client.network.connect(node)).send(metadataRequest, metadataResponse, { topics: [] }, OPTIONS);
    const response = await resultOf(send());
    if (response instanceof KafkaError) {
      if (unresponsive.has(node)) unresponsive.set(node, response);
      return false;
    }
    unresponsive.delete(node);
    if (node.id >= 0) responsive.set(node.id, new Map());
    this.#client.updateMetadata(response);
    return true;
  }

  async #describeNodes(allowed: Promise<AuthorizedOperations>, timeoutMs: number): Promise<void> {
    const { nodes } = await readNodes(this.#client, OPTIONS);
    this.#result.nodes = nodes;
    this.#result.fenced = await probeFencedBrokers(
      this.#client,
      nodes,
      (await allowed).onCluster('DESCRIBE'),
      timeoutMs,
    );
  }

  async #probeBroker(broker: Node, allowed: Promise<AuthorizedOperations>): Promise<void> {
    if (!(await this.#ping(broker))) return;
    const { id } = broker;
    const permissions = await allowed;
    const mayDescribe = permissions.onCluster('DESCRIBE');
    await Promise.allSettled([
      mayDescribe && this.#describeQuorum(id),
      mayDescribe && this.#describeLogDirs(id),
      permissions.onCluster('DESCRIBE_CONFIGS') && this.#describeConfigs(id),
    ]);
  }

  async #describeQuorum(node: number): Promise<void> {
    const [client, result] = [this.#client.forController, this.#result];
    client.metadata.updateNodes(null, -1, [...this.#client.metadata.brokers.values()]);
    this.#quorumSentMs.set(node, this.#nowMs());
    const quorum = await resultOf(describeMetadataQuorum(client, { ...OPTIONS, node }));
    this.#quorumSentMs.delete(node);
    if (!(quorum instanceof KafkaError) && quorum.leaderEpoch > (result.quorum?.leaderEpoch ?? -1))
      result.quorum = quorum;
  }

  async #describeLogDirs(node: number): Promise<void> {
    const described = await describeLogDirs(this.#client, [node], { ...OPTIONS, includeReplicas: false });
    for (const dir of successfulResults(described).get(node) ?? []) this.#result.logDirs.push(toLogDirInfo(node, dir));
  }

  async #describeConfigs(node: number): Promise<void> {
    const resource = { type: ConfigResourceType.BROKER, name: String(node) };
    const describe = (names: readonly string[]) => describeConfigs(this.#client, [resource], { ...OPTIONS, names });
    const [[described], [httpMarker]] = await Promise.all([describe(BROKER_CONFIGS), describe([SERVES_HTTP_CONFIG])]);
    if (httpMarker?.entries.some(({ name }) => name === SERVES_HTTP_CONFIG)) this.#result.mayHaveFaults = true;
    this.#result.responsive.set(node, new Map(described?.entries.map(({ name, value }) => [name, value])));
  }

  async #describeTopics(requested: readonly string[] | 'all', allowed: AuthorizedOperations): Promise<void> {
    const client = this.#client;
    const names = requested === 'all' ? [] : requested.filter((name) => allowed.onTopic('DESCRIBE', name));
    if (requested !== 'all' && names.length === 0) return;
    const topics = await (requested === 'all' ? readAllTopics(client, OPTIONS) : readTopics(client, names, OPTIONS));
    this.#result.topics = topics;
    const resources = [...topics.values()]
      .filter(
        ({ partitions }) => requested !== 'all' || partitions.some(({ isr, replicas }) => isr.length < replicas.length),
      )
      .filter(({ name }) => allowed.onTopic('DESCRIBE_CONFIGS', name))
      .slice(0, MAX_TOPICS_WITH_CONFIGS)
      .map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
    const described = await describeConfigs(client, resources, { ...OPTIONS, names: ['min.insync.replicas'] });
    for (const { resource, entries } of described)
      for (const { value } of entries) this.#result.minInsyncReplicas.set(resource.name, Number(value));
  }
}
