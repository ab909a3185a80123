import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { errorNameOf } from '../../../common/protocol/error-codes.ts';
import type { TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import type { WireJson } from '../api.ts';

const MAX_ITEMS = 20;
const MAX_TEXT_LENGTH = 300;
/** The number of values in one message. The rest is left out. */
const MAX_VALUES = 400;
/** Configs whose values are secrets, such as `ssl.keystore.password`. */
const SECRET_CONFIG = /password|passphrase|secret|jaas|credential|token|certificate|\.key$/i;

/**
 * Turns a decoded message into a short JSON value. Bytes are only described: they are records, passwords and tokens, or data of
 * the client library.
 */
export function toShortJson(
  message: unknown,
  describe: (bytes: Buffer) => string,
  topicNameOf: TopicNameResolver,
): WireJson {
  let valuesLeft = MAX_VALUES;
  const shorten = (value: unknown, name: string): WireJson => {
    valuesLeft--;
    switch (typeof value) {
      case 'string':
        if (name === 'topicId') return topicText(value, topicNameOf(value));
        return value.length > MAX_TEXT_LENGTH ? `${value.slice(0, MAX_TEXT_LENGTH)}…` : value;
      case 'number':
        if (name === 'errorCode' && value !== 0) return `${value} ${errorNameOf(value)}`;
        // INT64_MAX and INT64_MIN.
        return Number.isFinite(value) ? value : value > 0 ? 'the largest number' : 'the smallest number';
      case 'boolean':
        return value;
      default:
    }
    if (value === null || value === undefined) return null;
    if (Buffer.isBuffer(value)) return describe(value);
    if (Array.isArray(value)) return shortenArray(value, name);
    return shortenFields(value as Readonly<Record<string, unknown>>);
  };
  const shortenArray = (items: readonly unknown[], name: string): WireJson => {
    const result: WireJson[] = [];
    for (const item of items) {
      if (result.length >= MAX_ITEMS || valuesLeft <= 0) break;
      result.push(shorten(item, name));
    }
    if (result.length < items.length) result.push(`… ${items.length - result.length} more`);
    return result;
  };
  const shortenFields = (fields: Readonly<Record<string, unknown>>): WireJson => {
    const result: Record<string, WireJson> = {};
    const isSecret = typeof fields['name'] === 'string' && SECRET_CONFIG.test(fields['name']);
    for (const [name, value] of Object.entries(fields)) {
      // Versions without topic ids have this value.
      if (value === undefined || (name === 'topicId' && value === ZERO_UUID)) continue;
      result[name] = isSecret && name === 'value' && value !== null ? 'hidden' : shorten(value, name);
    }
    return result;
  };
  return shorten(message, '');
}

function topicText(topicId: string, name: string | undefined): string {
  return name === undefined ? topicId : `${topicId} (${name})`;
}
