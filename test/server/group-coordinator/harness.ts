import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../src/common/protocol/messages/09-offset-fetch.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../src/common/protocol/messages/12-heartbeat.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../../src/common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../src/common/protocol/messages/14-sync-group.ts';
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from '../../../src/common/protocol/messages/15-describe-groups.ts';
import { listGroupsRequest, listGroupsResponse } from '../../../src/common/protocol/messages/16-list-groups.ts';
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from '../../../src/common/protocol/messages/28-txn-offset-commit.ts';
import { deleteGroupsRequest, deleteGroupsResponse } from '../../../src/common/protocol/messages/42-delete-groups.ts';
import { offsetDeleteRequest, offsetDeleteResponse } from '../../../src/common/protocol/messages/47-offset-delete.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from '../../../src/common/protocol/messages/69-consumer-group-describe.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from '../../../src/common/protocol/messages/77-share-group-describe.ts';
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from '../../../src/common/protocol/messages/89-streams-group-describe.ts';
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from '../../../src/common/protocol/messages/90-describe-share-group-offsets.ts';
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../../../src/common/protocol/messages/91-alter-share-group-offsets.ts';
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../../../src/common/protocol/messages/92-delete-share-group-offsets.ts';
import {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
} from '../../../src/common/protocol/messages/93-streams-group-topology-description-update.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { groupCoordinatorConfig } from '../../../src/server/broker/groups/coordinator-config.ts';
import { buildCoordinatorBatch } from '../../../src/server/coordinator-common/batch.ts';
import type { CoordinatorRecord, TransactionProducer } from '../../../src/server/coordinator-common/types.ts';
import type { ClientSign, RemovedMember } from '../../../src/server/group-coordinator/disconnected-members.ts';
import type { GroupCoordinatorConfig } from '../../../src/server/group-coordinator/group-config.ts';
import { GroupCoordinator } from '../../../src/server/group-coordinator/group-coordinator.ts';
import type { MemberConnection } from '../../../src/server/group-coordinator/group-history.ts';
import type { GroupMetadataView, GroupRequestContext } from '../../../src/server/group-coordinator/types.ts';
import { BrokerConfig } from '../../../src/server/metadata/configs/broker-config.ts';
import { ManualClock } from '../../support/clock.ts';
import { ShareStateHarness } from '../share/state/harness.ts';

/** A response that may not have arrived yet. */
export interface Pending<R> {
  /** Undefined until the response has arrived. */
  readonly response: R | undefined;
  /** Returns the response; throws when there is none yet. */
  now(): R;
}

export interface LoggedBatch {
  readonly partition: number;
  readonly baseOffset: number;
  readonly records: readonly CoordinatorRecord[];
  readonly transaction: TransactionProducer | undefined;
}

interface ClientOptions {
  readonly clientId?: string;
}

interface Uncommitted {
  readonly onCommitted: (error?: KafkaError) => void;
}

interface Topic {
  readonly id: string;
  readonly partitions: number;
  /** The racks of the replicas, which are the same for every partition. */
  readonly racks?: readonly string[];
}

/** Topics that count how often they change, as the broker's metadata does. */
class Topics extends Map<string, Topic> {
  changes = 0;

  override set(name: string, topic: Topic): this {
    this.changes++;
    return super.set(name, topic);
  }

  override delete(name: string): boolean {
    this.changes++;
    return super.delete(name);
  }
}

const TOPIC_IDS: ReadonlyMap<string, Topic> = new Map([
  ['orders', { id: `${'o'.repeat(21)}A`, partitions: 4 }],
  ['payments', { id: `${'p'.repeat(21)}A`, partitions: 2 }],
]);

/** Kafka's defaults, with the leniencies that the coordinator itself knows. */
export const defaultGroupCoordinatorConfig = groupCoordinatorConfig(
  new BrokerConfig(new Map(), new Map()),
  new Set(['large-commit', 'share-assignment', 'repeated-tasks']),
);
export const { consumer: defaultMembershipConfig, streamsTasks: defaultStreamsTaskConfig } =
  defaultGroupCoordinatorConfig;

export const FULL_ACCESS = { authorize: () => true, has: () => true };

/** A group coordinator with a manual clock and a log in memory. Requests can have any version. */
export class GroupHarness {
  readonly clock = new ManualClock();
  readonly log: LoggedBatch[] = [];
  readonly topics = new Topics();
  /** Configs by group id. */
  readonly groupConfigs = new Map<string, ReadonlyMap<string, string>>();
  readonly shareState = new ShareStateHarness();
  /** The high watermark of every partition. */
  endOffset = 0;
  readonly coordinator: GroupCoordinator;
  /** False: appended records stay uncommitted until {@link commit}. */
  commitsAtOnce = true;
  /** The error that the log throws instead of appending. */
  appendError: KafkaError | undefined;
  /** The connection of the next requests. */
  connection: MemberConnection | undefined;
  channel: GroupRequestContext['channel'];
  clientSign: ClientSign = 'none';
  readonly aliveMembers: RemovedMember[] = [];
  readonly removedMembers: RemovedMember[] = [];
  readonly #uncommitted: Uncommitted[] = [];
  readonly #nextOffsets = new Map<number, number>();

  constructor(config: Partial<GroupCoordinatorConfig> = {}, seed = 1) {
    const { clock, topics, groupConfigs } = this;
    const { messageMaxBytes } = { ...defaultGroupCoordinatorConfig, ...config };
    for (const [name, topic] of TOPIC_IDS) topics.set(name, topic);
    const metadata: GroupMetadataView = {
      topicId: (name) => topics.get(name)?.id,
      topicName: (id) => [...topics].find(([, topic]) => topic.id === id)?.[0],
      partitionCount: (name) => topics.get(name)?.partitions ?? 0,
      topicNames: () => topics.keys(),
      partitionRacks: (name) => topics.get(name)?.racks ?? [],
      groupConfigs: (groupId) => groupConfigs.get(groupId) ?? new Map(),
      get version() {
        return topics.changes;
      },
      get lastVersionWithNewTopics() {
        return topics.changes;
      },
      get topicChangeCount() {
        return topics.changes;
      },
    };
    this.coordinator = new GroupCoordinator({
      clock,
      random: seededRandom(seed),
      logger: silentLogger,
      config: { ...defaultGroupCoordinatorConfig, ...config },
      partitionCount: () => 3,
      metadata,
      persister: this.shareState.coordinator,
      endOffsets: (_topic, partitions, done) => done(new Map(partitions.map((index) => [index, this.endOffset]))),
      disconnectedMembers: {
        clientSignOf: () => this.clientSign,
        onAlive: (member) => this.aliveMembers.push(member),
        onRemoved: (member) => this.removedMembers.push(member),
      },
      append: (partition, records, onCommitted, transaction) => {
        if (this.appendError !== undefined) throw this.appendError;
        const sizeBytes = buildCoordinatorBatch(records, this.clock.nowMs(), transaction).length;
        if (sizeBytes > messageMaxBytes) throw new KafkaError('MESSAGE_TOO_LARGE');
        const baseOffset = this.#nextOffsets.get(partition) ?? 0;
        this.#nextOffsets.set(partition, baseOffset + records.length);
        this.log.push({ partition, baseOffset, records, transaction });
        if (this.commitsAtOnce) onCommitted();
        else this.#uncommitted.push({ onCommitted });
        return baseOffset;
      },
    });
  }

  /** Loads all partitions from `log`, which may be another harness's. */
  load(log: readonly LoggedBatch[] = this.log): this {
    for (let partition = 0; partition < 3; partition++) {
      const loader = this.coordinator.runtime.onElection(partition);
      for (const batch of log.filter((each) => each.partition === partition)) {
        const bytes = buildCoordinatorBatch(batch.records, this.clock.nowMs(), batch.transaction);
        bytes.writeBigInt64BE(BigInt(batch.baseOffset), 0);
        loader.replayBatches(bytes);
        this.#nextOffsets.set(partition, batch.baseOffset + batch.records.length);
      }
      loader.finish();
    }
    return this;
  }

  /** Commits appended batches, or fails them with `error`: all of them, or the first `count`. */
  commit(error?: KafkaError, count = this.#uncommitted.length): void {
    for (const { onCommitted } of this.#uncommitted.splice(0, count)) onCommitted(error);
  }

  join = this.#call(joinGroupRequest, joinGroupResponse, (c) => c.joinGroup.bind(c));
  sync = this.#call(syncGroupRequest, syncGroupResponse, (c) => c.syncGroup.bind(c));
  heartbeat = this.#call(heartbeatRequest, heartbeatResponse, (c) => c.heartbeat.bind(c));
  leave = this.#call(leaveGroupRequest, leaveGroupResponse, (c) => c.leaveGroup.bind(c));
  commitOffsets = this.#call(offsetCommitRequest, offsetCommitResponse, (c) => c.commitOffsets.bind(c));
  commitInTransaction = this.#call(
    txnOffsetCommitRequest,
    txnOffsetCommitResponse,
    (c) => (request, context, reply) =>
      c.commitInTransaction(request, context, (_partition, done) => done(request as never), reply),
  );
  fetchOffsets = this.#call(offsetFetchRequest, offsetFetchResponse, (c) => c.fetchOffsets.bind(c));
  deleteOffsets = this.#call(offsetDeleteRequest, offsetDeleteResponse, (c) => c.deleteOffsets.bind(c));
  describe = this.#call(
    describeGroupsRequest,
    describeGroupsResponse,
    (c) => (request, context, reply) => reply({ groups: c.describeGroups(request.groups, context.apiVersion) }),
  );
  list = this.#call(listGroupsRequest, listGroupsResponse, (c) => c.listGroups.bind(c));
  deleteGroups = this.#call(deleteGroupsRequest, deleteGroupsResponse, (c) => c.deleteGroups.bind(c));

  shareHeartbeat = this.#call(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, ({ share }) =>
    share.heartbeat.bind(share),
  );
  describeShare = this.#call(
    shareGroupDescribeRequest,
    shareGroupDescribeResponse,
    (c) => (request, _context, reply) => reply({ groups: c.share.describe(request.groupIds) }),
  );
  describeShareOffsets = this.#call(describeShareGroupOffsetsRequest, describeShareGroupOffsetsResponse, ({ share }) =>
    share.describeOffsets.bind(share),
  );
  alterShareOffsets = this.#call(alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse, ({ share }) =>
    share.alterOffsets.bind(share),
  );
  deleteShareOffsets = this.#call(deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse, ({ share }) =>
    share.deleteOffsets.bind(share),
  );
  consumerHeartbeat = this.#call(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, (c) =>
    c.consumerGroupHeartbeat.bind(c),
  );
  describeConsumer = this.#call(
    consumerGroupDescribeRequest,
    consumerGroupDescribeResponse,
    (c) => (request, _context, reply) => reply({ groups: c.consumerGroupDescribe(request.groupIds) }),
  );

  streamsHeartbeat = this.#call(streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse, (c) =>
    c.streams.heartbeat.bind(c.streams),
  );
  describeStreams = this.#call(
    streamsGroupDescribeRequest,
    streamsGroupDescribeResponse,
    (c) => (request, _context, reply) =>
      reply({ groups: c.streams.describe(request.groupIds, request.includeTopologyDescription) }),
  );
  updateDescription = this.#call(
    streamsGroupTopologyDescriptionUpdateRequest,
    streamsGroupTopologyDescriptionUpdateResponse,
    (c) => c.streams.updateDescription.bind(c.streams),
  );

  /** Makes a function that sends a request, encoded in a given version, and decodes the response. */
  #call<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    method: (
      coordinator: GroupCoordinator,
    ) => (request: DecodedFields<Q>, context: GroupRequestContext, reply: (response: InputFields<P>) => void) => void,
  ) {
    return (apiVersion: number, body: InputFields<Q>, { clientId = 'client' }: ClientOptions = {}) => {
      const decoded = throughBytes(request, apiVersion, body);
      let answer: DecodedFields<P> | undefined;
      const context = {
        apiVersion,
        clientId,
        clientHost: '/127.0.0.1',
        access: FULL_ACCESS,
        ...(this.connection && { connection: this.connection }),
        ...(this.channel && { channel: this.channel }),
      };
      method(this.coordinator)(decoded, context, (input) => {
        if (answer !== undefined) throw new Error('answered twice');
        answer = throughBytes(response, apiVersion, input);
      });
      const pending: Pending<DecodedFields<P>> = {
        get response() {
          return answer;
        },
        now() {
          if (answer === undefined) throw new Error(`${request.name} is not answered yet`);
          return answer;
        },
      };
      return pending;
    };
  }
}

function throughBytes<F extends Fields>(schema: MessageSchema<F>, version: number, value: InputFields<F>) {
  const writer = new Writer();
  schema.encode(writer, version, value);
  return schema.decode(new Reader(writer.toBuffer()), version);
}
