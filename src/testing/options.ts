import { closest } from '../base/closest.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { BROKER_TABLE, isBrokerProperty } from '../configs/config-tables.ts';

/** Names of options in other programs, in lower case. */
const OTHER_WORDS: Readonly<Record<string, string>> = {
  numpartitions: 'partitions',
  partitioncount: 'partitions',
  topic: 'name',
  configentries: 'configs',
  config: 'configs',
  configs: 'config',
  properties: 'config',
  messages: 'records',
  numbrokers: 'brokers',
  timestampms: 'timestamp',
  timeout: 'timeoutMs',
};

/** An error text for the first unknown name in `options`; undefined when all names are in `known`. */
export function unknownOption(what: string, options: object, known: readonly string[]): string | undefined {
  const wrong = Object.keys(options).find((name) => !known.includes(name));
  if (wrong === undefined) return undefined;
  const word = OTHER_WORDS[wrong.toLowerCase()] ?? '';
  const [similar] = known.includes(word) ? [word] : closest(wrong, known);
  const hint = similar === undefined ? `it takes ${known.join(', ')}` : `did you mean ${similar}?`;
  return `${what} takes no option "${wrong}"; ${hint}`;
}

/** An error text for the first property that Kafka's brokers do not have; undefined when all exist. */
function unknownProperty(config: Readonly<Record<string, unknown>>): string | undefined {
  const wrong = Object.keys(config).find((name) => !isBrokerProperty(name));
  if (wrong === undefined) return undefined;
  const [similar] = closest(wrong, [...BROKER_TABLE.keys()]);
  const hint = similar === undefined ? '' : `; did you mean ${similar}?`;
  return `Kafka's brokers have no property "${wrong}"${hint}`;
}

const TOPIC_OPTIONS = ['name', 'partitions', 'replicationFactor', 'configs', 'records'];

/** An error text for the first mistake in a list of topics; undefined when there is none. */
function wrongTopic(topics: unknown): string | undefined {
  if (!Array.isArray(topics)) {
    return `topics must be a list of names or of { name, partitions, … }, received ${JSON.stringify(topics)}`;
  }
  for (const topic of topics) {
    if (typeof topic === 'string') continue;
    if (typeof topic !== 'object' || topic === null) {
      return `a topic must be a name or { name, partitions, … }, received ${JSON.stringify(topic)}`;
    }
    const wrong = unknownOption('a topic', topic, TOPIC_OPTIONS);
    if (wrong !== undefined) return wrong;
    if (typeof topic.name !== 'string') return `a topic needs a name, received ${JSON.stringify(topic)}`;
    for (const name of ['partitions', 'replicationFactor'] as const) {
      const value = topic[name];
      if (value === undefined || (Number.isInteger(value) && value > 0)) continue;
      return `${name} of the topic ${topic.name} must be a whole number, 1 or more; received ${JSON.stringify(value)}`;
    }
    if (topic.records !== undefined && !Array.isArray(topic.records)) {
      return `records of the topic ${topic.name} must be a list, received ${JSON.stringify(topic.records)}`;
    }
  }
  return undefined;
}

/** Options of `clear`. */
export interface ClearOptions {
  /**
   * True to remove the schemas of the registry, too. The next schema gets the id 1 again, so serializers that remember ids must be
   * created again. The default is false.
   */
  readonly schemas?: boolean;
}

/** Throws KafkaError INVALID_REQUEST for wrong arguments of `clear`. */
export function checkClear(options: ClearOptions): void {
  if (typeof options !== 'object') {
    const problem = `clear affects all topics and takes only { schemas }, received ${JSON.stringify(options)}`;
    throw new KafkaError('INVALID_REQUEST', problem);
  }
  checkOptions('clear', options, ['schemas']);
}

/** Throws KafkaError INVALID_REQUEST for options of a call that it does not have. */
export function checkOptions(call: string, options: object, known: readonly string[]): void {
  const isObject = typeof options === 'object' && options !== null;
  const wrong = isObject
    ? unknownOption(call, options, known)
    : `${call} takes its options as { ${known.join(', ')} }, received ${JSON.stringify(options)}`;
  if (wrong !== undefined) throw new KafkaError('INVALID_REQUEST', wrong);
}

/** The common options of startBroker and startCluster. */
interface CommonOptions {
  readonly config?: Readonly<Record<string, unknown>>;
  readonly topics?: unknown;
}

/** An error text for the first mistake in a function's options; undefined when there is none. */
export function wrongOption(what: string, options: CommonOptions, known: readonly string[]): string | undefined {
  if (typeof options !== 'object' || options === null)
    return `${what} takes an object, received ${JSON.stringify(options)}`;
  return (
    unknownOption(what, options, known) ??
    unknownProperty(options.config ?? {}) ??
    (options.topics === undefined ? undefined : wrongTopic(options.topics))
  );
}
