/** Starts an individual broker (not a node of `ottla cluster`), unless it is running already. */
import { existsSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '../../common/base/clock.ts';
import { attempt, messageOf } from '../../common/base/errors.ts';
import { removeLog, rotateLogIfFull } from '../../common/base/system/files/log-file.ts';
import { TEMPORARY_DIRECTORY_VARIABLE } from '../../common/base/system/files/temporary-directory.ts';
import { findProcess } from '../../common/base/system/processes/process-identity.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { commandName } from '../../local/cluster/processes/command-name.ts';
import { acquireLauncherLock } from '../../local/cluster/processes/launcher-lock.ts';
import { livenessOf } from '../../local/cluster/processes/liveness.ts';
import type { LifecycleContext } from '../context.ts';
import { rejectionError } from '../error.ts';
import type { InstanceNode } from '../instance.ts';
import { isAlive } from '../instance.ts';
import { localInstances } from '../instances.ts';
import { portOfAddress } from '../nodes.ts';
import { DEFAULT_PORT } from '../options/broker-configs.ts';
import type { ServeOptions } from '../options/broker-options.ts';
import { checkConflicts, readInputs, withFileProperties, withUsers } from '../options/broker-options.ts';
import { changedOptions, userNameIn } from '../options/last-start.ts';
import { brokerLogPath } from '../registry.ts';
import type { StartupInfo } from '../startup-info.ts';
import type { BrokerPlan } from './broker-plan.ts';
import { planBroker } from './broker-plan.ts';
import { withAssignedPort } from './broker-ports.ts';
import { cancellable } from './cancellable.ts';
import { DetachedBroker, dryRun } from './detached-broker.ts';
import { reportFreshStart } from './missing-data.ts';
import type { PreparedStart } from './start.ts';
import { hasLostData, killNodesWithLostData } from './stop.ts';

const POLL_MS = 100;

export interface StartedBroker {
  readonly name: string;
  /** Its ready event has `wasRunning` when nothing was started. */
  readonly announcement: StartupInfo;
  readonly isZooKeeper?: boolean | undefined;
}

async function differingOptions(plan: BrokerPlan): Promise<string[]> {
  const { options, name, node, hasListeners, context } = plan;
  const { port, users, noUsers, ephemeral } = options;
  const requestedPort = port ?? (options.name === undefined && !hasListeners ? DEFAULT_PORT : 0);
  // The users of OTTLA_USERS count, too. A password is not asked for.
  const fromEnv = users === undefined && !noUsers ? await context.resolveOptions({}) : {};
  return [
    ...(name === node?.name ? [] : ['--name']),
    ...(requestedPort === 0 || requestedPort === portOfAddress(node?.entry?.bootstrapServers) ? [] : ['--port']),
    ...(node?.entry?.isEphemeral && !ephemeral && options.dataDir !== undefined ? ['--data-dir'] : []),
    ...(node?.lastStart ? changedOptions(withUsers(options, fromEnv), node.lastStart, context) : []),
  ];
}

/** The plan's broker, if it is running and responsive. Throws InstanceError when its process is paused or hung. */
async function findRunningBroker(plan: BrokerPlan): Promise<StartedBroker | undefined> {
  const { node, context } = plan;
  if (node?.entry === undefined || !isAlive(node) || node.state === 'starting' || hasLostData(node)) return undefined;
  const { entry, lastStart, name = plan.name } = node;
  const { nodeId, clusterId, bootstrapServers, dataDir = '', url, pid } = entry;
  const exists = (): boolean => findProcess(entry) !== undefined;
  const liveness = node.state === 'paused' ? 'hung' : await livenessOf(bootstrapServers, exists, context.clock);
  if (liveness === 'exited') return undefined;
  if (liveness === 'hung')
    throw rejectionError(
      `broker "${name}" (process ${pid}) does not respond on ${bootstrapServers}`,
      hintText`It is paused or hung. Run: [[ottla restart ${name}]]`,
    );
  const fromEntry = {
    ready: { event: 'ready', nodeId, clusterId, bootstrapServers, dataDir, url, pid, name },
  } as const;
  const startupInfo = lastStart?.announcement ?? fromEntry;
  const differing = await differingOptions(plan);
  const hint = hintText`for them to take effect, first run: [[${commandName(context.env, context.cwd)} stop ${name}]]`;
  if (differing.length > 0) context.report(hintText`it runs with other options (${differing.join(', ')}); ${hint}`);
  return {
    name,
    announcement: { ...startupInfo, ready: { ...startupInfo.ready, wasRunning: true, otherOptions: differing } },
  };
}

/** Reads passwords and the seed. Throws InstanceError when the start would lose options. */
async function inputsOf(requested: ServeOptions, plan: BrokerPlan): Promise<ServeOptions> {
  if (plan.problem !== undefined) throw plan.problem;
  const { users, seedSource } = (await readInputs(plan.options, plan.context)).complete;
  // `serve` takes OTTLA_USERS like --user. For a plain restart it is just left over in the shell.
  const isExplicit =
    requested.users !== undefined || (!requested.extendsLastOptions && plan.context.env['OTTLA_USERS']);
  const reusedUsers = users
    ?.filter((user) => !isExplicit && plan.node?.lastStart?.options.users?.includes(user))
    .map(userNameIn);
  return { ...(users && { users }), repeatedUsers: requested.repeatedUsers ?? reusedUsers, seedSource };
}

/** Reports the changes of a start that is about to launch its node, and completes the options. */
async function finalPlan(plan: BrokerPlan, inputs: ServeOptions): Promise<BrokerPlan> {
  await killNodesWithLostData(plan.existing, plan.context);
  reportFreshStart(plan.existing, plan.context);
  if (plan.notice !== undefined) plan.context.report(plan.notice);
  return { ...plan, options: { ...(await withAssignedPort(plan)), ...inputs } };
}

function throwLockError(cause: unknown): never {
  const hint = `Set ${TEMPORARY_DIRECTORY_VARIABLE} to a writable directory.`;
  throw rejectionError(`cannot write to the temporary directory: ${messageOf(cause)}`, hint, 'FILE_ERROR');
}

/**
 * Calls `launch` unless the broker of a command line is running. Other starts of that broker wait until `launch` ends, or calls
 * `release`.
 */
export async function launchUnlessRunning<T>(
  cliOptions: ServeOptions,
  context: LifecycleContext,
  launch: (plan: BrokerPlan, release: () => void, replan: () => BrokerPlan) => Promise<T>,
): Promise<StartedBroker | T> {
  checkConflicts(cliOptions);
  const requested = withFileProperties(cliOptions, context);
  const replan = (): BrokerPlan => planBroker(requested, context);
  let plan = replan();
  const running = await findRunningBroker(plan);
  if (running !== undefined) return running;
  const inputs = await inputsOf(requested, plan);
  const releases: (() => void)[] = [];
  const release = (): void => {
    for (const each of releases) each();
  };
  try {
    for (const name of plan.lockNames)
      releases.push(await acquireLauncherLock(name, context.clock, () => false).catch(throwLockError));
    for (plan = replan(); plan.node?.state === 'starting' && !hasLostData(plan.node); plan = replan())
      await sleep(context.clock, POLL_MS);
    return (await findRunningBroker(plan)) ?? (await launch(await finalPlan(plan, inputs), release, replan));
  } finally {
    release();
  }
}

function waitingText({ name, node, context }: BrokerPlan): Message {
  const peers = localInstances(context.env, { where: ({ clusterId }) => clusterId === node?.clusterId }).flatMap(
    ({ nodes }) => nodes,
  );
  const stopped = peers.filter(
    (peer) =>
      peer.clusterId === node?.clusterId && peer.roles.includes('controller') && !isAlive(peer) && peer.name !== name,
  );
  const command = stopped.length > 0 ? hintText`: [[ottla start ${stopped.map((peer) => peer.name).join(' ')}]]` : '';
  return hintText`the node waits for its controllers; start them, too${command}. Ctrl-C stops it`;
}

/** Starts a broker in the background, and creates it if needed. Resolves when it serves clients. */
export function startBroker(cliOptions: ServeOptions, context: LifecycleContext): Promise<StartedBroker> {
  return launchUnlessRunning({ ...cliOptions, detach: true }, context, async (plan, _release, replan) => {
    const hadLog = existsSync(brokerLogPath(plan.name, plan.node?.logPath, context.env) ?? '');
    let launch: DetachedBroker | undefined;
    const start = async (isCancelled: () => boolean): Promise<DetachedBroker> => {
      launch = DetachedBroker.of(plan);
      let state = await launch.waitForState();
      if (state === 'waiting' && !isCancelled()) context.report(waitingText(plan));
      for (; state === 'waiting'; state = await launch.waitForState()) await sleep(context.clock, POLL_MS);
      return launch;
    };
    const removeNewLog = ({ logPath }: DetachedBroker): void => {
      if (!hadLog && replan().node?.entry === undefined) removeLog(logPath);
    };
    const launched = await cancellable(context, {
      start,
      onInterrupt: () => launch?.stop(),
      async undo(stopping) {
        while ((await stopping.waitForState()) !== 'exited') await sleep(context.clock, POLL_MS);
        removeNewLog(stopping);
      },
      waitsFor: 'the broker to stop cleanly',
      message: 'interrupted; the broker is stopped again',
    }).finally(() => launch?.disconnect());
    const { announcement: startupInfo, messages, exitDescription } = launched;
    if (exitDescription === undefined && startupInfo !== undefined) {
      for (const message of messages) context.report(message);
      return { name: plan.name, announcement: startupInfo, isZooKeeper: plan.options.isZooKeeper };
    }
    // A start without the lock, such as a plain `ottla serve`, may have been faster.
    const winner = await findRunningBroker(replan());
    if (winner !== undefined) return winner;
    const error = launched.error();
    removeNewLog(launched);
    context.reportWithError(messages);
    throw error;
  });
}

/** Like {@link startBroker}, for a caller that does not print the startup info. Reports only its address warning. */
export async function startQuietly(cliOptions: ServeOptions, context: LifecycleContext): Promise<StartedBroker> {
  const started = await startBroker(cliOptions, context);
  if (started.announcement.wrongAddress !== undefined) context.report(started.announcement.wrongAddress);
  return started;
}

/** Launches a node as Kafka's scripts do: without waiting, and also when it is running, which makes it fail. */
export async function launchDaemon(
  cliOptions: ServeOptions,
  logPath: string | undefined,
  context: LifecycleContext,
): Promise<{ name: string; launch: DetachedBroker }> {
  checkConflicts(cliOptions);
  const plan = await finalPlan(planBroker((await readInputs(cliOptions, context)).complete, context), {});
  // Kafka's script empties this file, so a script that waits for a line never finds that of an earlier start.
  if (logPath !== undefined && !plan.existing?.isRunning) rotateLogIfFull(logPath, 0);
  return { name: plan.name, launch: DetachedBroker.of(plan, logPath) };
}

/** On a full disk, a broker can start only by freeing its preallocated `.reserve` file. */
function checkFreeSpace({ directory, entry }: InstanceNode): void {
  const { blocks = 0, bfree = 1 } = attempt(() => statfsSync(directory)) ?? {};
  if (blocks === 0 || bfree > 0 || entry?.isEphemeral || attempt(() => statSync(join(directory, '.reserve')).size))
    return;
  throw rejectionError(`the disk of ${directory} is full`, 'No node was stopped. Free some space first.', 'FILE_ERROR');
}

export async function prepareBroker(
  node: InstanceNode,
  flags: ServeOptions,
  isRestart: boolean,
  context: LifecycleContext,
): Promise<PreparedStart> {
  const requested = withFileProperties({ ...flags, name: node.name, extendsLastOptions: true }, context);
  const plan = planBroker(requested, context);
  const inputs = isRestart || !isAlive(node) ? await inputsOf(requested, plan) : {};
  // A 0.5.0 node does not record all its ports.
  const ownPorts = isAlive(node) ? (node.entry?.ports ?? 'all') : [];
  const check = async (): Promise<void> => {
    checkFreeSpace(node);
    await dryRun({ ...(await withAssignedPort(plan)), ...inputs }, ownPorts, plan.context);
  };
  if (!node.entry?.isEphemeral)
    return { check, ports: plan.ports, run: () => startQuietly({ ...requested, ...inputs }, context) };
  // The stop removes the record of an ephemeral broker with its data. So the options are complete here, and include the first topics.
  const { topics, seed } = node.lastStart?.options ?? {};
  const port = flags.port || portOfAddress(node.address) || 0;
  const options = {
    ...(topics && { topics }),
    ...(seed && { seed }),
    ...plan.options,
    ...inputs,
    port,
    ephemeral: true,
  };
  const { seedSource } = isRestart ? (await readInputs(options, plan.context)).complete : inputs;
  return { check, run: () => startQuietly({ ...options, seedSource }, plan.context) };
}
