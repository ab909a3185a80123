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

export const STRING_FORMATS: ReadonlyMap<string, (text: string) => boolean> = new Map([
  ['date', isDate],
  ['time', isTime],
  ['date-time', (text) => isDate(text.slice(0, 10)) && /^t$/i.test(text.charAt(10)) && isTime(text.slice(11))],
  ['email', isEmail],
  ['hostname', isHostname],
  ['ipv4', isIPv4],
  ['ipv6', (text) => isIPv6(text) && !text.includes('%')],
  ['uri', (text) => /^[a-z][a-z\d+.-]*:/i.test(text) && !NOT_IN_URI.test(text)],
  ['uri-reference', (text) => !NOT_IN_URI.test(text)],
  ['json-pointer', isPointer],
  ['uuid', (text) => /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text)],
]);
