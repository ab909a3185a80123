/**
 * Goal: no request stops the broker, fills a small heap, blocks other clients or causes an unexpected error. The requests
 * are generated from the schemas. All fields but one or two are valid, so that the requests pass the first checks.
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { ErrorCode } from '../../src/protocol/error-codes.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../src/protocol/messages/32-describe-configs.ts';
import { electLeadersRequest, electLeadersResponse } from '../../src/protocol/messages/43-elect-leaders.ts';
import {
  describeProducersRequest,
  describeProducersResponse,
} from '../../src/protocol/messages/61-describe-producers.ts';
import { withHeapOf } from '../support/processes.ts';
import { connectTo } from '../support/raw-client.ts';
import { Campaign } from './requests/campaign.ts';
import { startTarget, type Target } from './requests/target.ts';

const SEED = Number(process.env['OTTLA_FUZZ_SEED'] ?? 20261217);
const FRAMES = Number(process.env['OTTLA_FUZZ_FRAMES'] ?? 800);

let target: Target;
beforeAll(async () => {
  target = await startTarget(withHeapOf(300));
});
afterAll(() => target.broker.stop('SIGKILL'));

test(
  `${FRAMES} generated requests (seed ${SEED}) do no harm`,
  async () => {
    const { findings, answered, prepared } = await new Campaign(target, SEED).run(FRAMES);
    expect(findings.join('\n\n')).toBe('');
    // If the broker refused nearly all requests at once, the test would find nothing.
    expect(answered).toBeGreaterThan(FRAMES / 2);
    for (const [kind, count] of Object.entries(prepared)) expect(count, kind).toBeGreaterThan(0);
  },
  120_000 + FRAMES * 100,
);

const LONG_NAME = 'x'.repeat(32_767);
const MANY = Array<number>(20_000).fill(0);

test('a response that would need too much memory becomes an error', async () => {
  const connection = await connectTo(target.broker.bootstrap);
  const resources = MANY.map(() => ({ resourceType: 4, resourceName: '1', configurationKeys: null }));
  const configs = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, { resources });
  // The error messages contain the topic name, once for each partition.
  const producers = await connection.send(describeProducersRequest, describeProducersResponse, 0, {
    topics: [{ name: LONG_NAME, partitionIndexes: MANY }],
  });
  const elections = await connection.send(electLeadersRequest, electLeadersResponse, 2, {
    topicPartitions: [{ topic: LONG_NAME, partitions: MANY }],
  });
  const codes = [
    ...configs.results,
    ...producers.topics.flatMap(({ partitions }) => partitions),
    ...elections.replicaElectionResults.flatMap(({ partitionResult }) => partitionResult),
  ].map(({ errorCode }) => errorCode);
  expect(codes).toHaveLength(3 * MANY.length);
  expect(new Set(codes)).toEqual(new Set([ErrorCode.INVALID_REQUEST]));
  connection.close();
});
