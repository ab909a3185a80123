/**
 * Merges the default timeouts of an ottla component with the user's settings, so that the combination passes the
 * client's validation.
 */

type Entries = Iterable<readonly [string, string]>;

/** Kafka's defaults for the timeouts and intervals that depend on each other. */
const KAFKA_DEFAULTS_MS = {
  'request.timeout.ms': 30_000,
  'default.api.timeout.ms': 60_000,
  'delivery.timeout.ms': 120_000,
  'max.block.ms': 60_000,
  'socket.connection.setup.timeout.ms': 10_000,
  'linger.ms': 5,
  'fetch.max.wait.ms': 500,
  'session.timeout.ms': 45_000,
  'heartbeat.interval.ms': 3000,
};
type TimeSetting = keyof typeof KAFKA_DEFAULTS_MS;

/** Set when the API timeout is ottla's own. That is short to find a dead broker soon, so a throttled client gets Kafka's instead. */
export const THROTTLED_TIMEOUT_SETTING = 'ottla.throttled.timeout.ms';

const INT_MAX = 0x7fffffff;
/** The time allowed for a Fetch response on top of `fetch.max.wait.ms`. */
const FETCH_RESPONSE_MARGIN_MS = 5000;
const IN_FLIGHT = 'max.in.flight.requests.per.connection';
/** The most that an idempotent producer allows. */
const MAX_IN_FLIGHT = 5;
const HEARTBEATS_PER_SESSION = 3;

/**
 * Returns `settings` with `defaults` for the names that it lacks. A default timeout that conflicts with one of the
 * user's is raised or lowered. Producer timeouts are adjusted when `defaults` has `delivery.timeout.ms`, and consumer
 * timeouts when it has `fetch.max.wait.ms`.
 */
export function withClientDefaults(defaults: Entries, settings: Entries): Map<string, string> {
  const [defaultConfig, userConfig] = [new Map(defaults), new Map(settings)];
  const merged = new Map([...defaultConfig, ...userConfig]);
  // A malformed time is NaN. It changes nothing here, and the client rejects it.
  const msOf = (name: TimeSetting): number => {
    const text = merged.get(name)?.trim() ?? String(KAFKA_DEFAULTS_MS[name]);
    return /^\+?\d+$/.test(text) ? Number(text) : Number.NaN;
  };
  const lower = (name: TimeSetting, maxMs: number): void => {
    if (msOf(name) > maxMs && maxMs > 0) merged.set(name, String(Math.floor(maxMs)));
  };
  const raise = (name: TimeSetting, minMs: number): void => {
    if (!userConfig.has(name) && msOf(name) < minMs) merged.set(name, String(Math.min(minMs, INT_MAX)));
  };
  if (defaultConfig.has('fetch.max.wait.ms') && userConfig.has('fetch.max.wait.ms'))
    raise('request.timeout.ms', msOf('fetch.max.wait.ms') + FETCH_RESPONSE_MARGIN_MS);
  if (userConfig.has('default.api.timeout.ms') && !userConfig.has('request.timeout.ms'))
    lower('request.timeout.ms', msOf('default.api.timeout.ms'));
  if (defaultConfig.has('default.api.timeout.ms')) raise('default.api.timeout.ms', msOf('request.timeout.ms'));
  if (defaultConfig.has('default.api.timeout.ms') && !userConfig.has('default.api.timeout.ms'))
    merged.set(THROTTLED_TIMEOUT_SETTING, String(KAFKA_DEFAULTS_MS['default.api.timeout.ms']));
  if (defaultConfig.has('max.block.ms') && userConfig.has('request.timeout.ms'))
    raise('max.block.ms', msOf('request.timeout.ms'));
  if (userConfig.has('socket.connection.setup.timeout.ms')) {
    // The handshake and the first request of a call come after the connection.
    const minMs = msOf('socket.connection.setup.timeout.ms') + msOf('request.timeout.ms');
    for (const name of ['default.api.timeout.ms', 'max.block.ms'] as const)
      if (defaultConfig.has(name)) raise(name, minMs);
  }
  if (defaultConfig.has('delivery.timeout.ms')) {
    // The number is an upper limit, and librdkafka's default is a million.
    const isIdempotent = merged.get('enable.idempotence')?.trim().toLowerCase() !== 'false';
    if (isIdempotent && Number(merged.get(IN_FLIGHT)) > MAX_IN_FLIGHT) merged.set(IN_FLIGHT, String(MAX_IN_FLIGHT));
    raise('delivery.timeout.ms', msOf('linger.ms') + msOf('request.timeout.ms'));
    if (!userConfig.has('linger.ms')) lower('linger.ms', msOf('delivery.timeout.ms') / 2);
    // librdkafka allows a longer request timeout. It changes nothing, because the delivery ends first.
    lower('request.timeout.ms', msOf('delivery.timeout.ms') - msOf('linger.ms'));
  }
  if (defaultConfig.has('fetch.max.wait.ms') && !userConfig.has('fetch.max.wait.ms'))
    lower('fetch.max.wait.ms', msOf('request.timeout.ms') / 2);
  if (userConfig.has('heartbeat.interval.ms')) {
    if (defaultConfig.has('session.timeout.ms'))
      raise('session.timeout.ms', msOf('heartbeat.interval.ms') * HEARTBEATS_PER_SESSION);
  } else if (defaultConfig.has('heartbeat.interval.ms'))
    lower('heartbeat.interval.ms', Math.max(1, msOf('session.timeout.ms') / HEARTBEATS_PER_SESSION));
  return merged;
}
