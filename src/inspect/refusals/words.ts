/** Puts a refusal into words. Any error gets Kafka's own explanation; {@link ADVICE} only adds to that. */
import { safeLine } from '../../base/text/escape.ts';
import { type ErrorName, errorInfo } from '../../protocol/error-codes.ts';
import { NO_OFFER, type Offer, offer } from '../offer.ts';
import { timesText } from '../verdict/phrases.ts';
import { commandLine, listed, nameText, type Terminal, verbLine } from '../words.ts';
import type { OpenRefusal } from './balance.ts';

interface Advice {
  readonly text: string;
  readonly offer?: Offer;
}

type Adviser = (refusal: OpenRefusal, terminal: Terminal) => Advice | undefined;

const topicConfigs = ({ topic }: OpenRefusal, terminal: Terminal): Offer =>
  topic === null
    ? NO_OFFER
    : offer('To see the topic with its configs', verbLine(terminal, 'topic', 'describe', topic));
const members = ({ group }: OpenRefusal, terminal: Terminal): Offer =>
  group === null ? NO_OFFER : offer('To see the members of the group', verbLine(terminal, 'group', 'describe', group));
const outsideCommit: Adviser = (refusal, terminal) =>
  refusal.api.endsWith('OffsetCommit')
    ? {
        text: 'A group with members takes commits only from them. This client was put out of the group, or reads with assign() and needs its own group.id.',
        offer: members(refusal, terminal),
      }
    : undefined;

const ADVICE: Partial<Record<ErrorName, Adviser>> = {
  MESSAGE_TOO_LARGE: (refusal, terminal) => ({
    text: 'Send smaller records or batches, or raise max.message.bytes of the topic.',
    offer: topicConfigs(refusal, terminal),
  }),
  INVALID_RECORD: (refusal, terminal) => ({ text: '', offer: topicConfigs(refusal, terminal) }),
  INVALID_TIMESTAMP: (refusal, terminal) => ({
    text: 'A timestamp counts milliseconds; message.timestamp.before.max.ms and message.timestamp.after.max.ms of the topic limit it.',
    offer: topicConfigs(refusal, terminal),
  }),
  NOT_ENOUGH_REPLICAS: (refusal, terminal) => ({ text: '', offer: topicConfigs(refusal, terminal) }),
  INVALID_SESSION_TIMEOUT: () => ({ text: "Change the client's session.timeout.ms." }),
  INVALID_TRANSACTION_TIMEOUT: () => ({ text: "Lower the client's transaction.timeout.ms." }),
  INCONSISTENT_GROUP_PROTOCOL: (refusal, terminal) => ({
    text: 'All members need an assignor in common (partition.assignment.strategy), and another application needs its own group.id.',
    offer: members(refusal, terminal),
  }),
  INVALID_TOPIC_EXCEPTION: ({ topic }) =>
    /^[\w.-]+$/.test(topic ?? '')
      ? undefined
      : { text: 'A name may have only ASCII letters, digits, dots, underscores and hyphens.' },
  NOT_COORDINATOR: () => ({
    text: 'The coordinator has moved, and the client keeps asking the old one. Create the client again.',
  }),
  UNKNOWN_MEMBER_ID: outsideCommit,
  ILLEGAL_GENERATION: outsideCommit,
  OFFSET_OUT_OF_RANGE: () => ({
    text: 'The client does not move to an offset that exists; see its auto.offset.reset.',
  }),
};

function adviceOf(refusal: OpenRefusal, terminal: Terminal): Advice | undefined {
  const { ground, transactionalId, error } = refusal;
  if (ground !== 'repeated-fencing' || transactionalId === null) return ADVICE[error]?.(refusal, terminal);
  return {
    text: 'This has happened to several producers with this transactional id. Each producer that runs at the same time needs its own id, and must end its transaction within transaction.timeout.ms.',
    offer: offer(
      'To see the producer that has the id now',
      commandLine(terminal, 'transactions', 'describe', '--transactional-id', transactionalId),
    ),
  };
}

/** `Client "billing" (librdkafka 2.3.0) at 10.0.0.7` */
export function refusedClientText({ clientId, software, host }: OpenRefusal): string {
  const name = clientId === '' ? 'A client' : `Client ${safeLine(JSON.stringify(clientId))}`;
  return `${name}${software === null ? '' : ` (${safeLine(software)})`} at ${host}`;
}

function thingText({ topics, group, transactionalId, ground }: OpenRefusal): string {
  const things = [
    ...(topics.length === 0 || ground === 'repeated-fencing'
      ? []
      : [`${topics.length === 1 ? 'topic' : 'topics'} ${listed(topics, nameText)}`]),
    ...(group === null ? [] : [`group ${nameText(group)}`]),
    ...(transactionalId === null ? [] : [`transactional id ${nameText(transactionalId)}`]),
  ];
  return things.length === 0 ? '' : ` for ${listed(things)}`;
}

function asSentence(text: string): string {
  const trimmed = safeLine(text).trim();
  return `${trimmed.charAt(0).toUpperCase()}${trimmed.slice(1)}${/[.…]$/.test(trimmed) ? '' : '.'}`;
}

function lossText({ ground, circumstance }: OpenRefusal): string {
  if (circumstance === 'closed') return 'The broker has closed the connection.';
  if (ground !== 'lost-records') return '';
  return circumstance === 'unanswered'
    ? 'The records were not written, and a producer with acks=0 does not hear of that.'
    : 'The records were not written.';
}

/** The parts of a finding or a verdict that tell of a refusal. */
export function describeRefusal(refusal: OpenRefusal, nowMs: number, terminal: Terminal) {
  const { apis, error, reason, host, count, firstMs, lastMs, topic, partitions, isDenial } = refusal;
  const meaning = errorInfo(error).message ?? '';
  const advice = host === '' ? undefined : adviceOf(refusal, terminal);
  const opening =
    host === ''
      ? `More clients or topics than a broker can list are refused ${listed(apis)} with ${error}.`
      : asSentence(`${refusedClientText(refusal)} is refused ${listed(apis)}${thingText(refusal)} with ${error}`);
  const cause = reason === null || reason === meaning ? '' : asSentence(reason);
  return {
    sentence: [opening, isDenial ? '' : meaning, cause, lossText(refusal), advice?.text].filter(Boolean).join(' '),
    evidence: [
      timesText({ count, firstMs, lastMs }, nowMs),
      ...(topic === null || partitions.length === 0
        ? []
        : [`in ${listed(partitions, (it) => nameText(`${topic}-${it}`))}`]),
    ],
    ...(advice?.offer ?? NO_OFFER),
  };
}

/** The end of the label of a verdict that tells of a refusal. */
export function refusalLabel({ error }: OpenRefusal): string {
  return `refused (${error})`;
}
