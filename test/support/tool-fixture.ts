import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Producer } from '../../src/client/producer/producer.ts';
import { type Broker, startBroker, type TopicDefinition } from '../../src/index.ts';
import { NO_RETENTION_CHECK } from './batches.ts';
import {
  type CapturedOptions,
  InteractiveIo,
  type Runnable,
  runCaptured,
  runTool,
  type ToolResult,
} from './tool-io.ts';
import { until } from './wait.ts';

/** A broker in this process, for tests that run tools against it, and a directory for their files. */
export class ToolFixture {
  readonly broker: Broker;
  readonly directory = mkdtempSync(join(tmpdir(), 'ottla-test-'));

  private constructor(broker: Broker) {
    this.broker = broker;
  }

  static async start(topics: readonly TopicDefinition[], hasWebUi = false): Promise<ToolFixture> {
    return new ToolFixture(
      await startBroker({
        topics,
        ...(hasWebUi && { page: hasWebUi }),
        config: { 'group.initial.rebalance.delay.ms': 0, ...NO_RETENTION_CHECK },
      }),
    );
  }

  async close(): Promise<void> {
    await this.broker.close();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs a tool with `--bootstrap-server` in front of its arguments. */
  run(tool: Runnable, argv: readonly string[], options: CapturedOptions = {}): Promise<ToolResult> {
    return runCaptured(tool, ['--bootstrap-server', this.broker.bootstrapServers, ...argv], options);
  }

  /** Runs a tool on a terminal, and presses Ctrl-C when its stderr matches `pattern`. */
  async runUntilStderr(tool: Runnable, argv: readonly string[], pattern: RegExp): Promise<ToolResult> {
    const io = new InteractiveIo();
    const result = runTool(tool, ['--bootstrap-server', this.broker.bootstrapServers, ...argv], io);
    await until(`the tool says ${pattern}`, () => pattern.test(io.stderr.text)).finally(() => io.interrupt('SIGINT'));
    return result;
  }

  /** Writes a file into the directory; returns its path. */
  file(name: string, text: string): string {
    const path = join(this.directory, name);
    writeFileSync(path, text);
    return path;
  }

  /** Appends `count` records `v0`, `v1`, ... to a partition, with timestamps 1000, 2000, ... */
  async produce(topic: string, partition: number, count: number): Promise<void> {
    const producer = await Producer.create(new Map([['bootstrap.servers', this.broker.bootstrapServers]]));
    await producer.connectTopic(topic);
    for (let i = 0; i < count; i++) {
      producer.send(topic, { partition, timestampMs: 1000 * (i + 1), key: null, value: Buffer.from(`v${i}`) });
    }
    await producer.close();
  }
}
