/** The topic configs of Kafka 3.9 that 4.0 has removed. Brokers have them with the leniency `old-clients`. */
import { booleanConfig, type ConfigCheck, invalidConfig, longConfig, stringConfig } from './config-definition.ts';
import type { Leniencies } from './leniencies.ts';
import { atLeast } from './validators.ts';

export const TIMESTAMP_DIFFERENCE = 'message.timestamp.difference.max.ms';

/** The releases that Kafka 3.9 knows. The index is their number of internal versions, such as `2.8-IV0` and `2.8-IV1`. */
const RELEASES = [
  '0.8.0 0.8.1 0.8.2 0.9.0',
  '0.10.2 1.0 1.1 2.5 2.6 3.1 3.2 3.4 3.8 3.9',
  '0.10.0 2.0 2.2 2.3 2.4 2.8 3.0 4.0',
  '0.10.1 0.11.0 2.1 2.7 3.5 3.6',
  '3.3',
  '3.7',
];

const knownVersion: ConfigCheck = (name, value) => {
  const text = String(value);
  // Kafka ignores the patch level: 0.10.2.1 is 0.10.2, and 2.8.1 is 2.8.
  const [, release = '', internal] = /^((?:0\.)?\d+\.\d+)(?:-IV(\d))?(?:$|\.+[^.])/.exec(text) ?? [];
  const internalCount = RELEASES.findIndex((releases) => releases.split(' ').includes(release));
  const isKnown = internal === undefined ? internalCount >= 0 && release !== '4.0' : Number(internal) < internalCount;
  if (!isKnown) throw invalidConfig(name, text, `Version ${text} is not a valid version`);
};

/** They are internal, so only the topics that set them show them. */
export const REMOVED_TOPIC_CONFIGS = [
  booleanConfig('message.downconversion.enable', 'true', { internal: true }),
  stringConfig('message.format.version', '3.0-IV1', { check: knownVersion, internal: true }),
  longConfig(TIMESTAMP_DIFFERENCE, '9223372036854775807', { check: atLeast(0), internal: true }),
];

export function isRemovedTopicConfig(name: string): boolean {
  return REMOVED_TOPIC_CONFIGS.some((config) => config.name === name);
}

/** The stored configs of a topic that apply. Kafka 4.4 ignores the removed ones in its metadata log. */
export function applicableTopicConfigs(
  stored: ReadonlyMap<string, string>,
  leniencies: Leniencies,
): ReadonlyMap<string, string> {
  return leniencies.has('old-clients') ? stored : new Map([...stored].filter(([name]) => !isRemovedTopicConfig(name)));
}

/** The config that limits timestamps on one side. As in Kafka 3.9, the removed one applies where its successor sets no limit. */
export function timestampLimitName(
  side: 'before' | 'after',
  effectiveConfigs: ReadonlyMap<string, string | null>,
): string {
  const name = `message.timestamp.${side}.max.ms`;
  const isLimit = (config: string): boolean => Number(effectiveConfigs.get(config) ?? Number.NaN) < 2 ** 63;
  return !isLimit(name) && isLimit(TIMESTAMP_DIFFERENCE) ? TIMESTAMP_DIFFERENCE : name;
}
