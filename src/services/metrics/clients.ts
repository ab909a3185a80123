import type { TimeSlicer } from '../../common/base/async/time-slicer.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { ReportingClient } from '../../server/broker/broker-view.ts';
import { type Exposition, labelsOf, type MetricFamily } from './exposition.ts';

const HELP = 'A metric that clients have sent (KIP-714).';

/** Makes a name that Prometheus accepts. */
function sanitizeName(name: string): string {
  return name.replaceAll(/\W/g, '_').replace(/^(?![a-zA-Z])/, 'x');
}

/** Writes the metrics that clients have sent. Their prefix keeps them apart from those of the broker. */
export async function writeClientMetrics(
  exposition: Exposition,
  clients: readonly ReportingClient[],
  timeSlicer: TimeSlicer,
): Promise<void> {
  const families = new Map<string, MetricFamily>();
  for (const { id, attributes: client, points } of clients) {
    const clientLabels = [
      ['client_id', client.get('client_id') ?? ''],
      ['client_instance_id', id],
    ];
    for (const { name, kind, attributes, value } of [...points.values()]) {
      if (!Number.isFinite(value)) continue;
      const fullName = `kafka_client_${sanitizeName(name.replace(/^org\.apache\.kafka\./, ''))}`;
      const family = getOrInsert(families, fullName, () =>
        kind === 'gauge' ? exposition.gauge(fullName, HELP) : exposition.counter(fullName, HELP),
      );
      const labels = attributes.map(([key, text]) => [sanitizeName(key), text]);
      family.add(value, labelsOf(Object.fromEntries([...labels, ...clientLabels])));
      if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
    }
  }
}
