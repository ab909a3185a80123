import type { Callback } from '../../../common/base/callback.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { NodeChannel, NodeNetwork } from '../../../common/network/node-network.ts';
import type { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { LeaderAndEpoch, RaftDestination } from '../../raft/raft-types.ts';
import * as calls from './controller-calls.ts';

export interface ControllerChannelOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly network: NodeNetwork;
  /** The controller in this process; replies NOT_CONTROLLER while it is not active. */
  readonly controller: ControllerApi;
  /** The leader of the quorum and the address of its controller listener; undefined while it is unknown. */
  leader(): RaftDestination | undefined;
}

/** The delay between two attempts while the active controller is unknown. */
const RETRY_BACKOFF_MS = 20;
/** A request without a response is sent again after this time: the default of Kafka's request.timeout.ms. */
const REQUEST_TIMEOUT_MS = 30_000;

/** A request that waits for the active controller or for its response. */
interface Call {
  readonly attempt: () => void;
  readonly fail: (error: KafkaError) => void;
}

/**
 * Sends requests to the active controller, in this process or on another node.
 *
 * Every method calls `reply` exactly once, now or later. A request is retried when a controller is inactive,
 * unreachable or unresponsive. The reply is REQUEST_TIMED_OUT after `timeoutMs` (default: no timeout), or another
 * top-level error. Errors of topics and partitions are in the response. A request may be executed twice; all of these
 * allow that.
 *
 * Each type of request has its own connection, so that none waits for another.
 */
export class ControllerChannel {
  readonly #options: ControllerChannelOptions;
  readonly #channels: NodeChannel[] = [];
  readonly #waiting = new Set<Call>();
  #retryTimer: Timer | undefined;
  #lastLeader: LeaderAndEpoch | undefined;
  #isClosed = false;

  readonly registerBroker = this.#defineMethod(calls.registerBroker);
  readonly heartbeat = this.#defineMethod(calls.heartbeat);
  readonly registerController = this.#defineMethod(calls.registerController);
  /** Sends version 3: the ISR is in newIsrWithEpochs, and newIsr is empty. */
  readonly alterPartition = this.#defineMethod(calls.alterPartition);
  readonly allocateProducerIds = this.#defineMethod(calls.allocateProducerIds);
  readonly assignReplicasToDirs = this.#defineMethod(calls.assignReplicasToDirs);
  /** Creates internal topics, and topics that clients create with a metadata request. */
  readonly createTopics = this.#defineMethod(calls.createTopics);
  readonly alterPartitionReassignments = this.#defineMethod(calls.alterPartitionReassignments);
  readonly incrementalAlterConfigs = this.#defineMethod(calls.incrementalAlterConfigs);

  constructor(options: ControllerChannelOptions) {
    this.#options = options;
  }

  #defineMethod<Q, P extends object>(call: calls.ControllerCall<Q, P>) {
    let channel: NodeChannel | undefined;
    return (request: Q, reply: Callback<P>, timeoutMs?: number): void => {
      this.send({
        local: (controller, onResult) => call.local(controller, request, onResult),
        remote: (onResult, requestTimeoutMs) => {
          channel ??= this.openChannel();
          call.remote(channel, request, requestTimeoutMs, onResult);
        },
        reply,
        timeoutMs,
      });
    };
  }

  /** The controller in this process, also while it is not active. */
  get localController(): ControllerApi {
    return this.#options.controller;
  }

  /** Opens a separate connection that always leads to the active controller. */
  openChannel(): NodeChannel {
    const { nodeId, network, leader } = this.#options;
    const channel = network.controllerChannel(String(nodeId), leader);
    this.#channels.push(channel);
    return channel;
  }

  /** Sends a request to the active controller, in this process or on another node, with retries. */
  send<T extends object>(request: ControllerRequest<T>): void {
    const { clock } = this.#options;
    const deadlineMs = request.timeoutMs === undefined ? Infinity : clock.monotonicMs() + request.timeoutMs;
    let timer: Timer | undefined;
    let isSettled = false;
    const settle = (report: () => void): void => {
      if (isSettled) return;
      isSettled = true;
      timer?.cancel();
      this.#waiting.delete(call);
      report();
    };
    const call: Call = {
      attempt: () => (isSettled ? undefined : this.#attempt(call, request, deadlineMs, settle)),
      fail: (error) => settle(() => request.reply(error)),
    };
    if (request.timeoutMs !== undefined) {
      timer = clock.schedule(request.timeoutMs, () =>
        call.fail(new KafkaError('REQUEST_TIMED_OUT', 'the active controller did not respond in time')),
      );
    }
    call.attempt();
  }

  #attempt<T extends object>(
    call: Call,
    request: ControllerRequest<T>,
    deadlineMs: number,
    settle: (report: () => void) => void,
  ): void {
    if (this.#isClosed) {
      call.fail(new KafkaError('BROKER_NOT_AVAILABLE', 'this node is closed'));
      return;
    }
    const { nodeId, clock, controller, leader } = this.#options;
    let hasResult = false;
    const onResult = (result: T | KafkaError): void => {
      if (hasResult) return;
      hasResult = true;
      if (!(result instanceof KafkaError)) settle(() => request.reply(result));
      else if (RETRIABLE_ERRORS.has(result.errorName)) this.#scheduleRetry(call);
      else call.fail(result);
    };
    if (controller.isActive) {
      request.local(controller, onResult);
      return;
    }
    const destination = leader();
    if (destination === undefined || destination.id === nodeId) this.#scheduleRetry(call);
    else request.remote(onResult, Math.min(REQUEST_TIMEOUT_MS, deadlineMs - clock.monotonicMs()));
  }

  #scheduleRetry(call: Call): void {
    this.#waiting.add(call);
    this.#retryTimer ??= this.#options.clock.schedule(RETRY_BACKOFF_MS, () => this.#retry());
  }

  #retry(): void {
    this.#retryTimer?.cancel();
    this.#retryTimer = undefined;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const call of waiting) call.attempt();
  }

  /** Called when the quorum has a new leader, or when its leader has become active. Sends the waiting requests again. */
  leaderChanged({ leaderId, epoch }: LeaderAndEpoch): void {
    const isElectedAgain = leaderId === this.#lastLeader?.leaderId && epoch !== this.#lastLeader?.epoch;
    if (leaderId !== undefined) this.#lastLeader = { leaderId, epoch };
    // The previous leader may be frozen or partitioned away, or have lost its power, and never respond to its pending requests.
    for (const channel of this.#channels) {
      if (isElectedAgain && leaderId !== undefined) channel.disconnect('the controller was elected again');
      else channel.disconnectIfMoved();
    }
    if (this.#waiting.size > 0) this.#retry();
  }

  close(): void {
    this.#isClosed = true;
    this.#retryTimer?.cancel();
    for (const channel of this.#channels) channel.close();
    for (const call of [...this.#waiting]) call.attempt();
  }
}

/** A request for the active controller. */
export interface ControllerRequest<T extends object> {
  /** Calls the controller in this process. It replies NOT_CONTROLLER when it is no longer active. */
  local(controller: ControllerApi, onResult: Callback<T>): void;
  /** Sends the request over the network. */
  remote(onResult: Callback<T>, timeoutMs: number): void;
  readonly reply: Callback<T>;
  /** Undefined = no timeout. */
  readonly timeoutMs: number | undefined;
}

/** Errors after which the request is retried: the active controller has changed or could not be reached. */
const RETRIABLE_ERRORS: ReadonlySet<string> = new Set(['NOT_CONTROLLER', 'BROKER_NOT_AVAILABLE', 'REQUEST_TIMED_OUT']);
