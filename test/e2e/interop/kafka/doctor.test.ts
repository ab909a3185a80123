/** Goal: the doctor examines Apache Kafka, too, and names the transaction that holds back consumers. */

import { afterEach, describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { createTopics } from '../../../../src/client/admin/topics/topic-changes.ts';
import { findingOf, practice } from '../../../admin/doctor/harness.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  ottla,
  removeTempDir,
} from '../../../support/processes.ts';
import { untilTopicsKnown } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const cleanUp: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of cleanUp.splice(0).reverse()) await step();
});
const { call } = practice();

describe.skipIf(isMissing(apacheKafka))('Apache Kafka', () => {
  test('an open transaction holds back a group, until the command of the doctor ends it', async () => {
    const directory = createTempDir();
    cleanUp.push(() => removeTempDir(directory));
    const port = await freePort();
    const kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port)], {
      env: { HEAP: '-Xmx384m' },
    });
    cleanUp.push(() => kafka.stop('SIGKILL'));
    await until('Kafka has started', () => /Kafka Server started/.test(kafka.stdout + kafka.stderr), 90_000);
    const address = `localhost:${port}`;
    const { client, doctor, skip } = await call(address);
    await createTopics(client, [{ name: 'payments', numPartitions: 1 }]);
    await untilTopicsKnown(address, 'payments');
    // The first commit takes seconds, and the doctor must see the transaction while it is young.
    await alterConsumerGroupOffsets(client, 'audit', [{ topic: 'payments', partition: 0, offset: 0 }]);
    const load = ['--topic', 'payments', '--num-records', '100000', '--record-size', '10', '--throughput', '20'];
    const transaction = ['--transactional-id', 'shop', '--transaction-duration-ms', '600000'];
    const server = ['--bootstrap-server', address, '--command-property', 'transaction.timeout.ms=600000'];
    const args = ['kafka-producer-perf-test', ...load, ...transaction, ...server];
    const producer = new BackgroundProcess(apacheKafka, args, { env: { HEAP: '-Xmx128m' } });
    cleanUp.push(() => producer.stop('SIGKILL'));

    const rule = 'held-by-transaction';
    expect(await findingOf(rule, () => doctor.examineGroup('audit'))).toMatchObject({
      severity: 'note',
      command: null,
    });
    skip(120_000);
    const { sentence, severity, command } = await findingOf(rule, () => doctor.examineGroup('audit'));
    expect(severity).toBe('problem');
    expect(sentence).toMatch(
      /are blocked at payments-0 offset 0 until the transaction of transactional id shop ends\./,
    );
    const [program = '', ...words] = command?.split(' ') ?? [];
    expect(await ottla(program, words)).toMatchObject({ code: 0 });
    await expect
      .poll(async () => (await doctor.examineGroup('audit')).map((finding) => finding.rule))
      .not.toContain(rule);
  });
});
