/** `npm run soak`: runs the generated tests, the simulation and the crash test on fresh seeds for a given time. */
import { setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError } from 'commander';
import { buildPackage } from '../../runner/refresh.ts';
import { repository } from '../../support/processes.ts';
import { hasInteropPrograms, searchesMatching } from './searches.ts';
import { soak } from './soak.ts';

/** A timer cannot wait much longer than this. */
const MAX_MINUTES = 30_000;

function parseMinutes(text: string): number {
  if (Number(text) > 0 && Number(text) <= MAX_MINUTES) return Number(text);
  throw new InvalidArgumentError(`It must be a number above 0, and at most ${MAX_MINUTES}.`);
}

function parseWorkers(text: string): number {
  if (/^[1-9]\d{0,2}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be an integer from 1 to 999.');
}

const program = new Command('npm run soak --')
  .description('Run the generated tests, the simulation and the crash test on fresh seeds.')
  .option('--minutes <n>', 'how long to run', parseMinutes, 10)
  .option('--workers <n>', 'how many jobs run at once', parseWorkers, Math.min(availableParallelism(), 8))
  .option('--match <text>', '"simulation", "crash", or a part of the path of test files')
  .showHelpAfterError('npm needs -- before the options: npm run soak -- --minutes 10, or npm run soak -- --help')
  .parse();
const { minutes, workers, match = '' } = program.opts<{ minutes: number; workers: number; match?: string }>();

const searches = searchesMatching(match);
if (!hasInteropPrograms() && (match === '' || searches.length === 0))
  console.log('test/e2e/interop is left out, because .ci/install has not run.');
if (searches.length === 0) program.error(`error: no generated test matches "${match}"`);

// A test's own seed variable would win over the fresh seeds.
for (const name of Object.keys(process.env)) if (/^OTTLA_[A-Z]+_SEEDS?$/.test(name)) delete process.env[name];

const end = new AbortController();
setMaxListeners(workers, end.signal);
// The start and the build count, too.
setTimeout(() => end.abort(), Math.max(0, minutes * 60_000 - performance.now())).unref();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => end.abort());
process.stdout.on('error', () => end.abort());

console.log(`Soaking for ${minutes} min: ${searches.map(({ name }) => name).join(', ')}`);
buildPackage(repository);
process.exitCode = await soak({ searches, workers, stop: end.signal, print: console.log });
