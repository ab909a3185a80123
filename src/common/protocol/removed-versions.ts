import { ApiKey } from './api-keys.ts';

/** The client APIs whose first versions Kafka 4.0 has removed (KIP-896). In Kafka 3.9, each begins with version 0. */
export const APIS_WITH_REMOVED_VERSIONS: ReadonlySet<number> = new Set([
  ApiKey.Produce,
  ApiKey.Fetch,
  ApiKey.ListOffsets,
  ApiKey.OffsetCommit,
  ApiKey.OffsetFetch,
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.DescribeAcls,
  ApiKey.CreateAcls,
  ApiKey.DeleteAcls,
  ApiKey.DescribeConfigs,
  ApiKey.AlterReplicaLogDirs,
  ApiKey.DescribeLogDirs,
  ApiKey.CreateDelegationToken,
  ApiKey.RenewDelegationToken,
  ApiKey.ExpireDelegationToken,
  ApiKey.DescribeDelegationToken,
]);
