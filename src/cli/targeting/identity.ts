/** Binds a command to one cluster, and the credentials of a local instance to its running nodes. */

import { dirname, resolve } from 'node:path';
import { parseHostPort } from '../../client/connections/bootstrap.ts';
import { ClusterGuard, type GuardOptions } from '../../client/connections/cluster-guard.ts';
import { ReachabilityTracker } from '../../client/connections/reachability-tracker.ts';
import { realDirectory } from '../../common/base/system/files/real-directory.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { isAlive, withNamedNodes } from '../../instances/instance.ts';
import { localInstances, RUNNING } from '../../instances/instances.ts';
import { FEW_RECORDS, recordSummaries } from '../../instances/record-index.ts';
import { type RunningNode, startedNodes } from '../../instances/running-nodes.ts';
import type { Target } from '../framework/target-state.ts';
import { warn } from '../framework/warnings.ts';
import { isAddressSubset } from './local-default.ts';
import { describeInstance } from './named-cluster.ts';
import { saveClusterId } from './profile-file.ts';
import type { TargetContext } from './target.ts';

type Env = TargetContext['env'];

function portsIn(addresses: readonly (string | undefined)[]): number[] {
  return addresses.flatMap((list = '') => list.split(',')).flatMap((address) => parseHostPort(address)?.port ?? []);
}

export function portsOf({ bootstrapServers, addresses = [], ports = [] }: RunningNode): number[] {
  return [...ports, ...portsIn([bootstrapServers, ...addresses])];
}

/** An instance of a cluster. KRaft nodes that were started one by one are several. */
export function findInstanceOf(clusterId: string | undefined, env: Env): LocalInstance | undefined {
  const instances = localInstances(env, { where: (summary) => summary.clusterId === clusterId, limit: FEW_RECORDS });
  return instances.find(({ nodes }) => nodes.some((node) => node.clusterId === clusterId));
}

/** The ports of a local cluster's running nodes, and with `includesStopped` also those of its other nodes. */
export function localPortsOf(clusterId: string, includesStopped: boolean, env: Env): number[] {
  const nodes = localInstances(env, RUNNING).flatMap((instance) => instance.nodes);
  const listed = nodes.filter((node) => includesStopped || isAlive(node));
  const all = [...listed, ...(includesStopped ? recordSummaries(env) : [])];
  return [...new Set(all.flatMap((each) => (each.clusterId === clusterId ? each.ports : [])))];
}

/** The addresses of a local target without those of its stopped brokers, about which a client would warn. */
export function runningAddresses({ bootstrapServers, guard }: Target, env: Env): string {
  const ports = localPortsOf(guard.clusterId ?? '', false, env);
  const running = bootstrapServers.split(',').filter((address) => ports.includes(parseHostPort(address)?.port ?? 0));
  return running.join() || bootstrapServers;
}

/**
 * Returns a function that finds the unrelated process, if any, that now owns a port.
 * @param allowsUnregistered true when a process outside the instance registry may serve the cluster
 */
function unrelatedOwnerFinder(
  clusterId: string,
  addresses: string,
  allowsUnregistered: boolean,
  env: Env,
): NonNullable<GuardOptions['otherProcessAt']> {
  // A purge removes the instance from the registry, and frees its ports.
  const clusterPorts = new Set(portsIn([addresses]));
  return ({ port }) => {
    const nodes = startedNodes(env);
    const runningPorts = nodes.filter((node) => node.clusterId === clusterId).flatMap(portsOf);
    for (const each of runningPorts) clusterPorts.add(each);
    if (runningPorts.includes(port)) return undefined;
    if (localPortsOf(clusterId, false, env).includes(port)) return undefined;
    const isKnown = clusterPorts.has(port) || localPortsOf(clusterId, true, env).includes(port);
    const holder = nodes.find((node) => portsOf(node).includes(port));
    // A node may advertise the port of a proxy, about which the registry knows nothing.
    return holder ?? (!allowsUnregistered && isKnown ? {} : undefined);
  };
}

/** The instance whose own client.properties the command uses at that instance's address. */
function instanceOfFile(
  { commandConfig, bootstrapServers }: Omit<Target, 'guard'>,
  io: TargetContext,
): LocalInstance | undefined {
  if (commandConfig === undefined) return undefined;
  const path = realDirectory(resolve(io.cwd, commandConfig));
  return withNamedNodes(localInstances(io.env, { directories: [dirname(path)] })).find(
    (instance) =>
      instance.commandConfig !== undefined &&
      realDirectory(instance.commandConfig) === path &&
      isAddressSubset(bootstrapServers, instance.bootstrapServers ?? ''),
  );
}

/**
 * The guard that all clients of a command share. It pins them to one cluster ID, and rejects brokers of another
 * cluster.
 */
export function guardOf(target: Omit<Target, 'guard'>, io: TargetContext): ClusterGuard {
  const { env, stderr, warnings } = io;
  const { profile, bootstrapServers } = target;
  // With an explicit address, the command is pinned to the selected instance only if it uses that instance's
  // credentials.
  const isPinnedByProfile =
    profile?.clusterId !== undefined && (profile.layer !== undefined || /profile/i.test(target.origin));
  const fileInstance = target.clusterId === undefined && !isPinnedByProfile ? instanceOfFile(target, io) : undefined;
  const clusterId = target.clusterId ?? (isPinnedByProfile ? profile.clusterId : fileInstance?.clusterId);
  // The user has named the file of a stopped instance. Apache Kafka may have taken over its data, with the same credentials.
  const allowsUnregistered = fileInstance?.isRunning === false;
  const targetName = profile?.description ?? (target.instanceName && `the local instance ${target.instanceName}`);
  const report = (message: string): void => {
    if (stderr !== undefined && warnings !== undefined) warn({ stderr, warnings }, message);
  };
  const reachability = new ReachabilityTracker(
    io.clock,
    ({ text, hint }) => report(`${text}. ${hint}`),
    io.resolveHost,
  );
  const guard: ClusterGuard = new ClusterGuard({
    reachability,
    clusterId,
    otherProcessAt:
      clusterId === undefined ? undefined : unrelatedOwnerFinder(clusterId, bootstrapServers, allowsUnregistered, env),
    nameOf(id) {
      if (id === guard.clusterId && profile !== undefined) return targetName;
      const instance = findInstanceOf(id, env);
      return instance === undefined ? (id === guard.clusterId ? targetName : undefined) : describeInstance(instance);
    },
    onIdentified(id) {
      if (profile?.isReadOnly === true && isAddressSubset(bootstrapServers, profile.bootstrapServers))
        saveClusterId(profile, id, env);
    },
    warn: (message) => report(safeLine(message)),
  });
  return guard;
}
