/** The attributes of a request that fault rules and request filters match on. */

import { apiHasResource, RESOURCE_FIELDS_BY_API } from '../../../common/protocol/request-resources.ts';
import type { TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import type { CachedPartition } from '../requests/fetch-partitions.ts';
import type { RegisteredHandler } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import {
  collectResources,
  type NestingLevel,
  nestingOf,
  overlaps,
  type RequestResource,
  requestResource,
  resourceOfElement,
  type Struct,
  withTransactionalId,
} from './request-resources.ts';
import type { RequestChoice } from './types.ts';

export interface ClientRequest {
  readonly api: string;
  readonly version: number;
  readonly clientId: string;
  readonly user: string;
  readonly resources: readonly RequestResource[];
}

const APIS_WITH_PARTITIONS = new Set(
  [...RESOURCE_FIELDS_BY_API.keys()].filter((api) => apiHasResource(api, 'partitions')),
);
const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;

/** True when a selector matches the API, client id, user and node of a request. Its resources are not compared. */
export function matchesHeader(selector: RequestChoice, request: ClientRequest, nodeId: number): boolean {
  const { api = request.api, clientId = request.clientId, user = request.user, node = nodeId, partition } = selector;
  if (api !== request.api || clientId !== request.clientId || node !== nodeId) return false;
  return (
    (user === request.user || user === `User:${request.user}`) &&
    (partition === undefined || APIS_WITH_PARTITIONS.has(api))
  );
}

export function matchesRequest(selector: RequestChoice, request: ClientRequest, nodeId: number): boolean {
  return matchesHeader(selector, request, nodeId) && request.resources.some((resource) => overlaps(selector, resource));
}

/** The nested resource arrays of each request, by API key and version; null for a request without any. */
const nestingCache: (NestingLevel | null)[][] = [];

export function requestNestingOf(
  { apiKey, name, request }: RegisteredHandler,
  version: number,
): NestingLevel | undefined {
  nestingCache[apiKey] ??= [];
  const cached = nestingCache[apiKey];
  if (cached[version] === undefined)
    cached[version] = nestingOf(RESOURCE_FIELDS_BY_API.get(name)?.request ?? [], request, version) ?? null;
  return cached[version] ?? undefined;
}

/** The group and transactional id in the top-level fields of a request. */
export function rootResourceOf(body: Struct): RequestResource {
  const group = body['groupId'] || (body['keyType'] === GROUP_KEY && body['key']);
  const transactionalId =
    body['transactionalId'] ||
    body['v3AndBelowTransactionalId'] ||
    (body['keyType'] === TRANSACTION_KEY && body['key']);
  return withTransactionalId(requestResource(nonEmptyString(group)), nonEmptyString(transactionalId));
}

function nonEmptyString(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined;
}

/**
 * The keys of FindCoordinator are groups, transactional ids or share partitions. Rules cannot match share partitions.
 */
function nestingForKeyType(level: NestingLevel | undefined, keyType: unknown = GROUP_KEY): NestingLevel | undefined {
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
  const topicNameOf: TopicNameResolver = (id) => services.image.topicById(id)?.name;
  const root = rootResourceOf(body);
  const level = nestingForKeyType(requestNestingOf(handler, version), body['keyType']);
  let resources: RequestResource[] = [];
  collectResources(body, level, root, topicNameOf, resources);
  if (level !== undefined && (api === 'Fetch' || api === 'ShareFetch')) {
    const cached = sessionResources(api, services, body, root);
    if (cached.length > 0) resources = mergeResources(cached, resources, forgottenResources(body, level, topicNameOf));
  } else if (resources[0] === root && (api === 'DescribeTopicPartitions' || (api === 'Metadata' && version === 0))) {
    resources = [{ ...root, isAllTopics: true }];
  }
  return { api, version, clientId, user: principal.name, resources };
}

/** The partitions that earlier requests have put into the session of a fetch. */
function sessionResources(
  api: string,
  { fetch, share }: BrokerServices,
  body: Struct,
  { group }: RequestResource,
): RequestResource[] {
  if (Number(body['sessionEpoch'] ?? body['shareSessionEpoch']) <= 0) return [];
  const partitions: Iterable<Pick<CachedPartition, 'topicName' | 'topicId' | 'partition'>> =
    api === 'Fetch'
      ? fetch.sessions.partitionsOf(Number(body['sessionId']))
      : share.delivery.partitionsOf(group ?? '', String(body['memberId']));
  return Array.from(partitions, ({ topicName, topicId, partition }) =>
    requestResource(group, topicName, topicId, partition),
  );
}

function forgottenResources(body: Struct, level: NestingLevel, topicNameOf: TopicNameResolver): RequestResource[] {
  return (body['forgottenTopicsData'] as Struct[]).flatMap((element) => {
    const { topic, topicId } = resourceOfElement(requestResource(), level, element, topicNameOf);
    return (element['partitions'] as number[]).map((partition) =>
      requestResource(undefined, topic, topicId, partition),
    );
  });
}

function mergeResources(
  cached: RequestResource[],
  requested: readonly RequestResource[],
  forgotten: readonly RequestResource[],
): RequestResource[] {
  const added = requested.filter(({ partition }) => partition !== undefined);
  if (added.length + forgotten.length === 0) return cached;
  const keyOf = ({ topic, topicId, partition }: RequestResource): string => `${partition} ${topic ?? topicId}`;
  const replaced = new Set([...added, ...forgotten].map(keyOf));
  const resources = [...cached.filter((resource) => !replaced.has(keyOf(resource))), ...added];
  return resources.length > 0 ? resources : [...requested];
}
