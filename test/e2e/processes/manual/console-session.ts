/**
 * Runs the `console` blocks of a page on a terminal, and compares their output with the page. Only the ports differ: a command
 * that starts brokers gets `--port 0`, a file of the page gets free ports, and later lines use those.
 * A command with the comment `# in terminal N` runs until the page stops its broker, and a `text` block is the output of one such terminal.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { blocksIn, codeBlocks, fileNameOf, readPage } from '../../../support/doc-pages.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  ottla,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { until } from '../../../support/wait.ts';

interface Step {
  /** Empty for the output of another terminal. */
  readonly command: string;
  readonly shown: readonly string[];
}

/** The page's ports, and the real ones. */
type Ports = Map<string, string>;

/** A port of the host. In `"9092:9092"`, the second is the container's. */
const PAGE_PORT = /\b2?909\d\b(?!")/g;
const STARTS_BROKERS = /^ottla start\b/;
/** Replicas and commits take a moment, and a lag shows its age from one second on. These commands only read, so they are repeated. */
const CHANGES_WITH_TIME = / describe |^ottla (?:doctor|groups(?: workers)?)$/;
const OTHER_TERMINAL = '# in terminal ';
const PATIENT = { timeout: 60_000, interval: 100 };

export function stepsOf(page: string): Step[] {
  const hasTerminals = readPage(page).includes(OTHER_TERMINAL);
  return blocksIn(readPage(page))
    .filter(({ language }) => language === 'console' || (hasTerminals && language === 'text'))
    .flatMap(({ language, code }) => (language === 'text' ? `\n${code}` : code).trimEnd().split(/\n(?=\$ )/))
    .map((text) => {
      const [first = '', ...shown] = text.split('\n');
      return { command: first.replace(/^\$ /, ''), shown };
    });
}

const plain = (line: string): string =>
  line
    .replaceAll(/\d\d:\d\d:\d\d\.\d{3}/g, 'TIME')
    .replaceAll(/\s+/g, ' ')
    .trim();

/** Returns the shown lines that the output lacks. The output may have further lines, and `…` matches any text. */
export function missingLines(shown: readonly string[], output: string): string[] {
  // A progress line is overwritten when the cursor returns to column 1.
  let lines = stripVTControlCharacters(output.replaceAll('\x1b[1G', '\r'))
    .split(/[\r\n]/)
    .map(plain);
  return shown.filter((line) => {
    const escaped = plain(line).replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
    const at = lines.findIndex((printed) => new RegExp(`^${escaped.replaceAll('…', '.*')}$`).test(printed));
    lines = lines.slice(at + 1);
    return at < 0;
  });
}

const portsIn = (text: string): string[] => [...new Set(text.match(/(?<=:)\d{4,5}\b/g))];

function withPorts(text: string, ports: Ports): string {
  return text.replaceAll(PAGE_PORT, (port) => ports.get(port) ?? expect.unreachable(`no broker has the port ${port}`));
}

/** A project with ottla and kafkajs, and with each file whose block begins with its name in a comment. */
async function writeProject(page: string, directory: string, ports: Ports): Promise<void> {
  mkdirSync(join(directory, 'node_modules'));
  symlinkSync(repository, join(directory, 'node_modules/ottla'));
  symlinkSync(join(repository, 'node_modules/kafkajs'), join(directory, 'node_modules/kafkajs'));
  for (const text of ['js', 'yaml', 'properties'].flatMap((language) => codeBlocks(page, language))) {
    const name = fileNameOf(text);
    if (name === undefined) continue;
    for (const port of new Set(text.match(PAGE_PORT))) ports.set(port, String(await freePort()));
    writeFileSync(join(directory, name), withPorts(text, ports));
  }
}

/** A command that ends with the comment `# fails` must exit with 1, and any other with 0. */
export async function playPage(page: string): Promise<void> {
  const directory = createTempDir();
  const inherited = Object.keys(process.env).filter((name) => /^(?:OTTLA|KAFKA|COMPOSE)_/.test(name));
  const env = {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    PATH: `${join(repository, 'bin')}${delimiter}${process.env['PATH']}`,
    SHELL: '/bin/sh',
    // Tools find the running brokers and the profiles here, so they see only those of this test.
    TMPDIR: directory,
    XDG_DATA_HOME: directory,
    XDG_CONFIG_HOME: join(directory, 'config'),
  };
  const options = { cwd: directory, env };
  const ports: Ports = new Map();
  const terminals: BackgroundProcess[] = [];
  const endTerminals = () =>
    Promise.all(
      terminals.splice(0).map((terminal) => {
        terminal.child.stdin.write('\x03');
        return until('the terminal ends', () => terminal.exit);
      }),
    );
  onTestFinished(async () => {
    await endTerminals();
    await ottla('ottla', ['stop', '--all'], options);
    removeTempDir(directory);
  });
  await writeProject(page, directory, ports);

  async function problemsOf({ command, shown }: Step): Promise<string[]> {
    const isStart = STARTS_BROKERS.test(command);
    const line = isStart ? `${command} --port 0` : withPorts(command, ports);
    const { stdout, code } = await run('script', ['-qec', `stty cols 200 rows 50; ${line}`, '/dev/null'], options);
    expect(code, `${line}\n${stdout}`).toBe(command.endsWith('# fails') ? 1 : 0);
    if (isStart)
      for (const [at, port] of portsIn(shown.join('\n')).entries()) ports.set(port, portsIn(stdout)[at] ?? '');
    const expected = shown.map((text) => withPorts(text, ports));
    return missingLines(expected, stdout).map((text) => `"${command}" does not print "${text}", but:\n${stdout}`);
  }

  const showing = ({ shown }: Step) => terminals.filter(({ stdout }) => missingLines(shown, stdout).length === 0);
  const quotedTerminals: BackgroundProcess[] = [];
  for (const step of stepsOf(page)) {
    if (step.command === 'ottla stop') await endTerminals();
    if (step.command.includes(OTHER_TERMINAL)) {
      const terminal = new BackgroundProcess(
        'script',
        ['-qfec', `stty cols 200 rows 50; ${step.command}`, '/dev/null'],
        options,
      );
      terminals.push(terminal);
      await expect.poll(() => missingLines(step.shown, terminal.stdout), PATIENT).toEqual([]);
    } else if (step.command === '') {
      await expect.poll(() => showing(step).length, PATIENT).toBe(1);
      expect(quotedTerminals, 'each block is from another terminal').not.toContain(showing(step)[0]);
      quotedTerminals.push(...showing(step));
    } else if (CHANGES_WITH_TIME.test(step.command)) await expect.poll(() => problemsOf(step), PATIENT).toEqual([]);
    else expect(await problemsOf(step)).toEqual([]);
    // A reader types the next command long after all brokers know a new topic.
    if (step.command.includes('--replica-assignment'))
      await untilMetadataPropagated(Array.from(ports.values(), (port) => `localhost:${port}`).join(','));
  }
}
