/** Starts the nodes of an instance of any kind with the options that it had. */
import { settleAll } from '../../common/base/async/settle-all.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { hasMetadataRecords } from '../../common/configs/log-dirs.ts';
import { isZooKeeperNode } from '../classic-clusters.ts';
import type { LifecycleContext } from '../context.ts';
import { rejectionError } from '../error.ts';
import type { LocalInstance } from '../instance.ts';
import { clustersOf, instanceLabel, isAlive, isEphemeral, selectNodes } from '../instance.ts';
import { localInstances } from '../instances.ts';
import type { ServeOptions } from '../options/broker-options.ts';
import type { StartupInfo } from '../startup-info.ts';
import { keepingUptime } from '../uptime.ts';
import { checkParentExists } from './missing-data.ts';
import { hasLostData, stopInstance } from './stop.ts';

/** A start for which all inputs have been read. */
export interface PreparedStart {
  /** Throws the error with which the start is known to fail. It disturbs no running node. */
  check(): Promise<void>;
  /** Only an individually started node has a result. */
  run(): Promise<{ readonly announcement: StartupInfo } | undefined>;
  /** The fixed listener ports of an individually started node. */
  readonly ports?: readonly number[];
}

interface Selection {
  /** The nodes of a cluster's directory; by default all. */
  readonly ids?: readonly number[] | undefined;
  /** Options to add to those of a single broker. */
  readonly flags?: ServeOptions;
}

async function prepare(
  instance: LocalInstance,
  context: LifecycleContext,
  { ids, flags = {} }: Selection,
  isRestart: boolean,
): Promise<PreparedStart[]> {
  if (flags.dataDir === undefined) checkParentExists(instance, context);
  const [first, ...others] = instance.nodes;
  if (first?.isMissing && isZooKeeperNode(first.entry) && !instance.isMissing) {
    const logDirs = others.flatMap(({ dataDirs }) => dataDirs).join(' ');
    throw rejectionError(
      `the data of the controller of ${instanceLabel(instance)} is gone: ${first.directory}`,
      `Restore it. Or, to start without topics, delete the brokers' log.dirs: ${logDirs}`,
    );
  }
  const starts: PreparedStart[] = [];
  for (const cluster of clustersOf(instance))
    starts.push((await import('./cluster-nodes.ts')).prepareCluster(instance, cluster, ids, context));
  // The controller is the first node, and no broker becomes ready without it.
  for (const node of instance.nodes.filter(({ cluster }) => cluster === undefined))
    starts.push(await (await import('./start-broker.ts')).prepareBroker(node, flags, isRestart, context));
  const ports = starts.flatMap((start) => [...new Set(start.ports)]);
  const duplicatePort = ports.find(
    (port, i) => ports.indexOf(port) < i && instance.nodes.filter((node) => node.ports.includes(port)).length < 2,
  );
  if (duplicatePort !== undefined)
    throw rejectionError(
      `two nodes of ${instanceLabel(instance)} have port ${duplicatePort}`,
      'Change listeners in one of their files.',
      'PORT_IN_USE',
    );
  return starts;
}

async function run(
  starts: readonly PreparedStart[],
  { nodes, directory }: LocalInstance,
  context: LifecycleContext,
): Promise<StartupInfo | undefined> {
  let last: StartupInfo | undefined;
  for (const start of starts) last = (await start.run())?.announcement;
  if (nodes.filter(({ lastStart, address }) => lastStart && address).length > 1)
    await (await import('./classic-leaders.ts')).rebalanceClassicLeaders(directory, context);
  return starts.length === 1 ? last : undefined;
}

/** A stopped instance is not left half started. */
function runOrRollBack(
  starts: readonly PreparedStart[],
  instance: LocalInstance,
  context: LifecycleContext,
): Promise<StartupInfo | undefined> {
  return run(starts, instance, context).catch(async (error: unknown) => {
    const current =
      starts.length > 1 &&
      !instance.isRunning &&
      localInstances(context.env, { names: [instance.name] }).find(({ name }) => name === instance.name);
    if (current) await stopInstance(current, context);
    throw error;
  });
}

/** Starts the stopped nodes, and resolves when they serve clients: for a single broker, to what it announces. */
export async function startInstance(
  instance: LocalInstance,
  context: LifecycleContext,
  selection: Selection = {},
): Promise<StartupInfo | undefined> {
  return runOrRollBack(await prepare(instance, context, selection, false), instance, context);
}

/** A node can only start with the metadata log of its cluster, which a running controller may have lost unnoticed. */
function checkControllers(instance: LocalInstance, { env }: LifecycleContext): void {
  const controllers = localInstances(env, { where: ({ clusterId }) => clusterId === instance.clusterId })
    .flatMap(({ nodes }) => nodes)
    .filter(({ clusterId, roles }) => clusterId === instance.clusterId && roles.includes('controller'));
  const [first] = controllers;
  const problem = `${instanceLabel(instance)} would not start again, because`;
  if (
    first &&
    !isEphemeral(instance) &&
    controllers.every((node) => node.state !== 'starting' && !node.dataDirs.some(hasMetadataRecords))
  )
    throw rejectionError(
      `${problem} the metadata log in ${first.directory} is gone`,
      hintText`Restore it, or delete the instance and its data: [[ottla purge ${instance.name}]]`,
    );
  if (first && isZooKeeperNode(first.entry) && !isAlive(first) && first.directory !== instance.directory)
    throw rejectionError(
      `${problem} its controller is stopped`,
      hintText`First run: [[ottla start ${first.name ?? instance.name}]]`,
    );
}

/** Restarts an instance. The start is validated before any working node is stopped. */
export async function restartInstance(
  instance: LocalInstance,
  context: LifecycleContext,
  ids?: readonly number[],
): Promise<StartupInfo | undefined> {
  const starts = await prepare(instance, context, { ids }, true);
  if (selectNodes(ids, instance).some((node) => isAlive(node) && !hasLostData(node))) {
    checkControllers(instance, context);
    await settleAll(starts.map((start) => start.check()));
  }
  return keepingUptime(instance, context.env, async () => {
    if (!(await stopInstance(instance, context, ids)))
      context.warn(`${instanceLabel(instance)} did not stop in time and was killed`);
    return runOrRollBack(starts, instance, context);
  });
}
