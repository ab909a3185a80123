/** The options of a broker's last start. A start by name reuses them, and a second start is compared with them. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hintText } from '../../common/base/text/hint.ts';
import { maskSecrets } from '../../common/base/text/secret-names.ts';
import {
  brokerVariablesIn,
  clusterVariablesIn,
  propertiesFromEnvironment,
} from '../../common/configs/env-variables.ts';
import type { StartOptionName } from '../../node/options/table.ts';
import { flagOf, optionsAcceptedBy } from '../../node/options/table.ts';
import type { LifecycleContext } from '../context.ts';
import { type InstanceError, rejectionError } from '../error.ts';
import { digestOf } from '../instance-records.ts';
import type { StartupInfo } from '../startup-info.ts';
import type { ServeOptions } from './broker-options.ts';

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
  /** The KAFKA_* variables themselves, which a start by name reuses. 0.5.0 stored none. */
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

export function variablesToStore(
  variables: Readonly<Record<string, string>>,
  hasSecrets: boolean,
): Record<string, string> {
  return hasSecrets ? variables : redact(variables);
}

export function lastStartOf(
  options: ServeOptions,
  startupInfo: StartupInfo | undefined,
  context: LifecycleContext,
): LastStart {
  const hasSecrets = options.name !== undefined || options.launched === true;
  return {
    options: optionsToStore(options, hasSecrets, context),
    cwd: context.cwd,
    hasSecrets,
    file: digestOfProperties(Object.entries(options.fileProperties ?? {})),
    variables: digestOfProperties(propertiesFromEnvironment(context.env)),
    environment: variablesToStore(brokerVariablesIn(context.env), hasSecrets),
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

/** The variables of the last start, unless the shell sets them. */
export function withLastVariables({ environment = {} }: LastStart, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...env, ...Object.fromEntries(Object.entries(environment).filter(([name]) => env[name] === undefined)) };
}

/** True when 0.5.0 has recorded only a digest of the variables, and the shell has other ones. */
export function lacksVariables({ environment, variables }: LastStart, env: NodeJS.ProcessEnv): boolean {
  return !environment && [[], propertiesFromEnvironment(env)].every((each) => digestOfProperties(each) !== variables);
}

/** The error for a start that reuses options whose secret was not stored. */
export function lostSecretError(
  options: ServeOptions,
  last: LastStart,
  env: NodeJS.ProcessEnv,
): InstanceError | undefined {
  const recorded = { ...last.options.fileProperties, ...last.options.config, ...last.environment };
  const isLost = ([name, value]: [string, string]): boolean =>
    !last.hasSecrets && value === REDACTED && recorded[name] === REDACTED;
  const [lost] =
    Object.entries({ ...options.fileProperties, ...options.config, ...brokerVariablesIn(env) }).find(isLost) ?? [];
  if (lost === undefined) return undefined;
  const hint = lost in env ? 'Set it again.' : 'Give all options again.';
  return rejectionError(`${lost} of the last start was not kept, because it is secret`, hint, 'USAGE_ERROR');
}

/** Adds the options of the last start to a command line, whose own options win. */
export function withLastOptions(
  options: ServeOptions,
  { options: last }: LastStart,
  context: LifecycleContext,
): ServeOptions {
  const names = activePersistentOptions(last, context).filter((name) => name !== 'users' || options.noUsers !== true);
  return {
    ...pick(last, [...names, 'fileProperties', 'isFilePiped', 'port', 'isZooKeeper']),
    ...options,
    ...(last.config && options.config && { config: { ...last.config, ...options.config } }),
  };
}

/** Tells the user what a start takes over from the last one of its broker, or what it leaves out. */
export function optionsNotice(
  requested: ServeOptions,
  name: string,
  start: LastStart,
  isReused: boolean,
  context: LifecycleContext,
): string | undefined {
  const { options: last, environment = {} } = start;
  const missing = activePersistentOptions(last, context).filter(
    (option) => requested[option] === undefined && !(option === 'users' && requested.noUsers),
  );
  const flags = flagsOf(missing).map((flag) => (flag === '--page' && last.page === false ? '--no-page' : flag));
  const variables = Object.keys(environment).filter((variable) => context.env[variable] === undefined);
  const dropped = [
    ...(isReused ? [] : flags),
    ...(lacksVariables(start, context.env) ? ['KAFKA_* variables'] : variables),
  ];
  const values = Object.entries(
    redact({ ...(missing.includes('config') && !isReused && last.config), ...clusterVariablesIn(environment) }),
  )
    .filter(([key]) => key !== 'KAFKA_OPTS' && context.env[key] === undefined)
    .map((entry) => entry.join('='));
  const before = values.length > 0 ? ` (it had ${values.join(', ')})` : '';
  const hint =
    requested.name === undefined ? hintText`. To keep its options in future, use "[[ottla start ${name}]]"` : '';
  if (dropped.length > 0)
    return `${name} starts without these options of its last start: ${dropped.join(', ')}${before}${hint}`;
  return flags.length === 0 || requested.extendsLastOptions
    ? undefined
    : `${name} starts with the options of its last start: ${flags.join(', ')}`;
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
  return [...flagsOf(names), ...(current.variables === start.variables ? [] : ['KAFKA_* variables'])];
}
