/** Injects errors into some resources of a request (groups, topics, partitions) and leaves the others unchanged. */
import { ErrorCode, type ErrorName } from '../../../common/protocol/error-codes.ts';
import type { TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import {
  covers,
  elementsOf,
  type NestingLevel,
  type RequestResource,
  resourceOfElement,
  type Struct,
  TOPIC_RESOURCE,
} from './request-resources.ts';
import type { FaultRule } from './types.ts';

/** The fields that must be -1 in a failed element, although their default is 0. */
const SENTINEL_VALUES = {
  baseOffset: -1,
  highWatermark: -1,
  lowWatermark: -1,
  committedOffset: -1,
  nodeId: -1,
  port: -1,
};

export function errorCodeOfRule({ error }: FaultRule): number {
  return ErrorCode[error as ErrorName];
}

/** Edits decoded requests and responses of one API version. */
export class PartialErrorInjector {
  readonly #version: number;
  readonly #topicNameOf: TopicNameResolver;

  constructor(version: number, topicNameOf: TopicNameResolver) {
    this.#version = version;
    this.#topicNameOf = topicNameOf;
  }

  /** Removes the resources that a rule covers from a request. Returns true when that has emptied the list. */
  remove(parent: unknown, level: NestingLevel | undefined, parentResource: RequestResource, rule: FaultRule): boolean {
    const elements = level && elementsOf(parent, level);
    if (level === undefined || !elements || elements.length === 0) return false;
    const remaining = elements.filter((element) => {
      const resource = resourceOfElement(parentResource, level, element, this.#topicNameOf);
      return !covers(rule, resource) && !this.remove(element, level.inner, resource, rule);
    });
    (parent as Struct)[level.arrayField] = remaining;
    return remaining.length === 0;
  }

  /** Adds an element to a response for each resource that it lacks. */
  addMissing(
    parent: Struct,
    level: NestingLevel | undefined,
    parentResource: RequestResource,
    resources: readonly RequestResource[],
  ): void {
    if (level === undefined) return;
    const resourcesByKey = new Map<unknown, RequestResource[]>();
    for (const resource of resources) {
      const key = keyOf(level, resource);
      if (key !== undefined && resourcesByKey.get(key)?.push(resource) === undefined)
        resourcesByKey.set(key, [resource]);
    }
    const elements = [...((elementsOf(parent, level) ?? []) as Struct[])];
    const byKey = new Map(
      elements.map((it) => [keyOf(level, resourceOfElement(parentResource, level, it, this.#topicNameOf)), it]),
    );
    for (const [key, inner] of resourcesByKey) {
      const element = byKey.get(key) ?? this.#createElement(level, inner[0] ?? parentResource);
      if (!byKey.has(key)) elements.push(element);
      this.addMissing(
        element,
        level.inner,
        resourceOfElement(parentResource, level, element, this.#topicNameOf),
        inner,
      );
    }
    parent[level.arrayField] = elements;
  }

  /** Puts the error of a rule into the outermost elements of a response that the rule covers, and that have a field for it. */
  fail(parent: Struct, level: NestingLevel | undefined, parentResource: RequestResource, rule: FaultRule): void {
    if (level === undefined) return;
    const hasError = 'errorCode' in level.fields || 'partitionErrorCode' in level.fields;
    parent[level.arrayField] = ((elementsOf(parent, level) ?? []) as Struct[]).map((element) => {
      const resource = resourceOfElement(parentResource, level, element, this.#topicNameOf);
      if (hasError && covers(rule, resource)) return this.#failedElement(level, resource, element, rule);
      this.fail(element, level.inner, resource, rule);
      return element;
    });
  }

  #failedElement(level: NestingLevel, resource: RequestResource, element: Struct, rule: FaultRule): Struct {
    const errorCode = errorCodeOfRule(rule);
    // A partition in the metadata keeps its replicas.
    if ('isrNodes' in level.fields)
      return { ...element, errorCode, ...(rule.error === 'LEADER_NOT_AVAILABLE' && { leaderId: -1 }) };
    const { acknowledgeErrorCode } = element;
    return this.#createElement(level, resource, {
      ...SENTINEL_VALUES,
      errorCode,
      partitionErrorCode: errorCode,
      acknowledgeErrorCode,
    });
  }

  /** A new response element for a resource. APIs differ in their field names, so it takes those that the schema has. */
  #createElement({ kind, fields }: NestingLevel, resource: RequestResource, extraFields: Struct = {}): Struct {
    const { group, transactionalId, topic, topicId, partition } = resource;
    const names = {
      outer: {},
      groups: { groupId: group, key: group },
      transactions: { transactionalId, key: transactionalId },
      topics: { name: topic, topic, topicName: topic, topicId, resourceName: topic, resourceType: TOPIC_RESOURCE },
      partitions: { partitionIndex: partition, index: partition, partition, partitionId: partition },
    };
    return Object.fromEntries(
      Object.entries({ ...names[kind], ...extraFields }).filter(([name]) => {
        const field = fields[name];
        return field !== undefined && includesVersion(field.versions, this.#version);
      }),
    );
  }
}

function keyOf(
  { kind }: NestingLevel,
  { group, transactionalId, topic, topicId, partition }: RequestResource,
): unknown {
  if (kind === 'transactions') return transactionalId;
  return kind === 'groups' ? group : kind === 'topics' ? (topic ?? topicId) : partition;
}
