import { type ClientAccess, securityText } from '../../instances/client-access.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { instanceLabel, isManagedCluster, KIND_TEXT } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import type { InstanceStatus } from '../../instances/lifecycle/status.ts';
import { statusOf } from '../../instances/lifecycle/status.ts';
import type { StartupInfo } from '../../instances/startup-info.ts';
import { type ContainerAddresses, containerAddressesOf } from '../../local/cluster/container-addresses.ts';
import type { CommandContext } from '../framework/context.ts';
import { type CommandResult, messageText } from '../framework/render.ts';
import { getInstanceByName } from './choose-instance.ts';
import { containersText } from './container-access.ts';
import { readyView } from './ready-view.ts';

/** What clients need besides the bootstrap servers. */
interface ConnectionDetails {
  readonly clientAccess?: ClientAccess | undefined;
  readonly registryUrl?: string | undefined;
  readonly containers?: ContainerAddresses | undefined;
}

export interface StartedEvent extends InstanceStatus {
  readonly event: 'ready';
  /** True when all its nodes were running before the command. */
  readonly wasRunning: boolean;
}

/** A cluster has them in its directory, and a single broker reports them when it starts. */
async function connectionDetails(
  instance: LocalInstance,
  info: StartupInfo | undefined,
  io: CommandContext,
): Promise<ConnectionDetails> {
  if (!isManagedCluster(instance)) return { ...info?.ready, clientAccess: info?.clientAccess };
  const { clientAccessOf, managedClusterOf } = await import('./cluster-access.ts');
  const cluster = managedClusterOf(instance, io);
  return cluster ? { clientAccess: clientAccessOf(cluster), containers: containerAddressesOf(cluster.spec) } : {};
}

/**
 * The command result for a local broker or cluster that was started. Reloads it, because its addresses may have
 * changed.
 */
export async function startedResult(
  name: string,
  verb: 'Started' | 'Restarted' | 'Already running:',
  wasRunning: boolean,
  io: CommandContext,
  info: StartupInfo | undefined,
): Promise<CommandResult<StartedEvent>> {
  const instance = getInstanceByName(name, localInstances(io.env, { names: [name] }));
  const { clientAccess, registryUrl, containers } = await connectionDetails(instance, info, io);
  const status = statusOf(instance);
  const { bootstrapServers, url, commandConfig } = status;
  const json = { event: 'ready', ...status, wasRunning } as const;
  if (io.terminal.stdout) {
    const subject = status.kind === 'broker' ? `broker ${status.nodes[0]?.id ?? ''}`.trim() : KIND_TEXT[status.kind];
    const security = clientAccess && securityText(clientAccess);
    const fields = {
      name,
      url,
      registry: registryUrl,
      security,
      credentials: commandConfig,
      dataDir: status.dataDirs.join(','),
    };
    return {
      json,
      view: () =>
        readyView(
          { servers: [[subject, bootstrapServers]], wasRunning: verb === 'Already running:', ...fields },
          io.columns,
        ) + messageText(io, containersText(containers, 'ottla: ')),
    };
  }
  // The lines on stdout are released.
  if (containers !== undefined) io.stderr.write(containersText(containers, 'ottla: '));
  const text = [
    `${verb} ${instanceLabel(instance)}${bootstrapServers ? ` on ${bootstrapServers}` : ''}.`,
    ...(url ? [`Web UI: ${url}`] : []),
    ...(commandConfig ? [`Credentials: ${commandConfig}`] : []),
  ];
  return { json, text };
}

/** The brokers of a ZooKeeper-style cluster take the instance name of the controller that they have joined. */
export function currentInstanceName({ name, kind, directory }: LocalInstance, { env }: CommandContext): string {
  const isOwner = ({ nodes }: LocalInstance): boolean => nodes.some((node) => node.directory === directory);
  return (kind === 'cluster' && localInstances(env, { directories: [directory] }).find(isOwner)?.name) || name;
}
