/** Finds the edges and applications of the flow graph that fault injection rules match. */
import { actionsOf } from '../../../common/protocol/fault-actions.ts';
import type { FaultState } from '../api.ts';
import type { NamedConnection } from '../clients/applications.ts';
import type { FlowEdge } from './api.ts';

const WRITE_APIS = /^(?:Produce|InitProducerId|AddPartitionsToTxn|EndTxn)$/;
const READ_APIS = /^(?:Fetch|ListOffsets|ShareFetch|ShareAcknowledge)$/;
const GROUP_APIS = /^(?:JoinGroup|SyncGroup|\w*Heartbeat|\w*OffsetCommit|OffsetFetch|FindCoordinator)$/;

/** True for an active rule that has an action. A rule without one only counts matching requests. */
export function isDisruptive(fault: FaultState): boolean {
  return fault.isActive && actionsOf(fault).length > 0;
}

function matchesClient(fault: FaultState, { summary, isClosed, transactionalId }: NamedConnection): boolean {
  const { clientId, user, node } = fault;
  const name = summary.user ?? 'ANONYMOUS';
  const isUser = user === undefined || user === name || user === `User:${name}`;
  return (
    !isClosed &&
    isUser &&
    (fault.transactionalId ?? transactionalId) === transactionalId &&
    (clientId ?? summary.clientId) === summary.clientId &&
    (node ?? summary.nodeId) === summary.nodeId
  );
}

export function faultsOfEdge(
  faults: readonly FaultState[],
  { kind, topic, group }: Pick<FlowEdge, 'kind' | 'topic' | 'group'>,
  clients: readonly NamedConnection[],
): number[] {
  const matchesApi = (api: string): boolean =>
    kind === 'write' ? WRITE_APIS.test(api) : READ_APIS.test(api) || (group !== null && GROUP_APIS.test(api));
  return faults
    .filter((fault) => (fault.topic ?? topic) === topic && (fault.group ?? group) === group)
    .filter((fault) => fault.transactionalId === undefined || kind === 'write' || fault.api === 'TxnOffsetCommit')
    .filter(
      (fault) => (fault.api === undefined || matchesApi(fault.api)) && clients.some((it) => matchesClient(fault, it)),
    )
    .map(({ id }) => id);
}

export function faultsOfApplication(
  faults: readonly FaultState[],
  groups: readonly string[],
  clients: readonly NamedConnection[],
): number[] {
  return faults
    .filter(({ clientId, user, group, transactionalId }) =>
      group === undefined ? (clientId ?? user ?? transactionalId) !== undefined : groups.includes(group),
    )
    .filter((fault) => clients.some((client) => matchesClient(fault, client)))
    .map(({ id }) => id);
}
