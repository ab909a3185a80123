/** Goal: each way to start exits with the code of a signal that comes while its nodes start, and stops them again. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../../../support/full-run.ts';
import { freePort } from '../../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../../support/system.ts';
import { until } from '../../../../../support/wait.ts';
import { User } from './harness.ts';

const user = new User();

const SIGNALS = [
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const;
const LINES = ['start a b', 'restart a b', 'cluster up -d --name a', 'compose up -d', 'serve -d --name c', 'start c'];
const CASES = LINES.flatMap((line, i) =>
  SIGNALS.flatMap(([signal, code], j) => (IS_FULL_RUN || (i + 1) % 3 === j ? { line, signal, code } : [])),
);

test.skipIf(IS_WINDOWS).for(CASES)('$line exits with $code after $signal', async ({ line, signal, code }) => {
  const kafka = { image: 'apache/kafka', ports: [`${await freePort()}:9092`] };
  writeFileSync(user.path('compose.yaml'), JSON.stringify({ services: { kafka } }));
  const words = line.split(' ');
  for (const name of words.filter((word) => word.length === 1)) {
    const port = String(await freePort());
    await user.spawn(['start', name, '--port', port, ...(name === 'c' ? ['--create'] : ['--brokers', '1'])]);
    await user.run('stop', name);
  }
  // The node signals its launcher, and does not become ready by itself.
  const marker = user.path('signaled');
  const hook = `if (process.argv.includes('--log-file')) {
    require('fs').appendFileSync(${JSON.stringify(marker)}, 'node\\n');
    process.kill(process.ppid, '${signal}');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  }`;
  writeFileSync(user.path('hook.cjs'), hook);
  const { env } = user;
  user.env = { ...env, NODE_OPTIONS: `--require ${JSON.stringify(user.path('hook.cjs'))}` };
  const launcher = user.start(words);
  user.env = env;
  await until('it ends', () => existsSync(marker) && launcher.exit !== undefined);
  expect([launcher.exit?.code, readFileSync(marker, 'utf8')], launcher.stderr).toEqual([code, 'node\n']);
  expect((await user.rows()).filter(({ state }) => state !== 'stopped')).toEqual([]);
});
