/** Goal: Kafka's Java share consumer accepts, rejects, releases and renews committed records on ottla, in both acquire modes. */

import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runJava } from '../../../support/java.ts';
import { apacheKafka, isMissing, repository, serve } from '../../../support/processes.ts';
import { ShareQueue } from '../../../support/share-queue.ts';

test.skipIf(isMissing('javac', apacheKafka))(
  'the Java share consumer gets each record as often as it asks for',
  async () => {
    const broker = await serve(['--override', 'errors.deadletterqueue.auto.create.topics.enable=true']);
    onTestFinished(async () => void (await broker.stop()));
    const queue = await new ShareQueue(broker.bootstrap, 'jobs').create({
      'share.isolation.level': 'read_committed',
      'share.delivery.count.limit': '3',
      'errors.deadletterqueue.topic.name': 'dlq.jobs',
      'errors.deadletterqueue.copy.record.enable': 'true',
    });
    const lines = await runJava(
      join(repository, 'test/e2e/interop/clients/share-consumer/Worker.java'),
      broker.bootstrap,
      'jobs',
    );
    expect(lines.sort().join(', ')).toBe(
      'ACCEPT 1, ACCEPT 2, REJECT 1, RELEASE 1, RELEASE 2, RELEASE 3, RENEW 1, RENEW 1',
    );
    expect((await queue.deadLetters(2)).map(({ value }) => value)).toEqual(['REJECT', 'RELEASE']);
  },
);
