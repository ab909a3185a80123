import { getOrInsert } from '../base/get-or-insert.ts';

/** The versions from `min` to `max`, both included. The range is empty when `min` > `max`. */
export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

/** The highest version number in the protocol. */
const MAX_VERSION = 32767;

// Thousands of fields use the same few dozen version strings.
const rangesByText = new Map<string, VersionRange>();

/** Reads `3-5`, `3+`, `3` or `none`. Throws RangeError for anything else. */
export function parseVersions(text: string): VersionRange {
  return getOrInsert(rangesByText, text, parse);
}

function parse(text: string): VersionRange {
  if (text === 'none') return { min: 0, max: -1 };
  const match = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text);
  if (match === null) throw new RangeError(`versions must have the form 3-5, 3+, 3 or none, received ${text}`);
  const min = Number(match[1]);
  if (match[2] === '+') return { min, max: MAX_VERSION };
  return { min, max: match[3] === undefined ? min : Number(match[3]) };
}

export function includesVersion(range: VersionRange, version: number): boolean {
  return version >= range.min && version <= range.max;
}
