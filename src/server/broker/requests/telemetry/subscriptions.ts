/** The subscriptions of `kafka-client-metrics`, and the metrics that they request from a client. */

import { inHashMapOrder } from '../../../../common/base/java/hash.ts';
import type { Logger } from '../../../../common/base/logger.ts';
import { type Uuid, uuidToBytes } from '../../../../common/base/uuid.ts';
import { crc32c } from '../../../../common/records/record-batch.ts';
import { compileTopicRegex } from '../../../group-coordinator/consumer/topics/topic-regex.ts';
import { type MetadataImage, RESOURCE_CLIENT_METRICS } from '../../../metadata/metadata-image.ts';

const DEFAULT_INTERVAL_MS = 300_000;
const ALL_METRICS = '*';

/** The attributes of a client, by the names that `match` uses: `client_id`, `client_software_name`, … */
export type ClientAttributes = ReadonlyMap<string, string>;

export interface ClientMetricsSubscription {
  /** Metric name prefixes. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  matches(client: ClientAttributes): boolean;
}

/** The union of all subscriptions that match a client. */
export interface ClientSubscription {
  readonly subscriptionId: number;
  readonly requestedMetrics: readonly string[];
  readonly pushIntervalMs: number;
}

export function readSubscriptions(image: MetadataImage, logger: Logger): ClientMetricsSubscription[] {
  return [...image.configuredResources()].flatMap(([type, name]) => {
    try {
      return type === RESOURCE_CLIENT_METRICS ? [subscriptionOf(image.configs(type, name))] : [];
    } catch {
      logger.warn(
        `client metrics subscription ${JSON.stringify(name)} is ignored: its match is not in the syntax of RE2`,
      );
      return [];
    }
  });
}

function subscriptionOf(configs: ReadonlyMap<string, string>): ClientMetricsSubscription {
  const list = (name: string) =>
    (configs.get(name) ?? '')
      .split(',')
      .map((text) => text.trim())
      .filter((text) => text !== '');
  const patterns = list('match').map((text) => {
    const [attribute = '', regex = ''] = text.split('=');
    // RE2 matches in linear time, so no name of a client can block the broker.
    return { attribute: attribute.trim(), pattern: compileTopicRegex(regex.trim()) };
  });
  return {
    metrics: list('metrics'),
    intervalMs: Number(configs.get('interval.ms') ?? DEFAULT_INTERVAL_MS),
    matches: (client) => patterns.every(({ attribute, pattern }) => pattern.matches(client.get(attribute) ?? '')),
  };
}

/** The id is Kafka's (ClientMetricsManager.computeSubscriptionId), so a client may push to any broker of a cluster. */
export function subscriptionFor(
  id: Uuid,
  client: ClientAttributes,
  all: readonly ClientMetricsSubscription[],
): ClientSubscription {
  const matching = all.filter((subscription) => subscription.matches(client));
  const metrics = new Set(matching.flatMap((subscription) => subscription.metrics));
  const requestedMetrics = metrics.has(ALL_METRICS) ? [ALL_METRICS] : inHashMapOrder([...metrics], (name) => name);
  const pushIntervalMs = matching.reduce((least, { intervalMs }) => Math.min(least, intervalMs), DEFAULT_INTERVAL_MS);
  const idBytes = uuidToBytes(id);
  const checksum = crc32c(Buffer.from(`[${requestedMetrics.join(', ')}]${pushIntervalMs}`));
  const subscriptionId = [0, 4, 8, 12].reduce((hash, at) => hash ^ idBytes.readInt32BE(at), checksum);
  return { subscriptionId, requestedMetrics, pushIntervalMs };
}
