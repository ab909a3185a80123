/** Records JSON output, and compares it. A later release may add fields, and nothing else. */

/** The fields that differ between runs, and those with prose. Only their types are recorded. */
const MASKED_FIELDS: ReadonlySet<string> = new Set([
  ...'pid port controllerPort clusterId topicId directoryId sizeBytes lagMs sinceMs metadataLag controllerEpoch'.split(
    ' ',
  ),
  ...'error description sentence summary label evidence checked unchecked command commandPurpose startCommand line'.split(
    ' ',
  ),
  ...['message', 'hint', 'reasons'],
]);

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

function placeholderFor(value: unknown): string | undefined {
  if (typeof value === 'string' || typeof value === 'number') return `<${typeof value}>`;
  return Array.isArray(value) && value.every((item) => typeof item === 'string') ? '<strings>' : undefined;
}

/** One line of JSON, with a placeholder for each value that may change. */
export function maskJson(value: unknown): string {
  return JSON.stringify(value, (field, inner) => {
    const isEnumerated = typeof inner === 'string' && /^[A-Z_]+$/.test(inner);
    // A later release may know an outcome that this one does not.
    const mayChange = (MASKED_FIELDS.has(field) && !isEnumerated) || (field === 'outcome' && inner === 'unknown');
    return mayChange ? (placeholderFor(inner) ?? inner) : inner;
  });
}

/** Returns undefined unless each text is one JSON value. */
export function parseEach(texts: readonly string[]): unknown[] | undefined {
  try {
    return texts.map((text) => JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function jsonDifferences(recorded: unknown, actual: unknown, path = ''): string[] {
  if (isObject(recorded) && isObject(actual))
    return Object.keys(recorded).flatMap((key) => jsonDifferences(recorded[key], actual[key], `${path}.${key}`));
  if (Array.isArray(recorded) && Array.isArray(actual) && recorded.length === actual.length)
    return recorded.flatMap((item, i) => jsonDifferences(item, actual[i], `${path}[${i}]`));
  if (recorded === actual || recorded === placeholderFor(actual)) return [];
  return [`${path || '.'} was ${JSON.stringify(recorded)}, and is ${JSON.stringify(actual) ?? 'missing'}`];
}
