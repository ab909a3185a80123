/** Goal: Apache Kafka starts on a directory that ottla has opened after damage, and accepts the markers and indexes that ottla restored. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CorruptibleBroker } from '../../../support/corruptible-broker.ts';
import { apacheKafka, BackgroundProcess, freePort, isMissing } from '../../../support/processes.ts';
import { readCommitted } from '../../../support/raw-transactions.ts';
import { until } from '../../../support/wait.ts';

test.skipIf(isMissing(apacheKafka, 'java'))(
  'Apache Kafka starts after damage',
  async () => {
    const topics = ['index', 'corrupt', 'hole', 'marker'];
    const it = await CorruptibleBroker.start(
      topics.map((name) => ({ name, configs: name === 'hole' ? { 'internal.segment.bytes': '150' } : {} })),
    );
    const transact = async (...values: string[]): Promise<void> => {
      const { write, end } = await it.producer('x', 2);
      for (const value of values) {
        for (const topic of topics) await write(topic, value);
        await end(value !== 'aborted');
      }
    };
    await transact('first', 'aborted');
    await it.restart('kill', () => {
      it.corrupt('cut', 'marker-0', -1);
      it.corrupt('flip', 'corrupt-0', 1);
    });
    await transact('last');
    await it.restart('stop', () => {
      for (const path of [...it.files('index-0', /txnindex/), ...it.files('hole-0', /02\./)]) rmSync(path);
    });
    await it.read('index');
    expect((await it.findings()).map(({ about }) => about.topic).sort()).toEqual([...topics].sort());
    await it.stop('stop');

    const port = await freePort();
    const kafka = new BackgroundProcess(apacheKafka, ['broker', it.directory, String(port)], {
      env: { HEAP: '-Xmx384m' },
    });
    try {
      await until('Apache Kafka has started', () => kafka.stderr.includes('Kafka Server started'), 200_000);
      for (const topic of ['index', 'marker'])
        expect((await readCommitted(`127.0.0.1:${port}`, topic)).values).toEqual(['first', 'last']);
      for (const topic of topics) expect((await readCommitted(`127.0.0.1:${port}`, topic)).highWatermark).toBe(6);
    } finally {
      await kafka.stop('SIGKILL');
    }
  },
  300_000,
);
