/** Injects errors into some resources of a request (groups, topics, partitions) and leaves the others unchanged. */
import { ErrorCode, type ErrorName } from '../../protocol/error-codes.ts';
import type { TopicNames } from '../../protocol/response-errors.ts';
import { includesVersion } from '../../protocol/versions.ts';
import { covers, elementsOf, type Level, type Part, partIn, type Struct, TOPIC_RESOURCE } from './parts.ts';
import type { FaultRule } from './types.ts';

/** The fields that must be -1 in a failed element, although their default is 0. */
const NONE = { baseOffset: -1, highWatermark: -1, lowWatermark: -1, committedOffset: -1, nodeId: -1, port: -1 };

export function errorCodeOfRule({ error }: FaultRule): number {
  return ErrorCode[error as ErrorName];
}

/** Changes decoded messages of one version. */
export class PartialErrors {
  readonly #version: number;
  readonly #topicNameOf: TopicNames;

  constructor(version: number, topicNameOf: TopicNames) {
    this.#version = version;
    this.#topicNameOf = topicNameOf;
  }

  /** Removes the resources that a rule covers from a request. Returns true when that has emptied the list. */
  remove(owner: unknown, level: Level | undefined, outer: Part, rule: FaultRule): boolean {
    const elements = level && elementsOf(owner, level);
    if (level === undefined || !elements || elements.length === 0) return false;
    const kept = elements.filter((element) => {
      const part = partIn(outer, level, element, this.#topicNameOf);
      return !covers(rule, part) && !this.remove(element, level.inner, part, rule);
    });
    (owner as Struct)[level.list] = kept;
    return kept.length === 0;
  }

  /** Adds an element to a response for each resource that it lacks. */
  complete(owner: Struct, level: Level | undefined, outer: Part, parts: readonly Part[]): void {
    if (level === undefined) return;
    const partsByKey = new Map<unknown, Part[]>();
    for (const part of parts) {
      const key = keyOf(level, part);
      if (key !== undefined && partsByKey.get(key)?.push(part) === undefined) partsByKey.set(key, [part]);
    }
    const elements = [...((elementsOf(owner, level) ?? []) as Struct[])];
    const byKey = new Map(elements.map((it) => [keyOf(level, partIn(outer, level, it, this.#topicNameOf)), it]));
    for (const [key, inner] of partsByKey) {
      const element = byKey.get(key) ?? this.#element(level, inner[0] ?? outer);
      if (!byKey.has(key)) elements.push(element);
      this.complete(element, level.inner, partIn(outer, level, element, this.#topicNameOf), inner);
    }
    owner[level.list] = elements;
  }

  /** Puts the error of a rule into the outermost elements of a response that the rule covers, and that have a field for it. */
  fail(owner: Struct, level: Level | undefined, outer: Part, rule: FaultRule): void {
    if (level === undefined) return;
    const hasError = 'errorCode' in level.fields || 'partitionErrorCode' in level.fields;
    owner[level.list] = ((elementsOf(owner, level) ?? []) as Struct[]).map((element) => {
      const part = partIn(outer, level, element, this.#topicNameOf);
      if (hasError && covers(rule, part)) return this.#failed(level, part, element, rule);
      this.fail(element, level.inner, part, rule);
      return element;
    });
  }

  #failed(level: Level, part: Part, element: Struct, rule: FaultRule): Struct {
    const errorCode = errorCodeOfRule(rule);
    // A partition in the metadata keeps its replicas.
    if ('isrNodes' in level.fields)
      return { ...element, errorCode, ...(rule.error === 'LEADER_NOT_AVAILABLE' && { leaderId: -1 }) };
    const { acknowledgeErrorCode } = element;
    return this.#element(level, part, { ...NONE, errorCode, partitionErrorCode: errorCode, acknowledgeErrorCode });
  }

  /** A new element for a part. APIs differ in the names of its fields, so it takes those that the schema has. */
  #element({ kind, fields }: Level, part: Part, more: Struct = {}): Struct {
    const { group, transactionalId, topic, topicId, partition } = part;
    const names = {
      outer: {},
      groups: { groupId: group, key: group },
      transactions: { transactionalId, key: transactionalId },
      topics: { name: topic, topic, topicName: topic, topicId, resourceName: topic, resourceType: TOPIC_RESOURCE },
      partitions: { partitionIndex: partition, index: partition, partition, partitionId: partition },
    };
    return Object.fromEntries(
      Object.entries({ ...names[kind], ...more }).filter(([name]) => {
        const field = fields[name];
        return field !== undefined && includesVersion(field.versions, this.#version);
      }),
    );
  }
}

function keyOf({ kind }: Level, { group, transactionalId, topic, topicId, partition }: Part): unknown {
  if (kind === 'transactions') return transactionalId;
  return kind === 'groups' ? group : kind === 'topics' ? (topic ?? topicId) : partition;
}
