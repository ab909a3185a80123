import { getOrInsert } from '../../base/get-or-insert.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { partitionName } from '../../client/index.ts';
import { comparePartitions } from '../../client/types.ts';
import { askForDeliveries, explainDeliveries } from '../../doctor/share-deliveries.ts';
import { commandLine } from '../../doctor/words.ts';
import type { GroupFacts } from '../../inspect/groups.ts';
import { type Logs, withLags } from '../../inspect/lag.ts';
import type { GroupDetail, GroupMember, GroupPartition } from '../api.ts';
import type { PageContext } from '../context.ts';
import { otherPages } from '../hello.ts';
import type { Rates } from '../rates.ts';
import { partitionsOf, readGroups, summaryOf } from './group-summary.ts';

/** The state of one group; null when it does not exist. */
export async function readGroup(
  context: PageContext,
  groupId: string,
  logs: Logs,
  rates: Rates,
): Promise<GroupDetail | null> {
  const { broker, clock } = context;
  const client = await context.admin();
  const [facts] = await withLags(client, await readGroups(client, groupId), logs);
  if (facts === undefined) return null;
  const coordinator = facts.coordinator?.id ?? -1;
  const summary = summaryOf(facts, logs, rates, clock.monotonicMs());
  const tool = facts.groupType === 'classic' ? 'consumer' : facts.groupType;
  return {
    ...summary,
    describeCommand: commandLine(context.terminal, `${tool}-groups`, '--describe', '--group', groupId),
    coordinator,
    assignor: facts.partitionAssignor,
    epoch: facts.groupEpoch ?? null,
    members: facts.members.map(
      ({ memberId, clientId, groupInstanceId, host, assignment }): GroupMember => ({
        memberId,
        clientId,
        instanceId: groupInstanceId,
        host: host.replace(/^\//, ''),
        partitionCount: assignment.length,
      }),
    ),
    partitions: partitionDetails(context, facts, logs),
    hasTimeline: broker !== undefined && broker.node.nodeId === coordinator,
    notReadyReason: notReadyReason(broker, facts),
    deliveries: await readDeliveries(context, facts),
  };
}

/** The reason why a streams group cannot run; null when it can. No API of Kafka tells it to anybody but the members. */
function notReadyReason(
  broker: BrokerView | undefined,
  { groupId, state, missingSourceTopics: missing = [] }: GroupFacts,
): string | null {
  if (state !== 'NotReady') return null;
  const problem = broker?.topologyProblem(groupId);
  if (problem !== undefined) return problem;
  if (missing.length > 0) return `Source topics ${missing.join(', ')} are missing.`;
  return 'Internal topics are missing, or topics have a wrong number of partitions. The log of the application names them.';
}

async function readDeliveries(context: PageContext, facts: GroupFacts): Promise<GroupDetail['deliveries']> {
  if (context.broker === undefined || facts.groupType !== 'share') return null;
  const { groupId } = facts;
  const pages = otherPages(context).flatMap(({ nodeId }) => context.httpOf(nodeId) ?? []);
  const others = await askForDeliveries(pages, groupId);
  const own = context.broker.shareDeliveries(groupId);
  return explainDeliveries([...own, ...others], facts.members);
}

function partitionDetails(context: PageContext, facts: GroupFacts, logs: Logs): GroupPartition[] {
  const lastFetchOf = fetchTimes(context);
  return partitionsOf(facts, logs)
    .map(({ topic, partition, committed, member, log, lag }): GroupPartition => {
      return {
        topic,
        partition,
        committedOffset: committed,
        // A group can commit after the end was looked up.
        endOffset: log === undefined ? null : Math.max(log.endOffset, committed ?? 0),
        lag: lag ?? null,
        memberId: member?.memberId ?? null,
        lastCommitMs: context.broker?.commitTimeMs(facts.groupId, topic, partition) ?? null,
        lastFetchMs: member === undefined ? null : lastFetchOf(partitionName(topic, partition), member),
      };
    })
    .sort(comparePartitions);
}

/** Finds the time of a member's last fetch from a partition, which only a broker knows. It knows members by client id and address. */
function fetchTimes({ broker, clock }: PageContext) {
  const readers = new Map<string, ConnectionView[]>();
  for (const info of broker?.connections() ?? []) {
    for (const { topicName, partition } of info.fetched) {
      getOrInsert(readers, partitionName(topicName ?? '', partition), () => []).push(info);
    }
  }
  return (name: string, member: { readonly clientId: string; readonly host: string }): number | null => {
    const fetches = (readers.get(name) ?? [])
      .filter((info) => info.clientId === member.clientId && member.host === `/${info.remoteAddress}`)
      .map(({ lastFetchMs }) => lastFetchMs);
    return fetches.length === 0 ? null : Math.round(clock.nowMs() - (clock.monotonicMs() - Math.max(...fetches)));
  };
}
