/** Resolves the configs of a node from all their sources, for brokers, clusters and compose projects alike. */
import { inMillisecondsName, inTopicUnits, isBrokerProperty } from './config-tables.ts';
import { type Environment, JAVA_OPTIONS_VARIABLE, namesJaasFile, variablesOfProperties } from './env-variables.ts';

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
  /** The retention of later sources that has no effect, because a variable in a smaller unit keeps records longer. */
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

/** From the one that Kafka prefers. */
const RETENTION_PROPERTIES = ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'];

function retentionMsOf({ name, value = '' }: FixedProperty): number {
  const retentionMs = Number(inTopicUnits(name, value));
  return retentionMs < 0 ? Number.POSITIVE_INFINITY : retentionMs;
}

/** True when Kafka would prefer the first retention to the second, and that keeps records longer. */
function outlasts(first: FixedProperty, second: FixedProperty): boolean {
  const [rank = -1, otherRank = -1] = [first, second].map(({ name }) => RETENTION_PROPERTIES.indexOf(name));
  return rank >= 0 && rank < otherRank && retentionMsOf(first) > retentionMsOf(second);
}

/**
 * Kafka prefers `log.retention.ms` to `log.retention.hours`, wherever they are set. So a variable yields to a later source in any
 * unit, or it would beat that source after all. But Kafka's rule stays where ours would delete records sooner.
 */
function contest(property: VariableProperty, later: readonly FixedProperty[], mayOutlast: boolean) {
  const rivals = later.filter((other) => inMillisecondsName(other.name) === inMillisecondsName(property.name));
  const isKept = mayOutlast && rivals.every((rival) => outlasts(property, rival));
  return { property, winner: isKept ? undefined : rivals.at(-1), outlasted: isKept ? rivals : [] };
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
  const remembered = variableProperties(rememberedVariables, true).filter(
    ({ name, variable }) => isUsed(name) && shell[variable.name] === undefined,
  );
  const fixed = [...overrides, ...options];
  const contests = [
    ...remembered.map((property) => contest(property, [...inShell, ...fixed], true)),
    ...inShell.map((property) => contest(property, fixed, sources.hasComposeFile !== true)),
  ];
  const outlasted = contests.flatMap((each) => each.outlasted);
  const unbeaten = contests.flatMap(({ property, winner }) => (winner === undefined ? property : []));
  const byName = new Map<string, FixedProperty>();
  for (const property of [...defaults, ...file, ...unbeaten, ...fixed]) byName.set(property.name, property);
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
