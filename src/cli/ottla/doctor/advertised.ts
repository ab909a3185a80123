/**
 * Detects wrong advertised listeners. A broker that responds at the bootstrap address but not at its advertised one is
 * misconfigured, not down.
 */

import { otherClusterFinding, unreachableFinding } from '../../../admin/doctor/addresses.ts';
import { requestOptions } from '../../../admin/doctor/collect-cluster.ts';
import type { ClusterHealth } from '../../../admin/doctor/context.ts';
import { findingOf } from '../../../admin/doctor/rule.ts';
import type { Finding } from '../../../admin/doctor/types.ts';
import { isOtherBroker, WRONG_BROKER_HINT, wrongBrokerText } from '../../../client/connections/broker-identity.ts';
import { isSameAddress } from '../../../client/connections/connection-state.ts';
import { UNKNOWN_HOST } from '../../../client/connections/reachability-tracker.ts';
import type { ClientExchange, ConnectionEvent } from '../../../client/environment.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { hostPortText } from '../../../common/network/tunnels.ts';
import { isUnknownHost } from '../../connection/broker-status-reporter.ts';

/** Records the outcomes of the doctor's own connections to advertised addresses. */
export class AdvertisedAddressTracker {
  readonly #events = new Map<string, ConnectionEvent>();

  readonly #clusterIds = new Set<string>();

  readonly onResponse = ({ response }: ClientExchange): void => {
    if ('clusterId' in response && typeof response.clusterId === 'string') this.#clusterIds.add(response.clusterId);
  };

  /** True when a broker has reported its cluster id, so the address and the credentials are right. */
  get hasResponded(): boolean {
    return this.#clusterIds.size > 0;
  }

  /** The finding when the given address and the advertised ones lead to different clusters. */
  clusterMismatchFinding(addresses: string): Finding | undefined {
    if (this.#clusterIds.size < 2) return undefined;
    return otherClusterFinding(addresses, [...this.#clusterIds], [...this.#events.keys()]);
  }

  onConnectionEvent(event: ConnectionEvent): void {
    const address = `${event.host}:${event.port}`;
    const wasReached = ['accepted', 'serving'].includes(this.#events.get(address)?.state ?? '');
    if (!event.isBootstrap && event.state !== 'connecting' && !wasReached) this.#events.set(address, event);
  }

  /** Replaces the finding about an unresponsive broker (`broker-silent`) when its advertised address is the cause. */
  explain(finding: Finding, { nodes }: ClusterHealth): Finding {
    const node = finding.rule === 'broker-silent' ? nodes.get(finding.about.node ?? -1) : undefined;
    const event = node && this.#events.get(node.address);
    const isUnknown = isUnknownHost(event?.error);
    // The only broker has just reported its address, so it runs.
    if (node === undefined || !(isUnknown || (nodes.size === 1 && (event?.state ?? 'failed') === 'failed')))
      return finding;
    return unreachableFinding(node.id, node.address, isUnknown ? event?.host : undefined);
  }
}

/** One finding for each broker whose address leads to another broker. Never rejects. */
export async function misroutedFindings(client: KafkaClient): Promise<Finding[]> {
  const { brokers } = client.metadata;
  if (brokers.size < 2) return [];
  const sorted = [...brokers.values()].sort((a, b) => a.id - b.id);
  const findings = sorted.map(async (broker) => {
    const node = broker.id;
    const isMisrouted = client.call({
      ...requestOptions(client),
      name: 'verifyBroker',
      node,
      attempt: (connection, timeoutMs) => isOtherBroker(connection, node, client.metadata, timeoutMs),
    });
    if (!(await isMisrouted.catch(() => false))) return [];
    const sentence = `Broker ${node} cannot be reached: ${wrongBrokerText(broker, client.config.tunnels)}. ${WRONG_BROKER_HINT}.`;
    return findingOf('other-broker', { severity: 'problem', about: { node }, sentence });
  });
  return (await Promise.all(findings)).flat();
}

/** One finding for each broker whose address is unreachable, when all are. The last one has the hint. */
export function unreachableAddressFindings(client: KafkaClient | undefined): Finding[] {
  const { brokers = [], hint = '' } = client?.environment.guard?.reachability?.unreachable ?? {};
  return brokers.map((address, i) => {
    const node = client?.knownNodes.find((broker) => isSameAddress(broker, address));
    const unknownHost = address.reason === UNKNOWN_HOST ? address.host : undefined;
    const finding = unreachableFinding(node?.id ?? -1, hostPortText(address), unknownHost);
    return i === brokers.length - 1 ? { ...finding, evidence: [hint] } : finding;
  });
}

/** Replaces the findings that report these brokers as unresponsive with {@link unreachableAddressFindings}. */
export function withUnreachableAddresses(findings: readonly Finding[], client: KafkaClient): Finding[] {
  const unreachable = unreachableAddressFindings(client);
  const isExplained = ({ rule, about }: Finding): boolean =>
    rule === 'broker-silent' && unreachable.some((finding) => finding.about.node === about.node);
  return [...unreachable, ...findings.filter((finding) => !isExplained(finding))];
}
