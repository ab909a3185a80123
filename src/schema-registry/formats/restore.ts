/**
 * Undoes the side effects of JSON editing tools, using the text before the edit: jq 1.6 and JavaScript round
 * 202601180000000014, write 1.10 as 1.1, and can reorder keys.
 */

import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { canonicalNumber } from '../../common/base/text/decimal.ts';
import { AS_WRITTEN, JsonNumber, type LosslessJson, printJson } from '../../common/base/text/json-values.ts';
import { tryParseJson } from './json-text.ts';
import { formatJsonPath, type JsonPath } from './mismatch.ts';

export interface JsonRestoreOptions {
  /**
   * An unedited copy of the original that passed through the same tool; a number that is intact there was not rounded.
   */
  readonly roundTripped?: string | undefined;
  /** False when numbers stay as the edited text has them. */
  readonly restoreNumbers?: boolean | undefined;
  /** Called when restoring changes a number's value, not only its notation. The user may have meant the rounded one. */
  readonly onNumberRestored?: ((written: string, restored: string) => void) | undefined;
}

/**
 * Returns `original` itself when nothing else has changed, and otherwise the edited text with the original's numbers and order.
 * Throws Error when a rounded number could be one of several.
 */
export function restoreUnedited(edited: string, original: string, options: JsonRestoreOptions = {}): string {
  const { roundTripped } = options;
  if (edited === original) return original;
  const [value, before] = [tryParseJson(edited), tryParseJson(original)];
  if (value === undefined || before === undefined) return edited;
  const [valueText, beforeText] = [print(value), print(before)];
  if (valueText === beforeText) return original;
  const copy = roundTripped === undefined ? undefined : tryParseJson(roundTripped);
  if (copy !== undefined && print(copy) === beforeText) return edited;
  const restored = print(new Restorer(before, copy, options).restore(value, before, true, undefined));
  return restored === beforeText ? original : restored === valueText ? edited : restored;
}

const print = (value: LosslessJson): string => printJson(value, AS_WRITTEN);

/** Gives the same text for values that differ only by rounding or key order. */
const printNormalized = (value: LosslessJson): string =>
  printJson(value, {
    number: (text) => String(Math.max(-Number.MAX_VALUE, Math.min(Number(text), Number.MAX_VALUE))),
    sorted: true,
  });

function numbersIn(value: LosslessJson | undefined, found = new Set<string>()): Set<string> {
  if (value instanceof JsonNumber) found.add(value.text);
  else if (value instanceof Map || Array.isArray(value)) for (const part of value.values()) numbersIn(part, found);
  return found;
}

/** The canonical forms that a number can have after a round trip through a double. */
function roundedForms(text: string): string[] {
  const double = Math.max(-Number.MAX_VALUE, Math.min(Number(text), Number.MAX_VALUE));
  return [String(double), double.toPrecision(17)].map(canonicalNumber);
}

class Restorer {
  /** The original numbers that the tool is known to preserve. */
  readonly #preserved: ReadonlySet<string>;
  /** The original numbers by the forms that they may have become. */
  readonly #sources = new Map<string, Map<string, string>>();
  readonly #options: JsonRestoreOptions;

  constructor(original: LosslessJson, roundTripped: LosslessJson | undefined, options: JsonRestoreOptions) {
    this.#options = options;
    this.#preserved = numbersIn(roundTripped);
    for (const text of numbersIn(original)) {
      const canonical = canonicalNumber(text);
      // A number that a double holds exactly maps to itself. It is listed, because a longer number may round to the same form.
      for (const form of this.#preserved.has(text) ? [canonical] : roundedForms(text)) {
        getOrInsert(this.#sources, form, () => new Map()).set(canonical, text);
      }
    }
  }

  /** `isInPlace` is false within a list that was changed, because its items may have moved. */
  restore(
    value: LosslessJson,
    original: LosslessJson | undefined,
    isInPlace: boolean,
    path: JsonPath | undefined,
  ): LosslessJson {
    if (value === null || value instanceof JsonNumber) {
      if (this.#options.restoreNumbers === false) return value;
      const restored = this.#number(value, original, isInPlace, path);
      const written = value?.text ?? 'null';
      if (
        restored !== value &&
        restored instanceof JsonNumber &&
        canonicalNumber(restored.text) !== canonicalNumber(written)
      )
        this.#options.onNumberRestored?.(written, restored.text);
      return restored;
    }
    if (Array.isArray(value)) {
      const items = Array.isArray(original) ? original : [];
      const isSame = isInPlace && items.length === value.length && printNormalized(items) === printNormalized(value);
      return value.map((item, name) => this.restore(item, items[name], isSame, { parent: path, name }));
    }
    if (!(value instanceof Map)) return value;
    const members = original instanceof Map ? original : new Map<string, LosslessJson>();
    const names = new Set([...members.keys(), ...value.keys()].filter((name) => value.has(name)));
    return new Map(
      [...names].map((name) => [
        name,
        this.restore(value.get(name) ?? null, members.get(name), isInPlace, { parent: path, name }),
      ]),
    );
  }

  #number(
    value: JsonNumber | null,
    original: LosslessJson | undefined,
    isInPlace: boolean,
    path: JsonPath | undefined,
  ): LosslessJson {
    if (value === null) {
      // JavaScript writes a number that is too large for it as null.
      const isTooLarge = original instanceof JsonNumber && !Number.isFinite(Number(original.text));
      return isTooLarge && !this.#preserved.has(original.text) ? original : value;
    }
    const canonical = canonicalNumber(value.text);
    const sources = this.#sources.get(canonical);
    if (sources === undefined) return value;
    const matchesOriginal = original instanceof JsonNumber && sources.has(canonicalNumber(original.text));
    if (matchesOriginal && (isInPlace || sources.size === 1))
      return this.#preserved.has(original.text) ? value : original;
    // A short number at another path is a deliberate edit, even if a long one rounds to it.
    const [first = value.text, second] = sources.values();
    if (!matchesOriginal && canonical.replace(/^-|e.*/g, '').length < 10 && Math.abs(Number(value.text)) < 2 ** 53)
      return value;
    if (second === undefined) return sources.has(canonical) ? value : new JsonNumber(first);
    throw new Error(
      `${formatJsonPath(path)}: ${value.text} was rounded from ${first} or ${second}; edit with a program that keeps long numbers, such as jq 1.7`,
    );
  }
}
