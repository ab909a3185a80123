/** The commands that users of rpk, kafkactl, kcat, kubectl, docker and Confluent's CLI try, and ottla's command for each. */

/**
 * `run` is for words with one meaning that changes nothing; all others get a `hint`. The words must not be a command line of their own,
 * so none follows `topics` or `groups`, where any word may be a name.
 */
type Guess = readonly [words: string, action: 'run' | 'hint', command: string];

const LIST = 'get|list|ls|show';
const DESCRIBE = 'describe|inspect';
const CREATE = 'create|add|new';
const DELETE = 'delete|remove|rm';
const ALTER = 'alter|edit|update';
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
  [`${LIST} ${TOPIC}`, 'run', 'topics list'],
  [`${DESCRIBE} ${TOPIC}`, 'run', 'topics describe'],
  [`${LIST} ${GROUP} $`, 'run', 'groups list'],
  [`${LIST}|${DESCRIBE} ${GROUP}`, 'run', 'groups describe'],
  [`${LIST}|${DESCRIBE} ${BROKER} $`, 'run', 'brokers list'],
  [`${LIST}|${DESCRIBE} ${BROKER}`, 'hint', 'configs get --broker ID'],
  [`${DESCRIBE} cluster $`, 'run', 'brokers list'],
  [`${LIST}|${DESCRIBE} ${ACL}`, 'run', 'acls list'],
  [`${LIST}|${DESCRIBE} ${USER}`, 'run', 'users list'],
  [`${LIST} ${SCHEMA} $`, 'run', 'schemas list'],
  [`get|show|${DESCRIBE} ${SCHEMA}`, 'run', 'schemas get'],
  [`${LIST}|${DESCRIBE} config|configs`, 'run', 'configs get'],
  [`${LIST} ${CONTEXT}`, 'run', 'profile list'],
  [`${LIST} clusters`, 'run', 'cluster list'],
  [`${LIST} instances|containers`, 'run', 'ps'],
  [`${LIST} offsets`, 'hint', 'get-offsets --topic NAME'],
  ['partitions', 'run', 'topics describe'],
  ['list-topics', 'run', 'topics list'],
  ['list-groups', 'run', 'groups list'],
  ['metadata|-L', 'run', 'topics list'],
  [`lag|consumers|${CONSUMER_GROUP} $`, 'run', 'groups list'],
  ['lag', 'run', 'groups describe'],
  [`${CONSUMER_GROUP} list|ls`, 'run', 'groups list'],
  [`${CONSUMER_GROUP} describe`, 'run', 'groups describe'],
  ['consumer group list', 'run', 'groups list'],
  ['consumer group describe', 'run', 'groups describe'],
  ['consumer group lag list|summarize', 'run', 'groups describe'],
  ['consumer group', 'hint', 'groups'],
  ['cat|read|-C', 'run', 'consume'],
  ['info|cluster-info|node|nodes $', 'run', 'brokers list'],
  ['node|nodes list|ls', 'run', 'brokers list'],
  ['health|healthcheck|diagnose', 'run', 'doctor'],
  ['cluster info|describe|metadata|nodes|brokers|show', 'run', 'brokers list'],
  ['cluster health|check|doctor', 'run', 'doctor'],
  ['cluster ps', 'run', 'cluster status'],
  ['cluster ls', 'run', 'cluster list'],
  ['cluster id|cluster-id', 'run', 'kafka-cluster cluster-id'],
  ['cluster list-endpoints', 'run', 'kafka-cluster list-endpoints'],
  ['cluster logdirs describe', 'run', 'log-dirs --describe'],
  ['cluster logdirs $', 'run', 'log-dirs --describe'],
  ['clusters $', 'run', 'cluster list'],
  [`security ${ACL} list|ls`, 'run', 'acls list'],
  [`security|acl ${USER} list|ls`, 'run', 'users list'],
  [`${REGISTRY} ${SCHEMA} list|ls`, 'run', 'schemas list'],
  [`${REGISTRY} ${SCHEMA} get|describe`, 'run', 'schemas get'],
  [`${REGISTRY}|schema|schemas subject|subjects $`, 'run', 'schemas list'],
  ['subject|subjects list|ls', 'run', 'schemas list'],
  ['subject|subjects $', 'run', 'schemas list'],
  [`${CONTEXT} list|ls`, 'run', 'profile list'],
  [`${CONTEXT}|get-contexts|current-context $`, 'run', 'profile list'],
  ['profile current', 'run', 'profile list'],
  ['container ls|list|ps|status', 'run', 'ps'],
  ['running|instances $', 'run', 'ps'],
  ['status --name', 'run', 'status'],
  ['logs --name', 'run', 'logs'],
  ['log', 'run', 'logs'],
  ['fault|faults ls|show', 'run', 'fault list'],
  ['compose list', 'run', 'compose ls'],
  ['compose status', 'run', 'compose ps'],
  ['commands|--all $', 'run', 'help --all'],

  [`kafka ${TOPIC} list`, 'run', 'topics list'],
  [`kafka ${TOPIC} describe`, 'run', 'topics describe'],
  [`kafka ${TOPIC} create`, 'hint', 'topics create NAME'],
  [`kafka ${TOPIC} delete`, 'hint', 'topics delete NAME'],
  [`kafka ${TOPIC} update`, 'hint', 'topics alter NAME -c CONFIG=VALUE'],
  [`kafka ${TOPIC} produce`, 'hint', 'produce TOPIC'],
  [`kafka ${TOPIC} consume`, 'run', 'consume'],
  [`kafka ${BROKER} list`, 'run', 'brokers list'],
  [`kafka ${ACL} list`, 'run', 'acls list'],
  ['kafka cluster list', 'run', 'cluster list'],
  ['kafka start', 'hint', 'start'],
  ['kafka stop', 'hint', 'stop'],

  [`${CREATE} ${ACL}`, 'hint', 'acls create'],
  [`${CREATE} ${USER}`, 'hint', 'users create NAME'],
  [`${CREATE} ${SCHEMA}`, 'hint', 'schemas create SUBJECT FILE'],
  [`${CREATE} ${GROUP}`, 'hint', 'consume TOPIC -g NAME'],
  [`${CREATE} cluster`, 'hint', 'start --brokers 3'],
  [`${CREATE} ${TOPIC}`, 'hint', 'topics create NAME'],
  [CREATE, 'hint', 'topics create NAME'],
  [`${DELETE} ${TOPIC}`, 'hint', 'topics delete NAME'],
  [`${DELETE} ${GROUP}`, 'hint', 'groups delete NAME'],
  [`${DELETE} ${ACL}`, 'hint', 'acls delete'],
  [`${DELETE} ${USER}`, 'hint', 'users delete NAME'],
  [`${DELETE} ${SCHEMA}`, 'hint', 'schemas delete SUBJECT'],
  [`${DELETE} records`, 'hint', 'topics empty NAME'],
  [`${DELETE} cluster`, 'hint', 'purge NAME'],
  ['delete', 'hint', 'topics delete NAME'],
  ['rm|remove|wipe|destroy', 'hint', 'purge'],
  [`${ALTER} ${BROKER}`, 'hint', 'configs set NAME=VALUE --broker ID'],
  [`${ALTER} ${TOPIC}`, 'hint', 'topics alter NAME -c CONFIG=VALUE'],
  [ALTER, 'hint', 'topics alter NAME -c CONFIG=VALUE'],
  ['server', 'hint', 'serve'],
  ['run|daemon', 'hint', 'start'],
  ['kill', 'hint', 'cluster kill ID'],
  ['consumer|query|subscribe', 'hint', 'consume'],
  ['producer|send|write|publish|-P', 'hint', 'produce'],
  [LIST, 'hint', 'topics'],
  ['describe', 'hint', 'topics describe NAME'],
  ['inspect', 'hint', 'status NAME'],
  ['consumers|cg|-G', 'hint', 'groups'],
  [`reset|seek ${GROUP}|offset|offsets`, 'hint', 'groups reset NAME --to start'],
  ['reset|seek', 'hint', 'groups reset NAME --to start'],
  ['offset|offsets|-Q', 'hint', 'get-offsets --topic NAME'],
  ['container stop', 'hint', 'stop'],
  ['container purge|rm', 'hint', 'purge'],
  ['container start', 'hint', 'start --brokers 3'],
  ['container', 'hint', 'start --brokers 3'],
  ['info|node|nodes', 'hint', 'brokers'],
  ['check', 'hint', 'doctor'],
  ['console|web', 'hint', 'ui'],
  [`${CONTEXT} use`, 'hint', 'profile use NAME'],
  [`${CONTEXT}|use-context`, 'hint', 'profile use NAME'],
];

const GROUP_OPTION = /^(?:-[a-zA-Z]*g$|-g|--group)|group\.id/;

/** Any other option may be an action of kafka-consumer-groups, which then ignores the word `list` or `describe`. */
const NO_ACTION = /^[^-]|^-(?:[bgowX]|-(?:bootstrap-server|profile|command-config|group|json|output|watch))(?:=|$)/;

interface FoundGuess {
  readonly action: Guess[1];
  readonly command: string;
  /** The arguments after the guessed words. */
  readonly rest: readonly string[];
}

/** @param args the command line from the command's name on */
export function findGuess(args: readonly string[]): FoundGuess | undefined {
  const [first = '', second] = args;
  // Alone, it may also mean "wipe"; the root command has a hint for each meaning.
  if (first === 'reset' && second === undefined) return undefined;
  if (
    first === 'consumer-groups' &&
    /^(?:list|ls|describe)$/.test(second ?? '') &&
    args.every((arg) => NO_ACTION.test(arg))
  )
    return findGuess(['consumer-group', ...args.slice(1)]);
  const matches = (word: string, i: number): boolean =>
    word === '$' ? (args[i] ?? '-').startsWith('-') : word.split('|').includes(args[i] ?? '');
  for (const [pattern, action, command] of GUESSES) {
    if (!pattern.includes(first)) continue;
    const words = pattern.split(' ');
    if (!words.every(matches)) continue;
    const rest = args.slice(words.filter((word) => word !== '$').length);
    const commitsOffsets = command === 'consume' && rest.some((arg) => GROUP_OPTION.test(arg));
    return { action: commitsOffsets ? 'hint' : action, command, rest };
  }
  // Confluent's CLI has its commands below `kafka` and `local kafka`.
  return first === 'kafka' || (first === 'local' && second === 'kafka') ? findGuess(args.slice(1)) : undefined;
}
