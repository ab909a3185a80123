import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { apacheKafka, conformanceKit, repository, run } from './processes.ts';
import { startStreamsFixtures } from './streams-fixtures.ts';

/** The result of a set of cases. */
export interface KitResult {
  readonly failed: readonly string[];
  readonly passed: number;
  /** The output of each failed case. */
  readonly reports: ReadonlyMap<string, string>;
  /** The end of the output. */
  readonly output: string;
}

export interface KitRun {
  /** The tools to test: a folder, or a command that takes the name of a tool. */
  readonly tools: string;
  readonly bootstrap: string;
  /** The broker's data folder. Without it, cases that read the folder are skipped. */
  readonly dataDir?: string;
  /** The cases to run, by name or part of the name. Without it, all cases run. */
  readonly only?: readonly string[];
  /** Case files to run instead of the kit's and ours. */
  readonly cases?: string;
  /** The factor by which the kit waits longer than usual. */
  readonly slow?: number;
  readonly env?: NodeJS.ProcessEnv;
}

/** The kit's cases and our own. All of them are recorded from Apache Kafka's tools on Apache Kafka. */
const CASE_FOLDERS = [join(dirname(conformanceKit), 'cases'), join(repository, 'test/interop/cases')];
const KIT_TIMEOUT_MS = 3_000_000;

/** Runs the conformance kit. */
export async function runKit({
  tools,
  bootstrap,
  dataDir,
  only = [],
  cases,
  slow = 1,
  env,
}: KitRun): Promise<KitResult> {
  const args = ['check', '--tools', tools, '--bootstrap', bootstrap, '--slow', String(slow)];
  // Our tools mostly wait, for groups and for timeouts. Those of Apache Kafka need both cores.
  if (tools !== apacheKafka) args.push('--jobs', '3');
  if (dataDir !== undefined) args.push('--set', `DATA_DIR=${dataDir}`);
  args.push(...only.flatMap((name) => ['--only', name]), ...(cases === undefined ? CASE_FOLDERS : [cases]));
  const needsGroups = only.length === 0 || only.some((name) => name.startsWith('streams/'));
  const stopGroups = needsGroups ? await startStreamsFixtures(bootstrap) : undefined;
  const { stdout } = await run(conformanceKit, args, {
    timeoutMs: KIT_TIMEOUT_MS,
    ...(env === undefined ? {} : { env }),
  }).finally(stopGroups);
  return {
    failed: [...stdout.matchAll(/^FAIL\s+(\S+)/gm)].flatMap((match) => match[1] ?? []),
    passed: Number(/(\d+) passed/.exec(stdout)?.[1] ?? 0),
    reports: new Map(
      stdout.split(/^(?=PASS |FAIL |SKIP )/m).flatMap((report) => {
        const name = /^FAIL\s+(\S+)/.exec(report)?.[1];
        return name === undefined ? [] : [[name, report] as const];
      }),
    ),
    output: stdout.slice(-2000),
  };
}

/**
 * Returns an environment in which Apache Kafka's tools start several times faster. It uses only the fast compiler, and an
 * archive of their classes in `folder`, if this version of Java can create one.
 */
export async function quickJavaTools(folder: string, bootstrap: string): Promise<NodeJS.ProcessEnv> {
  const archive = join(folder, 'classes.jsa');
  const quiet = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xlog:disable -Xlog:all=off';
  await run(apacheKafka, ['kafka-consumer-groups', '--bootstrap-server', bootstrap, '--list'], {
    env: { KAFKA_OPTS: `${quiet} -XX:ArchiveClassesAtExit=${archive}` },
    timeoutMs: 120_000,
  });
  return { KAFKA_OPTS: `${quiet} -XX:SharedArchiveFile=${archive}` };
}

/** The names of all cases, as `file/name`. */
export async function caseNames(): Promise<string[]> {
  const { stdout } = await run(conformanceKit, ['list', ...CASE_FOLDERS]);
  return stdout.split('\n').flatMap((line) => /^(\S+\/\S+)/.exec(line)?.[1] ?? []);
}

/** Patterns for output that depends on the number of brokers and on the placement of replicas, in the kit's own notation. */
const PLACES: readonly (readonly [pattern: string, text: string])[] = [
  ['ReplicationFactor: \\d+', 'ReplicationFactor: <N>'],
  ['Leader: \\d+', 'Leader: <NODE>'],
  ['Replicas: [\\d,]+', 'Replicas: <NODES>'],
  ['Isr: [\\d,]+', 'Isr: <NODES>'],
  // The active controller in the errors of kafka-features.
  ['Local controller \\d+', 'Local controller <NODE>'],
  // The coordinator of a group in the output of kafka-consumer-groups --describe --state.
  ['(?:\\$BOOTSTRAP|\\$CONTROLLER|localhost:\\d{5})  \\(\\d\\)', '<COORDINATOR>'],
];

/** Copies all cases to a folder, and changes their expected output so that it is correct for any number of brokers. */
export function casesForSeveralBrokers(folder: string): string {
  const target = join(folder, 'cases');
  mkdirSync(target);
  const subs = PLACES.map(([pattern, text]) => `@ sub #${pattern}#${text}#`);
  for (const file of CASE_FOLDERS.flatMap((cases) => readdirSync(cases).map((name) => join(cases, name)))) {
    const lines = readFileSync(file, 'utf8').split('\n');
    const adapted = lines.flatMap((line) => {
      if (line.startsWith('$ ')) return [...subs, line];
      if (!/^[>!] /.test(line)) return [line];
      return [PLACES.reduce((text, [pattern, put]) => text.replaceAll(new RegExp(pattern, 'g'), put), line)];
    });
    writeFileSync(join(target, basename(file)), adapted.join('\n'));
  }
  return target;
}
