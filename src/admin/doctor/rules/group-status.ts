/** Reports group statuses as findings. The rule `group-stands-still` means a stalled group. */

import { groupBy } from '../../../common/base/get-or-insert.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { formatList, nameText } from '../../inspect/format.ts';
import { STATUS_RULES } from '../../inspect/status/kinds.ts';
import { sumOf } from '../../inspect/status/offset-history.ts';
import type { GroupStatus } from '../../inspect/status/types.ts';
import { suggestionOf } from '../../inspect/suggestion.ts';
import type { RuleContext } from '../context.ts';
import { type Rule, rule } from '../rule.ts';
import type { Finding } from '../types.ts';
import { isDown } from './cluster.ts';

/**
 * The broker that is down and that a stalled consumer may be waiting for. An unanswered request to a frozen broker can stop the fetches
 * from all brokers until it times out. A consumer that has received the next record is stalled for another reason.
 */
function awaitedBroker(
  { group, rule, severity, place: position }: GroupStatus,
  { cluster, evidence }: RuleContext,
): number | undefined {
  if (rule !== 'group-stands-still' || severity !== 'warning' || position === null) return undefined;
  const { history = null, partitions = [] } = evidence.find(({ groupId }) => groupId === group) ?? {};
  const stalled = partitions.find((it) => it.topic === position.topic && it.partition === position.partition);
  if (history === null || !stalled?.memberId) return undefined;
  if (stalled.fetchHistories.some(({ closedMs, sentOffset }) => closedMs === null && sentOffset > position.offset))
    return undefined;
  return partitions
    .flatMap(({ topic, partition }) => cluster.topics.get(topic)?.partitions[partition]?.replicas ?? [])
    .find((id) => cluster.nodes.has(id) && isDown(cluster, id));
}

export const GROUP_STATUS_RULES: readonly Rule[] = [
  ...STATUS_RULES,
  {
    names: [],
    needs: ['groups'],
    checkName: null,
    findInGroup({ groupId, state }, context) {
      const status = context.statuses.get(groupId);
      // Every group with an unknown status gets a finding. `streams-not-ready` covers those in state NotReady.
      const needsFallbackRule = status?.kind === 'unknown' && status.rule === null && state !== 'NotReady';
      const findings = statusFindings(needsFallbackRule ? { ...status, rule: 'group-unclear' } : status, context.nowMs);
      const node = status && awaitedBroker(status, context);
      return node === undefined ? findings : findings.map((it) => ({ ...it, about: { ...it.about, node } }));
    },
  },
  // Each of the groups has the same ambiguous fetches, so they get one finding together.
  rule({
    names: ['shared-client-id'],
    needs: ['groups', 'history'],
    checkName: 'no shared client id hides skipped records',
    *find({ groups }) {
      const all = groups.flatMap(({ groupId, partitions }) =>
        partitions.flatMap(({ topic, consumption }) =>
          consumption?.ambiguousSkip ? { groupId, topic, ...consumption.ambiguousSkip } : [],
        ),
      );
      for (const skips of groupBy(all, ({ topic, clientId }) => `${topic} ${clientId}`).values()) {
        const byGroup = groupBy(skips, ({ groupId }) => groupId);
        const [first] = skips;
        if (first === undefined) continue;
        const total = Math.max(
          ...Array.from(byGroup.values(), (groupSkips) => sumOf(groupSkips, ({ count }) => count)),
        );
        const names = formatList([...byGroup.keys()].sort(), nameText);
        const subject = byGroup.size === 1 ? `Group ${names} may have` : `One of the groups ${names}`;
        yield {
          severity: 'warning',
          about: { topic: first.topic, client: first.clientId, ...(byGroup.size === 1 && { group: first.groupId }) },
          sentence: `${subject} skipped ${pluralize(total, 'record')} of ${first.topic}: a consumer started at the end (auto.offset.reset=latest). Several consumers use the client id ${nameText(first.clientId)}, so the broker cannot tell which. Give each application its own client.id.`,
        };
      }
    },
  }),
];

export function statusFindings(status: GroupStatus | undefined, nowMs: number): Finding[] {
  if (status === undefined || status.rule === null) return [];
  const { group, rule, severity, summary: message, evidence, client, place: position, notFetchingSinceMs } = status;
  const about = {
    group,
    ...(position !== null && { topic: position.topic, partition: position.partition }),
    ...(client !== null && severity !== 'note' && { client }),
  };
  const finding = { rule, severity, about, sentence: message, evidence, ...suggestionOf(status) };
  if (notFetchingSinceMs === null || client === null) return [finding];
  const pause = durationText(nowMs - notFetchingSinceMs);
  const notFetchingMessage = `Member ${nameText(client)} of group ${nameText(group)} has not fetched for ${pause}.`;
  return [
    finding,
    { rule: 'member-does-not-fetch', severity, about, sentence: notFetchingMessage, evidence: [], command: null },
  ];
}
