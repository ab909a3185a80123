/** The commands of rpk, kafkactl, kcat, kubectl, docker and Confluent's CLI that ottla runs as one of its own. */

/**
 * The words have one meaning, and the command changes nothing. They must not be a command line of their own, so none follows `topics` or
 * `groups`, where any word may be a name.
 */
type Guess = readonly [words: string, command: string];

const LIST = 'get|list|ls|show';
const DESCRIBE = 'describe|inspect';
const TOPIC = 'topic|topics';
const CONSUMER_GROUP = 'consumer-group|consumergroup|consumergroups|cg';
const GROUP = `group|groups|consumer-groups|consumers|${CONSUMER_GROUP}`;
const BROKER = 'broker|brokers|node|nodes';
const ACL = 'acl|acls';
const USER = 'user|users';
const SCHEMA = 'schema|schemas|subject|subjects';
const REGISTRY = 'registry|schema-registry|sr';
const CONTEXT = 'context|contexts|profiles';

/** The first match counts. `|` separates the alternatives of a word, and `$` stands for an option or the end of the line. */
export const GUESSES: readonly Guess[] = [
  [`${LIST} ${TOPIC}`, 'topics list'],
  [`${DESCRIBE} ${TOPIC}`, 'topics describe'],
  [`${LIST} ${GROUP} $`, 'groups list'],
  [`${LIST}|${DESCRIBE} ${GROUP}`, 'groups describe'],
  [`${LIST}|${DESCRIBE} ${BROKER} $`, 'brokers list'],
  [`${DESCRIBE} cluster $`, 'brokers list'],
  [`${LIST}|${DESCRIBE} ${ACL}`, 'acls list'],
  [`${LIST}|${DESCRIBE} ${USER}`, 'users list'],
  [`${LIST} ${SCHEMA} $`, 'schemas list'],
  [`get|show|${DESCRIBE} ${SCHEMA}`, 'schemas get'],
  [`${LIST}|${DESCRIBE} config|configs`, 'configs get'],
  [`${LIST} ${CONTEXT}`, 'profile list'],
  [`${LIST} clusters`, 'cluster list'],
  [`${LIST} instances|containers`, 'ps'],
  ['partitions', 'topics describe'],
  ['list-topics', 'topics list'],
  ['list-groups', 'groups list'],
  ['metadata|-L', 'topics list'],
  [`lag|consumers|${CONSUMER_GROUP} $`, 'groups list'],
  ['lag', 'groups describe'],
  [`${CONSUMER_GROUP} list|ls`, 'groups list'],
  [`${CONSUMER_GROUP} describe`, 'groups describe'],
  ['consumer group list', 'groups list'],
  ['consumer group describe', 'groups describe'],
  ['consumer group lag list|summarize', 'groups describe'],
  ['cat|read|-C', 'consume'],
  ['info|cluster-info|node|nodes $', 'brokers list'],
  ['node|nodes list|ls', 'brokers list'],
  ['health|healthcheck|diagnose', 'doctor'],
  ['cluster info|describe|metadata|nodes|brokers|show', 'brokers list'],
  ['cluster health|check|doctor', 'doctor'],
  ['cluster ps', 'cluster status'],
  ['cluster ls', 'cluster list'],
  ['cluster id|cluster-id', 'kafka-cluster cluster-id'],
  ['cluster list-endpoints', 'kafka-cluster list-endpoints'],
  ['cluster logdirs describe', 'log-dirs --describe'],
  ['cluster logdirs $', 'log-dirs --describe'],
  ['clusters $', 'cluster list'],
  [`security ${ACL} list|ls`, 'acls list'],
  [`security|acl ${USER} list|ls`, 'users list'],
  [`${REGISTRY} ${SCHEMA} list|ls`, 'schemas list'],
  [`${REGISTRY} ${SCHEMA} get|describe`, 'schemas get'],
  [`${REGISTRY}|schema|schemas subject|subjects $`, 'schemas list'],
  ['subject|subjects list|ls', 'schemas list'],
  ['subject|subjects $', 'schemas list'],
  [`${CONTEXT} list|ls`, 'profile list'],
  [`${CONTEXT}|get-contexts|current-context $`, 'profile list'],
  ['profile current', 'profile list'],
  ['container ls|list|ps|status', 'ps'],
  ['running|instances $', 'ps'],
  ['status --name', 'status'],
  ['logs --name', 'logs'],
  ['log', 'logs'],
  ['fault|faults ls|show', 'fault list'],
  ['compose list', 'compose ls'],
  ['compose status', 'compose ps'],
  ['commands|--all $', 'help --all'],

  [`kafka ${TOPIC} list`, 'topics list'],
  [`kafka ${TOPIC} describe`, 'topics describe'],
  [`kafka ${TOPIC} consume`, 'consume'],
  [`kafka ${BROKER} list`, 'brokers list'],
  [`kafka ${ACL} list`, 'acls list'],
  ['kafka cluster list', 'cluster list'],
];

const GROUP_OPTION = /^(?:-[a-zA-Z]*g$|-g|--group)|group\.id/;

/** Any other option may be an action of kafka-consumer-groups, which then ignores the word `list` or `describe`. */
const NO_ACTION = /^[^-]|^-(?:[bgowX]|-(?:bootstrap-server|profile|command-config|group|json|output|watch))(?:=|$)/;

interface FoundGuess {
  readonly command: string;
  /** The arguments after the guessed words. */
  readonly rest: readonly string[];
}

/** @param args the command line from the command's name on */
export function findGuess(args: readonly string[]): FoundGuess | undefined {
  const [first = '', second] = args;
  if (
    first === 'consumer-groups' &&
    /^(?:list|ls|describe)$/.test(second ?? '') &&
    args.every((arg) => NO_ACTION.test(arg))
  )
    return findGuess(['consumer-group', ...args.slice(1)]);
  const matches = (word: string, i: number): boolean =>
    word === '$' ? (args[i] ?? '-').startsWith('-') : word.split('|').includes(args[i] ?? '');
  for (const [pattern, command] of GUESSES) {
    if (!pattern.includes(first)) continue;
    const words = pattern.split(' ');
    if (!words.every(matches)) continue;
    const rest = args.slice(words.filter((word) => word !== '$').length);
    const commitsOffsets = command === 'consume' && rest.some((arg) => GROUP_OPTION.test(arg));
    return commitsOffsets ? undefined : { command, rest };
  }
  // Confluent's CLI has its commands below `kafka` and `local kafka`.
  return first === 'kafka' || (first === 'local' && second === 'kafka') ? findGuess(args.slice(1)) : undefined;
}
