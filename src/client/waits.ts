/**
 * Tracks what each pending operation of a client is waiting for, and its last error, so that delays and timeouts can be
 * explained.
 */
import { KafkaError } from '../common/base/kafka-error.ts';
import { safeLine } from '../common/base/text/escape.ts';
import { partitionName } from '../common/base/topic-partition.ts';
import { isRetriable, PeerError, timeoutError } from '../common/network/errors.ts';
import type { KafkaClient } from './client.ts';
import { findClientSideCause } from './connections/client-side-causes.ts';

/** The part of the cluster that an operation depends on. */
export interface WaitSubject {
  /** The one broker that must respond. */
  readonly node?: number | undefined;
  /** The brokers that the operation has found to be missing. */
  readonly brokers?: readonly number[];
  /** True when the operation waits until `node` has applied a change. */
  readonly awaitsChange?: boolean;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  /** The topics of an operation that needs several, of which some may not exist yet. */
  readonly topics?: readonly string[];
  /** True when records are written. */
  readonly isWrite?: boolean;
  /** True for an operation that may take long in a healthy cluster. */
  readonly isLongRunning?: boolean;
  /** The group or the transactional id whose coordinator must respond. */
  readonly coordinatorKey?: { readonly kind: 'group' | 'transactional id'; readonly id: string };
}

/** The state of an operation that is waiting for the cluster, or that waited until it failed. */
export class OperationWait {
  readonly subject: WaitSubject;
  /** The wall-clock time at which the operation began. */
  readonly startMs: number;
  /** The last error response from a broker. */
  brokerError: KafkaError | undefined;
  /** The last connection failure, unless a broker has responded since. */
  connectionError: KafkaError | undefined;
  #sinceMs: number;
  #hasFailed = false;

  constructor(subject: WaitSubject, startMs: number) {
    this.subject = subject;
    this.startMs = startMs;
    this.#sinceMs = startMs;
  }

  /** The wall-clock time at which the operation began, or last made progress. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /**
   * Notes that a step such as a lookup is complete, so that its time is not blamed on the broker that must respond next.
   * The steps of a retry are no progress.
   */
  recordProgress(nowMs: number): void {
    if (!this.#hasFailed) this.#sinceMs = nowMs;
  }

  recordError(error: unknown): this {
    if (!(error instanceof KafkaError)) return this;
    this.#hasFailed = true;
    const inner = FAILED_WAITS.get(error)?.wait;
    for (const failure of inner === undefined ? [error] : [inner.brokerError, inner.connectionError])
      this.#record(failure);
    return this;
  }

  #record(error: KafkaError | undefined): void {
    if (error === undefined) return;
    if (error.errorName !== 'NETWORK_EXCEPTION') [this.brokerError, this.connectionError] = [error, undefined];
    // The last attempt often has very little time left, so its timeout is less informative than the response before it.
    else if (!(error instanceof PeerError && error.kind === 'silent' && this.brokerError !== undefined))
      this.connectionError = error;
  }

  /** The subject for a message, such as `orders-0`; undefined when the operation is for the whole cluster. */
  get subjectText(): string | undefined {
    const { topic, partition, coordinatorKey } = this.subject;
    if (coordinatorKey !== undefined) return safeLine(`the ${coordinatorKey.kind} ${coordinatorKey.id}`);
    if (topic === undefined) return undefined;
    return safeLine(partition === undefined ? `the topic ${topic}` : partitionName(topic, partition));
  }

  /** Describes the last error or state of the operation, for use in a message. */
  get statusText(): string {
    const { brokerError, connectionError, subjectText } = this;
    const about = subjectText === undefined ? '' : ` for ${subjectText}`;
    if (connectionError !== undefined)
      return connectionError instanceof PeerError
        ? `the broker at ${connectionError.message}`
        : messageFragment(connectionError);
    if (this.subject.awaitsChange === true) return `broker ${this.subject.node} does not work with the change yet`;
    if (brokerError !== undefined)
      return `the broker answers ${brokerError.errorName}${about}: ${messageFragment(brokerError)}`;
    return `${this.subject.node === undefined ? 'the broker' : `broker ${this.subject.node}`} has not answered${about}`;
  }
}

function messageFragment({ message }: Error): string {
  return safeLine(message.replace(/\.$/, ''));
}

export interface FailedWait {
  readonly client: KafkaClient;
  readonly wait: OperationWait;
  /** The client's own error. */
  readonly error: Error;
}

const FAILED_WAITS = new WeakMap<Error, FailedWait>();

/** The wait that failed with this error, or with one of its causes. */
export function failedWaitOf(error: unknown): FailedWait | undefined {
  return error instanceof Error ? (FAILED_WAITS.get(error) ?? failedWaitOf(error.cause)) : undefined;
}

export function longestWaitOf(waits: readonly (OperationWait | undefined)[]): OperationWait | undefined {
  return waits.flatMap((wait) => wait ?? []).sort((a, b) => a.sinceMs - b.sinceMs)[0];
}

/** The waits of one client. */
export class WaitTracker {
  readonly #client: KafkaClient;
  readonly #sources = new Set<() => OperationWait | undefined>();

  constructor(client: KafkaClient) {
    this.#client = client;
  }

  /** Registers a function that returns the current wait of an operation. Returns the function that removes it. */
  add(source: () => OperationWait | undefined): () => void {
    this.#sources.add(source);
    return () => this.#sources.delete(source);
  }

  /** Tracks an operation that retries. The operation records its failures in the wait. */
  async track<T>(subject: WaitSubject, operation: (wait: OperationWait) => Promise<T>): Promise<T> {
    const wait = new OperationWait(subject, this.#client.environment.clock.nowMs());
    const end = this.add(() => wait);
    try {
      return await operation(wait);
    } catch (error) {
      throw isRetriable(error) ? this.markFailed(wait.recordError(error), error) : error;
    } finally {
      end();
    }
  }

  /** The wait that has lasted longest. */
  get longest(): OperationWait | undefined {
    const waits = [...this.#sources].flatMap((source) => source() ?? []);
    const longest = longestWaitOf(waits);
    if (longest === undefined || longest.brokerError !== undefined) return longest;
    // An operation that waits for a lookup has no response of its own.
    const { brokerError } =
      waits.find((it) => it.brokerError !== undefined && it.subjectText === longest.subjectText) ?? {};
    return new OperationWait(longest.subject, longest.sinceMs)
      .recordError(brokerError)
      .recordError(longest.connectionError);
  }

  /** Associates an error with the wait that it ended, for {@link failedWaitOf}. */
  markFailed<E>(wait: OperationWait, error: E): E {
    if (error instanceof Error) FAILED_WAITS.set(error, { client: this.#client, wait, error });
    // Warn here, because Kafka's tools print no cause, and read-only commands continue without the broker.
    const clientCause = findClientSideCause(this.#client, wait);
    if (clientCause !== undefined) this.#client.environment.guard?.warn(`${clientCause.text}. ${clientCause.hint}`);
    return error;
  }

  /**
   * Creates the error for a wait that timed out; every timeout of the client is created here. The message has the
   * wait's last status. Only the client of one of Kafka's tools gets the message of Kafka's clients.
   */
  timeout(wait: OperationWait, kafkaText: string, cause?: unknown): KafkaError {
    return this.markFailed(
      wait,
      timeoutError(
        this.#client.environment.usesKafkaMessages === true
          ? kafkaText
          : (findClientSideCause(this.#client, wait)?.text ?? wait.statusText),
        cause,
      ),
    );
  }
}
