/**
 * Maps the legacy `--zookeeper` option to a local cluster. ottla has no ZooKeeper: `zookeeper-server-start` runs a
 * KRaft controller, and instances are matched by its port or by their brokers' `zookeeper.connect`.
 */

import { hintText } from '../../../common/base/text/hint.ts';
import { isClassicClusterId, isZooKeeperNode } from '../../../instances/classic-clusters.ts';
import { clustersOf, isAlive, type LocalInstance } from '../../../instances/instance.ts';
import { localInstances } from '../../../instances/instances.ts';
import type { ServerAddress } from '../../../instances/node-addresses.ts';
import { addressOf, parseZooKeeperConnect, ZOOKEEPER_PORT } from '../../../instances/node-addresses.ts';
import type { RecordSummary } from '../../../instances/record-index.ts';
import type { CommandContext } from '../../framework/context.ts';
import { portsOf } from '../../targeting/identity.ts';
import { hasLocalBroker, LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { isOnThisMachine } from '../../targeting/read-only-cluster.ts';
import { TargetError } from '../../targeting/target-options.ts';

/** A local instance (a broker, cluster or compose project) that a `--zookeeper` address may refer to. */
export interface ZooKeeperCandidate {
  readonly name: string;
  /** The port of its `zookeeper-server-start`; undefined for a standalone broker. */
  readonly controllerPort: number | undefined;
  readonly controllerAddress?: string | undefined;
  /** Its ZooKeeper connect strings: one for each server in its brokers' `zookeeper.connect`, with the chroot. */
  readonly keys: readonly string[];
  readonly isControllerRunning: boolean;
  readonly isBrokerRunning: boolean;
  /** True when one of its running brokers has the default port. */
  readonly hasDefaultPort: boolean;
  /**
   * Set for a cluster of a compose project. Its `connectStrings` have the published ports, and `name` selects only the
   * project's first running cluster.
   */
  readonly compose?: { readonly isFirst: boolean };
}

const BOOTSTRAP_SERVER_HINT = 'name a broker with --bootstrap-server';

/**
 * A host without a dot is treated as a compose service. Loopback addresses other than 127.0.0.1 may be aliases for
 * remote hosts.
 */
function isRemote({ host, port }: ServerAddress): boolean {
  if (!/[.:]/.test(host) || /^host\.(?:docker|containers)\.internal$/.test(host)) return false;
  return (host.startsWith('127.') && host !== '127.0.0.1') || !isOnThisMachine(`${host}:${port}`);
}

function composeCandidates(project: LocalInstance): ZooKeeperCandidate[] {
  return clustersOf(project).map((cluster) => {
    const running = project.nodes.filter((node) => node.cluster === cluster && isAlive(node));
    return {
      name: project.name,
      controllerPort: undefined,
      keys: [cluster.composeNotes?.['zooKeeper'] ?? []].flat().map(String),
      isControllerRunning: false,
      isBrokerRunning: running.length > 0,
      hasDefaultPort: running.some(({ ports }) => ports.includes(addressOf(LOCAL_BROKER).port)),
      compose: { isFirst: cluster.spec?.clusterId === project.clusterId },
    };
  });
}

export function localZooKeeperCandidates({ env }: CommandContext): ZooKeeperCandidate[] {
  const where = ({ kind, clusterId, mayUseZooKeeper }: RecordSummary): boolean =>
    kind === 'compose' || mayUseZooKeeper === true || isClassicClusterId(clusterId);
  return localInstances(env, { where }).flatMap((instance) => {
    if (instance.kind === 'compose') return composeCandidates(instance);
    const nodes = instance.nodes.flatMap((instanceNode) =>
      instanceNode.entry ? { node: instanceNode.entry, isRunning: isAlive(instanceNode) } : [],
    );
    const controller = nodes.find(({ node }) => isZooKeeperNode(node));
    const running = nodes.filter((each) => each !== controller && each.isRunning);
    return {
      name: instance.name,
      controllerPort: controller && addressOf(controller.node.bootstrapServers).port,
      controllerAddress: controller?.node.bootstrapServers,
      keys: (running.length > 0 ? running : nodes).flatMap(({ node }) => node.zooKeeper ?? []),
      isControllerRunning: controller?.isRunning === true,
      isBrokerRunning: running.length > 0,
      hasDefaultPort: running.some(({ node }) => portsOf(node).includes(addressOf(LOCAL_BROKER).port)),
    };
  });
}

/**
 * The instances that match a ZooKeeper connect string, the likeliest first. A controller's port matches with any
 * chroot.
 */
function matchingCandidates(
  zkConnect: string,
  all: readonly ZooKeeperCandidate[],
  isAnyChroot = false,
): ZooKeeperCandidate[] {
  const { servers, chroot } = parseZooKeeperConnect(zkConnect);
  const ports = servers.flatMap((server) => (isRemote(server) ? [] : server.port));
  const matchesAddress = (address: ServerAddress): boolean =>
    ports.includes(address.port) ||
    servers.some((server) => server.host === address.host && server.port === address.port);
  const isMatch = ({ controllerPort, keys, isBrokerRunning }: ZooKeeperCandidate): boolean => {
    const configured = keys.map(parseZooKeeperConnect);
    if (controllerPort !== undefined)
      return ports.includes(controllerPort) || configured.some((each) => each.servers.some(matchesAddress));
    // Nearly every server.properties has the default ZooKeeper address, so it does not identify a stopped standalone
    // broker.
    const identifiesInstance = ({ port }: ServerAddress): boolean =>
      isBrokerRunning || port !== ZOOKEEPER_PORT || (chroot !== '' && !isAnyChroot);
    return configured.some(
      (each) => (isAnyChroot || each.chroot === chroot) && each.servers.filter(identifiesInstance).some(matchesAddress),
    );
  };
  return all.filter(isMatch).sort((a, b) => rankOf(b) - rankOf(a));
}

function rankOf({ isControllerRunning, isBrokerRunning, hasDefaultPort, controllerPort }: ZooKeeperCandidate): number {
  if (isControllerRunning) return 4;
  if (!isBrokerRunning) return 0;
  return controllerPort !== undefined ? 3 : 1 + Number(hasDefaultPort);
}

/** Returns the name of the instance that has the address; undefined for the broker on the default port. Throws TargetError. */
export function resolveZooKeeperInstance(zkConnect: string, all: readonly ZooKeeperCandidate[]): string | undefined {
  const mismatch = ({ name, keys }: ZooKeeperCandidate): TargetError =>
    new TargetError(
      `no local cluster has the ZooKeeper address ${zkConnect}; "${name}" has ${keys[0]}`,
      `Correct the address, or ${BOOTSTRAP_SERVER_HINT}.`,
    );
  const [candidate, second] = matchingCandidates(zkConnect, all);
  if (candidate === undefined) {
    const project = matchingCandidates(zkConnect, all, true).find(({ compose }) => compose);
    if (project?.hasDefaultPort === false) throw mismatch(project);
    // The ZooKeeper of a project has further addresses inside its network.
    const other = all.find(({ hasDefaultPort, keys, compose }) => hasDefaultPort && keys.length > 0 && !compose);
    if (other !== undefined) throw mismatch(other);
    return undefined;
  }
  const { name, keys } = candidate;
  if (keys.length === 0)
    throw new TargetError(
      `no broker has joined the cluster "${name}" at ${zkConnect}`,
      `Start one with kafka-server-start, or ${BOOTSTRAP_SERVER_HINT}.`,
    );
  if (
    !keys.some(
      (connectString) => parseZooKeeperConnect(connectString).chroot === parseZooKeeperConnect(zkConnect).chroot,
    )
  )
    throw mismatch(candidate);
  if (!candidate.isBrokerRunning)
    throw new TargetError(
      `--zookeeper ${zkConnect} belongs to "${name}", which has no running broker`,
      hintText`For another cluster, ${BOOTSTRAP_SERVER_HINT}. To start this one, run: [[ottla start ${name}]]`,
    );
  if (second !== undefined && rankOf(second) === rankOf(candidate))
    throw new TargetError(
      `"${name}" and "${second.name}" are separate clusters with the ZooKeeper address ${zkConnect}`,
      `Select one with --profile, or ${BOOTSTRAP_SERVER_HINT}.`,
    );
  if (candidate.controllerPort === undefined && candidate.hasDefaultPort) return undefined;
  if (candidate.compose?.isFirst === false)
    throw new TargetError(
      `--zookeeper ${zkConnect} belongs to "${name}", which has several clusters`,
      `To select one, ${BOOTSTRAP_SERVER_HINT}.`,
    );
  return name;
}

/**
 * Commands copied from tutorials have their author's chroot. It is ignored when no local instance has it, and the one
 * at the address has none.
 */
export function withoutUnknownChroot(zkConnect: string, all: readonly ZooKeeperCandidate[]): string {
  const { chroot } = parseZooKeeperConnect(zkConnect);
  const isKnown = all.some(({ keys }) =>
    keys.some((connectString) => parseZooKeeperConnect(connectString).chroot === chroot),
  );
  return !isKnown && chrootsAt(zkConnect, all).includes('') ? zkConnect.replace(/\/.*/s, '') : zkConnect;
}

/** The instance whose `zookeeper-server-start` runs at the address, unless its brokers have another chroot. */
export function controllerOf(zkConnect: string, all: readonly ZooKeeperCandidate[]): ZooKeeperCandidate | undefined {
  const { chroot } = parseZooKeeperConnect(zkConnect);
  return matchingCandidates(zkConnect, all).find(
    ({ isControllerRunning, keys }) =>
      isControllerRunning && keys.every((connectString) => parseZooKeeperConnect(connectString).chroot === chroot),
  );
}

/** The chroots of the running clusters at an address. */
export function chrootsAt(zkConnect: string, all: readonly ZooKeeperCandidate[]): string[] {
  return matchingCandidates(zkConnect, all, true).flatMap((candidate) =>
    rankOf(candidate) > 0 ? candidate.keys.map((connectString) => parseZooKeeperConnect(connectString).chroot) : [],
  );
}

/** Throws TargetError for a deletion that is meant for another machine or chroot. */
export function checkDeletion(zkConnect: string, all: readonly ZooKeeperCandidate[]): void {
  const remote = parseZooKeeperConnect(zkConnect).servers.find(isRemote);
  if (remote !== undefined)
    throw new TargetError(
      `--zookeeper names ${remote.host}, but without ZooKeeper this command would delete data of the local broker`,
      'Nothing was changed. Name a broker of that cluster with --bootstrap-server.',
    );
  if (withoutUnknownChroot(zkConnect, all) !== zkConnect) resolveZooKeeperInstance(zkConnect, all);
}

/** Throws TargetError when no broker runs on the default port. */
export async function checkLocalBroker(): Promise<void> {
  if (await hasLocalBroker()) return;
  throw new TargetError(
    `a ZooKeeper address stands for a local cluster, but no broker runs at ${LOCAL_BROKER}`,
    hintText`For another cluster, ${BOOTSTRAP_SERVER_HINT}. To start a broker, run: [[ottla start]]`,
  );
}
