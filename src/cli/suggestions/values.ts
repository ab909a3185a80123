/** Tells from the look of a value, and from the name that a usage gives it, where the value can stand. */

export type ValueKind = 'number' | 'duration' | 'pair' | 'address' | 'file' | 'name' | 'text';

const KINDS: readonly (readonly [ValueKind, RegExp])[] = [
  ['number', /^[+-]?\d+$/],
  ['duration', /^\d+(?:ms|[smhdw]|(?:sec|second|min|minute|hour|day|week)s?)$|^\d{4}-\d\d-\d\d/],
  ['pair', /^[a-z][\w.-]*=/i],
  ['address', /^\S+:\d{2,5}$/],
  ['file', /^\.*\/|^[\w./-]+\.(?:jsonl?|ndjson|txt|csv|ya?ml|avsc|proto|properties)$/],
  ['name', /^[\w*][\w.*-]*$/],
];

export const kindOf = (text: string): ValueKind => KINDS.find(([, pattern]) => pattern.test(text))?.[0] ?? 'text';

/** By the name of a value in a usage. The first match counts. */
const ACCEPTED_KINDS: readonly (readonly [RegExp, readonly ValueKind[]])[] = [
  [/^(?:text|key|search|pattern)$/, ['text', 'name', 'number', 'pair', 'duration', 'address']],
  [/^(?:n|count|node|nodes|partitions?|id|port)$/, ['number']],
  [/^(?:time|duration)$/, ['duration', 'number']],
  [/config$|=/, ['pair']],
  [/\bfile|path/, ['file']],
  [/^host:port$/, ['address']],
  [/^(?:topic|group|name|principal|user|subject|instance|profile|services?)$/, ['name']],
];

/** Undefined for a value of which only its command knows the form. */
export function acceptedKinds(valueName: string): readonly ValueKind[] | undefined {
  return ACCEPTED_KINDS.find(([pattern]) => pattern.test(valueName))?.[1];
}
