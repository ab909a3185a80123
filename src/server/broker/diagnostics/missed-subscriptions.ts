/**
 * librdkafka joins a classic group only with the topics that exist, and checks for the others every five minutes. Its
 * Metadata request before the join is the only evidence that it subscribes to more. Consumption diagnostics match that
 * request to a member.
 */
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { MetadataResponseInput } from '../../../common/protocol/messages/03-metadata.ts';
import type { RequestContext } from '../requests/request-context.ts';

const MAX_REQUESTS = 200;
const MAX_TOPICS = 100;
const LIBRDKAFKA = /rdkafka|^confluent-kafka/;

export interface MissedSubscription {
  readonly clientId: string;
  readonly connectionId: string;
  readonly timeMs: number;
  readonly existing: readonly string[];
  readonly missing: readonly string[];
}

export class MissedSubscriptions {
  /** The oldest first. */
  all: readonly MissedSubscription[] = [];

  /** Records the response to a Metadata request that has auto-creation disabled. */
  record(
    { connection: { id, clientSoftwareName }, clientId }: RequestContext,
    { topics = [] }: MetadataResponseInput,
    timeMs: number,
  ): void {
    if (topics.length < 2 || topics.length > MAX_TOPICS || !LIBRDKAFKA.test(clientSoftwareName)) return;
    const namesWith = (code: number): string[] =>
      topics.flatMap(({ name, errorCode = 0 }) => (name && errorCode === code ? name : [])).sort();
    const [existing, missing] = [namesWith(ErrorCode.NONE), namesWith(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)];
    if (existing.length === 0 || missing.length === 0) return;
    const isRepeated = (earlier: MissedSubscription): boolean =>
      earlier.connectionId === id && `${earlier.existing} ${earlier.missing}` === `${existing} ${missing}`;
    if (this.all.some(isRepeated)) return;
    this.all = [...this.all.slice(1 - MAX_REQUESTS), { clientId, connectionId: id, timeMs, existing, missing }];
  }
}
