import { describeCluster } from '../client/admin/cluster.ts';
import { listTopics } from '../client/admin/topics.ts';
import type { Hello } from './api.ts';
import type { PageContext, PagePart } from './context.ts';

/** The first answer: who is there? */
export const hello: PagePart = (context) => [
  { method: 'GET', path: '/_/hello', handle: async () => ({ json: await describeUs(context) }) },
];

async function describeUs(context: PageContext): Promise<Hello> {
  const { broker, bootstrapServers, version, clusterDirectory } = context;
  const clusterId = broker?.clusterId ?? (await describeCluster(await context.admin())).clusterId;
  return {
    version,
    bootstrapServers,
    clusterId,
    nodeId: broker?.node.nodeId ?? null,
    isInside: broker !== undefined,
    hasFaults: clusterDirectory !== undefined,
    hasSchemas: broker !== undefined || (await hasSchemasTopic(context)),
    command: context.command,
    otherPages: otherPages(context),
    firstCommands: firstCommands(context),
  };
}

/** True when the schema registry of another Kafka keeps its schemas there. */
async function hasSchemasTopic(context: PageContext): Promise<boolean> {
  const topics = await listTopics(await context.admin(), { listInternal: true });
  return topics.some(({ name }) => name === '_schemas');
}

export function otherPages({ broker, clusterDirectory }: PageContext): Hello['otherPages'] {
  if (broker === undefined || clusterDirectory === undefined) return [];
  const { listeners, nodeId } = broker.node;
  const name = listeners.find(({ type }) => type === 'broker')?.name;
  return [...broker.internals.loader.image.brokers.values()].flatMap((other) => {
    const address = other.listeners.find((listener) => listener.name === name);
    const isOther = other.id !== nodeId && address !== undefined;
    return isOther ? [{ nodeId: other.id, url: `http://${address.host}:${address.port}` }] : [];
  });
}

function firstCommands({ command, bootstrapServers }: PageContext): string[] {
  // The tools find a broker at the usual port by themselves.
  const server = /:9092$/.test(bootstrapServers) ? '' : ` --bootstrap-server ${bootstrapServers}`;
  return [
    `${command} topics${server} --create --topic first-topic --partitions 3`,
    `${command} produce${server} first-topic`,
    `${command} consume${server} first-topic`,
  ];
}
