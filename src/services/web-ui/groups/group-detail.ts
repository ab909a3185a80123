import { statusFindings } from '../../../admin/doctor/rules/group-status.ts';
import { explainDeliveries, fetchDeliveries } from '../../../admin/doctor/share-deliveries.ts';
import { topicsOfGroup } from '../../../admin/inspect/consumption/consumption.ts';
import { subcommandLine } from '../../../admin/inspect/format.ts';
import type { GroupInfo } from '../../../admin/inspect/groups.ts';
import { STATUS_RULE_NAMES } from '../../../admin/inspect/status/kinds.ts';
import { obstacleOf } from '../../../admin/operations/active-groups.ts';
import { includesOperation } from '../../../client/diagnostics/authorized-operations.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { BrokerView, ConnectionView } from '../../../server/broker/broker-view.ts';
import type { GroupDetail, GroupMemberSummary, GroupPartition } from '../api.ts';
import { adminContextOf } from '../changes.ts';
import { RefreshingCache } from '../clients/refreshing-cache.ts';
import type { WebUiContext } from '../context.ts';
import { DiagnosisCache } from '../doctor.ts';
import { observeGroups } from '../group-status.ts';
import type { RateTracker } from '../rates.ts';
import { recordCounterOf } from '../record-counts.ts';
import { otherWebUis } from '../server-info.ts';
import { positionsOf } from '../topics/positions.ts';
import { readTopicStates } from '../topics/topic-state.ts';
import { readGroups, summarizeGroup } from './group-summary.ts';

const GROUP_PERMISSIONS = [
  ['Read', 'READ'],
  ['Delete', 'DELETE'],
] as const;
const MAX_CHARTED_TOPICS = 3;
/** The doctor may query unresponsive brokers. The screen waits only this long for it. */
const FINDINGS_WAIT_MS = 500;

type FindingsOf = (info: GroupInfo) => Promise<GroupDetail['findings']>;

/** Runs the doctor on a group. A late result is used only while the state and the member count are unchanged. */
export function groupDoctor(context: WebUiContext, groupId: string): FindingsOf {
  let current: GroupInfo | undefined;
  const cache = new RefreshingCache(context.clock, async () => {
    const examined = current;
    const doctor = await DiagnosisCache.of(context).doctor();
    return { examined, findings: await doctor.examineGroup(groupId, examined) };
  });
  return async (info) => {
    current = info;
    const { examined, findings = [] } = (await cache.get(FINDINGS_WAIT_MS)) ?? {};
    const isSame = examined?.state === info.state && examined.members.length === info.members.length;
    // The screen computes a more recent status itself.
    return isSame ? findings.filter(({ rule }) => !STATUS_RULE_NAMES.has(rule)) : [];
  };
}

/** The state of one group; null when it does not exist. */
export async function readGroupDetail(
  context: WebUiContext,
  groupId: string,
  rates: RateTracker,
  findingsOf: FindingsOf,
): Promise<GroupDetail | null> {
  const { broker, clock } = context;
  const client = await context.admin();
  const found = await readGroups(client, groupId);
  const states = await readTopicStates(
    context,
    found.flatMap((group) => [...topicsOfGroup(group)]),
  );
  const { groups, statuses } = await observeGroups(context, found, states);
  const [info] = groups;
  if (info === undefined) return null;
  const coordinator = info.coordinator?.id ?? -1;
  const summary = summarizeGroup(info, rates, recordCounterOf(context), clock.monotonicMs());
  const findings = await findingsOf(info);
  const status = statuses.get(groupId) ?? null;
  return {
    ...summary,
    verdict: status,
    describeCommand: subcommandLine(context.commandPrefix, 'group', 'describe', groupId),
    coordinator,
    assignor: info.partitionAssignor,
    isRateKnown: summary.memberCount === 0 || rates.isKnown(groupId),
    epoch: info.groupEpoch ?? null,
    members: info.members.map(
      ({ memberId, clientId, groupInstanceId, host, assignment }): GroupMemberSummary => ({
        memberId,
        clientId,
        instanceId: groupInstanceId,
        host: host.replace(/^\//, ''),
        partitionCount: assignment.length,
      }),
    ),
    obstacle: await obstacleOf(adminContextOf(context, client), info),
    partitions: partitionDetails(context, info),
    logs: summary.topics
      .filter((topic) => states.some(({ name }) => name === topic))
      .slice(0, MAX_CHARTED_TOPICS)
      .map((topic) => ({ topic, ...positionsOf(topic, states, [info]) })),
    offsetLag: summary.lag === null ? null : offsetLagOf(info),
    findings: [...findings, ...statusFindings(status ?? undefined, clock.nowMs())].filter(
      ({ severity }) => severity !== 'note',
    ),
    hasTimeline: broker !== undefined && broker.node.nodeId === coordinator,
    notReadyReason: notReadyReason(broker, info),
    deliveries: await readDeliveries(context, info),
    missingPermissions: GROUP_PERMISSIONS.flatMap(([permission, operation]) =>
      includesOperation(info.authorizedOperations ?? -1, operation) ? [] : permission,
    ),
  };
}

/**
 * The offsets from the group's position to the log end, including markers and gaps. For a share group, the broker's lag
 * caps it.
 */
function offsetLagOf({ partitions }: GroupInfo): number {
  const lags = partitions.map(({ log, consumption, shareLag = Number.POSITIVE_INFINITY }) =>
    log === undefined ? 0 : Math.min(shareLag, Math.max(0, log.endOffset - (consumption?.next ?? log.endOffset))),
  );
  return lags.reduce((sum, lag) => sum + lag, 0);
}

/** The reason why a streams group cannot run; null when it can. The Kafka protocol exposes it only to the members. */
function notReadyReason(
  broker: BrokerView | undefined,
  { groupId, state, missingSourceTopics: missing = [] }: GroupInfo,
): string | null {
  if (state !== 'NotReady') return null;
  const problem = broker?.topologyProblem(groupId);
  if (problem !== undefined) return problem;
  if (missing.length > 0) return `Source topics ${missing.join(', ')} are missing.`;
  return 'Internal topics are missing, or have the wrong partition count. See the application log.';
}

async function readDeliveries(context: WebUiContext, info: GroupInfo): Promise<GroupDetail['deliveries']> {
  if (context.broker === undefined || info.groupType !== 'share') return null;
  const { groupId } = info;
  const peers = otherWebUis(context).flatMap(({ nodeId }) => context.httpTargetOf(nodeId) ?? []);
  const others = await fetchDeliveries(peers, groupId);
  const local = context.broker.shareDeliveries(groupId);
  return explainDeliveries([...local, ...others], info.members);
}

function partitionDetails(context: WebUiContext, info: GroupInfo): GroupPartition[] {
  const lastFetchOf = fetchTimes(context);
  return info.partitions.map(({ topic, partition, committed, member, log, lag }): GroupPartition => {
    return {
      topic,
      partition,
      committedOffset: committed,
      endOffset: log?.endOffset ?? null,
      lag: lag ?? null,
      memberId: member?.memberId ?? null,
      isLeaderRemote: context.broker?.replica(topic, partition)?.leadership === undefined,
      lastCommitMs: context.broker?.commitTimeMs(info.groupId, topic, partition) ?? null,
      lastFetchMs: member === undefined ? null : lastFetchOf(partitionName(topic, partition), member),
    };
  });
}

/** Finds the time of a member's last fetch from a partition, which only a broker knows. It knows members by client id and address. */
function fetchTimes({ broker, clock }: WebUiContext) {
  const fetchers = new Map<string, ConnectionView[]>();
  for (const info of broker?.connections() ?? []) {
    for (const { topicName, partition } of info.fetchedPartitions) {
      getOrInsert(fetchers, partitionName(topicName ?? '', partition), () => []).push(info);
    }
  }
  return (name: string, member: { readonly clientId: string; readonly host: string }): number | null => {
    const fetches = (fetchers.get(name) ?? [])
      .filter((info) => info.clientId === member.clientId && member.host === `/${info.remoteAddress}`)
      .map(({ lastFetchMs }) => lastFetchMs);
    return fetches.length === 0 ? null : Math.round(clock.nowMs() - (clock.monotonicMs() - Math.max(...fetches)));
  };
}
