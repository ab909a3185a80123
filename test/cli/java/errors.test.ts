/** Goal: through a pipe, an error is printed with its causes as Kafka's tools print it, but without stack lines. */
import { expect, test } from 'vitest';
import { executionException, javaTrace } from '../../../src/cli/java/errors.ts';
import { tool as groups } from '../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as topics } from '../../../src/cli/kafka/topics/command.ts';
import { asNonRetriable, closedError, namedError, timeoutError } from '../../../src/common/network/errors.ts';
import { runCaptured } from '../../support/tool-io.ts';

const BAD_URL =
  'Caused by: org.apache.kafka.common.config.ConfigException: Invalid url in bootstrap.servers: localhost\n';

test('an address without a port is named in the error', async () => {
  const { stderr, code } = await runCaptured(topics, ['--bootstrap-server', 'localhost', '--list']);
  const failure = 'Failed to create new KafkaAdminClient';
  expect(stderr).toBe(`${failure}\norg.apache.kafka.common.KafkaException: ${failure}\n${BAD_URL}\n`);
  expect(code).toBe(1);
});

test('kafka-consumer-groups also names an address without a port', async () => {
  const { stdout, stderr } = await runCaptured(groups, ['--bootstrap-server', 'localhost', '--list']);
  expect(stdout + stderr).toContain(BAD_URL);
});

test("each cause has its own line, except Node's own errors", () => {
  const missing = namedError('UNKNOWN_TOPIC_OR_PARTITION', "The topic 'nope' does not exist.");
  const text = "org.apache.kafka.common.errors.UnknownTopicOrPartitionException: The topic 'nope' does not exist.";
  expect(javaTrace(executionException(missing))).toBe(
    `java.util.concurrent.ExecutionException: ${text}\nCaused by: ${text}`,
  );
  expect(javaTrace(asNonRetriable(timeoutError('too late', new Error('inner'))))).toBe(
    'org.apache.kafka.common.errors.TimeoutException: too late',
  );
  expect(javaTrace(closedError())).not.toContain('Caused by');
});
