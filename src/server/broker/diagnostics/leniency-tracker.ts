import type { RemovedMember } from '../../group-coordinator/disconnected-members.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import { type ClientIdentity, type ProblemSubject, quoteName } from '../listeners/client-problems.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { ClientProblems } from './problem-tracker.ts';

/**
 * The newest Metadata version of kafkajs. Clients with older versions (aiokafka, kafka-python) retry for an unknown
 * topic.
 */
const KAFKAJS_METADATA_VERSION = 6;
/** The default client ids of libraries that retry, and that may not report their software name. */
const RETRYING_CLIENT_ID = /^(?:sarama|aiokafka|kafka-python)/;
const MAX_PENDING = 100;

type Client = Pick<RequestContext, 'connection' | 'clientId'>;

export interface LeniencyTrackerOptions extends PickNodeContext<'image'> {
  readonly problems: ClientProblems;
  readonly replicaManager: Pick<ReplicaManager, 'get'>;
}

/**
 * Records for the doctor the clients that rely on a leniency: a case that ottla accepts, but that fails on Apache
 * Kafka. Most clients retry after Kafka's first error, and are not recorded. The problem kind is `relies-on-kindness`.
 */
export class LeniencyTracker {
  readonly #options: LeniencyTrackerOptions;
  /**
   * The kafkajs clients that have just created a topic, by topic. A kafkajs producer retries, but a consumer throws.
   */
  readonly #pending = new Map<string, Client>();

  constructor(options: LeniencyTrackerOptions) {
    this.#options = options;
  }

  /** Called when the response to Metadata has topics that the request has created. */
  onTopicsCreated({ connection, clientId, apiVersion }: RequestContext, topics: readonly string[]): void {
    // The libraries that report their software name all retry: Java's, librdkafka, franz-go, ottla's own.
    const isRetrying = connection.clientSoftwareName !== 'unknown' || RETRYING_CLIENT_ID.test(clientId);
    if (isRetrying || apiVersion < KAFKAJS_METADATA_VERSION) return;
    for (const topic of topics) {
      if (apiVersion > KAFKAJS_METADATA_VERSION) this.#recordNewTopic({ connection, clientId }, topic);
      else if (this.#pending.size < MAX_PENDING) this.#pending.set(topic, { connection, clientId });
    }
  }

  /** Called for a Metadata request that creates nothing. A producer would have written to its new topic before that. */
  onTopicsRequested(topics: readonly { readonly name: string | null }[]): void {
    if (this.#pending.size === 0) return;
    for (const { name } of topics) this.#resolve(name ?? '');
  }

  /** Called before the client problems are read. */
  resolvePending(): void {
    for (const topic of this.#pending.keys()) this.#resolve(topic);
  }

  onCommitSplit({ connection, clientId }: Client, group: string): void {
    this.#report(
      connection,
      clientId,
      { group, leniency: 'large-commit' },
      `has committed more offsets for group ${quoteName(group)} than fit into message.max.bytes. Apache Kafka returns UNKNOWN_SERVER_ERROR, and stores none`,
    );
  }

  onMemberRemoved({ groupId: group, connection, sessionTimeoutMs }: RemovedMember): void {
    this.#report(
      connection,
      connection.clientId,
      { group, leniency: 'disconnected-members' },
      `did not leave group ${quoteName(group)} before its connections closed, and was removed when another member joined. Apache Kafka would have waited for its session timeout of ${sessionTimeoutMs / 1000} s. If the application has exited, let it close the consumer, also on SIGINT and SIGTERM`,
    );
  }

  /** Replaces the problem of {@link onMemberRemoved}, because the application has done nothing wrong. */
  onRemovedMemberAlive({ groupId: group, connection }: RemovedMember): void {
    const subject = { group, leniency: 'disconnected-members' } as const;
    this.#options.problems.withdraw('relies-on-kindness', connection, subject);
    this.#report(
      connection,
      connection.clientId,
      { ...subject, reason: 'connection lost' },
      `lost its connection while it was running, and ottla removed it from group ${quoteName(group)}, which can cause duplicates and a failed commit. Until the group is deleted or the broker restarts, its disconnected members keep their sessions`,
    );
  }

  #resolve(topic: string): void {
    const client = this.#pending.get(topic);
    if (client === undefined) return;
    this.#pending.delete(topic);
    const { image, replicaManager } = this.#options;
    // Without a replica of each partition, this broker cannot know that the client has not written.
    const isEmpty = (_: unknown, index: number): boolean => replicaManager.get(topic, index)?.log.logEndOffset === 0;
    if (image.topic(topic)?.partitions.every(isEmpty)) this.#recordNewTopic(client, topic);
  }

  #recordNewTopic({ connection, clientId }: Client, topic: string): void {
    this.#report(
      connection,
      clientId,
      { topic, leniency: 'new-topic' },
      `asked for topic ${topic} before it existed, and got it at once. Apache Kafka returns UNKNOWN_TOPIC_OR_PARTITION first, and kafkajs's subscribe and kafka-go's Writer fail then. Create the topic before the client starts`,
    );
  }

  #report(client: ClientIdentity, clientId: string, subject: ProblemSubject, text: string): void {
    this.#options.problems.report({ kind: 'relies-on-kindness', client, clientId, subject, describe: () => text });
  }
}
