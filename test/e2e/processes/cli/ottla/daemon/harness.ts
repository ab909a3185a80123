import { join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import { ottlaWith } from '../../../../../support/ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  ottla,
  type ProcessResult,
  removeTempDir,
  repository,
} from '../../../../../support/processes.ts';

interface Row {
  readonly name: string;
  readonly kind: string;
  readonly state: string;
  readonly pid: number | null;
  readonly bootstrapServers: string | null;
  readonly url: string | null;
  readonly dataDir: string;
  readonly sizeBytes: number;
  readonly startCommand: string | null;
}

const inProcess = ottlaWith({ calledAs: 'ottla', columns: 100 });

/** A user with an empty home directory for each test. All that still runs at the end of a test is stopped. */
export class User {
  directory = '';
  env: NodeJS.ProcessEnv = {};
  readonly #ottla: typeof ottla;

  /** @param runCommand runs the commands of `spawn` and `detach`; by default each is a process */
  constructor(runCommand = ottla) {
    this.#ottla = runCommand;
    beforeEach(() => {
      const directory = createTempDir();
      this.directory = directory;
      this.env = {
        ...process.env,
        XDG_DATA_HOME: directory,
        LOCALAPPDATA: directory,
        TMPDIR: directory,
        LOG_DIR: undefined,
      };
    });
    afterEach(async () => {
      const names = (await this.rows()).map(({ name }) => name);
      if (names.length > 0) await this.run('stop', ...names);
      removeTempDir(this.directory);
    });
  }

  path(...parts: string[]): string {
    return join(this.directory, ...parts);
  }

  /** Runs a command in the test's process, which is quicker. */
  run(...words: string[]) {
    return inProcess(['ottla', ...words], { env: this.env, cwd: this.directory });
  }

  runAtTerminal(...words: string[]) {
    return inProcess(['ottla', ...words], { env: this.env, cwd: this.directory, terminal: true, columns: 80 });
  }

  /** Starts a command that runs until it is stopped. */
  start(words: readonly string[]): BackgroundProcess {
    const args = [join(repository, 'bin', 'ottla'), ...words];
    return new BackgroundProcess(process.execPath, args, { env: this.env, cwd: this.directory });
  }

  spawn(words: readonly string[], input = '', tool = 'ottla'): Promise<ProcessResult> {
    return this.#ottla(tool, words, { env: this.env, cwd: this.directory, input });
  }

  /** Starts a broker in the background, and returns its ready line. */
  async detach(...words: string[]) {
    const { code, stdout, stderr } = await this.spawn(['serve', '-d', '--output', 'json', ...words]);
    expect(code, stderr).toBe(0);
    return { ...JSON.parse(stdout), stderr };
  }

  async rows(): Promise<Row[]> {
    return JSON.parse((await this.run('ps', '--output', 'json')).stdout);
  }
}
