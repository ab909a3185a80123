/** Goal: a script makes the same calls in ottla as in bash, with the same stdout and exit code. Empty lines separate those in scripts.txt. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createTempDir, removeTempDir, run } from '../../../../support/processes.ts';
import { bindMount, execScript, RECORDING_TOOL, serviceWith } from '../../../../support/scripts.ts';

const SCRIPTS = readFileSync(new URL('scripts.txt', import.meta.url), 'utf8').split('\n\n');
const input = 'one\ntwo\nthree\n';
const base = createTempDir();
for (const name of ['kafka-topics', 'kafka-topics.sh', 'kafka-console-producer'])
  writeFileSync(join(base, name), RECORDING_TOOL, { mode: 0o755 });
afterAll(() => removeTempDir(base));

async function inBash(script: string) {
  const [CALLS, inputFile] = [join(base, 'calls'), join(base, 'input')];
  writeFileSync(CALLS, '');
  writeFileSync(inputFile, input);
  const env = { CALLS, PREFIX: 'tmp-', EMPTY: '', PATH: `${base}:${process.env['PATH']}`, LC_ALL: 'C.UTF-8' };
  // Node would give it a socket, which /dev/stdin cannot open.
  const { code, stdout } = await run('sh', ['-c', 'exec bash -c "$0" <"$1"', script, inputFile], {
    cwd: mkdtempSync(join(base, 'bash')),
    env,
  });
  const calls = readFileSync(CALLS, 'utf8').split('\x1e').slice(0, -1);
  return { code, stdout, error: '', calls: calls.map((call) => call.split('\x1f').slice(0, -1)) };
}

async function inOttla(command: readonly string[]) {
  const service = serviceWith({
    mounts: [bindMount(mkdtempSync(join(base, 'ottla')), '/work')],
    workingDirectory: '/work',
  });
  return execScript(command, { input, service });
}

test.each(SCRIPTS)('%s behaves as in bash', async (script) => {
  const expected = await inBash(script);
  const direct = await inOttla(['bash', '-c', script]);
  expect(direct, direct.stderr).toMatchObject(expected);
  // The text of eval and source is printed and parsed again.
  const evaluated = await inOttla(['bash', '-c', 'eval "$1"', 'bash', script]);
  expect(evaluated, `eval: ${evaluated.stderr}`).toMatchObject(expected);
});

test('the lines before a syntax error run', async () => {
  const script = 'kafka-topics a\necho "b\nkafka-topics c';
  expect(await execScript(script)).toMatchObject(await inBash(script));
});
