// `npm test` checks types and lint beside the tests, because none of the three keeps all processors busy. Arguments go to vitest.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { root } from './build/project.mjs';

const vitest = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--project=one-process*', '--project=smoke'];
// Without this variable, knip's parser reserves 6 GB of address space.
const options = {
  cwd: root,
  stdio: /** @type {const} */ ('inherit'),
  env: { ...process.env, KNIP_DISABLE_RAW_TRANSFER: '1' },
};
const checks = {
  'npm run typecheck': spawn('npm run --silent typecheck', { ...options, shell: true }),
  'npm run lint': spawn('npm run --silent lint', { ...options, shell: true }),
  vitest: spawn(process.execPath, [...vitest, ...process.argv.slice(2)], options),
};

const codes = await Promise.all(Object.values(checks).map(async (child) => (await once(child, 'exit'))[0]));
const failed = Object.keys(checks).filter((_, i) => codes[i] !== 0);
for (const name of failed) console.error(`FAILED: ${name}; its output is above`);
process.exitCode = failed.length === 0 ? 0 : 1;
