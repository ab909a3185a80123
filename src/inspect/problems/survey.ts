/** Probes a cluster on which a request is blocked. Any probe request may get no response. */

import { KafkaError } from '../../base/kafka-error.ts';
import { HTTP_SIGN } from '../../base/own-clients.ts';
import { within } from '../../base/waiting/deadline.ts';
import { describeLogDirs } from '../../client/admin/cluster/log-dirs.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../../client/admin/cluster/quorum.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { timeLimitMs } from '../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../client/index.ts';
import { type Allowed, allowedTo } from '../../client/refusals/allowed.ts';
import { resultOf, succeeded } from '../../client/results.ts';
import type { Node } from '../../network/connection.ts';
import { metadataRequest, metadataResponse } from '../../protocol/messages/03-metadata.ts';
import { readAllTopics, readTopics, type TopicFacts } from '../topics.ts';
import { type LogDirFacts, logDirFacts, type NodeFacts, ROLE_CONFIGS, readNodes } from './facts.ts';
import { askFenced, type FencedBrokers } from './fenced.ts';

/** The probe follows the user's timeouts within these bounds, since it delays an error that is already certain. */
const MIN_SURVEY_MS = 1800;
const MAX_SURVEY_MS = 10_000;
/** Longer than the probe, so that only its end aborts the requests. */
const OPTIONS = { timeoutMs: 2 * MAX_SURVEY_MS };
/** A node counts as unresponsive after this time, or after several round trips to a distant cluster. */
const MIN_SILENCE_MS = 800;
const SILENCE_FACTOR = 3;
const MAX_TOPICS_WITH_CONFIGS = 200;
const BROKER_CONFIGS = [
  ...ROLE_CONFIGS,
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
];

/** The responses that arrived in time. */
export interface Survey {
  /** The nodes that did not respond, each with its connection error, if any. */
  readonly silent: Map<Node, KafkaError | undefined>;
  /** The brokers that responded, each with the {@link BROKER_CONFIGS} that it reported. */
  readonly answering: Map<number, ReadonlyMap<string, string | null>>;
  readonly logDirs: LogDirFacts[];
  readonly minInsyncReplicas: Map<string, number>;
  clusterId?: string | null;
  nodes?: ReadonlyMap<number, NodeFacts>;
  /** These are in neither `unresponsive` nor `responsive`. */
  fenced?: FencedBrokers;
  topics?: ReadonlyMap<string, TopicFacts>;
  quorum?: QuorumInfo;
  /** True when a responsive broker left DescribeQuorum pending, as it does while it knows no leader. */
  holdsDescribeQuorum?: boolean;
  /** True when a broker is ottla's and serves HTTP, so that it can have fault rules. */
  mayHaveFaults?: boolean;
}

/**
 * Never rejects. It has connections of its own, so it also works with a client that is stuck or closed.
 * @param topics the topics to describe, or all of them
 */
export async function surveyCluster(client: KafkaClient, topics: readonly string[] | 'all'): Promise<Survey> {
  const surveyor = new Surveyor(client.another());
  const timeoutMs = Math.min(timeLimitMs(client, MIN_SURVEY_MS), MAX_SURVEY_MS);
  await within(client.environment.clock, timeoutMs, Promise.allSettled([surveyor.run(topics, timeoutMs / 2)]));
  return surveyor.end();
}

class Surveyor {
  readonly #client: KafkaClient;
  readonly #survey: Survey = { silent: new Map(), answering: new Map(), logDirs: [], minInsyncReplicas: new Map() };
  readonly #startMs: number;
  #silenceMs = MIN_SILENCE_MS;
  /** When each node was probed. */
  readonly #askedMs = new Map<Node, number>();
  /** When each pending DescribeQuorum request was sent, by broker. */
  readonly #quorumAskedMs = new Map<number, number>();
  readonly #greetings = new Map<string, Promise<boolean>>();

  constructor(client: KafkaClient) {
    this.#client = client;
    this.#startMs = this.#nowMs();
  }

  #nowMs(): number {
    return this.#client.environment.clock.monotonicMs();
  }

  async run(topics: readonly string[] | 'all', fencedTimeoutMs: number): Promise<void> {
    const client = this.#client;
    await Promise.any(client.knownNodes.map(async (node) => (await this.#greet(node)) || Promise.reject()));
    this.#silenceMs = Math.max(MIN_SILENCE_MS, SILENCE_FACTOR * (this.#nowMs() - this.#startMs));
    const brokers = [...client.metadata.brokers.values()];
    // From here on, only the brokers in the current metadata count.
    for (const node of this.#survey.silent.keys()) if (node.id < 0) this.#survey.silent.delete(node);
    const allowed = allowedTo(client, OPTIONS);
    await Promise.allSettled([
      ...brokers.map((broker) => this.#askBroker(broker, allowed)),
      allowed.then((rights) => this.#askForTopics(topics, rights)),
      this.#askForNodes(allowed, fencedTimeoutMs),
    ]);
  }

  end(): Survey {
    const isLate = (askedMs = 0): boolean => this.#nowMs() - askedMs >= this.#silenceMs;
    const { silent } = this.#survey;
    const survey = {
      ...this.#survey,
      silent: new Map([...silent].filter(([node, error]) => error !== undefined || isLate(this.#askedMs.get(node)))),
      clusterId: this.#client.metadata.clusterId,
      holdsDescribeQuorum: [...this.#quorumAskedMs.values()].some(isLate),
    };
    this.#client.close();
    return survey;
  }

  /** Sends one Metadata request per node; true when it responds. */
  #greet(node: Node): Promise<boolean> {
    const key = `${node.id} ${node.host}:${node.port}`;
    const greeting = this.#greetings.get(key) ?? this.#askForBrokers(node);
    this.#greetings.set(key, greeting);
    return greeting;
  }

  async #askForBrokers(node: Node): Promise<boolean> {
    const { silent, answering } = this.#survey;
    silent.set(node, undefined);
    this.#askedMs.set(node, this.#nowMs());
    const send = async () =>
      (await this.#client.network.connect(node)).send(metadataRequest, metadataResponse, { topics: [] }, OPTIONS);
    const response = await resultOf(send());
    if (response instanceof KafkaError) {
      if (silent.has(node)) silent.set(node, response);
      return false;
    }
    silent.delete(node);
    if (node.id >= 0) answering.set(node.id, new Map());
    this.#client.takeMetadata(response);
    return true;
  }

  async #askForNodes(allowed: Promise<Allowed>, timeoutMs: number): Promise<void> {
    const { nodes } = await readNodes(this.#client, OPTIONS);
    this.#survey.nodes = nodes;
    this.#survey.fenced = await askFenced(this.#client, nodes, (await allowed).onCluster('DESCRIBE'), timeoutMs);
  }

  async #askBroker(broker: Node, allowed: Promise<Allowed>): Promise<void> {
    if (!(await this.#greet(broker))) return;
    const { id } = broker;
    const rights = await allowed;
    const mayDescribe = rights.onCluster('DESCRIBE');
    await Promise.allSettled([
      mayDescribe && this.#askForQuorum(id),
      mayDescribe && this.#askForDisks(id),
      rights.onCluster('DESCRIBE_CONFIGS') && this.#askForConfigs(id),
    ]);
  }

  async #askForQuorum(node: number): Promise<void> {
    const [client, survey] = [this.#client.forController, this.#survey];
    client.metadata.updateNodes(null, -1, [...this.#client.metadata.brokers.values()]);
    this.#quorumAskedMs.set(node, this.#nowMs());
    const quorum = await resultOf(describeMetadataQuorum(client, { ...OPTIONS, node }));
    this.#quorumAskedMs.delete(node);
    if (!(quorum instanceof KafkaError) && quorum.leaderEpoch > (survey.quorum?.leaderEpoch ?? -1))
      survey.quorum = quorum;
  }

  async #askForDisks(node: number): Promise<void> {
    const described = await describeLogDirs(this.#client, [node], { ...OPTIONS, includeReplicas: false });
    for (const dir of succeeded(described).get(node) ?? []) this.#survey.logDirs.push(logDirFacts(node, dir));
  }

  async #askForConfigs(node: number): Promise<void> {
    const resource = { type: ConfigResourceType.BROKER, name: String(node) };
    const ask = (names: readonly string[]) => describeConfigs(this.#client, [resource], { ...OPTIONS, names });
    const [[described], [sign]] = await Promise.all([ask(BROKER_CONFIGS), ask([HTTP_SIGN])]);
    if (sign?.entries.some(({ name }) => name === HTTP_SIGN)) this.#survey.mayHaveFaults = true;
    this.#survey.answering.set(node, new Map(described?.entries.map(({ name, value }) => [name, value])));
  }

  async #askForTopics(wanted: readonly string[] | 'all', allowed: Allowed): Promise<void> {
    const client = this.#client;
    const names = wanted === 'all' ? [] : wanted.filter((name) => allowed.onTopic('DESCRIBE', name));
    if (wanted !== 'all' && names.length === 0) return;
    const topics = await (wanted === 'all' ? readAllTopics(client, OPTIONS) : readTopics(client, names, OPTIONS));
    this.#survey.topics = topics;
    const resources = [...topics.values()]
      .filter(
        ({ partitions }) => wanted !== 'all' || partitions.some(({ isr, replicas }) => isr.length < replicas.length),
      )
      .filter(({ name }) => allowed.onTopic('DESCRIBE_CONFIGS', name))
      .slice(0, MAX_TOPICS_WITH_CONFIGS)
      .map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
    const described = await describeConfigs(client, resources, { ...OPTIONS, names: ['min.insync.replicas'] });
    for (const { resource, entries } of described)
      for (const { value } of entries) this.#survey.minInsyncReplicas.set(resource.name, Number(value));
  }
}
