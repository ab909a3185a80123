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

export type { PublicFinding as Finding } from './admin/doctor/types.ts';
export { KafkaError } from './common/base/kafka-error.ts';
export type { Logger } from './common/base/logger.ts';
export type { ContainerAddresses } from './local/cluster/container-addresses.ts';
export { ClusterError, type NodeRole } from './local/cluster/layout.ts';
export type { ClusterNode } from './local/cluster/node-control.ts';
export type { NodeState } from './local/cluster/processes/node-process.ts';
export type { ClusterTopic } from './local/cluster/running-cluster.ts';
export type { ClearOptions } from './services/test-api/clear.ts';
export type { ClientOptions } from './services/test-api/client-options.ts';
export type {
  FaultRule,
  FaultState,
  RecordedRequest,
  RequestChoice,
  RequestFilter,
} from './services/test-api/faults/types.ts';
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
} from './services/test-api/force/types.ts';
export type { GroupExpectation, GroupWaitResult, SkippedRecords } from './services/test-api/groups/status.ts';
export type { Content, ReadOptions, RecordToWrite, StoredRecord } from './services/test-api/records/records.ts';
export type {
  Seed,
  SeedGroup,
  SeedRecord,
  SeedResult,
  SeedSchema,
  SeedTopic,
} from './services/test-api/seeds/types.ts';
export type { RememberOptions, Restored, RestoreOptions } from './services/test-api/snapshots/types.ts';
export type { WaitOptions } from './services/test-api/waiting.ts';
export type { Fault } from './testing/fault-helpers.ts';
export type { FaultOptions } from './testing/options.ts';
export type { AclRule, SecurityOptions } from './testing/security-options.ts';
export { type Broker, type StartBrokerOptions, startBroker } from './testing/start-broker.ts';
export { type RunningCluster, type StartClusterOptions, startCluster } from './testing/start-cluster.ts';
export type { SuiteHelpers } from './testing/suite-helpers.ts';
export type { TopicDefinition } from './testing/topics.ts';
