/** Resolves the configs of a node from all their sources, for brokers, clusters and compose projects alike. */
import { isBrokerProperty } from './config-tables.ts';
import { type Environment, JAVA_OPTIONS_VARIABLE, namesJaasFile, variablesOfProperties } from './env-variables.ts';
import { listOf } from './properties.ts';
import { isRetention, isSameSetting, keepsLonger } from './retention.ts';

export interface ConfigVariable {
  readonly name: string;
  readonly value: string;
  /** True when it comes from an earlier start, and false when the shell has it. */
  readonly isRemembered: boolean;
}

export interface SourcedProperty {
  readonly name: string;
  readonly value: string;
  /** Such as `--override`, for messages. ottla's own defaults have none. */
  readonly origin?: string | undefined;
  /** The variable on which the value depends. */
  readonly variable?: ConfigVariable | undefined;
}

/** A property that an option decides. Without a value it must stay unset. */
export type FixedProperty = Omit<SourcedProperty, 'value'> & { readonly value?: string | undefined };

/** The sources in the order of docs/reference/broker.md: later ones win. */
export interface ConfigSources {
  readonly defaults?: readonly SourcedProperty[];
  readonly file?: readonly SourcedProperty[];
  readonly rememberedVariables?: Environment | undefined;
  /** True when they are known to have beaten the overrides, as they did in the clusters of releases up to 0.7.0. */
  readonly rememberedBeatOverrides?: boolean;
  /** The properties that the options of this start change. They overrule only the remembered variables. */
  readonly changed?: readonly FixedProperty[] | undefined;
  readonly shell?: Environment;
  /** Those of `--override`, or the values of a compose file. */
  readonly overrides?: readonly FixedProperty[];
  /** True for a compose file, whose values always beat the shell. */
  readonly hasComposeFile?: boolean;
  /** What follows from options such as `--port` and `--data-dir`. */
  readonly options?: readonly FixedProperty[];
}

export interface OverruledVariable extends ConfigVariable {
  /** The property that wins, and its origin. */
  readonly property: string;
  readonly origin: string | undefined;
}

/** Plain data, so that a launcher can pass it to a node. */
export interface NodeConfigs {
  readonly properties: readonly SourcedProperty[];
  /** The variables that take effect. An instance remembers only these. */
  readonly variables: readonly ConfigVariable[];
  /** The variables that lose against another value. */
  readonly overruled: readonly OverruledVariable[];
  /** The retention of later sources that has no effect, because a variable keeps data longer. */
  readonly outlasted: readonly FixedProperty[];
}

type VariableProperty = SourcedProperty & { readonly variable: ConfigVariable };

export function sourcedProperties(
  properties: Iterable<readonly [string, string]>,
  originOf: (name: string) => string | undefined = () => undefined,
): SourcedProperty[] {
  return [...properties].map(([name, value]) => ({ name, value, origin: originOf(name) }));
}

export function variableProperties(env: Environment, isRemembered: boolean): VariableProperty[] {
  return [...variablesOfProperties(env)].map(([property, name]) => {
    const value = env[name] ?? '';
    const origin = `the variable ${name}${isRemembered ? ', remembered from the last start' : ''}`;
    return { name: property, value, origin, variable: { name, value, isRemembered } };
  });
}

function jaasVariable(env: Environment, isRemembered: boolean): ConfigVariable | undefined {
  const value = env[JAVA_OPTIONS_VARIABLE];
  return value !== undefined && namesJaasFile(value) ? { name: JAVA_OPTIONS_VARIABLE, value, isRemembered } : undefined;
}

/** A broker reads `sasl.jaas.config` only with a listener's prefix. Without one it is the credentials of a client. */
export function isReadByBroker(property: string): boolean {
  return property !== 'sasl.jaas.config' && isBrokerProperty(property);
}

const LISTENERS = 'listeners';
export const ADVERTISED_LISTENERS = 'advertised.listeners';
/** What a start changes when it moves a node to another port. */
export const MOVED_PORT: FixedProperty = { name: ADVERTISED_LISTENERS, origin: '--port' };

const lastNamed = <Property extends FixedProperty>(name: string, properties: readonly Property[]) =>
  properties.findLast((each) => each.name === name);

export function portsByListener(value: string | undefined): Map<string, string> {
  const listeners = listOf(value?.toUpperCase());
  return new Map(listeners.map((text) => [text.replace(/:.*/s, ''), text.slice(text.lastIndexOf(':') + 1)]));
}

/** True when a source advertises one of its listeners, and that has been replaced by one on another port. */
function advertisesReplacedListener(source: readonly FixedProperty[], listeners: FixedProperty | undefined) {
  const [own, bound] = [portsByListener(lastNamed(LISTENERS, source)?.value), portsByListener(listeners?.value)];
  return [...portsByListener(lastNamed(ADVERTISED_LISTENERS, source)?.value)].some(
    ([name, port]) => own.has(name) && ![port, own.get(name)].includes(bound.get(name)),
  );
}

interface Contest {
  readonly property: VariableProperty;
  /** The later property that overrules the variable. */
  readonly winner: FixedProperty | undefined;
}

/**
 * Kafka prefers `log.retention.ms` to `log.retention.hours`, wherever they are set. So a variable yields to a later source in any
 * unit, or it would beat that source after all. Advertised listeners yield together with their listeners.
 */
function contestsOf(properties: VariableProperty[], source: VariableProperty[], later: FixedProperty[]): Contest[] {
  const listeners = lastNamed(LISTENERS, [...source, ...later]);
  return properties.map((property) => {
    const isStale = property.name === ADVERTISED_LISTENERS && advertisesReplacedListener(source, listeners);
    const rival = later.findLast(({ name }) => isSameSetting(name, property.name));
    return { property, winner: rival ?? (isStale ? listeners : undefined) };
  });
}

const unbeatenOf = (contests: readonly Contest[]): VariableProperty[] =>
  contests.flatMap(({ property, winner }) => (winner === undefined ? property : []));

const hasSetting = (properties: readonly FixedProperty[], name: string): boolean =>
  properties.some((each) => isSameSetting(each.name, name));

/** Takes each setting from another ranking of the properties, if that keeps data longer. */
function keepLongerRetention(byName: Map<string, FixedProperty>, ranking: readonly FixedProperty[]): void {
  const longer = ranking.filter(({ name }) => isRetention(name) && keepsLonger(name, ranking, [...byName.values()]));
  for (const property of longer) byName.set(property.name, property);
}

/**
 * This function is pure.
 * @param isUsed whether the node reads a property. Other variables may be the secrets of an application.
 */
export function resolveNodeConfigs(
  sources: ConfigSources,
  isUsed: (property: string) => boolean = isReadByBroker,
): NodeConfigs {
  const { defaults = [], file = [], rememberedVariables = {}, shell = {}, overrides = [], options = [] } = sources;
  const inShell = variableProperties(shell, false);
  // 0.7.0 has also remembered unused variables.
  const lastVariables = variableProperties(rememberedVariables, true).filter(({ name }) => isUsed(name));
  const remembered = lastVariables.filter(({ variable }) => shell[variable.name] === undefined);
  const [fixed, changed] = [[...overrides, ...options], sources.changed ?? []];
  const shellContests = contestsOf(inShell, inShell, fixed);
  const allContests = [...contestsOf(remembered, lastVariables, [...inShell, ...changed, ...fixed]), ...shellContests];
  const unmoved = (source: readonly FixedProperty[]): readonly FixedProperty[] =>
    advertisesReplacedListener(source, lastNamed(LISTENERS, [...source, ...options]))
      ? source.filter(({ name }) => name !== ADVERTISED_LISTENERS)
      : source;
  const ranked = [...defaults, ...unmoved(file), ...unbeatenOf(allContests), ...unmoved(overrides), ...options];
  const byName = new Map<string, FixedProperty>(ranked.map((property) => [property.name, property]));

  // A variable does not yield where that deletes data sooner than Kafka's own rule for units, or than the last start.
  const isUnchanged = ({ name }: FixedProperty): boolean => !hasSetting(changed, name);
  const allowed = sources.hasComposeFile ? unbeatenOf(shellContests) : inShell;
  const byKafka = [...defaults, ...file, ...remembered.filter(isUnchanged), ...allowed, ...fixed];
  const newInShell = inShell.filter(({ name, value }) => lastNamed(name, lastVariables)?.value !== value);
  const repeated = [...remembered, ...inShell].filter(
    (each) => isUnchanged(each) && !hasSetting(newInShell, each.name),
  );
  keepLongerRetention(byName, byKafka);
  if (sources.rememberedBeatOverrides) keepLongerRetention(byName, [...byKafka, ...repeated]);

  const isKept = ({ property }: Contest): boolean => byName.get(property.name) === property;
  const outlasted = allContests.filter(isKept).flatMap(({ winner }) => winner ?? []);
  const contests = allContests.filter((contest) => !isKept(contest));
  const properties = [...byName.values()].filter((each): each is SourcedProperty => each.value !== undefined);

  const jaas = jaasVariable(shell, false) ?? jaasVariable(rememberedVariables, true);
  const variables = properties.flatMap(({ name, variable }) => (variable && isUsed(name) ? variable : []));
  const overruled = contests.flatMap(({ property: { name, value, variable }, winner }) => {
    // A compose file often takes its value from the variable, as in `KAFKA_X: ${KAFKA_X}`.
    const agrees = winner?.name === name && (winner.value === value || winner.variable?.value === value);
    return winner === undefined || agrees || !isUsed(name)
      ? []
      : { ...variable, property: winner.name, origin: winner.origin };
  });
  return { properties, variables: jaas ? [...variables, jaas] : variables, overruled, outlasted };
}

/** The properties of `--override` that have another value than before. An empty value only removes one. */
export function changedOverrides(given: Environment = {}, before: Environment = {}): FixedProperty[] {
  return Object.entries(given).flatMap(([name, value]) =>
    value === '' || value === before[name] ? [] : { name, value, origin: '--override' },
  );
}

export function propertyValues({ properties }: NodeConfigs): Map<string, string> {
  return new Map(properties.map(({ name, value }) => [name, value]));
}

export function propertyOrigins({ properties }: NodeConfigs): Map<string, string> {
  return new Map(properties.flatMap(({ name, origin }) => (origin === undefined ? [] : [[name, origin] as const])));
}

export function unknownPropertyText(name: string, origin: string | undefined): string {
  return `the property ${name} is not known to Kafka 4.4 and has no effect${origin === undefined ? '' : ` (from ${origin})`}`;
}

export function variableValues(variables: readonly ConfigVariable[]): Record<string, string> {
  return Object.fromEntries(variables.map(({ name, value }) => [name, value]));
}

/** The variables of an environment that would take effect, if no other source were set. */
export function usedVariablesIn(env: Environment, isUsed?: (property: string) => boolean): Record<string, string> {
  return variableValues(resolveNodeConfigs({ shell: env }, isUsed).variables);
}
