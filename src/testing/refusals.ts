/** The clients that brokers have refused. A client often hides the refusal, and the test only sees that nothing happens. */

import { systemClock } from '../base/clock.ts';
import type { BrokerView, ClientProblemKind } from '../broker/broker-view.ts';
import { KafkaClient } from '../client/index.ts';
import type { LaunchedCluster } from '../cluster/running-cluster.ts';
import type { Diagnosis } from '../doctor/types.ts';

const REFUSALS: ReadonlySet<string> = new Set<ClientProblemKind>([
  'tls-client',
  'missing-login',
  'needless-login',
  'wrong-mechanism',
  'wrong-password',
  'not-allowed',
]);
const DOCTOR_TIMEOUT_MS = 5000;

/** The refusals of a broker in this process after a time, the newest last. */
export function brokerRefusals(broker: BrokerView, afterMs: number): string[] {
  const problems = broker.clientProblems();
  return problems.filter(({ kind, lastMs }) => REFUSALS.has(kind) && lastMs > afterMs).map(({ sentence }) => sentence);
}

/** The refusals that the doctors of the running brokers find. A broker that does not answer is left out. */
export async function clusterRefusals(
  { nodes }: LaunchedCluster,
  properties: Readonly<Record<string, string>>,
): Promise<string[]> {
  const { getJson, routeOf } = await import('../http/client.ts');
  const client = await KafkaClient.create('admin', new Map(Object.entries(properties)));
  const route = await routeOf(client).finally(() => client.close());
  const answers = nodes.map(async ({ host, port, state }) => {
    if (port === undefined || state !== 'running') return [];
    const page = { address: { host, port }, route, clock: systemClock };
    const { json } = await getJson(page, '/_/doctor?now&own', DOCTOR_TIMEOUT_MS);
    return (json as Diagnosis | undefined)?.findings ?? [];
  });
  const findings = (await Promise.all(answers)).flat().filter(({ rule }) => REFUSALS.has(rule));
  return [...new Set(findings.map(({ sentence }) => sentence))];
}
