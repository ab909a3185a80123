import { configError } from '../common/network/errors.ts';

/** The definition of a setting: its type, its default as Kafka writes it (undefined = none), and the allowed values. */
interface ConfigDefinition {
  readonly type: 'int' | 'long' | 'boolean' | 'string' | 'list';
  readonly default?: string | undefined;
  readonly min?: number;
  readonly max?: number;
  readonly oneOf?: readonly string[];
  readonly ignoreCase?: boolean;
  /** True for a setting that is validated as in Kafka, but has no effect on this client. */
  readonly isIgnored?: true;
}

export type ConfigDefinitions = Readonly<Record<string, ConfigDefinition>>;

const INT_MAX = 0x7fffffff;

/**
 * Settings with Kafka's names. The constructor checks all settings that have a definition; other names are ignored, as
 * in Kafka. Throws ClientError (Kafka's ConfigException) with Kafka's text.
 */
export class ConfigValues {
  readonly #properties: ReadonlyMap<string, string>;
  readonly #definitions: ConfigDefinitions;

  constructor(properties: ReadonlyMap<string, string>, definitions: ConfigDefinitions) {
    this.#properties = properties;
    this.#definitions = definitions;
    for (const [name, text] of properties) {
      const definition = Object.hasOwn(definitions, name) ? definitions[name] : undefined;
      if (definition !== undefined) check(name, text.trim(), definition);
    }
  }

  #text(name: string): string | undefined {
    return this.#properties.get(name)?.trim() ?? this.#definitions[name]?.default;
  }

  /** True when the user set the value. */
  isSet(name: string): boolean {
    return this.#properties.has(name);
  }

  number(name: string): number {
    return Number(this.#text(name));
  }

  boolean(name: string): boolean {
    return this.#text(name)?.toLowerCase() === 'true';
  }

  /** The text of a setting; '' when it is not set and has no default. */
  string(name: string): string {
    return this.#text(name) ?? '';
  }

  list(name: string): string[] {
    const text = this.#text(name) ?? '';
    return text === '' ? [] : text.split(',').map((item) => item.trim());
  }
}

function check(name: string, text: string, definition: ConfigDefinition): void {
  switch (definition.type) {
    case 'int':
    case 'long':
      checkNumber(name, text, definition);
      return;
    case 'boolean':
      if (!/^(true|false)$/i.test(text))
        throw invalidValueError(name, text, 'Expected value to be either true or false');
      return;
    default:
      checkString(name, text, definition);
  }
}

function checkNumber(name: string, text: string, definition: ConfigDefinition): void {
  const value = Number(text);
  const limit = definition.type === 'int' ? INT_MAX : Number.MAX_SAFE_INTEGER;
  if (!/^[+-]?\d+$/.test(text) || Math.abs(value) > limit + 1) {
    throw invalidValueError(name, text, `Not a number of type ${definition.type.toUpperCase()}`);
  }
  if (definition.min !== undefined && value < definition.min) {
    throw invalidValueError(name, text, `Value must be at least ${definition.min}`);
  }
  if (definition.max !== undefined && value > definition.max) {
    throw invalidValueError(name, text, `Value must be no more than ${definition.max}`);
  }
}

function checkString(name: string, text: string, definition: ConfigDefinition): void {
  const { oneOf, ignoreCase } = definition;
  if (oneOf === undefined) return;
  const value = ignoreCase === true ? text.toUpperCase() : text;
  if (oneOf.includes(value)) return;
  throw invalidValueError(
    name,
    text,
    `String must be one of${ignoreCase === true ? ' (case insensitive)' : ''}: ${oneOf.join(', ')}`,
  );
}

/** The error for an invalid value, with Kafka's text. */
export function invalidValueError(name: string, value: string, reason: string) {
  return configError(`Invalid value ${value} for configuration ${name}: ${reason}`, [name]);
}
