/** Finds the groups, transactional ids, topics and partitions in a decoded request or response of any API. */
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import type { ResourceFields } from '../../../common/protocol/request-resources.ts';
import type { TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import type { Fields, MessageSchema } from '../../../common/protocol/schema.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import type { RequestChoice } from './types.ts';

/** A decoded message, or an element of one of its lists. */
export type Struct = Record<string, unknown>;

/**
 * The most specific resource that a request refers to: a partition, a topic, a group, a transactional id, or none of
 * these.
 */
export interface RequestResource {
  readonly group: string | undefined;
  readonly transactionalId: string | undefined;
  /** Undefined also for an id that no topic has. */
  readonly topic: string | undefined;
  readonly topicId: Uuid | undefined;
  readonly partition: number | undefined;
  readonly committedOffset: number | undefined;
  /** True when the request asks for all topics. */
  readonly isAllTopics: boolean;
}

/**
 * One level of the nested arrays of a message, such as topics or partitions. The kind `outer` is a wrapper array that
 * names no resource.
 */
export interface NestingLevel {
  readonly kind: keyof ResourceFields;
  readonly arrayField: string;
  /** The fields of an element; empty for a list of names or numbers. */
  readonly fields: Fields;
  readonly inner: NestingLevel | undefined;
}

export const TOPIC_RESOURCE = 2;
const KINDS = ['outer', 'groups', 'transactions', 'topics', 'partitions'] as const;

export function requestResource(
  group?: string,
  topic?: string,
  topicId?: Uuid,
  partition?: number,
  offset?: number,
): RequestResource {
  return { group, transactionalId: undefined, topic, topicId, partition, committedOffset: offset, isAllTopics: false };
}

export function withTransactionalId(resource: RequestResource, transactionalId: string | undefined): RequestResource {
  return transactionalId === undefined ? resource : { ...resource, transactionalId };
}

/** The outermost list of a message in one version; undefined when it has none. */
export function nestingOf(
  layouts: readonly ResourceFields[],
  schema: MessageSchema,
  version: number,
): NestingLevel | undefined {
  const levelIn = (fields: Fields, lists: ResourceFields, from: number): NestingLevel | undefined => {
    const kind = KINDS.slice(from).find((candidate) => candidate in lists);
    const arrayField = kind && lists[kind];
    const field = arrayField === undefined ? undefined : fields[arrayField];
    if (kind === undefined || arrayField === undefined || !field || !includesVersion(field.versions, version)) return;
    const elementFields = field.element?.fields ?? {};
    return { kind, arrayField, fields: elementFields, inner: levelIn(elementFields, lists, KINDS.indexOf(kind) + 1) };
  };
  return layouts.map((lists) => levelIn(schema.fields, lists, 0)).find((level) => level !== undefined);
}

/** The elements of a list; null stands for all topics. */
export function elementsOf(parent: unknown, { arrayField }: NestingLevel): unknown[] | null {
  return (parent as Struct)[arrayField] as unknown[] | null;
}

/** The resource that a list element refers to, within the resource of its parent. */
export function resourceOfElement(
  parentResource: RequestResource,
  level: NestingLevel,
  element: unknown,
  topicNameOf: TopicNameResolver,
): RequestResource {
  if (level.kind !== 'transactions')
    return withTransactionalId(
      groupOrTopicOfElement(parentResource, level, element, topicNameOf),
      parentResource.transactionalId,
    );
  const id =
    typeof element === 'string' ? element : ((element as Struct)['transactionalId'] ?? (element as Struct)['key']);
  return withTransactionalId(requestResource(), id as string);
}

function groupOrTopicOfElement(
  parentResource: RequestResource,
  { kind }: NestingLevel,
  element: unknown,
  topicNameOf: TopicNameResolver,
): RequestResource {
  const { group } = parentResource;
  if (typeof element === 'number') return requestResource(group, parentResource.topic, parentResource.topicId, element);
  if (typeof element === 'string')
    return kind === 'groups' ? requestResource(element) : requestResource(group, element);
  const struct = element as Struct;
  if (kind === 'partitions') {
    const index = (struct['partitionIndex'] ??
      struct['index'] ??
      struct['partition'] ??
      struct['partitionId']) as number;
    return requestResource(
      group,
      parentResource.topic,
      parentResource.topicId,
      index,
      struct['committedOffset'] as number | undefined,
    );
  }
  if (kind === 'groups') return requestResource((struct['groupId'] ?? struct['key']) as string);
  if (kind === 'outer' || (struct['resourceType'] ?? TOPIC_RESOURCE) !== TOPIC_RESOURCE) return parentResource;
  const id = struct['topicId'] === ZERO_UUID ? undefined : (struct['topicId'] as Uuid | undefined);
  const name = (struct['name'] ?? struct['topic'] ?? struct['topicName'] ?? struct['resourceName']) as
    | string
    | undefined;
  return requestResource(group, name || (id && topicNameOf(id)), id);
}

/** Adds the resources below `parent` to `found`; at least one. */
export function collectResources(
  parent: unknown,
  level: NestingLevel | undefined,
  resource: RequestResource,
  topicNameOf: TopicNameResolver,
  found: RequestResource[],
): void {
  const elements = level && elementsOf(parent, level);
  if (elements === null) found.push({ ...resource, isAllTopics: true });
  else if (level === undefined || elements === undefined || elements.length === 0) found.push(resource);
  else {
    for (const element of elements) {
      collectResources(
        element,
        level.inner,
        resourceOfElement(resource, level, element, topicNameOf),
        topicNameOf,
        found,
      );
    }
  }
}

/** True when a selector matches an entire resource. */
export function covers(
  { group, transactionalId, topic, partition }: RequestChoice,
  resource: RequestResource,
): boolean {
  return (
    (group === undefined || group === resource.group) &&
    (transactionalId === undefined || transactionalId === resource.transactionalId) &&
    (topic === undefined || topic === resource.topic) &&
    (partition === undefined || partition === resource.partition)
  );
}

/** True when a selector matches a resource or a subset of it, such as one partition of a topic. */
export function overlaps(
  { group, transactionalId, topic, partition }: RequestChoice,
  resource: RequestResource,
): boolean {
  return (
    (group === undefined || group === resource.group) &&
    (transactionalId === undefined || transactionalId === resource.transactionalId) &&
    (topic === undefined || topic === resource.topic || resource.isAllTopics) &&
    (partition === undefined || partition === (resource.partition ?? partition))
  );
}
