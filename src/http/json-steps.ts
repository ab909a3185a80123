import type { Steps } from '../common/base/async/steps.ts';

const ELEMENTS_PER_STEP = 200;

const isPlainObject = (value: unknown): value is object =>
  typeof value === 'object' &&
  value !== null &&
  Object.getPrototypeOf(value) === Object.prototype &&
  !('toJSON' in value);

function hasLongArray(value: unknown): value is object {
  if (Array.isArray(value)) return value.length > ELEMENTS_PER_STEP;
  return isPlainObject(value) && Object.values(value).some(hasLongArray);
}

/** The text of `JSON.stringify`. It yields within each long array that is not inside another array. */
export function* stringifyInSteps(value: unknown): Steps<string> {
  if (!hasLongArray(value)) return JSON.stringify(value);
  const parts: string[] = [];
  if (Array.isArray(value)) {
    // The array may change between two steps.
    const elements = [...value];
    for (let at = 0; at < elements.length; at += ELEMENTS_PER_STEP) {
      parts.push(JSON.stringify(elements.slice(at, at + ELEMENTS_PER_STEP)).slice(1, -1));
      yield;
    }
    return `[${parts.join()}]`;
  }
  for (const [name, field] of Object.entries(value)) {
    const text: string | undefined = yield* stringifyInSteps(field);
    if (text !== undefined) parts.push(`${JSON.stringify(name)}:${text}`);
  }
  return `{${parts.join()}}`;
}
