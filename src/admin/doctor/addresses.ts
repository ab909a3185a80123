/** Probes the advertised addresses of a broker. Its own clients cannot notice a wrong one, because they connect in-process. */
import dns from 'node:dns/promises';
import { connect } from 'node:net';
import { withTimeout } from '../../common/base/async/deadline.ts';
import { PROBE_ID } from '../../common/base/client-ids.ts';
import type { Clock } from '../../common/base/clock.ts';
import { hostAndPort, isLoopback, isThisMachine, isWildcard } from '../../common/base/hosts.ts';
import { silentLogger } from '../../common/base/logger.ts';
import type { BrokerView, ClientProblem, ConnectionView } from '../../server/broker/broker-view.ts';
import { findingOf } from './rule.ts';
import { withoutFailedChecks } from './rules/index.ts';
import type { Diagnosis, Finding } from './types.ts';

export const PROBE_TIMEOUT_MS = 1000;
/** A client that stays connected but idle for this long is not just starting slowly. */
const IDLE_MS = 10_000;
const MIN_BOOTSTRAP_ATTEMPTS = 3;

type Address = { readonly host: string; readonly port: number };

/**
 * `unknown`: the DNS lookup timed out. `elsewhere`: the name resolves only to other machines, which must not be probed.
 */
type Reachability = { readonly at: string } | 'unknown-name' | 'unreachable' | 'unknown' | 'elsewhere';

interface ProbeOptions {
  readonly timeoutMs?: number;
  /** True to connect to no other machine. */
  readonly isLocalOnly?: boolean;
}

const formatAddress = ({ host, port }: Address): string => `${host}:${port}`;

/** @param unknownHost the host of the address, when it does not resolve */
export function unreachableFinding(node: number, address: string, unknownHost: string | undefined): Finding {
  const why = unknownHost === undefined ? 'is unreachable from here' : 'does not resolve here';
  const message = `Broker ${node} advertises ${address}, which ${why}. Clients on this machine cannot produce or consume. Change advertised.listeners, or add a listener for them.`;
  return findingOf('advertised-address-unreachable', { severity: 'problem', about: { node }, sentence: message });
}

/** Such an address is right behind a proxy, or for a port that a container publishes. */
function remoteAddressFinding(node: number, address: string): Finding {
  const message = `Broker ${node} advertises ${address}, which is another machine. Unless that address is forwarded to this broker, change advertised.listeners.`;
  return findingOf('advertised-address-unreachable', { severity: 'warning', about: { node }, sentence: message });
}

export function otherClusterFinding(addresses: string, clusterIds: string[], advertised: string[]): Finding {
  const message = `Clients that bootstrap from ${addresses} are sent to another cluster. A broker advertises an address of that cluster, or the bootstrap servers belong to several. Change advertised.listeners. For a tunnel, add --connect-to.`;
  const evidence = [`cluster ids: ${clusterIds.join(', ')}`, `advertised: ${advertised.join(', ')}`];
  return findingOf('other-cluster', { severity: 'problem', sentence: message, evidence });
}

async function probeAddress({ host, port }: Address, clock: Clock, probe: ProbeOptions): Promise<Reachability> {
  const { timeoutMs = PROBE_TIMEOUT_MS, isLocalOnly } = probe;
  const lookUp = dns.lookup(host, { all: true }).catch(() => []);
  const found = await withTimeout(clock, timeoutMs, lookUp, true);
  if (found === undefined) return 'unknown';
  if (found.length === 0) return 'unknown-name';
  const ips = found.map(({ address }) => address).filter((ip) => !isLocalOnly || isThisMachine(ip));
  if (ips.length === 0) return 'elsewhere';
  const attempts = ips.map((ip) => {
    const socket = connect({ host: ip, port });
    const isAccepted = new Promise<boolean>((resolve) => {
      socket.once('connect', () => resolve(true)).on('error', () => resolve(false));
    });
    return withTimeout(clock, timeoutMs, isAccepted, true).finally(() => socket.destroy());
  });
  const ip = ips[(await Promise.all(attempts)).indexOf(true)];
  return ip === undefined ? 'unreachable' : { at: hostAndPort(ip, port) };
}

/** The cluster id at a PLAINTEXT address. */
async function clusterIdAt(address: string, clock: Clock, timeoutMs = PROBE_TIMEOUT_MS): Promise<string | undefined> {
  const { KafkaClient } = await import('../../client/index.ts');
  const properties = new Map(Object.entries({ 'bootstrap.servers': address, 'client.id': PROBE_ID }));
  const client = await KafkaClient.create('admin', properties, { clock, logger: silentLogger, isInBackground: true });
  const response = client.fetchMetadata([], clock.nowMs() + timeoutMs).finally(() => client.close());
  return (await response).clusterId ?? undefined;
}

/** Checks whether clients can reach the addresses that one broker advertises. */
export class AddressCheck {
  readonly #broker: BrokerView;
  readonly #clock: Clock;
  #unreachable = new Set<string>();

  constructor(broker: BrokerView, clock: Clock) {
    this.#broker = broker;
    this.#clock = clock;
  }

  /** The finding about the first listener, which is the one for clients on this machine. The address that it is bound to needs no probe. */
  async finding(probe: ProbeOptions = {}): Promise<Finding | undefined> {
    const { firstListener, node, clusterId } = this.#broker;
    const { name, type, advertised, boundHost, securityProtocol } = firstListener;
    if (type !== 'broker' || !advertised?.host) return undefined;
    const ownPort = this.#broker.port(name);
    const address = { host: advertised.host, port: advertised.port || ownPort };
    const isOnLoopback = isWildcard(boundHost) || ['localhost', '127.0.0.1'].includes(boundHost);
    const isBound = address.host === boundHost || (isOnLoopback && ['localhost', '127.0.0.1'].includes(address.host));
    if (isBound && address.port === ownPort) return undefined;
    const reachability = await probeAddress(address, this.#clock, probe);
    if (reachability === 'elsewhere') return remoteAddressFinding(node.nodeId, formatAddress(address));
    if (reachability === 'unknown-name' || reachability === 'unreachable')
      return unreachableFinding(
        node.nodeId,
        formatAddress(address),
        reachability === 'unknown-name' ? address.host : undefined,
      );
    if (reachability === 'unknown' || securityProtocol !== 'PLAINTEXT') return undefined;
    const otherId = await clusterIdAt(reachability.at, this.#clock, probe.timeoutMs).catch(() => undefined);
    if (otherId === undefined || otherId === clusterId) return undefined;
    const boundAddress = formatAddress({
      host: isOnLoopback || isLoopback(boundHost) ? 'localhost' : boundHost,
      port: ownPort,
    });
    return otherClusterFinding(boundAddress, [clusterId, otherId], [formatAddress(address)]);
  }

  /** Probes the addresses, runs the other checks, and adds the address finding to their result. */
  async diagnose(runChecks: () => Promise<Diagnosis>, probe: ProbeOptions = {}): Promise<Diagnosis> {
    const advertised = this.#broker.clientProblems().flatMap(({ subject }) => subject.advertisedToLocalClient ?? []);
    const probes = [...new Map(advertised.map((address) => [formatAddress(address), address]))].map(
      async ([text, address]) => {
        const reachability = await probeAddress(address, this.#clock, probe);
        return reachability === 'unknown-name' || reachability === 'unreachable' ? text : [];
      },
    );
    const [finding, ...unreachable] = await Promise.all([this.finding(probe), ...probes]);
    this.#unreachable = new Set(unreachable.flat());
    const diagnosis = await runChecks();
    if (finding === undefined) return diagnosis;
    const checked = withoutFailedChecks(diagnosis.checked, [{ rule: 'unreachable-address' }]);
    return { ...diagnosis, findings: [finding, ...diagnosis.findings], checked };
  }

  /**
   * True when a client that has only bootstrapped cannot reach the advertised address. A healthy admin client also
   * requests metadata and leaves, so repeated requests count only when the address is known to be wrong.
   * @param connections the open connections of the client
   */
  isStuckAfterBootstrap({ count, subject }: ClientProblem, connections: readonly ConnectionView[]): boolean {
    const { advertisedToLocalClient: advertised, isUncertain } = subject;
    if (connections.some(({ isPastBootstrap }) => isPastBootstrap)) return false;
    if (advertised !== undefined && !this.#unreachable.has(formatAddress(advertised))) return false;
    const nowMs = this.#clock.nowMs();
    return (
      (!isUncertain && count >= MIN_BOOTSTRAP_ATTEMPTS) ||
      connections.some(({ connectedMs }) => nowMs - connectedMs >= IDLE_MS)
    );
  }
}
