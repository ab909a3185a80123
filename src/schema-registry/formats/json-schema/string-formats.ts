/** The values of the keyword `format` that are validated. Others are ignored, as the specification allows. */

import { isIPv4, isIPv6 } from 'node:net';
import { parseInstant } from '../../../common/base/text/timestamps.ts';

const TIME = /^([01]\d|2[0-3]):([0-5]\d):([0-5]\d|60)(?:\.\d+)?(?:z|([+-])([01]\d|2[0-3]):([0-5]\d))$/i;
const LABEL = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i;
const NOT_IN_URI = /[^\w\-.~:/?#[\]@!$&'()*+,;=%]|%(?![\da-f]{2})/i;
const MINUTES_A_DAY = 1440;

function isDate(text: string): boolean {
  return /^\d{4}-\d\d-\d\d$/.test(text) && parseInstant(`${text}T00:00:00Z`) !== undefined;
}

function isTime(text: string): boolean {
  const [, hours, minutes, seconds, sign = '+', zoneHours = 0, zoneMinutes = 0] = TIME.exec(text) ?? [];
  if (seconds !== '60') return seconds !== undefined;
  // A leap second ends a day in UTC.
  const zone = Number(`${sign}1`) * (Number(zoneHours) * 60 + Number(zoneMinutes));
  return (Number(hours) * 60 + Number(minutes) - zone + 1) % MINUTES_A_DAY === 0;
}

function isHostname(text: string): boolean {
  return text.length <= 253 && text.split('.').every((label) => LABEL.test(label));
}

function isEmail(text: string): boolean {
  const at = text.lastIndexOf('@');
  const [local, host] = [text.slice(0, at), text.slice(at + 1)];
  const isLocal = /^".*"$/.test(local) || local.split('.').every((atom) => /^[\w!#$%&'*+/=?^`{|}~-]+$/.test(atom));
  const address = /^\[(?:IPv6:)?(.*)\]$/.exec(host)?.[1];
  return at > 0 && isLocal && (address === undefined ? isHostname(host) : isIPv4(address) || isIPv6(address));
}

const isPointer = (text: string): boolean => (text === '' || text.startsWith('/')) && !/~(?![01])/.test(text);

/** Each format with the first draft that has it. */
const STRING_FORMATS = new Map<string, readonly [number, (text: string) => boolean]>([
  ['date-time', [4, (text) => isDate(text.slice(0, 10)) && /^t$/i.test(text.charAt(10)) && isTime(text.slice(11))]],
  ['email', [4, isEmail]],
  ['hostname', [4, isHostname]],
  ['ipv4', [4, isIPv4]],
  ['ipv6', [4, (text) => isIPv6(text) && !text.includes('%')]],
  ['uri', [4, (text) => /^[a-z][a-z\d+.-]*:/i.test(text) && !NOT_IN_URI.test(text)]],
  ['uri-reference', [6, (text) => !NOT_IN_URI.test(text)]],
  ['json-pointer', [6, isPointer]],
  ['date', [7, isDate]],
  ['time', [7, isTime]],
]);

/** Confluent's serializers read a schema without `$schema` as draft 7. */
export function matchesFormat(text: string, format: string, draft = 7): boolean {
  const entry = STRING_FORMATS.get(format);
  if (entry === undefined) return true;
  const [firstDraft, matches] = entry;
  return draft < firstDraft || matches(text);
}
