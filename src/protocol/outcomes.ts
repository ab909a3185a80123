/**
 * Finds the error codes in any response, and the resources they apply to. It is schema-driven, so a new API needs no
 * change here.
 */
import { type Uuid, ZERO_UUID } from '../base/uuid.ts';
import type { Field, Fields, MessageSchema } from './schema.ts';
import { includesVersion } from './versions.ts';

type Struct = Readonly<Record<string, unknown>>;

/** The resource that an error code applies to. */
export interface Subject {
  readonly topic: string | null;
  readonly partition: number | null;
  readonly group: string | null;
  readonly transactionalId: string | null;
}

export interface OutcomeVisitor {
  /** Returns the name of a topic; newer responses have only ids. */
  topicName(topicId: Uuid): string;
  /** Called for each error code, including NONE. */
  outcome(code: number, subject: Subject, message: string | null): void;
}

const NO_SUBJECT: Subject = { topic: null, partition: null, group: null, transactionalId: null };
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
export function visitOutcomes(
  schema: MessageSchema,
  version: number,
  request: object,
  response: object,
  visitor: OutcomeVisitor,
): void {
  const { keyType, v3AndBelowTransactionalId } = request as Struct;
  const subjectIn = (value: Struct, outer: Subject): Subject => {
    const { key, topicId, resourceType, resourceName } = value;
    const named = (type: number) => (resourceType === type ? text(resourceName) : null);
    const ofId = typeof topicId === 'string' && topicId !== ZERO_UUID ? topicId : undefined;
    const partition = value['partitionIndex'] ?? value['partition'] ?? value['index'] ?? value['partitionId'];
    return {
      topic:
        text(value['topicName']) ??
        text(value['topic']) ??
        text(value['name']) ??
        named(TOPIC_RESOURCE) ??
        (ofId === undefined ? outer.topic : visitor.topicName(ofId)),
      partition: typeof partition === 'number' ? partition : outer.partition,
      group:
        text(value['groupId']) ?? named(GROUP_CONFIG_RESOURCE) ?? (keyType === 0 ? text(key) : null) ?? outer.group,
      transactionalId:
        text(value['transactionalId']) ?? (keyType === TRANSACTION_KEY ? text(key) : null) ?? outer.transactionalId,
    };
  };
  const visit = ({ codes, inner }: Shape, value: Struct, outer: Subject, outerCode: number): void => {
    const subject = subjectIn(value, outer);
    let ownCode = outerCode;
    for (const { name, messageName, versions } of codes) {
      const code = Number(value[name] ?? 0);
      if (!includesVersion(versions, version) || (outerCode !== 0 && (code === outerCode || code === 0))) continue;
      visitor.outcome(code, subject, code === 0 ? null : (text(value['reason']) ?? text(value[messageName])));
      ownCode ||= code;
    }
    for (const { name, shape, versions } of inner) {
      const child = value[name];
      if (!child || !includesVersion(versions, version)) continue;
      for (const element of Array.isArray(child) ? child : [child]) visit(shape, element, subject, ownCode);
    }
  };
  const root = subjectIn(request as Struct, { ...NO_SUBJECT, transactionalId: text(v3AndBelowTransactionalId) });
  visit(shapeOf(schema.fields), response as Struct, { ...root, topic: null }, 0);
}

function text(value: unknown): string | null {
  return typeof value === 'string' && value !== '' ? value : null;
}

/** The error code fields of a struct, and its nested structs that contain any. */
interface Shape {
  readonly codes: readonly (Pick<Field, 'versions'> & { readonly name: string; readonly messageName: string })[];
  readonly inner: readonly (Pick<Field, 'versions'> & { readonly name: string; readonly shape: Shape })[];
}

const shapes = new WeakMap<Fields, Shape>();

function shapeOf(fields: Fields): Shape {
  const known = shapes.get(fields);
  if (known !== undefined) return known;
  const entries = Object.entries(fields);
  const shape: Shape = {
    codes: entries.flatMap(([name, field]) =>
      isErrorCodeField(name, field)
        ? { name, messageName: name.replace(/Code$/, 'Message'), versions: field.versions }
        : [],
    ),
    inner: entries.flatMap(([name, field]) => {
      const members = (field.element ?? field).fields;
      const own = members && shapeOf(members);
      return own && own.codes.length + own.inner.length > 0 ? { name, shape: own, versions: field.versions } : [];
    }),
  };
  shapes.set(fields, shape);
  return shape;
}
