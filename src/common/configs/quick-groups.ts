/**
 * Short heartbeat and assignment intervals for a test broker, so that tests need not sleep. This is the leniency
 * (deliberate deviation from Kafka) `quick-groups`.
 */

/** The time between two heartbeats in consumer, share and streams groups. Kafka's default is 5 s. */
export const QUICK_HEARTBEAT_MS = 100;

/** Returns defaults that fit the user's own properties: a value lies within the user's bounds, and a bound allows the user's value. */
export function quickGroupDefaults(userProperties: ReadonlyMap<string, string>): Map<string, string> {
  // A non-numeric value is left for the broker's validation to report.
  const numberOf = (name: string): number | undefined =>
    /^\s*\+?\d+\s*$/.test(userProperties.get(name) ?? '') ? Number(userProperties.get(name)) : undefined;
  const defaults = new Map<string, string>();
  for (const type of ['consumer', 'share', 'streams']) {
    const [heartbeat, min, max] = ['', 'min.', 'max.'].map((bound) =>
      numberOf(`group.${type}.${bound}heartbeat.interval.ms`),
    );
    const heartbeatMs = Math.max(1, Math.min(QUICK_HEARTBEAT_MS, heartbeat ?? Infinity, max ?? Infinity));
    defaults.set(`group.${type}.min.heartbeat.interval.ms`, String(heartbeatMs));
    defaults.set(`group.${type}.heartbeat.interval.ms`, String(Math.max(heartbeatMs, min ?? 0)));
    defaults.set(
      `group.${type}.assignment.interval.ms`,
      String(numberOf(`group.${type}.min.assignment.interval.ms`) ?? 0),
    );
  }
  return defaults;
}
