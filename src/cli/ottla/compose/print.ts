import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { CONTAINER_HOST } from '../../../common/configs/container-listener.ts';
import { webUiUrlOf } from '../../../local/cluster/layout.ts';
import type { NodeState } from '../../../local/cluster/processes/node-process.ts';
import type { CommandContext } from '../../framework/context.ts';
import { LogTail, labelledLogs } from '../../instances/follow-logs.ts';
import { readyView } from '../../instances/ready-view.ts';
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

function authenticationText(registry: ServedRegistry, io: CommandContext): Message {
  const protocol = registryProtocol(registry);
  if (!protocol.startsWith('SASL')) return '';
  const example = `curl -u USER:PASSWORD${protocol === 'SASL_SSL' ? ' --cacert CA.pem' : ''} ${registryUrl(registry)}/subjects`;
  const text = ` with the credentials of the ${protocol} listener of ${registry.broker.service}`;
  return io.terminal.stdout ? hintText`${text}: [[${example}]]` : `${text} (${example})`;
}

/** One line for each running broker and each schema registry, with its addresses. */
export function startedLines(projectCluster: ProjectCluster, wasRunning: boolean, io: CommandContext): string {
  const state = wasRunning ? 'is running already' : 'ready';
  const brokers = [...projectCluster.serviceNames].flatMap(([id, service]) => {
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
    return [[service, addresses.join(', ') + composeAddresses] as const];
  });
  const registries = registriesOf(allNodes([projectCluster])).map(
    (registry) => [registry.service, hintText`${registryUrl(registry)}${authenticationText(registry, io)}`] as const,
  );
  const servers = [...brokers, ...registries];
  const { cluster, directory } = projectCluster;
  if (io.terminal.stdout && servers.length > 0)
    return readyView(
      { servers, wasRunning, url: webUiUrlOf(cluster.spec, cluster.nodes), dataDir: directory },
      io.columns,
    );
  const text = servers
    .map(([service, addresses]) => `${safeLine(`${service} ${state} on ${addresses.toString()}`)}\n`)
    .join('');
  return text + (brokers.length > 0 ? webUiText(projectCluster.cluster) : '');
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
