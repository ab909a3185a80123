/** Resolves a command line with `--name` or `--detach` to a broker: its name, directory, port and options. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { defaultDirectory, NO_HOME_TEXT } from '../../base/system/files/user-directories.ts';
import { offeredCommand } from '../../base/text/offered-command.ts';
import { isFree } from '../../cluster/spec/ports.ts';
import { directoriesAt, logDirsText, metaPropertiesIn } from '../../configs/log-dirs.ts';
import { listOf } from '../../configs/properties.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError, rejection } from '../error.ts';
import type { InstanceNode, LocalInstance } from '../instance.ts';
import { DEFAULT_BROKER, isAlive, isEphemeral, isGone, withMembers } from '../instance.ts';
import { checkDirectory, checkKindIn, checkNewName } from '../instance-names.ts';
import { damagedRecords, digestOf, readRecords, recordedSpelling, recordPath } from '../instance-records.ts';
import { nameOfDirectory } from '../instances.ts';
import { portIn } from '../nodes.ts';
import type { ServeOptions } from '../options/broker-options.ts';
import { brokerProperties, DEFAULT_PORT, firstDataDir, withFileProperties } from '../options/broker-options.ts';
import {
  isRepetition,
  lacksVariables,
  lostSecretError,
  optionsNotice,
  repeated,
  repeatedVariables,
} from '../options/last-start.ts';
import { portsOfOthers } from '../ports.ts';
import { followMove, logOf, syncInstances } from '../registry.ts';
import { checkParentExists } from './missing-data.ts';

/** Named brokers leave 9092 to the default broker. With 20000 more, for containers, these ports are still not ephemeral ones. */
const NAMED_PORTS = { first: 10_300, count: 900 };

export interface BrokerPlan {
  readonly name: string;
  readonly options: ServeOptions;
  /** With the working directory and the variables of the node. */
  readonly context: LifecycleContext;
  /** The broker as `ottla ps` lists it, and its only node. */
  readonly known: LocalInstance | undefined;
  readonly node: InstanceNode | undefined;
  /** The reason why it cannot be started. That does not matter while it runs. */
  readonly problem: InstanceError | undefined;
  /** A message about which options of the last start are reused or dropped. */
  readonly notice: string | undefined;
  /** The fixed ports of the property `listeners`. */
  readonly ports: readonly number[];
  /** True when the properties decide the port. */
  readonly hasListeners: boolean;
  /** Two command lines that claim the same name or directory share one of these. All starts take them in this order. */
  readonly lockNames: readonly string[];
}

function ownLogDirsOf(
  name: string,
  known: LocalInstance | undefined,
  { env, cwd }: LifecycleContext,
): string | undefined {
  if (known !== undefined && !isEphemeral(known)) return logDirsText(known.dataDirs);
  if (name === DEFAULT_BROKER) return undefined;
  const parent = defaultDirectory('brokers', env);
  if (parent === undefined) throw new InstanceError('FILE_ERROR', NO_HOME_TEXT);
  // The first part of a split path is the same for all names.
  return logDirsText(directoriesAt(join(parent, name), cwd, (parts) => parts.every(metaPropertiesIn)));
}

/** True when the command line specifies the data directory, as a script does that cleans up and starts again. */
function namesDirectory({ name, dataDir, ephemeral, config, fileProperties }: ServeOptions): boolean {
  const properties = { ...fileProperties, ...config };
  return name === undefined || (dataDir ?? ephemeral ?? properties['log.dirs'] ?? properties['log.dir']) !== undefined;
}

/**
 * A message about the options of a broker that cannot be recovered. An existing log shows that it once had a record.
 */
function lostOptionsOf(name: string, node: InstanceNode | undefined, { env }: LifecycleContext): string | undefined {
  if (node?.lastStart)
    return lacksVariables(node.lastStart, env)
      ? `the KAFKA_* variables of broker "${name}" were not recorded`
      : undefined;
  const hasLog = existsSync(logOf(name, undefined, env) ?? '');
  const isLost = node
    ? node.entry || hasLog || existsSync(recordPath(node.directory, env) ?? '')
    : hasLog && damagedRecords(env).length > 0;
  return isLost ? `the options of broker "${name}" were not recorded, or its record is damaged` : undefined;
}

function lostOptionsError(message: string, name: string, node: InstanceNode | undefined): InstanceError {
  const place = node?.entry?.isEphemeral ? ['--ephemeral'] : ['--data-dir', node?.dataDirs.join(',') || 'DIR'];
  const line = offeredCommand('ottla serve -d', ['--name', name, ...place]);
  const stop =
    node && isAlive(node) ? `Run ottla stop ${name}${node.entry?.isEphemeral ? ', which deletes its data' : ''}. ` : '';
  return rejection(message, `${stop}Add the options and variables that it had, if any, to: ${line}`);
}

/** Throws InstanceError for a name or directory that cannot be used, and TextError for a file that cannot be read. */
export function planBroker(line: ServeOptions, outer: LifecycleContext): BrokerPlan {
  const { env } = outer;
  const given = { ...line, ...(line.dataDir !== undefined && { dataDir: resolve(outer.cwd, line.dataDir) }) };
  if (given.name !== undefined && given.dataDir !== undefined) followMove(given.name, given.dataDir, env);
  const all = withMembers(syncInstances(env));
  const brokers = all.filter(({ kind }) => kind === 'broker');
  const former = brokers.find(({ name }) => name === given.name);
  if (given.name !== undefined && former === undefined)
    checkNewName(given.name, 'broker', all, namesDirectory(given), env);
  if (former !== undefined && !namesDirectory(given)) checkParentExists(former, outer);
  const directoryOf = (path: string | undefined) => path && recordedSpelling(path, readRecords(env));
  // New data under the name of a missing broker is a new broker.
  const isElsewhere =
    given.ephemeral || (given.dataDir !== undefined && directoryOf(given.dataDir) !== former?.directory);
  const named = former && isGone(former) && isElsewhere && !given.addsToLast ? undefined : former;
  const last = isRepetition(given) ? named?.nodes[0]?.lastStart : undefined;
  const context = last
    ? { ...outer, cwd: existsSync(last.cwd) ? last.cwd : outer.cwd, env: repeatedVariables(last, env) }
    : outer;
  const options = {
    ...withFileProperties(last ? repeated(given, last, outer) : given, outer),
    isRepeated: last !== undefined,
    ownLogDirs: given.name === undefined || given.ephemeral ? undefined : ownLogDirsOf(given.name, named, outer),
  };
  const { properties, hasListeners } = brokerProperties(options, context);
  const directory = options.ephemeral ? undefined : directoryOf(firstDataDir(properties, context));
  checkKindIn(directory, 'broker', all);
  if (given.name !== undefined) checkDirectory(given.name, directory, brokers, env);
  // An ephemeral broker without a name is known by its port.
  const port = given.name === undefined && !directory ? portIn(listOf(properties.get('listeners'))[0]) : undefined;
  const known =
    named ??
    brokers.find((each) =>
      port ? isEphemeral(each) && portIn(each.bootstrapServers) === port : each.directory === directory,
    );
  const node = known?.nodes[0];
  const madeUp = directory ? nameOfDirectory(directory, env) : `ephemeral-${outer.random.bytes(3).toString('hex')}`;
  const name = given.name ?? known?.name ?? madeUp;
  const lost = given.name !== undefined && isRepetition(given) ? lostOptionsOf(name, node, outer) : undefined;
  const previous = (known ?? former)?.nodes[0]?.lastStart;
  return {
    name,
    options,
    context,
    known,
    node,
    problem:
      lost && !namesDirectory(given)
        ? lostOptionsError(lost, name, node)
        : last && lostSecretError(options, last, context.env),
    notice: lost ?? (previous && optionsNotice(given, name, previous, last !== undefined, context)),
    ports: hasListeners ? listOf(properties.get('listeners')).flatMap((listener) => portIn(listener) ?? []) : [],
    hasListeners,
    lockNames: [
      given.name === undefined ? [] : `name ${name.toLowerCase()}`,
      directory ?? `broker ${given.name ?? port ?? madeUp}`,
    ].flat(),
  };
}

/** The first port of a name. It depends only on the name, so a team has the same address on all its machines. */
async function firstPortOf(name: string, { env }: LifecycleContext): Promise<number> {
  const taken = portsOfOthers(name, env);
  const offset = Number.parseInt(digestOf(name).slice(0, 8), 16);
  for (let i = 0; i < NAMED_PORTS.count; i++) {
    const port = NAMED_PORTS.first + ((offset + i) % NAMED_PORTS.count);
    if (!taken.includes(port) && (await isFree(port))) return port;
  }
  return 0;
}

/** Chooses the port of a named broker whose options name none, or ask for any. It keeps its last one. */
export async function withOwnPort({ options, node, hasListeners, context }: BrokerPlan): Promise<ServeOptions> {
  const { name, port } = options;
  if (name === undefined || port || (port === undefined && hasListeners)) return options;
  const last = portIn(node?.entry?.bootstrapServers);
  if (port === 0) return { ...options, ownPort: last !== undefined && (await isFree(last)) ? last : 0 };
  return { ...options, ownPort: last ?? (name === DEFAULT_BROKER ? DEFAULT_PORT : await firstPortOf(name, context)) };
}
