import { isNamedLikeStreamsTopic } from '../../base/internal-topics.ts';
import type { ClientTroubleFacts, Facts, QuotaFacts } from '../facts.ts';
import type { Finding } from '../types.ts';
import { commandLine, counted, durationText, type Terminal } from '../words.ts';
import { INTERNAL_TOPIC_ADVICE } from './streams.ts';

/** An older trouble is probably over. */
const RECENT_MS = 300_000;
/** A client that still looks for a topic asks several times a minute. */
const RECENT_SEARCH_MS = 60_000;
const LOOP_COUNT = 3;
/** The client id of `ottla doctor`. It asks for things that it may not see or that do not exist, and says so itself. */
export const DOCTOR_CLIENT_ID = 'ottla-doctor';

/** Rules that need the broker's own memory, with their healthy state. */
export const CLIENT_RULES: Readonly<Record<string, string>> = {
  'tls-client': 'clients and listeners agree on TLS',
  'old-client': 'no client is too old for Kafka 4',
  'missing-login': 'clients log in where they must',
  'needless-login': 'no client logs in where there are no logins',
  'wrong-mechanism': 'clients log in with a mechanism that their listener has',
  'wrong-password': 'no client has a wrong password',
  'not-allowed': 'no client is refused for a missing permission',
  'unknown-topic': 'no client looks for a topic that does not exist',
  'other-broker-expected': 'each address leads to the broker that clients expect',
  throttled: 'no quota slows a client down',
  starved: 'no batch is too large for the quota of a consumer',
  'fenced-member': 'each group.instance.id has one process',
  'unreachable-address': 'clients can reach the addresses that they are told',
};

/** The troubles that still last. */
export function* clientTroubles({ nowMs, terminal, cluster, similarTopic, inside }: Facts): Generator<Finding> {
  for (const { kind, subject, sentence, clientId, firstMs, lastMs, count } of inside?.troubles() ?? []) {
    const { denied, quota } = subject;
    const topic = denied?.resourceType === 'TOPIC' ? denied.name : subject.topic;
    const group = denied?.resourceType === 'GROUP' ? denied.name : subject.group;
    if (clientId === DOCTOR_CLIENT_ID && (kind === 'not-allowed' || kind === 'unknown-topic')) continue;
    const isSearch = kind === 'unknown-topic' && topic !== undefined;
    if (nowMs - lastMs > (isSearch ? RECENT_SEARCH_MS : RECENT_MS)) continue;
    if (isSearch && (count < LOOP_COUNT || cluster.topics.has(topic))) continue;
    const similar = isSearch ? similarTopic(topic) : undefined;
    const isInternal = isSearch && isNamedLikeStreamsTopic(topic);
    const last = `${durationText(nowMs - lastMs)} ago`;
    const times = `${counted(count, 'time')} in ${durationText(lastMs - firstMs)}, the last time ${last}`;
    yield {
      rule: kind,
      severity: kind === 'throttled' ? 'warning' : 'problem',
      about: {
        ...(topic === undefined ? {} : { topic }),
        ...(group === undefined ? {} : { group }),
        ...(clientId === '' ? {} : { client: clientId }),
      },
      sentence: `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}${similar === undefined ? '' : `; ${similar} exists`}.${isInternal ? ` ${INTERNAL_TOPIC_ADVICE}` : ''}`,
      evidence: [count === 1 ? last : times],
      command:
        isSearch && !isInternal && similar === undefined
          ? commandLine(terminal, 'topics', '--create', '--topic', topic)
          : quota === undefined
            ? grantCommand(denied, terminal)
            : raiseQuotaCommand(terminal, quota),
    };
  }
}

/** The options of kafka-acls that name a resource. */
const RESOURCE_OPTIONS: Readonly<Record<string, string>> = {
  TOPIC: '--topic',
  GROUP: '--group',
  TRANSACTIONAL_ID: '--transactional-id',
  DELEGATION_TOKEN: '--delegation-token',
  USER: '--user-principal',
};

/** The command that grants a missing permission. */
function grantCommand(denied: ClientTroubleFacts['subject']['denied'], terminal: Terminal): string | null {
  if (denied === undefined) return null;
  const { principal, operation, resourceType, name } = denied;
  // A client chooses the name. In an ACL, `*` would grant every resource.
  if (name === '*' || name === '') return null;
  const option = RESOURCE_OPTIONS[resourceType];
  const resource = option === undefined ? ['--cluster'] : name.startsWith('-') ? [`${option}=${name}`] : [option, name];
  const operationName = operation.toLowerCase().replaceAll(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  return commandLine(
    terminal,
    'acls',
    '--add',
    '--allow-principal',
    principal,
    '--operation',
    operationName,
    ...resource,
  );
}

/** The command that makes a quota ten times as large. */
function raiseQuotaCommand(terminal: Terminal, { key, entity, limit }: QuotaFacts): string {
  const parts = [
    ['users', entity.user],
    ['clients', entity.clientId],
    ['ips', entity.ip],
  ] as const;
  const options = parts.flatMap(([type, name]) => {
    if (name === undefined) return [];
    return ['--entity-type', type, ...(name === null ? ['--entity-default'] : ['--entity-name', name])];
  });
  const raised = Number((limit * 10).toPrecision(15));
  return commandLine(terminal, 'configs', '--alter', ...options, '--add-config', `${key}=${raised}`);
}
