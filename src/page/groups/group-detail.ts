import type { Clock } from '../../base/clock.ts';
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
import { type CommitRates, partitionsOf, readGroups, summaryOf } from './group-summary.ts';

/** The state of one group; null when it does not exist. */
export async function readGroup(
  context: PageContext,
  groupId: string,
  logs: Logs,
  rates: CommitRates,
): Promise<GroupDetail | null> {
  const { broker, clock } = context;
  const client = await context.admin();
  const [facts] = await withLags(client, await readGroups(client, groupId), logs);
  if (facts === undefined) return null;
  const coordinator = facts.coordinator?.id ?? -1;
  const summary = summaryOf(facts, logs, rates);
  const tool = summary.type === 'Share' || summary.type === 'Streams' ? summary.type.toLowerCase() : 'consumer';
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
    partitions: partitionDetails(facts, logs, broker && new ReadingTimes(broker, clock, groupId)),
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

function partitionDetails(facts: GroupFacts, logs: Logs, times: ReadingTimes | undefined): GroupPartition[] {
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
        lastCommitMs: times?.ofCommit(topic, partition) ?? null,
        lastFetchMs: (member && times?.ofFetch(topic, partition, member)) ?? null,
      };
    })
    .sort(comparePartitions);
}

/** The times of commits and fetches, which only the brokers themselves know. */
class ReadingTimes {
  readonly #broker: BrokerView;
  readonly #clock: Clock;
  readonly #groupId: string;
  readonly #readers = new Map<string, ConnectionView[]>();

  constructor(broker: BrokerView, clock: Clock, groupId: string) {
    this.#broker = broker;
    this.#clock = clock;
    this.#groupId = groupId;
    for (const info of broker.connections()) {
      for (const { topicName, partition } of info.fetched) {
        getOrInsert(this.#readers, partitionName(topicName ?? '', partition), () => []).push(info);
      }
    }
  }

  ofCommit(topic: string, partition: number): number | undefined {
    return this.#broker.commitTimeMs(this.#groupId, topic, partition);
  }

  /** The time of the last fetch by a member. Members are recognised by client id and address. */
  ofFetch(
    topic: string,
    partition: number,
    member: { readonly clientId: string; readonly host: string },
  ): number | undefined {
    const fetches = (this.#readers.get(partitionName(topic, partition)) ?? [])
      .filter((info) => info.clientId === member.clientId && member.host === `/${info.remoteAddress}`)
      .map(({ lastFetchMs }) => lastFetchMs);
    if (fetches.length === 0) return undefined;
    return Math.round(this.#clock.nowMs() - (this.#clock.monotonicMs() - Math.max(...fetches)));
  }
}
