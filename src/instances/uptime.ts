/**
 * Since when each running instance is up: from the time at which its first broker was ready until its last process
 * ends. That outlasts any single node, so the time is passed on in files of the runtime directory. Each file is valid
 * while one process lives. Commands also write them for the nodes of earlier releases.
 */
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { parseObject } from '../common/base/json-object.ts';
import {
  removeRuntimeFile,
  runtimeDirectories,
  writeRuntimeState,
} from '../common/base/system/files/runtime-directory.ts';
import {
  identifySelf,
  isPidInUse,
  isSameProcess,
  type ProcessIdentity,
} from '../common/base/system/processes/process-identity.ts';
import { readTextFile } from '../common/base/text/decode.ts';
import type { LocalInstance } from './instance.ts';
import { digestOf, listDirectory } from './instance-records.ts';
import { groupByInstance } from './node-groups.ts';
import { isNodeEntry, type RunningNode, startedNodes } from './running-nodes.ts';

/** The two times differ only in a compose project with several clusters. */
interface UpSince {
  readonly instanceSinceMs: number;
  readonly clusterSinceMs: number;
}

/** A cluster that has a process, and has had a ready broker. */
export interface RunningCluster extends UpSince {
  /** By node id, with controllers and with nodes that are starting. */
  readonly nodes: readonly RunningNode[];
}

/** The identity is that of the node itself, or of the command that restarts it. */
interface UptimeFile extends UpSince, ProcessIdentity {
  readonly nodeKey: string;
  /** The entry of a node that is being restarted. */
  readonly restarted?: RunningNode | undefined;
}

const FILE_NAME = /^(\d+)-[\da-f]{16}\.uptime$/;

/** Identifies a node across a restart. */
const keyOf = ({ name, dataDir, bootstrapServers }: RunningNode): string => name ?? dataDir ?? bootstrapServers;

function readUptimeFile(path: string): UptimeFile | [] {
  const text = attempt(() => readTextFile(path)) ?? '';
  const { pid, startedAt, nodeKey, instanceSinceMs, clusterSinceMs, restarted } = parseObject(text) ?? {};
  if (typeof pid !== 'number' || typeof startedAt !== 'string' || typeof nodeKey !== 'string') return [];
  if (typeof instanceSinceMs !== 'number' || typeof clusterSinceMs !== 'number') return [];
  const entry: Partial<RunningNode> = Object(restarted);
  return {
    pid,
    startedAt,
    nodeKey,
    instanceSinceMs,
    clusterSinceMs,
    restarted: isNodeEntry(entry) ? entry : undefined,
  };
}

/** Removes the files of processes that have ended. */
function readUptimeFiles(env: NodeJS.ProcessEnv): UptimeFile[] {
  return runtimeDirectories(env)
    .flatMap(listDirectory)
    .flatMap((path) => {
      const [, pid] = FILE_NAME.exec(basename(path)) ?? [];
      if (pid === undefined) return [];
      if (isPidInUse(Number(pid))) return readUptimeFile(path);
      attempt(() => removeRuntimeFile(path));
      return [];
    });
}

/** The name follows from the content, so concurrent commands cannot overwrite an earlier time. Never throws. */
function writeUptimeFile(
  { pid, startedAt }: ProcessIdentity,
  node: RunningNode,
  { instanceSinceMs, clusterSinceMs }: UpSince,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const restarted = pid === node.pid ? undefined : node;
  const file: UptimeFile = { pid, startedAt, nodeKey: keyOf(node), instanceSinceMs, clusterSinceMs, restarted };
  const text = JSON.stringify(file);
  const writeInto = (directory: string): string => {
    const path = join(directory, `${pid}-${digestOf(text).slice(0, 16)}.uptime`);
    writeFileSync(path, text);
    return path;
  };
  return attempt(() => writeRuntimeState(env, writeInto));
}

const isOwnFile = (file: UptimeFile, node: RunningNode): boolean =>
  file.nodeKey === keyOf(node) && file.pid === node.pid && file.startedAt === node.startedAt;

/** The earliest time that some nodes know; infinite while none of them is or has followed a ready broker. */
function earliestMs(nodes: readonly RunningNode[], files: readonly UptimeFile[], field: keyof UpSince): number {
  const readyBrokers = nodes.filter(({ roles, isStarting }) => roles.includes('broker') && isStarting !== true);
  return Math.min(...readyBrokers.map(({ startedAtMs }) => startedAtMs), ...files.map((file) => file[field]));
}

/**
 * The clusters of each running instance, with their uptimes. It records these for each node that does not know them
 * yet, so call it when a node has registered, and before one is stopped. Never throws.
 */
export function syncUptimes(env: NodeJS.ProcessEnv, nodes = startedNodes(env)): RunningCluster[][] {
  const allFiles = readUptimeFiles(env);
  const filesOf = (node: RunningNode): UptimeFile[] =>
    allFiles.filter((file) => isOwnFile(file, node) || (file.nodeKey === keyOf(node) && isSameProcess(file)));
  const sinceMs = (group: readonly RunningNode[], field: keyof UpSince): number =>
    earliestMs(group, group.flatMap(filesOf), field);
  const instances = groupByInstance(nodes).map((clusters) => {
    const instanceSinceMs = sinceMs(clusters.flat(), 'instanceSinceMs');
    return clusters
      .map((cluster) => ({ nodes: cluster, instanceSinceMs, clusterSinceMs: sinceMs(cluster, 'clusterSinceMs') }))
      .filter(({ clusterSinceMs }) => Number.isFinite(clusterSinceMs));
  });
  for (const cluster of instances.flat())
    for (const node of cluster.nodes) {
      const ownFiles = allFiles.filter((file) => isOwnFile(file, node));
      const isUnknown = (field: keyof UpSince): boolean => earliestMs([node], ownFiles, field) > cluster[field];
      if (isUnknown('instanceSinceMs') || isUnknown('clusterSinceMs')) writeUptimeFile(node, node, cluster, env);
    }
  return instances.filter((clusters) => clusters.length > 0);
}

/**
 * The registered nodes, and those that a command has stopped to start them again. A restart thus never hands the default
 * target to another instance, not even while none of its nodes runs.
 */
export function startedAndRestartingNodes(env: NodeJS.ProcessEnv): RunningNode[] {
  const nodes = startedNodes(env);
  const restarting = readUptimeFiles(env).flatMap((file) =>
    file.restarted && nodes.every((node) => keyOf(node) !== file.nodeKey) && isSameProcess(file)
      ? { ...file.restarted, isStarting: true }
      : [],
  );
  return [...nodes, ...restarting];
}

/** Runs `restart`, after which the instance is as old as before, even if it had no process in between. */
export async function keepingUptime<T>(
  instance: Pick<LocalInstance, 'nodes'>,
  env: NodeJS.ProcessEnv,
  restart: () => Promise<T>,
): Promise<T> {
  // Without its data, the instance starts as a new one.
  const isRestarted = ({ pid }: RunningNode): boolean =>
    instance.nodes.some((node) => node.pid === pid && !node.isMissing);
  const paths = syncUptimes(env)
    .flat()
    .flatMap((cluster) =>
      cluster.nodes.filter(isRestarted).flatMap((node) => writeUptimeFile(identifySelf(), node, cluster, env) ?? []),
    );
  try {
    return await restart();
  } finally {
    syncUptimes(env);
    for (const path of paths) attempt(() => removeRuntimeFile(path));
  }
}
