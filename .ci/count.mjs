// @ts-check
// `node count.mjs RESULTS FILE...` counts the results that steps.sh has kept, and prints the times and "N passed, N failed".
// It needs no package, so that it also works after a failed installation.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

/**
 * @typedef {{ fullName: string, status: string, failureMessages: string[] }} TestResult
 * @typedef {{ name: string, status: string, message: string, startTime: number, endTime: number, assertionResults: TestResult[] }} FileResult
 * @typedef {{ name: string, details: string }} Failure
 */

const MAX_DETAILS = 3000;
const SLOWEST_FILES = 20;

const [results = '', ...testFiles] = process.argv.slice(2);
const notRun = new Set(testFiles);
let passed = 0;
/** @type {{ file: string, seconds: number }[]} */
const durations = [];

/** @type {(name: string) => string | undefined} */
const textOf = (name) => (existsSync(join(results, name)) ? readFileSync(join(results, name), 'utf8') : undefined);

/** @type {(file: FileResult) => Failure[]} */
function failuresOfFile({ name: path, status, message, startTime, endTime, assertionResults }) {
  // .ci/laptop gives the clone another path.
  const file = path.split('/my clone/')[1] ?? relative('.', path);
  durations.push({ file, seconds: (endTime - startTime) / 1000 });
  notRun.delete(file);
  /** @type {Failure[]} */
  const failures = [];
  for (const test of assertionResults) {
    const name = `${file}: ${test.fullName}`;
    if (test.status === 'passed' && test.failureMessages.length === 0) passed++;
    else if (test.status === 'passed') failures.push({ name: `${name} passed only at a later try`, details: '' });
    else if (test.status === 'failed') failures.push({ name, details: test.failureMessages.slice(0, 2).join('\n') });
    else failures.push({ name: `${name} did not run`, details: '' });
  }
  // A file fails without a failed test when it cannot be loaded, or when a hook throws.
  if (status === 'failed' && failures.length === 0) failures.push({ name: file, details: message });
  return failures;
}

/** @type {(id: string) => Failure[]} */
function failuresOfStep(id) {
  const [kind, ...words] = (textOf(`${id}.step`) ?? '').trim().split(' ');
  const code = textOf(`${id}.exit`)?.trim() ?? 'no exit code';
  const report = textOf(`${id}.json`);
  /** @type {FileResult[]} */
  const files = report?.endsWith('}') ? JSON.parse(report).testResults : [];
  const failures = files.flatMap(failuresOfFile);
  const details = (textOf(`${id}.log`) ?? '').slice(-MAX_DETAILS);
  const name = words.join(' ');
  // The report has no errors that nobody caught, and no errors of nested hooks. The exit code and the output have them.
  if (code !== '0' && !failures.some((failure) => failure.details !== ''))
    failures.push({ name: `${name} ended with ${code === '124' ? 'its time limit' : code}`, details });
  else if (kind === 'tests' && files.length === 0) failures.push({ name: `${name} ran no test`, details });
  return failures;
}

const steps = readdirSync(results).flatMap((name) => /^(\d+)\.step$/.exec(name)?.[1] ?? []);
const failures = steps.sort((a, b) => Number(a) - Number(b)).flatMap(failuresOfStep);
for (const file of notRun) failures.push({ name: `no step ran ${file}`, details: '' });

console.log('== the slowest files, from their first test to their last');
for (const { file, seconds } of durations.sort((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_FILES))
  console.log(`${seconds.toFixed(0).padStart(5)} s  ${file}`);
// The times and the failures are repeated here, because only the end of a long log may be kept.
for (const id of steps) console.log(/== .* took .*(?=\n$)/.exec(textOf(`${id}.log`) ?? '')?.[0] ?? '');
for (const { name, details } of failures)
  if (details !== '') console.log(`-- ${name}\n${details.slice(0, MAX_DETAILS)}`);
for (const { name } of failures) console.log(`FAILED: ${name}`);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 && passed > 0 ? 0 : 1;
