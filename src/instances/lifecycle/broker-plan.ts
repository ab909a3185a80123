/** Resolves a command line with `--name` or `--detach` to a broker: its name, directory and options. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { defaultDirectory, NO_HOME_TEXT } from '../../common/base/system/files/user-directories.ts';
import type { Message } from '../../common/base/text/hint.ts';
import { propertiesFromEnvironment } from '../../common/configs/env-variables.ts';
import { logDirsText, metaPropertiesIn, resolveLogDirs } from '../../common/configs/log-dirs.ts';
import { propertyValues } from '../../common/configs/node-configs.ts';
import { listOf } from '../../common/configs/properties.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError } from '../error.ts';
import type { InstanceNode, LocalInstance } from '../instance.ts';
import { DEFAULT_BROKER, isEphemeral, isStaleInstance, withNamedNodes } from '../instance.ts';
import { checkDirectory, checkDirectoryKind, checkNewName } from '../instance-names.ts';
import { canonicalDirectory } from '../instance-records.ts';
import { nameOfDirectory } from '../instances.ts';
import { portOfAddress } from '../nodes.ts';
import { type BrokerConfigs, brokerConfigs } from '../options/broker-configs.ts';
import { firstDataDir, type ServeOptions, withFileProperties } from '../options/broker-options.ts';
import type { LastStart } from '../options/last-start.ts';
import { lostSecretError, optionsNotice, reusesLastOptions, withLastOptions } from '../options/last-start.ts';
import { relocateInstance, syncInstances } from '../registry.ts';
import { lostOptionsError, lostOptionsOf } from './lost-options.ts';
import { checkParentExists } from './missing-data.ts';

export interface BrokerPlan {
  readonly name: string;
  readonly options: ServeOptions;
  /** With the working directory of the node. */
  readonly context: LifecycleContext;
  /** The broker as `ottla ps` lists it, and its only node. */
  readonly existing: LocalInstance | undefined;
  readonly node: InstanceNode | undefined;
  /** The reason why it cannot be started. That does not matter while it runs. */
  readonly problem: InstanceError | undefined;
  /** A message about which options of the last start are reused or dropped. */
  readonly notice: Message | undefined;
  /** The fixed ports of the property `listeners`. */
  readonly ports: readonly number[];
  /** True when the properties decide the port. */
  readonly hasListeners: boolean;
  /**
   * Two command lines that claim the same name or directory share one of these locks. All starts acquire them in this
   * order.
   */
  readonly lockNames: readonly string[];
}

/** A command line, and the instances to which it may refer. */
interface Request {
  /** With an absolute `dataDir`. */
  readonly options: ServeOptions;
  readonly context: LifecycleContext;
  readonly instances: readonly LocalInstance[];
  readonly brokers: readonly LocalInstance[];
  /** The broker that has the requested name. */
  readonly namesake: LocalInstance | undefined;
}

/** The options of a start, after those of the last one were added. */
interface Start extends Pick<BrokerPlan, 'options' | 'context'> {
  readonly reused: LastStart | undefined;
  readonly configs: BrokerConfigs;
}

/** What tells a broker from the others: its directory, or else its name or port. */
interface Location {
  readonly directory: string | undefined;
  readonly port: number | undefined;
  /** The brokers that may be there. */
  readonly brokers: readonly LocalInstance[];
}

const directoryOf = (path: string | undefined, { env }: LifecycleContext): string | undefined =>
  path && canonicalDirectory(path, env);

const listenerPorts = (configs: BrokerConfigs): (number | undefined)[] =>
  listOf(propertyValues(configs).get('listeners')).map(portOfAddress);

/** The instances that run, or have this name or directory. */
function readInstances(name: string | undefined, directory: string | undefined, { env }: LifecycleContext) {
  const instances = withNamedNodes(syncInstances(env, { names: [name], directories: [directory] }));
  return { instances, brokers: instances.filter(({ kind }) => kind === 'broker') };
}

/** Reads the instances. A named broker whose data was moved to `--data-dir` is found there. */
function readRequest(cliOptions: ServeOptions, context: LifecycleContext): Request {
  const { name } = cliOptions;
  const dataDir = cliOptions.dataDir === undefined ? undefined : resolve(context.cwd, cliOptions.dataDir);
  if (name !== undefined && dataDir !== undefined) relocateInstance(name, dataDir, context.env);
  const { instances, brokers } = readInstances(name, dataDir, context);
  const options = dataDir === undefined ? cliOptions : { ...cliOptions, dataDir };
  return { options, context, instances, brokers, namesake: brokers.find((broker) => broker.name === name) };
}

/** True when the command line specifies the data directory, as a script does that cleans up and starts again. */
function specifiesDirectory({ options, context }: Request): boolean {
  const { name, dataDir, ephemeral, config, fileProperties, extendsLastOptions } = options;
  if (name === undefined || dataDir !== undefined || ephemeral !== undefined) return true;
  // For `ottla start` and `restart`, a variable may be just left over in the shell.
  const inShell = extendsLastOptions ? {} : Object.fromEntries(propertiesFromEnvironment(context.env));
  const properties = { ...fileProperties, ...inShell, ...config };
  return 'log.dirs' in properties || 'log.dir' in properties;
}

function checkName(request: Request): void {
  const { options, context, instances, namesake } = request;
  if (options.name === undefined) return;
  if (namesake === undefined) checkNewName(options.name, 'broker', instances, specifiesDirectory(request), context.env);
  else if (!specifiesDirectory(request)) checkParentExists(namesake, context);
}

/** The broker that a start by name continues. For `ottla serve`, new data under the name of a missing broker is a new broker. */
function continuedBroker({ options, context, namesake }: Request): LocalInstance | undefined {
  if (namesake === undefined || !isStaleInstance(namesake) || options.extendsLastOptions) return namesake;
  if (options.ephemeral) return undefined;
  const isElsewhere = options.dataDir !== undefined && directoryOf(options.dataDir, context) !== namesake.directory;
  return isElsewhere ? undefined : namesake;
}

function instanceLogDirsOf({ options, context }: Request, continued: LocalInstance | undefined): string | undefined {
  const { name, ephemeral } = options;
  if (name === undefined || ephemeral) return undefined;
  if (continued !== undefined && !isEphemeral(continued)) return logDirsText(continued.dataDirs);
  if (name === DEFAULT_BROKER) return undefined;
  const parent = defaultDirectory('brokers', context.env);
  if (parent === undefined) throw new InstanceError('FILE_ERROR', NO_HOME_TEXT);
  // The first part of a split path is the same for all names.
  return logDirsText(resolveLogDirs(join(parent, name), context.cwd, (parts) => parts.every(metaPropertiesIn)));
}

function completeOptions(request: Request, continued: LocalInstance | undefined): Start {
  const { options: requested, context: caller } = request;
  const reused = reusesLastOptions(requested) ? continued?.nodes[0]?.lastStart : undefined;
  const merged = reused ? withLastOptions(requested, reused, caller) : requested;
  const options = { ...withFileProperties(merged, caller), instanceLogDirs: instanceLogDirsOf(request, continued) };
  // Relative paths in the properties keep their meaning.
  const context = reused && existsSync(reused.cwd) ? { ...caller, cwd: reused.cwd } : caller;
  return { options, context, reused, configs: brokerConfigs(options, context) };
}

/** Throws InstanceError for a directory that belongs to another instance. */
function checkedLocation(request: Request, { options, context, configs }: Start): Location {
  const directory = options.ephemeral ? undefined : directoryOf(firstDataDir(configs, context), context);
  const isRead = directory === undefined || directory === request.options.dataDir;
  const { instances, brokers } = isRead ? request : readInstances(options.name, directory, context);
  checkDirectoryKind(directory, 'broker', instances);
  if (options.name !== undefined) checkDirectory(options.name, directory, brokers, context.env);
  const isKnownByPort = options.name === undefined && !directory;
  return { directory, port: isKnownByPort ? listenerPorts(configs)[0] : undefined, brokers };
}

function brokerAt({ directory, port, brokers }: Location): LocalInstance | undefined {
  if (!port) return brokers.find((broker) => broker.directory === directory);
  return brokers.find((broker) => isEphemeral(broker) && portOfAddress(broker.bootstrapServers) === port);
}

function generatedName({ directory }: Location, { env, random }: LifecycleContext): string {
  return directory ? nameOfDirectory(directory, env) : `ephemeral-${random.bytes(3).toString('hex')}`;
}

/** What the user must know about the options of the last start. */
function compareWithLastStart(
  request: Request,
  { options, context, reused, configs }: Start,
  name: string,
  existing: LocalInstance | undefined,
): Pick<BrokerPlan, 'problem' | 'notice'> {
  const { options: requested, namesake } = request;
  const node = existing?.nodes[0];
  const needsLastOptions = requested.name !== undefined && reusesLastOptions(requested);
  const lost = needsLastOptions ? lostOptionsOf(name, node, context) : undefined;
  if (lost !== undefined && !specifiesDirectory(request))
    return { problem: lostOptionsError(lost, name, node), notice: lost };
  const previous = (existing ?? namesake)?.nodes[0]?.lastStart;
  return {
    problem: reused && lostSecretError(options, reused, configs),
    notice: lost ?? (previous && optionsNotice(requested, name, previous, reused !== undefined, context)),
  };
}

function lockNamesOf({ name }: ServeOptions, { directory, port }: Location, finalName: string): string[] {
  const locationLock = directory ?? `broker ${port ?? finalName}`;
  return name === undefined ? [locationLock] : [`name ${name.toLowerCase()}`, locationLock];
}

/** Throws InstanceError for a name or directory that cannot be used, and TextError for a file that cannot be read. */
export function planBroker(cliOptions: ServeOptions, callerContext: LifecycleContext): BrokerPlan {
  const request = readRequest(cliOptions, callerContext);
  checkName(request);
  const continued = continuedBroker(request);
  const start = completeOptions(request, continued);
  const location = checkedLocation(request, start);
  const existing = continued ?? brokerAt(location);
  const name = cliOptions.name ?? existing?.name ?? generatedName(location, callerContext);
  const { options, context, configs } = start;
  return {
    name,
    options,
    context,
    existing,
    node: existing?.nodes[0],
    ...compareWithLastStart(request, start, name, existing),
    ports: configs.hasListeners ? listenerPorts(configs).flatMap((port) => port ?? []) : [],
    hasListeners: configs.hasListeners,
    lockNames: lockNamesOf(cliOptions, location, name),
  };
}
