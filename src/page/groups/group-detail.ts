import { getOrInsert } from '../../base/get-or-insert.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { partitionName } from '../../client/index.ts';
import { includesOperation } from '../../client/refusals/allowed.ts';
import { statusFindings } from '../../doctor/rules/group-status.ts';
import { askForDeliveries, explainDeliveries } from '../../doctor/share-deliveries.ts';
import { topicsOfGroup } from '../../inspect/account/account.ts';
import type { GroupFacts } from '../../inspect/groups.ts';
import { STATUS_RULE_NAMES } from '../../inspect/status/kinds.ts';
import { subcommandLine } from '../../inspect/words.ts';
import type { GroupDetail, GroupMember, GroupPartition } from '../api.ts';
import { Latest } from '../clients/latest.ts';
import type { PageContext } from '../context.ts';
import { Diagnoses } from '../doctor.ts';
import { observe } from '../group-status.ts';
import { otherPages } from '../hello.ts';
import type { Rates } from '../rates.ts';
import { counterOf } from '../record-counts.ts';
import { positionsOf } from '../topics/positions.ts';
import { readTopicStates } from '../topics/topic-state.ts';
import { readGroups, summaryOf } from './group-summary.ts';

const GROUP_PERMISSIONS = [
  ['Read', 'READ'],
  ['Delete', 'DELETE'],
] as const;
const MAX_DRAWN_TOPICS = 3;
/** The doctor may query unresponsive brokers. The screen waits only this long for it. */
const FINDINGS_PATIENCE_MS = 500;

type FindingsOf = (facts: GroupFacts) => Promise<GroupDetail['findings']>;

/** Runs the doctor on a group. A late result is used only while the state and the member count are unchanged. */
export function groupDoctor(context: PageContext, groupId: string): FindingsOf {
  let present: GroupFacts | undefined;
  const latest = new Latest(context.clock, async () => {
    const examined = present;
    const doctor = await Diagnoses.of(context).doctor();
    return { examined, findings: await doctor.examineGroup(groupId, examined) };
  });
  return async (facts) => {
    present = facts;
    const { examined, findings = [] } = (await latest.get(FINDINGS_PATIENCE_MS)) ?? {};
    const isSame = examined?.state === facts.state && examined.members.length === facts.members.length;
    // The screen computes a more recent status itself.
    return isSame ? findings.filter(({ rule }) => !STATUS_RULE_NAMES.has(rule)) : [];
  };
}

/** The state of one group; null when it does not exist. */
export async function readGroup(
  context: PageContext,
  groupId: string,
  rates: Rates,
  findingsOf: FindingsOf,
): Promise<GroupDetail | null> {
  const { broker, clock } = context;
  const client = await context.admin();
  const found = await readGroups(client, groupId);
  const states = await readTopicStates(
    context,
    found.flatMap((group) => [...topicsOfGroup(group)]),
  );
  const { groups, statuses } = await observe(context, found, states);
  const [facts] = groups;
  if (facts === undefined) return null;
  const coordinator = facts.coordinator?.id ?? -1;
  const summary = summaryOf(facts, rates, counterOf(context), clock.monotonicMs());
  const findings = await findingsOf(facts);
  const verdict = statuses.get(groupId) ?? null;
  return {
    ...summary,
    verdict,
    describeCommand: subcommandLine(context.terminal, 'group', 'describe', groupId),
    coordinator,
    assignor: facts.partitionAssignor,
    isRateKnown: summary.memberCount === 0 || rates.isKnown(groupId),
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
    partitions: partitionDetails(context, facts),
    logs: summary.topics
      .filter((topic) => states.some(({ name }) => name === topic))
      .slice(0, MAX_DRAWN_TOPICS)
      .map((topic) => ({ topic, ...positionsOf(topic, states, [facts]) })),
    offsetLag: summary.lag === null ? null : offsetLagOf(facts),
    findings: [...findings, ...statusFindings(verdict ?? undefined, clock.nowMs())].filter(
      ({ severity }) => severity !== 'note',
    ),
    hasTimeline: broker !== undefined && broker.node.nodeId === coordinator,
    notReadyReason: notReadyReason(broker, facts),
    deliveries: await readDeliveries(context, facts),
    missingPermissions: GROUP_PERMISSIONS.flatMap(([permission, operation]) =>
      includesOperation(facts.authorizedOperations ?? -1, operation) ? [] : permission,
    ),
  };
}

/**
 * The offsets from the group's position to the log end, including markers and gaps. For a share group, the broker's lag
 * caps it.
 */
function offsetLagOf({ partitions }: GroupFacts): number {
  const lags = partitions.map(({ log, account, unfinishedCount = Number.POSITIVE_INFINITY }) =>
    log === undefined ? 0 : Math.min(unfinishedCount, Math.max(0, log.endOffset - (account?.next ?? log.endOffset))),
  );
  return lags.reduce((sum, lag) => sum + lag, 0);
}

/** The reason why a streams group cannot run; null when it can. The Kafka protocol exposes it only to the members. */
function notReadyReason(
  broker: BrokerView | undefined,
  { groupId, state, missingSourceTopics: missing = [] }: GroupFacts,
): string | null {
  if (state !== 'NotReady') return null;
  const problem = broker?.topologyProblem(groupId);
  if (problem !== undefined) return problem;
  if (missing.length > 0) return `Source topics ${missing.join(', ')} are missing.`;
  return 'Internal topics are missing, or have the wrong partition count. See the application log.';
}

async function readDeliveries(context: PageContext, facts: GroupFacts): Promise<GroupDetail['deliveries']> {
  if (context.broker === undefined || facts.groupType !== 'share') return null;
  const { groupId } = facts;
  const pages = otherPages(context).flatMap(({ nodeId }) => context.httpOf(nodeId) ?? []);
  const others = await askForDeliveries(pages, groupId);
  const own = context.broker.shareDeliveries(groupId);
  return explainDeliveries([...own, ...others], facts.members);
}

function partitionDetails(context: PageContext, facts: GroupFacts): GroupPartition[] {
  const lastFetchOf = fetchTimes(context);
  return facts.partitions.map(({ topic, partition, committed, member, log, lag }): GroupPartition => {
    return {
      topic,
      partition,
      committedOffset: committed,
      endOffset: log?.endOffset ?? null,
      lag: lag ?? null,
      memberId: member?.memberId ?? null,
      lastCommitMs: context.broker?.commitTimeMs(facts.groupId, topic, partition) ?? null,
      lastFetchMs: member === undefined ? null : lastFetchOf(partitionName(topic, partition), member),
    };
  });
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
