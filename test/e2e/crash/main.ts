/**
 * `npm run crash -- [--kills N] [--disk-faults N] [--minutes N] [--seed N] [--from-round N] [--faults
 * kill,eio,enospc,erofs,read] [--directory DIR]`: crashes a broker and breaks its disk again and again. After each start, it
 * compares the broker's data with everything that was acknowledged. At the first difference it ends with exit code 1,
 * prints the command that repeats the run, and keeps the directory.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { REPRO_PREFIX } from '../../support/repeat.ts';
import { FAULT_KINDS, type FaultKind } from './fault-plan.ts';
import { type RoundOutcome, runCrashes, type Totals } from './run.ts';

const PROGRESS_MS = 10_000;

const { values } = parseArgs({
  options: {
    kills: { type: 'string' },
    'disk-faults': { type: 'string' },
    minutes: { type: 'string' },
    seed: { type: 'string', default: '1' },
    'from-round': { type: 'string', default: '1' },
    faults: { type: 'string', default: FAULT_KINDS.join(',') },
    directory: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});

function wholeNumber(name: string, text: string | undefined, defaultValue: number): number {
  const value = Number(text ?? defaultValue);
  if (text !== undefined && !(Number.isSafeInteger(value) && value > 0)) {
    throw new Error(`--${name} must be a whole number from 1 on, received "${text}"`);
  }
  return value;
}

function faultKinds(text: string): FaultKind[] {
  return text.split(',').map((name) => {
    const kind = FAULT_KINDS.find((known) => known === name);
    if (kind === undefined) throw new Error(`--faults must be of ${FAULT_KINDS.join(', ')}, received "${name}"`);
    return kind;
  });
}

function describe(totals: Totals): string {
  const { rounds, kills, diskFaults, cleanStops, checks, acknowledgedRecords, acknowledgedChanges } = totals;
  const lives = `${rounds} lives: ${kills} kills, ${diskFaults} disk faults, ${cleanStops} clean stops`;
  return `${lives}; ${checks} checks of ${acknowledgedRecords} records and ${acknowledgedChanges} changes`;
}

function describeHits({ hits }: Totals): string {
  const sorted = [...hits].sort(([, a], [, b]) => b - a);
  return sorted.map(([what, times]) => `  ${String(times).padStart(5)} ${what}`).join('\n');
}

async function main(): Promise<number> {
  const seed = wholeNumber('seed', values.seed, 1);
  const kills = wholeNumber('kills', values.kills, Number.POSITIVE_INFINITY);
  const diskFaults = wholeNumber('disk-faults', values['disk-faults'], Number.POSITIVE_INFINITY);
  const isUnlimited = values.kills === undefined && values['disk-faults'] === undefined;
  const minutes = wholeNumber('minutes', values.minutes, isUnlimited ? 1 : Number.POSITIVE_INFINITY);
  const directory = resolve(values.directory ?? mkdtempSync(join(tmpdir(), 'ottla-crash-')));
  if (existsSync(directory) && readdirSync(directory).length > 0)
    throw new Error(`--directory must be empty: ${directory}`);
  let isStopped = false;
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => {
      isStopped = true;
    });
  const startedMs = performance.now();
  let shownMs = startedMs;
  const onRound = (totals: Totals, { plan, fate, said }: RoundOutcome): void => {
    if (values.verbose) process.stdout.write([`${plan.round}: ${fate}`, ...said, ''].join('\n'));
    if (performance.now() < shownMs + PROGRESS_MS) return;
    shownMs = performance.now();
    process.stdout.write(`${describe(totals)}\n`);
  };
  const { totals, failed } = await runCrashes({
    seed,
    directory,
    faults: faultKinds(values.faults),
    fromRound: wholeNumber('from-round', values['from-round'], 1),
    goesOn: (soFar) => {
      const isEnough =
        (soFar.kills >= kills || kills === Infinity) && (soFar.diskFaults >= diskFaults || diskFaults === Infinity);
      return !isStopped && performance.now() - startedMs < minutes * 60_000 && (isUnlimited || !isEnough);
    },
    onRound,
  });
  const seconds = (performance.now() - startedMs) / 1000;
  process.stdout.write(
    `${describeHits(totals)}\n${describe(totals)}; ${(totals.rounds / seconds).toFixed(1)} lives per second\n`,
  );
  if (failed === undefined) {
    rmSync(directory, { recursive: true });
    return 0;
  }
  const { plan, fate, problems, said } = failed;
  const again = `npm run crash -- --seed ${seed} --from-round ${Math.max(1, plan.round - 20)} --faults ${values.faults}`;
  const text = [
    `FAILED in round ${plan.round} of seed ${seed}: ${fate}`,
    ...problems.slice(0, 20).map((problem) => `  ${problem}`),
    'Output of the broker:',
    ...said.slice(0, 40).map((line) => `  ${line}`),
    `The data is kept in ${directory}. before: the data before this start; before-that: the data before the previous start`,
    REPRO_PREFIX + again,
    'The timing may differ in that run.',
  ].join('\n');
  writeFileSync(
    join(directory, 'failure.txt'),
    `${text}\n${JSON.stringify({ ...plan, properties: [...plan.properties] })}\n`,
  );
  process.stdout.write(`${text}\n`);
  return 1;
}

process.exitCode = await main();
