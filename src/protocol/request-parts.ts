/** The fields in which the requests of clients, and their responses, name groups, transactional ids, topics and partitions. */

/** The names of nested array fields, outermost first. The elements of `outer` are neither groups nor topics. */
export interface PartLists {
  readonly outer?: string;
  readonly groups?: string;
  readonly transactions?: string;
  readonly topics?: string;
  readonly partitions?: string;
}

/** The resource arrays of an API. Of several entries, a version uses the one whose outermost array it has. */
export interface ApiParts {
  readonly request: readonly PartLists[];
  /** Empty when the response has no per-resource error codes. */
  readonly response: readonly PartLists[];
  readonly onlyReads: boolean;
}

function lists(topics: string, partitions?: string): PartLists[] {
  return [partitions === undefined ? { topics } : { topics, partitions }];
}

function inGroups(partitions: string): PartLists[] {
  return [{ groups: 'groups', topics: 'topics', partitions }];
}

const writes = (request: PartLists[], response = request): ApiParts => ({ request, response, onlyReads: false });
const reads = (request: PartLists[], response = request): ApiParts => ({ request, response, onlyReads: true });

const TOPICS = lists('topics', 'partitions');
const INDEXES = lists('topics', 'partitionIndexes');
const RESPONSES = lists('responses', 'partitions');
const DESCRIBED_GROUPS = reads([{ groups: 'groupIds' }], [{ groups: 'groups' }]);

/** The APIs with lists of groups, transactional ids or topics, by name. */
export const API_PARTS: ReadonlyMap<string, ApiParts> = new Map(
  Object.entries({
    Produce: writes(lists('topicData', 'partitionData'), lists('responses', 'partitionResponses')),
    Fetch: reads(TOPICS, RESPONSES),
    ListOffsets: reads(TOPICS),
    // It may create the topics.
    Metadata: writes(lists('topics'), TOPICS),
    OffsetCommit: writes(TOPICS),
    OffsetFetch: reads([...INDEXES, ...inGroups('partitionIndexes')], [...TOPICS, ...inGroups('partitions')]),
    FindCoordinator: reads([{ groups: 'coordinatorKeys' }], [{ groups: 'coordinators' }]),
    DescribeGroups: reads([{ groups: 'groups' }]),
    CreateTopics: writes(lists('topics')),
    DeleteTopics: writes([...lists('topics'), ...lists('topicNames')], lists('responses')),
    DeleteRecords: writes(TOPICS),
    OffsetForLeaderEpoch: reads(TOPICS),
    AddPartitionsToTxn: writes(
      lists('v3AndBelowTopics', 'partitions'),
      lists('resultsByTopicV3AndBelow', 'resultsByPartition'),
    ),
    TxnOffsetCommit: writes(TOPICS),
    DescribeConfigs: reads(lists('resources'), lists('results')),
    AlterConfigs: writes(lists('resources'), lists('responses')),
    AlterReplicaLogDirs: writes(
      [{ outer: 'dirs', topics: 'topics', partitions: 'partitions' }],
      lists('results', 'partitions'),
    ),
    DescribeLogDirs: reads(TOPICS, []),
    CreatePartitions: writes(lists('topics'), lists('results')),
    DeleteGroups: writes([{ groups: 'groupsNames' }], [{ groups: 'results' }]),
    ElectLeaders: writes(lists('topicPartitions', 'partitions'), lists('replicaElectionResults', 'partitionResult')),
    IncrementalAlterConfigs: writes(lists('resources'), lists('responses')),
    AlterPartitionReassignments: writes(TOPICS, RESPONSES),
    ListPartitionReassignments: reads(INDEXES, []),
    OffsetDelete: writes(TOPICS),
    DescribeProducers: reads(INDEXES, TOPICS),
    DescribeTransactions: reads([{ transactions: 'transactionalIds' }], [{ transactions: 'transactionStates' }]),
    ConsumerGroupDescribe: DESCRIBED_GROUPS,
    DescribeTopicPartitions: reads(lists('topics'), TOPICS),
    ShareGroupDescribe: DESCRIBED_GROUPS,
    ShareFetch: writes(TOPICS, RESPONSES),
    ShareAcknowledge: writes(TOPICS, RESPONSES),
    StreamsGroupDescribe: DESCRIBED_GROUPS,
    DescribeShareGroupOffsets: reads(inGroups('partitions')),
    AlterShareGroupOffsets: writes(TOPICS, RESPONSES),
    DeleteShareGroupOffsets: writes(lists('topics'), lists('responses')),
  }),
);

/** The APIs with one `groupId` for the whole request. */
const APIS_OF_ONE_GROUP: ReadonlySet<string> = new Set([
  ...['OffsetCommit', 'JoinGroup', 'Heartbeat', 'LeaveGroup', 'SyncGroup', 'AddOffsetsToTxn', 'TxnOffsetCommit'],
  ...['OffsetDelete', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat', 'ShareFetch', 'ShareAcknowledge'],
  ...['StreamsGroupHeartbeat', 'AlterShareGroupOffsets', 'DeleteShareGroupOffsets'],
  'StreamsGroupTopologyDescriptionUpdate',
]);

/** The APIs with one transactional id for the whole request. The keys of FindCoordinator may be such ids, too. */
const APIS_OF_TRANSACTIONS: ReadonlySet<string> = new Set([
  ...['Produce', 'InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'],
  'FindCoordinator',
]);

/** True when the requests of an API are about groups, transactional ids, topics or partitions. */
export function isAbout(api: string, kind: Exclude<keyof PartLists, 'outer'>): boolean {
  if (kind === 'transactions' && APIS_OF_TRANSACTIONS.has(api)) return true;
  if (kind === 'groups' && APIS_OF_ONE_GROUP.has(api)) return true;
  const parts = API_PARTS.get(api);
  return parts !== undefined && [...parts.request, ...parts.response].some((found) => kind in found);
}

export const NODE_APIS: ReadonlySet<string> = new Set([
  ...['LeaderAndIsr', 'StopReplica', 'UpdateMetadata', 'ControlledShutdown', 'WriteTxnMarkers', 'Vote'],
  ...['BeginQuorumEpoch', 'EndQuorumEpoch', 'AlterPartition', 'Envelope', 'FetchSnapshot', 'BrokerRegistration'],
  ...['BrokerHeartbeat', 'AllocateProducerIds', 'ControllerRegistration', 'AssignReplicasToDirs', 'UpdateRaftVoter'],
  ...['InitializeShareGroupState', 'ReadShareGroupState', 'WriteShareGroupState', 'DeleteShareGroupState'],
  'ReadShareGroupStateSummary',
]);

/** AddPartitionsToTxn is a request of brokers from this version on. */
const FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS = 4;

/** True for a request that only a node sends, whatever its client id is. Nodes of Apache Kafka may be in the cluster. */
export function isFromNode(api: string, version: number, body: Readonly<Record<string, unknown>>): boolean {
  if (api === 'AddPartitionsToTxn') return version >= FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS;
  if (api !== 'Fetch') return NODE_APIS.has(api);
  return (
    Number(body['replicaId']) >= 0 || Number((body['replicaState'] as typeof body | undefined)?.['replicaId']) >= 0
  );
}
