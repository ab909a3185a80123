/** The state and the logs of an instance. They come from the local instance registry, without a connection. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { groupBy } from '../../common/base/get-or-insert.ts';
import { realDirectory } from '../../common/base/system/files/real-directory.ts';
import type { LocalInstance } from '../instance.ts';

interface NodeStatus {
  /** Null for a broker whose record is lost. */
  readonly id: number | null;
  /** The service of a compose project, or the name of a node that has its own properties file. */
  readonly name: string | null;
  readonly roles: readonly string[];
  readonly state: 'running' | 'starting' | 'paused' | 'stopped';
  readonly pid: number | null;
  /** Null for a dedicated controller. */
  readonly address: string | null;
}

export interface InstanceStatus {
  readonly name: string;
  readonly kind: LocalInstance['kind'];
  /** The state of its most active node. */
  readonly state: NodeStatus['state'];
  readonly clusterId: string | null;
  readonly bootstrapServers: string | null;
  /** The address of the web UI. */
  readonly url: string | null;
  /** The client settings for an instance with SASL or TLS. */
  readonly commandConfig: string | null;
  readonly dataDirs: readonly string[];
  /** True when the data directory is unmounted, renamed or deleted. */
  readonly isMissing: boolean;
  readonly nodes: readonly NodeStatus[];
}

export function statusOf(instance: LocalInstance): InstanceStatus {
  const { name, kind, clusterId = null, url = null, commandConfig = null, dataDirs, isMissing } = instance;
  const nodes = instance.nodes
    .filter(({ id, cluster }) => id !== undefined || cluster === undefined)
    .map(({ id = null, name = null, roles, state, pid = null, address = null }) => ({
      id,
      name,
      roles,
      state,
      pid,
      address,
    }));
  const state =
    (['running', 'starting', 'paused'] as const).find((each) => nodes.some((node) => node.state === each)) ?? 'stopped';
  // A secured compose project has additional addresses for ottla's tools. These are the ones for the user's
  // applications.
  const bootstrapServers = instance.nodes.flatMap(({ address }) => address ?? []).join(',') || null;
  return { name, kind, state, clusterId, bootstrapServers, url, commandConfig, dataDirs, isMissing, nodes };
}

export interface NodeLog {
  readonly path: string;
  readonly nodeId: number;
  readonly label: string;
}

/** Each log once. The nodes that were started with the same LOG_DIR share one. */
export function logFilesOf({ nodes }: LocalInstance): NodeLog[] {
  const logging = nodes.filter(
    ({ cluster, logPath = '' }) => existsSync(cluster ? dirname(logPath) : logPath) && logPath,
  );
  return [...groupBy(logging, ({ logPath = '' }) => realDirectory(logPath))].map(([path, logNodes]) => ({
    path,
    nodeId: logNodes[0]?.id ?? -1,
    label: logNodes.map(({ name, id }) => name ?? `node ${id}`).join(','),
  }));
}
