/** The messages for rejected requests. Every error gets Kafka's own description, and {@link HINTS} adds to that. */
import { safeLine } from '../../../common/base/text/escape.ts';
import { type ErrorName, errorInfo } from '../../../common/protocol/error-codes.ts';
import { type CommandPrefix, commandLine, formatList, nameText, subcommandLine, timesText } from '../format.ts';
import { NO_SUGGESTION, type OptionalSuggestion, suggest } from '../suggestion.ts';
import type { UnexpectedRejection } from './unexpected.ts';

interface Hint {
  readonly text: string;
  readonly suggestion?: OptionalSuggestion;
}

type HintProvider = (rejection: UnexpectedRejection, prefix: CommandPrefix) => Hint | undefined;

const describeTopic = ({ topic }: UnexpectedRejection, prefix: CommandPrefix) =>
  suggest('To see the configs of the topic', topic ? subcommandLine(prefix, 'topic', 'describe', topic) : null);
const describeGroup = ({ group }: UnexpectedRejection, prefix: CommandPrefix) =>
  suggest('To see the members of the group', group ? subcommandLine(prefix, 'group', 'describe', group) : null);
const nonMemberCommit: HintProvider = (rejection, prefix) =>
  rejection.api.endsWith('OffsetCommit')
    ? {
        text: 'A group with active members accepts commits only from them. This client was removed from the group, or uses assign() and needs its own group.id.',
        suggestion: describeGroup(rejection, prefix),
      }
    : undefined;

const HINTS: Partial<Record<ErrorName, HintProvider>> = {
  MESSAGE_TOO_LARGE: (rejection, prefix) => ({
    text: 'Send smaller records or batches, or raise the topic config max.message.bytes.',
    suggestion: describeTopic(rejection, prefix),
  }),
  INVALID_RECORD: (rejection, prefix) => ({ text: '', suggestion: describeTopic(rejection, prefix) }),
  INVALID_TIMESTAMP: (rejection, prefix) => ({
    text: 'Timestamps are in milliseconds, and limited by the topic configs message.timestamp.before.max.ms and message.timestamp.after.max.ms.',
    suggestion: describeTopic(rejection, prefix),
  }),
  NOT_ENOUGH_REPLICAS: (rejection, prefix) => ({ text: '', suggestion: describeTopic(rejection, prefix) }),
  INVALID_SESSION_TIMEOUT: () => ({ text: "Change the client's session.timeout.ms." }),
  INVALID_TRANSACTION_TIMEOUT: () => ({ text: "Lower the client's transaction.timeout.ms." }),
  INCONSISTENT_GROUP_PROTOCOL: (rejection, prefix) => ({
    text: 'All members need an assignor in common (partition.assignment.strategy), and another application needs its own group.id.',
    suggestion: describeGroup(rejection, prefix),
  }),
  INVALID_TOPIC_EXCEPTION: ({ topic }) =>
    /^[\w.-]+$/.test(topic ?? '')
      ? undefined
      : { text: 'A topic name may contain only ASCII letters, digits, dots, underscores and hyphens.' },
  NOT_COORDINATOR: () => ({
    text: 'The coordinator has moved, and the client still uses the old one. Restart the client.',
  }),
  UNKNOWN_MEMBER_ID: nonMemberCommit,
  ILLEGAL_GENERATION: nonMemberCommit,
  OFFSET_OUT_OF_RANGE: () => ({
    text: 'The consumer does not reset its position; check its auto.offset.reset.',
  }),
};

function hintOf(rejection: UnexpectedRejection, prefix: CommandPrefix): Hint | undefined {
  const { category, transactionalId, error } = rejection;
  if (category !== 'repeated-fencing' || transactionalId === null) return HINTS[error]?.(rejection, prefix);
  return {
    text: 'Several producers with this transactional id were fenced. Each concurrent producer needs its own transactional.id, and must end its transaction within transaction.timeout.ms.',
    suggestion: suggest(
      'To see the current producer of this id',
      commandLine(prefix, 'transactions', 'describe', '--transactional-id', transactionalId),
    ),
  };
}

/** `Client "billing" (librdkafka 2.3.0) at 10.0.0.7` */
export function rejectedClientText(client: Pick<UnexpectedRejection, 'clientId' | 'software' | 'host'>): string {
  const { clientId, software, host } = client;
  const name = clientId === '' ? 'A client' : `Client ${safeLine(JSON.stringify(clientId))}`;
  return `${name}${software === null ? '' : ` (${safeLine(software)})`} at ${host}`;
}

function resourceText({ topics, group, transactionalId, category }: UnexpectedRejection): string {
  const resources = [
    ...(topics.length === 0 || category === 'repeated-fencing'
      ? []
      : [`${topics.length === 1 ? 'topic' : 'topics'} ${formatList(topics, nameText)}`]),
    ...(group === null ? [] : [`group ${nameText(group)}`]),
    ...(transactionalId === null ? [] : [`transactional id ${nameText(transactionalId)}`]),
  ];
  return resources.length === 0 ? '' : ` for ${formatList(resources)}`;
}

function asSentence(text: string): string {
  const trimmed = safeLine(text).trim();
  return `${trimmed.charAt(0).toUpperCase()}${trimmed.slice(1)}${/[.\u2026]$/.test(trimmed) ? '' : '.'}`;
}

function lossText({ category, circumstance }: UnexpectedRejection): string {
  if (circumstance === 'closed') return 'The broker closed the connection.';
  if (category !== 'lost-records') return '';
  return circumstance === 'unanswered'
    ? 'The records were not written, and a producer with acks=0 gets no error.'
    : 'The records were not written.';
}

/** The message, evidence and suggested command for a rejection, in a finding or a group status. */
export function describeRejection(rejection: UnexpectedRejection, nowMs: number, prefix: CommandPrefix) {
  const { apis, error, reason, host, count, firstMs, lastMs, topic, partitions, isDenial } = rejection;
  const description = errorInfo(error).message ?? '';
  const hint = host === '' ? undefined : hintOf(rejection, prefix);
  const opening =
    host === ''
      ? `${formatList(apis)} is rejected with ${error} for more clients or topics than a broker tracks.`
      : asSentence(
          `${rejectedClientText(rejection)}: ${formatList(apis)}${resourceText(rejection)} is rejected with ${error}`,
        );
  const cause = reason === null || reason === description ? '' : asSentence(reason);
  return {
    sentence: [opening, isDenial ? '' : description, cause, lossText(rejection), hint?.text].filter(Boolean).join(' '),
    evidence: [
      timesText({ count, firstMs, lastMs }, nowMs),
      ...(topic === null || partitions.length === 0
        ? []
        : [`in ${formatList(partitions, (it) => nameText(`${topic}-${it}`))}`]),
    ],
    ...(hint?.suggestion ?? NO_SUGGESTION),
  };
}

/** The end of the label of a group status that a rejection explains. */
export function rejectionLabel({ error }: UnexpectedRejection): string {
  return `rejected (${error})`;
}
