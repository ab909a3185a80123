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

/** A user with an empty home folder for each test. All that still runs at the end of a test is stopped. */
export class User {
  folder = '';
  env: NodeJS.ProcessEnv = {};
  readonly #ottla: typeof ottla;

  /** @param runCommand runs the commands of `spawn` and `detach`; by default each is a process */
  constructor(runCommand = ottla) {
    this.#ottla = runCommand;
    beforeEach(() => {
      const folder = createTempDir();
      this.folder = folder;
      this.env = { ...process.env, XDG_DATA_HOME: folder, LOCALAPPDATA: folder, TMPDIR: folder, LOG_DIR: undefined };
    });
    afterEach(async () => {
      const names = (await this.rows()).map(({ name }) => name);
      if (names.length > 0) await this.run('stop', ...names);
      removeTempDir(this.folder);
    });
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  /** Runs a command in the test's process, which is quicker. */
  run(...words: string[]) {
    return inProcess(['ottla', ...words], { env: this.env, cwd: this.folder });
  }

  runAtTerminal(...words: string[]) {
    return inProcess(['ottla', ...words], { env: this.env, cwd: this.folder, terminal: true, columns: 80 });
  }

  /** Starts a command that runs until it is stopped. */
  start(words: readonly string[]): BackgroundProcess {
    const args = [join(repository, 'bin', 'ottla'), ...words];
    return new BackgroundProcess(process.execPath, args, { env: this.env, cwd: this.folder });
  }

  spawn(words: readonly string[], input = '', tool = 'ottla'): Promise<ProcessResult> {
    return this.#ottla(tool, words, { env: this.env, cwd: this.folder, input });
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
