/** The description of a topology (KIP-1331): its sources, processors and sinks. It is informational only. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { StreamsGroupTopologyDescriptionUpdateRequest } from '../../../common/protocol/messages/93-streams-group-topology-description-update.ts';
import type { CoordinatorWrite } from '../../coordinator-common/types.ts';
import type { ShardContext } from '../shard-context.ts';
import type { StreamsGroup } from './streams-group.ts';
import { newGroupMetadataRecord } from './streams-records.ts';

type TopologyDescription = StreamsGroupTopologyDescriptionUpdateRequest['topologyDescription'];
type TopologyNode = TopologyDescription['globalStores'][number]['source'];

const NodeType = { Source: 1, Processor: 2, Sink: 3 } as const;
const FIRST_BACKOFF_MS = 30_000;
const MAX_BACKOFF_MS = 3_600_000;
/** A description stays in memory as long as its group. This is enough for ten thousand processors. */
const MAX_DESCRIPTION_LENGTH = 1_000_000;

/**
 * Keeps a group's description in memory, like Kafka's InMemoryTopologyDescriptionPlugin. Kafka trusts the group's record
 * and so never gets a lost description back. Here, a coordinator without the description asks a member again.
 */
export class TopologyDescriptionStore {
  value: TopologyDescription | undefined;
  #nextRequestMs = 0;
  #backoffMs = FIRST_BACKOFF_MS;

  /**
   * True when the description should be requested from a member now. Members may be configured not to send it, hence
   * the exponential backoff.
   */
  isDue({ config, clock }: ShardContext): boolean {
    return (
      config.streamsTasks.storesTopologyDescriptions && this.value === undefined && clock.nowMs() >= this.#nextRequestMs
    );
  }

  recordRequest({ clock }: ShardContext): void {
    this.#nextRequestMs = clock.nowMs() + this.#backoffMs;
    this.#backoffMs = Math.min(2 * this.#backoffMs, MAX_BACKOFF_MS);
  }
}

/** Builds the write that stores a description. Throws KafkaError when its sender, epoch or content is invalid. */
export function storeDescription(
  group: StreamsGroup,
  request: StreamsGroupTopologyDescriptionUpdateRequest,
): CoordinatorWrite {
  group.member(request.memberId);
  const epoch = group.topology?.epoch ?? -1;
  if (request.topologyEpoch !== epoch) {
    const message = `Topology epoch ${request.topologyEpoch} does not match the group's current topology epoch ${epoch}.`;
    throw new KafkaError('INVALID_REQUEST', message);
  }
  const description = readDescription(request.topologyDescription);
  if (textLength(description) > MAX_DESCRIPTION_LENGTH) {
    const message = `The description is longer than ${MAX_DESCRIPTION_LENGTH} characters.`;
    throw new KafkaError('STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED', message);
  }
  return {
    records: [newGroupMetadataRecord(group.groupId, { ...group.metadata, storedDescriptionTopologyEpoch: epoch })],
    onApplied: () => {
      group.description.value = description;
    },
  };
}

function readDescription({ subtopologies, globalStores }: TopologyDescription): TopologyDescription {
  return {
    subtopologies: subtopologies.map(({ subtopologyId, nodes }) => ({ subtopologyId, nodes: nodes.map(readNode) })),
    globalStores: globalStores.map((store) => {
      const [source, processor] = [readNode(store.source), readNode(store.processor)];
      if (source.nodeType === NodeType.Source && processor.nodeType === NodeType.Processor)
        return { source, processor };
      throw new KafkaError('INVALID_REQUEST', 'Global store must be composed of a source and a processor node.');
    }),
  };
}

// Keeps only the fields that belong to the node's type.
function readNode({ name, nodeType, sourceTopics, sinkTopic, stores, successors }: TopologyNode): TopologyNode {
  if (nodeType < NodeType.Source || nodeType > NodeType.Sink) {
    throw new KafkaError('INVALID_REQUEST', `Unknown topology node type: ${nodeType}`);
  }
  return {
    name,
    nodeType,
    sourceTopics: nodeType === NodeType.Source ? [...new Set(sourceTopics)] : [],
    sinkTopic: nodeType === NodeType.Sink ? sinkTopic : null,
    stores: nodeType === NodeType.Processor ? [...new Set(stores)] : [],
    successors: [...new Set(successors)],
  };
}

function textLength(value: unknown): number {
  if (typeof value === 'string') return value.length;
  return Object.values(value ?? {}).reduce((sum: number, part) => sum + textLength(part), 0);
}
