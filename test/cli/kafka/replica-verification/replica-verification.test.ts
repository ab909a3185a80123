/** Goal: differing replicas are found and named, and equal replicas are compared up to the high watermark. */

import { describe, expect, test } from 'vitest';
import { tool } from '../../../../src/cli/kafka/replica-verification/command.ts';
import { Comparison } from '../../../../src/cli/kafka/replica-verification/comparison.ts';
import { runKafkaTool } from '../../../../src/cli/kafka/runner/run-tool.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { setBaseOffset } from '../../../../src/common/records/record-batch.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

function batchAt(baseOffset: number, ...values: string[]): Buffer {
  const builder = new BatchBuilder();
  for (const value of values) builder.append(1000, null, Buffer.from(value));
  const bytes = Buffer.from(builder.finish());
  setBaseOffset(bytes, 0, baseOffset);
  return bytes;
}

const PARTITION = { topic: 't', partition: 0, replicas: [1, 2, 3] };

/** Runs a round in which each replica returns the given batches; the high watermark is the same for all. */
function round(comparison: Comparison, highWatermark: number, replicas: Record<number, Buffer[]>) {
  for (const [id, batches] of Object.entries(replicas)) {
    comparison.add('t-0', Number(id), { highWatermark, records: Buffer.concat(batches) });
  }
  return comparison.compare();
}

describe('comparing', () => {
  test('continues after the last offset that all replicas have; the lag is the rest up to the high watermark', () => {
    const comparison = new Comparison([PARTITION], new Map([['t-0', 0]]));
    const first = batchAt(0, 'a', 'b');
    const second = batchAt(2, 'c');
    expect(round(comparison, 3, { 1: [first, second], 2: [first], 3: [first, second] })).toEqual([]);
    expect(comparison.offsetOf('t-0')).toBe(2);
    expect(comparison.maxLag).toEqual({ lag: 1, partition: 't-0', offset: 2 });
    expect(comparison.progress).toEqual({ compared: 2, total: 3 });
    expect(round(comparison, 3, { 1: [second], 2: [second], 3: [second] })).toEqual([]);
    expect(comparison.maxLag).toEqual({ lag: 0, partition: 't-0', offset: 3 });
    expect(comparison.progress).toEqual({ compared: 3, total: 3 });
  });

  test('records above the high watermark are not compared', () => {
    const comparison = new Comparison([PARTITION], new Map([['t-0', 0]]));
    expect(round(comparison, 1, { 1: [batchAt(0, 'a', 'b')], 2: [batchAt(0, 'x', 'y')], 3: [] })).toEqual([]);
    expect(comparison.offsetOf('t-0')).toBe(0);
  });

  test('different bytes are reported as a checksum mismatch, and the comparison continues', () => {
    const comparison = new Comparison([PARTITION], new Map([['t-0', 0]]));
    const [good, bad] = [batchAt(0, 'a'), batchAt(0, 'b')];
    const found = round(comparison, 1, { 1: [good], 2: [bad], 3: [good] });
    expect(found).toMatchObject([
      { partition: 't-0', kind: 'checksum', offset: 0, first: { replica: 1 }, other: { replica: 2 } },
    ]);
    expect(found[0]?.first.value).not.toBe(found[0]?.other.value);
    expect(comparison.offsetOf('t-0')).toBe(1);
  });

  test('different last offsets are reported as an offset mismatch, and the comparison stops', () => {
    const comparison = new Comparison([PARTITION], new Map([['t-0', 0]]));
    const replicas = { 1: [batchAt(0, 'a', 'b')], 2: [batchAt(0, 'a')], 3: [batchAt(0, 'a')] };
    expect(round(comparison, 5, replicas)).toEqual([
      { partition: 't-0', kind: 'offset', offset: 0, first: { replica: 1, value: 1 }, other: { replica: 2, value: 0 } },
    ]);
  });

  test('a partition does not advance when a replica cannot be read', () => {
    const comparison = new Comparison([PARTITION], new Map([['t-0', 0]]));
    comparison.add('t-0', 3, { highWatermark: -1, records: null });
    expect(round(comparison, 2, { 1: [batchAt(0, 'a')], 2: [batchAt(0, 'a')] })).toEqual([]);
    expect(comparison.maxLag).toEqual({ lag: 2, partition: 't-0', offset: 0 });
  });
});

test('against a broker it reports the lag repeatedly until Ctrl-C', async () => {
  const bench = await ToolFixture.start([{ name: 'orders', partitions: 2 }]);
  try {
    await bench.produce('orders', 1, 3);
    const io = new TestIo();
    const argv = ['--broker-list', bench.broker.bootstrapServers, '--topics-include', 'ord.*', '--time', '-2'];
    const running = runKafkaTool(tool, [...argv, '--report-interval-ms', '1', '--max-wait-ms', '5'], io);
    await until('two reports', async () => io.stdout.text.split('max lag').length > 2);
    io.interrupt('SIGINT');
    expect(await running).toBe(130);
    const [started, report] = io.stdout.text.split('\n');
    expect(started).toMatch(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}: verification process is started$/);
    expect(report).toMatch(/: max lag is \d for partition orders-[01] at offset \d among 2 partitions$/);
    expect(io.stderr.text).toMatch(
      /^\[.*\] WARN This tool is deprecated .*\(org\.apache\.kafka\.tools\.ReplicaVerificationTool\)\n$/,
    );
    const none = await runCaptured(tool, ['--broker-list', bench.broker.bootstrapServers, '--topics-include', 'nope']);
    expect(none.stderr).toMatch(/ERROR No topics found\. \[topics-include\] if specified, is either filtering out all/);
    expect(none.code).toBe(1);
  } finally {
    await bench.close();
  }
});

test('at a terminal it shows the progress, including new records, but not with --output json', async () => {
  const bench = await ToolFixture.start([{ name: 'orders', partitions: 2 }]);
  class TerminalIo extends TestIo {
    readonly showStatus = (line: string): void => this.stderr.write(`\r\x1b[K${line}`);
    override readonly terminal = { stdin: true, stdout: true, stderr: true };
  }
  try {
    await bench.produce('orders', 1, 3);
    const [text, json] = [new TerminalIo(), new TerminalIo()];
    const argv = ['--broker-list', bench.broker.bootstrapServers, '--time', '-2', '--max-wait-ms', '5'];
    const runs = [
      runKafkaTool(tool, [...argv, '--report-interval-ms', '100'], text),
      runKafkaTool(tool, [...argv, '--report-interval-ms', '100', '--output', 'json'], json),
    ];
    await until('all are compared', () =>
      text.stderr.text.includes('Comparing ████████████████████ 100%, 3 of 3 records'),
    );
    await bench.produce('orders', 0, 2);
    await until('new ones are', () => text.stderr.text.includes('100%, 5 of 5 records'));
    await until('a report is printed', () => text.stdout.text.includes('max lag is'));
    text.interrupt('SIGINT');
    json.interrupt('SIGINT');
    expect(await Promise.all(runs)).toEqual([130, 130]);
    expect(text.stdout.text).toMatch(/^(\S+ \S+: (verification process is started|max lag is .*)\n)+$/);
    expect(text.stderr.text.endsWith('\r\x1b[K')).toBe(true);
    expect(json.stderr.text).not.toContain('Comparing');
  } finally {
    await bench.close();
  }
});

test.each([['rv(', 'java.lang.RuntimeException: rv( is an invalid regex']])(
  'the pattern %s is rejected',
  async (pattern, trace) => {
    const bench = await ToolFixture.start([]);
    try {
      const argv = ['--broker-list', bench.broker.bootstrapServers, '--topics-include', pattern];
      const { stderr, code } = await runCaptured(tool, argv);
      expect([stderr.split('\n')[2], code]).toEqual([trace, 1]);
    } finally {
      await bench.close();
    }
  },
);
