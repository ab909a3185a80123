/** Compares the words that a user typed with those of the declarations. A word for only one command belongs to its `keywords`. */

/** For a word of the declarations, the words that users type in its place. */
export const SYNONYMS: Readonly<Record<string, string>> = {
  list: 'ls show get ps display view',
  describe: 'desc inspect show info get view display detail stat status check',
  create: 'add new make mk touch setup init register',
  delete: 'remove rm del drop destroy erase kill nuke',
  purge: 'delete destroy wipe',
  register: 'push upload publish put',
  alter: 'edit update change modify set patch configure',
  set: 'edit change modify configure',
  start: 'up run launch boot spin serve daemon',
  stop: 'down halt shutdown shut quit terminate exit off',
  grow: 'resize scale expand extend increase repartition add more',
  copy: 'cp clone duplicate mirror pipe',
  export: 'backup dump save download',
  import: 'restore load upload ingest',
  search: 'grep find filter match query',
  first: 'head oldest earliest take sample',
  newest: 'last latest recent',
  follow: 'monitor watch live stream attach listen',
  skip: 'fast forward advance jump',
  rewind: 'reset seek back rollback replay reprocess',
  generate: 'random fake fill populate dummy mock sample gen seed',
  measure: 'bench benchmark perf performance loadtest stress throughput speed',
  delay: 'latency slow',
  compact: 'compacted compaction',
  retention: 'ttl retain keep expire expiry',
  topic: 'queue',
  record: 'message msg',
  value: 'message msg payload body text',
  group: 'consumer consumergroup cg subscriber subscription',
  broker: 'node server size',
  node: 'broker server',
  instance: 'container broker server',
  config: 'setting property configuration conf option prop env',
  acl: 'permission right access privilege',
  transaction: 'txn tx',
  schema: 'subject registry sr',
  principal: 'user as',
  profile: 'context environment ctx',
  replication: 'replica rf',
  beginning: 'earliest oldest start all begin',
  end: 'latest newest now last',
  max: 'limit count first head take num number',
  exit: 'once end eof timeout',
  since: 'after from time',
  until: 'before',
  yes: 'force',
  ephemeral: 'temp temporary tmp memory rm',
};

/** Words that carry no meaning here, and are no names. */
export const FILLERS = new Set(
  `a an the my me of for with and as at by is are in into on from to do which what that it its each every can be how
  please help man kafka local security system`.split(/\s+/),
);

/** Verbs that fit every command that only reads. */
export const READ_VERBS = new Set('show get list ls view display see print check find'.split(' '));

/** The words with which a user asks for a deletion. Only they lead to a command that deletes. */
const DELETION =
  /^(?:delete|del|remove|rm|drop|destroy|erase|nuke|forget|purge|prune|wipe|empty|truncate|trim|clear|clean|cleanup|flush|revoke|unset|decommission|teardown|recreate|drain|compact|down)$/;

/** The lower-case singular. */
export function stem(word: string): string {
  return word
    .toLowerCase()
    .replace(/(?<=..)ies$/, 'y')
    .replace(/(?<=ss)es$|(?<=.[^sui])s$/, '');
}

/** The stems in a text or in a name such as `add-broker` or `createTopic`. */
export function stemsOf(text: string): string[] {
  return (text.match(/[A-Z]?[a-z]+|[A-Z]+s?|\d+/g) ?? []).map(stem);
}

export const meansDeletion = (typed: string): boolean => DELETION.test(typed);

/** True when two words have the same first letter, and the others in another order. */
function isSwapped(typed: string, word: string): boolean {
  return typed.length > 3 && typed[0] === word[0] && [...typed].sort().join() === [...word].sort().join();
}

/** True when two words differ by one missing, added or changed letter after the first. */
function isTypo(typed: string, word: string): boolean {
  if (typed.length < 3 || word.length < 4 || typed[0] !== word[0]) return false;
  let start = 0;
  while (start < typed.length && typed[start] === word[start]) start++;
  const [a, b] = [typed.slice(start), word.slice(start)];
  return a.slice(1) === b || a === b.slice(1) || a.slice(1) === b.slice(1);
}

const MEANINGS = new Map<string, string[]>();
for (const [word, synonyms] of Object.entries(SYNONYMS))
  for (const synonym of synonyms.split(' ').map(stem))
    MEANINGS.set(synonym, [...(MEANINGS.get(synonym) ?? []), stem(word)]);

/** 1 when the typed stem is among the declared ones, a little less for a synonym, and otherwise 0. */
export function similarity(typed: string, declared: readonly string[]): number {
  if (declared.includes(typed)) return 1;
  return MEANINGS.get(typed)?.some((word) => declared.includes(word)) ? 0.9 : 0;
}

/** The known words that a misspelt, shortened or compound one stands for, or else the word itself. */
export function corrected(typed: string, known: readonly string[]): string[] {
  const isKnown = (word: string): boolean => MEANINGS.has(word) || known.includes(word);
  if (isKnown(typed)) return [typed];
  const similar =
    known.find((word) => isSwapped(`${typed}s`, word) || isSwapped(typed, word) || isSwapped(typed, `${word}s`)) ??
    known.find((word) => isTypo(typed, word) || isTypo(typed, `${word}s`)) ??
    known.find((word) => typed.length > 3 && word.startsWith(typed));
  const halves = [...typed].map((_, at) => [stem(typed.slice(0, at)), typed.slice(at)]);
  return similar === undefined ? (halves.find((parts) => parts.every(isKnown)) ?? [typed]) : [similar];
}
