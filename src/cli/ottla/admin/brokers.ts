import { ReplicaCounter } from '../../../admin/inspect/replica-counter.ts';
import { withPermissionHint } from '../../../admin/operations/outcome.ts';
import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { describeMetadataQuorum, type QuorumInfo } from '../../../client/admin/cluster/quorum.ts';
import { ignoreKafkaError, resultOf } from '../../../client/results.ts';
import { connectsToLoopback, hostAndPort } from '../../../common/base/hosts.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { localInstances, RUNNING } from '../../../instances/instances.ts';
import { aclsMayHideTopics } from '../../connection/security/hidden-topics.ts';
import { warn } from '../../framework/warnings.ts';
import { type NodeRow, nodeTable, type RowCounts, rowCounts } from '../../terminal/node-table.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import type { AdminSession } from './session.ts';
import { paragraph } from './status.ts';

interface Broker {
  readonly id: number;
  /** The advertised HOST:PORT. Before Kafka 4.0, it is null for an offline broker. */
  readonly address: string | null;
  readonly rack: string | null;
  /** `unreachable`: the cluster considers the broker online, but it did not respond to this command. */
  readonly status: 'online' | 'offline' | 'unreachable';
  /** Null when the active controller is unknown. */
  readonly isController: boolean | null;
  /** The active controller, which need not be a broker; null when it is unknown. */
  readonly controllerId: number | null;
  /** The number of partitions that the broker leads; null when ACLs may hide all topics. */
  readonly leads: number | null;
  /** The number of its follower replicas. */
  readonly follows: number | null;
  /** The partitions of internal topics, which `leads` and `follows` include. */
  readonly internal: RowCounts;
  /** True when ACLs may hide topics, whose partitions are then not counted. */
  readonly isPartial: boolean;
}

/**
 * The id of the active controller, or the reason why it is unknown. In KRaft, Metadata returns a random broker as the
 * controller (KIP-590), so that field is used only if the cluster does not support DescribeQuorum.
 */
function activeController({ admin }: AdminSession, quorum: QuorumInfo | KafkaError): number | string {
  if (quorum instanceof KafkaError && quorum.errorName !== 'UNSUPPORTED_VERSION')
    return withPermissionHint(quorum, 'Describe on the cluster').message.replace(/\.$/, '');
  const id = quorum instanceof KafkaError ? admin.metadata.controllerId : quorum.leaderId;
  return id < 0 ? 'none is elected' : id;
}

function pipedCells({ id, address, rack, status, isController, leads, follows }: Broker): string[] {
  return [
    String(id),
    address ?? 'unknown',
    rack ?? (address === null ? 'unknown' : '-'),
    status,
    isController === null ? 'unknown' : isController ? 'yes' : 'no',
    String(leads ?? 'unknown'),
    String(follows ?? 'unknown'),
  ];
}

function nodeRow(broker: Broker, quorum: QuorumInfo | KafkaError): NodeRow {
  const { id, status, isController } = broker;
  const isVoter = !(quorum instanceof KafkaError) && quorum.voters.some(({ replicaId }) => replicaId === id);
  const roles = isVoter || isController ? ['broker', 'controller'] : ['broker'];
  return { ...broker, roles, isActiveController: isController, state: status === 'online' ? 'running' : status };
}

/** The rows of the local instance that has all these brokers, if there is one. */
async function localRows(
  { admin: { metadata }, io }: AdminSession,
  rows: readonly NodeRow[],
): Promise<NodeRow[] | undefined> {
  const ports = [...metadata.brokers.values()].flatMap(({ host, port }) => (connectsToLoopback(host) ? port : []));
  const instance = localInstances(io.env, RUNNING).find(
    ({ clusterId, isRunning, nodes }) =>
      isRunning &&
      clusterId === metadata.clusterId &&
      nodes.some((node) => node.ports.some((port) => ports.includes(port))) &&
      rows.every(({ id }) => nodes.some((node) => node.id === id)),
  );
  if (instance === undefined) return undefined;
  const { isOneCluster, localNodeRows } = await import('../../instances/node-rows.ts');
  return isOneCluster(instance) ? localNodeRows(instance, async () => rows, io) : undefined;
}

export async function listBrokers(session: AdminSession) {
  const { admin, io, initialMetadata } = session;
  const online = admin.metadata.brokers;
  const [quorum, registered, isPartial, unresponsive] = await Promise.all([
    resultOf(describeMetadataQuorum(admin, { timeoutMs: initialMetadata.timeoutMs })),
    ignoreKafkaError(describeCluster(admin, { includeFencedBrokers: true, timeoutMs: initialMetadata.timeoutMs })),
    aclsMayHideTopics(admin),
    initialMetadata.unresponsive,
  ]);
  const controller = activeController(session, quorum);
  const nodes = new Map([...(registered?.nodes ?? []).map((node) => [node.id, node] as const), ...online]);
  const counter = new ReplicaCounter();
  for (const { name, partitions } of initialMetadata.topics.values()) counter.addTopic(name, partitions);
  const ids = [...new Set([...nodes.keys(), ...counter.byNode.keys()])].sort((a, b) => a - b);
  const controllerId = typeof controller === 'number' ? controller : null;
  const isHidden = isPartial && counter.totals.partitions === 0;
  const json = ids.map((id): Broker => {
    const node = nodes.get(id);
    const { leads, follows, internal } = rowCounts(counter.ofNode(id));
    return {
      id,
      address: node === undefined ? null : hostAndPort(node.host, node.port),
      rack: node?.rack ?? null,
      status: !online.has(id) ? 'offline' : unresponsive.has(id) ? 'unreachable' : 'online',
      isController: controllerId === null ? null : id === controllerId,
      controllerId,
      leads: isHidden ? null : leads,
      follows: isHidden ? null : follows,
      isPartial,
      internal,
    };
  });
  if (controllerId === null) warn(io, safeLine(`the active controller is unknown: ${controller}.`));
  const notes = [
    ...(controllerId === null || ids.includes(controllerId)
      ? []
      : [`The active controller is node ${controllerId}, which is not a broker.`]),
    ...(isPartial ? ['Only the partitions of the topics on which you have the permission Describe are counted.'] : []),
  ];
  const head = ['ID', 'Address', 'Rack', 'Status', 'Controller', 'Leads', 'Follows'];
  const rows = json.map(
    (broker): NodeRow => ({
      ...nodeRow(broker, quorum),
      outOfSync: isHidden ? null : counter.ofNode(broker.id).partitionsOutOfSync,
    }),
  );
  return {
    json,
    rows,
    async view() {
      if (!io.terminal.stdout) return terminalTable(head, json.map(pipedCells));
      const table = await nodeTable((isPartial ? undefined : await localRows(session, rows)) ?? rows, io.columns);
      // A narrow window has no room for the roles.
      const isDropped = json.some(({ isController }) => isController) && !table.includes('ROLES');
      return isDropped ? `${table}The active controller is node ${controllerId}.\n` : table;
    },
    notes: () => notes.map((note) => paragraph(note)).join(''),
  };
}
