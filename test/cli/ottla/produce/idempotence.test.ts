/** Goal: `ottla produce` writes each record once and in order where idempotence is rejected, unless the user has asked for it. */
import { expect, onTestFinished, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/produce/command.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../../src/common/protocol/messages/22-init-producer-id.ts';
import { hasProducerId, hasValidCrc } from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import { FakeCluster } from '../../../client/fake-cluster.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const {
  CLUSTER_AUTHORIZATION_FAILED: DENIED,
  UNSUPPORTED_FOR_MESSAGE_FORMAT: OLD_FORMAT,
  REQUEST_TIMED_OUT,
} = ErrorCode;
const LINES = Array.from({ length: 60 }, (_, i) => `line ${i}`);

interface Scenario {
  /** The error code of InitProducerId. */
  readonly init?: number | 'missing';
  /** The error codes for the batches with a producer id, and for those without. The last one repeats. */
  readonly withId?: readonly number[];
  readonly withoutId?: readonly number[];
}

async function produce(
  { init = 0, withId = [0], withoutId = [0, ErrorCode.NOT_ENOUGH_REPLICAS, 0] }: Scenario,
  ...argv: string[]
) {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.close());
  cluster.topics.push({ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaders: [1] });
  const broker = cluster.broker(1);
  if (init !== 'missing')
    broker.on(initProducerIdRequest, initProducerIdResponse, () => ({ errorCode: init, producerId: 7 }));
  const stored: string[] = [];
  const [idempotent, plain] = [[...withId], [...withoutId]];
  broker.on(produceRequest, produceResponse, ({ topicData: [topic] }) => {
    const records = topic?.partitionData[0]?.records ?? Buffer.alloc(0);
    expect(hasValidCrc(records, 0)).toBe(true);
    const codes = hasProducerId(records, 0) ? idempotent : plain;
    const errorCode = codes.length > 1 ? codes.shift() : codes[0];
    if (errorCode === 0 || errorCode === REQUEST_TIMED_OUT)
      forEachRecord(records, (cursor) => stored.push(String(cursor.value())));
    return { responses: [{ topicId: topic?.topicId, partitionResponses: [{ index: 0, errorCode }] }] };
  });
  const line = ['t', '-b', cluster.bootstrap, '-X', 'batch.size=150', '-X', 'retry.backoff.ms=1', ...argv];
  return { ...(await runCaptured(tool, line, { stdin: LINES.join('\n') })), stored };
}

test.each<[Scenario, string]>([
  [{ init: DENIED }, 'IdempotentWrite'],
  [{ init: 'missing' }, 'InitProducerId'],
  [{ withId: [OLD_FORMAT] }, 'message format of topic t'],
  [{ withId: [ErrorCode.NOT_LEADER_OR_FOLLOWER, OLD_FORMAT] }, 'message format of topic t'],
  [{ withId: [0, 0, DENIED] }, 'IdempotentWrite'],
  [{ withId: [0, DENIED, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, DENIED] }, 'IdempotentWrite'],
])('%j is one warning by default, and an error on request', async (scenario, cause) => {
  expect(await produce(scenario)).toMatchObject({
    code: 0,
    stored: LINES,
    stderr: expect.stringMatching(`^ottla produce: warning: writing without idempotence.*${cause}.*\n$`),
  });
  expect(await produce(scenario, '-X', 'enable.idempotence=true')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`enable.idempotence=true requires idempotence.*${cause}`),
  });
});

test('a batch that may be stored is not sent again without its producer id', async () => {
  expect(await produce({ withId: [0, REQUEST_TIMED_OUT, DENIED] })).toMatchObject({
    code: 1,
    stored: LINES,
    stderr: expect.stringContaining('it is unknown whether'),
  });
});

test('a user who may not write at all is told only that', async () => {
  const { code, stderr } = await produce({ init: DENIED, withoutId: [ErrorCode.TOPIC_AUTHORIZATION_FAILED] });
  expect([code, stderr]).toEqual([1, expect.stringContaining('Not authorized to access topics: [t]')]);
  expect(stderr).not.toContain('idempotence');
});
