/** The schemas of all APIs, for `all.ts`. Other code imports the file of the API that it needs. */

export { produceRequest, produceResponse } from './00-produce.ts';
export { fetchRequest, fetchResponse } from './01-fetch.ts';
export { listOffsetsRequest, listOffsetsResponse } from './02-list-offsets.ts';
export { metadataRequest, metadataResponse } from './03-metadata.ts';
export { offsetCommitRequest, offsetCommitResponse } from './08-offset-commit.ts';
export { offsetFetchRequest, offsetFetchResponse } from './09-offset-fetch.ts';
export { findCoordinatorRequest, findCoordinatorResponse } from './10-find-coordinator.ts';
export { joinGroupRequest, joinGroupResponse } from './11-join-group.ts';
export { heartbeatRequest, heartbeatResponse } from './12-heartbeat.ts';
export { leaveGroupRequest, leaveGroupResponse } from './13-leave-group.ts';
export { syncGroupRequest, syncGroupResponse } from './14-sync-group.ts';
export { describeGroupsRequest, describeGroupsResponse } from './15-describe-groups.ts';
export { listGroupsRequest, listGroupsResponse } from './16-list-groups.ts';
export { saslHandshakeRequest, saslHandshakeResponse } from './17-sasl-handshake.ts';
export { apiVersionsRequest, apiVersionsResponse } from './18-api-versions.ts';
export { createTopicsRequest, createTopicsResponse } from './19-create-topics.ts';
export { deleteTopicsRequest, deleteTopicsResponse } from './20-delete-topics.ts';
export { deleteRecordsRequest, deleteRecordsResponse } from './21-delete-records.ts';
export { initProducerIdRequest, initProducerIdResponse } from './22-init-producer-id.ts';
export { offsetForLeaderEpochRequest, offsetForLeaderEpochResponse } from './23-offset-for-leader-epoch.ts';
export { addPartitionsToTxnRequest, addPartitionsToTxnResponse } from './24-add-partitions-to-txn.ts';
export { addOffsetsToTxnRequest, addOffsetsToTxnResponse } from './25-add-offsets-to-txn.ts';
export { endTxnRequest, endTxnResponse } from './26-end-txn.ts';
export { writeTxnMarkersRequest, writeTxnMarkersResponse } from './27-write-txn-markers.ts';
export { txnOffsetCommitRequest, txnOffsetCommitResponse } from './28-txn-offset-commit.ts';
export { describeAclsRequest, describeAclsResponse } from './29-describe-acls.ts';
export { createAclsRequest, createAclsResponse } from './30-create-acls.ts';
export { deleteAclsRequest, deleteAclsResponse } from './31-delete-acls.ts';
export { describeConfigsRequest, describeConfigsResponse } from './32-describe-configs.ts';
export { alterConfigsRequest, alterConfigsResponse } from './33-alter-configs.ts';
export { alterReplicaLogDirsRequest, alterReplicaLogDirsResponse } from './34-alter-replica-log-dirs.ts';
export { describeLogDirsRequest, describeLogDirsResponse } from './35-describe-log-dirs.ts';
export { saslAuthenticateRequest, saslAuthenticateResponse } from './36-sasl-authenticate.ts';
export { createPartitionsRequest, createPartitionsResponse } from './37-create-partitions.ts';
export { createDelegationTokenRequest, createDelegationTokenResponse } from './38-create-delegation-token.ts';
export { renewDelegationTokenRequest, renewDelegationTokenResponse } from './39-renew-delegation-token.ts';
export { expireDelegationTokenRequest, expireDelegationTokenResponse } from './40-expire-delegation-token.ts';
export { describeDelegationTokenRequest, describeDelegationTokenResponse } from './41-describe-delegation-token.ts';
export { deleteGroupsRequest, deleteGroupsResponse } from './42-delete-groups.ts';
export { electLeadersRequest, electLeadersResponse } from './43-elect-leaders.ts';
export { incrementalAlterConfigsRequest, incrementalAlterConfigsResponse } from './44-incremental-alter-configs.ts';
export {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from './45-alter-partition-reassignments.ts';
export {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from './46-list-partition-reassignments.ts';
export { offsetDeleteRequest, offsetDeleteResponse } from './47-offset-delete.ts';
export { describeClientQuotasRequest, describeClientQuotasResponse } from './48-describe-client-quotas.ts';
export { alterClientQuotasRequest, alterClientQuotasResponse } from './49-alter-client-quotas.ts';
export {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from './50-describe-user-scram-credentials.ts';
export {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from './51-alter-user-scram-credentials.ts';
export { voteRequest, voteResponse } from './52-vote.ts';
export { beginQuorumEpochRequest, beginQuorumEpochResponse } from './53-begin-quorum-epoch.ts';
export { endQuorumEpochRequest, endQuorumEpochResponse } from './54-end-quorum-epoch.ts';
export { describeQuorumRequest, describeQuorumResponse } from './55-describe-quorum.ts';
export { alterPartitionRequest, alterPartitionResponse } from './56-alter-partition.ts';
export { updateFeaturesRequest, updateFeaturesResponse } from './57-update-features.ts';
export { envelopeRequest, envelopeResponse } from './58-envelope.ts';
export { fetchSnapshotRequest, fetchSnapshotResponse } from './59-fetch-snapshot.ts';
export { describeClusterRequest, describeClusterResponse } from './60-describe-cluster.ts';
export { describeProducersRequest, describeProducersResponse } from './61-describe-producers.ts';
export { brokerRegistrationRequest, brokerRegistrationResponse } from './62-broker-registration.ts';
export { brokerHeartbeatRequest, brokerHeartbeatResponse } from './63-broker-heartbeat.ts';
export { unregisterBrokerRequest, unregisterBrokerResponse } from './64-unregister-broker.ts';
export { describeTransactionsRequest, describeTransactionsResponse } from './65-describe-transactions.ts';
export { listTransactionsRequest, listTransactionsResponse } from './66-list-transactions.ts';
export { allocateProducerIdsRequest, allocateProducerIdsResponse } from './67-allocate-producer-ids.ts';
export { consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse } from './68-consumer-group-heartbeat.ts';
export { consumerGroupDescribeRequest, consumerGroupDescribeResponse } from './69-consumer-group-describe.ts';
export { controllerRegistrationRequest, controllerRegistrationResponse } from './70-controller-registration.ts';
export {
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
} from './71-get-telemetry-subscriptions.ts';
export { pushTelemetryRequest, pushTelemetryResponse } from './72-push-telemetry.ts';
export { assignReplicasToDirsRequest, assignReplicasToDirsResponse } from './73-assign-replicas-to-dirs.ts';
export { listConfigResourcesRequest, listConfigResourcesResponse } from './74-list-config-resources.ts';
export { describeTopicPartitionsRequest, describeTopicPartitionsResponse } from './75-describe-topic-partitions.ts';
export { shareGroupHeartbeatRequest, shareGroupHeartbeatResponse } from './76-share-group-heartbeat.ts';
export { shareGroupDescribeRequest, shareGroupDescribeResponse } from './77-share-group-describe.ts';
export { shareFetchRequest, shareFetchResponse } from './78-share-fetch.ts';
export { shareAcknowledgeRequest, shareAcknowledgeResponse } from './79-share-acknowledge.ts';
export { addRaftVoterRequest, addRaftVoterResponse } from './80-add-raft-voter.ts';
export { removeRaftVoterRequest, removeRaftVoterResponse } from './81-remove-raft-voter.ts';
export { updateRaftVoterRequest, updateRaftVoterResponse } from './82-update-raft-voter.ts';
export {
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
} from './83-initialize-share-group-state.ts';
export { readShareGroupStateRequest, readShareGroupStateResponse } from './84-read-share-group-state.ts';
export { writeShareGroupStateRequest, writeShareGroupStateResponse } from './85-write-share-group-state.ts';
export { deleteShareGroupStateRequest, deleteShareGroupStateResponse } from './86-delete-share-group-state.ts';
export {
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
} from './87-read-share-group-state-summary.ts';
export { streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse } from './88-streams-group-heartbeat.ts';
export { streamsGroupDescribeRequest, streamsGroupDescribeResponse } from './89-streams-group-describe.ts';
export {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from './90-describe-share-group-offsets.ts';
export { alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse } from './91-alter-share-group-offsets.ts';
export { deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse } from './92-delete-share-group-offsets.ts';
export {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
} from './93-streams-group-topology-description-update.ts';
export { unregisterControllerRequest, unregisterControllerResponse } from './94-unregister-controller.ts';
