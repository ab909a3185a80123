import type { Connection, Node } from '../../common/network/connection.ts';
import { disconnectError, hasReason, type PeerError } from '../../common/network/errors.ts';
import { FIRST_VERSION_WITH_NODE_ID } from '../../common/network/negotiation.ts';
import { tunnelTo } from '../../common/network/tunnels.ts';
import type { ClientConfig } from '../client-config.ts';
import type { ClientEnvironment } from '../environment.ts';
import type { ClusterMetadata } from '../metadata.ts';
import { isOtherBroker, WRONG_BROKER_HINT, wrongBrokerText } from './broker-identity.ts';
import { type ClusterGuard, type ClusterIdentity, fetchClusterIdentity } from './cluster-guard.ts';
import { isSameAddress } from './connection-state.ts';
import { type ConnectAttempt, openConnection } from './open-connection.ts';

/** The nodes that a client knows. */
export interface KnownNodes {
  readonly bootstrap: readonly Node[];
  readonly metadata: ClusterMetadata;
}

/** Checks that a client's new connection leads to the expected cluster and broker. */
export class PeerVerifier {
  readonly #config: ClientConfig;
  readonly #environment: ClientEnvironment;
  readonly #guard: ClusterGuard;
  readonly #nodes: KnownNodes;

  constructor(config: ClientConfig, environment: ClientEnvironment, guard: ClusterGuard, nodes: KnownNodes) {
    this.#config = config;
    this.#environment = environment;
    this.#guard = guard;
    this.#nodes = nodes;
  }

  /**
   * The cluster id for ApiVersions (KIP-1242), which needs the node id too. A bootstrap port may be a tunnel to any
   * node, and the connection to a group coordinator has an id that no broker has. Kafka sends none when rebootstrapping
   * is off.
   */
  clusterIdToSend(node: Node): string | undefined {
    const { values } = this.#config;
    const isOn =
      values.boolean('metadata.cluster.check.enable') && values.string('metadata.recovery.strategy') !== 'none';
    const isBootstrapPort = this.#nodes.bootstrap.some(({ port }) => port === node.port);
    return isOn && !isBootstrapPort && this.#nodes.metadata.brokers.has(node.id) ? this.#guard.clusterId : undefined;
  }

  /** The broker at a node's address, when a tunnel may lead to another one. */
  brokerToVerify(node: Node): Node | undefined {
    const brokers = this.#nodes.metadata.brokers;
    const { tunnels, values } = this.#config;
    if (node.id < 0 || brokers.size < 2 || tunnelTo(tunnels, node) === undefined) return undefined;
    if (!values.boolean('metadata.cluster.check.enable')) return undefined;
    // The connection to a coordinator has an id that no broker has.
    return brokers.get(node.id) ?? [...brokers.values()].find((broker) => isSameAddress(broker, node));
  }

  /** Rejects when the address leads to another broker. */
  async openToBroker(node: Node, attempt: ConnectAttempt): Promise<{ connection: Connection; isVerified: boolean }> {
    const [config, guard] = [this.#config, this.#guard];
    const open = (clusterId?: string) => openConnection(node, config, this.#environment, { ...attempt, clusterId });
    const broker = this.brokerToVerify(node);
    const reject = async (connection: Connection, expected: Node): Promise<never> => {
      // It may belong to another cluster.
      (await this.verifyCluster(connection)).close();
      const text = wrongBrokerText(expected, config.tunnels);
      guard.misrouted.set(expected.id, expected);
      guard.warn(`${text}. ${WRONG_BROKER_HINT}`);
      throw disconnectError(text, undefined, 'other-broker');
    };
    const connection = await open(attempt.clusterId).catch(async (error: unknown) =>
      hasReason(error, 'other-broker') ? reject(await open(), node) : Promise.reject(error),
    );
    // Before SASL, a broker does not compare the ids.
    const comparesIds = connection.versions.requestVersion >= FIRST_VERSION_WITH_NODE_ID && !connection.hasResponded;
    const isVerified = comparesIds && attempt.clusterId !== undefined;
    if (broker !== undefined && !isVerified) {
      const isOther = await isOtherBroker(connection, broker.id, this.#nodes.metadata, config.requestTimeoutMs).catch(
        (error: unknown) => {
          connection.close();
          throw error;
        },
      );
      if (isOther) return reject(connection, broker);
    }
    guard.misrouted.delete(node.id);
    return { connection, isVerified };
  }

  /** Asks a node for its cluster before anything else. Closes the connection when that fails. */
  async verifyCluster(connection: Connection): Promise<Connection> {
    try {
      const identity = await fetchClusterIdentity(connection, this.#config);
      if (identity === undefined) return connection;
      const error =
        identity.clusterId === undefined ? undefined : this.checkClusterId(connection.node, identity.clusterId);
      if (error !== undefined) throw error;
      if (connection.node.id < 0) this.recordAdvertised(identity);
      await this.#guard.approve?.(identity);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  checkClusterId(node: Node, clusterId: string): PeerError | undefined {
    return this.#guard.checkClusterId(
      node,
      clusterId,
      !this.#nodes.bootstrap.some((bootstrapNode) => isSameAddress(bootstrapNode, node)),
    );
  }

  recordAdvertised({ brokers }: ClusterIdentity): void {
    this.#guard.reachability?.onAdvertised({
      bootstrap: this.#nodes.bootstrap,
      brokers,
      tunnels: this.#config.tunnels,
    });
  }
}
