/**
 * Derives a group's status from error responses that explain its state: a rejected join, commit or fetch. The status
 * kind `standing` means stalled.
 */

import type { ErrorName } from '../../../common/protocol/error-codes.ts';
import { LOST_MEMBERSHIP_ERRORS, MAX_STREAK_GAP_MS } from '../../../common/protocol/expected-errors.ts';
import type { BrokerDiagnostics, RejectionSummary } from '../../../server/broker/operations.ts';
import { type DiagnosticsSource, readDiagnostics } from '../diagnostics.ts';
import { type CommandPrefix, nameText } from '../format.ts';
import { describeRejection, rejectionLabel } from '../rejections/messages.ts';
import { type UnexpectedRejection, unexpectedRejections } from '../rejections/unexpected.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** A consumer's APIs by step, with causes before their effects. */
const STEPS = [
  {
    apis: /^(?:FindCoordinator|JoinGroup|SyncGroup)$|Heartbeat$/,
    label: 'join',
    problem: 'rejects a member',
  },
  {
    apis: /^(?:Metadata|OffsetFetch|ListOffsets|OffsetForLeaderEpoch|Fetch|ShareFetch)$/,
    label: 'fetch',
    problem: 'cannot fetch',
  },
  { apis: /OffsetCommit$|^(?:AddOffsetsToTxn|ShareAcknowledge)$/, label: 'commit', problem: 'cannot commit' },
] as const;
/** These are the effects of a rebalance or a transaction, and other statuses tell their causes. */
const SYMPTOM_ERRORS: readonly ErrorName[] = ['REBALANCE_IN_PROGRESS', 'MEMBER_ID_REQUIRED', 'UNSTABLE_OFFSET_COMMIT'];

/** A member commits the records that it got before a rejection within this time. */
const TRAILING_COMMIT_MS = 10_000;

/** Adds the rejections that name the group, and those of its members for its topics. A fetch does not name its group. */
export function withRejections(
  evidence: GroupEvidence,
  diagnostics: Pick<BrokerDiagnostics, 'rejections'>,
): GroupEvidence {
  const { groupId, members, partitions } = evidence;
  const concernsGroup = ({ group, topic, clientId, host, api }: RejectionSummary): boolean => {
    if (!STEPS.some(({ apis }) => apis.test(api))) return false;
    if (group !== null || topic === null) return group === groupId;
    return members.some(
      ({ memberId, topics, ...client }) =>
        client.clientId === clientId &&
        client.host === host &&
        (topics.includes(topic) ||
          partitions.some((partition) => partition.topic === topic && partition.memberId === memberId)),
    );
  };
  const rejections = diagnostics.rejections?.filter(concernsGroup) ?? [];
  return rejections.length === 0 ? evidence : { ...evidence, rejections };
}

/** Replaces an assessment when a rejection is the cause of the group's state. */
export function explainedByRejection(assessed: Assessment, evidence: GroupEvidence, prefix: CommandPrefix): Assessment {
  const { nowMs, rejections = [], members } = evidence;
  const candidates = unexpectedRejections(rejections, nowMs).filter((rejection) =>
    explains(rejection, assessed, evidence),
  );
  for (const step of STEPS) {
    const rejection = candidates.findLast(({ api }) => step.apis.test(api));
    if (rejection === undefined) continue;
    // The rejection of a further member does not explain the problem of those that are in the group.
    const hasOtherMembers =
      (step === STEPS[0] || LOST_MEMBERSHIP_ERRORS.includes(rejection.error)) && members.length > 0;
    if (
      hasOtherMembers &&
      assessed.severity !== 'note' &&
      assessed.kind !== 'crashing' &&
      assessed.kind !== 'rebalancing'
    )
      continue;
    const { sentence: message, ...described } = describeRejection(rejection, nowMs, prefix);
    return {
      ...described,
      kind: hasOtherMembers ? assessed.kind : 'standing',
      severity: 'problem',
      rule: 'group-refused',
      label: `${step.label} ${rejectionLabel(rejection)}`,
      sinceMs: rejection.firstMs,
      client: rejection.clientId,
      topics: rejection.topics,
      sentence: `Group ${nameText(evidence.groupId)} ${step.problem}. ${message}`,
    };
  }
  return assessed;
}

function explains(rejection: UnexpectedRejection, assessed: Assessment, { nowMs, partitions }: GroupEvidence): boolean {
  const { error, api, group, topic, lastMs, runSinceMs } = rejection;
  if (SYMPTOM_ERRORS.includes(error) || rejection.category === 'repeated-fencing') return false;
  if (!rejection.isConnected && nowMs - lastMs > MAX_STREAK_GAP_MS) return false;
  // A member that overruns or crashes loses its membership, and that status has the cause.
  if (LOST_MEMBERSHIP_ERRORS.includes(error)) return assessed.severity === 'note' || assessed.kind === 'stopped';
  if (group !== null) return true;
  // A group reads its other topics while one is missing, and the doctor has a rule for that.
  if (api === 'Metadata' && error === 'UNKNOWN_TOPIC_OR_PARTITION') return false;
  if (api === 'Metadata') return partitions.every((partition) => partition.topic !== topic);
  // A client of another group may have the same id. If a client with this id does fetch the partition, the group must
  // also show a problem.
  return partitions.some(({ topic: name, partition, fetchHistories, commitHistory }) => {
    if (name !== topic || !rejection.partitions.includes(partition)) return false;
    const sinceMs = Math.max(runSinceMs, lastMs - TRAILING_COMMIT_MS);
    const isRead = fetchHistories.some(
      (fetchHistory) =>
        fetchHistory.clientId === rejection.clientId && fetchHistory.closedMs === null && fetchHistory.lastMs > sinceMs,
    );
    return (
      !isRead || (assessed.severity !== 'note' && (commitHistory.at(-1)?.[0] ?? 0) <= runSinceMs + TRAILING_COMMIT_MS)
    );
  });
}

/** A group does not exist while its first member is rejected. Returns a message for each such group, by group id. */
export async function rejectedMissingGroups(
  source: DiagnosticsSource,
  existing: readonly { readonly groupId: string }[],
  nowMs: number,
): Promise<Map<string, string>> {
  const { rejections = [] } = await readDiagnostics(source, { includeRejections: true });
  const ids = new Set(existing.map(({ groupId }) => groupId));
  const relevant = rejections.filter(
    ({ group, api }) => group !== null && !ids.has(group) && STEPS.some(({ apis }) => apis.test(api)),
  );
  // No command is shown, so the prefix needs no address.
  const prefix = { command: 'ottla', bootstrapServers: '' };
  return new Map(
    unexpectedRejections(relevant, nowMs).map((rejection) => [
      rejection.group ?? '',
      describeRejection(rejection, nowMs, prefix).sentence,
    ]),
  );
}
