/**
 * Goal: no request stops the broker, fills a small heap, blocks other clients or causes an unexpected error. The requests
 * are generated from the schemas. All fields but one or two are valid, so that the requests pass the first checks.
 */

import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../../src/common/protocol/messages/32-describe-configs.ts';
import {
  electLeadersRequest,
  electLeadersResponse,
} from '../../../../src/common/protocol/messages/43-elect-leaders.ts';
import {
  describeProducersRequest,
  describeProducersResponse,
} from '../../../../src/common/protocol/messages/61-describe-producers.ts';
import type { Field, Fields } from '../../../../src/common/protocol/schema.ts';
import { withHeapOf } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { seedOf } from '../../../support/seeds.ts';
import { Campaign } from '../../fuzz/campaign.ts';
import type { Body } from '../../fuzz/generator.ts';
import { isWorthKnowing } from '../../fuzz/known-values.ts';
import { startTarget, type Target } from '../../fuzz/target.ts';

const SEED = seedOf(20261217, 'OTTLA_FUZZ_SEED');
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
    // If the broker rejected nearly all requests at once, the test would find nothing.
    expect(answered).toBeGreaterThan(FRAMES / 2);
    for (const [kind, count] of Object.entries(prepared)) expect(count, kind).toBeGreaterThan(0);
  },
  120_000 + FRAMES * 100,
);

/** The body of a request without the ids, epochs and offsets that the broker hands out. A batch may hold a producer's id. */
function ownPartOf(fields: Fields, body: Body): unknown[] {
  const partOf = (name: string, field: Field, value: unknown): unknown => {
    if (isWorthKnowing(name.replace(/Filters$/, ''), field) && field.kind !== 'array') return 'given';
    if (value === null || value === undefined) return value;
    if (field.element !== undefined)
      return (value as unknown[]).map((item) => partOf(name, field.element as Field, item));
    if (field.fields !== undefined) return ownPartOf(field.fields, value as Body);
    return field.kind === 'records' ? (value as Buffer).length : value;
  };
  return Object.entries(fields).map(([name, field]) => partOf(name, field, body[name]));
}

test('a seed gives the same requests to a new broker and to one that has a past', async () => {
  const requestsTo = async (receiver: Target, seed: number): Promise<string[]> => {
    const requests: string[] = [];
    await new Campaign(receiver, seed).run(200, (number, { schema, version, changed, body }) => {
      const digest = createHash('sha256').update(JSON.stringify(ownPartOf(schema.fields, body)));
      requests[number - 1] = `${schema.name} v${version} ${changed} ${digest.digest('hex')}`;
    });
    return requests;
  };
  const other = await startTarget();
  onTestFinished(async () => void (await other.broker.stop('SIGKILL')));
  const first = await requestsTo(other, SEED);
  expect(new Set(first).size).toBeGreaterThan(150);
  expect(await requestsTo(other, SEED + 1)).not.toEqual(first);
  expect(await requestsTo(other, SEED)).toEqual(first);
});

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
