/** Starts the nodes whose properties are generated: those of `ottla cluster` and of compose projects. */

import { attempt } from '../../common/base/errors.ts';
import { randomUuid } from '../../common/base/random.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { realDirectory } from '../../common/base/system/files/real-directory.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { passwordResetText } from '../../common/security/setup/security-options.ts';
import type { UserChanges } from '../../common/security/setup/user-changes.ts';
import { Cluster } from '../../local/cluster/cluster.ts';
import { recoveryHint } from '../../local/cluster/faults/unavailable-nodes.ts';
import type { ClusterSpec } from '../../local/cluster/layout.ts';
import { ClusterError, ClusterLayout, isBroker } from '../../local/cluster/layout.ts';
import { withoutRemovedLog } from '../../local/cluster/processes/exit-error.ts';
import { withLauncherLock } from '../../local/cluster/processes/launcher-lock.ts';
import { changedProperties, changeSpec } from '../../local/cluster/spec/changes.ts';
import { containerPortsOf } from '../../local/cluster/spec/container-ports.ts';
import { unpinnedPorts } from '../../local/cluster/spec/movable-ports.ts';
import type { ClusterPlan } from '../../local/cluster/spec/plan.ts';
import { DEFAULT_BROKERS, planCluster } from '../../local/cluster/spec/plan.ts';
import { isPortFree } from '../../local/cluster/spec/ports.ts';
import { clusterPlanOf } from '../../node/options/cluster-plan.ts';
import type { StartOptionName, StartOptions } from '../../node/options/table.ts';
import { optionsAcceptedBy } from '../../node/options/table.ts';
import { hasPendingMarker } from '../../services/test-api/seeds/store/pending.ts';
import type { LifecycleContext } from '../context.ts';
import { clusterEnvironment } from '../context.ts';
import { type InstanceError, rejectionError } from '../error.ts';
import type { ClusterOptions, LocalInstance } from '../instance.ts';
import { clustersOf, DEFAULT_CLUSTER, instanceLabel, isStaleInstance } from '../instance.ts';
import { checkDirectoryKind } from '../instance-names.ts';
import { removeInstanceRecord, writeInstanceRecord } from '../instance-records.ts';
import { localInstances } from '../instances.ts';
import { portOfAddress } from '../nodes.ts';
import { DEFAULT_PORT } from '../options/broker-configs.ts';
import { portsOfOtherInstances, rethrowWithPortOwner } from '../ports.ts';
import { findInstanceIn, syncInstances, unregisterMissing } from '../registry.ts';
import { markSeeding } from '../seeding.ts';
import { cancellable } from './cancellable.ts';
import { writeClusterSeed } from './cluster-seed.ts';
import { reportVariables } from './cluster-variables.ts';
import { checkParentExists, reportFreshStart } from './missing-data.ts';
import { killNodesWithLostData } from './stop.ts';

export interface ClusterLocation {
  readonly directory: string;
  /** The name that the user has given. */
  readonly name?: string | undefined;
  /** True for `ottla start`, which reuses the last options even with `--data-dir`. */
  readonly extendsLastOptions?: boolean;
}

export interface StartedCluster {
  readonly cluster: Cluster;
  readonly instance: LocalInstance;
  /** The number of nodes that were running before. */
  readonly runningBefore: number;
}

const PERSISTENT_OPTIONS: readonly StartOptionName[] = optionsAcceptedBy('cluster').flatMap(([name]) =>
  ['port', 'seed', 'faults'].includes(name) ? [] : name,
);

export function lostClusterError(instance: LocalInstance): InstanceError {
  const { name, kind, isMissing, directory } = instance;
  if (!isMissing)
    return rejectionError(
      `the options of ${instanceLabel(instance)} are lost with its cluster.json`,
      hintText`Restore that file in ${directory}, or delete the cluster and its data: [[ottla purge ${name}]]`,
    );
  const hint =
    kind === 'compose'
      ? hintText`To create it again, run this in the directory of its compose file: [[ottla compose up -d]]`
      : hintText`To create it again, add its options to: [[ottla start ${name} --brokers ${instance.bootstrapServers?.split(',').length ?? DEFAULT_BROKERS}]]`;
  return rejectionError(`the data of ${instanceLabel(instance)} is missing, and its options with it`, hint);
}

/** A new named cluster gets its last ports or the default ones, unless another process or instance has one of them. */
async function firstPortFor(name: string, brokers: number, { env }: LifecycleContext): Promise<number> {
  const last = localInstances(env, { names: [name] }).find((each) => each.name === name);
  const first = portOfAddress(last?.bootstrapServers?.split(',')[0]) ?? DEFAULT_PORT;
  const taken = portsOfOtherInstances(name, env);
  for (let port = first; port < first + brokers; port++) if (taken.has(port) || !(await isPortFree(port))) return 0;
  return first;
}

/**
 * The options to reuse for a cluster whose directory is gone. A command line with `--data-dir` describes a new cluster,
 * as in a script that cleans up after itself, unless it has a name and no other options.
 */
function optionsToReuse(
  existing: LocalInstance,
  { name, directory, extendsLastOptions }: ClusterLocation,
  options: StartOptions,
  { report }: LifecycleContext,
): ClusterOptions {
  const [last = {}]: ClusterOptions[] = clustersOf(existing);
  const hasOnlyName = name !== undefined && PERSISTENT_OPTIONS.every((option) => options[option] === undefined);
  const isReused =
    extendsLastOptions ||
    options.dataDir === undefined ||
    (hasOnlyName && existing.directory === realDirectory(directory));
  if (!existing.isMissing || (hasOnlyName && isReused && last.spec === undefined)) throw lostClusterError(existing);
  if (last.spec && !last.composeNotes && isReused) {
    report(
      hintText`${existing.name} starts with the options of its last start; to delete it with them and its new data, run: [[ottla purge ${existing.name}]]`,
    );
    return last;
  }
  report(`${existing.name} starts without the options of its last start${options.users ? '' : ', and without SASL'}`);
  return {};
}

/** Plans a cluster with a new id. With a `last` spec, only the nodes are taken from the plan. */
async function newSpec(
  { name }: ClusterLocation,
  plan: ClusterPlan,
  last: ClusterSpec | undefined,
  context: LifecycleContext,
): Promise<ClusterSpec> {
  const count = last?.nodes.filter(isBroker).length ?? DEFAULT_BROKERS;
  const dedicated = last ? last.nodes.length - count : 0;
  const { brokers = count, controllers = dedicated } = plan;
  if (last && brokers === count && controllers === dedicated) return { ...last, clusterId: randomUuid(context.random) };
  const isNamed = name !== undefined && name !== DEFAULT_CLUSTER;
  const port = plan.port ?? (isNamed ? await firstPortFor(name, brokers, context) : last?.nodes[0]?.port);
  if (last === undefined) return planCluster({ ...plan, port }, context.random);
  const containers = containerPortsOf(last.nodes).length > 0;
  const { clusterId, nodes, replicationFactor } = await planCluster(
    { brokers, controllers, port, containers },
    context.random,
  );
  return { ...last, clusterId, nodes, replicationFactor };
}

async function createCluster(
  location: ClusterLocation,
  plan: ClusterPlan,
  last: ClusterSpec | undefined,
  context: LifecycleContext,
): Promise<Cluster> {
  const planned = await newSpec(location, plan, last, context);
  const spec = last ? (await changeSpec(planned, plan, context.random)).spec : planned;
  const cluster = Cluster.fromSpec(
    location.directory,
    { ...spec, name: location.name ?? spec.name },
    clusterEnvironment(context),
  );
  if (last) cluster.changedProperties = changedProperties(last, spec, plan);
  return cluster;
}

/** Starts all nodes of a cluster, and loads its seed. A new cluster that fails is removed, so its options do not affect the next attempt. */
export async function launchNodes(
  cluster: Cluster,
  start: { isNew: boolean; seed?: StartOptions['seed']; users?: UserChanges | undefined; isCancelled(): boolean },
  context: LifecycleContext,
): Promise<void> {
  const { seed } = start;
  const [wasStopped, startedMs] = [cluster.runningIds().length === 0, context.clock.nowMs()];
  const endSeeding =
    seed || hasPendingMarker(cluster.layout.directory) ? markSeeding(cluster.spec.clusterId, context.env) : undefined;
  try {
    for (const user of await cluster.start(start.isCancelled, start.users)) context.report(passwordResetText(user));
    await writeClusterSeed(cluster, { seed, startedMs }, context);
    reportVariables(cluster, context);
  } catch (error) {
    if (start.isNew) await cluster.purge();
    else if (wasStopped) await cluster.stop();
    throw withoutRemovedLog(error);
  } finally {
    endSeeding?.();
  }
}

async function findOrCreate(
  location: ClusterLocation,
  options: StartOptions,
  isCancelled: () => boolean,
  context: LifecycleContext,
): Promise<StartedCluster> {
  const { directory, name } = location;
  const { env, report } = context;
  const [plan, environment] = [clusterPlanOf(options), clusterEnvironment(context)];
  const existing = findInstanceIn(directory, env);
  const found = Cluster.find(directory, environment);
  const realDir = existing?.directory ?? realDirectory(directory);
  const all = found ? [] : localInstances(env, { names: [name], directories: [realDir] });
  checkDirectoryKind(realDir, 'cluster', all);
  const former = existing ?? all.find((each) => each.name === name && isStaleInstance(each));
  if (former && options.dataDir === undefined) checkParentExists(former, context);
  const last = former && (found ? clustersOf(former)[0] : optionsToReuse(former, location, options, context));
  await killNodesWithLostData(existing, context);
  reportFreshStart(former, context);
  const specBefore = found?.spec;
  for (const change of (await found?.change(plan)) ?? []) report(safeLine(change));
  const cluster = found ?? (await createCluster(location, plan, last?.spec, context));
  const runningBefore = cluster.runningIds().length;
  cluster.allowsTestApi = options.allowControl ?? last?.allowControl === true;
  if (options.allowControl === false && last?.allowControl && runningBefore > 0)
    context.warn('--no-allow-control has no effect while the cluster is running');
  cluster.unpinnedPorts.push(...unpinnedPorts(plan, !found && !last?.spec));
  cluster.initialFaults.push(...(options.faults ?? []));
  // The name is recorded first, because the nodes outlive a launcher that is killed.
  if (name !== undefined && name !== existing?.name)
    writeInstanceRecord({ name, directory: realDir, path: directory }, env);
  await launchNodes(cluster, { isNew: !found, seed: options.seed, isCancelled }, context).catch((error: unknown) => {
    if (existing === undefined) removeInstanceRecord(realDir, env);
    // Options with which no node has become ready must not make later starts fail.
    const hasNoEffect =
      runningBefore === 0 && [...cluster.launches.values()].every(({ announcement }) => !announcement);
    if (specBefore && hasNoEffect) attempt(() => cluster.layout.writeSpec(specBefore));
    throw error;
  });
  if (name !== undefined && existing === undefined) unregisterMissing(name, env);
  const instance = syncInstances(env, { newClusters: [directory] }).find(({ nodes }) =>
    nodes.some((node) => node.directory === realDir),
  );
  if (instance === undefined) throw new ClusterError(`${directory} was removed during the start`);
  if (runningBefore < cluster.nodes.length) for (const warning of cluster.startWarnings()) context.warn(warning);
  const hint = recoveryHint(cluster);
  if (hint !== undefined) report(hint);
  return { cluster, instance, runningBefore };
}

/** Starts a whole cluster, and creates it if needed. The options add to those that it had. */
export function startCluster(
  location: ClusterLocation,
  options: StartOptions,
  context: LifecycleContext,
): Promise<StartedCluster> {
  const { directory } = location;
  return cancellable(context, {
    start: (isCancelled) =>
      withLauncherLock(directory, context.clock, isCancelled, () =>
        findOrCreate(location, options, isCancelled, context),
      ).catch((error: unknown) =>
        rethrowWithPortOwner(error, new ClusterLayout(directory, nodeFileSystem).hasComposeState(), context.env),
      ),
    undo: async ({ cluster, runningBefore }) => runningBefore === 0 && cluster.stop(),
  });
}
