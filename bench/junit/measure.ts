/** The same JUnit tests under `mvn test`: with `@Ottla`, with `@EmbeddedKafka`, and with a broker that runs already. */
import { join } from 'node:path';
import { repository, run } from '../../test/support/processes.ts';
import { hasApacheKafka, median, type Row, startBroker } from '../support.ts';

/** Times in ms. */
interface Times {
  /** From the command to the first passed test. */
  readonly command: number;
  /** From the beginning of the test class to a ready broker. */
  readonly ready: number;
  /** From the beginning of the test class to the first passed test. */
  readonly first: number;
  readonly further: number;
}

async function output(command: string, args: string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { stdout, stderr, code } = await run(command, args, {
    cwd: join(repository, 'bench/junit'),
    env,
    timeoutMs: 600_000,
  });
  if (code !== 0) throw new Error(`${command} ${args.join(' ')} has failed: ${stdout.slice(-4000)}${stderr}`);
  return stdout;
}

async function measure(testClass: string, KAFKA_BOOTSTRAP_SERVERS: string): Promise<Times> {
  const startedMs = Date.now();
  const printed = await output('mvn', ['-B', 'test', `-Dtest=${testClass}`], { KAFKA_BOOTSTRAP_SERVERS });
  const [begun = 0, ready = 0, ...passed] = (printed.match(/(?<=(?:begun|ready|passed) at )\d+/g) ?? []).map(Number);
  const [first = 0] = passed;
  const further = median(passed.slice(1).map((at, i) => at - (passed[i] ?? 0)));
  return { command: first - startedMs, ready: ready - begun, first: first - begun, further };
}

export async function junitTimes(runs: number): Promise<Row[]> {
  if (!hasApacheKafka) return [];
  await output(process.execPath, [join(repository, 'scripts/build-java.mjs'), '--install']);
  const found = { OttlaTest: [] as Times[], EmbeddedTest: [] as Times[], RunningTest: [] as Times[] };
  const running = await startBroker('ottla');
  try {
    // These runs download, compile, unpack ottla, and warm the running broker up.
    for (const testClass of ['OttlaTest', 'RunningTest']) await measure(testClass, running.bootstrap);
    for (let i = 0; i < runs; i++)
      for (const [testClass, times] of Object.entries(found)) times.push(await measure(testClass, running.bootstrap));
  } finally {
    await running.stop();
  }
  const middle = (times: Times[], part: keyof Times): number => median(times.map((time) => time[part]));
  const row = (name: string, part: keyof Times, less = 0): Row => ({
    name: `JUnit: ${name}`,
    unit: 'ms',
    ottla: middle(found.OttlaTest, part) - less,
    kafka: middle(found.EmbeddedTest, part) - less,
    note: `@EmbeddedKafka; ${middle(found.RunningTest, part).toFixed(0)} ms with a running broker`,
  });
  return [
    row('from `mvn test` to the first passed test', 'command'),
    row('from the test class to a ready broker', 'ready'),
    row("the broker's share of the first test", 'first', middle(found.RunningTest, 'first')),
    row('each further test', 'further'),
  ];
}
