import { join } from 'node:path';
import { afterEach } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { BrokerEnvironment } from '../../../src/server/broker/config/environment.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { connectTo, type KafkaConnection } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';

/** The settings of one node of a test cluster. */
export interface TestNode {
  readonly id: number;
  readonly roles: string;
  readonly properties?: Readonly<Record<string, string>>;
  readonly environment?: Partial<BrokerEnvironment>;
  readonly onFatal?: (error: unknown) => void;
}

const DIRECTORY_IDS = ['AAAAAAAAAAAAAAAAAAABAQ', 'AAAAAAAAAAAAAAAAAAABAg', 'AAAAAAAAAAAAAAAAAAABAw'];
export const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAABAA';

/** Short timeouts, so that an election takes only a fraction of a second. */
const QUICK = {
  'controller.quorum.election.timeout.ms': '150',
  'controller.quorum.election.backoff.max.ms': '100',
  'controller.quorum.fetch.timeout.ms': '500',
  'broker.heartbeat.interval.ms': '100',
  'broker.session.timeout.ms': '1000',
};

/** Waits until each of the nodes has applied all metadata that any of them has now. */
export async function settle(nodes: Iterable<BrokerServer>): Promise<void> {
  const views = [...nodes].map(({ view }) => view);
  const newest = Math.max(...views.map((view) => view.metadataOffset()));
  await until('all nodes have the newest metadata', () => views.every((view) => view.metadataOffset() >= newest));
}

/** Runs several nodes in this process, with real sockets, and closes them after each test. */
export function clusters(clock = systemClock) {
  const opened = new Set<BrokerServer>();
  const connections: KafkaConnection[] = [];
  const directories: string[] = [];
  afterEach(async () => {
    for (const connection of connections.splice(0)) connection.close();
    // Brokers first: their shutdown needs a controller.
    const nodes = [...opened];
    opened.clear();
    await Promise.all(nodes.filter(({ node }) => node.roles.has('broker')).map((node) => node.close()));
    await Promise.all(nodes.map((node) => node.close()));
    for (const directory of directories.splice(0)) removeTempDir(directory);
  });

  /**
   * Plans a cluster whose controllers are its first voters; nothing is started yet.
   * @param isStatic true when controller.quorum.voters names the controllers (kraft.version 0)
   */
  const plan = async (nodes: readonly TestNode[], isStatic = false) => {
    const directory = createTempDir();
    directories.push(directory);
    const controllers = nodes.filter(({ roles }) => roles.includes('controller'));
    // A stopped node stays in the metadata. With port 0, a broker of another test could get its port, and answer in its place.
    const ports = new Map<number, number>();
    for (const { id } of nodes) ports.set(id, await freePort());
    const initialControllers = controllers.map(({ id }, i) => {
      return { id, host: 'localhost', port: ports.get(id) ?? 0, directoryId: DIRECTORY_IDS[i] ?? '' };
    });
    const servers = initialControllers.map(({ host, port }) => `${host}:${port}`).join(',');
    const voters = initialControllers.map(({ id, host, port }) => `${id}@${host}:${port}`).join(',');
    const propertiesOf = ({ id, roles, properties = {} }: TestNode): Map<string, string> => {
      const broker = roles.includes('broker') ? [`PLAINTEXT://localhost:${(ports.get(id) ?? 0) + 1}`] : [];
      const controller = roles.includes('controller') ? [`CONTROLLER://localhost:${ports.get(id)}`] : [];
      return new Map(
        Object.entries({
          'node.id': String(id),
          'process.roles': roles,
          listeners: [...broker, ...controller].join(','),
          'controller.listener.names': 'CONTROLLER',
          ...(isStatic ? { 'controller.quorum.voters': voters } : { 'controller.quorum.bootstrap.servers': servers }),
          'log.dirs': join(directory, String(id)),
          ...QUICK,
          ...properties,
        }),
      );
    };
    /** Starts a node; resolves when it is ready, and its own metadata say so. */
    const start = async (id: number): Promise<BrokerServer> => {
      const node = nodes.find((one) => one.id === id);
      if (node === undefined) throw new RangeError(`no node ${id} is planned`);
      const server = await BrokerServer.start({
        properties: propertiesOf(node),
        clusterId: CLUSTER_ID,
        ...(node.roles.includes('controller') && !isStatic ? { initialControllers } : {}),
        environment: { clock, ...node.environment },
        ...(node.onFatal === undefined ? {} : { onFatal: node.onFatal }),
        onOpened: (server) => opened.add(server),
      });
      if (node.roles.includes('broker'))
        await until('the broker sees itself unfenced', () => server.view.metadata.brokers.get(id)?.fenced === false);
      return server;
    };
    return { start, ports, directory };
  };

  /** Starts all nodes at once. Returns them by id, when they know each other. */
  const startAll = async (nodes: readonly TestNode[]): Promise<Map<number, BrokerServer>> => {
    const { start } = await plan(nodes);
    const servers = new Map(await Promise.all(nodes.map(async ({ id }) => [id, await start(id)] as const)));
    await settle(servers.values());
    return servers;
  };

  /** Connects to a listener of a node, by default its first one. */
  const connect = async (node: BrokerServer, listenerName?: string): Promise<KafkaConnection> => {
    const connection = await connectTo(`localhost:${node.port(listenerName)}`);
    connections.push(connection);
    return connection;
  };
  /** Closes all nodes, also those whose start has not finished. */
  const closeAll = async (): Promise<void> => {
    await until('a node is open', () => opened.size > 0);
    await Promise.all([...opened].map((node) => node.close()));
  };
  return { plan, startAll, connect, closeAll };
}

export const THREE_COMBINED: readonly TestNode[] = [1, 2, 3].map((id) => ({ id, roles: 'broker,controller' }));
