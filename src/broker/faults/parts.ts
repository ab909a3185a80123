/** Finds the groups, transactional ids, topics and partitions in a decoded request or response of any API. */
import { type Uuid, ZERO_UUID } from '../../base/uuid.ts';
import type { PartLists } from '../../protocol/request-parts.ts';
import type { TopicNames } from '../../protocol/response-errors.ts';
import type { Fields, MessageSchema } from '../../protocol/schema.ts';
import { includesVersion } from '../../protocol/versions.ts';
import type { RequestChoice } from './types.ts';

/** A decoded message, or an element of one of its lists. */
export type Struct = Record<string, unknown>;

/**
 * The most specific resource that a request refers to: a partition, a topic, a group, a transactional id, or none of
 * these.
 */
export interface Part {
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

/** One of the nested lists of a message. */
export interface Level {
  readonly kind: keyof PartLists;
  readonly list: string;
  /** The fields of an element; empty for a list of names or numbers. */
  readonly fields: Fields;
  readonly inner: Level | undefined;
}

export const TOPIC_RESOURCE = 2;
const KINDS = ['outer', 'groups', 'transactions', 'topics', 'partitions'] as const;

export function partOf(group?: string, topic?: string, topicId?: Uuid, partition?: number, offset?: number): Part {
  return { group, transactionalId: undefined, topic, topicId, partition, committedOffset: offset, isAllTopics: false };
}

export function inTransaction(part: Part, transactionalId: string | undefined): Part {
  return transactionalId === undefined ? part : { ...part, transactionalId };
}

/** The outermost list of a message in one version; undefined when it has none. */
export function levelsOf(choices: readonly PartLists[], schema: MessageSchema, version: number): Level | undefined {
  const levelIn = (fields: Fields, lists: PartLists, from: number): Level | undefined => {
    const kind = KINDS.slice(from).find((candidate) => candidate in lists);
    const list = kind && lists[kind];
    const field = list === undefined ? undefined : fields[list];
    if (kind === undefined || list === undefined || !field || !includesVersion(field.versions, version)) return;
    const own = field.element?.fields ?? {};
    return { kind, list, fields: own, inner: levelIn(own, lists, KINDS.indexOf(kind) + 1) };
  };
  return choices.map((lists) => levelIn(schema.fields, lists, 0)).find((level) => level !== undefined);
}

/** The elements of a list; null stands for all topics. */
export function elementsOf(owner: unknown, { list }: Level): unknown[] | null {
  return (owner as Struct)[list] as unknown[] | null;
}

/** The resource that a list element refers to, within the resource of its parent. */
export function partIn(outer: Part, level: Level, element: unknown, topicNameOf: TopicNames): Part {
  if (level.kind !== 'transactions')
    return inTransaction(placeIn(outer, level, element, topicNameOf), outer.transactionalId);
  const id =
    typeof element === 'string' ? element : ((element as Struct)['transactionalId'] ?? (element as Struct)['key']);
  return inTransaction(partOf(), id as string);
}

function placeIn(outer: Part, { kind }: Level, element: unknown, topicNameOf: TopicNames): Part {
  const { group } = outer;
  if (typeof element === 'number') return partOf(group, outer.topic, outer.topicId, element);
  if (typeof element === 'string') return kind === 'groups' ? partOf(element) : partOf(group, element);
  const it = element as Struct;
  if (kind === 'partitions') {
    const index = (it['partitionIndex'] ?? it['index'] ?? it['partition'] ?? it['partitionId']) as number;
    return partOf(group, outer.topic, outer.topicId, index, it['committedOffset'] as number | undefined);
  }
  if (kind === 'groups') return partOf((it['groupId'] ?? it['key']) as string);
  if (kind === 'outer' || (it['resourceType'] ?? TOPIC_RESOURCE) !== TOPIC_RESOURCE) return outer;
  const id = it['topicId'] === ZERO_UUID ? undefined : (it['topicId'] as Uuid | undefined);
  const name = (it['name'] ?? it['topic'] ?? it['topicName'] ?? it['resourceName']) as string | undefined;
  return partOf(group, name || (id && topicNameOf(id)), id);
}

/** Adds the resources below `parent` to `found`; at least one. */
export function collectParts(
  owner: unknown,
  level: Level | undefined,
  part: Part,
  topicNameOf: TopicNames,
  found: Part[],
): void {
  const elements = level && elementsOf(owner, level);
  if (elements === null) found.push({ ...part, isAllTopics: true });
  else if (level === undefined || elements === undefined || elements.length === 0) found.push(part);
  else {
    for (const element of elements) {
      collectParts(element, level.inner, partIn(part, level, element, topicNameOf), topicNameOf, found);
    }
  }
}

/** True when a selector matches an entire resource. */
export function covers({ group, transactionalId, topic, partition }: RequestChoice, part: Part): boolean {
  return (
    (group === undefined || group === part.group) &&
    (transactionalId === undefined || transactionalId === part.transactionalId) &&
    (topic === undefined || topic === part.topic) &&
    (partition === undefined || partition === part.partition)
  );
}

/** True when a selector matches a resource or a subset of it, such as one partition of a topic. */
export function touches({ group, transactionalId, topic, partition }: RequestChoice, part: Part): boolean {
  return (
    (group === undefined || group === part.group) &&
    (transactionalId === undefined || transactionalId === part.transactionalId) &&
    (topic === undefined || topic === part.topic || part.isAllTopics) &&
    (partition === undefined || partition === (part.partition ?? partition))
  );
}
