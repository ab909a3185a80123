/** Extends the selected read-only profile to every address of its cluster. */
import type { ClientConfig } from '../../client/client-config.ts';
import {
  CLUSTER_CHECK_SETTING,
  type ClusterIdentity,
  fetchClusterIdentity,
  fetchTopicIdsAndNames,
} from '../../client/connections/cluster-guard.ts';
import { KafkaClient } from '../../client/index.ts';
import { readOnlyError } from '../../client/read-only.ts';
import { withTimeout } from '../../common/base/async/deadline.ts';
import { attempt } from '../../common/base/errors.ts';
import { isLocalhost, isOwnHost } from '../../common/base/hosts.ts';
import { hintText } from '../../common/base/text/hint.ts';
import type { Properties } from '../../common/configs/properties.ts';
import type { Connection } from '../../common/network/connection.ts';
import { hostPortText } from '../../common/network/tunnels.ts';
import { toKafkaSettings } from '../../common/security/client-settings/kafka-settings.ts';
import { EXEC_CLUSTER_VARIABLE, startedNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';
import type { ReadOnlyProfile, Target } from '../framework/target-state.ts';
import { findInstanceOf, localPortsOf, portsOf } from './identity.ts';
import { canonicalAddresses, sharesAddress } from './local-default.ts';
import { namedCluster } from './named-cluster.ts';
import { saveClusterId } from './profile-file.ts';
import { settingsOf } from './target.ts';

const PROBE_TIMEOUT_MS = 5000;
/** The timeout for a local port, which may be a tunnel to a cluster that is down. */
const LOCAL_PROBE_TIMEOUT_MS = 1000;

/** True when each address surely names this machine. Stricter than `isThisMachine`, because it can permit a write. */
export function isOnThisMachine(addresses: string): boolean {
  return canonicalAddresses(addresses).every((endpoint) => {
    const host = endpoint.slice(0, endpoint.lastIndexOf(':'));
    return isLocalhost(host) || isOwnHost(host) || host.endsWith('.localhost');
  });
}

/** Queries each address once, and resolves to the first response; undefined when there is none. */
async function queryAny<T>(
  settings: Properties,
  query: (connection: Connection, config: ClientConfig) => Promise<T>,
  timeoutMs: number,
  io: CommandContext,
  guard?: Target['guard'],
): Promise<T | undefined> {
  const properties = new Map([['client.id', 'ottla-ready'], ...settings, [CLUSTER_CHECK_SETTING, 'false']]);
  const clientPromise = KafkaClient.create('admin', properties, { clock: io.clock, random: io.random, guard });
  const firstResponse = clientPromise.then((client) =>
    Promise.any(client.knownNodes.map(async (node) => query(await client.network.connect(node), client.config))),
  );
  const setupMs = Number(settings.get('socket.connection.setup.timeout.ms')) || 0;
  const response = await withTimeout(io.clock, timeoutMs + setupMs, firstResponse).catch(() => undefined);
  void clientPromise.then((client) => client.close()).catch(() => {});
  return response;
}

/**
 * Two listeners of a cluster advertise different addresses, so without a cluster id only the topics tell clusters apart. Without topic
 * ids, each must have a topic that the other lacks, because a user may see only some.
 */
async function haveDistinctTopics(settings: readonly Properties[], io: CommandContext): Promise<boolean> {
  const [one, other] = await Promise.all(
    settings.map((each) => queryAny(each, fetchTopicIdsAndNames, PROBE_TIMEOUT_MS, io)),
  );
  if (one === undefined || other === undefined) return false;
  if (one.ids.length > 0 && other.ids.length > 0)
    return new Set([...one.ids, ...other.ids]).size === one.ids.length + other.ids.length;
  return new Set([...one.names, ...other.names]).size > Math.max(one.names.length, other.names.length);
}

function advertisedBy({ brokers }: ClusterIdentity): string {
  return brokers.map(hostPortText).join();
}

/** The addresses of a cluster that are known without contacting the profile's brokers. */
function addressesOf(response: ClusterIdentity, { env }: CommandContext): string {
  const { clusterId } = response;
  if (clusterId === undefined) return advertisedBy(response);
  const running = startedNodes(env).filter((node) => node.clusterId === clusterId);
  const ports = [...running.flatMap(portsOf), ...localPortsOf(clusterId, true, env)];
  return [advertisedBy(response), ...ports.map((port) => `localhost:${port}`)].join();
}

/**
 * Returns the hint for rejecting a change when the cluster may be the profile's; undefined when changes are allowed.
 */
async function readOnlyHintFor(
  profile: ReadOnlyProfile,
  response: ClusterIdentity,
  target: Target,
  targetSettings: Properties,
  io: CommandContext,
) {
  const { name, bootstrapServers, problem } = profile;
  const { clusterId } = response;
  const hasId = clusterId !== undefined;
  const savedId = hasId ? profile.clusterId : undefined;
  const deselect = hintText`To change it anyway, unset OTTLA_PROFILE, and run: [[ottla profile use --none]]`;
  const sameClusterHint = hintText`${target.bootstrapServers} belongs to the cluster of the selected profile. ${problem ?? deselect}`;
  if (hasId && clusterId === savedId) return sameClusterHint;
  if (hasId && clusterId === io.env[EXEC_CLUSTER_VARIABLE] && !io.env['OTTLA_USE']) return undefined;
  const isInstance = hasId && findInstanceOf(clusterId, io.env) !== undefined;
  // A tunnel also has a local port, but its brokers advertise other hosts.
  const isLocal = isInstance || isOnThisMachine(advertisedBy(response));
  if (bootstrapServers === undefined) {
    const isTestBroker = isLocal && !isInstance && target.origin === 'OTTLA_BOOTSTRAP_SERVERS';
    return isTestBroker || (isLocal && savedId !== undefined) ? undefined : problem;
  }
  const isProfileLocal = isOnThisMachine(bootstrapServers);
  const isListed = sharesAddress(bootstrapServers, addressesOf(response, io));
  if (isLocal && !isListed && (!isProfileLocal || savedId !== undefined)) return undefined;
  // Credentials from a file that other users can modify are never sent.
  const layer = attempt(() => namedCluster(name, '--profile', io).layer);
  const settings = attempt(() => toKafkaSettings(layer ? [layer] : [], io.cwd)) ?? new Map<string, string>();
  settings.set('bootstrap.servers', bootstrapServers);
  const profileResponse = await queryAny(
    settings,
    fetchClusterIdentity,
    isLocal && !isListed ? LOCAL_PROBE_TIMEOUT_MS : PROBE_TIMEOUT_MS,
    io,
  );
  if (profileResponse !== undefined) {
    if (profileResponse.clusterId !== undefined)
      saveClusterId({ name, bootstrapServers }, profileResponse.clusterId, io.env);
    if (hasId && profileResponse.clusterId !== undefined)
      return profileResponse.clusterId === clusterId ? sameClusterHint : undefined;
    if (isListed || sharesAddress(advertisedBy(profileResponse), advertisedBy(response))) return sameClusterHint;
    if (hasId || (await haveDistinctTopics([settings, targetSettings], io))) return undefined;
    return hintText`${target.bootstrapServers} has no cluster id, and its topics do not tell it from the cluster of the selected profile. ${problem ?? deselect}`;
  }
  if (isListed) return sameClusterHint;
  if (isLocal || savedId !== undefined) return undefined;
  const uncertainText = `Its brokers at ${bootstrapServers} do not answer, so ${target.bootstrapServers} may belong to its cluster`;
  return hintText`${uncertainText}. ${problem ?? deselect}`;
}

/**
 * Returns the target, marked read-only when it belongs to the profile's cluster. A target that does not respond yet is
 * checked when it first does.
 * @param addressSetting `bootstrap.servers` or `bootstrap.controllers`
 */
export async function withReadOnlyCluster(
  target: Target,
  profile: ReadOnlyProfile,
  addressSetting: string,
  io: CommandContext,
): Promise<Target> {
  const { guard, bootstrapServers, url } = target;
  const settings = attempt(() => settingsOf(target, io.cwd)) ?? new Map<string, string>();
  if (url?.protocol === 'https:' && !settings.has('security.protocol')) settings.set('security.protocol', 'SSL');
  const response = await queryAny(
    settings.set(addressSetting, bootstrapServers),
    fetchClusterIdentity,
    PROBE_TIMEOUT_MS,
    io,
    guard,
  );
  if (response === undefined) {
    guard.approve = async (lateResponse) => {
      io.target.readOnlyHint = await readOnlyHintFor(profile, lateResponse, target, settings, io);
      if (io.target.readOnlyHint === undefined) guard.approve = undefined;
      else throw readOnlyError(profile.name, 'connect to its cluster for a change');
    };
    return target;
  }
  guard.clusterId ??= response.clusterId;
  const hint = await readOnlyHintFor(profile, response, target, settings, io);
  io.target.readOnlyHint = hint;
  return hint === undefined ? target : { ...target, readOnlyProfile: profile.name };
}
