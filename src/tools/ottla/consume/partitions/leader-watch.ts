import { counted, plural } from '../../../../base/text/counts.ts';
import { type KafkaClient, partitionName } from '../../../../client/index.ts';
import type { ToolIo } from '../../../shared/tool.ts';
import { LOOK_INTERVAL_MS, type TopicShapes } from './topic-watch.ts';

interface Leaderless {
  readonly name: string;
  readonly replicas: readonly number[];
}

function leaderlessOf({ metadata }: KafkaClient, shapes: TopicShapes): Leaderless[] {
  return [...shapes].flatMap(([topic, { partitions }]) =>
    partitions.flatMap((partition) => {
      const replicas = metadata.partition(topic, partition)?.replicaNodes;
      const isLed = replicas === undefined || metadata.leader(topic, partition) !== undefined;
      return isLed ? [] : { name: partitionName(topic, partition), replicas };
    }),
  );
}

/** Says what is waited for, and names the brokers that could lead. */
async function waitText({ metadata }: KafkaClient, partitions: readonly Leaderless[], io: ToolIo): Promise<string> {
  const { stoppedNodeOf } = await import('../../../shared/local-nodes/absent-nodes.ts');
  const more = partitions.length - 1;
  const names = `${partitions[0]?.name}${more > 0 ? ` and ${counted(more, 'other partition')}` : ''}`;
  const gone = [...new Set(partitions.flatMap(({ replicas }) => replicas))].filter((id) => !metadata.brokers.has(id));
  const causes = gone.map((id) => {
    const node = stoppedNodeOf(metadata.clusterId, id, io.env);
    return node === undefined ? `broker ${id} is gone` : `${node.text}; to start it again: ${node.command}`;
  });
  return [`${names} ${plural(partitions.length, 'has', 'have')} no leader; waiting for one`, ...causes].join('\n  ');
}

/** Returns a check for each look at the topics. It says when partitions have no leader, and when all have one again. */
export function leaderCheck(
  remark: (text: string) => void,
  io: ToolIo,
): (client: KafkaClient, shapes: TopicShapes) => Promise<void> {
  const told = new Set<string>();
  let sinceMs = new Map<string, number>();
  return async (client, shapes) => {
    const nowMs = io.clock.monotonicMs();
    const leaderless = leaderlessOf(client, shapes);
    sinceMs = new Map(leaderless.map(({ name }) => [name, sinceMs.get(name) ?? nowMs]));
    const isLasting = (name: string): boolean => nowMs - (sinceMs.get(name) ?? nowMs) >= LOOK_INTERVAL_MS * 0.9;
    const lasting = leaderless.filter(({ name }) => isLasting(name) && !told.has(name));
    for (const { name } of lasting) told.add(name);
    if (lasting.length > 0) remark(await waitText(client, lasting, io));
    if (leaderless.length > 0 || told.size === 0) return;
    told.clear();
    remark('all partitions have a leader again');
  };
}
