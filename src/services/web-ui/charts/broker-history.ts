/** Collects the metrics of the last 15 minutes from all brokers of the cluster. */

import { sendRequest } from '../../../http/client.ts';
import type {
  BrokerView,
  RecentLogs,
  RecentPositions,
  RecentTopic,
  StepRange,
} from '../../../server/broker/broker-view.ts';
import type { WebUiContext } from '../context.ts';
import type { ChartMarker } from './api.ts';

/** A frozen broker must not delay the responses of the others. */
const TIMEOUT_MS = 1500;

export interface HistoryQuery {
  /** The range of sampling intervals ("steps") to return. */
  readonly steps: StepRange;
  readonly topics: readonly string[];
  readonly groupIds: readonly string[];
  /**
   * True for the log offsets of the topics and the positions of the first group; false for the traffic counters of the
   * first topic.
   */
  readonly isForLag: boolean;
}

/** The response of one broker. */
export interface BrokerHistory {
  readonly nodeId: number;
  /** The time at which the broker started. It has no earlier history. */
  readonly startMs: number;
  /** One list for each topic of the query. */
  readonly leaderChanges: readonly ReturnType<BrokerView['recent']['leaderChanges']>[];
  /** The cumulative traffic counters of the first topic; null in a query for lag. */
  readonly sums: RecentTopic | null;
  /** One entry for each topic of the query. */
  readonly logs: readonly RecentLogs[];
  readonly positions: readonly RecentPositions[];
  readonly rebalances: readonly ChartMarker[];
}

export function localHistory(broker: BrokerView, { steps, topics, groupIds, isForLag }: HistoryQuery): BrokerHistory {
  const { recent } = broker;
  const [groupId = ''] = groupIds;
  return {
    nodeId: broker.node.nodeId,
    startMs: recent.startMs,
    leaderChanges: topics.map((topic) => recent.leaderChanges(topic)),
    sums: isForLag ? null : recent.topic(topics[0] ?? '', steps),
    logs: isForLag ? topics.map((topic) => recent.logs(topic, steps)) : [],
    positions: isForLag ? [recent.commits(groupId, steps), recent.shareProgress(groupId, steps)] : [],
    rebalances: groupIds.flatMap((id) =>
      broker
        .groupEvents(id)
        .flatMap(({ kind, timeMs, text }): ChartMarker[] =>
          kind === 'rebalance' ? [{ timeMs, kind, text: `group ${id} ${text}` }] : [],
        ),
    ),
  };
}

/** The histories of the brokers that respond, longest uptime first. */
export async function fetchBrokerHistories(
  context: WebUiContext,
  broker: BrokerView,
  query: HistoryQuery,
): Promise<BrokerHistory[]> {
  const body = Buffer.from(JSON.stringify(query));
  const call = { method: 'POST', path: '/_/curves/part', body, timeoutMs: TIMEOUT_MS };
  const histories = await Promise.all(
    [...broker.metadata.brokers.keys()].map(async (id): Promise<BrokerHistory[]> => {
      if (id === broker.node.nodeId) return [localHistory(broker, query)];
      const target = context.httpTargetOf(id);
      const response = target && (await sendRequest(target, call).catch(() => undefined));
      return response?.status === 200 ? [JSON.parse(response.body) as BrokerHistory] : [];
    }),
  );
  return histories.flat().sort((a, b) => a.startMs - b.startMs);
}
