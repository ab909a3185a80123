/** A broker that can restart, and consumers that a test drives request by request. */
import { onTestFinished } from 'vitest';
import { findingsForDisplay } from '../../../src/admin/doctor/display.ts';
import { startBroker } from '../../../src/index.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { Consumer, type ConsumerSettings } from '../inspect/consumption/consumer.ts';
import { PartitionLedger } from '../inspect/consumption/ledger.ts';
import { CONFIG } from '../inspect/consumption/oracle.ts';

/** @param partitionCounts the topics, all of which the consumers of the group `shop` get */
export async function shop(partitionCounts: Readonly<Record<string, number>> = { orders: 1 }) {
  const options = { host: '127.0.0.1', page: true, config: CONFIG, dataDir: createTempDir() };
  const topics = Object.keys(partitionCounts);
  const partitions = Object.entries(partitionCounts).flatMap(([topic, length]) =>
    Array.from({ length }, (_, partition) => new PartitionLedger(topic, partition)),
  );
  const app = {
    kafka: await startBroker(options),
    partitions,
    async restart(): Promise<void> {
      await app.kafka.close();
      app.kafka = await startBroker(options);
    },
    /** Writes one batch. */
    produce: (topic: string, count: number, partition = 0) =>
      app.kafka.produce(
        topic,
        Array.from({ length: count }, (_, at) => ({ partition, value: `${at}` })),
      ),
    expire: (topic: string) => app.kafka.applyRetention(topic, { afterMs: 30 * 86_400_000 }),
    /** Starts a consumer that fetches all records of some topics, and processes none. */
    async start(fetched = topics, changes: Partial<ConsumerSettings> = {}): Promise<Consumer> {
      const consumer = new Consumer({
        ...{ groupId: 'shop', clientId: 'worker', protocol: 'classic', reset: 'earliest', topics, isChecked: false },
        bootstrap: () => app.kafka.bootstrapServers,
        ...changes,
      });
      onTestFinished(() => consumer.disconnect());
      if (consumer.settings.protocol === 'classic') {
        await consumer.askForMemberId();
        await consumer.joinAndSync(new Map([[consumer, partitions]]));
      }
      await consumer.own(partitions.filter(({ topic }) => fetched.includes(topic)));
      for (const partition of consumer.places.keys()) await consumer.fetch(partition, 1 << 20);
      return consumer;
    },
    /** Processes and commits some of the fetched records of each partition. */
    async work(consumer: Consumer, count = Number.POSITIVE_INFINITY): Promise<Consumer> {
      for (const partition of consumer.places.keys()) consumer.process(partition, count);
      await consumer.commit();
      return consumer;
    },
    /** Runs a consumer that commits all records, and leaves. */
    runOnce: async (fetched = topics): Promise<void> => (await app.work(await app.start(fetched))).leave(),
    /** The doctor's findings as people see them, without those about leniencies. */
    findings: async () =>
      findingsForDisplay(await app.kafka.doctor()).filter(({ rule }) => rule !== 'relies-on-kindness'),
    ottla: (line: string) => ottla(line, { defaultAddress: app.kafka.bootstrapServers }),
    group: async () => JSON.parse((await app.ottla('groups shop --json')).stdout)[0],
  };
  onTestFinished(async () => {
    await app.kafka.close();
    removeTempDir(options.dataDir);
  });
  for (const [name, count] of Object.entries(partitionCounts)) await app.kafka.createTopic({ name, partitions: count });
  return app;
}
