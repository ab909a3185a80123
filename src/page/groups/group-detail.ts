import type { Clock } from '../../base/clock.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { partitionName } from '../../client/index.ts';
import { commandLine } from '../../doctor/words.ts';
import type { GroupDetail, GroupMember, GroupPartition } from '../api.ts';
import type { PageContext } from '../context.ts';
import { otherPages } from '../hello.ts';
import {
  byPartition,
  type CommitRates,
  type EndOffsets,
  type GroupFacts,
  lagOf,
  ownersOf,
  partitionsOf,
  readGroups,
  summaryOf,
  withLags,
} from './group-summary.ts';
import { askForDeliveries, explainDeliveries } from './share-deliveries.ts';
import { notReadyReason } from './streams-groups.ts';

/** The state of one group; null when it does not exist. */
export async function readGroup(
  context: PageContext,
  groupId: string,
  ends: EndOffsets,
  rates: CommitRates,
): Promise<GroupDetail | null> {
  const { broker, clock } = context;
  const client = await context.admin();
  const [facts] = await withLags(client, await readGroups(client, groupId), ends);
  if (facts === undefined) return null;
  const { description } = facts;
  const coordinator = description?.coordinator.id ?? -1;
  const summary = summaryOf(facts, ends, rates);
  const tool = summary.type === 'Share' || summary.type === 'Streams' ? summary.type.toLowerCase() : 'consumer';
  return {
    ...summary,
    describeCommand: commandLine(context.terminal, `${tool}-groups`, '--describe', '--group', groupId),
    coordinator,
    assignor: description?.partitionAssignor ?? '',
    epoch: description?.groupEpoch ?? null,
    members: (description?.members ?? []).map(
      ({ memberId, clientId, groupInstanceId, host, assignment }): GroupMember => ({
        memberId,
        clientId,
        instanceId: groupInstanceId,
        host: host.replace(/^\//, ''),
        partitionCount: assignment.length,
      }),
    ),
    partitions: partitionDetails(facts, ends, broker && new ReadingTimes(broker, clock, groupId)),
    hasTimeline: broker !== undefined && broker.node.nodeId === coordinator,
    notReadyReason: notReadyReason(broker, facts),
    deliveries: await readDeliveries(context, facts),
  };
}

async function readDeliveries(context: PageContext, facts: GroupFacts): Promise<GroupDetail['deliveries']> {
  if (context.broker === undefined || facts.shareLags === undefined) return null;
  const { groupId } = facts.listing;
  const pages = otherPages(context).flatMap(({ nodeId }) => context.httpOf(nodeId) ?? []);
  const others = await askForDeliveries(pages, groupId);
  const own = context.broker.shareDeliveries(groupId);
  return explainDeliveries([...own, ...others], facts.description?.members ?? []);
}

function partitionDetails(facts: GroupFacts, ends: EndOffsets, times: ReadingTimes | undefined): GroupPartition[] {
  const { description, offsets } = facts;
  const owners = ownersOf(description);
  const clients = new Map((description?.members ?? []).map((member) => [member.memberId, member]));
  return [...partitionsOf(facts, ends)]
    .map(([name, { topic, partition }]): GroupPartition => {
      const committedOffset = offsets.get(name)?.committed?.offset ?? null;
      // A group can commit after the end was looked up.
      const end = ends.get(name);
      const endOffset = end === undefined ? null : Math.max(end, committedOffset ?? 0);
      const memberId = owners.get(name) ?? null;
      const member = memberId === null ? undefined : clients.get(memberId);
      return {
        topic,
        partition,
        committedOffset,
        endOffset,
        lag: committedOffset === null || endOffset === null ? null : lagOf(facts, name, endOffset - committedOffset),
        memberId,
        lastCommitMs: times?.ofCommit(topic, partition) ?? null,
        lastFetchMs: (member && times?.ofFetch(topic, partition, member)) ?? null,
      };
    })
    .sort(byPartition);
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
        const name = partitionName(topicName ?? '', partition);
        const readers = this.#readers.get(name);
        if (readers === undefined) this.#readers.set(name, [info]);
        else readers.push(info);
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
