/**
 * Starts a "classic" broker: one configured with `zookeeper.connect`. It joins the KRaft controller that
 * `zookeeper-server-start` runs at that address, or runs standalone if there is none.
 */

import { basename, dirname, resolve } from 'node:path';
import { pollUntil } from '../../../../common/base/async/deadline.ts';
import { hostAndPort, isThisMachine } from '../../../../common/base/hosts.ts';
import { realDirectory } from '../../../../common/base/system/files/real-directory.ts';
import { deleteDataAdvice } from '../../../../common/base/system/files/storage-error.ts';
import { type RecentProcess, recentProcesses } from '../../../../common/base/system/processes/recent-processes.ts';
import { hintText, joinMessages } from '../../../../common/base/text/hint.ts';
import { listOf } from '../../../../common/configs/properties.ts';
import { isClassicClusterId, isZooKeeperNode } from '../../../../instances/classic-clusters.ts';
import { containsClusterData } from '../../../../instances/instance-records.ts';
import { RUNNING } from '../../../../instances/instances.ts';
import type { ZooKeeperConnect } from '../../../../instances/node-addresses.ts';
import {
  addressKey,
  addressOf,
  parseZooKeeperConnect,
  resolvesToThisMachine,
} from '../../../../instances/node-addresses.ts';
import { DEFAULT_HOST, DEFAULT_PORT } from '../../../../instances/options/broker-configs.ts';
import { configsOf } from '../../../../instances/options/broker-options.ts';
import {
  brokerListenersOf,
  CONTROLLER_ID,
  CONTROLLER_LISTENER,
  hasOptionalZooKeeper,
  invalidConfigError,
  withoutKraft,
  ZOOKEEPER_ERA_PROPERTY,
} from '../../../../instances/options/zookeeper-files.ts';
import type { RecordSummary } from '../../../../instances/record-index.ts';
import { type RunningNode, startedNodes } from '../../../../instances/running-nodes.ts';
import type { CommandContext } from '../../../framework/context.ts';
import { shareSettings } from './classic-controller.ts';
import {
  type LocalNode,
  lastPropertiesOf,
  type NodePlacement,
  type NodeProperties,
  nodeStorageOf,
  otherNodes,
  type StartContext,
} from './local-nodes.ts';

/** Kafka's default of zookeeper.connection.timeout.ms. */
const CONNECT_TIMEOUT_MS = 18_000;
/** The wait for a controller on systems where processes cannot be listed. */
const FALLBACK_WAIT_MS = 1000;
const POLL_MS = 50;
/** ZooKeeper numbered brokers without an id from reserved.broker.max.id + 1. */
const RESERVED_MAX_ID = 1000;
const REPLICATION_CONFIGS = ['default.replication.factor', 'offsets.topic.replication.factor', 'min.insync.replicas'];
const START_CONTROLLER_COMMAND = 'zookeeper-server-start -daemon zookeeper.properties';

interface ClassicStartContext extends StartContext {
  readonly connect: ZooKeeperConnect;
  /** The value of `zookeeper.connect`. */
  readonly connectText: string;
  readonly directory: string;
  readonly meta: NodeProperties | undefined;
  /** The configured id; undefined when ZooKeeper would generate one. */
  readonly id: string | undefined;
}

async function runningController(
  { servers }: ZooKeeperConnect,
  { env, clock }: CommandContext,
): Promise<RunningNode | undefined> {
  const controllers = startedNodes(env).filter(isZooKeeperNode);
  for (const { host, port } of servers) {
    const controller = controllers.find(({ bootstrapServers }) => addressOf(bootstrapServers).port === port);
    if (controller === undefined) continue;
    // The hosts file may give this machine a name such as `zookeeper`.
    if (isThisMachine(host) || (await resolvesToThisMachine(host, clock))) return controller;
  }
  return undefined;
}

/**
 * The script name follows at most an interpreter and `ottla`, or `npm exec`. Later arguments may be the text of a whole
 * script.
 */
function isStartScript({ argv }: RecentProcess): boolean {
  const first = argv.length <= 2 || argv[1] === '' ? (argv[0] ?? '').split(' ') : argv;
  return first.slice(0, 4).some((arg) => /^zookeeper-server-start(?:\.sh)?$/.test(basename(arg)));
}

/** Waits only while a `zookeeper-server-start` process is starting, as after `&` in a script. */
async function awaitController({ connect, io }: ClassicStartContext): Promise<RunningNode | undefined> {
  const outcome = await pollUntil(
    { clock: io.clock, timeoutMs: CONNECT_TIMEOUT_MS, pauseMs: POLL_MS },
    async (remainingMs) => {
      // The processes are read first, because the launcher of -daemon ends when its controller runs.
      const scripts = recentProcesses(CONNECT_TIMEOUT_MS)?.filter(isStartScript);
      const started = startedNodes(io.env).map(({ pid }) => pid);
      const controller = await runningController(connect, io);
      const mayBeStarting =
        scripts?.some(({ pid }) => !started.includes(pid)) ?? remainingMs > CONNECT_TIMEOUT_MS - FALLBACK_WAIT_MS;
      return (controller !== undefined || !mayBeStarting) && { controller };
    },
  );
  return outcome?.controller;
}

/** The brokers that a real ZooKeeper would have put into one cluster with this one. */
function withSameZooKeeperConnect({ connect }: ClassicStartContext, others: readonly LocalNode[]): LocalNode[] {
  const keysOf = (other: LocalNode): readonly string[] => {
    if (other.node.zooKeeper !== undefined) return other.node.zooKeeper;
    const last = lastPropertiesOf(other);
    return last.has('process.roles') || other.node.isEphemeral
      ? []
      : parseZooKeeperConnect(last.get('zookeeper.connect') ?? '').keys;
  };
  return others.filter((other) => keysOf(other).some((key) => connect.keys.includes(key)));
}

function warnOfSeparateClusters(start: ClassicStartContext, clusterId?: string): void {
  const others = otherNodes(start.directory, RUNNING, start.io.env).filter(
    (other) => other.isRunning && other.clusterId !== clusterId,
  );
  for (const { name } of withSameZooKeeperConnect(start, others))
    start.warn(`broker "${name}" has the same zookeeper.connect, but is in a separate cluster`);
}

/**
 * True when a new broker is evidently intended for the other's cluster: it has a different id, and its config file is
 * in the same directory or requires several replicas. The same zookeeper.connect proves nothing, because all tutorials
 * use port 2181.
 */
function isIntendedPeer(
  { id, node, options, io }: ClassicStartContext,
  { isRunning, node: other }: LocalNode,
): boolean {
  if (id === String(other.nodeId)) return false;
  const file = realDirectory(resolve(io.cwd, options.configFile ?? ''));
  const isSameDirectory = other.configFile !== undefined && dirname(other.configFile) === dirname(file);
  if (!isRunning) return isSameDirectory && other.configFile !== file;
  return isSameDirectory || REPLICATION_CONFIGS.some((name) => Number(node.properties.get(name)) > 1);
}

/** Rejects a new broker that would run standalone although it is intended for a multi-broker cluster. */
function checkCanRunStandalone(start: ClassicStartContext): void {
  const { connect, connectText, directory, io } = start;
  const where = ({ mayUseZooKeeper, nodeId }: RecordSummary): boolean =>
    !!mayUseZooKeeper && String(nodeId) !== start.id;
  const others = withSameZooKeeperConnect(start, otherNodes(directory, { where }, io.env)).filter((other) =>
    isIntendedPeer(start, other),
  );
  const [{ host, port } = { host: '', port: 0 }] = connect.servers;
  const startCommand = `${START_CONTROLLER_COMMAND}    (with a dataDir, and clientPort=${port})`;
  const standaloneHint = 'For a separate broker, remove zookeeper.connect from its file.';
  const member = others.find(({ clusterId }) => isClassicClusterId(clusterId));
  if (member !== undefined) {
    throw invalidConfigError(
      `no controller runs at zookeeper.connect=${connectText}, so this broker cannot join the cluster of broker "${member.name}"`,
      hintText`Start the controller first:\n  [[${startCommand}]]\n${standaloneHint}`,
    );
  }
  const [first] = others;
  if (first === undefined) return;
  const names = others.map(({ name }) => name).join(' ');
  const steps = [
    ...(isThisMachine(host) ? [] : [`set zookeeper.connect=localhost:${port} in all files`]),
    `ottla purge ${names}    # deletes its topics; or stop it, and give it new log.dirs`,
    startCommand,
    'kafka-server-start -daemon FILE    # for each broker',
  ];
  throw invalidConfigError(
    `broker "${first.name}" also has zookeeper.connect=${connectText}, but no controller runs there, so they would be separate clusters`,
    hintText`To make one cluster of them:\n${joinMessages(steps.map((step) => hintText`  [[${step}]]\n`))}${standaloneHint}`,
  );
}

function standalonePlacement(start: ClassicStartContext, reason: string): NodePlacement {
  const { node, connect, id, warn } = start;
  warn(`this broker is standalone: ${reason}`);
  warnOfSeparateClusters(start);
  for (const name of node.properties.keys())
    if (ZOOKEEPER_ERA_PROPERTY.test(name) && !name.startsWith('zookeeper.'))
      warn(`the property ${name} was removed in Kafka 4.0, and has no effect on a standalone broker`);
  const properties = new Map([...node.properties].filter(([name]) => name !== 'broker.id' || id !== undefined));
  return { node: { properties }, discovery: { zooKeeper: connect.keys } };
}

/**
 * Translates the legacy `port`, `host.name` and their advertised forms, which apply only when the file has no
 * listeners.
 */
function legacyListeners({ node: { properties }, options, io }: ClassicStartContext): [string, string][] {
  const get = (name: string): string | undefined => properties.get(name)?.trim() || undefined;
  const hasExplicitListeners =
    options.port !== undefined || options.host !== undefined || configsOf(options, io).hasListeners;
  const [name, advertisedPort] = [get('advertised.host.name'), get('advertised.port')];
  const host = get('host.name') ?? (name === undefined || name === 'localhost' ? DEFAULT_HOST : '');
  const port = get('port') ?? DEFAULT_PORT;
  if (hasExplicitListeners) return [];
  const listeners: [string, string] = ['listeners', `PLAINTEXT://${hostAndPort(host, port)}`];
  if (get('advertised.listeners') !== undefined || (name ?? advertisedPort) === undefined) return [listeners];
  return [listeners, ['advertised.listeners', `PLAINTEXT://${hostAndPort(name ?? host, advertisedPort ?? port)}`]];
}

function nodeIdOf({ id, meta, node }: ClassicStartContext, members: readonly LocalNode[]): string {
  const existingId = id ?? meta?.get('node.id');
  // A stopped broker may be replaced by a new one with its id.
  const duplicate = members.find((other) => other.isRunning && String(other.node.nodeId) === existingId);
  if (duplicate !== undefined) {
    const holder = isZooKeeperNode(duplicate.node)
      ? 'the controller'
      : `broker "${duplicate.name}" on ${duplicate.bootstrapServers}`;
    throw invalidConfigError(
      `broker.id ${existingId} is already in use by ${holder}`,
      'Give each broker its own broker.id.',
    );
  }
  const reserved = Number(node.properties.get('reserved.broker.max.id')) || RESERVED_MAX_ID;
  const used = members.map((other) => other.node.nodeId).filter((other) => other !== CONTROLLER_ID);
  if (existingId !== undefined) return existingId;
  if (!hasOptionalZooKeeper(node.properties)) return String(Math.max(reserved, ...used) + 1);
  // Tutorials expect the unedited file to be broker 0, also when its copies start first.
  return String(used.includes(0) ? Math.max(...used) + 1 : 0);
}

function checkCanJoin({ node, connect }: ClassicStartContext, members: readonly LocalNode[]): void {
  if (node.properties.get('authorizer.class.name')?.trim() || node.security.flags.acls) {
    throw invalidConfigError(
      "the controller in ZooKeeper's place cannot check ACLs, so a broker with an authorizer cannot join it",
      hintText`Remove authorizer.class.name, or start a cluster with ACLs: [[ottla start --brokers 3 --user NAME --acls]]`,
    );
  }
  const chrootOf = ({ node: { zooKeeper } }: LocalNode) => zooKeeper?.[0]?.replace(/^[^/]*/, '') ?? connect.chroot;
  const other = members.find((member) => member.isRunning && chrootOf(member) !== connect.chroot);
  if (other === undefined) return;
  throw invalidConfigError(
    `zookeeper.connect has the chroot ${connect.chroot || '/'}, but broker "${other.name}" has ${chrootOf(other) || '/'}, and one controller serves one cluster`,
    'Use the same chroot, or run a second zookeeper-server-start with its own clientPort and dataDir.',
  );
}

function memberPlacement(
  start: ClassicStartContext,
  clusterId: string,
  running: RunningNode | undefined,
): NodePlacement {
  const { node, connect, directory, meta, warn, io } = start;
  const members = otherNodes(directory, { where: (summary) => summary.clusterId === clusterId }, io.env).filter(
    (other) => other.clusterId === clusterId,
  );
  checkCanJoin(start, members);
  const nodeId = nodeIdOf(start, members);
  warnOfSeparateClusters(start, clusterId);
  const controller = running ?? members.map((other) => other.node).find(isZooKeeperNode);
  const [firstServer = { host: '', port: 0 }] = connect.servers;
  const address = controller?.bootstrapServers ?? addressKey(firstServer);
  if (running === undefined)
    warn(`no controller runs at ${address} yet; this broker waits for: ${START_CONTROLLER_COMMAND}`);
  else if (meta === undefined) warn(`this broker joins the cluster of the controller at ${address}`);
  const retained = [...node.properties].filter(([name]) => !ZOOKEEPER_ERA_PROPERTY.test(name) && name !== 'broker.id');
  const properties = new Map([
    ['broker.heartbeat.interval.ms', '500'],
    ...retained,
    ...legacyListeners(start),
    ['process.roles', 'broker'],
    ['node.id', nodeId],
    ['controller.listener.names', CONTROLLER_LISTENER],
    ['controller.quorum.voters', `${CONTROLLER_ID}@${address}`],
  ]);
  const onOpened = (): void => {
    if (running?.dataDir !== undefined) shareSettings(properties, running.dataDir);
  };
  return {
    node: { properties, clusterId: node.clusterId ?? clusterId, onOpened },
    discovery: { zooKeeper: connect.keys },
  };
}

function classicStartOf(context: StartContext, properties: NodeProperties): ClassicStartContext {
  const connectText = properties.get('zookeeper.connect')?.trim() ?? '';
  const configured = (properties.get('node.id') ?? properties.get('broker.id'))?.trim();
  const id = configured === '-1' || configured === '' ? undefined : configured;
  return {
    ...context,
    node: { ...context.node, properties },
    ...nodeStorageOf(context),
    connectText,
    connect: parseZooKeeperConnect(connectText),
    id,
  };
}

/**
 * Decides between KRaft and ZooKeeper mode for a file that supports both: by the existing data, else by the user's
 * edits, else by whether a controller is running.
 */
async function staysKraft(start: ClassicStartContext, properties: NodeProperties): Promise<boolean> {
  const { meta, id, directory, connect, connectText, io } = start;
  if (meta?.get('version') === '0' || isClassicClusterId(meta?.get('cluster.id'))) return false;
  const roles = listOf(properties.get('process.roles'));
  if (roles.length === 1) return true;
  const hasControllerListener = brokerListenersOf(properties).length < listOf(properties.get('listeners')).length;
  if (!hasControllerListener || (id !== undefined && id !== properties.get('node.id'))) return false;
  if (meta === undefined) return (await awaitController(start)) === undefined;
  if ((await runningController(connect, io)) !== undefined)
    start.warn(
      `${directory} holds a KRaft cluster of its own. To join the controller at ${connectText}, give this broker new log.dirs`,
    );
  return true;
}

/**
 * Resolves to undefined for a KRaft node. Throws CommandError, before anything is written, when the broker would end up
 * in a different cluster than its config intends.
 */
export async function placeClassicBroker(context: StartContext): Promise<NodePlacement | undefined> {
  const { properties } = context.node;
  const isOptional = hasOptionalZooKeeper(properties);
  const start = classicStartOf(context, isOptional ? withoutKraft(properties) : properties);
  if (isOptional && (await staysKraft(start, properties))) return undefined;
  const { directory, meta, connectText, io } = start;
  if (meta?.get('version') === '0') {
    throw invalidConfigError(
      `${directory} holds the data of a Kafka broker that used ZooKeeper, which ottla cannot read`,
      'Choose other log.dirs, or move that directory away.',
    );
  }
  const clusterId = meta?.get('cluster.id');
  if (clusterId !== undefined && !isClassicClusterId(clusterId)) {
    const hasController = (await runningController(start.connect, io)) !== undefined;
    const hint = hasController ? `. To join the controller at ${connectText}, give it new log.dirs` : '';
    return standalonePlacement(
      start,
      `${directory} holds a cluster of its own, so zookeeper.connect has no effect${hint}`,
    );
  }
  const controller = await awaitController(start);
  if (clusterId !== undefined && controller !== undefined && controller.clusterId !== clusterId) {
    throw invalidConfigError(
      `${directory} belongs to cluster ${clusterId}, but the controller at ${connectText} has cluster ${controller.clusterId}; its dataDir was deleted or changed`,
      `Start the controller with its former dataDir. To join the new cluster instead, ${deleteDataAdvice([directory, 'any other log.dirs'])}.`,
    );
  }
  if (controller !== undefined && !containsClusterData(controller.dataDir ?? '', controller.clusterId)) {
    throw invalidConfigError(
      `the data of the controller at ${connectText} was deleted while it ran (${controller.dataDir})`,
      `Run zookeeper-server-stop, and then: ${START_CONTROLLER_COMMAND}`,
    );
  }
  await start.lock();
  const joinedClusterId = clusterId ?? controller?.clusterId;
  if (joinedClusterId !== undefined) return memberPlacement(start, joinedClusterId, controller);
  checkCanRunStandalone(start);
  return standalonePlacement(
    start,
    `no controller runs at zookeeper.connect=${connectText}. For several brokers, run zookeeper-server-start first`,
  );
}
