/** A user's machine for the model-based test: one data home, and shells with different temporary directories. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../../src/common/base/errors.ts';
import type { Random } from '../../../../src/common/base/random.ts';
import { ottla as builtOttla } from '../../../support/built-ottla.ts';
import { ottla } from '../../../support/ottla.ts';
import {
  createTempDir,
  type ProcessResult,
  removeTempDir,
  repository,
  ottla as spawnOttla,
} from '../../../support/processes.ts';
import { tempDirEnv } from '../../../support/system.ts';
import { buildRelease, CHECKOUT, cacheHomeOf } from '../../releases/builds.ts';
import type { Command } from './setups.ts';

interface PsRow {
  readonly name: string;
  readonly state: string;
  readonly clusterId: string | null;
  readonly dataDir: string;
}

export interface NodeStatus {
  readonly id: number;
  readonly state: string;
  readonly pid: number | null;
}

export interface Shell {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Runs the command of this earlier release. */
  readonly release?: string | undefined;
}

export class Machine {
  readonly root = createTempDir();
  readonly dataHome = join(this.root, 'data', 'ottla');
  /** The steps and their commands so far, for the message of a failure. */
  readonly history: string[] = [];
  /** False lets today's commands run in this process where they can. */
  spawnsCommands = true;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** The directory that holds an instance's data directory, like a mount point. */
  diskOf(label: string): string {
    return join(this.root, `disk-${label}`);
  }

  temporaryDirectory(shell: number): string {
    return join(this.root, `tmp-${shell}`);
  }

  /** The variables with which a command can neither create nor write a file. */
  get fullDisk(): NodeJS.ProcessEnv {
    const always = { from: 'start', at: 1, changes: 1e9, forMs: 1e9 };
    const fault = { kind: 'error', code: 'ENOSPC', match: '^(?:write|open|link|copy)', ...always };
    const preload = JSON.stringify(join(repository, 'test/e2e/crash/faulty-disk.cjs'));
    return {
      NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${preload}`,
      OTTLA_FAULTY_DISK: JSON.stringify({ directory: this.root, fault }),
    };
  }

  /** The variables of one of two shells. */
  #variables(): NodeJS.ProcessEnv {
    const temporary = this.temporaryDirectory(this.#random.int(2));
    mkdirSync(temporary, { recursive: true });
    const [data, config] = [join(this.root, 'data'), join(this.root, 'config')];
    const homes = { XDG_DATA_HOME: data, LOCALAPPDATA: data, XDG_CONFIG_HOME: config, APPDATA: config };
    return { ...homes, ...tempDirEnv(temporary) };
  }

  #record(words: Command, result: ProcessResult): ProcessResult {
    const lines = `$ ${words.join(' ')} => ${result.code}\n${result.stderr}`.trim().split(/\n+/);
    this.history.push(...lines.slice(0, result.code === 0 ? 3 : 10).map((line) => `    ${line}`));
    return result;
  }

  /** Runs commands of the built package, as if joined by `&&`. */
  async run(commands: readonly Command[], { cwd = this.root, env, release }: Shell = {}): Promise<ProcessResult> {
    const build = release === undefined ? CHECKOUT : await buildRelease(release, { hasTypes: false });
    const spawns = this.spawnsCommands || build !== CHECKOUT;
    let result: ProcessResult = { code: 0, stdout: '', stderr: '' };
    for (const [tool = '', ...args] of commands) {
      const options = {
        cwd,
        env: { ...this.#variables(), XDG_CACHE_HOME: cacheHomeOf(build), ...env },
        timeoutMs: 120_000,
      };
      result = this.#record(
        [tool, ...args],
        await (spawns ? spawnOttla(tool, args, options, build.root) : builtOttla(tool, args, options)),
      );
      if (result.code !== 0) break;
    }
    return result;
  }

  /** Runs a command of ottla in this process, which is cheaper. A step starts and stops nodes only with `run`. */
  async call(words: Command, { cwd = this.root, env }: Shell = {}): Promise<ProcessResult> {
    const result = await ottla(words, { cwd, env: { ...this.#variables(), ...env } });
    return words.includes('--json') ? result : this.#record(['ottla', ...words], result);
  }

  async ps(): Promise<PsRow[]> {
    return JSON.parse((await this.call(['ps', '--json'])).stdout);
  }

  /** The names that `ps` marks on a terminal. */
  async markedInstances(): Promise<string[]> {
    const { stdout } = await ottla('ps', { cwd: this.root, env: this.#variables(), terminal: true, columns: 200 });
    return stdout.match(/^\S+(?= \* )/gm) ?? [];
  }

  /** The nodes that a status command lists. */
  async nodes(words: Command, shell?: Shell): Promise<NodeStatus[]> {
    const { stdout, stderr } = await this.call([...words, '--json'], shell);
    const nodes: NodeStatus[] | undefined = attempt(() => JSON.parse(stdout).nodes);
    if (nodes === undefined) throw new Error(`ottla ${words.join(' ')} lists no nodes: ${stdout}${stderr}`);
    return nodes;
  }

  /** @param pids the known nodes, which `ottla stop` may not find after a failure */
  async close(pids: readonly number[]): Promise<void> {
    for (const pid of pids) attempt(() => process.kill(pid, 'SIGKILL'));
    await this.call(['stop', '--all']);
    removeTempDir(this.root);
  }
}
