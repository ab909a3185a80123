/**
 * Finds the error codes in any response, and the resources they apply to. It is schema-driven, so a new API needs no
 * change here.
 */
import { type Uuid, ZERO_UUID } from '../base/uuid.ts';
import type { Field, Fields, MessageSchema } from './schema.ts';
import { includesVersion } from './versions.ts';

type Struct = Readonly<Record<string, unknown>>;

/** The resource that an error code applies to. */
export interface ErrorResource {
  readonly topic: string | null;
  readonly partition: number | null;
  readonly group: string | null;
  readonly transactionalId: string | null;
}

export interface ErrorCodeVisitor {
  /** Returns the name of a topic; newer responses have only ids. */
  topicName(topicId: Uuid): string;
  /** Called for each error code, including NONE. */
  onErrorCode(code: number, resource: ErrorResource, message: string | null): void;
}

const NO_RESOURCE: ErrorResource = { topic: null, partition: null, group: null, transactionalId: null };
const TOPIC_RESOURCE = 2;
const GROUP_CONFIG_RESOURCE = 32;
const TRANSACTION_KEY = 1;

export function isErrorCodeField(name: string, { kind }: Field): boolean {
  return kind === 'int16' && /errorCode$/i.test(name);
}

/**
 * Visits each error code of a response, except one that only repeats the code of the enclosing struct. A handler may
 * put a `reason` beside a code, for a cause that Kafka's response does not carry.
 */
export function visitErrorCodes(
  schema: MessageSchema,
  version: number,
  request: object,
  response: object,
  visitor: ErrorCodeVisitor,
): void {
  const { keyType, v3AndBelowTransactionalId } = request as Struct;
  const resourceIn = (value: Struct, outer: ErrorResource): ErrorResource => {
    const { key, topicId, resourceType, resourceName } = value;
    const resourceNameIf = (type: number) => (resourceType === type ? nonEmptyString(resourceName) : null);
    const validTopicId = typeof topicId === 'string' && topicId !== ZERO_UUID ? topicId : undefined;
    const partition = value['partitionIndex'] ?? value['partition'] ?? value['index'] ?? value['partitionId'];
    return {
      topic:
        nonEmptyString(value['topicName']) ??
        nonEmptyString(value['topic']) ??
        nonEmptyString(value['name']) ??
        resourceNameIf(TOPIC_RESOURCE) ??
        (validTopicId === undefined ? outer.topic : visitor.topicName(validTopicId)),
      partition: typeof partition === 'number' ? partition : outer.partition,
      group:
        nonEmptyString(value['groupId']) ??
        resourceNameIf(GROUP_CONFIG_RESOURCE) ??
        (keyType === 0 ? nonEmptyString(key) : null) ??
        outer.group,
      transactionalId:
        nonEmptyString(value['transactionalId']) ??
        (keyType === TRANSACTION_KEY ? nonEmptyString(key) : null) ??
        outer.transactionalId,
    };
  };
  const visit = ({ codes, inner }: ErrorFieldLayout, value: Struct, outer: ErrorResource, outerCode: number): void => {
    const resource = resourceIn(value, outer);
    let ownCode = outerCode;
    for (const { name, messageName, versions } of codes) {
      const code = Number(value[name] ?? 0);
      if (!includesVersion(versions, version) || (outerCode !== 0 && (code === outerCode || code === 0))) continue;
      visitor.onErrorCode(
        code,
        resource,
        code === 0 ? null : (nonEmptyString(value['reason']) ?? nonEmptyString(value[messageName])),
      );
      ownCode ||= code;
    }
    for (const { name, layout, versions } of inner) {
      const child = value[name];
      if (!child || !includesVersion(versions, version)) continue;
      for (const element of Array.isArray(child) ? child : [child]) visit(layout, element, resource, ownCode);
    }
  };
  const root = resourceIn(request as Struct, {
    ...NO_RESOURCE,
    transactionalId: nonEmptyString(v3AndBelowTransactionalId),
  });
  visit(layoutOf(schema.fields), response as Struct, { ...root, topic: null }, 0);
}

function nonEmptyString(value: unknown): string | null {
  return typeof value === 'string' && value !== '' ? value : null;
}

/** The error code fields of a struct, and its nested structs that contain any. */
interface ErrorFieldLayout {
  readonly codes: readonly (Pick<Field, 'versions'> & { readonly name: string; readonly messageName: string })[];
  readonly inner: readonly (Pick<Field, 'versions'> & { readonly name: string; readonly layout: ErrorFieldLayout })[];
}

const layouts = new WeakMap<Fields, ErrorFieldLayout>();

function layoutOf(fields: Fields): ErrorFieldLayout {
  const cached = layouts.get(fields);
  if (cached !== undefined) return cached;
  const entries = Object.entries(fields);
  const layout: ErrorFieldLayout = {
    codes: entries.flatMap(([name, field]) =>
      isErrorCodeField(name, field)
        ? { name, messageName: name.replace(/Code$/, 'Message'), versions: field.versions }
        : [],
    ),
    inner: entries.flatMap(([name, field]) => {
      const members = (field.element ?? field).fields;
      const nestedLayout = members && layoutOf(members);
      return nestedLayout && nestedLayout.codes.length + nestedLayout.inner.length > 0
        ? { name, layout: nestedLayout, versions: field.versions }
        : [];
    }),
  };
  layouts.set(fields, layout);
  return layout;
}
