/** Plays the scenarios of a release with a build, and collects the exit code and stdout of each command. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ProcessResult as Finished, freePort } from '../../../support/processes.ts';
import type { Build } from '../builds.ts';
import { type Machine, onMachine } from '../harness.ts';
import { differences, LABELS, type Recording, type Result, recordingOf } from './recording.ts';

export interface Scenario {
  readonly name: string;
  readonly play: (recorder: Recorder) => Promise<void>;
  /** With `json`, each command gets `--output json`. */
  readonly format: 'text' | 'json';
}

/** These commands only read, and leave out what a broker does not answer in time. So a busy machine may need a retry. */
const REPORTS = /^ottla (?:doctor|cluster status|(?:topics|groups|brokers)(?:$| -| list| describe))/;
const RETRY_MS = 60_000;
const EQUAL_RUNS = 3;

/** The parts of stdout that differ between runs. */
const VARIABLE_PARTS: readonly (readonly [RegExp, string])[] = [
  [/<machine>\/(?:home|tmp)\/[^\s"\\]+/g, '<path>'],
  [/(?<=(?:localhost|127\.0\.0\.1):)\d+|\b\d+(?=:9092)/g, '<port>'],
  [/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?<=ephemeral-)\w+/g, '<id>'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>'],
  [/(?<="requests":[^}]*"timestamp": ?)\d{13}/g, '0'],
  [/(?<=(?:ottla|Kafka) |"version": ?")\d+\.\d+\.\d+/g, '<version>'],
];

export class Recorder {
  readonly machine: Machine;
  readonly results: (Result & Finished)[] = [];
  readonly #format: Scenario['format'];
  readonly #recorded: readonly Recording[];

  constructor(machine: Machine, format: Scenario['format'], recorded: readonly Recording[]) {
    this.machine = machine;
    this.#format = format;
    this.#recorded = recorded;
  }

  /**
   * Runs lines that have a label and the arguments of `ottla`. A line with the label `setup` must succeed, and is not recorded.
   * `< FILE` at the end is the input. `&` marks a server, which gets SIGTERM when it has printed its address.
   */
  async run(lines: string): Promise<void> {
    for (const line of lines.trim().split('\n')) {
      const [, first, words = '', suffix = ''] = /^ *(\w+) +(.*?)( &| < \S+)?$/.exec(line) ?? [];
      if (first === 'setup') {
        await this.machine.run(`ottla ${words}`);
        continue;
      }
      const label = LABELS.find((known) => known === first);
      if (label === undefined) throw new Error(`unknown label in: ${line}`);
      const command = `ottla ${this.#format === 'json' ? withJsonOutput(words) : words}`;
      const attempt = async () => ({
        ...this.#normalize(await this.#execute(command, suffix)),
        command: command + suffix,
        label,
      });
      this.results.push(await (REPORTS.test(command) && label !== 'fails' ? this.#untilComplete(attempt) : attempt()));
    }
  }

  /** Repeats a report until it matches its recording or, without one, until several runs in a row agree. */
  async #untilComplete<T extends Result>(attempt: () => Promise<T>): Promise<T> {
    const recorded = this.#recorded[this.results.length];
    const deadline = Date.now() + RETRY_MS;
    let result = await attempt();
    if (recorded === undefined) {
      for (let equalRuns = 1; equalRuns < EQUAL_RUNS;) {
        const previous = recordingOf(result);
        result = await attempt();
        equalRuns = differences(previous, result).length === 0 ? equalRuns + 1 : 1;
        if (equalRuns === 1 && Date.now() > deadline) throw new Error(`${result.command} differs between runs`);
      }
      return result;
    }
    const hasFailed = this.#recorded.some(
      (earlier, i) => this.results[i] && differences(earlier, this.results[i]).length > 0,
    );
    while (!hasFailed && differences(recorded, result).length > 0 && Date.now() < deadline) result = await attempt();
    return result;
  }

  #normalize(finished: Finished): Finished {
    let stdout = finished.stdout.replaceAll(this.machine.directory, '<machine>');
    for (const [pattern, placeholder] of VARIABLE_PARTS) stdout = stdout.replace(pattern, placeholder);
    return { ...finished, stdout };
  }

  async #execute(command: string, suffix: string): Promise<Finished> {
    if (suffix !== ' &') {
      const input = suffix === '' ? '' : readFileSync(join(this.machine.cwd, suffix.replace(' < ', '')), 'utf8');
      return this.machine.attempt(command, { input });
    }
    const server = this.machine.start(command);
    await server.untilPrinted(/(?:localhost|127\.0\.0\.1):\d+/);
    const { code } = await server.stop();
    return { code, stdout: server.stdout, stderr: server.stderr };
  }
}

/** compose takes its options before the subcommand, because `exec` and `run` pass later ones on. */
function withJsonOutput(words: string): string {
  return words.startsWith('compose') ? words.replace('compose', 'compose --output json') : `${words} --output json`;
}

export async function scenariosOf(version: string): Promise<readonly Scenario[]> {
  return (await import(`../${version}/scenarios.ts`)).scenarios;
}

export const nameOf = ({ name, format }: Scenario): string => `${name} (${format})`;

export function playScenario(
  { play, format }: Scenario,
  build: Build,
  recorded: readonly Recording[] = [],
): Promise<(Result & Finished)[]> {
  return onMachine(build, async (machine) => {
    machine.launchesInProcess = true;
    machine.values['UNREACHABLE'] = `localhost:${await freePort()}`;
    Object.assign(machine.env, { TZ: 'UTC', LC_ALL: 'C.UTF-8', FORCE_COLOR: undefined, COLUMNS: undefined });
    const recorder = new Recorder(machine, format, recorded);
    await play(recorder);
    return recorder.results;
  });
}
