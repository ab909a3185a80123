import { describeCluster } from '../client/admin/cluster/cluster.ts';
import { listTopics } from '../client/admin/topics/list-topics.ts';
import { connectOptions } from '../doctor/words.ts';
import { schemeOf } from '../http/cross-site.ts';
import type { Hello } from './api.ts';
import type { PageContext, PagePart } from './context.ts';

/** The first answer: who is there? */
export const hello: PagePart = (context) => [
  { method: 'GET', path: '/_/hello', handle: async () => ({ json: await describeUs(context) }) },
];

async function describeUs(context: PageContext): Promise<Hello> {
  const { broker, bootstrapServers, version, clusterDirectory } = context;
  const clusterId = broker?.clusterId ?? (await describeCluster(await context.admin())).clusterId;
  const { isLimited, onTopic } = await context.allowed();
  return {
    version,
    bootstrapServers,
    clusterId,
    nodeId: broker?.node.nodeId ?? null,
    isInside: broker !== undefined,
    isLimited,
    hasFaults: clusterDirectory !== undefined,
    hasSchemas: broker !== undefined || (onTopic('READ', '_schemas') && (await hasSchemasTopic(context))),
    command: context.command,
    connectOptions: connectOptions(context.terminal),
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
  const first = listeners.find(({ type }) => type === 'broker');
  return [...broker.metadata.brokers.values()].flatMap((other) => {
    const address = other.listeners.find((listener) => listener.name === first?.name);
    const isOther = other.id !== nodeId && address !== undefined;
    return isOther ? [{ nodeId: other.id, url: `${schemeOf(first)}://${address.host}:${address.port}` }] : [];
  });
}

function firstCommands({ command, bootstrapServers, terminal }: PageContext): string[] {
  // The tools find a broker at the usual port by themselves.
  const isFound = /:9092$/.test(bootstrapServers) && terminal.options?.length === 0;
  const server = isFound ? '' : ` ${connectOptions(terminal)}`;
  return [
    `${command} topics${server} --create --topic first-topic --partitions 3`,
    `${command} produce${server} first-topic`,
    `${command} consume${server} first-topic`,
  ];
}
