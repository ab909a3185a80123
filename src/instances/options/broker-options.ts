import { resolve } from 'node:path';
import { hostAndPort } from '../../common/base/hosts.ts';
import type { SettingOrigins } from '../../common/base/setting-origins.ts';
import { withOrigins } from '../../common/base/setting-origins.ts';
import { isPipeOrDevice } from '../../common/base/system/files/bounded-read.ts';
import { defaultDirectory, NO_HOME_TEXT } from '../../common/base/system/files/user-directories.ts';
import { propertiesFromEnvironment, variablesOfProperties } from '../../common/configs/env-variables.ts';
import { dataDirsOf, logDirsText, resolveLogDirs, resolveLogDirsOption } from '../../common/configs/log-dirs.ts';
import { listOf, readPropertiesFile } from '../../common/configs/properties.ts';
import { overrideOrigins } from '../../local/cluster/spec/server-properties.ts';
import type { StartFlags, StartOptions } from '../../node/options/table.ts';
import type { SeedSource } from '../../services/test-api/seeds/source.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError, rejectionError } from '../error.ts';
import { controllerProperties } from './zookeeper-files.ts';

/**
 * The options of `ottla serve`, with the files and passwords that were read for them. They are plain data, so a
 * launcher can pass them to its child process.
 */
export interface ServeOptions extends StartFlags {
  readonly name?: string | undefined;
  readonly detach?: boolean | undefined;
  /** The file to which stdout and stderr of this process are redirected. The process enforces its size limit. */
  readonly logFile?: string | undefined;
  /** True in the process that `--detach` or `-daemon` has started. It gets its options on stdin. */
  readonly launched?: boolean | undefined;
  /** True for `kafka-server-start`, which also logs like Apache Kafka. */
  readonly isServerScript?: boolean | undefined;
  /** True for `zookeeper-server-start`: `--config` is a zookeeper.properties. */
  readonly isZooKeeper?: boolean | undefined;
  /**
   * The content of `--config` and of `--seed`. A pipe can be read only once, and only by the process that the user has
   * started.
   */
  readonly fileProperties?: Readonly<Record<string, string>> | undefined;
  readonly seedSource?: SeedSource | undefined;
  /** The `log.dirs` of a named broker, unless its options name others. */
  readonly instanceLogDirs?: string | undefined;
  /** The port that ottla has chosen for a named broker. */
  readonly assignedPort?: number | undefined;
  /** True when the options are those saved from a named broker's last start. */
  readonly isReused?: boolean | undefined;
  /** The users that come from the last start. They may have been changed or deleted since, and are not stored again. */
  readonly repeatedUsers?: readonly string[] | undefined;
  /** Set to validate the start instead of running it. The ports are those that will be free by then. */
  readonly dryRun?: { readonly ownPorts: readonly number[] | 'all' };
  /** True for `ottla start`, whose options add to those of the last start instead of replacing them. */
  readonly extendsLastOptions?: boolean | undefined;
  /** True when `--config` is a pipe or device, which cannot be read again. */
  readonly isFilePiped?: boolean | undefined;
}

/** The options after `--config` was read. Throws TextError. */
export function withFileProperties(options: ServeOptions, context: LifecycleContext): ServeOptions {
  const { configFile, fileProperties } = options;
  if (configFile === undefined || fileProperties !== undefined) return options;
  const properties = Object.fromEntries(readPropertiesFile(configFile, context.cwd, { warn: context.warn }));
  const isFilePiped =
    /^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/.test(configFile) || isPipeOrDevice(resolve(context.cwd, configFile));
  return { ...options, fileProperties: properties, isFilePiped };
}

/** The options with the prompted passwords, and with the users of OTTLA_USERS. */
export function withUsers(options: ServeOptions, { users }: StartOptions): ServeOptions {
  return users === undefined
    ? options
    : { ...options, users: users.map(({ name, password }) => `${name}:${password}`) };
}

export function checkConflicts({ ephemeral, dataDir, detach, exitWithParent, untilStdinEnds }: ServeOptions): void {
  if (ephemeral === true && dataDir !== undefined)
    throw rejectionError('--ephemeral keeps no data, so it cannot be used with --data-dir', undefined, 'USAGE_ERROR');
  const conflictingFlag = exitWithParent ? '--exit-with-parent' : untilStdinEnds ? '--until-stdin-ends' : undefined;
  if (detach === true && conflictingFlag !== undefined)
    throw rejectionError(
      `--detach leaves the broker running, so it cannot be used with ${conflictingFlag}`,
      undefined,
      'USAGE_ERROR',
    );
}

/** The first data directory that the properties name; undefined for a temporary one. */
export function firstDataDir(properties: ReadonlyMap<string, string>, context: LifecycleContext): string | undefined {
  const [first] = dataDirsOf(properties);
  return first && resolve(context.cwd, first);
}

/**
 * Reads all that only the user's process can get: passwords from the terminal, and files, which may be pipes. With the `complete`
 * options, a second call reads none of them again.
 */
export async function readInputs(cliOptions: ServeOptions, context: LifecycleContext) {
  const options = withFileProperties(cliOptions, context);
  const { seed: _, ...withoutSeed } = options;
  const seedDirectory = () => firstDataDir(brokerProperties(options, context).properties, context);
  const read = await context.resolveOptions(options.seedSource === undefined ? options : withoutSeed, seedDirectory);
  const values: StartOptions = { ...read, ...(options.seedSource && { seed: options.seedSource }) };
  return { values, complete: { ...withUsers(options, values), seedSource: values.seed } };
}

type BrokerOptions = Pick<
  ServeOptions,
  'fileProperties' | 'instanceLogDirs' | 'assignedPort' | 'isReused' | 'isZooKeeper'
> &
  Pick<StartOptions, 'configFile' | 'config' | 'ephemeral' | 'dataDir' | 'port' | 'host' | 'clusterDir'>;

type Shell = Pick<LifecycleContext, 'env' | 'cwd'>;

export const DEFAULT_HOST = '127.0.0.1';
export const DEFAULT_PORT = 9092;

/**
 * Collects the broker's properties from the file, the KAFKA_* variables, --override, and --port, --host and --data-dir; later
 * sources win. Throws an error with a readable message when the file cannot be read.
 */
export function brokerProperties(
  options: BrokerOptions,
  context: Shell,
): { properties: Map<string, string>; hasListeners: boolean; warnings: string[]; origins: SettingOrigins } {
  const properties = new Map<string, string>();
  const { configFile, fileProperties } = options;
  const inFile =
    configFile === undefined || fileProperties
      ? new Map(Object.entries(fileProperties ?? {}))
      : readPropertiesFile(configFile, context.cwd);
  const overrides = new Map(Object.entries(options.config ?? {}));
  // The KAFKA_* variables of a shell are meant for its brokers.
  const sources = options.isZooKeeper
    ? [controllerProperties(inFile, overrides, configFile ?? '', context.cwd)]
    : [inFile, propertiesFromEnvironment(context.env), overrides];
  for (const source of sources) for (const [name, value] of source) properties.set(name, value);
  const configured = new Map(properties);
  const origins = () => originsOf([...inFile.keys()], options, configured, context);
  const splits: string[] = [];
  const setLogDirs = (path: string, directoriesOf: typeof resolveLogDirsOption): void => {
    const directories = directoriesOf(path, context.cwd);
    if (directories.length > 1)
      splits.push(`the comma in ${path} splits it into several directories: ${directories.join(' and ')}`);
    properties.set('log.dirs', logDirsText(directories));
  };

  if (options.ephemeral === true || options.dataDir !== undefined) {
    // The node makes the temporary directory itself.
    if (options.dataDir === undefined) properties.delete('log.dirs');
    else setLogDirs(resolve(context.cwd, options.dataDir), resolveLogDirsOption);
    properties.delete('metadata.log.dir');
  } else if (!properties.has('log.dirs') && !properties.has('log.dir')) {
    const dir = options.instanceLogDirs ?? defaultDirectory('broker', context.env);
    if (dir === undefined) throw new InstanceError('FILE_ERROR', NO_HOME_TEXT);
    if (options.instanceLogDirs === undefined) setLogDirs(dir, resolveLogDirs);
    else properties.set('log.dirs', dir);
  }
  const isLogDirIgnored =
    configured.has('log.dir') && inFile.has('log.dirs') && configured.get('log.dir') !== configured.get('log.dirs');
  const hasListeners = properties.has('listeners');
  if (options.port !== undefined || options.host !== undefined || !hasListeners) {
    const host = options.host ?? DEFAULT_HOST;
    const address = hostAndPort(host, options.assignedPort ?? options.port ?? DEFAULT_PORT);
    properties.set('listeners', withBrokerAddress(properties, address));
  }
  return {
    properties,
    hasListeners,
    warnings: [
      ...splits,
      ...(isLogDirIgnored ? ['log.dir has no effect, because log.dirs is set; change that instead'] : []),
      ...ignoredDirWarnings(properties, options, context),
      ...replacedListenerWarnings(configured, properties, options).map((text) =>
        withOrigins(text, ['listeners'], origins),
      ),
    ],
    // A value that --port, --host or --data-dir has replaced no longer comes from its source.
    origins: () => new Map([...origins()].filter(([name]) => configured.get(name) === properties.get(name))),
  };
}

/** The source that has won for each property. The file of a cluster's node is generated, so the cluster knows the real sources. */
function originsOf(
  inFile: readonly string[],
  options: BrokerOptions,
  configured: ReadonlyMap<string, string>,
  context: Shell,
): Map<string, string> {
  const { configFile, config = {}, clusterDir, isReused } = options;
  const originSuffix = isReused === true ? ', remembered from the last start' : '';
  return new Map([
    ...(clusterDir === undefined
      ? inFile.map((name) => [name, configFile + originSuffix] as const)
      : overrideOrigins(clusterDir, Number(configured.get('node.id')))),
    ...[...variablesOfProperties(context.env)].map(([name, variable]) => [name, `the variable ${variable}`] as const),
    ...Object.keys(config).map((name) => [name, `--override${originSuffix}`] as const),
  ]);
}

/** `--data-dir` and `--ephemeral` are meant to replace the directories of a file. A directory on the same command line contradicts them. */
function ignoredDirWarnings(properties: ReadonlyMap<string, string>, options: BrokerOptions, context: Shell): string[] {
  if (options.ephemeral !== true && options.dataDir === undefined) return [];
  const overridingFlag = options.ephemeral === true ? '--ephemeral' : '--data-dir';
  return ['log.dirs', 'log.dir', 'metadata.log.dir'].flatMap((name) => {
    const dir = options.config?.[name];
    if (dir === undefined || logDirsText([resolve(context.cwd, dir)]) === properties.get('log.dirs')) return [];
    return `--override ${name} has no effect, because ${overridingFlag} chooses the directory`;
  });
}

/**
 * `--port` is meant to move the single listener of a file. Warns when more listeners are replaced, or when `--host`
 * also changes the port.
 */
function replacedListenerWarnings(
  configured: ReadonlyMap<string, string>,
  properties: ReadonlyMap<string, string>,
  { port, config = {} }: BrokerOptions,
): string[] {
  const effective = listOf(properties.get('listeners'));
  const replaced = listOf(configured.get('listeners')).filter((listener) => !effective.includes(listener));
  const [first] = replaced;
  if (first === undefined) return [];
  const isIntended = replaced.length === 1 && (port !== undefined || first.endsWith(`:${DEFAULT_PORT}`));
  if (isIntended && config['listeners'] === undefined) return [];
  return [
    `${port === undefined ? '--host' : '--port'} replaces ${replaced.join(',')} of the property listeners by ${effective[0]}`,
  ];
}

/**
 * Replaces the broker listeners by one at an address. A first listener with TLS or SASL keeps its name, and so its
 * security protocol.
 */
function withBrokerAddress(properties: ReadonlyMap<string, string>, address: string): string {
  const nameOf = (listener: string): string => listener.replace(/(?<!\s)\s*:.*/s, '').toUpperCase();
  const controllers = new Set(listOf(properties.get('controller.listener.names')).map(nameOf));
  const others = listOf(properties.get('listeners')).filter((text) => controllers.has(nameOf(text)));
  const first =
    listOf(properties.get('listeners'))
      .map(nameOf)
      .find((name) => !controllers.has(name)) ?? 'PLAINTEXT';
  const protocol =
    listOf(properties.get('listener.security.protocol.map'))
      .find((pair) => nameOf(pair) === first)
      ?.replace(/^.*:/, '') ?? first;
  return [`${/SASL|SSL/i.test(protocol) ? first : 'PLAINTEXT'}://${address}`, ...others].join(',');
}
