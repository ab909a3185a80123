import { configError, KafkaError } from '../../../common/base/kafka-error.ts';
import { tagErrorsWithSettings } from '../../../common/base/setting-origins.ts';
import {
  type ConfigDefinition,
  type ParsedConfigValue,
  readConfig,
} from '../../../common/configs/config-definition.ts';
import {
  BROKER_TABLE,
  brokerConfigNames,
  inTopicUnits,
  LOCAL_BROKER_PROPERTIES,
} from '../../../common/configs/config-tables.ts';
import {
  INTERNAL_REPLICATION,
  internalMinIsr,
  internalReplicationFactor,
} from '../../../common/configs/internal-replication.ts';

/** Sources of a config value, with the numbers of DescribeConfigs. */
export const SOURCE_TOPIC = 1;
export const SOURCE_DYNAMIC_BROKER = 2;
export const SOURCE_DYNAMIC_DEFAULT_BROKER = 3;
export const SOURCE_STATIC_BROKER = 4;
export const SOURCE_DEFAULT = 5;
export const SOURCE_LOGGER = 6;
export const SOURCE_CLIENT_METRICS = 7;
export const SOURCE_GROUP = 8;

/** A value with its source. */
export interface SourcedValue {
  readonly name: string;
  readonly value: string;
  readonly source: number;
}

const UNIT_SYNONYM = /^log\..*\.(hours|minutes)$/;

type Properties = ReadonlyMap<string, string>;
const NO_PROPERTIES: Properties = new Map();

/**
 * The configs of one node: server.properties, overridden by the cluster-wide and per-broker dynamic configs. Getters
 * throw RangeError for a name that Kafka does not have, because that is a programming error.
 */
export class BrokerConfig {
  readonly #static: Map<string, string>;
  readonly #localDefaults: ReadonlySet<string>;
  #dynamicDefault: Properties = NO_PROPERTIES;
  #dynamicBroker: Properties = NO_PROPERTIES;
  #shared: Properties = NO_PROPERTIES;
  readonly #values = new Map<string, ParsedConfigValue | null>();

  /**
   * Throws KafkaError INVALID_CONFIG when a known property has an invalid value. Unknown properties are kept, as in Kafka.
   * @param properties the content of server.properties
   * @param defaults values for properties that are missing in `properties`
   */
  constructor(properties: Properties, defaults: Properties = LOCAL_BROKER_PROPERTIES) {
    const all = new Map([...defaults, ...properties]);
    // Both names mean the same. A value from the user has priority over the default.
    const nodeId = properties.get('node.id') ?? properties.get('broker.id') ?? all.get('node.id');
    if (nodeId !== undefined) {
      all.set('node.id', nodeId);
      all.set('broker.id', nodeId);
    }
    const listeners = all.get('listeners');
    if (listeners !== undefined && !all.has('advertised.listeners')) all.set('advertised.listeners', listeners);
    this.#static = all;
    this.#localDefaults = new Set([...defaults.keys()].filter((name) => !properties.has(name)));
    rejectPlaceholders(all);
    for (const [name, value] of all) {
      const definition = BROKER_TABLE.get(name);
      const names = name === 'node.id' ? [name, 'broker.id'] : [name];
      if (definition !== undefined) tagErrorsWithSettings(names, () => readConfig(definition, value));
    }
  }

  /**
   * Replaces the cluster-wide and the per-broker dynamic configs. Invalid values and read-only configs are ignored, as
   * Kafka does when it reads them from the log.
   */
  updateDynamic(dynamicDefault: Properties, dynamicBroker: Properties): void {
    this.#dynamicDefault = new Map([...dynamicDefault].filter(isUsable));
    this.#dynamicBroker = new Map([...dynamicBroker].filter(isUsable));
    this.#values.clear();
  }

  /**
   * Replaces the properties inherited from other nodes' config files. Local properties take precedence; invalid values
   * are ignored.
   */
  updateShared(properties: Properties): void {
    for (const name of this.#shared.keys()) this.#static.delete(name);
    this.#shared = new Map([...properties].filter(([name, value]) => !this.#static.has(name) && isValid(name, value)));
    for (const [name, value] of this.#shared) this.#static.set(name, value);
    this.#values.clear();
  }

  /** True when server.properties leaves a config to one of ottla's defaults. */
  hasLocalDefault(name: string): boolean {
    return this.#localDefaults.has(name);
  }

  /**
   * Scales the replication defaults of the internal topics to the cluster size. With three brokers they are Kafka's
   * defaults.
   */
  updateBrokerCount(brokerCount: number): void {
    const setDefault = (name: string, value: number): void => {
      if (!this.hasLocalDefault(name)) return;
      if (value >= Number(definitionOf(name).defaultValue)) this.#static.delete(name);
      else this.#static.set(name, String(value));
      this.#values.delete(name);
    };
    for (const { factor, minIsr } of INTERNAL_REPLICATION.values()) {
      setDefault(factor, internalReplicationFactor(brokerCount));
      if (minIsr !== undefined) setDefault(minIsr, internalMinIsr(this.number(factor)));
    }
  }

  /** A copy of these configs with other dynamic configs. */
  withDynamic(dynamicDefault: Properties, dynamicBroker: Properties): BrokerConfig {
    const changed = new BrokerConfig(this.#static, NO_PROPERTIES);
    changed.updateDynamic(dynamicDefault, dynamicBroker);
    return changed;
  }

  /** The content of server.properties, including ottla's defaults for a local broker. */
  get staticProperties(): Properties {
    return this.#static;
  }

  get dynamicDefaultProperties(): Properties {
    return this.#dynamicDefault;
  }

  get dynamicBrokerProperties(): Properties {
    return this.#dynamicBroker;
  }

  /** The properties from all sources, merged by precedence. */
  allProperties(): Map<string, string> {
    return new Map([...this.#static, ...this.#dynamicDefault, ...this.#dynamicBroker]);
  }

  /** True when a static or dynamic property replaces Kafka's default. */
  isSet(name: string): boolean {
    return this.#static.has(name) || this.#dynamicDefault.has(name) || this.#dynamicBroker.has(name);
  }

  /** The effective value of a config; null when it has none. Also accepts `listener.name.<listener>.<config>`. */
  value(name: string): ParsedConfigValue | null {
    const cached = this.#values.get(name);
    if (cached !== undefined) return cached;
    const value = tagErrorsWithSettings([name], () => readConfig(definitionOf(name), this.#text(name)));
    this.#values.set(name, value);
    return value;
  }

  // A synonym is used only when its unit can be converted: log.retention.hours for log.retention.ms, not the reverse.
  #text(name: string): string | undefined {
    for (const found of this.sources(name)) {
      if (found.name === name) return found.value;
      if (!UNIT_SYNONYM.test(name)) return inTopicUnits(found.name, found.value);
    }
    return undefined;
  }

  /**
   * All values of a config in order of precedence, the default last. DescribeConfigs shows them as synonyms. The first
   * value may belong to a synonym of the name; it then has the unit of that synonym.
   */
  sources(name: string): SourcedValue[] {
    const names = brokerConfigNames(name);
    const found: SourcedValue[] = [];
    const addValues = (properties: Properties, source: number): void => {
      for (const synonym of names) {
        const value = properties.get(synonym);
        if (value !== undefined) found.push({ name: synonym, value, source });
      }
    };
    addValues(this.#dynamicBroker, SOURCE_DYNAMIC_BROKER);
    addValues(this.#dynamicDefault, SOURCE_DYNAMIC_DEFAULT_BROKER);
    addValues(this.#static, SOURCE_STATIC_BROKER);
    for (const synonym of names) {
      const value = BROKER_TABLE.get(synonym)?.defaultValue;
      if (typeof value === 'string') found.push({ name: synonym, value, source: SOURCE_DEFAULT });
    }
    return found;
  }

  /** A numeric value; -1, 0 and Infinity are returned unchanged. Throws KafkaError INVALID_CONFIG when there is no value. */
  number(name: string): number {
    return requireType(name, this.value(name), 'number');
  }

  boolean(name: string): boolean {
    return requireType(name, this.value(name), 'boolean');
  }

  string(name: string): string {
    return requireType(name, this.value(name), 'string');
  }

  stringOrNull(name: string): string | null {
    return this.value(name) === null ? null : this.string(name);
  }

  /** The elements of a list; empty when the config has no value. */
  list(name: string): readonly string[] {
    const value = this.value(name);
    if (value === null) return [];
    if (typeof value === 'object') return value;
    throw new RangeError(`config ${name} is not a list`);
  }
}

function definitionOf(name: string): ConfigDefinition {
  const names = brokerConfigNames(name);
  for (const candidate of [name, ...names]) {
    const definition = BROKER_TABLE.get(candidate);
    if (definition !== undefined) return definition;
  }
  throw new RangeError(`there is no broker config ${name}`);
}

interface TypeByName {
  number: number;
  boolean: boolean;
  string: string;
}

function requireType<T extends keyof TypeByName>(
  name: string,
  value: ParsedConfigValue | null,
  type: T,
): TypeByName[T] {
  if (value === null) {
    throw new KafkaError('INVALID_CONFIG', `Missing required configuration "${name}" which has no default value.`);
  }
  const actualType: string = typeof value;
  if (actualType === type) return value as TypeByName[T];
  throw new RangeError(`config ${name} is not a ${type}`);
}

function isUsable([name, value]: [string, string]): boolean {
  return BROKER_TABLE.get(name)?.updateMode !== 'read-only' && isValid(name, value);
}

function isValid(name: string, value: string): boolean {
  const definition = BROKER_TABLE.get(name);
  if (definition === undefined) return true;
  try {
    readConfig(definition, value);
    return true;
  } catch {
    return false;
  }
}

/** Rejects `${file:path:key}` and the like (KIP-297). Left as it is, a placeholder would be a password that anybody can guess. */
function rejectPlaceholders(properties: Properties): void {
  const providers = (properties.get('config.providers') ?? '').split(',').map((name) => name.trim());
  for (const [name, value] of properties) {
    const provider = providers.find((known) => known !== '' && value.includes(`\${${known}:`));
    if (provider === undefined) continue;
    const hint = 'write the value into the file, or pass it in a KAFKA_ variable';
    throw configError(
      `${name} needs the config provider ${provider}, and ottla has no config providers; ${hint}`,
      name,
    );
  }
}
