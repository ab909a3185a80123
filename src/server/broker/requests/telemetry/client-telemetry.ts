import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../../common/base/random.ts';
import { METADATA_TOPIC_ID, type Uuid, ZERO_UUID } from '../../../../common/base/uuid.ts';
import type { GetTelemetrySubscriptionsResponseInput } from '../../../../common/protocol/messages/71-get-telemetry-subscriptions.ts';
import type { PushTelemetryRequest } from '../../../../common/protocol/messages/72-push-telemetry.ts';
import { codecId, codecName, decompress } from '../../../../common/records/compression.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { ConnectionInfo } from '../../listeners/connection-info.ts';
import { type DataPoint, readDataPoints } from './otlp.ts';
import {
  type ClientAttributes,
  type ClientMetricsSubscription,
  type ClientSubscription,
  readSubscriptions,
  subscriptionFor,
} from './subscriptions.ts';

export type ClientTelemetryOptions = PickNodeContext<'clock' | 'random' | 'logger' | 'config' | 'image'>;

/** The sender of a request. */
export interface TelemetrySender {
  readonly clientId: string;
  readonly connection: Pick<
    ConnectionInfo,
    'id' | 'clientSoftwareName' | 'clientSoftwareVersion' | 'remoteAddress' | 'remotePort'
  >;
}

/** A client with the newest value of each of its series. Deltas are added up. */
export interface ReportingClient {
  readonly id: Uuid;
  readonly attributes: ClientAttributes;
  readonly points: Map<string, DataPoint>;
}

interface ClientInstance extends ReportingClient {
  /** The subscriptions from which `subscription` was made. */
  readonly source: readonly ClientMetricsSubscription[];
  readonly subscription: ClientSubscription;
  readonly connectionId: string;
  /** The monotonic times from which the next requests are accepted. */
  nextGetMs: number;
  nextPushMs: number;
  expiresMs: number;
  isTerminating: boolean;
}

const JMX_REPORTER = 'org.apache.kafka.common.metrics.JmxReporter';
const ACCEPTED_CODECS = (['zstd', 'lz4', 'gzip', 'snappy'] as const).map(codecId);
/** A client expires after three intervals without a request, but not before this time, as in Kafka. */
const MIN_EXPIRY_MS = 60_000;
const MAX_CLIENTS = 16_384;
const MAX_SERIES = 50_000;
const MAX_SERIES_PER_CLIENT = 5000;
/** The limits for the name of a series together with its attributes. */
const MAX_SERIES_LENGTH = 512;
const MAX_ATTRIBUTES = 8;
const MAX_NAME_LENGTH = 255;

/** Tells clients which metrics to send, and keeps their newest values (KIP-714). It has no timers. */
export class ClientTelemetry {
  readonly #options: ClientTelemetryOptions;
  /** The clients in the order of their last requests. */
  readonly #instances = new Map<Uuid, ClientInstance>();
  #subscriptions: readonly ClientMetricsSubscription[] | undefined;
  #seriesCount = 0;

  constructor(options: ClientTelemetryOptions) {
    this.#options = options;
  }

  /** Kafka asks clients for metrics only when `metric.reporters` has a receiver. Here any name but JMX means the built-in one. */
  get isEnabled(): boolean {
    return this.#options.config.list('metric.reporters').some((name) => name !== JMX_REPORTER);
  }

  subscriptionsChanged(): void {
    this.#subscriptions = undefined;
    if (this.isEnabled || this.#currentSubscriptions().length === 0) return;
    this.#options.logger.warn('client metrics have a subscription, but no receiver; start with metric.reporters=ottla');
  }

  #currentSubscriptions(): readonly ClientMetricsSubscription[] {
    this.#subscriptions ??= readSubscriptions(this.#options.image, this.#options.logger);
    return this.#subscriptions;
  }

  /** The clients that have not expired. */
  clients(): ReportingClient[] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#instances.values()].filter(({ expiresMs }) => expiresMs > nowMs);
  }

  /** Handles GetTelemetrySubscriptions. Throws THROTTLING_QUOTA_EXCEEDED. */
  subscribe(requestedId: Uuid, sender: TelemetrySender): GetTelemetrySubscriptionsResponseInput {
    const { clock, random, config } = this.#options;
    const nowMs = clock.monotonicMs();
    const instance = this.#instanceOf(requestedId === ZERO_UUID ? randomUuid(random) : requestedId, sender, nowMs);
    if (nowMs < instance.nextGetMs) throw new KafkaError('THROTTLING_QUOTA_EXCEEDED');
    instance.nextGetMs = nowMs + instance.subscription.pushIntervalMs;
    // Clients send their first push after a random part of the interval.
    instance.nextPushMs = 0;
    return {
      ...instance.subscription,
      clientInstanceId: instance.id,
      acceptedCompressionTypes: ACCEPTED_CODECS,
      telemetryMaxBytes: config.number('telemetry.max.bytes'),
      deltaTemporality: true,
    };
  }

  /** Handles PushTelemetry. Throws a KafkaError when the push is rejected. */
  push(request: PushTelemetryRequest, sender: TelemetrySender): void {
    const { clientInstanceId, terminating, compressionType, metrics } = request;
    if (clientInstanceId === ZERO_UUID || clientInstanceId === METADATA_TOPIC_ID)
      throw new KafkaError('INVALID_REQUEST');
    const nowMs = this.#options.clock.monotonicMs();
    const instance = this.#instanceOf(clientInstanceId, sender, nowMs);
    const { isTerminating: hasTerminated, subscription } = instance;
    instance.isTerminating = terminating;
    if (hasTerminated) throw new KafkaError('INVALID_REQUEST');
    if (nowMs < instance.nextPushMs && !terminating) throw new KafkaError('THROTTLING_QUOTA_EXCEEDED');
    // Clients count whole milliseconds.
    instance.nextPushMs = nowMs + subscription.pushIntervalMs - 1;
    // After the next two errors, the client may ask for its subscription at once.
    instance.nextGetMs = 0;
    if (request.subscriptionId !== subscription.subscriptionId) throw new KafkaError('UNKNOWN_SUBSCRIPTION_ID');
    if (compressionType !== codecId('none') && !ACCEPTED_CODECS.includes(compressionType)) {
      throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE');
    }
    instance.nextGetMs = instance.nextPushMs;
    const maxBytes = this.#options.config.number('telemetry.max.bytes');
    if (metrics.length > maxBytes) throw new KafkaError('TELEMETRY_TOO_LARGE');
    if (metrics.length === 0 || !this.isEnabled) return;
    for (const point of decode(request, maxBytes)) this.#store(instance, point);
    this.#evict(nowMs);
  }

  #store({ points }: ClientInstance, point: DataPoint): void {
    if (point.name.length > MAX_NAME_LENGTH || point.attributes.length > MAX_ATTRIBUTES) return;
    const series = JSON.stringify([point.name, point.attributes]);
    const known = points.get(series);
    if (known === undefined) {
      if (series.length > MAX_SERIES_LENGTH || points.size >= MAX_SERIES_PER_CLIENT) return;
      this.#seriesCount++;
    }
    points.set(series, point.kind === 'delta' ? { ...point, value: point.value + (known?.value ?? 0) } : point);
  }

  #instanceOf(id: Uuid, sender: TelemetrySender, nowMs: number): ClientInstance {
    const source = this.#currentSubscriptions();
    let instance = this.#instances.get(id);
    const connectionId = sender.connection.id;
    // Kafka evicts a client when its connection closes. Here its values stay for the next scrape.
    if (instance?.source !== source || instance.connectionId !== connectionId || instance.expiresMs <= nowMs) {
      const attributes = attributesOf(id, sender);
      const subscription = subscriptionFor(id, attributes, source);
      this.#seriesCount -= instance?.points.size ?? 0;
      const times = { nextGetMs: 0, nextPushMs: 0, expiresMs: 0 };
      instance = {
        id,
        attributes,
        points: new Map(),
        source,
        subscription,
        connectionId,
        ...times,
        isTerminating: false,
      };
    }
    instance.expiresMs = nowMs + Math.max(MIN_EXPIRY_MS, 3 * instance.subscription.pushIntervalMs);
    this.#instances.delete(id);
    this.#instances.set(id, instance);
    this.#evict(nowMs);
    return instance;
  }

  #evict(nowMs: number): void {
    for (const { id, points, expiresMs } of this.#instances.values()) {
      if (expiresMs > nowMs && this.#instances.size <= MAX_CLIENTS && this.#seriesCount <= MAX_SERIES) return;
      this.#instances.delete(id);
      this.#seriesCount -= points.size;
    }
  }
}

function decode({ compressionType, metrics }: PushTelemetryRequest, maxBytes: number): DataPoint[] {
  try {
    return readDataPoints(decompress(codecName(compressionType), metrics, maxBytes));
  } catch (error) {
    throw error instanceof KafkaError ? new KafkaError('INVALID_RECORD', error.message) : error;
  }
}

function attributesOf(id: Uuid, { clientId, connection }: TelemetrySender): ClientAttributes {
  // A slice of a string would keep the whole string in memory.
  const truncate = (text: string): string => Buffer.from(text.slice(0, MAX_NAME_LENGTH)).toString();
  return new Map([
    ['client_instance_id', id],
    ['client_id', truncate(clientId)],
    ['client_software_name', truncate(connection.clientSoftwareName)],
    ['client_software_version', truncate(connection.clientSoftwareVersion)],
    ['client_source_address', connection.remoteAddress],
    ['client_source_port', String(connection.remotePort)],
  ]);
}
