/** Extends the selected read-only profile to every address of its cluster. */
import { hostname, networkInterfaces } from 'node:os';
import { attempt } from '../../base/errors.ts';
import { within } from '../../base/waiting/deadline.ts';
import type { ClientConfig } from '../../client/client-config.ts';
import {
  askCluster,
  askTopics,
  CLUSTER_CHECK_SETTING,
  type ClusterAnswer,
} from '../../client/connections/cluster-guard.ts';
import { KafkaClient } from '../../client/index.ts';
import { readOnlyError } from '../../client/read-only.ts';
import type { Properties } from '../../configs/properties.ts';
import { EXEC_CLUSTER_VARIABLE, startedNodes } from '../../instances/running-nodes.ts';
import type { Connection } from '../../network/connection.ts';
import { hostPortText } from '../../network/tunnels.ts';
import { kafkaSettings } from '../../security/client-settings/kafka-settings.ts';
import type { CommandContext } from '../framework/context.ts';
import { instancesOf, localPortsOf, portsOf } from './identity.ts';
import { isAmong, placesOf } from './local-default.ts';
import { namedCluster } from './named-cluster.ts';
import { type ReadOnlyProfile, rememberCluster } from './profile-file.ts';
import { settingsOf, type Target } from './target.ts';

const PATIENCE_MS = 5000;
/** The timeout for a local port, which may be a tunnel to a cluster that is down. */
const LOCAL_PATIENCE_MS = 1000;

/** True when each address names this machine. It uses no DNS, which may be slow. */
export function isOnThisMachine(addresses: string): boolean {
  const interfaces = Object.values(attempt(networkInterfaces) ?? {}).flatMap((list = []) => list);
  const own = ['localhost', hostname().toLowerCase(), ...interfaces.map(({ address }) => address)];
  return placesOf(addresses).every((place) => {
    const host = place.slice(0, place.lastIndexOf(':'));
    return own.includes(host) || host.endsWith('.localhost');
  });
}

/** Queries each address once, and resolves to the first response; undefined when there is none. */
async function askAt<T>(
  settings: Properties,
  ask: (connection: Connection, config: ClientConfig) => Promise<T>,
  timeoutMs: number,
  io: CommandContext,
  guard?: Target['guard'],
): Promise<T | undefined> {
  const properties = new Map([['client.id', 'ottla-ready'], ...settings, [CLUSTER_CHECK_SETTING, 'false']]);
  const creating = KafkaClient.create('admin', properties, { clock: io.clock, random: io.random, guard });
  const asking = creating.then((client) =>
    Promise.any(client.knownNodes.map(async (node) => ask(await client.network.connect(node), client.config))),
  );
  const setupMs = Number(settings.get('socket.connection.setup.timeout.ms')) || 0;
  const answer = await within(io.clock, timeoutMs + setupMs, asking).catch(() => undefined);
  void creating.then((client) => client.close()).catch(() => {});
  return answer;
}

/**
 * Two listeners of a cluster advertise different addresses, so without a cluster id only the topics tell clusters apart. Without topic
 * ids, each must have a topic that the other lacks, because a user may see only some.
 */
async function haveOtherTopics(settings: readonly Properties[], io: CommandContext): Promise<boolean> {
  const [one, other] = await Promise.all(settings.map((each) => askAt(each, askTopics, PATIENCE_MS, io)));
  if (one === undefined || other === undefined) return false;
  if (one.ids.length > 0 && other.ids.length > 0)
    return new Set([...one.ids, ...other.ids]).size === one.ids.length + other.ids.length;
  return new Set([...one.names, ...other.names]).size > Math.max(one.names.length, other.names.length);
}

function advertisedBy({ brokers }: ClusterAnswer): string {
  return brokers.map(hostPortText).join();
}

/** The addresses of a cluster that are known without contacting the profile's brokers. */
function addressesOf(answer: ClusterAnswer, { env }: CommandContext): string {
  const { clusterId } = answer;
  if (clusterId === undefined) return advertisedBy(answer);
  const running = startedNodes(env).filter((node) => node.clusterId === clusterId);
  const ports = [...running.flatMap(portsOf), ...localPortsOf(clusterId, env).map(({ port }) => port)];
  return [advertisedBy(answer), ...ports.map((port) => `localhost:${port}`)].join();
}

/**
 * Returns the hint for rejecting a change when the cluster may be the profile's; undefined when changes are allowed.
 */
async function remedyFor(
  profile: ReadOnlyProfile,
  answer: ClusterAnswer,
  target: Target,
  targetSettings: Properties,
  io: CommandContext,
) {
  const { name, bootstrapServers, problem } = profile;
  const { clusterId } = answer;
  const hasId = clusterId !== undefined;
  const rememberedId = hasId ? profile.clusterId : undefined;
  const deselect = 'To change it anyway, run ottla profile use --none, and unset OTTLA_PROFILE';
  const isSame = `${target.bootstrapServers} belongs to the cluster of the selected profile. ${problem ?? deselect}`;
  if (hasId && clusterId === rememberedId) return isSame;
  if (hasId && clusterId === io.env[EXEC_CLUSTER_VARIABLE] && !io.env['OTTLA_USE']) return undefined;
  const isInstance = hasId && instancesOf(clusterId, io.env).length > 0;
  // A tunnel also has a local port, but its brokers advertise other hosts.
  const isLocal = isInstance || isOnThisMachine(advertisedBy(answer));
  if (bootstrapServers === undefined) {
    const isTestBroker = isLocal && !isInstance && target.origin === 'OTTLA_BOOTSTRAP_SERVERS';
    return isTestBroker || (isLocal && rememberedId !== undefined) ? undefined : problem;
  }
  const isNear = isOnThisMachine(bootstrapServers);
  const isListed = isAmong(bootstrapServers, addressesOf(answer, io));
  if (isLocal && !isListed && (!isNear || rememberedId !== undefined)) return undefined;
  // Credentials from a file that other users can modify are never sent.
  const layer = attempt(() => namedCluster(name, '--profile', io).layer);
  const settings = attempt(() => kafkaSettings(layer ? [layer] : [], io.cwd)) ?? new Map<string, string>();
  settings.set('bootstrap.servers', bootstrapServers);
  const own = await askAt(settings, askCluster, isLocal && !isListed ? LOCAL_PATIENCE_MS : PATIENCE_MS, io);
  if (own !== undefined) {
    if (own.clusterId !== undefined) rememberCluster({ name, bootstrapServers }, own.clusterId, io.env);
    if (hasId && own.clusterId !== undefined) return own.clusterId === clusterId ? isSame : undefined;
    if (isListed || isAmong(advertisedBy(own), advertisedBy(answer))) return isSame;
    if (hasId || (await haveOtherTopics([settings, targetSettings], io))) return undefined;
    return `${target.bootstrapServers} has no cluster id, and its topics do not tell it from the cluster of the selected profile. ${problem ?? deselect}`;
  }
  if (isListed) return isSame;
  if (isLocal || rememberedId !== undefined) return undefined;
  const doubt = `Its brokers at ${bootstrapServers} do not answer, so ${target.bootstrapServers} may belong to its cluster`;
  return `${doubt}. ${problem ?? deselect}`;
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
  const answer = await askAt(settings.set(addressSetting, bootstrapServers), askCluster, PATIENCE_MS, io, guard);
  if (answer === undefined) {
    guard.approve = async (late) => {
      io.target.readOnlyRemedy = await remedyFor(profile, late, target, settings, io);
      if (io.target.readOnlyRemedy === undefined) guard.approve = undefined;
      else throw readOnlyError(profile.name, 'connect to its cluster for a change');
    };
    return target;
  }
  guard.clusterId ??= answer.clusterId;
  const remedy = await remedyFor(profile, answer, target, settings, io);
  io.target.readOnlyRemedy = remedy;
  return remedy === undefined ? target : { ...target, readOnlyProfile: profile.name };
}
