/**
 * Reports as plain JSON which offsets this broker's replicas have sent to consumers. `Delivery` documents the fields;
 * times are wall-clock.
 */
import type { NodeContext } from '../config/node-context.ts';
import type { ReplicaManager } from '../partitions/replica-manager.ts';
import type { Deliveries, Delivery } from './deliveries.ts';
import type { ReplicaRecorders } from './replica-recorders.ts';

export interface DeliveryView extends Omit<Delivery, 'recipient' | 'nextOffset'> {
  readonly nodeId: number;
  readonly clientId: string;
  /** Identifies the consumer's connection; unique only within one replica. */
  readonly connection: number;
  readonly connectedMs: number;
  readonly closedMs: number | null;
  /** Always empty. The tools of release 0.5.0 read it. */
  readonly rewinds?: readonly never[];
}

export interface ReplicaDeliveriesView
  extends Pick<Deliveries, 'completeSinceMs' | 'completeFromOffset' | 'testStartOffset' | 'deletions'> {
  readonly topic: string;
  readonly partition: number;
  readonly nodeId: number;
  readonly all: readonly DeliveryView[];
}

export function deliveriesOf(
  { image, node }: NodeContext,
  replicaManager: ReplicaManager,
  recorders: ReplicaRecorders,
  topic: string,
): ReplicaDeliveriesView[] {
  const { nodeId } = node;
  return (image.topic(topic)?.partitions ?? []).flatMap((_, partition) => {
    const replica = replicaManager.get(topic, partition);
    if (replica === undefined) return [];
    const { deliveries } = recorders.of(replica);
    const recipients = deliveries.all.map(({ recipient }) => recipient);
    const all = deliveries.all.map((delivery): DeliveryView => {
      const { recipient, firstOffset, endOffset, firstMs, logStartOffset, isFromEnd, responseOffset, sentMs } =
        delivery;
      const { clientId, connectedMs, closedMs = null } = recipient;
      return {
        firstOffset,
        endOffset,
        firstMs,
        logStartOffset,
        isFromEnd,
        responseOffset,
        sentMs,
        nodeId,
        clientId,
        connection: recipients.indexOf(recipient),
        connectedMs,
        closedMs,
        rewinds: [],
      };
    });
    const { completeSinceMs, completeFromOffset, testStartOffset, deletions } = deliveries;
    return { topic, partition, nodeId, completeSinceMs, completeFromOffset, testStartOffset, deletions, all };
  });
}
