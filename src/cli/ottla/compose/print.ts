import { safeLine } from '../../../common/base/text/escape.ts';
import { CONTAINER_HOST } from '../../../common/configs/container-listener.ts';
import type { NodeState } from '../../../local/cluster/processes/node-process.ts';
import { LogTail, labelledLogs } from '../../instances/follow-logs.ts';
import { webUiText } from '../cluster/print.ts';
import {
  allNodes,
  registriesOf,
  registryProtocol,
  registryUrl,
  type ServedRegistry,
  type ServiceNode,
} from './context.ts';
import type { ProjectCluster } from './project.ts';

function addressesOf({ cluster }: ProjectCluster, id: number): string[] {
  const { port, extraPorts = [], containerPort } = cluster.node(id);
  const addressOf = (listenerPort: number): string =>
    `${listenerPort === containerPort ? CONTAINER_HOST : 'localhost'}:${listenerPort}`;
  return [port, ...extraPorts].flatMap((listenerPort) => (listenerPort === undefined ? [] : addressOf(listenerPort)));
}

function authenticationText(registry: ServedRegistry): string {
  const protocol = registryProtocol(registry);
  if (!protocol.startsWith('SASL')) return '';
  const example = `curl -u USER:PASSWORD${protocol === 'SASL_SSL' ? ' --cacert CA.pem' : ''} ${registryUrl(registry)}/subjects`;
  return ` with the credentials of the ${protocol} listener of ${registry.broker.service} (${example})`;
}

/** One line for each running broker and each schema registry, with its addresses. */
export function startedLines(projectCluster: ProjectCluster, wasRunning: boolean): string {
  const state = wasRunning ? 'is running already' : 'ready';
  const lines = [...projectCluster.serviceNames].flatMap(([id, service]) => {
    const { inFile = [] } = projectCluster.metadata.addresses?.[service] ?? {};
    const { listeners = [] } = projectCluster.cluster.node(id);
    const addresses = addressesOf(projectCluster, id).map((address, i) => {
      const { securityProtocol = 'PLAINTEXT', advertisedHost = 'localhost' } = listeners[i] ?? {};
      return securityProtocol === 'PLAINTEXT'
        ? address
        : `${address.replace('localhost', advertisedHost)} with ${securityProtocol}`;
    });
    if (addresses.length === 0) return [];
    const composeAddresses = inFile.length === 0 ? '' : ` (${inFile.join(', ')} in the file)`;
    return [`${service} ${state} on ${addresses.join(', ')}${composeAddresses}`];
  });
  const registries = registriesOf(allNodes([projectCluster])).map(
    (registry) => `${registry.service} ${state} on ${registryUrl(registry)}${authenticationText(registry)}`,
  );
  const text = [...lines, ...registries].map((line) => `${safeLine(line)}\n`).join('');
  return text + (lines.length > 0 ? webUiText(projectCluster.cluster) : '');
}

/** A service in the output of `ps`. */
export interface ServiceRow {
  readonly service: string;
  readonly node: number;
  readonly state: NodeState;
  readonly pid: number | null;
  readonly addresses: readonly string[];
  readonly dataDir: string;
}

export function serviceRow({ service, id, projectCluster }: ServiceNode): ServiceRow {
  const process = projectCluster.cluster.process(id);
  const pid = process.identity()?.pid ?? null;
  return {
    service,
    node: id,
    state: process.state(),
    pid,
    addresses: addressesOf(projectCluster, id),
    dataDir: projectCluster.directory,
  };
}

/** The row of a schema registry: its process is that of its broker. */
export function registryRow(registry: ServedRegistry): ServiceRow {
  return { ...serviceRow(registry.broker), service: registry.service, addresses: [registryUrl(registry)] };
}

export function logsOf(nodes: readonly ServiceNode[], hasPrefix: boolean): LogTail[] {
  const all = nodes.map(({ id, projectCluster, service }) => ({
    path: projectCluster.cluster.layout.logPath(id),
    label: service,
  }));
  return hasPrefix ? labelledLogs(all) : all.map(({ path }) => new LogTail(path));
}
