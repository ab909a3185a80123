/** The definition of a config: its type, default and allowed values, and how its value is parsed. */

import { javaDouble } from '../base/java/numbers.ts';
import { KafkaError } from '../base/kafka-error.ts';

/** Kafka's ConfigDef.Type. */
export type ConfigType = 'BOOLEAN' | 'STRING' | 'INT' | 'SHORT' | 'LONG' | 'DOUBLE' | 'LIST' | 'CLASS' | 'PASSWORD';

/**
 * A parsed value: boolean; number for the numeric types (Infinity is the largest LONG, -Infinity the smallest); string;
 * string[] for LIST.
 */
export type ParsedConfigValue = boolean | number | string | readonly string[];

/** Throws KafkaError INVALID_CONFIG when the value is not allowed; `value` is null when the config has none. */
export type ConfigCheck = (name: string, value: ParsedConfigValue | null, type: ConfigType) => void;

type UpdateMode = 'read-only' | 'per-broker' | 'cluster-wide';

export interface ConfigDefinitionOptions {
  readonly check?: ConfigCheck;
  /** The scope in which a broker config can be changed while the broker runs. */
  readonly updateMode?: UpdateMode;
  /** An internal config is not shown unless it was set. */
  readonly internal?: boolean;
  /** The names that set this config, in order of precedence. */
  readonly synonyms?: readonly string[];
  /** The broker config with the default for a topic or group config. */
  readonly brokerConfigName?: string;
}

export interface ConfigDefinition {
  readonly name: string;
  readonly type: ConfigType;
  /** The default as text; null means no value, undefined means that a value is required. */
  readonly defaultValue: string | null | undefined;
  readonly check: ConfigCheck | undefined;
  readonly updateMode: UpdateMode;
  readonly internal: boolean;
  readonly synonyms: readonly string[];
  readonly brokerConfigName: string | undefined;
}

/** A definition with its name and value type as TypeScript types. */
export interface TypedConfig<N extends string, V> extends ConfigDefinition {
  readonly name: N;
  /** This field is never set; it only carries the type. */
  readonly valueType?: V;
}

/** The `defaultValue` of a config that must be set. */
export const REQUIRED = undefined;

function definer<V>(type: ConfigType) {
  return <const N extends string, D extends string | null | undefined>(
    name: N,
    defaultValue: D,
    options: ConfigDefinitionOptions = {},
  ): TypedConfig<N, D extends null ? V | null : V> => ({
    name,
    type,
    defaultValue,
    check: options.check,
    updateMode: options.updateMode ?? 'read-only',
    internal: options.internal ?? false,
    synonyms: options.synonyms ?? [name],
    brokerConfigName: options.brokerConfigName,
  });
}

export const booleanConfig = definer<boolean>('BOOLEAN');
export const stringConfig = definer<string>('STRING');
export const intConfig = definer<number>('INT');
export const shortConfig = definer<number>('SHORT');
export const longConfig = definer<number>('LONG');
export const doubleConfig = definer<number>('DOUBLE');
export const listConfig = definer<readonly string[]>('LIST');
export const classConfig = definer<string>('CLASS');
export const passwordConfig = definer<string>('PASSWORD');

/** A STRING with a fixed set of values. */
export function enumConfig<const N extends string, const V extends string>(
  name: N,
  defaultValue: V,
  values: readonly V[],
  options: ConfigDefinitionOptions = {},
): TypedConfig<N, V> {
  return definer<V>('STRING')(name, defaultValue, { ...options, check: oneOf(...values) });
}

/** Definitions by name. */
export type ConfigTable = ReadonlyMap<string, ConfigDefinition>;

export function configTable(...parts: (readonly ConfigDefinition[])[]): ConfigTable {
  return new Map(parts.flat().map((definition) => [definition.name, definition]));
}

/** Creates an INVALID_CONFIG error with Kafka's text: `Invalid value x for configuration name: reason`. */
export function invalidConfig(name: string, displayValue: string, reason: string): KafkaError {
  return new KafkaError('INVALID_CONFIG', `Invalid value ${displayValue} for configuration ${name}: ${reason}`);
}

const INTEGER = /^[+-]?\d+$/;
const RANGES: Readonly<Record<'INT' | 'SHORT' | 'LONG', readonly [bigint, bigint]>> = {
  SHORT: [-0x8000n, 0x7fffn],
  INT: [-0x8000_0000n, 0x7fff_ffffn],
  LONG: [-(2n ** 63n), 2n ** 63n - 1n],
};
// The syntax of Java's Double.parseDouble, without hexadecimal floats.
const DOUBLE = /^[+-]?(NaN|Infinity|((\d+(?:\.\d*)?|\.\d+)([eE][+-]?\d+)?)[fFdD]?)$/;

/**
 * Parses a value like Kafka's ConfigDef.parseType. Spaces at both ends are removed; a LIST is split at commas, and an
 * empty text is an empty list. Throws KafkaError INVALID_CONFIG.
 */
export function parseConfig(name: string, text: string, type: ConfigType): ParsedConfigValue {
  const trimmed = text.trim();
  switch (type) {
    case 'BOOLEAN': {
      const lower = trimmed.toLowerCase();
      if (lower === 'true') return true;
      if (lower === 'false') return false;
      throw invalidConfig(name, text, 'Expected value to be either true or false');
    }
    case 'INT':
    case 'SHORT':
    case 'LONG':
      return parseInteger(name, text, trimmed, type);
    case 'DOUBLE':
      if (!DOUBLE.test(trimmed)) throw invalidConfig(name, text, 'Not a number of type DOUBLE');
      return Number(trimmed.replace(/(?<=[\d.])[fFdD]$/, ''));
    case 'LIST':
      return trimmed === '' ? [] : trimmed.split(',').map((item) => item.trim());
    case 'CLASS':
      // This plugin is on by default here, unlike in Kafka, so an empty value must be able to disable it.
      if (trimmed === '' && name === 'group.streams.topology.description.plugin.class') return trimmed;
      // There is no JVM to load classes. Kafka's own class names are accepted: they stand for built-in code.
      if (!trimmed.startsWith('org.apache.kafka.'))
        throw invalidConfig(name, text, `Class ${text} could not be found.`);
      return trimmed;
    case 'STRING':
    case 'PASSWORD':
      return trimmed;
  }
}

function parseInteger(name: string, text: string, trimmed: string, type: 'INT' | 'SHORT' | 'LONG'): number {
  if (!INTEGER.test(trimmed)) throw invalidConfig(name, text, `Not a number of type ${type}`);
  const exact = BigInt(trimmed.startsWith('+') ? trimmed.slice(1) : trimmed);
  const [min, max] = RANGES[type];
  if (exact < min || exact > max) throw invalidConfig(name, text, `Not a number of type ${type}`);
  if (type === 'LONG' && exact === max) return Number.POSITIVE_INFINITY;
  if (type === 'LONG' && exact === min) return Number.NEGATIVE_INFINITY;
  return Number(exact);
}

/** Parses and checks a value; null and undefined mean the default. Throws KafkaError INVALID_CONFIG. */
export function readConfig(definition: ConfigDefinition, text: string | null | undefined): ParsedConfigValue | null {
  const rawValue = text ?? definition.defaultValue;
  if (rawValue === undefined) {
    throw new KafkaError(
      'INVALID_CONFIG',
      `Missing required configuration "${definition.name}" which has no default value.`,
    );
  }
  // Defaults need no check, and some name Java classes.
  if (rawValue === null) return null;
  const isDefault = text === undefined || text === null;
  if (isDefault && definition.type === 'CLASS') return rawValue;
  const value = parseConfig(definition.name, rawValue, definition.type);
  if (!isDefault) definition.check?.(definition.name, value, definition.type);
  return value;
}

/** Formats a value as Java prints it in messages. */
export function formatConfigValue(value: ParsedConfigValue | null, type: ConfigType): string {
  if (value === null) return 'null';
  if (typeof value === 'boolean' || typeof value === 'string') return String(value);
  if (typeof value !== 'number') return `[${value.join(', ')}]`;
  if (type === 'DOUBLE') return javaDouble(value);
  if (value === Number.POSITIVE_INFINITY) return '9223372036854775807';
  if (value === Number.NEGATIVE_INFINITY) return '-9223372036854775808';
  return BigInt(value).toString();
}

/**
 * Formats a value like Kafka's ConfigDef.convertToString; DescribeConfigs returns this text.
 * @param rawText the text that was parsed. A LONG takes its digits from there, because a number above 2^53 has lost some.
 */
export function configText(value: ParsedConfigValue | null, type: ConfigType, rawText?: string | null): string | null {
  if (value === null) return null;
  if (type === 'LONG' && typeof rawText === 'string') return BigInt(rawText.trim()).toString();
  if (typeof value === 'object') return value.join(',');
  if (type === 'PASSWORD') return '[hidden]';
  return formatConfigValue(value, type);
}

/** Checks that a string is one of the given values, with the message of Kafka's ValidString. */
export function oneOf(...valid: readonly string[]): ConfigCheck {
  return (name, value) => {
    if (typeof value !== 'string' || !valid.includes(value)) {
      throw invalidConfig(name, String(value), `String must be one of: ${valid.join(', ')}`);
    }
  };
}

/** True when the value is hidden from clients. Unknown configs are hidden too, because they may be secrets. */
export function isSensitive(definition: ConfigDefinition | undefined): boolean {
  return definition === undefined || definition.type === 'PASSWORD';
}
