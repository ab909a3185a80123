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
export type { ContainerAddresses } from './cluster/container-addresses.ts';
export { ClusterError, type NodeRole } from './cluster/layout.ts';
export type { ClusterNode } from './cluster/node-control.ts';
export type { NodeState } from './cluster/processes/node-process.ts';
export type { ClusterTopic } from './cluster/running-cluster.ts';
export type { ClearOptions } from './control/clear.ts';
export type { ClientOptions } from './control/client-options.ts';
export type { FaultRule, FaultState, RecordedRequest, RequestChoice, RequestFilter } from './control/faults/types.ts';
export type {
  Cleanup,
  CoordinatorMove,
  ExpiredLocks,
  ExpiredTransaction,
  ForceCalls,
  GroupMember,
  LeaderMove,
  MemberChoice,
  PassedTime,
  Rebalance,
} from './control/force/types.ts';
export type { GroupExpectation, GroupWaitResult, SkippedRecords } from './control/groups/status.ts';
export type { Content, ReadOptions, RecordToWrite, StoredRecord } from './control/records/records.ts';
export type { Seed, SeedGroup, SeedRecord, SeedResult, SeedSchema, SeedTopic } from './control/seeds/types.ts';
export type { RememberOptions, Restored, RestoreOptions } from './control/states/types.ts';
export type { WaitOptions } from './control/waiting.ts';
export type { PublicFinding as Finding } from './doctor/types.ts';
export type { Fault } from './testing/fault-helpers.ts';
export type { FaultOptions } from './testing/options.ts';
export type { AclRule, SecurityOptions } from './testing/security-options.ts';
export { type Broker, type StartBrokerOptions, startBroker } from './testing/start-broker.ts';
export { type RunningCluster, type StartClusterOptions, startCluster } from './testing/start-cluster.ts';
export type { SuiteHelpers } from './testing/suite-helpers.ts';
export type { TopicDefinition } from './testing/topics.ts';
