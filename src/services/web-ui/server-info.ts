import { connectOptions } from '../../admin/inspect/format.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { READ_ONLY_SETTING } from '../../client/read-only.ts';
import { packageVersion } from '../../common/base/package-version.ts';
import { schemeOf } from '../../http/scheme.ts';
import { permissionOf } from '../test-api/http/context.ts';
import type { ServerInfo, ServerInfoJson } from './api.ts';
import type { RouteFactory, WebUiContext } from './context.ts';

/** The first request of the web UI: the broker, its version, and what the web UI can show of it. */
export const serverInfoRoutes: RouteFactory = (context) => [
  { method: 'GET', path: '/_/hello', handle: async () => ({ json: await readServerInfo(context) }) },
];

async function readServerInfo(context: WebUiContext): Promise<ServerInfoJson> {
  const { broker, bootstrapServers, clusterDirectory } = context;
  const clusterId = broker?.clusterId ?? (await describeCluster(await context.admin())).clusterId;
  const { isLimited, onTopic } = await context.permissions();
  const readOnlyProfile = context.clientProperties.get(READ_ONLY_SETTING) ?? null;
  return {
    version: packageVersion(),
    name: context.name() ?? readOnlyProfile,
    bootstrapServers,
    clusterId,
    nodeId: broker?.node.nodeId ?? null,
    // True when the web UI is embedded in a broker.
    isInside: broker !== undefined,
    isLimited,
    readOnlyProfile,
    hasFaults: clusterDirectory !== undefined,
    allowsControl: permissionOf(context).isForAll,
    hasSchemas:
      broker !== undefined ||
      context.externalRegistry !== undefined ||
      (onTopic('READ', '_schemas') && (await hasSchemasTopic(context))),
    command: context.commandPrefix.command,
    connectOptions: connectOptions(context.commandPrefix),
    otherPages: otherWebUis(context),
    firstCommands: gettingStartedCommands(context),
  };
}

/** True when an external cluster has a schema registry's `_schemas` topic. */
async function hasSchemasTopic(context: WebUiContext): Promise<boolean> {
  const topics = await listTopics(await context.admin(), { listInternal: true });
  return topics.some(({ name }) => name === '_schemas');
}

export function otherWebUis({ broker, clusterDirectory }: WebUiContext): ServerInfo['otherWebUis'] {
  if (broker === undefined || clusterDirectory === undefined) return [];
  const { firstListener: first, node } = broker;
  return [...broker.metadata.brokers.values()].flatMap((other) => {
    const address = other.listeners.find((listener) => listener.name === first.name);
    const isOther = other.id !== node.nodeId && address !== undefined;
    return isOther ? [{ nodeId: other.id, url: `${schemeOf(first)}://${address.host}:${address.port}` }] : [];
  });
}

function gettingStartedCommands({ bootstrapServers, commandPrefix }: WebUiContext): string[] {
  const { command } = commandPrefix;
  // The CLI finds a broker on the default port by itself.
  const isDefaultTarget = /:9092$/.test(bootstrapServers) && commandPrefix.options?.length === 0;
  const server = isDefaultTarget ? '' : ` ${connectOptions(commandPrefix)}`;
  return [
    `${command} topics create${server} first-topic -p 3`,
    `${command} produce${server} first-topic`,
    `${command} consume${server} first-topic`,
  ];
}
