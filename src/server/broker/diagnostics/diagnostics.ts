import { classifyClient } from '../../../common/base/client-ids.ts';
import { setNewest } from '../../../common/base/get-or-insert.ts';
import { isolateListener } from '../../../common/base/isolate-listener.ts';
import type { RemovedMember } from '../../group-coordinator/disconnected-members.ts';
import type { GroupHistories } from '../../group-coordinator/group-history.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { NodeContext } from '../config/node-context.ts';
import type { ConnectionListener } from '../listeners/listeners.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { DiagnosticsListener } from '../requests/diagnostics-listener.ts';
import { checkAdvertisedAddress, recordAddressProblems } from './address-problems.ts';
import { FetchRecorder } from './fetch-recorder.ts';
import { LeniencyTracker } from './leniency-tracker.ts';
import { MissedSubscriptions } from './missed-subscriptions.ts';
import { ClientProblems } from './problem-tracker.ts';
import { ProducerHistory } from './producer-history.ts';
import { RejectionTracker, type RejectionTrackerOptions } from './rejections/rejection-tracker.ts';
import type { ReplicaRecorders } from './replica-recorders.ts';
import { ShareRecorder } from './share-recorder.ts';

const MAX_BLOCKED_CLIENTS = 100;

/** The events of the handlers and the connections, and those that `buildComponents` passes on. */
export interface NodeListener extends DiagnosticsListener, ConnectionListener {
  onStarted(): void;
  onStopped(): void;
  onMetadataCommitted(changes: MetadataDelta): void;
  onTransactionTimeout(transactionalId: string, timeoutMs: number): void;
  onMemberRemoved(member: RemovedMember): void;
  onRemovedMemberAlive(member: RemovedMember): void;
}

interface Dependencies extends Pick<RejectionTrackerOptions, 'topicIdNames' | 'channel'> {
  readonly replicaManager: ReplicaManager;
  readonly replicas: ReplicaRecorders;
  readonly groupHistories: GroupHistories;
}

export type Diagnostics = ReturnType<typeof buildDiagnostics>;

/** Builds the recorders of a node, and the listener that passes each event to them. Only views read the recorders. */
export function buildDiagnostics(context: NodeContext, dependencies: Dependencies) {
  const { nodeId, clock, logger, loggers, image } = context;
  const { replicaManager, replicas, groupHistories } = dependencies;
  const problems = new ClientProblems(clock);
  const fetches = new FetchRecorder(clock, replicas);
  const producers = new ProducerHistory();
  const missedSubscriptions = new MissedSubscriptions();
  const shares = new ShareRecorder(context, replicas);
  // Code that waits for a group must not treat these as clients that never ask for their position.
  const blockedClients = new Map<string, { clientId: string; host: string; untilMs: number }>();
  const leniencies = new LeniencyTracker({ image, replicaManager, problems });
  const rejections = new RejectionTracker({
    ...context,
    ...dependencies,
    logger: loggers.of('requests'),
    directory: replicaManager.replication.stateDirectory,
  });
  const listener = isolateListener<NodeListener>(logger, {
    onStarted: () => rejections.writes.start(),
    onStopped: () => rejections.writes.close(),
    onMetadataCommitted: (changes) => rejections.metadataChanged(changes),
    onClientProblem: (report) => problems.report(report),
    onRemovedFeature: (...report) => problems.reportRemovedFeature(...report),
    onConnectionClosed(connection) {
      fetches.onClosed(connection);
      // A client that got past bootstrapping can reach the advertised address.
      if (connection.isPastBootstrap) problems.withdraw('unreachable-address', connection);
    },
    onResponse: (...response) => rejections.recordResponse(...response),
    onDisconnect: (...request) => rejections.recordDisconnect(...request),
    onProduceDropped: (request) => rejections.recordDroppedProduce(request),
    onPositionBlocked: ({ clientId, remoteAddress: host }, delayMs) =>
      setNewest(
        blockedClients,
        `${host} ${clientId}`,
        { clientId, host, untilMs: clock.nowMs() + delayMs },
        MAX_BLOCKED_CLIENTS,
      ),
    onProduced: (request, partition, result) =>
      producers.record(partition, result.baseOffset, result.lastOffset + 1, request),
    onFetch: (...fetch) => fetches.onFetch(...fetch),
    onPartitionFetched: (...fetch) => fetches.onPartitionFetched(...fetch),
    onRecordsSent: (...response) => fetches.onRecordsSent(...response),
    onEndOffsetLookup(clientId, partition, offset) {
      if (classifyClient(clientId) !== 'internal')
        replicas.of(partition).deliveries.recordEndOffsetLookup(clientId, offset);
    },
    onMetadata(request, { topics, allowAutoTopicCreation }, response, toCreate) {
      if (toCreate.length === 0) leniencies.onTopicsRequested(topics ?? []);
      else if (context.leniencies.has('new-topic'))
        leniencies.onTopicsCreated(
          request,
          toCreate.filter((name) => image.topic(name) !== undefined),
        );
      recordAddressProblems(problems, nodeId, request, response);
      if (!allowAutoTopicCreation && topics !== null) missedSubscriptions.record(request, response, clock.nowMs());
    },
    onCoordinatorFound: (request, address) => checkAdvertisedAddress(problems, request, address, false),
    onJoinRequest: (...member) => groupHistories.recordJoinRequest(...member),
    onHeartbeat: (...heartbeat) => groupHistories.recordHeartbeat(...heartbeat),
    onStandaloneCommit: (...commit) => groupHistories.recordStandaloneCommitter(...commit),
    onCommitSplit: (...commit) => leniencies.onCommitSplit(...commit),
    onMemberRemoved: (member) => leniencies.onMemberRemoved(member),
    onRemovedMemberAlive: (member) => leniencies.onRemovedMemberAlive(member),
    onTransactionTimeout: (...timeout) => rejections.transactionTimedOut(...timeout),
  });
  /** Drops what was recorded during earlier tests. */
  const clear = (): void => {
    groupHistories.clearHistory();
    shares.clearDrops();
    fetches.closedConsumers = [];
    blockedClients.clear();
    // Turns pending warnings about behavior that Apache Kafka would reject into problems, so that they are cleared too.
    leniencies.resolvePending();
    problems.clear();
    rejections.clear();
    for (const partition of replicaManager.partitions())
      replicas.of(partition).deliveries.testStartOffset = partition.log.logStartOffset;
  };
  return {
    listener,
    clear,
    problems,
    leniencies,
    rejections,
    replicas,
    fetches,
    producers,
    missedSubscriptions,
    blockedClients,
    shares,
  };
}
