/** What a script may rely on in the result of a command, and the file `outputs.txt` that stores it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASES, releaseDirectory } from '../builds.ts';
import { isObject, jsonDifferences, maskJson, parseEach } from './json.ts';
import { isOnlyTable, maskTables, tablesIn, tablesMatch } from './tables.ts';

/** What a command prints as text, or that it fails. `log` is prose even with `--output json`. */
export const LABELS = ['data', 'table', 'prose', 'log', 'fails'] as const;

export interface Result {
  readonly command: string;
  readonly label: (typeof LABELS)[number];
  readonly code: number | null;
  readonly stdout: string;
}

const KINDS = ['no output', 'prose', 'data', 'table', 'tables in prose', 'JSON lines', 'JSON document'] as const;

export interface Recording extends Omit<Result, 'label'> {
  readonly kind: (typeof KINDS)[number];
}

export const asksForJson = (command: string): boolean => command.includes(' --output json');
const linesOf = (text: string): string[] => text.replace(/\n$/, '').split('\n');

/** Throws Error when the result does not fit its label. */
export function recordingOf({ command, label, code, stdout }: Result): Recording {
  const as = (kind: Recording['kind'], text = ''): Recording => ({ command, code, kind, stdout: text });
  if ((code !== 0) !== (label === 'fails'))
    throw new Error(`${command} has the label ${label}, but exits with ${code}`);
  if (label === 'log') return as('prose');
  if (stdout === '') return as('no output');
  if (asksForJson(command)) {
    const lines = parseEach(linesOf(stdout));
    const masked = (lines ?? parseEach([stdout]))?.map((value) => `${maskJson(value)}\n`).join('');
    // `{}` and `[]` take one line only because they are empty.
    if (masked !== undefined) return as(lines && stdout.trim().length > 2 ? 'JSON lines' : 'JSON document', masked);
  }
  if (label === 'data') return as('data', stdout);
  if (label !== 'prose' && tablesIn(stdout).length > 0)
    return as(isOnlyTable(stdout) ? 'table' : 'tables in prose', maskTables(stdout));
  if (label === 'table') throw new Error(`${command} prints no table: ${stdout}`);
  return as('prose');
}

/** The ways in which a result breaks a script that relies on the recording. */
export function differences(recorded: Recording, { code, stdout }: Pick<Result, 'code' | 'stdout'>): string[] {
  const ofCode = code === recorded.code ? [] : [`the exit code was ${recorded.code}, and is ${code}`];
  return [...ofCode, ...stdoutDifferences(recorded, stdout)].map((text) => `${recorded.command}: ${text}`);
}

function stdoutDifferences({ command, code, kind, stdout }: Recording, actual: string): string[] {
  const changed = [`stdout was (${kind})\n${stdout}and is\n${actual}`];
  switch (kind) {
    case 'prose':
      return [];
    case 'no output': {
      const [value] = parseEach([actual]) ?? [];
      const isJsonError = code !== 0 && asksForJson(command) && isObject(value) && 'error' in value;
      return actual === '' || isJsonError ? [] : changed;
    }
    case 'data':
      return actual === stdout ? [] : changed;
    case 'table':
    case 'tables in prose':
      return tablesMatch(stdout, actual) && (kind !== 'table' || isOnlyTable(actual)) ? [] : changed;
    case 'JSON lines':
    case 'JSON document': {
      const [lines, values] = [linesOf(stdout), parseEach(kind === 'JSON lines' ? linesOf(actual) : [actual])];
      if (values?.length !== lines.length) return changed;
      return lines.flatMap((line, i) => jsonDifferences(JSON.parse(line), values[i]));
    }
  }
}

/** The releases that have a `scenarios.ts`. */
export const RECORDED_RELEASES = RELEASES.filter((version) =>
  existsSync(join(releaseDirectory(version), 'scenarios.ts')),
);

export const recordingsPath = (version: string): string => join(releaseDirectory(version), 'outputs.txt');

export function formatRecordings(scenario: string, recordings: readonly Recording[]): string {
  const entries = recordings.map(
    ({ command, code, kind, stdout }) => `$ ${command}\n  exit ${code}, ${kind}\n${stdout.replace(/.*\n/g, '  |$&')}`,
  );
  return `# ${scenario}\n\n${entries.join('')}`;
}

/** The recordings of a release, by the name of their scenario. */
export function readRecordings(version: string): Map<string, Recording[]> {
  const sections = readFileSync(recordingsPath(version), 'utf8').split(/^# /m).slice(1);
  return new Map(
    sections.map((section) => {
      const [name = '', ...entries] = section.split(/^\$ /m);
      return [name.trim(), entries.map(parseRecording)];
    }),
  );
}

function parseRecording(entry: string): Recording {
  const [, command = '', code, name, lines = ''] =
    /^(.+)\n {2}exit (\d+), (.+)\n((?: {2}\|.*\n)*)\n?$/.exec(entry) ?? [];
  const kind = KINDS.find((known) => known === name);
  if (kind === undefined) throw new Error(`invalid entry in outputs.txt: ${entry}`);
  return { command, code: Number(code), kind, stdout: lines.replace(/^ {2}\|/gm, '') };
}
