/**
 * Reads the nodes in a directory from its files, its instance record and the registry entries of the running processes.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../common/base/clock.ts';
import { attempt } from '../common/base/errors.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { realDirectory } from '../common/base/system/files/real-directory.ts';
import { isUserFile, SECURITY_FILE_NAMES } from '../common/base/system/files/safe-removal.ts';
import { findProcess } from '../common/base/system/processes/process-identity.ts';
import { ClusterLayout, launcherAddress, portsOf, webUiUrlOf } from '../local/cluster/layout.ts';
import { NodeProcess } from '../local/cluster/processes/node-process.ts';
import { readTestApiPermission } from '../local/cluster/test-api-permission.ts';
import type { ClusterOptions, InstanceNode } from './instance.ts';
import type { InstanceRecord } from './instance-records.ts';
import { containsClusterData, hasData } from './instance-records.ts';
import type { RunningNode } from './running-nodes.ts';

function generatedClientFile(directory: string): string | undefined {
  const path = join(directory, SECURITY_FILE_NAMES.client);
  return directory !== '' && existsSync(path) && !isUserFile(nodeFileSystem, path) ? path : undefined;
}

function stateOf(entry: RunningNode | undefined): InstanceNode['state'] {
  if (entry === undefined) return 'stopped';
  return findProcess(entry)?.isSuspended ? 'paused' : entry.isStarting ? 'starting' : 'running';
}

export const portOfAddress = (address = ''): number | undefined => Number(/:(\d+)$/.exec(address)?.[1]) || undefined;

/** Reads an individually started node, as opposed to one of `ottla cluster` or of a compose project. */
export function readNode(path: string, entry?: RunningNode, isRunning = false, record?: InstanceRecord): InstanceNode {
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
    ports: entry?.ports ?? addresses.flatMap((address) => portOfAddress(address) ?? []),
    commandConfig:
      entry === undefined || entry.commandConfig !== undefined ? generatedClientFile(directory) : undefined,
    url: entry?.url,
    directory,
    dataDirs: entry?.dataDirs ?? (path === '' ? [] : [path]),
    isMissing: directory !== '' && entry !== undefined && !containsClusterData(directory, entry.clusterId),
    logPath: entry?.logPath,
    entry,
    lastStart: isOutdated ? undefined : record?.start,
  };
}

/** The options in a cluster's files. Falls back to the record for a file that is missing or truncated. */
function readClusterOptions(layout: ClusterLayout, record: InstanceRecord | undefined): ClusterOptions {
  const spec = attempt(() => layout.readSpec()) ?? record?.clusterOptions?.spec;
  const recordedOptions =
    spec?.clusterId === record?.clusterOptions?.spec?.clusterId ? record?.clusterOptions : undefined;
  const storedMetadata = layout.readComposeState();
  const composeNotes = storedMetadata?.['serviceNames']
    ? storedMetadata
    : (recordedOptions?.composeNotes ?? storedMetadata);
  return { spec, composeNotes, allowControl: readTestApiPermission(layout)?.isForAll ?? recordedOptions?.allowControl };
}

/** The nodes of a cluster's directory. Throws ClusterError when it neither has nor had a cluster. */
export function readClusterNodes(
  directory: string,
  path: string,
  record: InstanceRecord | undefined,
  running: readonly RunningNode[],
): InstanceNode[] {
  const layout = new ClusterLayout(directory, nodeFileSystem);
  if (record === undefined || layout.exists()) layout.checkIsOttlaCluster();
  const isMissing = record !== undefined && !hasData(record);
  const cluster = { path, layout, ...readClusterOptions(layout, record) };
  const { spec, composeNotes } = cluster;
  const commandConfig = spec?.security && generatedClientFile(directory);
  const shared = {
    cluster,
    directory,
    isMissing,
    commandConfig,
    clusterId: spec?.clusterId ?? record?.cluster?.clusterId,
  };
  const knownIds = spec?.nodes.map(({ id }) => id) ?? (isMissing ? [] : layout.nodeIds());
  const ids = [...new Set([...knownIds, ...running.map(({ nodeId }) => nodeId)])];
  if (ids.length === 0) return [{ ...readNode(''), ...shared, address: record?.cluster?.bootstrapServers }];
  return ids.map((id) => {
    const entry = running.find(({ nodeId }) => nodeId === id);
    const nodeSpec = spec?.nodes.find((node) => node.id === id);
    const process = new NodeProcess(id, layout, nodeFileSystem, systemClock);
    const state = process.state();
    return {
      ...readNode('', entry, entry !== undefined),
      ...shared,
      ...(state !== 'stopped' && { state, pid: process.identity()?.pid }),
      ...(spec && nodeSpec && { roles: nodeSpec.roles, ports: portsOf(nodeSpec), url: webUiUrlOf(spec, [nodeSpec]) }),
      ...(nodeSpec?.port && {
        address: `${nodeSpec.host}:${nodeSpec.port}`,
        internalAddress: commandConfig && launcherAddress(nodeSpec),
      }),
      id,
      name: Object(composeNotes?.['serviceNames'])[id],
      dataDirs: [layout.dataDir(id)],
      logPath: layout.logPath(id),
    };
  });
}
