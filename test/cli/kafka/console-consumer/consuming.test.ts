/** Goal: the console consumer ends when Kafka's does, with the same messages, and waits for a slow reader. */
import { describe, expect, test } from 'vitest';
import {
  type ConsoleRecordSource,
  exceptionText,
  MessageLoop,
  type MessageLoopOptions,
} from '../../../../src/cli/kafka/console/message-loop.ts';
import { DefaultMessageFormatter } from '../../../../src/cli/kafka/formatters/formatter.ts';
import type { RecordVisitor } from '../../../../src/client/consumer/assigned-partition.ts';
import type { RecordCursor } from '../../../../src/client/consumer/fetcher.ts';
import { namedError } from '../../../../src/common/network/errors.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { RecordCursor as Cursor } from '../../../../src/common/records/record-cursor.ts';
import { TestIo } from '../../../support/tool-io.ts';

/** Returns the records of one batch, then nothing; rejects when `failure` is set. */
class ListedSource implements ConsoleRecordSource {
  readonly #cursor: RecordCursor;
  polls = 0;
  #isEmpty = false;
  failure: Error | undefined;

  constructor(values: readonly string[]) {
    const builder = new BatchBuilder();
    for (const value of values) builder.append(1, null, Buffer.from(value));
    const cursor = new Cursor();
    if (values.length > 0) cursor.open(builder.finish(), 0);
    else this.#isEmpty = true;
    this.#cursor = cursor;
  }

  async poll(timeoutMs: number, visit: RecordVisitor, maxRecords = Number.POSITIVE_INFINITY): Promise<number> {
    this.polls++;
    let count = 0;
    while (!this.#isEmpty && count < maxRecords) {
      if (!this.#cursor.next()) {
        this.#isEmpty = true;
        break;
      }
      count++;
      if (visit(this.#cursor, 't', 0) === false) return count;
    }
    if (count === 0 && this.failure !== undefined) throw this.failure;
    if (count === 0) await new Promise((resolve) => setTimeout(resolve, Math.min(timeoutMs, 20)));
    return count;
  }

  close(): Promise<number> {
    return Promise.resolve(0);
  }
}

async function consume(values: readonly string[], more: Partial<MessageLoopOptions> = {}, properties = {}) {
  const io = new TestIo();
  const source = new ListedSource(values);
  const formatter = new DefaultMessageFormatter(new Map(Object.entries(properties)), () => {});
  const options = {
    maxMessages: Number.POSITIVE_INFINITY,
    timeoutMs: undefined,
    onError: undefined,
    logger: 'org.apache.kafka.tools.consumer.ConsoleConsumer',
    commits: false,
    ...more,
  };
  const loop = new MessageLoop(source, formatter, options, io);
  return { io, source, loop };
}

const LONG = { 'value.deserializer': 'org.apache.kafka.common.serialization.LongDeserializer' };

describe('the consumer ends', () => {
  test('after --max-messages, without reading further records', async () => {
    const { io, loop } = await consume(['a', 'b', 'c'], { maxMessages: 2 });
    await loop.run();
    expect(io.stdout.text).toBe('a\nb\n');
    expect(loop.count).toBe(2);
  });

  test('without any poll when --max-messages is 0', async () => {
    const { source, loop } = await consume(['a'], { maxMessages: 0 });
    await loop.run();
    expect(source.polls).toBe(0);
  });

  test('with a logged error when no record arrives within --timeout-ms', async () => {
    const { io, loop } = await consume(['a'], { timeoutMs: 30 });
    await loop.run();
    expect(io.stdout.text).toBe('a\n');
    expect(io.stderr.text).toMatch(
      /^\[.*\] ERROR Error processing message, terminating consumer process: {2}\(org\.apache\.kafka\.tools\.consumer\.ConsoleConsumer\)\norg\.apache\.kafka\.common\.errors\.TimeoutException\n$/,
    );
  });

  test('with the logged exception when a poll fails', async () => {
    const { io, source, loop } = await consume([]);
    source.failure = namedError('TOPIC_AUTHORIZATION_FAILED', 'Not authorized to access topics: [t]');
    await loop.run();
    expect(io.stderr.text).toContain(
      '\norg.apache.kafka.common.errors.TopicAuthorizationException: Not authorized to access topics: [t]\n',
    );
  });

  test('when the reader of its output has gone', async () => {
    const { io, loop } = await consume(['a']);
    io.stdout.closed = true;
    await loop.run();
    expect(io.stderr.text).toBe('Unable to write to standard out, closing consumer.\n');
  });

  test('when it is stopped while it waits', async () => {
    const { loop } = await consume([]);
    const running = loop.run();
    loop.stop();
    await running;
    expect(loop.count).toBe(0);
  });
});

describe('a record that cannot be printed', () => {
  test('ends the tool and is counted', async () => {
    const { loop } = await consume(['1234', '12345678'], {}, LONG);
    const failure = await loop.run().catch((error: unknown) => error);
    expect(exceptionText(failure)).toBe(
      'org.apache.kafka.common.errors.SerializationException: Size of data received by LongDeserializer is not 8',
    );
    expect(loop.count).toBe(1);
  });

  test('is skipped with --skip-message-on-error', async () => {
    const { io, loop } = await consume(['1234', 'AAAABBBB'], { maxMessages: 2, onError: 'skipping' }, LONG);
    await loop.run();
    expect(io.stdout.text).toBe('4702111234491826754\n');
    expect(io.stderr.text).toContain('ERROR Error processing message, skipping this message:  (');
    expect(loop.count).toBe(2);
  });
});

test('a slow reader slows the consumer down', async () => {
  const value = 'x'.repeat(300_000);
  const { io, source, loop } = await consume([value, value, value, value], { maxMessages: 4 });
  const most: number[] = [];
  let held = 0;
  io.stdout.write = (data) => {
    held += (data instanceof Uint8Array ? data : data.toString()).length;
    io.stdout.needsDrain = true;
    most.push(held);
  };
  io.stdout.drained = async () => {
    held = 0;
    io.stdout.needsDrain = false;
  };
  await loop.run();
  expect(loop.count).toBe(4);
  expect(source.polls).toBeGreaterThan(1);
  expect(Math.max(...most)).toBeLessThanOrEqual(2 * (value.length + 1));
});
