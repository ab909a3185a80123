/** Goal: a producer that waits for a block of producer ids gets only an error that every client retries. */
import { expect, test } from 'vitest';
import type { Callback } from '../../../../src/common/base/callback.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { type ProducerIdBlock, ProducerIds } from '../../../../src/server/broker/peers/producer-ids.ts';

test.each(['REQUEST_TIMED_OUT', 'STALE_BROKER_EPOCH', 'BROKER_NOT_AVAILABLE'] as const)(
  'an allocation that fails with %s is reported as in Kafka, and the next request gets an id',
  (errorName) => {
    const allocations: Callback<ProducerIdBlock>[] = [];
    const producerIds = new ProducerIds((reply) => allocations.push(reply), true);
    const results: (number | string)[] = [];
    const request = (): void => producerIds.next((id) => results.push(id instanceof KafkaError ? id.errorName : id));
    request();
    request();
    allocations[0]?.(new KafkaError(errorName));
    request();
    allocations[1]?.({ firstId: 1000, size: 1000 });
    expect(results).toEqual(['COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_LOAD_IN_PROGRESS', 1000]);
  },
);
