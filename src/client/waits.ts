/** Keeps track of the work that a client has not finished, and of the last answer to it. `inspect/cause.ts` explains a wait with that. */
import { KafkaError } from '../base/kafka-error.ts';
import { safeLine } from '../base/text/escape.ts';
import { isRetriable, PeerError, timeoutError } from '../network/errors.ts';
import type { KafkaClient } from './client.ts';
import { obstacleOf } from './connections/obstacles.ts';
import { partitionName } from './types.ts';

/** The part of the cluster that some work needs. */
export interface WaitSubject {
  /** The one broker that must answer. */
  readonly node?: number | undefined;
  /** The brokers that the work has found to be missing. */
  readonly brokers?: readonly number[];
  /** True when the work waits until `node` has taken up a change. */
  readonly awaitsChange?: boolean;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  /** The topics of work that needs several, of which some may not exist yet. */
  readonly topics?: readonly string[];
  /** True when records are written. */
  readonly isWrite?: boolean;
  /** True for work that may take long in a healthy cluster. */
  readonly isLongWork?: boolean;
  /** The group or the transactional id whose coordinator must answer. */
  readonly coordinated?: { readonly kind: 'group' | 'transactional id'; readonly id: string };
}

/** Work that waits, or that has waited until it failed. */
export class Wait {
  readonly subject: WaitSubject;
  /** The wall time at which the work began, or last got on. */
  readonly sinceMs: number;
  /** The last error that a broker has answered with. */
  refusal: KafkaError | undefined;
  /** The last failure of a connection, unless a broker has answered since. */
  loss: KafkaError | undefined;

  constructor(subject: WaitSubject, sinceMs: number) {
    this.subject = subject;
    this.sinceMs = sinceMs;
  }

  /** Keeps the failure of an attempt. */
  note(error: unknown): this {
    if (!(error instanceof KafkaError)) return this;
    const inner = ENDS.get(error)?.wait;
    for (const failure of inner === undefined ? [error] : [inner.refusal, inner.loss]) this.#keep(failure);
    return this;
  }

  #keep(error: KafkaError | undefined): void {
    if (error === undefined) return;
    if (error.errorName !== 'NETWORK_EXCEPTION') [this.refusal, this.loss] = [error, undefined];
    // The last attempt often has only a moment left, so its silence says less than the answer before it.
    else if (!(error instanceof PeerError && error.kind === 'silent' && this.refusal !== undefined)) this.loss = error;
  }

  /** The subject for a sentence, such as `orders-0`; undefined when the work is for the whole cluster. */
  get subjectText(): string | undefined {
    const { topic, partition, coordinated } = this.subject;
    if (coordinated !== undefined) return safeLine(`the ${coordinated.kind} ${coordinated.id}`);
    if (topic === undefined) return undefined;
    return safeLine(partition === undefined ? `the topic ${topic}` : partitionName(topic, partition));
  }

  /** The last thing that happened to the work, as a clause. */
  get lastNews(): string {
    const { refusal, loss, subjectText } = this;
    const about = subjectText === undefined ? '' : ` for ${subjectText}`;
    if (loss !== undefined) return loss instanceof PeerError ? `the broker at ${loss.message}` : clauseOf(loss);
    if (this.subject.awaitsChange === true) return `broker ${this.subject.node} does not work with the change yet`;
    if (refusal !== undefined) return `the broker answers ${refusal.errorName}${about}: ${clauseOf(refusal)}`;
    return `${this.subject.node === undefined ? 'the broker' : `broker ${this.subject.node}`} has not answered${about}`;
  }
}

function clauseOf({ message }: Error): string {
  return safeLine(message.replace(/\.$/, ''));
}

/** A wait that has failed. */
export interface EndedWait {
  readonly client: KafkaClient;
  readonly wait: Wait;
  /** The client's own error. */
  readonly error: Error;
}

const ENDS = new WeakMap<Error, EndedWait>();

/** The wait that has ended with this error, or with one of its causes. */
export function endedWaitOf(error: unknown): EndedWait | undefined {
  return error instanceof Error ? (ENDS.get(error) ?? endedWaitOf(error.cause)) : undefined;
}

export function longestOf(waits: readonly (Wait | undefined)[]): Wait | undefined {
  return waits.flatMap((wait) => wait ?? []).sort((a, b) => a.sinceMs - b.sinceMs)[0];
}

/** The waits of one client. */
export class Waits {
  readonly #client: KafkaClient;
  readonly #sources = new Set<() => Wait | undefined>();

  constructor(client: KafkaClient) {
    this.#client = client;
  }

  /** Adds a function that tells the present wait of some work. Returns the function that removes it. */
  add(source: () => Wait | undefined): () => void {
    this.#sources.add(source);
    return () => this.#sources.delete(source);
  }

  /** Runs work that makes attempts until one succeeds. The work notes its failures in the wait. */
  async during<T>(subject: WaitSubject, work: (wait: Wait) => Promise<T>): Promise<T> {
    const wait = new Wait(subject, this.#client.environment.clock.nowMs());
    const end = this.add(() => wait);
    try {
      return await work(wait);
    } catch (error) {
      throw isRetriable(error) ? this.ended(wait.note(error), error) : error;
    } finally {
      end();
    }
  }

  /** The wait that has lasted longest. */
  get longest(): Wait | undefined {
    const waits = [...this.#sources].flatMap((source) => source() ?? []);
    const longest = longestOf(waits);
    if (longest === undefined || longest.refusal !== undefined) return longest;
    // Work that waits for a lookup has no answer of its own.
    const { refusal } = waits.find((it) => it.refusal !== undefined && it.subjectText === longest.subjectText) ?? {};
    return new Wait(longest.subject, longest.sinceMs).note(refusal).note(longest.loss);
  }

  /** Marks an error as the end of a wait, for {@link endedWaitOf}. */
  ended<E>(wait: Wait, error: E): E {
    if (error instanceof Error) ENDS.set(error, { client: this.#client, wait, error });
    // Kafka's tools print no cause, and a view goes on without the broker.
    const obstacle = obstacleOf(this.#client, wait);
    if (obstacle !== undefined) this.#client.environment.guard?.warn(`${obstacle.text}. ${obstacle.hint}`);
    return error;
  }

  /**
   * The error for a wait whose time is over; every timeout of the client is made here. It names the last news of the wait. Only the
   * client of one of Kafka's tools gets the text of Kafka's clients.
   */
  timeout(wait: Wait, kafkaText: string, cause?: unknown): KafkaError {
    return this.ended(
      wait,
      timeoutError(
        this.#client.environment.hasKafkaTexts === true
          ? kafkaText
          : (obstacleOf(this.#client, wait)?.text ?? wait.lastNews),
        cause,
      ),
    );
  }
}
