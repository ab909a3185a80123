/** Resolves a command line with `--name` or `--detach` to a broker: its name, directory, port and options. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { defaultDirectory, NO_HOME_TEXT } from '../../common/base/system/files/user-directories.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import { logDirsText, metaPropertiesIn, resolveLogDirs } from '../../common/configs/log-dirs.ts';
import { listOf } from '../../common/configs/properties.ts';
import { isPortFree } from '../../local/cluster/spec/ports.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError, rejectionError } from '../error.ts';
import type { InstanceNode, LocalInstance } from '../instance.ts';
import { DEFAULT_BROKER, isAlive, isEphemeral, isStaleInstance, withNamedNodes } from '../instance.ts';
import { checkDirectory, checkDirectoryKind, checkNewName } from '../instance-names.ts';
import {
  canonicalDirectory,
  corruptRecordFiles,
  digestOf,
  readInstanceRecords,
  recordPath,
} from '../instance-records.ts';
import { nameOfDirectory } from '../instances.ts';
import { portOfAddress } from '../nodes.ts';
import type { ServeOptions } from '../options/broker-options.ts';
import { brokerProperties, DEFAULT_PORT, firstDataDir, withFileProperties } from '../options/broker-options.ts';
import {
  lacksVariables,
  lostSecretError,
  optionsNotice,
  reusesLastOptions,
  withLastOptions,
  withLastVariables,
} from '../options/last-start.ts';
import { portsOfOtherInstances } from '../ports.ts';
import { brokerLogPath, relocateInstance, syncInstances } from '../registry.ts';
import { checkParentExists } from './missing-data.ts';

/**
 * Named brokers leave 9092 to the default broker. Even with the container offset of 20000, these ports are below the
 * ephemeral range.
 */
const NAMED_PORTS = { first: 10_300, count: 900 };

export interface BrokerPlan {
  readonly name: string;
  readonly options: ServeOptions;
  /** With the working directory and the variables of the node. */
  readonly context: LifecycleContext;
  /** The broker as `ottla ps` lists it, and its only node. */
  readonly existing: LocalInstance | undefined;
  readonly node: InstanceNode | undefined;
  /** The reason why it cannot be started. That does not matter while it runs. */
  readonly problem: InstanceError | undefined;
  /** A message about which options of the last start are reused or dropped. */
  readonly notice: string | undefined;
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

function instanceLogDirsOf(
  name: string,
  existing: LocalInstance | undefined,
  { env, cwd }: LifecycleContext,
): string | undefined {
  if (existing !== undefined && !isEphemeral(existing)) return logDirsText(existing.dataDirs);
  if (name === DEFAULT_BROKER) return undefined;
  const parent = defaultDirectory('brokers', env);
  if (parent === undefined) throw new InstanceError('FILE_ERROR', NO_HOME_TEXT);
  // The first part of a split path is the same for all names.
  return logDirsText(resolveLogDirs(join(parent, name), cwd, (parts) => parts.every(metaPropertiesIn)));
}

/** True when the command line specifies the data directory, as a script does that cleans up and starts again. */
function specifiesDirectory({ name, dataDir, ephemeral, config, fileProperties }: ServeOptions): boolean {
  const properties = { ...fileProperties, ...config };
  return name === undefined || (dataDir ?? ephemeral ?? properties['log.dirs'] ?? properties['log.dir']) !== undefined;
}

/**
 * A message when a broker's saved options cannot be recovered. An existing log file shows that it once had an instance
 * record.
 */
function lostOptionsOf(name: string, node: InstanceNode | undefined, { env }: LifecycleContext): string | undefined {
  if (node?.lastStart)
    return lacksVariables(node.lastStart, env)
      ? `the KAFKA_* variables of broker "${name}" were not recorded`
      : undefined;
  const hasLog = existsSync(brokerLogPath(name, undefined, env) ?? '');
  const isLost = node
    ? node.entry || hasLog || existsSync(recordPath(node.directory, env) ?? '')
    : hasLog && corruptRecordFiles(env).length > 0;
  return isLost ? `the options of broker "${name}" were not recorded, or its record is damaged` : undefined;
}

function lostOptionsError(message: string, name: string, node: InstanceNode | undefined): InstanceError {
  const dataArgs = node?.entry?.isEphemeral ? ['--ephemeral'] : ['--data-dir', node?.dataDirs.join(',') || 'DIR'];
  const command = suggestedCommand('ottla serve -d', ['--name', name, ...dataArgs]);
  const stop =
    node && isAlive(node)
      ? hintText`Stop it${node.entry?.isEphemeral ? ', which deletes its data' : ''}: [[ottla stop ${name}]]. `
      : '';
  return rejectionError(
    message,
    hintText`${stop}Add the options and variables that it had, if any, to: [[${command}]]`,
  );
}

/** Throws InstanceError for a name or directory that cannot be used, and TextError for a file that cannot be read. */
export function planBroker(cliOptions: ServeOptions, callerContext: LifecycleContext): BrokerPlan {
  const { env } = callerContext;
  const requested = {
    ...cliOptions,
    ...(cliOptions.dataDir !== undefined && { dataDir: resolve(callerContext.cwd, cliOptions.dataDir) }),
  };
  if (requested.name !== undefined && requested.dataDir !== undefined)
    relocateInstance(requested.name, requested.dataDir, env);
  const all = withNamedNodes(syncInstances(env));
  const brokers = all.filter(({ kind }) => kind === 'broker');
  const former = brokers.find(({ name }) => name === requested.name);
  if (requested.name !== undefined && former === undefined)
    checkNewName(requested.name, 'broker', all, specifiesDirectory(requested), env);
  if (former !== undefined && !specifiesDirectory(requested)) checkParentExists(former, callerContext);
  const directoryOf = (path: string | undefined) => path && canonicalDirectory(path, readInstanceRecords(env));
  // New data under the name of a missing broker is a new broker.
  const isElsewhere =
    requested.ephemeral || (requested.dataDir !== undefined && directoryOf(requested.dataDir) !== former?.directory);
  const named = former && isStaleInstance(former) && isElsewhere && !requested.extendsLastOptions ? undefined : former;
  const last = reusesLastOptions(requested) ? named?.nodes[0]?.lastStart : undefined;
  const context = last
    ? { ...callerContext, cwd: existsSync(last.cwd) ? last.cwd : callerContext.cwd, env: withLastVariables(last, env) }
    : callerContext;
  const options = {
    ...withFileProperties(last ? withLastOptions(requested, last, callerContext) : requested, callerContext),
    isReused: last !== undefined,
    instanceLogDirs:
      requested.name === undefined || requested.ephemeral
        ? undefined
        : instanceLogDirsOf(requested.name, named, callerContext),
  };
  const { properties, hasListeners } = brokerProperties(options, context);
  const directory = options.ephemeral ? undefined : directoryOf(firstDataDir(properties, context));
  checkDirectoryKind(directory, 'broker', all);
  if (requested.name !== undefined) checkDirectory(requested.name, directory, brokers, env);
  // An ephemeral broker without a name is known by its port.
  const port =
    requested.name === undefined && !directory ? portOfAddress(listOf(properties.get('listeners'))[0]) : undefined;
  const existing =
    named ??
    brokers.find((each) =>
      port ? isEphemeral(each) && portOfAddress(each.bootstrapServers) === port : each.directory === directory,
    );
  const node = existing?.nodes[0];
  const generatedName = directory
    ? nameOfDirectory(directory, env)
    : `ephemeral-${callerContext.random.bytes(3).toString('hex')}`;
  const name = requested.name ?? existing?.name ?? generatedName;
  const lostOptionsMessage =
    requested.name !== undefined && reusesLastOptions(requested) ? lostOptionsOf(name, node, callerContext) : undefined;
  const previous = (existing ?? former)?.nodes[0]?.lastStart;
  return {
    name,
    options,
    context,
    existing,
    node,
    problem:
      lostOptionsMessage && !specifiesDirectory(requested)
        ? lostOptionsError(lostOptionsMessage, name, node)
        : last && lostSecretError(options, last, context.env),
    notice: lostOptionsMessage ?? (previous && optionsNotice(requested, name, previous, last !== undefined, context)),
    ports: hasListeners ? listOf(properties.get('listeners')).flatMap((listener) => portOfAddress(listener) ?? []) : [],
    hasListeners,
    lockNames: [
      requested.name === undefined ? [] : `name ${name.toLowerCase()}`,
      directory ?? `broker ${requested.name ?? port ?? generatedName}`,
    ].flat(),
  };
}

/**
 * The initial port of a named broker. It is derived from the name, so a team has the same address on all its machines.
 */
async function firstPortOf(name: string, { env }: LifecycleContext): Promise<number> {
  const taken = portsOfOtherInstances(name, env);
  const offset = Number.parseInt(digestOf(name).slice(0, 8), 16);
  for (let i = 0; i < NAMED_PORTS.count; i++) {
    const port = NAMED_PORTS.first + ((offset + i) % NAMED_PORTS.count);
    if (!taken.includes(port) && (await isPortFree(port))) return port;
  }
  return 0;
}

/** Chooses the port of a named broker whose options name none, or ask for any. It keeps its last one. */
export async function withAssignedPort({ options, node, hasListeners, context }: BrokerPlan): Promise<ServeOptions> {
  const { name, port } = options;
  if (name === undefined || port || (port === undefined && hasListeners)) return options;
  const last = portOfAddress(node?.entry?.bootstrapServers);
  if (port === 0) return { ...options, assignedPort: last !== undefined && (await isPortFree(last)) ? last : 0 };
  return {
    ...options,
    assignedPort: last ?? (name === DEFAULT_BROKER ? DEFAULT_PORT : await firstPortOf(name, context)),
  };
}
