import { resolve } from 'node:path';
import { isPipeOrDevice } from '../../common/base/system/files/bounded-read.ts';
import type { Environment } from '../../common/configs/env-variables.ts';
import { dataDirsOf } from '../../common/configs/log-dirs.ts';
import { type FixedProperty, type NodeConfigs, propertyValues } from '../../common/configs/node-configs.ts';
import { readPropertiesFile } from '../../common/configs/properties.ts';
import type { StartFlags, StartOptions } from '../../node/options/table.ts';
import type { SeedSource } from '../../services/test-api/seeds/source.ts';
import type { LifecycleContext } from '../context.ts';
import { rejectionError } from '../error.ts';
import { type BrokerConfigs, brokerConfigs } from './broker-configs.ts';

/** The config sources that a start takes over from the last one. */
interface RememberedSources {
  readonly variables: Environment;
  /** The properties of `--override` that were not given again. */
  readonly overrideNames: readonly string[];
  /** The properties that the given options change. */
  readonly changed: readonly FixedProperty[];
  /** True when `--config` was not given again. */
  readonly hasFile: boolean;
}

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
  /** Set when the options include those of a named broker's last start. */
  readonly remembered?: RememberedSources | undefined;
  /** The configs that the launcher has resolved from all other options and the variables. */
  readonly configs?: BrokerConfigs | undefined;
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

/** The configs of a start. A node resolves them only when it has no launcher. */
export function configsOf(options: ServeOptions, context: Pick<LifecycleContext, 'env' | 'cwd'>): BrokerConfigs {
  return options.configs ?? brokerConfigs(options, context);
}

/** The first data directory that the configs name; undefined for a temporary one. */
export function firstDataDir(configs: NodeConfigs, context: LifecycleContext): string | undefined {
  const [first] = dataDirsOf(propertyValues(configs));
  return first && resolve(context.cwd, first);
}

/**
 * Reads all that only the user's process can get: passwords from the terminal, and files, which may be pipes. With the `complete`
 * options, a second call reads none of them again.
 */
export async function readInputs(cliOptions: ServeOptions, context: LifecycleContext) {
  const options = withFileProperties(cliOptions, context);
  const { seed: _, ...withoutSeed } = options;
  const seedDirectory = () => firstDataDir(configsOf(options, context), context);
  const read = await context.resolveOptions(options.seedSource === undefined ? options : withoutSeed, seedDirectory);
  const values: StartOptions = { ...read, ...(options.seedSource && { seed: options.seedSource }) };
  return { values, complete: { ...withUsers(options, values), seedSource: values.seed } };
}
