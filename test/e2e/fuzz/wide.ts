/** Creates requests with the largest arrays that a broker accepts. */
import { encodeRequest } from '../../../src/common/protocol/header.ts';
import type { Field, Fields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { includesVersion } from '../../../src/common/protocol/versions.ts';
import type { Body, GeneratedRequest, RequestGenerator } from './generator.ts';

/** A broker accepts at most 100,000 array elements in a request. */
const MAX_ELEMENTS = 99_000;
const LONG_NAME = 'w'.repeat(32_767);
const NUMBERS: ReadonlySet<string> = new Set(['int32', 'uint32', 'int64']);
const WAYS = ['with equal elements', 'with different elements', 'below a long name'] as const;

/** Yields several requests for each array of the message. In each of them, that array has all the elements. */
export async function* wideRequests(
  generatorFor: (path: string) => Promise<RequestGenerator>,
  schema: MessageSchema,
  version: number,
): AsyncIterable<GeneratedRequest> {
  for (const path of arrayPaths(schema.fields, version, schema.name)) {
    for (const way of WAYS) {
      const { body, slots } = (await generatorFor(path)).bodyWith(schema, version, path);
      for (const slot of slots) {
        if (slot.path === path) {
          const item = (slot.get() as unknown[])[0] ?? slot.field.element?.defaultValue;
          const count = Math.floor(MAX_ELEMENTS / countElements(item));
          const { element } = slot.field;
          const isDifferent = way === 'with different elements' && element !== undefined;
          slot.set(Array.from({ length: count }, (_, i) => (isDifferent ? withOtherIdentity(element, item, i) : item)));
          break;
        }
        const isAround = slot.field.kind === 'string' && !slot.path.startsWith(path);
        if (isAround && way === 'below a long name') slot.set(LONG_NAME);
      }
      const frame = Buffer.concat(encodeRequest(schema, version, 0, 'generated', body));
      yield { schema, version, body, changed: [`${path} ${way}`], frame };
    }
  }
}

function arrayPaths(fields: Fields, version: number, path: string): string[] {
  return Object.entries(fields).flatMap(([name, field]) => {
    if (!includesVersion(field.versions, version)) return [];
    const fieldPath = `${path}.${name}`;
    const inner = arrayPaths(field.fields ?? field.element?.fields ?? {}, version, fieldPath);
    return field.kind === 'array' ? [fieldPath, ...inner] : inner;
  });
}

/** Counts the array elements inside an element, including itself. */
function countElements(element: unknown): number {
  if (element === null || typeof element !== 'object' || ArrayBuffer.isView(element)) return 1;
  let count = 1;
  for (const member of Object.values(element)) {
    if (Array.isArray(member)) for (const item of member) count += countElements(item);
  }
  return count;
}

/** Returns a copy of the element with another name, id or number, if it has one. */
function withOtherIdentity(field: Field, element: unknown, i: number): unknown {
  if (field.kind === 'string') return `${element}${i}`;
  if (field.kind === 'uuid') return `${i.toString(36).padStart(21, '_')}A`;
  if (NUMBERS.has(field.kind)) return i;
  if (element === null || field.fields === undefined) return element;
  // Ranges of offsets must ascend.
  if ('lastOffset' in field.fields) return { ...(element as Body), firstOffset: 2 * i, lastOffset: 2 * i };
  const members = Object.entries(field.fields).filter(([name]) => Object.hasOwn(element as object, name));
  const [name, member] =
    members.find(([, { kind }]) => kind === 'string' || kind === 'uuid') ??
    members.find(([, { kind }]) => NUMBERS.has(kind)) ??
    [];
  if (name === undefined || member === undefined) return element;
  const value = (element as Body)[name];
  return { ...(element as Body), [name]: withOtherIdentity(member, value, i) };
}
