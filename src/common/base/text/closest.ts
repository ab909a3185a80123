const INSERT_COST = 1;
const SUBSTITUTE_COST = 2;
const DELETE_COST = 4;
/** Names with at least this edit cost are not similar. */
const DISSIMILAR_COST = 7;

/** The cost of turning `from` into `to`, as git and argparse4j compute it: swapping two neighbours is free. */
function editCost(from: string, to: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, i) => i * INSERT_COST);
  for (let i = 1; i <= from.length; i++) {
    const current = [i];
    for (let j = 1; j <= to.length; j++) {
      const same = from[i - 1] === to[j - 1];
      let cost = (last[j - 1] ?? 0) + (same ? 0 : SUBSTITUTE_COST);
      if (i >= 2 && j >= 2 && !same && from[i - 2] === to[j - 1] && from[i - 1] === to[j - 2]) {
        cost = Math.min(cost, beforeLast[j - 2] ?? cost);
      }
      current[j] = Math.min(cost, (last[j] ?? 0) + DELETE_COST, (current[j - 1] ?? 0) + INSERT_COST);
    }
    beforeLast = last;
    last = current;
  }
  return last[to.length] ?? 0;
}

/** The names most similar to `word`, sorted; empty when none is similar. */
export function closestNames(word: string, names: readonly string[]): string[] {
  const costs = names.map((name) => ({ name, cost: name.startsWith(word) ? 0 : editCost(word, name) }));
  const lowest = Math.min(...costs.map(({ cost }) => cost));
  if (!(lowest < DISSIMILAR_COST)) return [];
  return costs
    .filter(({ cost }) => cost === lowest)
    .map(({ name }) => name)
    .sort();
}

/** The most similar of the names that users chose. Two short names such as `foo` and `bar` have a low cost, but nothing in common. */
export function closestName(word: string, names: readonly string[]): string | undefined {
  const isTypo = (name: string, cost = editCost(word, name)): boolean =>
    2 * cost <= word.length || (cost < word.length && differentLength(word, name) <= 2);
  return closestNames(word, names).find((name) => name.startsWith(word) || isTypo(name));
}

/** The longest part that may differ between a misspelled name and the right one. */
const MAX_DIFFERENT_LENGTH = 3;

/** The length of the part in which two names differ, without their common start and end. */
function differentLength(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length);
  let start = 0;
  while (start < shorter && a[start] === b[start]) start++;
  let end = 0;
  while (end < shorter - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
  return Math.max(a.length, b.length) - start - end;
}

/** The name that a person probably meant with a misspelled one; fast enough for thousands of names that clients chose. */
export function similarName(misspelled: string, names: Iterable<string>): string | undefined {
  const plain = (name: string) => name.toLowerCase().replaceAll(/[._]/g, '-');
  const normalized = plain(misspelled);
  let best: string | undefined;
  let bestLength = Math.min(MAX_DIFFERENT_LENGTH + 1, normalized.length / 2);
  for (const name of names) {
    if (name === misspelled || Math.abs(name.length - normalized.length) > MAX_DIFFERENT_LENGTH) continue;
    const length = differentLength(normalized, plain(name));
    if (length >= bestLength) continue;
    best = name;
    bestLength = length;
  }
  return best;
}

/** The names that other tools use for options and fields, in lower case and without separators. */
const ALIASES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    name: ['topic', 'topicname'],
    topic: ['topicname'],
    id: ['name', 'group', 'groupid'],
    group: ['groupid'],
    groups: ['consumergroups', 'offsets'],
    subject: ['name'],
    brokers: ['numbrokers'],
    partitions: ['numpartitions', 'partitioncount'],
    replicationFactor: ['replicas', 'replication', 'rf'],
    config: ['configs', 'properties'],
    configs: ['config', 'configentries', 'properties'],
    records: ['messages', 'data'],
    recordsFile: ['file', 'from', 'recordsfrom', 'jsonl'],
    file: ['path', 'schemafile'],
    type: ['schematype', 'format'],
    timestamp: ['time', 'ts', 'timestampms'],
    timeoutMs: ['timeout'],
    delayMs: ['delay'],
    value: ['payload'],
    keyBytes: ['keyencoding'],
    valueBytes: ['valueencoding'],
    valueEncoding: ['encoding'],
  }),
);

/** A name in lower case and without separators. */
export const normalizeName = (name: string): string => name.toLowerCase().replaceAll(/[\s._-]/g, '');

/** The known name that a word matches, ignoring case and separators, or as an alias. */
export function resolveAlias(word: string, known: readonly string[]): string | undefined {
  const plain = normalizeName(word);
  return known.find((name) => normalizeName(name) === plain || ALIASES.get(name)?.includes(plain));
}
