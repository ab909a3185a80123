/**
 * The public API of ottla: a Kafka broker inside this process, or a cluster with one process for each node.
 *
 *     const broker = await startBroker({ topics: [{ name: 'orders', partitions: 3 }] });
 *     // … any Kafka client, with broker.bootstrapServers …
 *     await broker.close();
 *
 *     const cluster = await startCluster({ brokers: 3, topics: ['orders'] });
 *     await cluster.kill(1);
 *     // … the client continues with the other brokers …
 *     await cluster.close();
 */

export { KafkaError } from './base/kafka-error.ts';
export type { Logger } from './base/logger.ts';
export { ClusterError, type NodeRole } from './cluster/layout.ts';
export type { NodeState } from './cluster/processes/node-process.ts';
export type { ClusterNode, ClusterTopic } from './cluster/running-cluster.ts';
export type { GroupExpectation } from './control/groups.ts';
export type { Content, RecordToWrite, StoredRecord } from './control/records/records.ts';
export type { ClearOptions, FaultOptions } from './testing/options.ts';
export type { AclRule, ClientOptions, SecurityOptions } from './testing/security-options.ts';
export { type Broker, type StartBrokerOptions, startBroker } from './testing/start-broker.ts';
export { type RunningCluster, type StartClusterOptions, startCluster } from './testing/start-cluster.ts';
export type { SuiteHelpers, WaitOptions } from './testing/suite-helpers.ts';
export type { TopicDefinition } from './testing/topics.ts';
