import type { QuorumInfo, QuorumReplicaState } from '../../../client/admin/cluster/quorum.ts';
import { hostAndPort } from '../../../common/base/hosts.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { JavaException } from '../../java/errors.ts';

export const REPLICATION_HEADERS = [
  'NodeId',
  'DirectoryId',
  'LogEndOffset',
  'Lag',
  'LastFetchTimestamp',
  'LastCaughtUpTimestamp',
  'Status',
] as const;

/** The columns on a terminal; a narrow one omits some of them. */
export const REPLICATION_COLUMNS = REPLICATION_HEADERS.map((title) => {
  const dropOrder = { DirectoryId: 1, LastCaughtUpTimestamp: 2 }[title as string];
  return dropOrder === undefined ? title : { title, dropOrder };
});

function leaderOf(quorum: QuorumInfo): QuorumReplicaState {
  const leader = quorum.voters.find(({ replicaId }) => replicaId === quorum.leaderId);
  if (leader === undefined) throw new JavaException('java.util.NoSuchElementException', 'No value present');
  return leader;
}

function timeText(timestampMs: number, label: string, nowMs: number | undefined): string {
  if (timestampMs === -1) return '-1';
  if (nowMs === undefined) return String(timestampMs);
  if (timestampMs <= 0 || timestampMs > nowMs) {
    throw new JavaException(
      'org.apache.kafka.common.KafkaException',
      'Error while computing relative time, possible drift in system clock.\n' +
        `Current timestamp is ${nowMs}, ${label} timestamp is ${timestampMs}`,
    );
  }
  return `${nowMs - timestampMs} ms ago`;
}

/** Returns a row for each replica: leader, followers, observers. With `nowMs` the times are relative to now. */
export function replicationRows(quorum: QuorumInfo, nowMs: number | undefined): string[][] {
  const leader = leaderOf(quorum);
  const row = (replica: QuorumReplicaState, status: string) => [
    String(replica.replicaId),
    replica.replicaDirectoryId,
    String(replica.logEndOffset),
    String(leader.logEndOffset - replica.logEndOffset),
    timeText(replica.lastFetchTimestamp, 'last fetch', nowMs),
    timeText(replica.lastCaughtUpTimestamp, 'last caught up', nowMs),
    status,
  ];
  return [
    row(leader, 'Leader'),
    ...quorum.voters.filter((voter) => voter !== leader).map((voter) => row(voter, 'Follower')),
    ...quorum.observers.map((observer) => row(observer, 'Observer')),
  ];
}

function replicasText(quorum: QuorumInfo, replicas: readonly QuorumReplicaState[]): string {
  const texts = replicas.map(({ replicaId, replicaDirectoryId }) => {
    const endpoints = quorum.nodes.get(replicaId) ?? [];
    const parts = [`"id": ${replicaId}`];
    if (replicaDirectoryId !== ZERO_UUID) parts.push(`"directoryId": "${replicaDirectoryId}"`);
    if (endpoints.length > 0) {
      const addresses = endpoints.map(({ listener, host, port }) => {
        return `"${listener}://${hostAndPort(host, port)}"`;
      });
      parts.push(`"endpoints": [${addresses.join(', ')}]`);
    }
    return `{${parts.join(', ')}}`;
  });
  return `[${texts.join(', ')}]`;
}

/** The text of `--status`. */
export function statusText(clusterId: string, quorum: QuorumInfo): string {
  const leader = leaderOf(quorum);
  let slowest = leader;
  for (const voter of quorum.voters) if (voter.logEndOffset < slowest.logEndOffset) slowest = voter;
  const isKnown = leader.lastCaughtUpTimestamp !== -1 && slowest.lastCaughtUpTimestamp !== -1;
  const lagMs = isKnown ? leader.lastCaughtUpTimestamp - slowest.lastCaughtUpTimestamp : -1;
  return [
    `ClusterId:              ${clusterId}`,
    `LeaderId:               ${quorum.leaderId}`,
    `LeaderEpoch:            ${quorum.leaderEpoch}`,
    `HighWatermark:          ${quorum.highWatermark}`,
    `MaxFollowerLag:         ${leader.logEndOffset - slowest.logEndOffset}`,
    `MaxFollowerLagTimeMs:   ${slowest === leader ? 0 : lagMs}`,
    `CurrentVoters:          ${replicasText(quorum, quorum.voters)}`,
    `CurrentObservers:       ${replicasText(quorum, quorum.observers)}\n`,
  ].join('\n');
}
