/**
 * A local instance: a named broker, cluster or compose project on this machine, with its cluster id, start options and
 * nodes. Its instance record is the file that registers it, also while it is stopped.
 */
import type { JsonObject } from '../common/base/json-object.ts';
import type { ClusterSpec } from '../local/cluster/layout.ts';
import { ClusterError, type ClusterLayout } from '../local/cluster/layout.ts';
import type { LastStart } from './options/last-start.ts';
import type { RunningNode } from './running-nodes.ts';

export interface LocalInstance {
  /** Unique in the list, and the same until the instance is purged. */
  readonly name: string;
  readonly kind: 'broker' | 'cluster' | 'compose';
  readonly clusterId: string | undefined;
  /** Never empty. Each node has the options with which it starts. */
  readonly nodes: readonly InstanceNode[];
  /** True when at least one node has a process. */
  readonly isRunning: boolean;
  /** True when the directory is unmounted, renamed or deleted, or has the data of another cluster by now. Nodes may still run. */
  readonly isMissing: boolean;
  /** The addresses at which `commandConfig` works. For a compose project, those of its first cluster that runs. */
  readonly bootstrapServers: string | undefined;
  /** The existing client.properties of a secured instance. */
  readonly commandConfig: string | undefined;
  /** The address of the web UI. */
  readonly url: string | undefined;
  readonly startCommand: string;
  /** The `directory` of its first node. */
  readonly directory: string;
  /** All its directories, as the user specified them. They may be symlinks. */
  readonly dataDirs: readonly string[];
}

export interface InstanceNode extends Pick<LocalInstance, 'clusterId' | 'isMissing' | 'commandConfig' | 'url'> {
  /** Undefined when no file records it. */
  readonly id: number | undefined;
  /** Its own instance name, or its service in a compose project. */
  readonly name: string | undefined;
  readonly roles: readonly string[];
  readonly state: 'running' | 'starting' | 'paused' | 'stopped';
  readonly pid: number | undefined;
  /** The present or last address for clients; undefined for a dedicated controller. */
  readonly address: string | undefined;
  /** The address for `commandConfig`, when that is another one. */
  readonly internalAddress?: string | undefined;
  readonly ports: readonly number[];
  /**
   * The key of its record: the real path of its first data directory, or of its cluster's. May be empty for releases
   * before 0.3.0.
   */
  readonly directory: string;
  readonly dataDirs: readonly string[];
  readonly logPath: string | undefined;
  /** The registry entry of its process. A stopped node that was started individually keeps that of its last process. */
  readonly entry: RunningNode | undefined;
  /** The start options of an individually started node. */
  readonly lastStart?: LastStart | undefined;
  /** The start options of a node whose properties are generated. */
  readonly cluster?: ManagedCluster;
}

/** The start options that the nodes of a cluster share. Its directory has them, and the registry has a copy. */
export interface ClusterOptions {
  /** Undefined when both are lost. */
  readonly spec?: ClusterSpec | undefined;
  /** Metadata about the compose project, such as its service names. */
  readonly composeNotes?: JsonObject | undefined;
  /** True when the test API is enabled (`--allow-control`). */
  readonly allowControl?: boolean | undefined;
}

export interface ManagedCluster extends ClusterOptions {
  /** The directory as the user has named it. The layout has its real path. */
  readonly path: string;
  readonly layout: ClusterLayout;
}

/** The names of the broker and of the cluster in the default directories. */
export const DEFAULT_BROKER = 'default';
export const DEFAULT_CLUSTER = 'cluster';

export const KIND_TEXT = { broker: 'broker', cluster: 'cluster', compose: 'compose project' } as const;

/** Such as `broker "shop"`. */
export function instanceLabel({ kind, name }: LocalInstance): string {
  return `${KIND_TEXT[kind]} "${name}"`;
}

export const isAlive = ({ state }: InstanceNode): boolean => state !== 'stopped';

export const hasProcessOf = ({ nodes }: LocalInstance, node: RunningNode): boolean =>
  nodes.some(({ pid, id }) => pid === node.pid && id === node.nodeId);

export const isEphemeral = ({ nodes }: LocalInstance): boolean => nodes.some(({ entry }) => entry?.isEphemeral);

/** True when only the record of an instance is left. Its name is free for other data. */
export const isStaleInstance = ({ isMissing, isRunning }: LocalInstance): boolean => isMissing && !isRunning;

export function clustersOf({ nodes }: Pick<LocalInstance, 'nodes'>): ManagedCluster[] {
  return [...new Set(nodes.flatMap(({ cluster }) => cluster ?? []))];
}

export function instanceOf(name: string, kind: LocalInstance['kind'], nodes: readonly InstanceNode[]): LocalInstance {
  const { clusterId } = nodes.find(isAlive) ?? nodes[0] ?? {};
  const brokers = nodes.filter((node) => node.clusterId === clusterId && (node.address || nodes.length === 1));
  const aliveFirst = [...brokers.filter(isAlive), ...brokers];
  return {
    name,
    kind,
    clusterId,
    nodes,
    isRunning: nodes.some(isAlive),
    isMissing: nodes.every(({ isMissing }) => isMissing),
    bootstrapServers: brokers.flatMap((node) => node.internalAddress ?? node.address ?? []).join(',') || undefined,
    commandConfig: aliveFirst[0]?.commandConfig,
    url: aliveFirst.find(({ url }) => url)?.url,
    startCommand: `ottla start ${name}`,
    directory: nodes[0]?.directory ?? '',
    dataDirs: [...new Set(nodes.flatMap(({ cluster, dataDirs }) => cluster?.path ?? dataDirs))],
  };
}

/** The instances, each followed by those of its nodes that have a name of their own, as instances of one node. */
export function withNamedNodes(instances: readonly LocalInstance[]): LocalInstance[] {
  return instances.flatMap((instance) => [
    instance,
    ...instance.nodes.flatMap((node) =>
      node.cluster || !node.name || node.name === instance.name ? [] : instanceOf(node.name, 'broker', [node]),
    ),
  ]);
}

/** The nodes with these ids; by default all. Throws ClusterError for an unknown id. */
export function selectNodes(ids: readonly number[] | undefined, { nodes }: LocalInstance): InstanceNode[] {
  const unknown = ids?.find((requestedId) => nodes.every(({ id }) => id !== requestedId));
  if (unknown !== undefined)
    throw new ClusterError(`there is no node ${unknown}; the cluster has ${nodes.map(({ id }) => id).join(', ')}`);
  return nodes.filter(({ id = -1 }) => ids?.includes(id) ?? true);
}

/** An instance with only its nodes in one directory. */
export function restrictToDirectory({ name, kind, nodes }: LocalInstance, directory: string): LocalInstance {
  return instanceOf(
    name,
    kind,
    nodes.filter((node) => node.directory === directory),
  );
}

/** True for a cluster of `ottla cluster`. The nodes of a classic cluster have their own properties files instead. */
export function isManagedCluster(instance: LocalInstance): boolean {
  return instance.kind === 'cluster' && clustersOf(instance).length > 0;
}
