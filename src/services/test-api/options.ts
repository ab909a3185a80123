/** Error messages for unknown options and fields. */
import { KafkaError } from '../../common/base/kafka-error.ts';
import { closestNames, resolveAlias } from '../../common/base/text/closest.ts';

const MAX_DISPLAY_LENGTH = 200;

/** Formats user input for an error message, truncated. */
export function formatInput(value: unknown): string {
  const isPlain = typeof value !== 'string' && (typeof value !== 'object' || value === null);
  const text = isPlain
    ? String(value)
    : JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part));
  return text.length > MAX_DISPLAY_LENGTH ? `${text.slice(0, MAX_DISPLAY_LENGTH)}…` : text;
}

/** The known name that a user probably meant. */
export function suggestName(input: string, known: readonly string[]): string | undefined {
  // Any two short names are within the edit distance.
  return resolveAlias(input, known) ?? (input.length > 2 ? closestNames(input.slice(0, 100), known)[0] : undefined);
}

/** An error message for each name in `options` that is not in `known`. */
export function unknownOptionMessages(owner: string, options: object, known: readonly string[]): string[] {
  return Object.keys(options)
    .filter((name) => !known.includes(name))
    .map((name) => {
      const similar = suggestName(name, known);
      const hint = similar === undefined ? `it takes ${known.join(', ') || 'none'}` : `did you mean ${similar}?`;
      return `${owner} takes no option ${formatInput(name)}; ${hint}`;
    });
}

/** An error message for the first unknown name in `options`; undefined when all names are in `known`. */
export function unknownOptionMessage(owner: string, options: object, known: readonly string[]): string | undefined {
  return unknownOptionMessages(owner, options, known)[0];
}

/** Throws KafkaError INVALID_REQUEST for unknown options. */
export function checkOptions(call: string, options: object, known: readonly string[]): void {
  const isObject = typeof options === 'object' && options !== null;
  const problem = isObject
    ? unknownOptionMessage(call, options, known)
    : `${call} takes its options as { ${known.join(', ')} }, received ${JSON.stringify(options)}`;
  if (problem !== undefined) throw new KafkaError('INVALID_REQUEST', problem);
}
