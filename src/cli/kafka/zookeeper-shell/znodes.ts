/** Presents a cluster's metadata as the znodes that Kafka 2.8 kept. KRaft has no creation times, so timestamps are 0. */
import { describeMetadataQuorum } from '../../../client/admin/cluster/quorum.ts';
import { ConfigResourceType, ConfigSource, describeConfigs } from '../../../client/admin/configs.ts';
import { fullMetadata } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { hostAndPort } from '../../../common/base/hosts.ts';

/** The data of the znodes by their paths. Parents without data are implied. */
export type Znodes = Map<string, unknown>;

/** The supported paths, whether or not the znode exists. */
export const SUPPORTED_PATH =
  /^(?:\/brokers(?:\/(?:ids|topics)(?:\/.+)?)?|\/config(?:\/topics(?:\/.+)?)?|\/cluster(?:\/id)?|\/controller(?:_epoch)?)?$/;

export function emptyClusterZnodes(): Znodes {
  return new Map(['/brokers/ids', '/brokers/topics', '/config/topics'].map((path) => [path, null]));
}

async function overridesOf(admin: KafkaClient, name: string): Promise<object> {
  const [described] = await describeConfigs(admin, [{ type: ConfigResourceType.TOPIC, name }]);
  if (described?.error !== undefined) throw described.error;
  const overrides = (described?.entries ?? []).filter(({ source }) => source === ConfigSource.DYNAMIC_TOPIC_CONFIG);
  return { version: 1, config: Object.fromEntries(overrides.map((entry) => [entry.name, entry.value])) };
}

/** Data that needs an extra request is complete only for the znode at `requestedPath`. */
export async function readZnodes(admin: KafkaClient, protocol: string, requestedPath: string): Promise<Znodes> {
  const { brokers, topics, clusterId } = await fullMetadata(admin);
  const quorum = /^\/controller|\/state$/.test(requestedPath) ? await describeMetadataQuorum(admin) : undefined;
  const ids = brokers.map(({ nodeId }) => nodeId);
  // Scripts look the controller up among the brokers, so the lowest one stands in for a dedicated controller.
  const brokerid = ids.find((id) => id === quorum?.leaderId) ?? Math.min(...ids);
  const znodes = emptyClusterZnodes()
    .set('/cluster/id', { version: '1', id: clusterId })
    .set('/controller', { version: 1, brokerid, timestamp: '0' })
    .set('/controller_epoch', quorum?.leaderEpoch);
  for (const { nodeId, host, port, rack } of brokers)
    znodes.set(`/brokers/ids/${nodeId}`, {
      features: {},
      listener_security_protocol_map: { [protocol]: protocol },
      endpoints: [`${protocol}://${hostAndPort(host, port)}`],
      rack: rack ?? undefined,
      jmx_port: -1,
      port,
      host,
      version: 5,
      timestamp: '0',
    });
  for (const { name, topicId, partitions } of topics) {
    const configPath = `/config/topics/${name}`;
    znodes.set(configPath, configPath === requestedPath ? await overridesOf(admin, name ?? '') : null);
    znodes.set(`/brokers/topics/${name}`, {
      partitions: Object.fromEntries(
        partitions.map(({ partitionIndex, replicaNodes }) => [partitionIndex, replicaNodes]),
      ),
      topic_id: topicId,
      adding_replicas: {},
      removing_replicas: {},
      version: 3,
    });
    for (const { partitionIndex, leaderId, leaderEpoch, isrNodes } of partitions)
      znodes.set(`/brokers/topics/${name}/partitions/${partitionIndex}/state`, {
        controller_epoch: quorum?.leaderEpoch,
        leader: leaderId,
        version: 1,
        leader_epoch: leaderEpoch,
        isr: isrNodes,
      });
  }
  return znodes;
}
