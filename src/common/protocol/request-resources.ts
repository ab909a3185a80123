/** The fields in which the requests of clients, and their responses, name groups, transactional ids, topics and partitions. */

/** The names of nested array fields, outermost first. The elements of `outer` are neither groups nor topics. */
export interface ResourceFields {
  readonly outer?: string;
  readonly groups?: string;
  readonly transactions?: string;
  readonly topics?: string;
  readonly partitions?: string;
}

/** The resource arrays of an API. Of several entries, a version uses the one whose outermost array it has. */
export interface ApiResourceFields {
  readonly request: readonly ResourceFields[];
  /** Empty when the response has no per-resource error codes. */
  readonly response: readonly ResourceFields[];
  readonly isReadOnly: boolean;
}

function topicFields(topics: string, partitions?: string): ResourceFields[] {
  return [partitions === undefined ? { topics } : { topics, partitions }];
}

function groupTopicFields(partitions: string): ResourceFields[] {
  return [{ groups: 'groups', topics: 'topics', partitions }];
}

const mutatingApi = (request: ResourceFields[], response = request): ApiResourceFields => ({
  request,
  response,
  isReadOnly: false,
});
const readOnlyApi = (request: ResourceFields[], response = request): ApiResourceFields => ({
  request,
  response,
  isReadOnly: true,
});

const TOPICS = topicFields('topics', 'partitions');
const INDEXES = topicFields('topics', 'partitionIndexes');
const RESPONSES = topicFields('responses', 'partitions');
const DESCRIBED_GROUPS = readOnlyApi([{ groups: 'groupIds' }], [{ groups: 'groups' }]);

/** The APIs with lists of groups, transactional ids or topics, by name. */
export const RESOURCE_FIELDS_BY_API: ReadonlyMap<string, ApiResourceFields> = new Map(
  Object.entries({
    Produce: mutatingApi(topicFields('topicData', 'partitionData'), topicFields('responses', 'partitionResponses')),
    Fetch: readOnlyApi(TOPICS, RESPONSES),
    ListOffsets: readOnlyApi(TOPICS),
    // It may create the topics.
    Metadata: mutatingApi(topicFields('topics'), TOPICS),
    OffsetCommit: mutatingApi(TOPICS),
    OffsetFetch: readOnlyApi(
      [...INDEXES, ...groupTopicFields('partitionIndexes')],
      [...TOPICS, ...groupTopicFields('partitions')],
    ),
    FindCoordinator: readOnlyApi([{ groups: 'coordinatorKeys' }], [{ groups: 'coordinators' }]),
    DescribeGroups: readOnlyApi([{ groups: 'groups' }]),
    CreateTopics: mutatingApi(topicFields('topics')),
    DeleteTopics: mutatingApi([...topicFields('topics'), ...topicFields('topicNames')], topicFields('responses')),
    DeleteRecords: mutatingApi(TOPICS),
    OffsetForLeaderEpoch: readOnlyApi(TOPICS),
    AddPartitionsToTxn: mutatingApi(
      topicFields('v3AndBelowTopics', 'partitions'),
      topicFields('resultsByTopicV3AndBelow', 'resultsByPartition'),
    ),
    TxnOffsetCommit: mutatingApi(TOPICS),
    DescribeConfigs: readOnlyApi(topicFields('resources'), topicFields('results')),
    AlterConfigs: mutatingApi(topicFields('resources'), topicFields('responses')),
    AlterReplicaLogDirs: mutatingApi(
      [{ outer: 'dirs', topics: 'topics', partitions: 'partitions' }],
      topicFields('results', 'partitions'),
    ),
    DescribeLogDirs: readOnlyApi(TOPICS, []),
    CreatePartitions: mutatingApi(topicFields('topics'), topicFields('results')),
    DeleteGroups: mutatingApi([{ groups: 'groupsNames' }], [{ groups: 'results' }]),
    ElectLeaders: mutatingApi(
      topicFields('topicPartitions', 'partitions'),
      topicFields('replicaElectionResults', 'partitionResult'),
    ),
    IncrementalAlterConfigs: mutatingApi(topicFields('resources'), topicFields('responses')),
    AlterPartitionReassignments: mutatingApi(TOPICS, RESPONSES),
    ListPartitionReassignments: readOnlyApi(INDEXES, []),
    OffsetDelete: mutatingApi(TOPICS),
    DescribeProducers: readOnlyApi(INDEXES, TOPICS),
    DescribeTransactions: readOnlyApi([{ transactions: 'transactionalIds' }], [{ transactions: 'transactionStates' }]),
    ConsumerGroupDescribe: DESCRIBED_GROUPS,
    DescribeTopicPartitions: readOnlyApi(topicFields('topics'), TOPICS),
    ShareGroupDescribe: DESCRIBED_GROUPS,
    ShareFetch: mutatingApi(TOPICS, RESPONSES),
    ShareAcknowledge: mutatingApi(TOPICS, RESPONSES),
    StreamsGroupDescribe: DESCRIBED_GROUPS,
    DescribeShareGroupOffsets: readOnlyApi(groupTopicFields('partitions')),
    AlterShareGroupOffsets: mutatingApi(TOPICS, RESPONSES),
    DeleteShareGroupOffsets: mutatingApi(topicFields('topics'), topicFields('responses')),
  }),
);

/** The APIs with one `groupId` for the whole request. */
const SINGLE_GROUP_APIS: ReadonlySet<string> = new Set([
  ...['OffsetCommit', 'JoinGroup', 'Heartbeat', 'LeaveGroup', 'SyncGroup', 'AddOffsetsToTxn', 'TxnOffsetCommit'],
  ...['OffsetDelete', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat', 'ShareFetch', 'ShareAcknowledge'],
  ...['StreamsGroupHeartbeat', 'AlterShareGroupOffsets', 'DeleteShareGroupOffsets'],
  'StreamsGroupTopologyDescriptionUpdate',
]);

/** The APIs with one transactional id for the whole request. The keys of FindCoordinator may be such ids, too. */
const TRANSACTIONAL_APIS: ReadonlySet<string> = new Set([
  ...['Produce', 'InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn'],
  'FindCoordinator',
]);

/** True when the requests of an API are about groups, transactional ids, topics or partitions. */
export function apiHasResource(api: string, kind: Exclude<keyof ResourceFields, 'outer'>): boolean {
  if (kind === 'transactions' && TRANSACTIONAL_APIS.has(api)) return true;
  if (kind === 'groups' && SINGLE_GROUP_APIS.has(api)) return true;
  const apiFields = RESOURCE_FIELDS_BY_API.get(api);
  return apiFields !== undefined && [...apiFields.request, ...apiFields.response].some((fields) => kind in fields);
}

export const INTER_NODE_APIS: ReadonlySet<string> = new Set([
  ...['LeaderAndIsr', 'StopReplica', 'UpdateMetadata', 'ControlledShutdown', 'WriteTxnMarkers', 'Vote'],
  ...['BeginQuorumEpoch', 'EndQuorumEpoch', 'AlterPartition', 'Envelope', 'FetchSnapshot', 'BrokerRegistration'],
  ...['BrokerHeartbeat', 'AllocateProducerIds', 'ControllerRegistration', 'AssignReplicasToDirs', 'UpdateRaftVoter'],
  ...['InitializeShareGroupState', 'ReadShareGroupState', 'WriteShareGroupState', 'DeleteShareGroupState'],
  'ReadShareGroupStateSummary',
]);

/** AddPartitionsToTxn is a request of brokers from this version on. */
const FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS = 4;

/** True for a request that only a node sends, whatever its client id is. Nodes of Apache Kafka may be in the cluster. */
export function isInterNodeRequest(api: string, version: number, body: Readonly<Record<string, unknown>>): boolean {
  if (api === 'AddPartitionsToTxn') return version >= FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS;
  if (api !== 'Fetch') return INTER_NODE_APIS.has(api);
  return (
    Number(body['replicaId']) >= 0 || Number((body['replicaState'] as typeof body | undefined)?.['replicaId']) >= 0
  );
}
