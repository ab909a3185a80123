import { plural } from '../../base/text/counts.ts';
import type { ReplicaLoss } from '../../broker/broker-view.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import { listed } from '../../inspect/words.ts';
import { type Rule, rule } from '../rule.ts';

const MAX_EVIDENCE = 5;

function outcome(state: ReplicaLoss['state'], losses: readonly ReplicaLoss[]): string {
  if (state === 'copying') return 'It copies them from another broker.';
  if (state === 'restored') return 'It is in sync with the other brokers again.';
  if (state === 'gone') return 'No other broker has them, so they are gone, and new records get their offsets.';
  const awaited = [...new Set(losses.flatMap((loss) => loss.awaited))].sort((a, b) => a - b);
  if (awaited.length === 0) return 'It does not lead while another broker may have them.';
  const brokers = `${plural(awaited.length, 'broker')} ${listed(awaited)}`;
  return `Nobody leads until ${brokers}, which may have them, ${plural(awaited.length, 'is', 'are')} back.`;
}

export const LOST_RECORD_RULES: readonly Rule[] = [
  // Replicas that a broker has found without records that they had. Only that broker knows.
  rule({
    names: ['records-lost'],
    needs: ['inside'],
    healthy: 'no broker has lost records from its disk',
    *find({ inside }) {
      if (inside === undefined) return;
      // Each topic gets its own findings, so that the question about one topic shows them.
      for (const losses of groupBy(inside.lostReplicas(), ({ topic, state }) => `${topic} ${state}`).values()) {
        const [first] = losses.sort((a, b) => a.partition - b.partition);
        if (first === undefined) continue;
        const { topic, partition, state } = first;
        const names = listed(losses, (loss) => `${topic}-${loss.partition}`);
        yield {
          rule: 'records-lost',
          severity: state === 'waiting' || state === 'gone' ? 'problem' : 'warning',
          about: { topic, ...(losses.length === 1 && { partition }), node: inside.nodeId },
          sentence: `Broker ${inside.nodeId} has lost records of ${names}: files were removed from its data folder, or its disk lost them. ${outcome(state, losses)}`,
          evidence: losses.slice(0, MAX_EVIDENCE).flatMap(({ partition, formerEndOffset }) => {
            return formerEndOffset === undefined
              ? []
              : `${topic}-${partition} had records up to offset ${formerEndOffset - 1}`;
          }),
          command: null,
        };
      }
    },
  }),
];
