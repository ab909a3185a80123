/** Starts the brokers of a compose project. */

import { lookup } from 'node:dns/promises';
import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { sleep } from '../../../common/base/clock.ts';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { isLocalhost } from '../../../common/base/hosts.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message, uniqueMessages } from '../../../common/base/text/hint.ts';
import type { UserChanges } from '../../../common/security/setup/user-changes.ts';
import { cancellable, SHUTDOWN_WAIT_REASON } from '../../../instances/lifecycle/cancellable.ts';
import { checkNodes } from '../../../instances/lifecycle/cluster-nodes.ts';
import { reportFreshStart } from '../../../instances/lifecycle/missing-data.ts';
import { launchNodes } from '../../../instances/lifecycle/start-cluster.ts';
import { killNodesWithLostData } from '../../../instances/lifecycle/stop.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { keepingUptime } from '../../../instances/uptime.ts';
import { ClusterError, type ClusterSpec, isBroker } from '../../../local/cluster/layout.ts';
import { withLauncherLock } from '../../../local/cluster/processes/launcher-lock.ts';
import { waitForMetadata } from '../../../local/cluster/readiness.ts';
import { variablesAfterUp } from '../../../local/cluster/spec/node-configs.ts';
import { withFlags } from '../../../local/cluster/spec/plan.ts';
import {
  type ComposePlan,
  type PlannedCluster,
  planCompose,
  quorumSettings,
} from '../../../local/compose/planning/plan.ts';
import { type InitPlan, planInit } from '../../../local/compose/planning/plan-init.ts';
import { selectServices } from '../../../local/compose/planning/selection.ts';
import { type ComposeFile, normalizeProjectName } from '../../../local/compose/project/file.ts';
import { nodeFlagsOf } from '../../../node/options/cluster-plan.ts';
import type { StartFlags } from '../../../node/options/table.ts';
import { CommandError } from '../../framework/error.ts';
import { messageText, printResult } from '../../framework/render.ts';
import { printMovedTarget } from '../../instances/start-notices.ts';
import { type Interruption, interruptible } from '../cluster/interruption.ts';
import { printNotes, readyJson } from '../cluster/print.ts';
import { setCompatibilityLevels } from './compatibility-levels.ts';
import { composeContainers } from './containers.ts';
import type { ComposeContext, ServiceNode } from './context.ts';
import {
  allNodes,
  instanceOfProject,
  isRunning,
  nodesOf,
  orphansOf,
  portsInUse,
  registriesOf,
  requireFile,
  warnAll,
} from './context.ts';
import { type Containers, planContainers, removeContainers, withRunVolumes } from './created-containers.ts';
import { applyGrants, existingUserChanges } from './grants.ts';
import { logsOf, startedLines } from './print.ts';
import type { ProjectCluster } from './project.ts';
import { removeClusters } from './remove-clusters.ts';
import { createMissingTopics } from './topics.ts';

export interface UpOptions extends StartFlags {
  readonly detach?: boolean;
  readonly wait?: boolean;
  readonly start?: boolean;
  readonly forceRecreate?: boolean;
  /** Which containers lose their files: none, the changed ones, or all. It restarts no node. */
  readonly recreate?: boolean | 'all';
  readonly renewAnonVolumes?: boolean;
  readonly removeOrphans?: boolean;
  /** The -v options of `run`. */
  readonly volume?: readonly string[] | undefined;
  /** Fail if ottla cannot run one of the named services. */
  readonly mustRun?: boolean;
}

/** A cluster that `up` has started. */
interface StartedCluster {
  readonly projectCluster: ProjectCluster;
  readonly isNew: boolean;
  readonly wasRunning: boolean;
}

/**
 * Starts the brokers of the compose file, or only those of the named services. If the file has changed for a cluster, its changed
 * nodes are restarted and keep their data. Other clusters of the project are not changed.
 */
export async function up(context: ComposeContext, services: readonly string[], options: UpOptions): Promise<undefined> {
  const { io, project } = context;
  // Keep Ctrl-C handled between the ready lines and foreground supervision. Otherwise it would leave the brokers
  // running.
  await interruptible(io, SHUTDOWN_WAIT_REASON, async (interruption) => {
    const { clusters, report } = await cancellable(context.lifecycle, {
      start: (isCancelled) =>
        withLauncherLock(project.directory, io.clock, isCancelled, () =>
          startAll(context, services, options, isCancelled),
        ),
      undo: (started) => Promise.all(started.clusters.map(({ cluster }) => cluster.stop())),
      message: 'interrupted; the brokers are stopped again',
    });
    await report?.();
    if (io.output === 'text') await printMovedTarget(io);
    if (!options.detach && !options.wait && options.start !== false && clusters.length > 0)
      await superviseInForeground(context, clusters, interruption);
  });
}

/** Prints the output of the brokers until none is running or until Ctrl-C, which stops them. */
async function superviseInForeground(
  { io }: ComposeContext,
  clusters: readonly ProjectCluster[],
  { isInterrupted, sleep }: Interruption,
): Promise<void> {
  const nodes = allNodes(clusters);
  const logs = logsOf(nodes, true);
  for (const log of logs) log.read();
  if (io.terminal.stdout) await printResult(io, { text: 'Ctrl-C stops them; up -d leaves them running' });
  for (let running = nodes; !isInterrupted(); await sleep()) {
    const before = running;
    running = nodes.filter(isRunning);
    if (io.output === 'text') for (const log of logs) io.stdout.write(log.read());
    for (const { service } of before.filter((node) => !running.includes(node)))
      printNotes(io, hintText`${service} has ended; to start it again: [[ottla compose start ${shellWord(service)}]]`);
    if (running.length === 0) throw new CommandError('INSTANCE_ERROR', 'all brokers have stopped');
  }
  printNotes(io, 'stopping ... (Ctrl-C again kills them)');
  const stopped = Promise.all(clusters.map(({ cluster }) => cluster.stop()));
  if (await interruptible(io, undefined, ({ interrupted }) => Promise.race([stopped, interrupted]))) return;
  await Promise.allSettled(
    nodes.filter(isRunning).map(({ id, projectCluster }) => projectCluster.cluster.process(id).kill()),
  );
  throw new CommandError('CANCELLED', 'killed the brokers', { exitCode: 130 });
}

async function planFor(
  context: ComposeContext,
  fullFile: ComposeFile,
  services: readonly string[],
  orphans: readonly ProjectCluster[],
  onFileWarning: (text: string) => void,
  hasContainers?: boolean,
): Promise<{ file: ComposeFile; plan: ComposePlan<ProjectCluster> }> {
  const registryServices = registriesOf(nodesOf(context, [])).map(({ service }) => service);
  const existing = context.project
    .clusters()
    .filter(({ directory }) => orphans.every((orphan) => orphan.directory !== directory));
  const file = selectServices(
    fullFile,
    services,
    registryServices,
    quorumSettings({ existing, fileSystem: nodeFileSystem }),
  );
  const plan = await planCompose(file, {
    random: context.environment.random,
    existing,
    heldPorts: new Set([...nodesOf(context, []), ...allNodes(orphans)].flatMap(portsInUse)),
    fileSystem: nodeFileSystem,
    resolvesToLoopback,
    onFileWarning,
    hasContainers,
  });
  return { file, plan };
}

/** True when `up` would give a broker other settings. */
export async function hasChanges(context: ComposeContext, services: readonly string[]): Promise<boolean> {
  if (context.file === undefined) return false;
  return planFor(context, context.file, services, [], () => {}).then(
    ({ plan }) =>
      plan.clusters.some(
        ({ existing, spec }) =>
          existing !== undefined && !isDeepStrictEqual(configOverridesOf(existing.spec), configOverridesOf(spec)),
      ),
    (error: unknown) => error instanceof ClusterError || Promise.reject(error),
  );
}

/**
 * Warns about unapplied changes: a restarted container would reread its mounted files, but an ottla broker does not.
 */
export async function warnOfChanges(context: ComposeContext, services: readonly string[]): Promise<void> {
  const warning =
    'the compose file or a mounted file has changed, and the brokers still have their previous settings and users';
  if (await hasChanges(context, services)) warnAll(context.io, [`${warning}; up applies the change`]);
}

const configOverridesOf = ({ overrides, nodes }: ClusterSpec): unknown[] => [
  overrides,
  ...nodes.map((node) => node.overrides ?? {}),
];

/** Returns false when there is nothing to do. Throws ClusterError when ottla runs none of the services, or not a required one. */
function checkWork(file: ComposeFile, { clusters }: ComposePlan, plan: InitPlan, required: readonly string[]): boolean {
  const unsupportedService = plan.skippedServices.find((name) => required.includes(name));
  if (unsupportedService !== undefined)
    throw new ClusterError(
      `${unsupportedService} cannot run: ottla runs only Kafka brokers and commands that create topics`,
    );
  const hasWork = [clusters, plan.topics, plan.configs, plan.grants].some(({ length }) => length > 0);
  if (!hasWork && plan.notices.length > 0) {
    const serviceLabels = file.services.map(({ name, image }) => `${name} (${image || 'built'})`);
    throw new ClusterError(`no service of the file is a Kafka broker to start: ${serviceLabels.join(', ')}`);
  }
  return hasWork;
}

async function startAll(
  context: ComposeContext,
  services: readonly string[],
  options: UpOptions,
  isCancelled: () => boolean,
): Promise<{ clusters: ProjectCluster[]; report?: () => Promise<void> }> {
  const { io, project } = context;
  const fullFile = withRunVolumes(requireFile(context), services, options.volume ?? [], io);
  const instance = instanceOfProject(context);
  await killNodesWithLostData(instance, context.lifecycle);
  reportFreshStart(instance, context.lifecycle);
  const orphans = options.removeOrphans === true ? orphansOf(context) : [];
  const warnOfFile = (text: string): void => warnAll(io, [text]);
  const { file, plan } = await planFor(context, fullFile, services, orphans, warnOfFile, options.containers);
  warnAll(io, plan.warnings);
  let running: Promise<InitPlan> | undefined;
  const runScripts = (): Promise<InitPlan> => {
    const checkInterrupt = (): void => {
      if (isCancelled()) throw new ClusterError('interrupted');
    };
    const stored = Object.fromEntries(
      project.clusters().flatMap(({ metadata }) => Object.entries(metadata.addresses ?? {})),
    );
    running ??= planInit(file, plan, checkInterrupt, stored).then((init) => {
      warnAll(io, init.warnings);
      return init;
    });
    return running;
  };
  // The scripts run while the brokers start, unless the start depends on them.
  const hasUsers = plan.clusters.some(({ existing }) => existing?.metadata.users?.length);
  const early = options.mustRun || plan.clusters.length === 0 || hasUsers ? await runScripts() : undefined;
  const hasWork = early === undefined || checkWork(file, plan, early, options.mustRun ? services : []);
  printNotes(io, ...legacyDataNotes(context, plan.clusters));
  const removal = await removeClusters(orphans, false, context);
  removeContainers(context, (name) => allNodes(orphans).some(({ service }) => service === name));
  if (removal.hasRetainedData) printNotes(io, hintText`orphans ${removal.message}`);
  // `run` creates only what its service depends on.
  const created = file.services.filter(({ name }) => !(options.mustRun && services.includes(name)));
  const { containers, replaceContainers } = planContainers(context, created, options);
  const started: StartedCluster[] = [];
  const usersOf = (projectCluster: ProjectCluster): UserChanges | undefined =>
    early && existingUserChanges(projectCluster, early, fullFile, project.clusters());
  await keepingUptime(instance ?? { nodes: [] }, io.env, async () => {
    for (const planned of plan.clusters)
      started.push(await startOne(context, planned, options, isCancelled, { usersOf, runScripts, containers }));
  });
  replaceContainers();
  const clusters = started.map(({ projectCluster }) => projectCluster);
  const directories = clusters.map(({ directory }) => directory);
  syncInstances(io.env, { newClusters: directories });
  const init = await runScripts().catch((error: unknown) => (isCancelled() ? undefined : Promise.reject(error)));
  if (init === undefined || isCancelled()) return { clusters };
  const grants = options.start === false ? [] : await applyGrants(init, fullFile, project.clusters(), isCancelled);
  const topics = await createMissingTopics(init, project.clusters());
  if (init.grants.length + init.configs.length > 0)
    for (const { cluster } of project.clusters()) await waitForMetadata(cluster);
  const registries = options.start === false ? [] : registriesOf(allNodes(clusters));
  const compatibilityProblems = await setCompatibilityLevels(registries, file);
  const report = async (): Promise<void> => {
    if (services.length > 0 || started.some(({ isNew }) => isNew)) {
      printNotes(
        io,
        ...init.notices,
        allNodes(clusters)
          .flatMap(warningsOfNode)
          .find(({ subject }) => subject?.kind === 'missing-native')?.message,
      );
      warnAll(io, warningsOf(clusters));
    }
    printNotes(io, ...grants, ...topics.problems, ...compatibilityProblems);
    for (const { projectCluster, wasRunning } of started) {
      const forDocker = composeContainers(projectCluster, file, init.skippedServices);
      const json = readyJson(projectCluster.cluster, forDocker?.addresses);
      const text = [...projectCluster.serviceNames.values()].map((name) => `${name} is created, and not started`);
      const view = (): string => startedLines(projectCluster, wasRunning, io) + messageText(io, forDocker?.text ?? '');
      await printResult(io, options.start === false && !wasRunning ? { json, text } : { json, view });
    }
    if (topics.created.length > 0) await printResult(io, { text: `topics created: ${topics.created.join(', ')}` });
    if (!hasWork) await printResult(io, { text: 'nothing to start: ZooKeeper needs no process here' });
  };
  return { clusters, report };
}

/** Reports legacy data, stored without its project directory, that `up` either adopts or ignores. */
function legacyDataNotes({ project }: ComposeContext, planned: readonly PlannedCluster<ProjectCluster>[]): Message[] {
  const adopted = planned.flatMap(({ existing }) =>
    existing && existing.metadata.project === undefined ? [existing] : [],
  );
  const unclaimed = planned.some(({ existing }) => existing === undefined) ? project.unclaimedClusters() : [];
  return [
    ...adopted.map(({ directory }) => `the project continues with the data in ${directory}`),
    ...unclaimed.map(({ cluster, directory, serviceNames }) => {
      const data = `${directory} has data of ${[...serviceNames.values()].join(', ')}, which may be another project's`;
      const name = basename(directory);
      const hint =
        name === normalizeProjectName(name)
          ? `ottla compose -p ${name} up`
          : `ottla start --brokers ${cluster.nodes.filter(isBroker).length} --data-dir DIR`;
      return hintText`${data} and is not used; to open it, run down and then: [[${hint}]]`;
    }),
  ];
}

// Nodes listen on localhost only, so another address of this machine does not count.
function resolvesToLoopback(host: string): Promise<boolean> {
  return lookup(host).then(
    ({ address }) => isLocalhost(address),
    () => false,
  );
}

async function startOne(
  context: ComposeContext,
  planned: PlannedCluster<ProjectCluster>,
  options: UpOptions,
  isCancelled: () => boolean,
  {
    usersOf,
    runScripts,
    containers,
  }: {
    usersOf(projectCluster: ProjectCluster): UserChanges | undefined;
    runScripts(): Promise<unknown>;
    containers: Containers;
  },
): Promise<StartedCluster> {
  const { existing } = planned;
  const spec = { ...planned.spec, nodeFlags: withFlags(existing?.spec.nodeFlags, nodeFlagsOf(options)) };
  const textOf = (version: ClusterSpec): string =>
    JSON.stringify({ ...version, nodeOrigins: undefined, variables: undefined, hasUnknownVariables: undefined });
  const isNew = existing === undefined || textOf(existing.spec) !== textOf(spec);
  const running = existing?.cluster.runningIds() ?? [];
  const isChanged = (id: number): boolean => {
    const [before, after] = [existing?.spec, spec].map((version) => version?.nodes.find((node) => node.id === id));
    return (
      JSON.stringify([before, existing?.spec.security, existing?.spec.nodeFlags]) !==
      JSON.stringify([after, spec.security, spec.nodeFlags])
    );
  };
  const restarting = options.forceRecreate === true ? running : running.filter(isChanged);
  const paused = running.filter((id) => !restarting.includes(id) && existing?.cluster.process(id).state() === 'paused');
  if (paused.length > 0) {
    const names = paused.map((id) => shellWord(existing?.serviceNames.get(id) ?? '')).join(' ');
    const hint = hintText`Resume them with: [[ottla compose unpause ${safeLine(names)}]]`;
    throw new CommandError('INSTANCE_ERROR', 'paused services do not start', { hint });
  }
  const securityDowngradeFlags = [
    ...(options.noUsers === true ? ['--no-users'] : []),
    ...(options.acls === false ? ['--no-acls'] : []),
  ];
  if (existing !== undefined && restarting.length > 0) {
    existing.cluster.securityDowngradeFlags = securityDowngradeFlags;
    await checkNodes(
      existing.cluster,
      spec,
      spec.nodes.map(({ id }) => id).filter((id) => restarting.includes(id) || !running.includes(id)),
      context.lifecycle,
    );
    const reason = options.forceRecreate === true ? '' : 'the settings have changed: ';
    const names = restarting.map((id) => existing.serviceNames.get(id)).join(', ');
    const action = restarting.length === 1 ? 'restarts and keeps its' : 'restart and keep their';
    printNotes(context.io, `${reason}${names} ${action} data`);
    if (restarting.length === existing.spec.nodes.length) await existing.cluster.stop();
    else await Promise.all(restarting.map((id) => existing.cluster.stopNode(id)));
  }
  const variables =
    existing && variablesAfterUp(existing.spec, spec, context.io.env, running.length === restarting.length);
  const dropped = Object.keys(existing?.spec.variables ?? {}).filter(
    (name) => (variables?.[name] ?? context.io.env[name]) === undefined,
  );
  if (dropped.length > 0)
    printNotes(
      context.io,
      safeLine(`up reads the shell again, and drops these variables of the last start: ${dropped.join(', ')}`),
    );
  const projectCluster = context.project.write({ ...planned, spec: { ...spec, variables } }, containers);
  const wasRunning = running.length === spec.nodes.length && restarting.length === 0;
  if (options.start === false) return { projectCluster, isNew, wasRunning };
  projectCluster.cluster.allowsTestApi = options.allowControl === true;
  projectCluster.cluster.securityDowngradeFlags = securityDowngradeFlags;
  let isLaunching = true;
  const launching = launchNodes(
    projectCluster.cluster,
    { isNew: !existing, users: usersOf(projectCluster), isCancelled },
    context.lifecycle,
  ).finally(() => {
    isLaunching = false;
  });
  // A script keeps this process busy, so the nodes are spawned first. The caller gets its error later.
  const afterSpawn = async (): Promise<void> => {
    while (isLaunching && projectCluster.cluster.runningIds().length < spec.nodes.length)
      await sleep(context.io.clock, 5);
    if (isLaunching) await runScripts().catch(() => {});
  };
  await Promise.all([launching, afterSpawn()]);
  return { projectCluster, isNew, wasRunning };
}

const warningsOfNode = ({ id, projectCluster }: ServiceNode) =>
  projectCluster.cluster.launches.get(id)?.eventsOf('message') ?? [];

/**
 * Surfaces the brokers' warnings about unknown properties and SHA-1, which would go unnoticed in their logs. Identical warnings
 * share a line.
 */
function warningsOf(clusters: readonly ProjectCluster[]): Message[] {
  const unknownIn = (node: ServiceNode): string =>
    warningsOfNode(node)
      .flatMap(({ subject }) => (subject?.kind === 'unknown-property' ? subject.property : []))
      .join(', ');
  const unknown = [...groupBy(allNodes(clusters), unknownIn)].flatMap(([names, nodes]) =>
    names ? `${nodes.map(({ service }) => service).join(', ')}: unknown to Kafka 4.4, and ignored: ${names}` : [],
  );
  const ofCertificates = allNodes(clusters)
    .flatMap(warningsOfNode)
    .flatMap(({ message, subject }) => (subject?.kind === 'sha1-certificate' ? message : []));
  return [...unknown, ...uniqueMessages(ofCertificates)];
}
