/**
 * `npm run fuzz -- [--frames N] [--seed N] [--wide] [--only PATTERN]`: sends generated requests to a broker. Prints the
 * problems, with the frames that caused them. Ends with exit code 1 when there was one. --wide sends requests with the
 * largest possible arrays instead. --only chooses APIs by their names.
 */
import { parseArgs } from 'node:util';
import { cpuMs, residentBytes } from '../../support/processes.ts';
import { Campaign, type CampaignResult } from './campaign.ts';
import { startTarget } from './target.ts';

const PROGRESS_MS = 10_000;
const MEGABYTE = 1024 * 1024;

const { values } = parseArgs({
  options: {
    frames: { type: 'string', default: '100000' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '.' },
    wide: { type: 'boolean', default: false },
  },
});

function wholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new Error(`--${name} must be a whole number from 1 on, received "${text}"`);
}

async function main(): Promise<number> {
  const frames = wholeNumber('frames', values.frames);
  const target = await startTarget();
  const campaign = new Campaign(
    target,
    wholeNumber('seed', values.seed),
    (finding) => process.stdout.write(`\n${finding}\n\n`),
    new RegExp(values.only),
  );
  const startedMs = performance.now();
  let shownMs = startedMs;
  const show = (sent: number): void => {
    const nowMs = performance.now();
    const seconds = (nowMs - startedMs) / 1000;
    const memory = Math.round(residentBytes(target.broker) / MEGABYTE);
    const computing = (cpuMs(target.broker) / sent).toFixed(2);
    const rate = `${(sent / seconds).toFixed(0)} per second`;
    process.stdout.write(
      `${sent} frames, ${rate}; the broker uses ${memory} MB, and ${computing} ms of processor time per frame\n`,
    );
    shownMs = nowMs;
  };
  let result: CampaignResult;
  if (values.wide) {
    result = await campaign.runWide((what, waitedMs) =>
      process.stdout.write(`${waitedMs.toFixed(0).padStart(6)} ms ${what}\n`),
    );
  } else {
    result = await campaign.run(frames, (sent) => {
      if (performance.now() > shownMs + PROGRESS_MS) show(sent);
    });
    show(frames);
  }
  await target.broker.stop('SIGKILL');
  const { findings, ...counts } = result;
  const outcome = Object.entries(counts).map(([name, count]) => `${name} ${JSON.stringify(count)}`);
  process.stdout.write(`${outcome.join(', ')}; ${findings.length} findings\n`);
  return findings.length === 0 ? 0 : 1;
}

process.exitCode = await main();
