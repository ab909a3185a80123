/**
 * Runs steps of the job `modules` of .github/workflows/image.yml by their names, as a runner of GitHub would. guest.sh calls it
 * with a directory in which the steps may write.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

interface Workflow {
  readonly env: Record<string, string>;
  readonly jobs: { modules: { steps: { name?: string; run?: string; 'working-directory'?: string }[] } };
}

const [rootDir = '', ...names] = process.argv.slice(2);
const workflow: Workflow = parse(readFileSync('.github/workflows/image.yml', 'utf8'));
const known = workflow.jobs.modules.steps.filter(({ name, run }) => name !== undefined && run !== undefined);
const steps = names.flatMap((name) => known.find((step) => step.name === name) ?? []);
if (names.length === 0 || steps.length < names.length) {
  console.error(`name steps of these: ${known.map(({ name }) => `'${name}'`).join(' ')}`);
  process.exit(2);
}

for (const path of ['test/e2e/image/modules', 'image', 'package.json'])
  cpSync(path, join(rootDir, path), { recursive: true });
const GITHUB_ENV = join(rootDir, 'variables');
appendFileSync(GITHUB_ENV, '');
for (const { name, run = '', 'working-directory': directory = '' } of steps) {
  const added = Array.from(readFileSync(GITHUB_ENV, 'utf8').matchAll(/^(\w+)=(.*)$/gm), (found) => found.slice(1));
  const env = { ...process.env, ...workflow.env, ...Object.fromEntries(added), GITHUB_ENV };
  const { status } = spawnSync('bash', ['-e', '-c', run], { cwd: join(rootDir, directory), env, stdio: 'inherit' });
  console.log(`${status === 0 ? 'passed' : 'FAILED'}: ${name}`);
  if (status !== 0) process.exitCode = 1;
}
