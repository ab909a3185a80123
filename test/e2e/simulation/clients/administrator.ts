import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from '../../../../src/common/protocol/messages/20-delete-topics.ts';
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from '../../../../src/common/protocol/messages/21-delete-records.ts';
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from '../../../../src/common/protocol/messages/34-alter-replica-log-dirs.ts';
import {
  electLeadersRequest,
  electLeadersResponse,
} from '../../../../src/common/protocol/messages/43-elect-leaders.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from '../../../../src/common/protocol/messages/45-alter-partition-reassignments.ts';
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from '../../../../src/common/protocol/messages/57-update-features.ts';
import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from '../../../../src/common/protocol/messages/64-unregister-broker.ts';
import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from '../../../../src/common/protocol/messages/80-add-raft-voter.ts';
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from '../../../../src/common/protocol/messages/81-remove-raft-voter.ts';
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../../src/server/metadata/metadata-image.ts';
import { newestPartitions } from '../faults.ts';
import { someOf } from '../plan.ts';
import { CONTROLLER_PORT, type SimulatedCluster, type SimulatedNode } from '../simulated-cluster.ts';
import type { ActorContext } from './actors.ts';
import { SimulatedClient } from './simulated-client.ts';
import type { Workload } from './workload.ts';

const TIMEOUT_MS = 3000;
const ANSWER_TIMEOUT_MS = 2 * TIMEOUT_MS;
const MAX_TOPICS = 6;
/** The names of the topics that come and go. A name is used again after its topic was deleted. */
const TOPIC_NAMES: readonly string[] = ['topic-0', 'topic-1'];
/** The topic with this name has the shortest possible retention. */
const SHORT_LIVED = 'topic-1';
const SHORT_LIVED_CONFIGS: readonly (readonly Config[])[] = [
  [
    { name: 'retention.ms', value: '300' },
    { name: 'segment.ms', value: '300' },
  ],
  [{ name: 'retention.bytes', value: '300' }],
  [
    { name: 'retention.bytes', value: '700' },
    { name: 'cleanup.policy', value: 'compact,delete' },
  ],
];
const DEFAULT_CONFIGS: readonly Config[] = [
  { name: 'retention.bytes', value: '-1' },
  { name: 'max.message.bytes', value: '500' },
];
const MIN_VOTERS = 2;
/** A few times the rate of the plain producers. The traffic of in-sync replicas counts, too, so transactions can use all of it. */
const THROTTLE_BYTES_PER_SECOND = '10000';
/** The errors for a request to delete records that are not committed, or that are in a topic that is only compacted. */
const REJECTIONS: ReadonlySet<string> = new Set(['OFFSET_OUT_OF_RANGE', 'POLICY_VIOLATION']);

interface Config {
  readonly name: string;
  readonly value: string;
}

interface Topic {
  readonly name: string;
  readonly topicId: string;
  isDoomed: boolean;
  isGone: boolean;
}

export interface AdministratorOptions extends ActorContext {
  readonly workload: Workload;
  /** The topic that is never deleted. */
  readonly topic: string;
  readonly partitionCount: number;
  /** The topics of the coordinators that the clients use. */
  readonly internalTopics: readonly string[];
  /** The values of the topic's `cleanup.policy`: the first one at the start, later any of them. */
  readonly policies: readonly string[];
}

/**
 * Does what administrators do, while the cluster is under faults: creates, deletes and moves topics, deletes records,
 * changes voters.
 */
export class Administrator {
  readonly #options: AdministratorOptions;
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #topics: Topic[] = [];
  #topicCount = 0;
  #isRemoving = false;
  createdTopicCount = 0;
  deletedTopicCount = 0;
  reassignmentCount = 0;
  deletedRecordCount = 0;
  voterChangeCount = 0;
  changedConfigCount = 0;
  changedPolicyCount = 0;
  movedLogCount = 0;
  /** The actions of this seed. */
  readonly #actions: readonly (() => unknown)[];

  constructor(options: AdministratorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#client = new SimulatedClient(options.cluster, 'admin');
    this.#actions = someOf(options.cluster.random, [
      () => this.#deleteTopic() || this.#createTopic(),
      () => this.#createTopic() || this.#deleteTopic(),
      () => this.#reassign(),
      () => this.#reassign(),
      () => this.#deleteRecords(),
      () => this.#deleteUncommitted() || this.#deleteRecords(),
      () => this.#deleteUncommitted() || this.#changeConfig(),
      () => this.#changeConfig(),
      () => this.#changePolicy() || this.#deleteTopic(),
      () => this.#changePolicy() || this.#deleteRecords(),
      () => this.#addVoter() || this.#removeVoter(),
      () => this.#addVoter() || this.#removeVoter() || this.#electLeader(),
      () => this.#electLeader(),
      () => this.#throttle(),
      () => this.#upgradeQuorum() || this.#addVoter() || this.#removeVoter(),
      () => this.#moveLog() || this.#reassign(),
      () => this.#moveLog() || this.#addVoter() || this.#removeVoter(),
    ]);
  }

  act(): void {
    if (this.#isAnyNodeDown && this.#cluster.random.int(2) === 0 && this.#deleteTopic()) return;
    this.#pick(this.#actions)?.();
  }

  // A node that is down finds another topic of the same name when it comes back.
  get #isAnyNodeDown(): boolean {
    return this.#cluster.nodes.some(({ isRunning }) => !isRunning);
  }

  #pick<T>(from: readonly T[]): T | undefined {
    return from[this.#cluster.random.int(Math.max(1, from.length))];
  }

  // ---- topics ----

  /** Creates a topic. `created` is called with its id, if a response arrives. */
  create(name: string, numPartitions: number, created: (topicId: string) => void): void {
    const own = this.#configsOf(name);
    const configs = [...DEFAULT_CONFIGS.filter((each) => !own.some(({ name }) => name === each.name)), ...own];
    if (configs.some(({ value }) => value.includes('compact'))) this.#options.oracle.compact(name);
    const topics = [{ name, numPartitions, replicationFactor: -1, assignments: [], configs }];
    const body = { topics, timeoutMs: TIMEOUT_MS };
    const client = this.#client;
    client.send(client.anyNode(), createTopicsRequest, createTopicsResponse, body, ANSWER_TIMEOUT_MS, (response) => {
      const answer = response?.topics[0];
      if (answer?.errorCode === 0) created(answer.topicId);
      else this.#cluster.trace(`topic ${name}: ${answer?.errorMessage ?? 'no answer'}`);
    });
  }

  #configsOf(name: string): readonly Config[] {
    const { topic, policies } = this.#options;
    if (name === SHORT_LIVED) return this.#pick(SHORT_LIVED_CONFIGS) ?? [];
    const policy = name === topic ? policies[0] : this.#pick(['delete', 'compact']);
    return [{ name: 'cleanup.policy', value: policy ?? 'delete' }];
  }

  /** Creates a topic that may be deleted again. */
  createAnother(): void {
    this.#createTopic();
  }

  #createTopic(names = TOPIC_NAMES): boolean {
    const free = names.filter((name) => !this.#topics.some((topic) => topic.name === name && !topic.isGone));
    const name = this.#pick(free);
    if (name === undefined || this.#topicCount >= MAX_TOPICS) return false;
    const label = `${this.#topicCount++}`;
    this.#cluster.trace(`topic ${name} is to be created`);
    this.create(name, 1, (topicId) => {
      this.#topics.push({ name, topicId, isDoomed: false, isGone: false });
      this.createdTopicCount++;
      if (name === SHORT_LIVED) this.#options.oracle.expire(topicId, 0);
      this.#options.workload.addTopic(name, label, 1, 1);
    });
    return true;
  }

  #deleteTopic(): boolean {
    const topic = this.#pick(this.#topics.filter(({ isDoomed }) => !isDoomed));
    if (topic === undefined) return false;
    const { topicId, name } = topic;
    this.#cluster.trace(`topic ${name} (${topicId}) is to be deleted`);
    topic.isDoomed = true;
    this.#options.workload.abandonTopic(name);
    this.#options.oracle.doom(topicId, 1);
    const body = { topics: [{ topicId, name: null }], timeoutMs: TIMEOUT_MS };
    const client = this.#client;
    client.send(client.anyNode(), deleteTopicsRequest, deleteTopicsResponse, body, ANSWER_TIMEOUT_MS, (response) => {
      if (response?.responses[0]?.errorCode !== 0) return;
      topic.isGone = true;
      this.deletedTopicCount++;
      if (this.#isAnyNodeDown) this.#createTopic([name]);
    });
    return true;
  }

  // ---- partitions ----

  #reassign(): void {
    const { random } = this.#cluster;
    const { topic, partitionCount } = this.#options;
    const ids = this.#cluster.brokers.map(({ id }) => id);
    for (let i = ids.length - 1; i > 0; i--) {
      const j = random.int(i + 1);
      [ids[i], ids[j]] = [ids[j] ?? 0, ids[i] ?? 0];
    }
    // At least min.insync.replicas.
    const replicas = ids.slice(0, Math.min(ids.length, 2 + random.int(2)));
    const isInternal = random.int(4) === 0;
    const name = isInternal ? (this.#pick(this.#options.internalTopics) ?? topic) : topic;
    const partitionIndex = isInternal ? 0 : random.int(partitionCount);
    this.#cluster.trace(`${name}-${partitionIndex} is to have replicas ${replicas}`);
    const body = { timeoutMs: TIMEOUT_MS, topics: [{ name, partitions: [{ partitionIndex, replicas }] }] };
    const client = this.#client;
    client.send(
      client.anyNode(),
      alterPartitionReassignmentsRequest,
      alterPartitionReassignmentsResponse,
      body,
      ANSWER_TIMEOUT_MS,
      (response) => {
        const errorCode = response?.errorCode || response?.responses[0]?.partitions[0]?.errorCode;
        if (errorCode === 0) this.reassignmentCount++;
      },
    );
  }

  #moveLog(): boolean {
    const node = this.#pick(this.#cluster.brokers);
    const { logDirs = [] } = node?.server?.node ?? {};
    const log = this.#pick([...(node?.server?.internals.logManager.logs() ?? [])]);
    const path = this.#pick(logDirs);
    if (node === undefined || log === undefined || path === undefined || logDirs.length < 2) return false;
    this.#cluster.trace(`${log.topicPartition} is to move to ${path}`);
    const body = { dirs: [{ path, topics: [{ name: log.topic, partitions: [log.partition] }] }] };
    this.#client.send(
      node.id,
      alterReplicaLogDirsRequest,
      alterReplicaLogDirsResponse,
      body,
      ANSWER_TIMEOUT_MS,
      (response) => {
        if (response?.results[0]?.partitions[0]?.errorCode === 0) this.movedLogCount++;
      },
    );
    return true;
  }

  unregister({ id }: SimulatedNode): void {
    const client = this.#client;
    client.send(
      client.anyNode(),
      unregisterBrokerRequest,
      unregisterBrokerResponse,
      { brokerId: id },
      ANSWER_TIMEOUT_MS,
      () => {},
    );
  }

  #electLeader(): void {
    const { topic, partitionCount } = this.#options;
    const topicPartitions = [{ topic, partitions: [this.#cluster.random.int(partitionCount)] }];
    const body = { electionType: 0, topicPartitions, timeoutMs: TIMEOUT_MS };
    const client = this.#client;
    client.send(client.anyNode(), electLeadersRequest, electLeadersResponse, body, ANSWER_TIMEOUT_MS, () => {});
  }

  #deleteRecords(): void {
    const client = this.#client;
    client.refresh(() => {
      const { topic, partitionCount, oracle, workload } = this.#options;
      const { random } = this.#cluster;
      const partitionIndex = random.int(partitionCount);
      const topicId = client.topicId(topic);
      const leader = client.partition(topic, partitionIndex);
      if (topicId === undefined || leader === undefined) return;
      const limit = oracle.deletableTo(topicId, partitionIndex, workload.producersOf(topic, partitionIndex));
      const offset = random.int(2) === 0 ? limit : random.int(limit + 1);
      if (offset === 0) return;
      this.#cluster.trace(`${topic}-${partitionIndex} is to lose all records before ${offset}`);
      oracle.willDelete(topicId, partitionIndex, offset);
      const body = { topics: [{ name: topic, partitions: [{ partitionIndex, offset }] }], timeoutMs: TIMEOUT_MS };
      client.send(leader.leaderId, deleteRecordsRequest, deleteRecordsResponse, body, ANSWER_TIMEOUT_MS, (response) => {
        const answer = response?.topics[0]?.partitions[0];
        if (answer?.errorCode !== 0) return;
        this.deletedRecordCount++;
        if (answer.lowWatermark < offset) {
          throw new Error(
            `all records before ${offset} were to be deleted, but the low watermark is ${answer.lowWatermark}`,
          );
        }
      });
    });
  }

  // Asks the leader directly, not by a request: while a request travels, the records may be committed.
  #deleteUncommitted(): boolean {
    const leaders = this.#cluster.nodes.flatMap(({ server }) =>
      [...(server?.internals.replicaManager.partitions() ?? [])].filter(
        ({ isLeader, log, topic }) => isLeader && log.highWatermark < log.logEndOffset && !topic.startsWith('__'),
      ),
    );
    const partition = this.#pick(leaders);
    if (partition === undefined) return false;
    const { highWatermark, logEndOffset } = partition.log;
    const offset = highWatermark + 1 + this.#cluster.random.int(logEndOffset - highWatermark);
    try {
      partition.deleteRecords(offset);
    } catch (error) {
      if (error instanceof KafkaError && REJECTIONS.has(error.errorName)) return true;
      throw error;
    }
    throw new Error(`${partition} deleted records before ${offset}, but its high watermark is ${highWatermark}`);
  }

  #changeConfig(): void {
    const { random } = this.#cluster;
    // This change does not affect the other actors.
    const isSet = random.int(3) > 0;
    const change = {
      name: 'retention.ms',
      configOperation: isSet ? 0 : 1,
      value: isSet ? `${86_400_000 * (1 + random.int(9))}` : null,
    };
    this.#alterConfig(change, () => this.changedConfigCount++);
  }

  #throttle(): void {
    const side = this.#cluster.random.int(2) === 0 ? 'leader' : 'follower';
    const replicas = this.#pick(['*', '0:1,0:2,1:3']) ?? '*';
    this.#cluster.trace(`the ${side}s ${replicas} are to be throttled`);
    this.#alterConfig(
      { name: `${side}.replication.throttled.replicas`, configOperation: 0, value: replicas },
      () => {},
    );
    this.#alterConfig(
      { name: `${side}.replication.throttled.rate`, configOperation: 0, value: THROTTLE_BYTES_PER_SECOND },
      () => {},
      { resourceType: RESOURCE_BROKER, resourceName: '' },
    );
  }

  /** Removes the throttles, as an administrator does when a replica does not catch up. */
  removeThrottles(): void {
    for (const side of ['leader', 'follower']) {
      const change = { name: `${side}.replication.throttled.replicas`, configOperation: 1, value: null };
      this.#alterConfig(change, () => {});
    }
  }

  #changePolicy(): boolean {
    const { policies, topic, oracle } = this.#options;
    const value = this.#pick(policies) ?? 'delete';
    // A lost segment that its broker has not found yet would look like compaction.
    if (policies.length === 1 || oracle.hasDamage) return false;
    this.#cluster.trace(`${topic} is to have cleanup.policy=${value}`);
    if (value.includes('compact')) oracle.compact(topic);
    this.#alterConfig({ name: 'cleanup.policy', configOperation: 0, value }, () => this.changedPolicyCount++);
    return true;
  }

  #alterConfig(
    change: { readonly name: string; readonly configOperation: number; readonly value: string | null },
    done: () => void,
    resource: { resourceType: number; resourceName: string } = {
      resourceType: RESOURCE_TOPIC,
      resourceName: this.#options.topic,
    },
  ): void {
    const resources = [{ ...resource, configs: [change] }];
    const body = { resources, validateOnly: false };
    const client = this.#client;
    client.send(
      client.anyNode(),
      incrementalAlterConfigsRequest,
      incrementalAlterConfigsResponse,
      body,
      ANSWER_TIMEOUT_MS,
      (response) => {
        if (response?.responses[0]?.errorCode === 0) done();
      },
    );
  }

  // ---- voters ----

  get #voterIds(): number[] {
    const leader = this.#cluster.nodes.find(({ server }) => server?.internals.raft.isLeader);
    return leader?.server?.internals.raft.status.voters.map(({ id }) => id) ?? [];
  }

  /** Turns a static quorum into a dynamic one (KIP-853). */
  #upgradeQuorum(): boolean {
    if (!this.#cluster.nodes.some(({ server }) => server?.internals.raft.status.kraftVersion === 0)) return false;
    const body = { timeoutMs: TIMEOUT_MS, featureUpdates: [{ feature: 'kraft.version', maxVersionLevel: 1 }] };
    const client = this.#client;
    client.send(client.anyNode(), updateFeaturesRequest, updateFeaturesResponse, body, ANSWER_TIMEOUT_MS, (response) =>
      this.#voterChanged('kraft.version raised', response?.errorCode),
    );
    return true;
  }

  #addVoter(): boolean {
    const voterIds = this.#voterIds;
    const node = this.#pick(this.#cluster.controllers.filter(({ id, isReady }) => isReady && !voterIds.includes(id)));
    if (voterIds.length === 0 || node === undefined) return false;
    this.#cluster.trace(`${node.host} is to be added to the voters`);
    const body = {
      clusterId: this.#cluster.clusterId,
      timeoutMs: TIMEOUT_MS,
      voterId: node.id,
      voterDirectoryId: node.directoryId,
      listeners: [{ name: 'CONTROLLER', host: node.host, port: CONTROLLER_PORT }],
    };
    const client = this.#client;
    client.send(client.anyNode(), addRaftVoterRequest, addRaftVoterResponse, body, ANSWER_TIMEOUT_MS, (response) =>
      this.#voterChanged(`${node.host} added`, response?.errorCode),
    );
    return true;
  }

  // Kafka's quorum may stop when one of two voters is removed: the removed voter has the longer log, but may not become a
  // candidate. A removal without a response may still be done later, so only one removal is ever sent.
  #removeVoter(): boolean {
    if (this.#isRemoving) return false;
    const voterIds = this.#voterIds;
    const voter = this.#pick(this.#cluster.nodes.filter(({ id }) => voterIds.includes(id)));
    if (voterIds.length <= MIN_VOTERS || voter === undefined) return false;
    this.#cluster.trace(`${voter.host} is to be removed from the voters`);
    this.#isRemoving = true;
    const { clusterId } = this.#cluster;
    const body = { clusterId, voterId: voter.id, voterDirectoryId: voter.directoryId };
    const client = this.#client;
    client.send(
      client.anyNode(),
      removeRaftVoterRequest,
      removeRaftVoterResponse,
      body,
      ANSWER_TIMEOUT_MS,
      (response) => this.#voterChanged(`${voter.host} removed`, response?.errorCode),
    );
    return true;
  }

  #voterChanged(what: string, errorCode: number | undefined): void {
    this.#cluster.trace(`${what}: ${errorCode === undefined ? 'no answer' : errorNameOf(errorCode)}`);
    if (errorCode === 0) this.voterChangeCount++;
  }

  // ---- the end ----

  /** The first thing that has not settled yet, in words; undefined when all has settled. */
  get unsettled(): string | undefined {
    const voters = new Set<string>();
    const offsets = this.#cluster.nodes.map(({ server }) => server?.internals.loader.lastAppliedOffset ?? -1);
    if (new Set(offsets).size > 1) return `the nodes know the metadata up to different offsets: ${offsets}`;
    for (const { server, host } of this.#cluster.nodes) {
      if (server === undefined) return `${host} is down`;
      voters.add(server.internals.raft.status.voters.map(({ id }) => id).join());
    }
    if (voters.size > 1) return `the nodes know different voters: ${[...voters].join(' ; ')}`;
    const assigned = newestPartitions(this.#cluster);
    const moving = assigned.find(
      ({ addingReplicas, removingReplicas }) => addingReplicas.length + removingReplicas.length > 0,
    );
    return moving === undefined ? undefined : 'a reassignment is not complete';
  }

  /** Checks that the topics and replicas of every node are as promised. Throws an Error when they are not. */
  checkSettled(): void {
    for (const { host, id, server } of this.#cluster.nodes) {
      if (server === undefined) throw new Error(`${host} is down`);
      const { loader, replicaManager, logManager } = server.internals;
      for (const { name, topicId, isDoomed, isGone } of this.#topics) {
        const isKnown = loader.image.topicById(topicId) !== undefined;
        if (!isDoomed && !isKnown) throw new Error(`the topic ${name} was created, but ${host} does not know it`);
        if (isGone && isKnown) throw new Error(`the topic ${name} was deleted, but ${host} still knows it`);
      }
      // `ottla doctor` must not report a problem in a cluster that has recovered.
      const reported = server.view.storageCorruption().find(({ failsFetches }) => failsFetches);
      if (reported !== undefined)
        throw new Error(`${host} still reports ${JSON.stringify({ ...reported, log: undefined })}`);
      for (const { topic, topicId, partition } of [...replicaManager.partitions(), ...logManager.logs()]) {
        const registration = loader.image.topicById(topicId ?? '')?.partitions[partition];
        if (registration?.replicas.includes(id) !== true)
          throw new Error(`${host} has ${topic}-${partition}, but is not one of its replicas`);
      }
    }
  }
}
