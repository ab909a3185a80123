import type { Callback } from '../../../common/base/callback.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { Random } from '../../../common/base/random.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { METADATA_VERSION, SUPPORTED_FEATURES, unsupportedFeatureLevels } from '../../../common/configs/features.ts';
import type { Leniencies } from '../../../common/configs/leniencies.ts';
import { bootstrapRecords, bootstrapTransaction } from '../bootstrap.ts';
import type { BrokerConfig } from '../configs/broker-config.ts';
import type { MetadataImage } from '../metadata-image.ts';
import { encodeMetadataRecord, type MetadataRecord, metadataRecord } from '../metadata-record.ts';
import { BrokerSessions } from './broker-sessions.ts';
import {
  type ControllerResult,
  type ControllerState,
  type KRaftVersionAccess,
  MAX_RECORDS_PER_BATCH,
  TooManyRecordsError,
} from './controller-state.ts';
import { PeriodicTasks } from './periodic-tasks.ts';
import type { DiskLimits } from './topics/topic-directories.ts';

export interface ControllerOptions {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Configs of this node. */
  readonly config: BrokerConfig;
  /** Default: none. */
  readonly leniencies?: Leniencies;
  /** The file system's limits on partition directory names. Default: none. */
  readonly diskLimits?: DiskLimits;
  /** While true, no periodic NoOpRecord is written. Default: false. */
  readonly isDiskFull?: () => boolean;
  /**
   * Appends record values to the metadata log as one atomic batch and returns the offset of the last one. Does not wait
   * for the commit. Throws KafkaError when this node does not lead in `epoch`.
   */
  readonly append: (epoch: number, values: Uint8Array[]) => number;
  /** The offset of the next record. */
  readonly logEndOffset: () => number;
  /** Ids of the quorum's voters. */
  readonly quorumNodeIds: () => readonly number[];
  readonly kraftVersion: KRaftVersionAccess;
  /**
   * The records of a new cluster's bootstrap snapshot; default: those that ottla writes when it formats a directory.
   */
  readonly bootstrapRecords?: () => readonly MetadataRecord[] | undefined;
}

interface PendingReply {
  /** The reply is sent when this offset is committed. */
  readonly offset: number;
  readonly succeed: () => void;
  readonly fail: (error: KafkaError) => void;
  timer: Timer | undefined;
}

/**
 * The active controller, like Kafka's QuorumController. A write operation turns a request and the current state into
 * records and a response. The records are appended and applied immediately; the response is sent when they are
 * committed. An inactive controller responds to every request with NOT_CONTROLLER.
 */
export class Controller {
  readonly #options: ControllerOptions;
  readonly #sessions: BrokerSessions;
  readonly #tasks: PeriodicTasks;
  #state: ControllerState | undefined;
  #epoch = -1;
  #committedOffset = -1;
  #lastAppendedOffset = -1;
  readonly #pending: PendingReply[] = [];

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#sessions = new BrokerSessions(options.clock, options.config.number('broker.session.timeout.ms'));
    this.#tasks = new PeriodicTasks(options, this.#sessions, (name, operation) => this.#runTask(name, operation));
  }

  get isActive(): boolean {
    return this.#state !== undefined;
  }

  /** The epoch in which this node is the active controller; -1 when it is not. */
  get epoch(): number {
    return this.#state === undefined ? -1 : this.#epoch;
  }

  /** The state of the active controller, including uncommitted records; undefined on other nodes. */
  get image(): MetadataImage | undefined {
    return this.#state?.image;
  }

  /**
   * Starts the active controller, when this node leads the quorum in `epoch`. Writes the bootstrap records when the
   * cluster is new. Throws KafkaError UNSUPPORTED_VERSION when the cluster has feature levels that this node does not
   * support; the node must then resign as leader.
   * @param committed the state after all records of earlier epochs; it is copied
   * @param isInTransaction true when the log ends in an open transaction; it is aborted
   */
  activate(epoch: number, committed: MetadataImage, isInTransaction = false): void {
    const problems = unsupportedFeatureLevels(SUPPORTED_FEATURES, committed.features);
    if (problems.length > 0) {
      throw new KafkaError(
        'UNSUPPORTED_VERSION',
        `this node cannot be the active controller: the cluster has feature levels it does not support: ${problems.join(', ')}`,
      );
    }
    this.deactivate();
    const { nodeId, clusterId, clock, random, logger, config, logEndOffset, quorumNodeIds, kraftVersion } =
      this.#options;
    this.#epoch = epoch;
    this.#committedOffset = logEndOffset() - 1;
    this.#lastAppendedOffset = this.#committedOffset;
    const state: ControllerState = {
      nodeId,
      clusterId,
      clock,
      random,
      logger,
      config,
      leniencies: this.#options.leniencies ?? new Set(),
      diskLimits: this.#options.diskLimits,
      image: committed.clone(),
      sessions: this.#sessions,
      registrationOffsets: new Map(),
      nextOffset: logEndOffset,
      quorumNodeIds,
      epoch,
      kraftVersion,
      localIncarnationId: () => this.#localIncarnationId,
    };
    this.#state = state;
    this.#startSessions(state.image);
    const records: MetadataRecord[] = isInTransaction
      ? [metadataRecord('AbortTransactionRecord', { reason: 'Controller failover' })]
      : [];
    if (!committed.features.has(METADATA_VERSION)) {
      const minIsr = Number(config.staticProperties.get('min.insync.replicas') ?? '1');
      records.push(...bootstrapTransaction(this.#options.bootstrapRecords?.() ?? bootstrapRecords(), minIsr));
    }
    if (records.length > 0) this.#appendAndApply(state, records);
    this.#tasks.start();
    logger.info(`node ${nodeId} is the active controller of epoch ${epoch}`);
  }

  // Unfenced brokers get a new session because they could not contact this controller before.
  #startSessions(image: MetadataImage): void {
    this.#sessions.clear();
    for (const { id, epoch, fenced } of image.brokers.values()) {
      this.#sessions.register(id, epoch, fenced);
      if (!fenced) this.#sessions.renewSession(id);
    }
  }

  #localIncarnationId: Uuid | undefined;

  /**
   * The incarnation id of the broker in this process, if there is one. The previous incarnation ended with the previous
   * process, so the new one may register before the old session expires.
   */
  set localBrokerIncarnationId(incarnationId: Uuid) {
    this.#localIncarnationId = incarnationId;
  }

  /** Treats the session of a broker whose process has ended as expired. */
  endSession(brokerId: number, brokerEpoch: number): void {
    if (this.#sessions.end(brokerId, brokerEpoch)) this.#tasks.fence(brokerId, 'its port refuses connections');
  }

  /** Stops the active controller. Requests that wait for a commit fail with NOT_CONTROLLER. */
  deactivate(): void {
    this.#tasks.stop();
    this.#state = undefined;
    this.#sessions.clear();
    for (const pending of this.#pending.splice(0)) {
      pending.timer?.cancel();
      pending.fail(notController());
    }
  }

  /** Sends the replies that waited for the commit of the records up to `offset`. */
  handleCommitted(offset: number): void {
    if (offset <= this.#committedOffset) return;
    this.#committedOffset = offset;
    let committedCount = 0;
    for (const pending of this.#pending) {
      if (pending.offset > offset) break;
      committedCount++;
    }
    for (const pending of this.#pending.splice(0, committedCount)) {
      pending.timer?.cancel();
      pending.succeed();
    }
  }

  /**
   * Runs the write operation of a request. The reply is sent when its records, and all records that it may have read,
   * are committed. A KafkaError thrown by `operation` is the reply; any other error is logged and the reply is
   * UNKNOWN_SERVER_ERROR.
   * @param timeoutMs timeout for the commit, after which the reply is REQUEST_TIMED_OUT; default: none
   */
  runWriteOperation<T>(
    name: string,
    operation: (state: ControllerState) => ControllerResult<T>,
    reply: Callback<T>,
    timeoutMs?: number,
  ): void {
    const state = this.#state;
    if (state === undefined) {
      reply(notController());
      return;
    }
    let response: T;
    try {
      const result = operation(state);
      response = result.response;
      if (result.isAtomic && result.records.length > MAX_RECORDS_PER_BATCH) throw new TooManyRecordsError();
      if (result.records.length > 0) this.#appendAndApply(state, result.records);
    } catch (error) {
      reply(this.#replyError(name, error));
      return;
    }
    this.#replyWhenCommitted(() => reply(response), reply, timeoutMs);
  }

  #replyError(name: string, error: unknown): KafkaError {
    if (error instanceof TooManyRecordsError) {
      return new KafkaError('POLICY_VIOLATION', 'Unable to perform excessively large batch operation.');
    }
    if (error instanceof KafkaError) {
      // The raft layer has its own error for a node that is not the leader.
      return error.errorName === 'NOT_LEADER_OR_FOLLOWER' ? notController() : error;
    }
    this.#options.logger.error(`the controller failed unexpectedly in ${name}`, error);
    return new KafkaError('UNKNOWN_SERVER_ERROR');
  }

  #replyWhenCommitted(succeed: () => void, fail: (error: KafkaError) => void, timeoutMs: number | undefined): void {
    // A result without records must wait too: it may be based on uncommitted records.
    const offset = this.#lastAppendedOffset;
    if (offset <= this.#committedOffset) {
      succeed();
      return;
    }
    const pending: PendingReply = { offset, succeed, fail, timer: undefined };
    this.#pending.push(pending);
    if (timeoutMs === undefined) return;
    pending.timer = this.#options.clock.schedule(Math.max(0, timeoutMs), () => {
      const at = this.#pending.indexOf(pending);
      if (at < 0) return;
      this.#pending.splice(at, 1);
      fail(new KafkaError('REQUEST_TIMED_OUT'));
    });
  }

  #appendAndApply(state: ControllerState, records: readonly MetadataRecord[]): void {
    for (let from = 0; from < records.length; from += MAX_RECORDS_PER_BATCH) {
      const batch = records.slice(from, from + MAX_RECORDS_PER_BATCH);
      const lastOffset = this.#options.append(this.#epoch, batch.map(encodeMetadataRecord));
      this.#lastAppendedOffset = lastOffset;
      for (const [i, record] of batch.entries()) this.#apply(state, record, lastOffset - batch.length + 1 + i);
    }
  }

  #apply(state: ControllerState, record: MetadataRecord, offset: number): void {
    state.image.apply(record);
    if (record.type === 'RegisterBrokerRecord') {
      const { brokerId, brokerEpoch, fenced } = record.body;
      state.registrationOffsets.set(brokerId, offset);
      state.sessions.register(brokerId, brokerEpoch, fenced);
    } else if (record.type === 'UnregisterBrokerRecord') {
      state.registrationOffsets.delete(record.body.brokerId);
      state.sessions.remove(record.body.brokerId);
    }
  }

  #runTask(name: string, operation: (state: ControllerState) => readonly MetadataRecord[]): void {
    const state = this.#state;
    if (state === undefined) return;
    try {
      const records = operation(state);
      if (records.length > 0) this.#appendAndApply(state, records);
    } catch (error) {
      // A KafkaError is normal here: this node may have lost the leadership without knowing it yet.
      if (!(error instanceof KafkaError))
        this.#options.logger.error(`the controller failed unexpectedly to ${name}`, error);
    }
  }
}

function notController(): KafkaError {
  return new KafkaError('NOT_CONTROLLER');
}
