/** The options of a broker's last start. A start by name reuses them, and a second start is compared with them. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { maskSecrets } from '../../common/base/text/secret-names.ts';
import { BROKER_TABLE } from '../../common/configs/config-tables.ts';
import type { Environment } from '../../common/configs/env-variables.ts';
import {
  JAVA_OPTIONS_VARIABLE,
  propertiesFromEnvironment,
  variablesOfProperties,
  withoutConfigVariables,
  withoutVariables,
} from '../../common/configs/env-variables.ts';
import {
  changedOverrides,
  MOVED_PORT,
  type NodeConfigs,
  usedVariablesIn,
  variableValues,
} from '../../common/configs/node-configs.ts';
import type { StartOptionName } from '../../node/options/table.ts';
import { flagOf, optionsAcceptedBy, shorthandProperties } from '../../node/options/table.ts';
import type { LifecycleContext } from '../context.ts';
import { type InstanceError, rejectionError } from '../error.ts';
import { digestOf } from '../instance-records.ts';
import { portOfAddress } from '../nodes.ts';
import type { StartupInfo } from '../startup-info.ts';
import { brokerConfigs } from './broker-configs.ts';
import { configsOf, type ServeOptions } from './broker-options.ts';
import { isClassicProperty } from './zookeeper-files.ts';

type Options = Partial<ServeOptions>;

export interface LastStart {
  readonly options: Options;
  /** The base directory of relative paths in the properties. */
  readonly cwd: string;
  /** False when the secrets were left out of `options`. They are kept only for `--name`, `--detach` and `-daemon`. */
  readonly hasSecrets: boolean;
  /** The digests of the properties in the file and in the variables. */
  readonly file: string;
  readonly variables: string;
  /** The KAFKA_* variables that took effect, which a start by name reuses. 0.5.0 stored none. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The startup output; undefined until the node has been ready. */
  readonly announcement?: StartupInfo | undefined;
}

/** A start by name does not reuse these options. */
const ONE_TIME_OPTIONS: readonly StartOptionName[] = [
  ...(['topics', 'seed', 'faults', 'verbose', 'exitWithParent', 'untilStdinEnds', 'logTimes'] as const),
  ...(['clusterId', 'directoryId', 'initialControllers'] as const),
];
/** A named broker keeps its directory and its port in any case. */
const LOCATION_OPTIONS: readonly StartOptionName[] = ['dataDir', 'ephemeral', 'port'];

const OPTIONS = optionsAcceptedBy('serve');
const PERSISTENT_OPTIONS = OPTIONS.map(([name]) => name).filter(
  (name) => !ONE_TIME_OPTIONS.includes(name) && !LOCATION_OPTIONS.includes(name),
);

function pick(options: Options, names: readonly (keyof ServeOptions)[]): Options {
  return Object.fromEntries(names.flatMap((name) => (options[name] === undefined ? [] : [[name, options[name]]])));
}

function flagsOf(names: readonly StartOptionName[]): string[] {
  return OPTIONS.filter(([name]) => names.includes(name)).map(([, option]) => flagOf(option));
}

export const userNameIn = (user: string): string => user.replace(/:.*/s, '');

const REDACTED = '*';
const isSecret = ([name, value]: [string, string]): boolean =>
  maskSecrets(`${name}=${value}`, REDACTED) !== `${name}=${value}`;
const digestOfProperties = (properties: Iterable<[string, string]>): string =>
  digestOf(JSON.stringify([...properties].filter((entry) => !isSecret(entry)).sort()));

function redact(properties: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(properties).map((entry) => (isSecret(entry) ? [entry[0], REDACTED] : entry)),
  );
}

function optionsToStore(options: ServeOptions, hasSecrets: boolean, context: LifecycleContext): Options {
  const { configFile, seed, users, config, fileProperties, isFilePiped } = options;
  const piped = isFilePiped === true ? fileProperties : undefined;
  return {
    ...pick(options, [...PERSISTENT_OPTIONS, ...ONE_TIME_OPTIONS, 'port', 'ephemeral', 'isZooKeeper']),
    ...(configFile !== undefined && { configFile: piped ? '/dev/stdin' : resolve(context.cwd, configFile) }),
    ...(seed !== undefined && { seed: resolve(context.cwd, seed) }),
    ...(piped && { fileProperties: hasSecrets ? piped : redact(piped), isFilePiped }),
    ...(!hasSecrets && users && { users: users.map(userNameIn) }),
    ...(!hasSecrets && config && { config: redact(config) }),
  };
}

export function variablesToStore(env: Environment, hasSecrets: boolean): Record<string, string> {
  const variables = usedVariablesIn(env, isClassicProperty);
  return hasSecrets ? variables : redact(variables);
}

export function lastStartOf(
  options: ServeOptions,
  startupInfo: StartupInfo | undefined,
  context: LifecycleContext,
): LastStart {
  const hasSecrets = options.name !== undefined || options.launched === true;
  const variables = variableValues(configsOf(options, context).variables);
  return {
    options: optionsToStore(options, hasSecrets, context),
    cwd: context.cwd,
    hasSecrets,
    file: digestOfProperties(Object.entries(options.fileProperties ?? {})),
    variables: digestOfProperties(propertiesFromEnvironment(variables)),
    environment: variablesToStore(variables, hasSecrets),
    announcement: startupInfo,
  };
}

/**
 * The options that enable something, and that a start by name would reuse. OTTLA_USERS replaces the last users. `page`
 * is the web UI option, which counts also when it is false.
 */
function activePersistentOptions(options: Options, { env }: LifecycleContext): StartOptionName[] {
  return PERSISTENT_OPTIONS.filter((name) => name !== 'users' || !env['OTTLA_USERS']).filter(
    (name) => name !== 'noUsers' && options[name] !== undefined && (options[name] !== false || name === 'page'),
  );
}

/** True for `ottla start`, and for a command line that only names its broker, and perhaps its port, topics or seed. */
export function reusesLastOptions(options: ServeOptions): boolean {
  return options.extendsLastOptions === true || PERSISTENT_OPTIONS.every((name) => options[name] === undefined);
}

/** True when 0.5.0 has recorded only a digest of the variables, and the shell has other ones. */
export function lacksVariables({ environment, variables }: LastStart, env: Environment): boolean {
  return !environment && [[], propertiesFromEnvironment(env)].every((each) => digestOfProperties(each) !== variables);
}

/** The error for a start that reuses options whose secret was not stored. */
export function lostSecretError(
  options: ServeOptions,
  last: LastStart,
  configs: NodeConfigs,
): InstanceError | undefined {
  // A redacted KAFKA_OPTS does not show its JAAS file any more.
  const javaOptions = options.remembered?.variables[JAVA_OPTIONS_VARIABLE] ?? '';
  const variables = { [JAVA_OPTIONS_VARIABLE]: javaOptions, ...variableValues(configs.variables) };
  const recorded = { ...last.options.fileProperties, ...last.options.config, ...last.environment };
  const isLost = ([name, value]: [string, string]): boolean =>
    !last.hasSecrets && value === REDACTED && recorded[name] === REDACTED;
  const [lost] = Object.entries({ ...options.fileProperties, ...options.config, ...variables }).find(isLost) ?? [];
  if (lost === undefined) return undefined;
  const hint = lost in variables ? 'Set it again.' : 'Give all options again.';
  return rejectionError(`${lost} of the last start was not kept, because it is secret`, hint, 'USAGE_ERROR');
}

/** An empty value removes a number or a boolean. For other types it is a value, as in `log.cleanup.policy=`. */
function removesProperty([name, value]: [string, string]): boolean {
  return value === '' && !['STRING', 'LIST', 'CLASS', 'PASSWORD'].includes(BROKER_TABLE.get(name)?.type ?? 'STRING');
}

/** Adds the options and variables of the last start to a command line, whose own options win. */
export function withLastOptions(
  options: ServeOptions,
  { options: last, environment = {}, announcement }: LastStart,
  context: LifecycleContext,
): ServeOptions {
  const names = activePersistentOptions(last, context).filter((name) => name !== 'users' || options.noUsers !== true);
  const removed = Object.entries(options.config ?? {}).flatMap((entry) => (removesProperty(entry) ? entry[0] : []));
  const overrides = Object.entries({ ...last.config, ...options.config }).filter(([name]) => !removed.includes(name));
  const removedVariables = removed.flatMap((name) => variablesOfProperties(environment).get(name) ?? []);
  const isMoved = options.port && options.port !== (portOfAddress(announcement?.ready.bootstrapServers) ?? last.port);
  return {
    ...pick(last, [...names, 'fileProperties', 'isFilePiped', 'port', 'isZooKeeper']),
    ...options,
    ...(options.config && { config: Object.fromEntries(overrides) }),
    remembered: {
      variables: withoutVariables(environment, [...removedVariables, ...(context.unsetVariables ?? [])]),
      overrideNames: Object.keys(last.config ?? {}).filter((name) => options.config?.[name] === undefined),
      changed: [
        ...shorthandProperties(options),
        ...changedOverrides(options.config, last.config),
        ...(isMoved ? [MOVED_PORT] : []),
      ],
      hasFile: options.configFile === undefined,
    },
  };
}

/** Tells the user what a start takes over from the last one of its broker, or what it leaves out. */
export function optionsNotice(
  requested: ServeOptions,
  name: string,
  start: LastStart,
  isReused: boolean,
  context: LifecycleContext,
): Message | undefined {
  const last = start.options;
  const environment = usedVariablesIn(start.environment ?? {}, isClassicProperty);
  const missing = activePersistentOptions(last, context).filter(
    (option) => requested[option] === undefined && !(option === 'users' && requested.noUsers),
  );
  const flags = flagsOf(missing).map((flag) => (flag === '--page' && last.page === false ? '--no-page' : flag));
  const variables = isReused ? [] : Object.keys(environment).filter((variable) => context.env[variable] === undefined);
  const dropped = [
    ...(isReused ? [] : flags),
    ...(lacksVariables(start, context.env) ? ['KAFKA_* variables'] : variables),
  ];
  const values = Object.entries(
    redact(isReused ? {} : { ...(missing.includes('config') && last.config), ...environment }),
  )
    .filter(([key]) => key !== 'KAFKA_OPTS' && context.env[key] === undefined)
    .map((entry) => entry.join('='));
  const before = values.length > 0 ? ` (it had ${values.join(', ')})` : '';
  const hint =
    requested.name === undefined ? hintText`. To keep its options in future, use: [[ottla start ${name}]]` : '';
  if (dropped.length > 0)
    return hintText`${name} starts without these options of its last start: ${dropped.join(', ')}${before}${hint}`;
  return flags.length === 0 || requested.extendsLastOptions
    ? undefined
    : `${name} starts with the options of its last start: ${flags.join(', ')}`;
}

/** Compares only the variables that take effect, because 0.7.0 has also recorded others. 0.5.0 has only a digest of all. */
function hasSameVariables(
  options: ServeOptions,
  { environment, variables }: LastStart,
  context: LifecycleContext,
): boolean {
  const digestOfUsed = ({ variables: used }: NodeConfigs): string =>
    digestOfProperties(propertiesFromEnvironment(variableValues(used)));
  if (environment === undefined) return digestOfProperties(propertiesFromEnvironment(context.env)) === variables;
  const env = { ...withoutConfigVariables(context.env), ...environment };
  const before = brokerConfigs({ ...options, remembered: undefined }, { ...context, env });
  return digestOfUsed(before) === digestOfUsed(configsOf(options, context));
}

/** The options in which a command line differs from that of the running broker. The port is not among them. */
export function changedOptions(options: ServeOptions, start: LastStart, context: LifecycleContext): string[] {
  const current = lastStartOf(options, start.announcement, context);
  const requested = optionsToStore(options, start.hasSecrets, context);
  const previous = start.options;
  const isSameUser = (user: string, i: number): boolean =>
    [previous.users?.[i], userNameIn(previous.users?.[i] ?? '')].includes(user);
  const differs = (name: StartOptionName): boolean => {
    if (name === 'configFile') return current.file !== start.file;
    if (name === 'noUsers') return false;
    if (name === 'users')
      return requested.users?.length !== previous.users?.length || requested.users?.every(isSameUser) === false;
    const valueIn = (of: Options): unknown => (name === 'page' ? of[name] : of[name] || undefined);
    return !isDeepStrictEqual(valueIn(requested), valueIn(previous));
  };
  const names = [...PERSISTENT_OPTIONS, ...ONE_TIME_OPTIONS.filter((name) => requested[name] !== undefined)].filter(
    differs,
  );
  return [...flagsOf(names), ...(hasSameVariables(options, start, context) ? [] : ['KAFKA_* variables'])];
}
