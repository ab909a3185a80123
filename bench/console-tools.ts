/**
 * Measures the tools that send and read lines: ottla's, Apache Kafka's and kcat, all against one ottla broker. The
 * input is two million lines of about 100 bytes of JSON, and a topic has three partitions. GNU time reports the CPU time and the peak
 * memory of each tool, with its start.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apacheKafka, isInstalled, repository, run } from '../test/support/processes.ts';
import { OTHER_CLONE } from './other-clone.ts';
import { type Broker, hasApacheKafka, median, type Row, startBroker } from './support.ts';

const LINES = 2_000_000;
const TIME = '/usr/bin/time';
/** The memory is also measured with this many copies of the input. */
const COPIES = 10;
const KEYED = '--reader-property parse.key=true --reader-property key.separator=:';
const FORMAT = `-f '%p %o %k %s\\n'`;
/** One line in a hundred has this text. */
const RARE = 'refunded';

const TOOLS = ['ottla', 'other', 'kcat', 'kafka'] as const;
type Tool = (typeof TOOLS)[number];
type InputName = 'plain' | 'keyed' | 'json';

/** The commands are for bash, where $B is the broker, $T the topic and $N the number of its records. */
interface Job {
  readonly name: string;
  readonly ottla: string;
  readonly kcat: string;
  readonly kafka?: string;
  /** The lines that ottla sends, or that the topic was filled with. kcat gets `keyed` in place of `json`. */
  readonly input: InputName;
  /** The share of the records that a reader prints. */
  readonly share?: number;
}

const PRODUCER = 'kafka-console-producer --bootstrap-server $B --topic $T';
const PRODUCE = 'ottla produce $T -b $B';
const KCAT_P = 'kcat -P -b $B -t $T';
const SENDING: readonly Job[] = [
  { name: 'kafka-console-producer', ottla: PRODUCER, kafka: PRODUCER, kcat: KCAT_P, input: 'plain' },
  {
    name: 'kafka-console-producer with keys',
    ottla: `${PRODUCER} ${KEYED}`,
    kafka: `${PRODUCER} ${KEYED}`,
    kcat: `${KCAT_P} -K :`,
    input: 'keyed',
  },
  { name: 'ottla produce', ottla: PRODUCE, kcat: KCAT_P, input: 'plain' },
  { name: 'ottla produce -K', ottla: `${PRODUCE} -K :`, kcat: `${KCAT_P} -K :`, input: 'keyed' },
  { name: 'ottla produce --input json', ottla: `${PRODUCE} --input json`, kcat: `${KCAT_P} -K :`, input: 'json' },
];

const CONSUMER = 'kafka-console-consumer --bootstrap-server $B --topic $T --from-beginning --max-messages $N';
const CONSUME = 'ottla consume $T -b $B --exit';
const KCAT_C = 'kcat -C -b $B -t $T -e -q';
const READING: readonly Job[] = [
  { name: 'kafka-console-consumer', ottla: CONSUMER, kafka: CONSUMER, kcat: KCAT_C, input: 'keyed' },
  { name: 'ottla consume', ottla: CONSUME, kcat: KCAT_C, input: 'keyed' },
  { name: 'ottla consume -g', ottla: `${CONSUME} -g group-$$`, kcat: KCAT_C, input: 'keyed' },
  { name: 'ottla consume -f', ottla: `${CONSUME} ${FORMAT}`, kcat: `${KCAT_C} ${FORMAT}`, input: 'keyed' },
  { name: 'ottla consume --output json', ottla: `${CONSUME} --output json`, kcat: `${KCAT_C} -J`, input: 'keyed' },
  {
    name: 'ottla consume --grep',
    ottla: `${CONSUME} --grep ${RARE}`,
    kcat: `${KCAT_C} | grep -F ${RARE}`,
    input: 'keyed',
    share: 0.01,
  },
];

function lineOf(input: InputName, index: number): string {
  const key = `customer-${index % 10_007}`;
  const status = index % 100 === 0 ? RARE : 'shipped';
  const total = (index % 9973) + 0.5;
  const value = JSON.stringify({ id: index, customer: key, item: 'green tea', total, status, paid: true });
  if (input === 'plain') return `${value}\n`;
  if (input === 'keyed') return `${key}:${value}\n`;
  // These are the lines of `ottla consume --output json`, which copy a topic.
  const place = { topic: 'orders', partition: index % 3, offset: Math.floor(index / 3) };
  const time = { timestamp: Date.now(), timestampType: 'CreateTime' };
  return `${JSON.stringify({ ...place, ...time, headers: [], key, value })}\n`;
}

interface Cost {
  readonly seconds: number;
  readonly peakMiB: number;
}

/** A broker, with the input files in its directory. */
class Bench {
  readonly #broker: Broker;
  readonly #files = new Set<InputName>();
  #topicCount = 0;

  constructor(broker: Broker) {
    this.#broker = broker;
  }

  async #bash(script: string, topic: string, count = 0): Promise<string> {
    const PATH = `${join(repository, 'bin')}:${process.env['PATH']}`;
    const env = { PATH, B: this.#broker.bootstrap, T: topic, N: String(count) };
    const { code, stdout, stderr } = await run('bash', ['-o', 'pipefail', '-c', script], { env, timeoutMs: 900_000 });
    if (code !== 0) throw new Error(`${script} ended with ${code}: ${stderr}`);
    return stdout;
  }

  #file(input: InputName): string {
    const path = join(this.#broker.directory, `${input}.txt`);
    if (this.#files.has(input)) return path;
    for (let from = 0; from < LINES; from += 10_000)
      appendFileSync(path, Array.from({ length: 10_000 }, (_, i) => lineOf(input, from + i)).join(''));
    this.#files.add(input);
    return path;
  }

  /** Runs `before command after`, and measures the programs of the command. */
  async #timed(
    [before, command, after]: readonly [string, string, string],
    topic: string,
    count: number,
  ): Promise<Cost & { stdout: string }> {
    const report = join(this.#broker.directory, 'time.txt');
    writeFileSync(report, '');
    const timed = command.split(' | ').map((program) => `${TIME} -a -o '${report}' -f '%U %S %M' ${program}`);
    const stdout = await this.#bash(`${before} ${timed.join(' | ')} ${after}`, topic, count);
    const figures = readFileSync(report, 'utf8').trim().split(/\s+/).map(Number);
    const sum = (column: number): number => figures.reduce((all, it, at) => all + (at % 3 === column ? it : 0), 0);
    return { seconds: sum(0) + sum(1), peakMiB: sum(2) / 1024, stdout };
  }

  /** Sends the input to a new topic, and checks the number of its records. */
  async send(job: Job, tool: Tool, copies: number): Promise<Cost & { topic: string }> {
    const topic = `lines-${this.#topicCount++}`;
    const file = `'${this.#file(tool === 'kcat' && job.input === 'json' ? 'keyed' : job.input)}' `;
    await this.#bash('kafka-topics --bootstrap-server $B --create --topic $T --partitions 3', topic);
    const cost = await this.#timed([`cat ${file.repeat(copies)} |`, commandOf(job, tool), ''], topic, 0);
    const ends = await this.#bash('kafka-get-offsets --bootstrap-server $B --topic $T', topic);
    const count = [...ends.matchAll(/:(\d+)$/gm)].reduce((sum, [, end]) => sum + Number(end), 0);
    if (count !== LINES * copies) throw new Error(`${tool} has stored ${count} records in "${job.name}"`);
    return { ...cost, topic };
  }

  /** Reads a topic into a pipe, and checks the number of lines. A slow reader of the pipe begins after five seconds. */
  async read(job: Job, tool: Tool, topic: string, copies: number, isSlow = false): Promise<Cost> {
    const reader = isSlow ? '| (sleep 5; wc -l)' : '| wc -l';
    const cost = await this.#timed(['', commandOf(job, tool), reader], topic, LINES * copies);
    if (Number(cost.stdout) !== LINES * copies * (job.share ?? 1))
      throw new Error(`${tool} has printed ${cost.stdout.trim()} lines in "${job.name}"`);
    return cost;
  }

  /** Makes the topic that the readers read. kcat fills it, so that its batches do not depend on ottla's producer. */
  async fill(copies: number): Promise<string> {
    const job: Job = { name: 'filling', ottla: '', kcat: `${KCAT_P} -K :`, input: 'keyed' };
    return (await this.send(job, 'kcat', copies)).topic;
  }

  /** Sends the input, and deletes the topic again. */
  async sendOnce(job: Job, tool: Tool, copies: number): Promise<Cost> {
    const cost = await this.send(job, tool, copies);
    await this.#bash('kafka-topics --bootstrap-server $B --delete --topic $T', cost.topic);
    return cost;
  }
}

function commandOf(job: Job, tool: Tool): string {
  if (tool === 'other') return `'${OTHER_CLONE}'/bin/${job.ottla}`;
  return tool === 'kafka' ? `'${apacheKafka}' ${job.kafka}` : job[tool];
}

async function withBench(measure: (bench: Bench) => Promise<Row[]>): Promise<Row[]> {
  if (!isInstalled('kcat') || !isInstalled(TIME)) throw new Error(`this group needs kcat and GNU time (${TIME})`);
  const broker = await startBroker('ottla', { overrides: ['log.segment.delete.delay.ms=0'] });
  try {
    return await measure(new Bench(broker));
  } finally {
    await broker.stop();
  }
}

/** Measures each job with the tools in turn. */
async function timeRows(
  jobs: readonly Job[],
  runs: number,
  measure: (job: Job, tool: Tool) => Promise<Cost>,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const job of jobs) {
    const hasKafka = hasApacheKafka && job.kafka !== undefined;
    const isMeasured = { ottla: true, other: OTHER_CLONE !== undefined, kcat: true, kafka: hasKafka };
    const tools = TOOLS.filter((tool) => isMeasured[tool]);
    const found: Record<Tool, Cost[]> = { ottla: [], other: [], kcat: [], kafka: [] };
    for (let round = 0; round < runs; round++) for (const tool of tools) found[tool].push(await measure(job, tool));
    const seconds = (tool: Tool): number => median(found[tool].map((cost) => cost.seconds));
    const peaks = tools.map((tool) => `${tool} ${median(found[tool].map((cost) => cost.peakMiB)).toFixed(0)}`);
    const ratio = (tool: Tool): string => (seconds('ottla') / seconds(tool)).toFixed(2);
    const toOther = isMeasured.other ? `${ratio('other')} of the other clone; ` : '';
    rows.push({
      name: job.name,
      unit: 'CPU s',
      ottla: seconds('ottla'),
      kafka: hasKafka ? seconds('kafka') : undefined,
      note: `${toOther}${ratio('kcat')} of kcat's ${seconds('kcat').toFixed(2)} s; peak MiB: ${peaks.join(', ')}`,
    });
  }
  return rows;
}

function memoryRow(name: string, { peakMiB }: Cost): Row {
  return { name, unit: 'peak MiB', ottla: peakMiB, note: 'one run' };
}

export function sendingTimes(runs: number): Promise<Row[]> {
  return withBench((bench) => timeRows(SENDING, runs, (job, tool) => bench.sendOnce(job, tool, 1)));
}

export function readingTimes(runs: number): Promise<Row[]> {
  return withBench(async (bench) => {
    const topic = await bench.fill(1);
    return timeRows(READING, runs, (job, tool) => bench.read(job, tool, topic, 1));
  });
}

export function sendingMemory(): Promise<Row[]> {
  return withBench(async (bench) => {
    const rows: Row[] = [];
    for (const job of SENDING)
      rows.push(memoryRow(`${job.name}, ten times the lines`, await bench.sendOnce(job, 'ottla', COPIES)));
    return rows;
  });
}

export function readingMemory(): Promise<Row[]> {
  return withBench(async (bench) => {
    const [small, large] = [await bench.fill(1), await bench.fill(COPIES)];
    const rows: Row[] = [];
    for (const job of READING) {
      rows.push(memoryRow(`${job.name}, ten times the lines`, await bench.read(job, 'ottla', large, COPIES)));
      rows.push(memoryRow(`${job.name}, slow reader`, await bench.read(job, 'ottla', small, 1, true)));
    }
    return rows;
  });
}
