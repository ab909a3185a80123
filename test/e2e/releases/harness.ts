/** A user's machine for the programs of releases: a home directory of its own, and one build of ottla at a time. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runByName } from '../../../src/cli/main.ts';
import { ottla } from '../../support/built-ottla.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { type CommandOptions, type Server, serveInProcess } from '../../support/in-process.ts';
import {
  BackgroundProcess,
  type ProcessResult as Finished,
  removeTempDir as removeDirectory,
  run,
  createTempDir as temporaryDirectory,
} from '../../support/processes.ts';
import { type Build, CHECKOUT, cacheHomeOf, releasesUpTo } from './builds.ts';
import { fieldsOf, Surface } from './surface.ts';

export interface LineOptions {
  readonly input?: string;
  /** The expected exit code; the default is 0. */
  readonly code?: number;
  readonly cwd?: string;
  /** Added to the machine's variables. */
  readonly env?: NodeJS.ProcessEnv;
}

const DETACHES = /^ottla (?:start|restart|serve.* (?:-d|--detach))\b| -daemon /;

export class Machine {
  #build: Build;
  readonly directory = temporaryDirectory();
  /** The working directory of all commands. */
  readonly cwd = join(this.directory, 'shop');
  readonly env: NodeJS.ProcessEnv;
  /** The values of `$NAME` in command lines. `$AT` stands for the option that names the broker `$BROKER`. */
  readonly values: Record<string, string | number> = {};
  /** The JSON fields and routes that were seen so far. */
  readonly seen = new Surface();
  /** Lets `serve` run today's broker in this process. No other machine may be in use meanwhile. */
  servesInProcess = false;
  /** Lets today's lifecycle commands run in this process. No other machine may be in use meanwhile. */
  launchesInProcess = false;
  readonly #background: Server[] = [];
  /** The builds that have started a broker in the background. */
  readonly #detachedBy = new Set<Build>();

  constructor(build: Build) {
    this.#build = build;
    const [home, temporary] = [join(this.directory, 'home'), join(this.directory, 'tmp')];
    for (const path of [this.cwd, home, temporary]) mkdirSync(path);
    const inherited = Object.keys(process.env).filter((name) => /^(?:XDG|OTTLA|KAFKA|COMPOSE|VITEST)/.test(name));
    this.env = {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      HOME: home,
      TMPDIR: temporary,
      // With this variable, each of the many starts of Node reads all root certificates.
      NODE_EXTRA_CA_CERTS: undefined,
      XDG_CACHE_HOME: cacheHomeOf(build),
    };
  }

  /** The installed build. Assigning another one is an upgrade. */
  get build(): Build {
    return this.#build;
  }

  set build(build: Build) {
    this.#build = build;
    this.env['XDG_CACHE_HOME'] = cacheHomeOf(build);
  }

  /** True when the installed build is this release or a later one. */
  isAtLeast(version: string): boolean {
    return releasesUpTo(this.build).includes(version);
  }

  /** Replaces each `$NAME` with its value. */
  expand(text: string): string {
    return text.replaceAll(/\$([A-Z_]+)/g, (_, name: string) => {
      if (this.values[name] === undefined) throw new Error(`$${name} has no value in: ${text}`);
      return String(this.values[name]);
    });
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.cwd, path)), { recursive: true });
    writeFileSync(join(this.cwd, path), this.expand(text));
  }

  /** Splits a command line at blanks; single quotes keep a word together. */
  #wordsOf(line: string): string[] {
    const words = line.replace('$AT', '--bootstrap-server $BROKER').match(/'[^']*'|\S+/g) ?? [];
    return words.map((word) => this.expand(word.replace(/^'(.*)'$/s, '$1')));
  }

  #argumentsOf(line: string): string[] {
    const [command = '', ...rest] = this.#wordsOf(line);
    return [join(this.build.root, 'bin', command), ...rest];
  }

  /** In the full run, every command is a process of the installed build. */
  get #mayRunInProcess(): boolean {
    return this.build.name === 'today' && !IS_FULL_RUN;
  }

  /** The checkout runs its sources, whose clock a test can set. */
  get #program(): CommandOptions {
    return this.build === CHECKOUT ? { main: runByName } : { root: this.build.root };
  }

  /** Runs a command line of the installed build, whatever its exit code is. */
  attempt(line: string, { input = '', cwd = this.cwd, env }: LineOptions = {}): Promise<Finished> {
    if (DETACHES.test(line)) this.#detachedBy.add(this.build);
    const options = { cwd, env: { ...this.env, ...env }, input };
    if (!this.#mayRunInProcess) return run(process.execPath, this.#argumentsOf(line), options);
    const [tool = '', ...args] = this.#wordsOf(line);
    return ottla(tool, args, { ...options, ...this.#program, spawnsLifecycle: !this.launchesInProcess });
  }

  /** Runs a command line and returns its stdout. Throws Error for an unexpected exit code. */
  async run(line: string, { code = 0, ...options }: LineOptions = {}): Promise<string> {
    const result = await this.attempt(line, options);
    if (result.code === code) return result.stdout;
    throw new Error(`${this.build.name}: ${line} ended with ${result.code}: ${result.stdout}${result.stderr}`);
  }

  /** Runs a command line that prints a JSON document or lines of JSON. Notes their fields, and returns the values. */
  async jsonLines<T>(line: string, options: LineOptions = {}): Promise<T[]> {
    const text = (await this.run(line, options)).trim();
    const values: T[] = (/^[[{]\n/.test(text) ? [text] : text.split('\n')).map((part) => JSON.parse(part));
    this.seen.add(`json ${line.replace(' $AT', '')}`, values.flatMap(fieldsOf));
    return values;
  }

  /** The first value of {@link jsonLines}. */
  async json<T>(line: string, options: LineOptions = {}): Promise<T> {
    return (await this.jsonLines<T>(line, options))[0] as T;
  }

  /** Runs each line of a text with `--output json`. */
  async jsonOfEach(lines: string): Promise<void> {
    for (const line of lines.trim().split('\n')) await this.json(`${line.trim()} --output json`);
  }

  start(line: string): BackgroundProcess {
    const started = new BackgroundProcess(process.execPath, this.#argumentsOf(line), {
      cwd: this.cwd,
      env: this.env,
    });
    this.#background.push(started);
    return started;
  }

  #startBroker(line: string): Server {
    if (!this.servesInProcess || !this.#mayRunInProcess) return this.start(line);
    const broker = serveInProcess(this.#wordsOf(line).slice(1), { ...this.#program, cwd: this.cwd, env: this.env });
    this.#background.push(broker);
    return broker;
  }

  /** Starts a broker on a free port and makes it `$BROKER`. Its data directory becomes `$DATA`. */
  async serve(options = ''): Promise<Server> {
    const line = `ottla serve --output json ${/listeners=|--port /.test(options) ? '' : '--port 0'} ${options}`;
    const broker = this.#startBroker(line);
    const ready = JSON.parse((await broker.untilPrinted(/^\{.*\}$/m))[0]);
    if ('error' in ready) throw new Error(`${this.build.name}: ${line} failed: ${ready.error}`);
    this.seen.add('json ottla serve --output json', fieldsOf(ready));
    Object.assign(this.values, { BROKER: ready.bootstrapServers, DATA: ready.dataDir });
    return broker;
  }

  /**
   * Calls a route of `$BROKER`, such as `GET /subjects`, and notes the fields of its answer. For a stream of events, `event` names the
   * one to wait for. Throws Error unless the call succeeds.
   */
  async http<T>(route: string, { body, event }: { body?: unknown; event?: string } = {}): Promise<T> {
    const [method = '', path = ''] = this.expand(route).split(' ');
    const response = await fetch(this.expand('http://$BROKER') + path, {
      method,
      headers: { 'content-type': 'application/json' },
      body: body === undefined ? null : JSON.stringify(body),
      signal: AbortSignal.timeout(60_000),
    });
    if (!response.ok) throw new Error(`${this.build.name}: ${route}: ${response.status} ${await response.text()}`);
    const text = event === undefined ? await response.text() : await firstEvent(response, event);
    const type = response.headers.get('content-type') ?? '';
    const isJson = text !== '' && (event !== undefined || type.includes('json'));
    const value = isJson ? JSON.parse(type.includes('ndjson') ? (text.split('\n')[0] ?? '') : text) : text;
    this.seen.add(`route ${route}${event === undefined ? '' : ` (${event})`}`, isJson ? fieldsOf(value) : []);
    return value;
  }

  /** Ends all brokers and clusters, and removes the machine's files. */
  async close(): Promise<void> {
    await Promise.all(this.#background.map((started) => started.stop('SIGKILL')));
    const installed = this.build;
    // After a failed upgrade, a build may not find the brokers of the other.
    for (const build of [...this.#detachedBy].reverse()) {
      this.build = build;
      if (this.isAtLeast('0.6.0')) await this.attempt('ottla stop --all');
      else if (this.isAtLeast('0.5.0')) {
        const instances: { name: string }[] = JSON.parse(await this.run('ottla ps --output json'));
        for (const { name } of instances) await this.attempt(`ottla stop ${name}`);
      }
    }
    this.build = installed;
    const paths = readdirSync(this.directory, { recursive: true, encoding: 'utf8' });
    for (const path of paths.filter((candidate) => candidate.endsWith('cluster.json')))
      await this.attempt(`ottla cluster purge --yes --data-dir '${join(this.directory, dirname(path))}'`);
    removeDirectory(this.directory);
  }
}

/** Returns the data of the first server-sent event with this name, and closes the stream. */
async function firstEvent(response: Response, name: string): Promise<string> {
  let text = '';
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk).toString();
    const [, data] = new RegExp(`^event: ${name}\ndata: (.*)\n`, 'm').exec(text) ?? [];
    if (data !== undefined) return data;
  }
  throw new Error(`${response.url} ended without the event ${name}: ${text}`);
}

/** Runs `use` on a new machine, which is removed afterwards. */
export async function onMachine<T>(build: Build, use: (machine: Machine) => Promise<T>): Promise<T> {
  const machine = new Machine(build);
  try {
    return await use(machine);
  } finally {
    await machine.close();
  }
}
