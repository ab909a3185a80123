import { isDeepStrictEqual } from 'node:util';
import { unregisterBroker } from '../../client/admin/cluster/cluster.ts';
import { settleAll } from '../../common/base/async/settle-all.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Random } from '../../common/base/random.ts';
import { preloadLockBinding } from '../../common/base/system/files/file-lock.ts';
import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../common/base/system/files/safe-removal.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintedError, hintText, type Message, uniqueMessages } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { Environment } from '../../common/configs/env-variables.ts';
import { JAVA_OPTIONS_VARIABLE, originsVariable, withoutVariables } from '../../common/configs/env-variables.ts';
import {
  type FixedProperty,
  propertyOrigins,
  propertyValues,
  unknownPropertyText,
  variableValues,
} from '../../common/configs/node-configs.ts';
import { propertiesText } from '../../common/configs/properties.ts';
import { keepsLonger } from '../../common/configs/retention.ts';
import type { UserChanges } from '../../common/security/setup/user-changes.ts';
import { userChangesVariable } from '../../common/security/setup/user-changes.ts';
import { nodeAdminClient } from './cluster-client.ts';
import { type InitialFault, writeInitialFaults } from './faults/initial-faults.ts';
import { NetworkPartitions } from './faults/network-partitions.ts';
import { recoveryHint, unavailableNodes } from './faults/unavailable-nodes.ts';
import { ClusterError, ClusterLayout, type ClusterSpec, lastWriteMs, type NodeSpec, portsOf } from './layout.ts';
import { rebalanceLeaders } from './leaders.ts';
import { isPortFailure, withoutRemovedLog } from './processes/exit-error.ts';
import type { Launch } from './processes/launch.ts';
import { nodeArguments } from './processes/node-arguments.ts';
import { NodeProcess } from './processes/node-process.ts';
import type { OttlaCommand } from './processes/ottla-command.ts';
import type { StopListener } from './processes/termination.ts';
import { isNodeResponsive, waitUntilReady } from './readiness.ts';
import { checkRemovable, moveReplicasAway } from './removal.ts';
import { certificatesOf, withSecurity, writeFilesForClients } from './security/access.ts';
import { storeUsers, usersWithChangedPassword } from './security/users.ts';
import { changedProperties, changeSpec, movedPort } from './spec/changes.ts';
import { withContainerPortIfEnabled } from './spec/container-ports.ts';
import { type ClientPortField, withFreePorts } from './spec/movable-ports.ts';
import { type ClusterNodeConfigs, clusterNodeConfigs } from './spec/node-configs.ts';
import { type ClusterPlan, cloneSecuredListeners, makeNode, planCluster } from './spec/plan.ts';
import { nextFreePort, probePorts } from './spec/ports.ts';
import { nodeProperties, withContainers } from './spec/server-properties.ts';
import { writeTestApiPermission } from './test-api-permission.ts';

/** The file system, clock and random source that the launcher uses, and how it starts nodes. */
export interface ClusterEnvironment {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  /** The command that runs a node. */
  readonly command: OttlaCommand;
  /** The cluster remembers the KAFKA_* variables of this shell. Without one, those of this process apply and are not stored. */
  readonly shell?: Environment;
  /** The remembered variables to drop. */
  readonly unsetVariables?: readonly string[] | undefined;
  readonly stopListener?: StopListener | undefined;
  /** Throws for a port that is free, but reserved. */
  readonly checkPorts?: (ports: readonly number[], directory: string) => void;
  /**
   * Formats an `ottla cluster` command that targets the cluster in a directory, for hints. The default names no
   * directory.
   */
  readonly formatCommand?: (directory: string, args: readonly string[]) => string;
  /** True when the nodes must stop when this process ends; default false. */
  readonly stopsWithParent?: boolean;
  /** True when the nodes need not fsync, because their data is removed with them; default false. */
  readonly skipsFsync?: boolean;
}

interface ResolvedNode {
  readonly node: NodeSpec;
  readonly configs: ClusterNodeConfigs;
}

const PROPERTIES_HEADER = '# Written by ottla at each start, so edits are lost. Use --override, or the compose file.\n';
const REMOVAL_TIMEOUT_MS = 30_000;
/** Another process can take a port between its probe and the node's bind, if only for a probe of its own. */
const MAX_START_ATTEMPTS = 3;

/**
 * A cluster of real node processes on this machine, identified by its directory. The nodes do not depend on the process that
 * started them: another Cluster object on the same directory finds them again.
 */
export class Cluster {
  readonly layout: ClusterLayout;
  readonly #environment: ClusterEnvironment;
  readonly networkPartitions: NetworkPartitions;
  #spec: ClusterSpec;
  /** The last start of each node that this object has started. */
  readonly launches = new Map<number, Launch>();
  /** The configs of these starts. */
  readonly launchedConfigs = new Map<number, ClusterNodeConfigs>();
  /** True when {@link change} was given users. The next start then undoes what kafka-configs did to their passwords. */
  #resetsPasswords = false;
  /** `--no-users` and `--no-acls` of `compose up`: they let nodes start with less protection than their data had. */
  securityDowngradeFlags: readonly string[] = [];
  /** True when the next start allows test API calls that destroy data or disrupt clients. */
  allowsTestApi = false;
  /** The ports that the next {@link start} of all nodes may replace, because no client knows them yet. */
  readonly unpinnedPorts: ClientPortField[] = [];
  /** The fault rules that the next {@link start} adds. */
  readonly initialFaults: InitialFault[] = [];
  /** The properties that the options of the next {@link start} change. */
  changedProperties: readonly FixedProperty[] = [];
  /** The time of the last write before the last start; undefined unless that started all nodes. */
  idleSinceMs: number | undefined;

  private constructor(layout: ClusterLayout, spec: ClusterSpec, environment: ClusterEnvironment) {
    this.layout = layout;
    this.#spec = spec;
    this.#environment = environment;
    this.networkPartitions = new NetworkPartitions(layout, environment.fileSystem, environment.clock, (id) =>
      this.process(id),
    );
  }

  /** Opens the cluster in a directory. Throws ClusterError when there is none. */
  static open(directory: string, environment: ClusterEnvironment): Cluster {
    const layout = new ClusterLayout(directory, environment.fileSystem);
    return new Cluster(layout, layout.readSpec(), environment);
  }

  /** Opens the cluster in a directory; undefined when there is none. */
  static find(directory: string, environment: ClusterEnvironment): Cluster | undefined {
    return new ClusterLayout(directory, environment.fileSystem).exists()
      ? Cluster.open(directory, environment)
      : undefined;
  }

  /** Plans a new cluster in a directory and starts no process yet. Throws ClusterError when the directory holds a cluster already. */
  static async create(directory: string, plan: ClusterPlan, environment: ClusterEnvironment): Promise<Cluster> {
    const layout = new ClusterLayout(directory, environment.fileSystem);
    if (layout.exists())
      throw hintedError(
        ClusterError,
        hintText`${directory} already has a cluster; to delete it and its data: [[${suggestedCommand('ottla cluster purge --data-dir', [directory])}]]`,
      );
    const spec = await planCluster(plan, environment.random);
    return Cluster.fromSpec(directory, spec, environment);
  }

  /** Stores a cluster that was planned elsewhere (from a compose file). */
  static fromSpec(directory: string, spec: ClusterSpec, environment: ClusterEnvironment): Cluster {
    const layout = new ClusterLayout(directory, environment.fileSystem);
    if (!layout.exists() && layout.hasMetadata())
      throw new ClusterError(
        `${directory} has the data of nodes, but no cluster.json; restore it, or move the directory away`,
      );
    layout.writeSpec(spec);
    return new Cluster(layout, spec, environment);
  }

  get spec(): ClusterSpec {
    return this.#spec;
  }

  /** An `ottla cluster` command line for this cluster. */
  commandLine(...args: string[]): string {
    return this.#environment.formatCommand?.(this.layout.directory, args) ?? `ottla cluster ${args.join(' ')}`;
  }

  get clock(): Clock {
    return this.#environment.clock;
  }

  get nodes(): readonly NodeSpec[] {
    return this.#spec.nodes;
  }

  get #ids(): number[] {
    return this.nodes.map(({ id }) => id);
  }

  /** `host:port,...` of all brokers. */
  get bootstrapServers(): string {
    return this.nodes.flatMap((node) => (node.port === undefined ? [] : [`${node.host}:${node.port}`])).join(',');
  }

  /** `host:port,...` of all controllers. */
  get controllerBootstrapServers(): string {
    return this.nodes
      .flatMap((node) => (node.controllerPort === undefined ? [] : [`${node.host}:${node.controllerPort}`]))
      .join(',');
  }

  /** Finds a node by its id. Throws ClusterError with the list of ids when there is none. */
  node(id: number): NodeSpec {
    const found = this.nodes.find((node) => node.id === id);
    if (found !== undefined) return found;
    const ids = this.nodes.map((node) => node.id).join(', ');
    throw new ClusterError(`there is no node ${JSON.stringify(id)}; the cluster has ${ids}`);
  }

  process(id: number): NodeProcess {
    const { fileSystem, clock } = this.#environment;
    return new NodeProcess(this.node(id).id, this.layout, fileSystem, clock);
  }

  /** The warnings of the nodes' start about unknown properties, native packages and SHA-1, each once. */
  startWarnings(): Message[] {
    const warnings = [...this.launches.values()].flatMap((launch) => launch.eventsOf('message'));
    const ofNodes = warnings.flatMap(({ message, subject }) => (subject === undefined ? [] : message));
    const unknown = [...this.launchedConfigs.values()].flatMap((configs) => configs.unknown);
    return [
      ...uniqueMessages([
        ...unknown.map(({ name, origin }) => safeLine(unknownPropertyText(name, origin))),
        ...ofNodes,
      ]),
    ];
  }

  /** The ids of the nodes whose processes run. */
  runningIds(): number[] {
    return this.nodes.filter((node) => this.process(node.id).state() !== 'stopped').map((node) => node.id);
  }

  /**
   * Starts every stopped node. Resolves when each broker is unfenced and leadership is balanced; paused or isolated
   * brokers do not count. Throws ClusterError when a port is in use, a node has exited or hangs, the controllers have
   * no quorum, a minute has passed, or `isCancelled` returns true. In these cases the started nodes are stopped again.
   * Returns the users whose changed passwords were reset.
   * @param fileUsers the user changes from a compose file
   */
  async start(isCancelled: () => boolean = () => false, fileUsers?: UserChanges): Promise<string[]> {
    this.layout.adopt();
    await Promise.all(this.#ids.map((id) => !this.process(id).isPausedByLauncher() && isNodeResponsive(this, id)));
    const stopped = this.nodes.filter((node) => this.process(node.id).state() === 'stopped');
    this.#recordIdleSince(stopped.length);
    this.#environment.checkPorts?.(stopped.flatMap(portsOf), this.layout.directory);
    if (stopped.length === this.nodes.length) this.#prepareColdStart();
    writeInitialFaults(this.layout, this.nodes, this.initialFaults.splice(0), stopped.length < this.nodes.length);
    writeTestApiPermission(
      this.layout,
      this.allowsTestApi,
      stopped.length < this.nodes.length,
      this.#environment.random,
    );
    const unavailable = unavailableNodes(this);
    if (unavailable.size === this.nodes.length)
      throw new ClusterError(`the cluster cannot start: ${recoveryHint(this)}`);
    const stoppedIds = stopped.map(({ id }) => id);
    const unpinned = this.unpinnedPorts.splice(0);
    for (let attempt = 1; ; attempt++) {
      const nodes = await withFreePorts(this.nodes, stoppedIds, stopped.length === this.nodes.length ? unpinned : []);
      if (nodes !== this.nodes) this.#writeSpec({ ...this.#spec, nodes });
      try {
        return await this.#startStopped(stoppedIds, unavailable, isCancelled, fileUsers);
      } catch (error) {
        if (!isPortFailure(error) || attempt === MAX_START_ATTEMPTS) throw error;
      }
    }
  }

  async #startStopped(
    stoppedIds: readonly number[],
    unavailable: ReturnType<typeof unavailableNodes>,
    isCancelled: () => boolean,
    fileUsers: UserChanges | undefined,
  ): Promise<string[]> {
    const stopped = stoppedIds.map((id) => this.node(id));
    await probePorts(stopped.flatMap(portsOf));
    const before = this.#spec;
    try {
      const resolved = this.#resolveConfigs(stopped);
      this.#rememberVariables(resolved, stopped.length === this.nodes.length);
      const isRestart = stopped.some(({ id }) => this.layout.fileSystem.exists(this.layout.dataDir(id)));
      const ids = this.#ids.filter((id) => !unavailable.has(id));
      await this.#launch(resolved, fileUsers ?? this.#userChanges(), ids, isCancelled);
      const resetNames = await this.#finishUserChanges(stopped.filter(({ id }) => !unavailable.has(id)));
      if (isRestart) await rebalanceLeaders(this, isCancelled);
      return resetNames;
    } catch (error) {
      // Nodes that still run would disturb the next attempt.
      await settleAll(stopped.map((node) => this.stopNode(node.id))).catch(() => {});
      this.#storeVariables(before);
      throw error;
    }
  }

  #resolveConfigs(nodes: readonly NodeSpec[]): ResolvedNode[] {
    return nodes.map((node) => ({ node, configs: this.configsOf(node) }));
  }

  /** The start of only some nodes adds only the variables that keep data longer. */
  #rememberVariables(resolved: readonly ResolvedNode[], isWholeStart: boolean): void {
    if (this.#environment.shell === undefined) return;
    const variables = resolved.flatMap(({ node, configs: { variables, properties } }) => {
      if (isWholeStart || variables.length === 0) return variables;
      const withoutShell = this.configsOf(node, this.#spec, {}).properties;
      return properties.flatMap(({ name, variable }) =>
        variable && keepsLonger(name, properties, withoutShell) ? variable : [],
      );
    });
    const kept: Partial<ClusterSpec> = isWholeStart ? {} : this.#spec;
    this.#storeVariables({ ...kept, variables: { ...kept.variables, ...variableValues(variables) } });
  }

  #storeVariables({ variables = {}, hasUnknownVariables }: Partial<ClusterSpec>): void {
    const spec = this.#spec;
    if (!isDeepStrictEqual(variables, spec.variables ?? {}) || hasUnknownVariables !== spec.hasUnknownVariables)
      this.#writeSpec({ ...spec, variables, hasUnknownVariables });
  }

  /** Faults do not survive a full stop. Users must be stored again when the metadata log is gone. */
  #prepareColdStart(): void {
    const { security } = this.#spec;
    this.layout.removeFaults();
    if (security?.storedNames?.length && !this.layout.hasMetadata())
      this.#writeSpec({ ...this.#spec, security: { ...security, storedNames: [] } });
  }

  /** Starts nodes, and waits for those with the ids in `awaited`. */
  async #launch(
    nodes: readonly ResolvedNode[],
    changes: UserChanges | undefined,
    awaited: readonly number[],
    isCancelled: () => boolean,
  ): Promise<void> {
    const launches = new Map<number, Launch>();
    try {
      for (const each of nodes) launches.set(each.node.id, this.#startNode(each, changes));
      // The exit of a node is detected through its lock.
      preloadLockBinding();
      await waitUntilReady(this, awaited, launches, isCancelled);
    } finally {
      for (const [id, launch] of launches) this.launches.set(id, launch);
      for (const launch of launches.values()) launch.disconnect();
    }
  }

  #recordIdleSince(startedCount: number): void {
    const isCold = startedCount === this.nodes.length && this.runningIds().length === 0;
    this.idleSinceMs = isCold ? lastWriteMs(this.#ids.map((id) => this.layout.dataDir(id))) : undefined;
  }

  /** The changes of users that the metadata log may lack. A node makes them before it serves clients. */
  #userChanges(): UserChanges | undefined {
    const { users = [], droppedNames = [], storedNames = [] } = this.#spec.security ?? {};
    const toStore = users.filter(({ name }) => this.#resetsPasswords || !storedNames.includes(name));
    const toDrop = droppedNames.filter((name) => users.every((user) => user.name !== name));
    return users.length === 0 || toStore.length + toDrop.length === 0
      ? undefined
      : { users: toStore, droppedNames: toDrop, storedNames };
  }

  /**
   * Records that the user changes are applied, or applies them to a running cluster. Returns the users whose passwords
   * were reset.
   */
  async #finishUserChanges(started: readonly NodeSpec[]): Promise<string[]> {
    const { security } = this.#spec;
    const changes = this.#userChanges();
    if (security === undefined || changes === undefined) return [];
    const stored = changes.users.filter(({ name }) => changes.storedNames.includes(name));
    let resetNames: string[];
    if (started.some(({ port }) => port !== undefined)) {
      const resets = started.flatMap(({ id }) => this.launches.get(id)?.eventsOf('password-reset') ?? []);
      resetNames = stored.map(({ name }) => name).filter((name) => resets.some(({ user }) => user === name));
    } else {
      resetNames = await usersWithChangedPassword(this, stored);
      const missing = changes.users.filter((user) => !stored.includes(user) || resetNames.includes(user.name));
      if (!(await storeUsers(this, missing, [...security.droppedNames, ...resetNames]))) return [];
    }
    this.#resetsPasswords = false;
    const storedNames = security.users.map(({ name }) => name);
    this.#writeSpec({ ...this.#spec, security: { ...security, droppedNames: [], storedNames } });
    return resetNames;
  }

  /**
   * Changes the ports, the default replication factor or the properties of a stopped cluster. Returns a message for
   * each change. Throws ClusterError when the cluster is running, or when the change is impossible.
   */
  async change(plan: ClusterPlan): Promise<readonly string[]> {
    const isRunning = this.runningIds().length > 0;
    const newPort = movedPort(this.#spec, plan.port);
    const { spec, changes } = await changeSpec(
      this.#spec,
      isRunning ? { ...plan, port: undefined } : plan,
      this.#environment.random,
    );
    this.#resetsPasswords = plan.security?.users !== undefined;
    if (!isRunning) this.changedProperties = changedProperties(this.#spec, spec, plan);
    if (changes.length === 0 && newPort === undefined) return [];
    if (isRunning)
      throw hintedError(
        ClusterError,
        hintText`the cluster in ${this.layout.directory} is running with different settings; to change them, stop it first: [[${this.commandLine('stop')}]]. For a second cluster, use another --name`,
      );
    this.#writeSpec(spec);
    return changes;
  }

  /** The configs with which a node would start now. Creates the certificates that they name. */
  configsOf(node: NodeSpec, spec = this.#spec, shell = this.#environment.shell ?? process.env): ClusterNodeConfigs {
    const { unsetVariables = [] } = this.#environment;
    const plain = nodeProperties(spec, node, this.layout.dataDir(node.id));
    const certificates = certificatesOf(spec, this.layout, this.#environment);
    const complete = withSecurity(withContainers(node, plain), spec.security, certificates);
    const rememberedVariables = withoutVariables(spec.variables ?? {}, unsetVariables);
    const isCompose = this.layout.hasComposeState();
    return clusterNodeConfigs({
      spec,
      node,
      isCompose,
      plain,
      complete,
      rememberedVariables,
      shell,
      changed: this.changedProperties,
    });
  }

  #startNode({ node, configs }: ResolvedNode, userChanges: UserChanges | undefined): Launch {
    const { fileSystem, command, stopsWithParent = false, skipsFsync = false } = this.#environment;
    fileSystem.makeDirectory(this.layout.nodeDirectory(node.id));
    writeFilesForClients(this);
    this.launchedConfigs.set(node.id, configs);
    fileSystem.writeFileAtomically(
      this.layout.propertiesPath(node.id),
      PROPERTIES_HEADER + propertiesText(Object.fromEntries(propertyValues(configs))),
      OWNER_ONLY,
    );
    const args = nodeArguments(this, node, skipsFsync);
    return this.process(node.id).start(command, args, stopsWithParent, {
      [JAVA_OPTIONS_VARIABLE]: variableValues(configs.variables)[JAVA_OPTIONS_VARIABLE],
      ...originsVariable(propertyOrigins(configs)),
      ...userChangesVariable(userChanges),
    });
  }

  /** Starts one node. Resolves when it is ready; a node that is isolated from the controllers is not waited for. */
  async startNode(id: number): Promise<void> {
    const node = this.node(id);
    this.#recordIdleSince(1);
    this.#environment.checkPorts?.(portsOf(node), this.layout.directory);
    if (this.process(id).state() === 'stopped') await probePorts(portsOf(node));
    const awaited = unavailableNodes(this).has(id) ? [] : [id];
    const resolved = this.#resolveConfigs([node]);
    await this.#launch(resolved, this.#userChanges(), awaited, () => false);
    this.#rememberVariables(resolved, false);
    if (awaited.length > 0) await this.#finishUserChanges([node]);
  }

  /** Stops one node cleanly. */
  async stopNode(id: number): Promise<void> {
    await this.process(id).stop(this.#environment.stopListener);
  }

  /** Stops every node cleanly. The brokers stop first: they need the controllers to hand over their partitions. */
  async stop(): Promise<void> {
    const byRole = (isController: boolean) =>
      this.nodes
        .filter((node) => node.roles.includes('controller') === isController)
        .map((node) => this.stopNode(node.id));
    await settleAll(byRole(false));
    await settleAll(byRole(true));
    this.layout.removeFaults();
  }

  /** Stops a node cleanly and starts it again. */
  async restartNode(id: number): Promise<void> {
    await this.stopNode(id);
    await this.startNode(id);
  }

  /**
   * Adds a broker with the next free id and starts it. The default port is the first free one after the ports of the other
   * brokers. Returns the new node. Throws ClusterError when no node runs.
   */
  async addBroker(port?: number): Promise<NodeSpec> {
    const { random } = this.#environment;
    if (this.runningIds().length === 0)
      throw hintedError(
        ClusterError,
        hintText`the cluster is not running, so no broker can join it; start it first: [[${this.commandLine('start', '-d')}]]`,
      );
    const id = Math.max(...this.nodes.map((node) => node.id)) + 1;
    const last = Math.max(...this.nodes.map((node) => node.port ?? 0));
    const [claimed] = await probePorts([port ?? (await nextFreePort(last + 1))]);
    const newNode = {
      ...makeNode(id, claimed, undefined, random, false),
      ...(await cloneSecuredListeners(this.nodes)),
    };
    const node = await withContainerPortIfEnabled(this.nodes, newNode);
    const before = this.#spec;
    this.#writeSpec({ ...before, nodes: [...this.nodes, node] });
    try {
      await this.startNode(id);
    } catch (error) {
      await this.stopNode(id).catch(() => {});
      this.#writeSpec(before);
      this.layout.removeNode(id);
      throw withoutRemovedLog(error);
    }
    return node;
  }

  /**
   * Moves the partitions of a broker to the others, then removes the broker and its data. Throws ClusterError when the node is
   * a controller, when too few brokers would be left, or when `isCancelled` returns true during the move; the broker then
   * stays.
   */
  async removeBroker(id: number, isCancelled: () => boolean = () => false): Promise<void> {
    checkRemovable(this, id);
    const other = this.nodes.find(
      (node) => node.id !== id && node.port !== undefined && this.process(node.id).state() === 'running',
    );
    if (other === undefined)
      throw hintedError(
        ClusterError,
        hintText`no other broker is running; start the cluster first: [[${this.commandLine('start', '-d')}]]`,
      );
    const client = await nodeAdminClient(this, other, REMOVAL_TIMEOUT_MS);
    try {
      await moveReplicasAway(client, this, id, isCancelled);
      await this.stopNode(id);
      await unregisterBroker(client, id);
    } finally {
      client.close();
    }
    this.#writeSpec({ ...this.#spec, nodes: this.nodes.filter((node) => node.id !== id) });
    this.layout.removeNode(id);
  }

  #writeSpec(spec: ClusterSpec): void {
    this.layout.writeSpec(spec);
    this.#spec = spec;
  }

  /**
   * Creates a network partition between the groups of nodes, in both directions; clients still reach all nodes. It
   * replaces earlier network partitions of the named nodes. Resolves when every running node has confirmed it.
   */
  async partition(groups: readonly (readonly number[])[]): Promise<void> {
    if (groups.length < 2) throw new ClusterError('a partition needs two groups of nodes, as in: partition 1 / 2,3');
    const named = groups.flat();
    const duplicate = named.find((id, i) => named.indexOf(id) !== i);
    if (duplicate !== undefined) throw new ClusterError(`node ${duplicate} is in two groups`);
    for (const id of named) this.node(id);
    await this.networkPartitions.partition(groups);
  }

  /** Removes all network partitions. */
  async heal(): Promise<void> {
    await this.networkPartitions.heal(this.#ids);
  }

  /** The nodes from which a network partition separates a node. */
  isolatedFrom(id: number): readonly number[] {
    return this.networkPartitions.blockedPeersOf(id);
  }

  /** Kills the running nodes and removes the cluster with all data. Returns the files that are not ottla's. */
  purge(): Promise<string[]> {
    return Cluster.purgeDirectory(this.layout.directory, this.#environment);
  }

  /**
   * Kills the running nodes of the cluster in a directory and removes it with all data, even when cluster.json cannot be read.
   * Returns the files that are kept. Throws ClusterError when there is no cluster, or when another process uses its data.
   */
  static async purgeDirectory(directory: string, environment: ClusterEnvironment): Promise<string[]> {
    const { fileSystem, clock } = environment;
    const layout = new ClusterLayout(directory, fileSystem);
    layout.checkIsOttlaCluster();
    const processes = layout.nodeIds().map((id) => new NodeProcess(id, layout, fileSystem, clock));
    const running = processes.filter((process) => process.state() !== 'stopped');
    await settleAll(running.map((node) => node.kill()));
    return layout.purge();
  }
}
