/** The attributes of a request that fault rules and request filters match on. */

import { API_PARTS, isAbout } from '../../protocol/request-parts.ts';
import type { TopicNames } from '../../protocol/response-errors.ts';
import type { FetchPartition } from '../requests/fetch-partitions.ts';
import type { RegisteredHandler } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import {
  collectParts,
  inTransaction,
  type Level,
  levelsOf,
  type Part,
  partIn,
  partOf,
  type Struct,
  touches,
} from './parts.ts';
import type { RequestChoice } from './types.ts';

export interface ClientRequest {
  readonly api: string;
  readonly version: number;
  readonly clientId: string;
  readonly user: string;
  readonly parts: readonly Part[];
}

const APIS_WITH_PARTITIONS = new Set([...API_PARTS.keys()].filter((api) => isAbout(api, 'partitions')));
const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;

/** True when a selector matches the API, client id, user and node of a request. Its resources are not compared. */
export function fitsSender(choice: RequestChoice, request: ClientRequest, nodeId: number): boolean {
  const { api = request.api, clientId = request.clientId, user = request.user, node = nodeId, partition } = choice;
  if (api !== request.api || clientId !== request.clientId || node !== nodeId) return false;
  return (
    (user === request.user || user === `User:${request.user}`) &&
    (partition === undefined || APIS_WITH_PARTITIONS.has(api))
  );
}

export function fits(choice: RequestChoice, request: ClientRequest, nodeId: number): boolean {
  return fitsSender(choice, request, nodeId) && request.parts.some((part) => touches(choice, part));
}

/** By API key and version; null for a request without lists. */
const requestLevels: (Level | null)[][] = [];

export function requestLevelOf({ apiKey, name, request }: RegisteredHandler, version: number): Level | undefined {
  requestLevels[apiKey] ??= [];
  const known = requestLevels[apiKey];
  if (known[version] === undefined)
    known[version] = levelsOf(API_PARTS.get(name)?.request ?? [], request, version) ?? null;
  return known[version] ?? undefined;
}

/** The group and transactional id in the top-level fields of a request. */
export function rootPartOf(body: Struct): Part {
  const group = body['groupId'] || (body['keyType'] === GROUP_KEY && body['key']);
  const transactionalId =
    body['transactionalId'] ||
    body['v3AndBelowTransactionalId'] ||
    (body['keyType'] === TRANSACTION_KEY && body['key']);
  return inTransaction(partOf(nameOrNone(group)), nameOrNone(transactionalId));
}

function nameOrNone(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined;
}

/**
 * The keys of FindCoordinator are groups, transactional ids or share partitions. Rules cannot match share partitions.
 */
function levelOfKeys(level: Level | undefined, keyType: unknown = GROUP_KEY): Level | undefined {
  if (keyType === TRANSACTION_KEY) return level && { ...level, kind: 'transactions' };
  return keyType === GROUP_KEY ? level : undefined;
}

export function clientRequestOf(
  handler: RegisteredHandler,
  services: BrokerServices,
  body: Struct,
  { apiVersion: version, clientId, principal }: RequestContext,
): ClientRequest {
  const api = handler.name;
  const topicNameOf: TopicNames = (id) => services.image.topicById(id)?.name;
  const root = rootPartOf(body);
  const level = levelOfKeys(requestLevelOf(handler, version), body['keyType']);
  let parts: Part[] = [];
  collectParts(body, level, root, topicNameOf, parts);
  if (level !== undefined && (api === 'Fetch' || api === 'ShareFetch')) {
    const known = sessionParts(api, services, body, root);
    if (known.length > 0) parts = mergedParts(known, parts, forgottenParts(body, level, topicNameOf));
  } else if (parts[0] === root && (api === 'DescribeTopicPartitions' || (api === 'Metadata' && version === 0))) {
    parts = [{ ...root, isAllTopics: true }];
  }
  return { api, version, clientId, user: principal.name, parts };
}

/** The partitions that earlier requests have put into the session of a fetch. */
function sessionParts(api: string, { fetch, share }: BrokerServices, body: Struct, { group }: Part): Part[] {
  if (Number(body['sessionEpoch'] ?? body['shareSessionEpoch']) <= 0) return [];
  const partitions: Iterable<Pick<FetchPartition, 'topicName' | 'topicId' | 'partition'>> =
    api === 'Fetch'
      ? fetch.sessions.partitionsOf(Number(body['sessionId']))
      : share.delivery.partitionsOf(group ?? '', String(body['memberId']));
  return Array.from(partitions, ({ topicName, topicId, partition }) => partOf(group, topicName, topicId, partition));
}

function forgottenParts(body: Struct, level: Level, topicNameOf: TopicNames): Part[] {
  return (body['forgottenTopicsData'] as Struct[]).flatMap((element) => {
    const { topic, topicId } = partIn(partOf(), level, element, topicNameOf);
    return (element['partitions'] as number[]).map((partition) => partOf(undefined, topic, topicId, partition));
  });
}

function mergedParts(known: Part[], named: readonly Part[], forgotten: readonly Part[]): Part[] {
  const added = named.filter(({ partition }) => partition !== undefined);
  if (added.length + forgotten.length === 0) return known;
  const keyOf = ({ topic, topicId, partition }: Part): string => `${partition} ${topic ?? topicId}`;
  const replaced = new Set([...added, ...forgotten].map(keyOf));
  const parts = [...known.filter((part) => !replaced.has(keyOf(part))), ...added];
  return parts.length > 0 ? parts : [...named];
}
