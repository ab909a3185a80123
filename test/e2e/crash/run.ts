import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '../../../src/common/base/random.ts';
import { Life } from './broker-process.ts';
import { checkWorld } from './check.ts';
import { FAULT_KINDS, type FaultKind, planRound, type RoundPlan } from './fault-plan.ts';
import { type Lane, World } from './model.ts';
import { type Clients, endedWithBroker, work } from './workload.ts';

/** A start, a stop or a response that takes longer than this counts as a hang, even on a busy machine. */
const PATIENCE_MS = 30_000;
/** The limit for things that take only a moment, even on a busy machine. */
const SOON_MS = 10_000;

export interface CrashOptions {
  readonly seed: number;
  /** The directory for the broker's data; it must be empty. It also gets copies of the data from before the last two starts. */
  readonly directory: string;
  readonly faults?: readonly FaultKind[];
  readonly fromRound?: number;
  /** Replaces these parts of each round's random plan. */
  readonly plan?: Partial<RoundPlan>;
  /** Tells whether to begin another round. */
  readonly goesOn: (totals: Totals) => boolean;
  readonly onRound?: (totals: Totals, outcome: RoundOutcome) => void;
}

/** The counts of a run. */
export interface Totals {
  rounds: number;
  /** Lives that ended with SIGKILL, at a file change or from outside. */
  kills: number;
  /** Lives in which the disk returned an error. */
  diskFaults: number;
  /** Lives that ended with exit code 0 after SIGTERM. */
  cleanStops: number;
  checks: number;
  acknowledgedRecords: number;
  acknowledgedChanges: number;
  /** The number of times a fault hit each call and kind of file. */
  readonly hits: Map<string, number>;
}

export interface RoundOutcome {
  readonly plan: RoundPlan;
  /** A description of the broker's life. */
  readonly fate: string;
  readonly problems: readonly string[];
  readonly said: readonly string[];
}

/** The result of a run. */
export interface CrashResult {
  readonly totals: Totals;
  /** The data that the directory must have. */
  readonly world: World;
  /** The round that had a problem, if any. */
  readonly failed: RoundOutcome | undefined;
}

/** Runs rounds until one has a problem, or until `goesOn` returns false. */
export async function runCrashes(options: CrashOptions): Promise<CrashResult> {
  const totals: Totals = {
    rounds: 0,
    kills: 0,
    diskFaults: 0,
    cleanStops: 0,
    checks: 0,
    acknowledgedRecords: 0,
    acknowledgedChanges: 0,
    hits: new Map(),
  };
  const world = new World();
  mkdirSync(join(options.directory, 'data'), { recursive: true });
  for (let round = options.fromRound ?? 1; options.goesOn(totals); round++) {
    keepCopy(options.directory);
    const plan = planRound(seededRandom(options.seed * 1_000_003 + round), round, options.faults ?? FAULT_KINDS);
    const outcome = await runRound(options, world, { ...plan, ...options.plan }, totals);
    totals.rounds++;
    totals.acknowledgedRecords = world.acknowledgedRecords;
    totals.acknowledgedChanges = world.acknowledgedChanges;
    options.onRound?.(totals, outcome);
    if (outcome.problems.length > 0) return { totals, world, failed: outcome };
  }
  return { totals, world, failed: undefined };
}

/** Copies the data before a start, and keeps the copy from the previous start. */
function keepCopy(directory: string): void {
  const [latest, older] = [join(directory, 'before'), join(directory, 'before-that')];
  rmSync(older, { recursive: true, force: true });
  if (existsSync(latest)) renameSync(latest, older);
  cpSync(join(directory, 'data'), latest, { recursive: true });
}

async function runRound(options: CrashOptions, world: World, plan: RoundPlan, totals: Totals): Promise<RoundOutcome> {
  const data = join(options.directory, 'data');
  const life = new Life(data, plan);
  const problems: string[] = [];
  const random = seededRandom(options.seed * 7_000_003 + plan.round);
  try {
    const ready = await inTime('the start', life.ready);
    life.mark('ready');
    if (ready !== undefined) await live(life, world, plan, { random, problems, totals });
    life.mark('signal');
    life.signal(plan.end);
    await inTime(`the end after ${plan.end}`, life.ended);
  } catch (error) {
    problems.push(error instanceof Error ? (error.stack ?? error.message) : String(error));
  } finally {
    life.close();
    await life.ended;
    life.mark('end');
  }
  problems.push(...unexplained(life), ...strays(data, world));
  count(totals, life);
  const { code, signal } = life.ending ?? { code: null, signal: null };
  const times = life.marks.map(([what, ms]) => `${what} ${Math.round(ms)}`).join(', ');
  const fate = `${life.fault ?? 'nothing happened to its disk'}; ended with ${signal ?? code}; ${times}`;
  return { plan, fate, problems, said: life.said };
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

async function inTime<T>(what: string, promise: Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const tooLate = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} takes longer than ${patienceMs} ms`)), patienceMs);
  });
  return Promise.race([promise, tooLate]).finally(() => clearTimeout(timer));
}

interface Circumstances {
  readonly random: Clients['random'];
  readonly problems: string[];
  readonly totals: Totals;
}

async function live(
  life: Life,
  world: World,
  plan: RoundPlan,
  { random, problems, totals }: Circumstances,
): Promise<void> {
  const report = (problem: string): void => {
    // A broker with a failing disk may return any error, as long as no data is lost.
    if (life.fault === undefined) problems.push(problem);
  };
  try {
    const found = await inTime('the check', check(life, world));
    totals.checks++;
    life.mark('checked');
    problems.push(...found);
    if (problems.length > 0) return;
    life.signal('SIGUSR2');
    const untilMs = Date.now() + plan.lifeMs;
    const isOver = (): boolean => Date.now() > untilMs || life.ending !== undefined;
    const clients = { world, random, connect: () => life.connect(), report };
    await inTime('the work', work({ ...clients, isOver }));
    await recover(life, plan, clients);
  } catch (error) {
    // A failing disk may prevent the check; it is repeated after the next start.
    if (life.fault === undefined || life.ending === undefined) endedWithBroker(error);
  }
}

/** Checks the data. No broker can create a log on a full disk, so the fault ends when the broker waits to create one. */
async function check(life: Life, world: World): Promise<string[]> {
  const connection = await life.connect();
  const timer = setInterval(() => life.waitsToCreateLog && life.endFault(), 100);
  return checkWorld(connection, world).finally(() => clearInterval(timer));
}

/**
 * Checks that the broker recovers from a disk error. When the disk has space again, clients can write again. A broker with
 * a fatal error must end soon.
 */
async function recover(life: Life, plan: RoundPlan, clients: Omit<Clients, 'isOver'>): Promise<void> {
  const { code, forMs = 0 } = plan.fault;
  if (life.fault === undefined || plan.kind === 'kill') return;
  if (life.said.some((line) => line.includes('the broker has failed'))) {
    await inTime('the end of a broker that cannot go on', life.ended, SOON_MS);
  } else if (code === 'ENOSPC' && forMs < SOON_MS) {
    await pause(forMs);
    const sinceMs = performance.now();
    const lanes = [...clients.world.topics.values()].flatMap((topic) => (topic.isThere ? topic.lanes : []));
    const rejected = (): Lane[] =>
      // Clients do not write to a topic whose deletion failed: it may be gone.
      lanes.filter((lane) => lane.acknowledgedMs < sinceMs && lane.topic.isThere && lane.topic.lanes.includes(lane));
    const isOver = (): boolean => rejected().length === 0 || performance.now() > sinceMs + SOON_MS;
    await inTime('the work after a full disk', work({ ...clients, isOver }));
    const names = rejected().map(({ ledger }) => ledger.name);
    // The clients lose the connection before the broker has logged its fatal error and its process has ended.
    const isLiving = (): boolean => life.ending === undefined;
    if (names.length > 0 && isLiving()) await Promise.race([life.ended, pause(SOON_MS)]);
    if (names.length > 0 && isLiving()) {
      throw new Error(`the disk has space again, but clients cannot write to ${names.join(', ')}`);
    }
  }
}

/** Messages that the broker may log after a crash that left incomplete files. */
const ABOUT_A_DEATH = [
  /is missing, though its index was there: it was being deleted/,
  /Found invalid messages in log segment/,
  /Corruption found in segment/,
  /the producer snapshot .* is corrupt/,
  /an index of .* is wrong; all its indexes are rebuilt/,
  // The start of the epoch cache was truncated, but the new log start offset was not saved yet.
  /leader-epoch-checkpoint (?:is broken; the epochs are taken from|contradicts) the records/,
  // The new log start offset was saved, but the records were not deleted yet; they come back.
  /does not start at \d+, although log-start-offset-checkpoint says so/,
  // The directory belongs to a deleted topic; strays() checks that.
  /does not belong to this broker; its directory was renamed to \S*-stray/,
  // A disk fault of an earlier life rejected these records, and only the idempotent producers retry.
  /rejected with (?:KAFKA_STORAGE_ERROR|NOT_LEADER_OR_FOLLOWER) and not written since/,
];

/** Yields log lines and exit codes that no fault explains. */
function* unexplained(life: Life): Iterable<string> {
  if (life.fault !== undefined && !life.fault.startsWith('killed')) return;
  const { code, signal } = life.ending ?? { code: null, signal: null };
  if (signal === null && code !== 0) yield `the broker ended with ${code}, and no fault explains it`;
  for (const line of life.said) {
    if (!ABOUT_A_DEATH.some((pattern) => pattern.test(line))) yield `no fault explains this log line: ${line}`;
  }
}

/** Yields stray directories whose topic still exists, and removes all others. */
function* strays(data: string, world: World): Iterable<string> {
  for (const name of readdirSync(data)) {
    if (!name.endsWith('-stray')) continue;
    const path = join(data, name);
    const text = existsSync(`${path}/partition.metadata`) ? readFileSync(`${path}/partition.metadata`, 'utf8') : '';
    const topic = [...world.topics.values()].find(({ id }) => id.sure !== '' && text.includes(id.sure));
    if (topic?.isThere) yield `${name} was renamed as stray, but the topic ${topic.kind.name} exists`;
    else rmSync(path, { recursive: true });
  }
}

function count(totals: Totals, life: Life): void {
  const { fault } = life;
  const { signal, code } = life.ending ?? {};
  if (signal === 'SIGKILL') totals.kills++;
  if (fault !== undefined && !fault.startsWith('killed')) totals.diskFaults++;
  else if (code === 0) totals.cleanStops++;
  const [, call, path] = /(\w+Sync|fsync|fdatasync) (\S+)/.exec(fault ?? '') ?? [];
  if (call === undefined || path === undefined) return;
  const kind = path.replace(/^.*\//, '').replaceAll(/\d+/g, 'N');
  const key = `${call} ${kind}`;
  totals.hits.set(key, (totals.hits.get(key) ?? 0) + 1);
}
