import { KafkaError } from '../base/kafka-error.ts';
import { explainConfigValue, normalizeConfigValue, validateConfigValue } from '../base/text/config-values.ts';
import { safeLine } from '../base/text/escape.ts';
import { splitConfigPairs } from '../base/text/lists.ts';

/** A topic to create before the broker is ready. */
export interface TopicSpec {
  readonly name: string;
  /** The broker's default applies when it is undefined. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs: Readonly<Record<string, string>>;
}

/**
 * Parses `NAME[:PARTITIONS[:RF[:key=value,...]]]`, e.g. `orders:3`,
 * `audit:1:1:cleanup.policy=compact,segment.ms=60000`. A part may be empty. Throws RangeError with the name of the
 * invalid part and its value.
 * @param label names the input in error messages
 */
export function parseTopicSpec(text: string, label = '--topic'): TopicSpec {
  const [name = '', partitions = '', replicationFactor = '', ...rest] = text.split(':');
  if (name === '')
    throw new RangeError(`${label} needs a name in front of the first colon, received ${JSON.stringify(text)}`);
  return {
    name,
    ...(partitions === '' ? {} : { partitions: parseCount('PARTITIONS', partitions, `${label} ${text}`) }),
    ...(replicationFactor === '' ? {} : { replicationFactor: parseCount('RF', replicationFactor, `${label} ${text}`) }),
    configs: parseConfigs(rest.join(':'), `${label} ${text}`),
  };
}

function parseCount(part: string, value: string, text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(value)) {
    throw new RangeError(`${part} of ${text} must be a whole number from 1, received ${JSON.stringify(value)}`);
  }
  return Number(value);
}

// A list value contains commas too (cleanup.policy=compact,delete), so a part without `=` belongs to the previous value.
function parseConfigs(text: string, spec: string): Record<string, string> {
  const configs: Record<string, string> = {};
  let last: string | undefined;
  for (const part of text === '' ? [] : text.split(',').flatMap((item) => splitConfigPairs(item.trim()))) {
    const at = part.indexOf('=');
    if (at > 0) {
      last = part.slice(0, at).trim();
      configs[last] = part.slice(at + 1).trim();
    } else if (last !== undefined && at < 0) {
      configs[last] += `,${part.trim()}`;
    } else {
      throw new RangeError(`a config of ${spec} must be key=value, received ${JSON.stringify(part)}`);
    }
  }
  // kafka-configs requires brackets around a list, so they are accepted here too.
  for (const [name, value] of Object.entries(configs)) configs[name] = value.replace(/^\[(.*)\]$/, '$1');
  return configs;
}

/** Converts values with units, such as `retention.ms=7d`, to Kafka's raw values. Throws KafkaError INVALID_CONFIG. */
export function normalizeConfigs(configs: object, warn: (warning: string) => void): Record<string, string> {
  const entries = Object.entries(configs).map(([name, value]) => {
    const text = String(value);
    const problem = validateConfigValue(name, text);
    if (problem !== undefined) throw new KafkaError('INVALID_CONFIG', `Invalid value ${safeLine(text)}: ${problem}`);
    const { warning } = explainConfigValue(name, text);
    if (warning !== undefined) warn(warning);
    return [name, normalizeConfigValue(name, text)];
  });
  return Object.fromEntries(entries);
}
