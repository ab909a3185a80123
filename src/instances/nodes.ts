/** Reads the nodes in a directory from its files, its record and the entries of the running processes. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../base/clock.ts';
import { attempt } from '../base/errors.ts';
import { nodeFileSystem } from '../base/system/files/file-system.ts';
import { realDirectory } from '../base/system/files/real-directory.ts';
import { isForeignFile, SECURITY_FILE_NAMES } from '../base/system/files/safe-removal.ts';
import { findProcess } from '../base/system/processes/process-identity.ts';
import { readPermission } from '../cluster/control-permission.ts';
import { ClusterLayout, launcherAddress, pageUrlOf, portsOf } from '../cluster/layout.ts';
import { NodeProcess } from '../cluster/processes/node-process.ts';
import type { ClusterOptions, InstanceNode } from './instance.ts';
import type { InstanceRecord } from './instance-records.ts';
import { hasData, holdsCluster } from './instance-records.ts';
import type { RunningNode } from './running-nodes.ts';

function ownClientFile(directory: string): string | undefined {
  const path = join(directory, SECURITY_FILE_NAMES.client);
  return directory !== '' && existsSync(path) && !isForeignFile(nodeFileSystem, path) ? path : undefined;
}

function stateOf(entry: RunningNode | undefined): InstanceNode['state'] {
  if (entry === undefined) return 'stopped';
  return findProcess(entry)?.isSuspended ? 'paused' : entry.isStarting ? 'starting' : 'running';
}

export const portIn = (address = ''): number | undefined => Number(/:(\d+)$/.exec(address)?.[1]) || undefined;

/** A node with its own options. */
export function nodeIn(path: string, entry?: RunningNode, isRunning = false, record?: InstanceRecord): InstanceNode {
  const directory = path && realDirectory(path);
  // The entries of releases before 0.6.0 have no ports.
  const addresses = [entry?.bootstrapServers, ...(entry?.addresses ?? []), entry?.registryUrl];
  // The running process may have failed to write its record.
  const isOutdated = isRunning && !entry?.isStarting && record?.node?.pid !== entry?.pid;
  return {
    id: entry?.nodeId,
    name: entry?.name,
    roles: entry?.roles ?? ['broker'],
    clusterId: entry?.clusterId,
    state: stateOf(isRunning ? entry : undefined),
    pid: isRunning ? entry?.pid : undefined,
    address: entry?.roles.includes('broker') ? entry.bootstrapServers : undefined,
    ports: entry?.ports ?? addresses.flatMap((address) => portIn(address) ?? []),
    commandConfig: entry === undefined || entry.commandConfig !== undefined ? ownClientFile(directory) : undefined,
    url: entry?.url,
    directory,
    dataDirs: entry?.dataDirs ?? (path === '' ? [] : [path]),
    isMissing: directory !== '' && entry !== undefined && !holdsCluster(directory, entry.clusterId),
    logPath: entry?.logPath,
    entry,
    lastStart: isOutdated ? undefined : record?.start,
  };
}

/** The options in a cluster's files. Falls back to the record for a file that is missing or truncated. */
function optionsIn(layout: ClusterLayout, record: InstanceRecord | undefined): ClusterOptions {
  const spec = attempt(() => layout.readSpec()) ?? record?.clusterOptions?.spec;
  const copy = spec?.clusterId === record?.clusterOptions?.spec?.clusterId ? record?.clusterOptions : undefined;
  const notes = layout.readComposeNotes();
  const composeNotes = notes?.['serviceNames'] ? notes : (copy?.composeNotes ?? notes);
  return { spec, composeNotes, allowControl: readPermission(layout)?.isForAll ?? copy?.allowControl };
}

/** The nodes of a cluster's directory. Throws ClusterError when it neither has nor had a cluster. */
export function clusterNodesIn(
  directory: string,
  path: string,
  record: InstanceRecord | undefined,
  running: readonly RunningNode[],
): InstanceNode[] {
  const layout = new ClusterLayout(directory, nodeFileSystem);
  if (record === undefined || layout.exists()) layout.checkIsOwn();
  const isMissing = record !== undefined && !hasData(record);
  const cluster = { path, layout, ...optionsIn(layout, record) };
  const { spec, composeNotes } = cluster;
  const commandConfig = spec?.security && ownClientFile(directory);
  const shared = {
    cluster,
    directory,
    isMissing,
    commandConfig,
    clusterId: spec?.clusterId ?? record?.cluster?.clusterId,
  };
  const listed = spec?.nodes.map(({ id }) => id) ?? (isMissing ? [] : layout.nodeIds());
  const ids = [...new Set([...listed, ...running.map(({ nodeId }) => nodeId)])];
  if (ids.length === 0) return [{ ...nodeIn(''), ...shared, address: record?.cluster?.bootstrapServers }];
  return ids.map((id) => {
    const entry = running.find(({ nodeId }) => nodeId === id);
    const own = spec?.nodes.find((node) => node.id === id);
    const process = new NodeProcess(id, layout, nodeFileSystem, systemClock);
    const state = process.state();
    return {
      ...nodeIn('', entry, entry !== undefined),
      ...shared,
      ...(state !== 'stopped' && { state, pid: process.identity()?.pid }),
      ...(spec && own && { roles: own.roles, ports: portsOf(own), url: pageUrlOf(spec, [own]) }),
      ...(own?.port && { address: `${own.host}:${own.port}`, internalAddress: commandConfig && launcherAddress(own) }),
      id,
      name: Object(composeNotes?.['serviceNames'])[id],
      dataDirs: [layout.dataDir(id)],
      logPath: layout.logPath(id),
    };
  });
}
