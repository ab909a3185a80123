import type { Random } from '../../../common/base/random.ts';
import { UNASSIGNED_DIRECTORY } from '../../../common/base/uuid.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import type { PartitionRegistration } from '../../metadata/partition-registration.ts';
import { type BrokerRegistration, hasOnlineDirectory } from '../../metadata/registrations.ts';
import type { ListenerConfig } from '../listeners/listener-config.ts';
import type { RequestContext } from './request-context.ts';

/** A broker in the responses to clients. */
export interface BrokerNode {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/**
 * The cluster from the view of a client on one listener, with the address of each broker.
 *
 * Every broker returns the registered addresses, because a client drops its connections to a broker whose address changes. Only the
 * single broker of a cluster, on a listener without an advertised address, returns the address that the client has connected to.
 */
export class ClusterView {
  readonly #image: MetadataImage;
  readonly #nodeId: number;
  readonly #random: Random;
  readonly #listeners: ReadonlyMap<string, ListenerConfig>;

  constructor(image: MetadataImage, nodeId: number, listeners: readonly ListenerConfig[], random: Random) {
    this.#random = random;
    this.#image = image;
    this.#nodeId = nodeId;
    this.#listeners = new Map(listeners.map((listener) => [listener.name, listener]));
  }

  /** The registered and unfenced brokers that have the request's listener, sorted by id. */
  aliveBrokers(context: RequestContext): BrokerNode[] {
    const nodes: BrokerNode[] = [];
    for (const broker of this.#image.brokers.values()) {
      if (broker.fenced) continue;
      const node = this.node(broker, context);
      if (node !== undefined) nodes.push(node);
    }
    return nodes.sort((a, b) => a.nodeId - b.nodeId);
  }

  /** The controller id for clients. Every broker forwards requests to the controller, so it is any of the live brokers. */
  controllerId(alive: readonly BrokerNode[]): number {
    return alive[this.#random.int(Math.max(1, alive.length))]?.nodeId ?? -1;
  }

  /** The broker, if it is unfenced and has the request's listener. */
  aliveBroker(id: number, context: RequestContext): BrokerNode | undefined {
    const broker = this.#image.brokers.get(id);
    return broker === undefined || broker.fenced ? undefined : this.node(broker, context);
  }

  /** True when a broker is registered, fenced or not, and has the request's listener. */
  hasListener(id: number, context: RequestContext): boolean {
    return this.#image.brokers.get(id)?.listeners.some(({ name }) => name === context.listener.name) ?? false;
  }

  /** Filters `ids`: keeps the unfenced brokers that have the request's listener. */
  filterAlive(ids: readonly number[], context: RequestContext): number[] {
    return ids.filter((id) => this.isAlive(id) && this.hasListener(id, context));
  }

  /** The replicas that are down, fenced, without the request's listener, or in a failed directory. */
  offlineReplicas(partition: PartitionRegistration, context: RequestContext): number[] {
    return partition.replicas.filter((id, i) => {
      const broker = this.#image.brokers.get(id);
      if (broker === undefined || broker.fenced || !this.hasListener(id, context)) return true;
      return !hasOnlineDirectory(broker, partition.directories[i] ?? UNASSIGNED_DIRECTORY);
    });
  }

  isAlive(id: number): boolean {
    const broker = this.#image.brokers.get(id);
    return broker !== undefined && !broker.fenced;
  }

  /** The node of a broker, fenced or not; undefined when it does not have the request's listener. */
  node(broker: BrokerRegistration, context: RequestContext): BrokerNode | undefined {
    const endpoint = broker.listeners.find(({ name }) => name === context.listener.name);
    if (endpoint === undefined) return undefined;
    const { id: nodeId, rack } = broker;
    const isOnlyBroker = nodeId === this.#nodeId && this.#image.brokers.size === 1;
    const ownListener = isOnlyBroker ? this.#listeners.get(context.listener.name) : undefined;
    if (ownListener === undefined || ownListener.advertised !== undefined) {
      return { nodeId, host: endpoint.host, port: endpoint.port, rack };
    }
    const { localAddress, localPort } = context.connection;
    const isLocalhost = localAddress === '::1' || (endpoint.host === 'localhost' && localAddress === '127.0.0.1');
    const host = isLocalhost ? 'localhost' : localAddress;
    return { nodeId, host, port: localPort, rack };
  }
}
