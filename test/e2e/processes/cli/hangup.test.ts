/** Goal: however nohup is wrapped around a tool, the tool survives SIGHUP. Node does not see that the signal was ignored. */
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { attempt } from '../../../../src/common/base/errors.ts';
import {
  BackgroundProcess,
  createTempDir,
  HAS_PTY,
  ottla,
  removeTempDir,
  repository,
  type ServeReady,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

const ARGUMENTS = 'serve --port 0 --data-dir data --output json';
const SERVE = `ottla ${ARGUMENTS}`;
/** Hides /proc, as on macOS. */
const NO_PROC = `const fs = require('fs'), read = fs.readFileSync;
fs.readFileSync = (path, ...rest) => read(String(path).startsWith('/proc/') ? '/no-proc' : path, ...rest);
require('module').syncBuiltinESMExports();`;

/** Runs a script that starts a broker, and returns the shell and the ready event. */
async function start(command: string, args: string[], script: string) {
  const cwd = createTempDir();
  writeFileSync(join(cwd, 'start.sh'), `${script}\nwait\n`);
  writeFileSync(join(cwd, 'no-proc.cjs'), NO_PROC);
  const env = { PATH: join(repository, 'bin') + delimiter + process.env['PATH'], SHELL: '/bin/sh' };
  const shell = new BackgroundProcess(command, args, { cwd, env });
  const ready: ServeReady = await until('the broker is ready', () =>
    attempt(() => JSON.parse(/^\{.*/m.exec(readFileSync(join(cwd, 'out'), 'utf8'))?.[0] ?? '')),
  );
  onTestFinished(() => {
    attempt(() => process.kill(ready.pid, 'SIGKILL'));
    removeTempDir(cwd);
  });
  return { shell, ready };
}

async function expectSurvival({ pid, bootstrapServers }: ServeReady): Promise<void> {
  process.kill(pid, 'SIGHUP');
  expect(await ottla('ottla', ['topics', 'create', 't', '-b', bootstrapServers])).toMatchObject({ code: 0 });
}

describe.skipIf(!HAS_PTY)('a broker survives', () => {
  test.each([
    ['sh', `nohup ${SERVE} >out &`],
    ['bash', `nohup ${SERVE} 2>&1 | cat >out`],
    ['bash', `nohup sh "$(command -v ottla)" ${ARGUMENTS} >out 2>&1 &`],
    ['bash', `nohup bash ${SERVE} >out 2>&1 &`],
    ['bash', `nohup bash -c '${SERVE}; true' >out 2>&1 &`],
    ['bash', `nohup bash -c 'exec ${SERVE}' >out 2>&1 &`],
    ['bash', `NODE_OPTIONS='-r ./no-proc.cjs' nohup bash -c '${SERVE} 2>&1 | cat >out' &`],
    ['bash', `trap '' HUP; ${SERVE} >out 2>&1 &`],
    ['bash', `${SERVE} --detach >out`],
  ])('SIGHUP in %s after: %s', async (shell, script) => {
    await expectSurvival((await start(shell, ['start.sh'], script)).ready);
  });

  test.each([
    ['sh', `nohup ${SERVE} 2>&1 | nohup cat >out &`],
    ['bash', `nohup bash -c '${SERVE}' >out 2>&1 &`],
    ['bash', `set -m; nohup bash -c '${SERVE}' >out 2>&1`],
  ])('the end of its terminal in %s after: %s', async (name, script) => {
    const { shell, ready } = await start('script', ['-qc', `exec ${name} start.sh`, '/dev/null'], script);
    await shell.stop('SIGKILL');
    await expectSurvival(ready);
  });
});
