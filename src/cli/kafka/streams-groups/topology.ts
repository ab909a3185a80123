/** The topics of a streams group's topology, and its description as text. */

import type { DescribedStreamsGroup } from '../../../client/admin/groups/streams-groups.ts';
import { isNamedLikeStreamsTopic } from '../../../common/base/internal-topics.ts';

type TopologyDescription = NonNullable<DescribedStreamsGroup['topologyDescription']>;
type TopologyNode = TopologyDescription['globalStores'][number]['source'];

const SOURCE_NODE = 1;
const SINK_NODE = 3;

/** True for a name that Kafka Streams gives to the internal topics of an application. */
export function looksInternal(topic: string, applicationId: string): boolean {
  return topic.startsWith(`${applicationId}-`) && isNamedLikeStreamsTopic(topic);
}

/** Formats a description like `Topology.describe()` of Kafka Streams. */
export function topologyText({ subtopologies, globalStores }: TopologyDescription): string {
  const section = (title: string, nodes: readonly TopologyNode[]) =>
    `   Sub-topology: ${title}\n${nodes.map((node) => `    ${nodeText(node, nodes)}\n`).join('')}\n`;
  return [
    'Topologies:\n',
    ...subtopologies.map(({ subtopologyId, nodes }) => section(subtopologyId, nodes)),
    ...globalStores.map(({ source, processor }, i) =>
      section(`${subtopologies.length + i} for global store (will not generate tasks)`, [source, processor]),
    ),
  ].join('');
}

function nodeText(node: TopologyNode, subtopologyNodes: readonly TopologyNode[]): string {
  const list = (names: readonly string[]) => names.toSorted().join(', ');
  const predecessors = subtopologyNodes
    .filter(({ successors }) => successors.includes(node.name))
    .map(({ name }) => name);
  const outputs = `\n      --> ${list(node.successors) || 'none'}`;
  const inputs = `\n      <-- ${list(predecessors) || 'none'}`;
  if (node.nodeType === SOURCE_NODE) return `Source: ${node.name} (topics: [${list(node.sourceTopics)}])${outputs}`;
  if (node.nodeType === SINK_NODE) return `Sink: ${node.name} (topic: ${node.sinkTopic})${inputs}`;
  return `Processor: ${node.name} (stores: [${list(node.stores)}])${outputs}${inputs}`;
}
