/** The checks of config values, with the messages of Kafka's ConfigDef validators. */

import { KafkaError } from '../base/kafka-error.ts';
import { parseIsoDuration } from '../base/text/durations.ts';
import {
  type ConfigCheck,
  formatConfigValue,
  invalidConfig,
  oneOf,
  type ParsedConfigValue,
} from './config-definition.ts';

function requireNumber(name: string, value: ParsedConfigValue | null): number {
  if (typeof value === 'number') return value;
  throw invalidConfig(name, String(value), 'Value must be non-null');
}

export function atLeast(min: number): ConfigCheck {
  return (name, value, type) => {
    if (requireNumber(name, value) < min)
      throw invalidConfig(name, formatConfigValue(value, type), `Value must be at least ${min}`);
  };
}

export function between(min: number, max: number): ConfigCheck {
  const checkMin = atLeast(min);
  return (name, value, type) => {
    checkMin(name, value, type);
    if (requireNumber(name, value) > max) {
      throw invalidConfig(name, formatConfigValue(value, type), `Value must be no more than ${max}`);
    }
  };
}

/** Allows -1 (gzip's default) and 1 to 9. */
export const gzipLevel: ConfigCheck = (name, value, type) => {
  const level = requireNumber(name, value);
  if (level !== -1 && (level < 1 || level > 9)) {
    throw invalidConfig(name, formatConfigValue(value, type), 'Value must be between 1 and 9 or equal to -1');
  }
};

export function oneOfIgnoringCase(...valid: string[]): ConfigCheck {
  return (name, value) => {
    if (typeof value !== 'string' || !valid.includes(value.toUpperCase())) {
      throw invalidConfig(name, String(value), `String must be one of (case insensitive): ${valid.join(', ')}`);
    }
  };
}

function checkList(
  name: string,
  value: ParsedConfigValue | null,
  valid: readonly string[],
  isEmptyAllowed: boolean,
): void {
  if (value === null || typeof value !== 'object') return;
  const configError = (reason: string): KafkaError =>
    new KafkaError('INVALID_CONFIG', `Configuration '${name}' ${reason}`);
  if (!isEmptyAllowed && value.length === 0) {
    const allowed = valid.length === 0 ? 'any non-empty value' : `[${valid.join(', ')}]`;
    throw configError(`must not be empty. Valid values include: ${allowed}`);
  }
  for (const element of value) {
    if (element === '') throw configError('values must not be empty.');
    if (valid.length > 0) oneOf(...valid)(name, element, 'STRING');
  }
}

function checkDistinct(name: string, value: ParsedConfigValue | null): void {
  if (value === null || typeof value !== 'object' || new Set(value).size === value.length) return;
  throw new KafkaError('INVALID_CONFIG', `Configuration '${name}' values must not be duplicated.`);
}

/** Allows elements of `valid`. The list may be empty, and Kafka 4.4 allows duplicates. */
export function listOf(...valid: string[]): ConfigCheck {
  return (name, value) => checkList(name, value, valid, true);
}

/** Allows elements of `valid`, without duplicates. The list must not be empty. */
export function nonEmptyListOf(...valid: string[]): ConfigCheck {
  return (name, value) => {
    checkDistinct(name, value);
    checkList(name, value, valid, false);
  };
}

/** Allows any elements without duplicates. */
export const anyList: ConfigCheck = (name, value) => {
  checkDistinct(name, value);
  checkList(name, value, [], true);
};
/** Allows any elements without duplicates. The list must not be empty. */
export const nonEmptyList: ConfigCheck = (name, value) => {
  checkList(name, value, [], false);
  checkDistinct(name, value);
};

/** Checks controller.quorum.voters and controller.quorum.bootstrap.servers: the list may be empty, but not null. */
export const nonNullList: ConfigCheck = (name, value) => {
  if (value === null) throw invalidConfig(name, 'null', 'Value must be non-null');
};

export const nonEmptyString: ConfigCheck = (name, value) => {
  if (value === '') throw invalidConfig(name, '', 'String must be non-empty');
};

export const nonNull: ConfigCheck = (name, value) => {
  if (value === null) throw invalidConfig(name, 'null', 'entry must be non null');
};

const THROTTLED_REPLICA = /^([0-9]+:[0-9]+)?$/;

/** Allows `*`, or partition:broker pairs, for the lists of throttled replicas. */
export const throttledReplicas: ConfigCheck = (name, value, type) => {
  if (value === null || typeof value !== 'object') return;
  const pairs = value.map((pair) => pair.trim());
  if (pairs.join('') === '*' || pairs.every((pair) => THROTTLED_REPLICA.test(pair))) return;
  throw invalidConfig(
    name,
    formatConfigValue(value, type),
    `${name} must be the literal '*' or a list of replicas in the following format: ` +
      '[partitionId]:[brokerId],[partitionId]:[brokerId],...',
  );
};

/** Checks share.auto.offset.reset: earliest, latest, or by_duration:<ISO 8601 duration that is not negative>. */
export const shareAutoOffsetReset: ConfigCheck = (name, value) => {
  const text = String(value);
  if (text === 'earliest' || text === 'latest') return;
  const duration = text.startsWith('by_duration:') ? text.slice('by_duration:'.length) : '';
  if (parseIsoDuration(duration) !== undefined && !duration.includes('-')) return;
  throw invalidConfig(
    name,
    text,
    `Invalid value \`${text}\` for configuration ${name}. The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.`,
  );
};
