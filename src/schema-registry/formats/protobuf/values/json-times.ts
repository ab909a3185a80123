/** The well-known types that are strings in JSON. */

import type { LosslessJson } from '../../../../common/base/text/json-values.ts';
import { parseInstant } from '../../../../common/base/text/timestamps.ts';
import { type JsonPath, mismatchError } from '../../mismatch.ts';
import type { MessageObject } from './message-encoder.ts';

const DURATION = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/;
/** 10,000 years. */
export const MAX_DURATION_SECONDS = 315_576_000_000n;

export function readTimestamp(value: LosslessJson, path: JsonPath | undefined): MessageObject {
  // The years 1 to 9999.
  const instant = typeof value === 'string' && /^(?!0000)\d{4}-/.test(value) ? parseInstant(value) : undefined;
  if (instant === undefined || instant.seconds < -62_135_596_800n || instant.seconds > 253_402_300_799n)
    throw mismatchError(path, 'a time like "2024-02-29T12:30:00Z"', value);
  return withoutZeros({ ...instant });
}

export function readDuration(value: LosslessJson, path: JsonPath | undefined): MessageObject {
  const match = typeof value === 'string' ? DURATION.exec(value) : null;
  if (match === null) throw mismatchError(path, 'a duration like "1.500s"', value);
  const [, sign = '', seconds = '', fraction = ''] = match;
  if (BigInt(seconds) > MAX_DURATION_SECONDS) throw mismatchError(path, 'a duration of up to 10,000 years', value);
  const nanos = Number(fraction.padEnd(9, '0'));
  return withoutZeros({ seconds: BigInt(`${sign}${seconds}`), nanos: sign === '' ? nanos : -nanos });
}

/** Field paths are camelCase in JSON and snake_case in a message. */
export function readFieldMask(value: LosslessJson, path: JsonPath | undefined): MessageObject {
  if (typeof value !== 'string') throw mismatchError(path, 'the names of fields with commas between them', value);
  const paths = value.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return { paths: paths === '' ? [] : paths.split(',') };
}

function withoutZeros({ seconds, nanos }: { seconds: bigint; nanos: number }): MessageObject {
  return { ...(seconds === 0n ? {} : { seconds }), ...(nanos === 0 ? {} : { nanos }) };
}
