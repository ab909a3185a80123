/** Reads the diagnostics that ottla brokers keep: member sessions, commits and fetches. */
import type { BrokerDiagnostics, DiagnosticsRequest } from '../../server/broker/operations.ts';

/** Queries all reachable ottla brokers, skipping those that do not respond. Other Kafka brokers have no diagnostics. */
export type DiagnosticsSource = (query: DiagnosticsRequest) => Promise<readonly BrokerDiagnostics[]>;

export const NO_DIAGNOSTICS: DiagnosticsSource = async () => [];

/** Merges the diagnostics of all brokers. */
export async function readDiagnostics(
  source: DiagnosticsSource,
  query: Partial<DiagnosticsRequest>,
): Promise<BrokerDiagnostics> {
  const all = await source({ groupIds: [], topics: [], endOffsetTopics: [], ...query });
  return {
    groups: all.flatMap(({ groups }) => groups),
    fetchHistories: all.flatMap(({ fetchHistories }) => fetchHistories),
    // A broker of an earlier release may omit these fields.
    missedSubscriptions: all.flatMap(({ missedSubscriptions }) => missedSubscriptions ?? []),
    shareRanges: all.flatMap(({ shareRanges }) => shareRanges ?? []),
    deliveries: all.flatMap(({ deliveries }) => deliveries ?? []),
    owners: all.flatMap(({ owners }) => owners ?? []),
    endOffsetHistories: all.flatMap(({ endOffsetHistories }) => endOffsetHistories),
    shares: all.flatMap(({ shares }) => shares),
    recentlyAssigned: all.flatMap(({ recentlyAssigned }) => recentlyAssigned),
    blockedClients: all.flatMap(({ blockedClients }) => blockedClients),
    rejections: all.flatMap(({ rejections = [] }) => rejections),
  };
}
