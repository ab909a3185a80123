import { groupBy } from '../../../common/base/get-or-insert.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { DataLoss, ReplicaLoss } from '../../../server/broker/broker-view.ts';
import { agoText, type CommandPrefix, formatList, subcommandLine } from '../../inspect/format.ts';
import { rejectedClientText } from '../../inspect/rejections/messages.ts';
import { unexpectedRejections } from '../../inspect/rejections/unexpected.ts';
import { suggest } from '../../inspect/suggestion.ts';
import { type Rule, rule } from '../rule.ts';

const MAX_EVIDENCE = 5;

function recoveryText(state: ReplicaLoss['state'], losses: readonly ReplicaLoss[]): string {
  if (state === 'copying') return 'It is fetching them from the leader.';
  if (state === 'restored') return 'It is back in sync.';
  if (state === 'gone') return 'No other replica has them, and new records reuse their offsets.';
  const awaited = [...new Set(losses.flatMap((loss) => loss.awaited))].sort((a, b) => a - b);
  if (awaited.length === 0) return 'It does not lead while another replica may have them.';
  const brokers = `${plural(awaited.length, 'broker')} ${formatList(awaited)}`;
  return `There is no leader until ${brokers}, which may have them, ${plural(awaited.length, 'is', 'are')} back.`;
}

const DATA_LOSS_HINTS: Record<DataLoss['kind'], string> = {
  election: 'Start that broker.',
  unclean: 'New records reuse these offsets, so a consumer that had read past them may skip the new ones.',
  committed: 'Its disk has probably lost them. New records reuse these offsets.',
  unreplicated: 'Use acks=all for records that must survive a failover.',
};

const describeTopic = (prefix: CommandPrefix, topic: string) =>
  suggest('To see the replicas and configs of the topic', subcommandLine(prefix, 'topic', 'describe', topic));

export const LOST_RECORD_RULES: readonly Rule[] = [
  // Replicas that were missing records at startup. Only the broker's internal state (`inside`) shows them.
  rule({
    names: ['records-lost'],
    needs: ['inside'],
    checkName: 'no broker has lost records from its disk',
    *find({ brokerView, prefix }) {
      if (brokerView === undefined) return;
      // Each topic gets its own findings, so that --topic can select them.
      for (const losses of groupBy(brokerView.lostReplicas(), ({ topic, state }) => `${topic} ${state}`).values()) {
        const [first] = losses.sort((a, b) => a.partition - b.partition);
        if (first === undefined) continue;
        const { topic, partition, state } = first;
        const names = formatList(losses, (loss) => partitionName(topic, loss.partition));
        yield {
          rule: 'records-lost',
          severity: state === 'waiting' || state === 'gone' ? 'problem' : 'warning',
          about: { topic, ...(losses.length === 1 && { partition }), node: brokerView.nodeId },
          sentence: `Broker ${brokerView.nodeId} has lost records of ${names}: files were removed from its data directory, or its disk lost them. ${recoveryText(state, losses)}`,
          evidence: losses.slice(0, MAX_EVIDENCE).flatMap(({ partition, formerEndOffset }) => {
            return formerEndOffset === undefined
              ? []
              : `${topic}-${partition} had records up to offset ${formerEndOffset - 1}`;
          }),
          ...describeTopic(prefix, topic),
        };
      }
    },
  }),
  rule({
    names: ['records-truncated'],
    needs: ['inside'],
    checkName: 'no leader change has dropped acknowledged records',
    *find({ brokerView, prefix }) {
      for (const losses of groupBy(brokerView?.dataLosses() ?? [], (it) => `${it.topic} ${it.description}`).values()) {
        const [first] = losses.sort((a, b) => a.partition - b.partition);
        if (first === undefined) continue;
        const { topic, partition, kind, description } = first;
        yield {
          rule: 'records-truncated',
          severity: 'warning',
          about: { topic, ...(losses.length === 1 && { partition }) },
          // Several brokers report the same message, which is shown once.
          sentence: `${formatList(losses, (it) => partitionName(topic, it.partition))} ${description}. ${DATA_LOSS_HINTS[kind]}`,
          evidence: [],
          ...describeTopic(prefix, topic),
        };
      }
    },
  }),
  rule({
    names: ['writes-lost'],
    needs: ['inside'],
    checkName: 'all rejected writes were retried successfully',
    isInconclusive: true,
    *find({ brokerView, unwritten = [], rejections = [], nowMs, prefix }) {
      const reported = unexpectedRejections(rejections, nowMs).filter(({ apis }) => apis.includes('Produce'));
      for (const records of unwritten) {
        const { topic, partitions, clientId, error, isLost, count } = records;
        if (reported.some((it) => it.topic === topic && it.clientId === clientId && it.error === error)) continue;
        const amount = `${records.isLowerBound ? 'at least ' : ''}${pluralize(count, 'record')}`;
        const rejected = `Broker ${brokerView?.nodeId} rejected ${amount} for topic ${topic} with ${records.isInjected ? 'an injected ' : ''}${error}`;
        const client = rejectedClientText(records);
        yield {
          rule: 'writes-lost',
          severity: isLost ? 'warning' : 'note',
          about: { topic, ...(clientId !== '' && { client: clientId }) },
          sentence: isLost
            ? `${rejected}, and ${plural(count, 'it was', 'they were')} never written. ${client} does not retry, or has given up: check its retries, its delivery timeout and how it handles failed sends.`
            : `${rejected}, and no retry has succeeded yet. ${client} may still retry.`,
          evidence: [
            `in ${formatList(partitions, (it) => `${topic}-${it}`)}`,
            `last rejected ${agoText(nowMs - records.lastMs)}`,
          ],
          ...describeTopic(prefix, topic),
        };
      }
    },
  }),
];
