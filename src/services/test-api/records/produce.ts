import { withDeliveryOutcome } from '../../../admin/inspect/problems/cause.ts';
import { type BatchResult, Producer, type ProducerRecord } from '../../../client/producer/producer.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { countControllers } from '../../../local/cluster/faults/unavailable-nodes.ts';
import { checkOwnedTopics, ensureOwnedTopic } from '../external-cluster/ownership.ts';
import type { TestApiSession } from '../session.ts';
import type { TestCluster } from '../test-cluster.ts';
import { DEFAULT_TIMEOUT_MS } from '../waiting.ts';
import type { RecordToProduce } from './records.ts';
import { encodeRecords } from './schemas.ts';

/** The broker decides how large a record may be; this is the largest request that it reads. */
const MAX_REQUEST_BYTES = 100 * 1024 * 1024;
/** Kafka's default. */
const BATCH_BYTES = 16_384;

/** The last timestamp assigned here, by bootstrap servers. */
const lastTimestamps = new Map<string, number>();

/** Gives each record without a timestamp a different one, which shows the order of records from different partitions. */
function withTimestamps({ target, clock }: TestApiSession, records: readonly RecordToProduce[]): RecordToProduce[] {
  const { bootstrapServers } = target.connectionInfo();
  let lastMs = Math.max(lastTimestamps.get(bootstrapServers) ?? 0, clock.nowMs() - 1);
  const timestamped = records.map((record) =>
    record.timestampMs === undefined ? { ...record, timestampMs: ++lastMs } : record,
  );
  lastTimestamps.set(bootstrapServers, lastMs);
  return timestamped;
}

/**
 * In a cluster a produce request may be retried after a timeout. But allocating producer ids needs a controller quorum.
 */
function needsIdempotence({ kind, nodes }: TestCluster): boolean {
  if (nodes === undefined) return kind !== 'broker';
  const { all, present } = countControllers(nodes.nodes);
  return 2 * present > all;
}

/**
 * Produces records, and resolves when they are acknowledged. Nothing is written if one violates its schema or names an
 * unknown partition.
 */
export async function produce(
  session: TestApiSession,
  topic: string,
  records: readonly RecordToProduce[],
): Promise<void> {
  const all = await encodeRecords(session, topic, withTimestamps(session, records));
  if (session.target.external !== undefined)
    await session.withClient((client) => ensureOwnedTopic(client, session.target, topic));
  await writeRecords(session, topic, all);
}

async function writeRecords(session: TestApiSession, topic: string, records: readonly ProducerRecord[]): Promise<void> {
  let failure: KafkaError | undefined;
  let isInDoubt = false;
  const onBatch = ({ error, isPossiblyPersisted }: BatchResult): void => {
    isInDoubt ||= isPossiblyPersisted;
    failure ??= error;
  };
  await withProducer(session, { topics: [topic], onBatch }, async (producer) => {
    const partitions = await producer.connectTopic(topic);
    const outOfRange = records.find(({ partition = 0 }) => partition >= partitions);
    if (outOfRange !== undefined)
      throw new KafkaError(
        'INVALID_RECORD',
        `${topic} has ${pluralize(partitions, 'partition', String)}, received ${outOfRange.partition}`,
      );
    for (const record of records) if (!producer.send(topic, record)) await producer.drained();
    await producer.flush();
    if (failure !== undefined) throw await withDeliveryOutcome(failure, isInDoubt);
  });
}

interface WithProducerOptions {
  readonly topics: readonly string[];
  readonly maxBatchBytes?: number;
  /** True to fail at the first rejection. */
  readonly disablesRetries?: boolean;
  onBatch(result: BatchResult): void;
}

/** Runs an action with a new producer for the given topics. */
export async function withProducer(
  session: TestApiSession,
  { topics, maxBatchBytes = BATCH_BYTES, disablesRetries = false, onBatch }: WithProducerOptions,
  action: (producer: Producer) => Promise<void>,
): Promise<void> {
  const { clientProperties, target } = session;
  const timeoutMs = clientProperties.get('default.api.timeout.ms') ?? '';
  const timeouts = {
    'max.block.ms': target.external === undefined ? String(DEFAULT_TIMEOUT_MS) : timeoutMs,
    'delivery.timeout.ms': timeoutMs,
  };
  // Overrides the user's producer configs, so that a call returns its offsets without delay.
  const settings = new Map([
    ...clientProperties,
    ['acks', 'all'],
    ['linger.ms', '0'],
    ['batch.size', String(Math.min(BATCH_BYTES, maxBatchBytes))],
    ['max.request.size', String(MAX_REQUEST_BYTES)],
    ['buffer.memory', String(2 * MAX_REQUEST_BYTES)],
    ['enable.idempotence', String(!disablesRetries && needsIdempotence(target))],
  ]);
  for (const name of ['transactional.id', 'retries']) settings.delete(name);
  const properties = withClientDefaults(Object.entries(timeouts), settings);
  // A single broker has no failover, and a retry would duplicate the records.
  if (target.kind === 'broker') properties.set('request.timeout.ms', properties.get('delivery.timeout.ms') ?? '');
  if (disablesRetries) properties.set('retries', '0');
  const topicIds = target.external && (await session.withClient((client) => checkOwnedTopics(client, target, topics)));
  const producer = await Producer.create(properties, {
    topicIds,
    disableSplitting: true,
    environment: session.clientEnvironment,
    onBatch,
  });
  await session.using({ close: () => void producer.close(0) }, () => action(producer)).finally(() => producer.close());
}
