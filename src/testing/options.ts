import { messageOf } from '../base/errors.ts';
import { closest } from '../base/text/closest.ts';
import { BROKER_TABLE, isBrokerProperty } from '../configs/config-tables.ts';
import { unknownOptions } from '../control/options.ts';
import { withShortForm } from '../control/topic-form.ts';

/** A text for each property that Kafka's brokers do not have. */
function unknownProperties(config: object): string[] {
  return Object.keys(config)
    .filter((name) => !isBrokerProperty(name))
    .map((name) => {
      const [similar] = closest(name, [...BROKER_TABLE.keys()]);
      return `Kafka's brokers have no property "${name}"${similar === undefined ? '' : `; did you mean ${similar}?`}`;
    });
}

const TOPIC_OPTIONS = ['name', 'partitions', 'replicationFactor', 'configs', 'records'];

/** An error text for the first mistake in a list of topics; undefined when there is none. */
function wrongTopic(topics: unknown): string | undefined {
  if (!Array.isArray(topics)) {
    return `topics must be a list of names or of { name, partitions, … }, received ${JSON.stringify(topics)}`;
  }
  for (const topic of topics) {
    try {
      withShortForm(typeof topic === 'string' ? { name: topic } : (topic ?? {}));
    } catch (error) {
      return messageOf(error);
    }
    if (typeof topic === 'string') continue;
    if (typeof topic !== 'object' || topic === null) {
      return `a topic must be a name or { name, partitions, … }, received ${JSON.stringify(topic)}`;
    }
    if (typeof topic.name !== 'string') return `a topic needs a name, received ${JSON.stringify(topic)}`;
    for (const name of ['partitions', 'replicationFactor'] as const) {
      const value = topic[name];
      // In Kafka's protocol -1 asks for the default.
      if (value === undefined || value === -1 || (Number.isInteger(value) && value > 0)) continue;
      return `${name} of the topic ${topic.name} must be a whole number, 1 or more; received ${JSON.stringify(value)}`;
    }
    if (topic.records !== undefined && !Array.isArray(topic.records)) {
      return `records of the topic ${topic.name} must be a list, received ${JSON.stringify(topic.records)}`;
    }
  }
  return undefined;
}

/** Options of an injected fault. */
export interface FaultOptions {
  /** The number of requests that fail; default 1. `Infinity` lasts until clear(). */
  readonly times?: number;
}

/** The common options of startBroker and startCluster. */
interface CommonOptions {
  readonly config?: Readonly<Record<string, unknown>>;
  readonly topics?: unknown;
}

/**
 * Checks the options of a start. Returns an error text for the first mistake, or undefined. An unknown option or property is no
 * mistake: it gets a warning and is ignored, as in Kafka.
 */
export function reviewOptions(what: string, options: CommonOptions, known: readonly string[]): string | undefined {
  if (typeof options !== 'object' || options === null)
    return `${what} takes an object, received ${JSON.stringify(options)}`;
  const topics = options.topics ?? [];
  const definitions = Array.isArray(topics) ? topics.filter((topic) => typeof topic === 'object' && topic) : [];
  const unknown = new Set([
    ...unknownOptions(what, options, known),
    ...unknownProperties(options.config ?? {}),
    ...definitions.flatMap((topic) => unknownOptions('a topic', topic, TOPIC_OPTIONS)),
  ]);
  for (const text of unknown) warnProcess(`ignored: ${text}`);
  return wrongTopic(topics);
}

/** Emits a warning of the process, which Node.js prints. */
export function warnProcess(text: string): void {
  process.emitWarning(text, 'OttlaWarning');
}
