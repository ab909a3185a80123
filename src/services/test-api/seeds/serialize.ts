/** Serializes a seed object to JSON without loss. Structural errors are left for the parser to report. */
import { isObject } from '../../../common/base/json-object.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';

const base64 = (view: ArrayBufferView): string =>
  Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString('base64');

/** Throws KafkaError INVALID_REQUEST for a value that JSON would change or lose. */
function stringifyLossless(value: unknown): string {
  const throwInvalid = (name: string, problem: string): never => {
    throw new KafkaError('INVALID_REQUEST', `the seed has ${problem}${name === '' ? '' : ` in ${name}`}`);
  };
  const check = function (this: Record<string, unknown>, name: string, part: unknown): unknown {
    const kind = Object.prototype.toString.call(this[name]).slice('[object '.length, -1);
    if (typeof part === 'number' && !Number.isFinite(part)) throwInvalid(name, `${part}, which JSON cannot hold,`);
    if (typeof part === 'bigint') throwInvalid(name, 'a bigint, which must be given as a string,');
    if (/^(?:Map|Set|Function|Promise|Uint8Array)$/.test(kind))
      throwInvalid(name, `a ${kind}, which JSON cannot hold,`);
    return kind === 'Date' && part === null ? throwInvalid(name, 'an invalid date') : part;
  };
  try {
    return JSON.stringify(value, check);
  } catch (error) {
    throw error instanceof KafkaError
      ? error
      : new KafkaError('INVALID_REQUEST', `the seed is not valid JSON: ${error}`);
  }
}

function headerOf([name, value]: [string, unknown]): object {
  if (value === null || value === undefined) return { name, value: null };
  if (ArrayBuffer.isView(value)) return { name, value: base64(value) };
  return { name, value: base64(Buffer.from(typeof value === 'string' ? value : stringifyLossless(value))) };
}

function serializableRecord(record: unknown): unknown {
  if (!isObject(record)) return record;
  const fields = Object.entries(record).map(([name, value]) => {
    if ((name === 'key' || name === 'value') && ArrayBuffer.isView(value)) return [`${name}Bytes`, base64(value)];
    const hasBytes = name === 'headers' && isObject(value) && Object.values(value).some(ArrayBuffer.isView);
    return hasBytes ? ['headerBytes', Object.entries(value).map(headerOf)] : [name, value];
  });
  return Object.fromEntries(fields);
}

function serializableTopic(topic: unknown): unknown {
  if (!isObject(topic)) return topic;
  const { records, configs } = topic;
  for (const [name, value] of Object.entries(isObject(configs) ? configs : {})) {
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw new KafkaError('INVALID_REQUEST', `${name} of the seed must be in quotes when it is above 2^53`);
  }
  return Array.isArray(records) ? { ...topic, records: records.map(serializableRecord) } : topic;
}

/** The seed as JSON. Throws KafkaError INVALID_REQUEST. */
export function seedJson(seed: unknown): string {
  if (!isObject(seed))
    throw new KafkaError(
      'INVALID_REQUEST',
      `a seed is the path of a file or an object, received ${stringifyLossless(seed)}`,
    );
  const { topics } = seed;
  return stringifyLossless(Array.isArray(topics) ? { ...seed, topics: topics.map(serializableTopic) } : seed);
}
