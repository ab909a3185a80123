import type { BrokerServer } from '../../broker/broker-server.ts';
import { type Exposition, labelsOf } from './exposition.ts';

/** Writes the quotas, and the pauses that they have caused. Series belong to quotas, because clients choose their own ids. */
export function writeQuotas(exposition: Exposition, { internals: { listeners } }: BrokerServer): void {
  const limits = exposition.gauge('kafka_server_quota_limit', 'The value of a quota');
  const counts = exposition.counter('kafka_server_quota_throttled_total', 'Requests and connections above a quota');
  const times = exposition.counter('kafka_server_quota_throttle_seconds_total', 'The pauses that a quota has caused');
  const label = (name: string | null | undefined): string => (name === null ? '<default>' : (name ?? ''));
  for (const { key, entity, limit, throttleCount, throttleTimeMs } of listeners.clientQuotas.all()) {
    const { user, clientId, ip } = entity;
    const labels = labelsOf({ quota: key, user: label(user), client_id: label(clientId), ip: label(ip) });
    limits.add(limit, labels);
    counts.add(throttleCount, labels);
    times.add(throttleTimeMs / 1000, labels);
  }
  const accepts = exposition.counter(
    'kafka_server_socket_server_metrics_connection_accept_throttle_seconds_total',
    'The time for which max.connection.creation.rate has held new connections back',
  );
  for (const [listener, { throttleTimeMs }] of listeners.acceptThrottles) {
    accepts.add(throttleTimeMs / 1000, labelsOf({ listener }));
  }
}
