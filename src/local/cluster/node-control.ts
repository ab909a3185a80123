import { startPauseWatchdog } from '../../common/base/system/processes/detached.ts';
import type { Cluster } from './cluster.ts';
import { ClusterError, type NodeRole } from './layout.ts';
import type { NodeState } from './processes/node-process.ts';

/** One node of a cluster, at the time of the call. */
export interface ClusterNode {
  /** The `node.id`. Brokers count from 1; nodes that are only controllers follow. */
  readonly id: number;
  readonly roles: readonly NodeRole[];
  readonly host: string;
  /** The port for clients; undefined on a node that is only a controller. */
  readonly port: number | undefined;
  /** The port of the controller listener; undefined on a node that is only a broker. */
  readonly controllerPort: number | undefined;
  /** The `broker.rack`; each broker has its own. */
  readonly rack: string | undefined;
  readonly state: NodeState;
  /** The process id; undefined when the node does not run. */
  readonly pid: number | undefined;
  /** The directory of the node's data. */
  readonly dataDir: string;
  /** The file with the node's output. */
  readonly logFile: string;
}

/** The processes of a cluster. Each method resolves when its work is done, and throws ClusterError for an unknown node. */
export interface NodeControl {
  /** The nodes and their present state. */
  readonly nodes: readonly ClusterNode[];
  /** Kills a node, like a crash. */
  kill(id: number): Promise<void>;
  /** Stops a node cleanly; the node hands over its leaderships first. */
  stop(id: number): Promise<void>;
  /** Starts a stopped or killed node. Resolves when its broker is unfenced. */
  start(id: number): Promise<void>;
  /** Stops a node cleanly and starts it again. */
  restart(id: number): Promise<void>;
  /** Freezes a node: it keeps its connections and does not respond. On Windows it throws ClusterError. */
  pause(id: number): Promise<void>;
  /** Resumes a paused node. */
  resume(id: number): Promise<void>;
  /**
   * Creates a network partition between groups of nodes, in both directions: `[[1], [2, 3]]`. Clients still reach all nodes.
   * Earlier partitions of the named nodes are replaced.
   */
  partition(groups: readonly (readonly number[])[]): Promise<void>;
  /** Heals all network partitions. */
  heal(): Promise<void>;
}

export type NodeAction = 'kill' | 'stop' | 'start' | 'restart' | 'pause' | 'resume';

export class ClusterNodes implements NodeControl {
  protected readonly cluster: Cluster;
  readonly #stopsWithParent: boolean;
  /** The functions that stop the watchdogs of paused nodes, by node id. */
  readonly #watchdogs = new Map<number, () => void>();

  /**
   * @param stopsWithParent true when the nodes stop with this process; a paused one then needs a watchdog that ends it
   */
  constructor(cluster: Cluster, stopsWithParent: boolean) {
    this.cluster = cluster;
    this.#stopsWithParent = stopsWithParent;
  }

  get nodes(): readonly ClusterNode[] {
    const { layout } = this.cluster;
    return this.cluster.nodes.map(({ id, roles, host, port, controllerPort, rack }) => {
      const process = this.cluster.process(id);
      const paths = { dataDir: layout.dataDir(id), logFile: layout.logPath(id) };
      return {
        id,
        roles,
        host,
        port,
        controllerPort,
        rack,
        state: process.state(),
        pid: process.identity()?.pid,
        ...paths,
      };
    });
  }

  async kill(id: number): Promise<void> {
    this.#stopWatchdog(id);
    await this.cluster.process(id).kill();
  }

  async stop(id: number): Promise<void> {
    this.#stopWatchdog(id);
    await this.cluster.stopNode(id);
  }

  async start(id: number): Promise<void> {
    await this.cluster.startNode(id);
  }

  async restart(id: number): Promise<void> {
    this.#stopWatchdog(id);
    await this.cluster.restartNode(id);
  }

  async pause(id: number): Promise<void> {
    const process = this.cluster.process(id);
    process.pause();
    const identity = process.identity();
    if (this.#stopsWithParent && identity !== undefined && !this.#watchdogs.has(id))
      this.#watchdogs.set(id, startPauseWatchdog(identity));
  }

  async resume(id: number): Promise<void> {
    this.#stopWatchdog(id);
    this.cluster.process(id).resume();
  }

  #stopWatchdog(id: number): void {
    this.#watchdogs.get(id)?.();
    this.#watchdogs.delete(id);
  }

  async partition(groups: readonly (readonly number[])[]): Promise<void> {
    if (!Array.isArray(groups) || groups.length < 2 || !groups.every(Array.isArray)) {
      throw new ClusterError(
        `partition takes groups of nodes, such as [[1], [2, 3]]; received ${JSON.stringify(groups)}`,
      );
    }
    await this.cluster.partition(groups);
  }

  async heal(): Promise<void> {
    await this.cluster.heal();
  }

  /** Stops the watchdogs of all paused nodes, before the cluster is stopped. */
  protected stopWatchdogs(): void {
    for (const id of [...this.#watchdogs.keys()]) this.#stopWatchdog(id);
  }
}
