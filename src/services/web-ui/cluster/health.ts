import { readNodes } from '../../../admin/inspect/problems/cluster-health.ts';
import type { ClusterHealth } from '../api.ts';
import { hasController, type WebUiContext } from '../context.ts';
import { DiagnosisCache } from '../doctor.ts';
import { nodeProcessStatus } from './process-status.ts';

const REQUEST_TIMEOUT_MS = 4000;

/** Finds the brokers that are down. A broker reads its own metadata, and `ottla ui` sends one DescribeCluster. */
export async function readHealth(context: WebUiContext): Promise<ClusterHealth> {
  return { downBrokers: (await downBrokers(context)).sort((a, b) => a - b), hasController: hasController(context) };
}

async function downBrokers(context: WebUiContext): Promise<number[]> {
  const { broker } = context;
  if (broker === undefined) {
    const { nodes } = await readNodes(await context.admin(), { timeoutMs: REQUEST_TIMEOUT_MS });
    // Kafka before 4.0 omits fenced brokers, but their replicas name them.
    const ids = new Set([...nodes.keys(), ...DiagnosisCache.of(context).brokersWithReplicas]);
    return [...ids].filter((id) => nodes.get(id)?.isFenced !== false);
  }
  // Only a controller fences brokers. Checking the processes costs more, so it is the fallback.
  const unavailable = hasController(context) ? undefined : nodeProcessStatus(context)?.unavailable;
  return [...broker.metadata.brokers.values()].flatMap(({ id, fenced }) =>
    fenced || (id !== broker.node.nodeId && unavailable?.has(id)) ? id : [],
  );
}
