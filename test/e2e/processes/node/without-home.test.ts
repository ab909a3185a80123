/** Goal: a user without HOME and without an entry in /etc/passwd can use ottla, and is told what to do about the default directory. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { createTempDir, ottla, removeTempDir, serve } from '../../../support/processes.ts';

const directory = createTempDir();
afterAll(() => removeTempDir(directory));

// Only root can become an unknown user, so the system's answer for such a user is put into each process.
const unknownUser = join(directory, 'unknown-user.mjs');
writeFileSync(
  unknownUser,
  `import os from 'node:os';
  // Windows gives this variable to every child.
  delete process.env.USERPROFILE;
  os.userInfo = os.homedir = () => {
    throw Object.assign(new Error('uv_os_get_passwd returned ENOENT'), { code: 'ERR_SYSTEM_ERROR' });
  };`,
);
const compose = join(directory, 'compose.yaml');
writeFileSync(compose, 'services:\n  kafka:\n    image: apache/kafka:4.0.0\n');
const none = { HOME: undefined, USERPROFILE: undefined, XDG_DATA_HOME: undefined, LOCALAPPDATA: undefined };
const env = { ...none, NODE_OPTIONS: `--import ${pathToFileURL(unknownUser)}` };

test('a broker with a directory of its own starts', async () => {
  for (const where of [{}, { dataDir: join(directory, 'data') }]) {
    expect((await (await serve([], { env, ...where })).stop()).code).toBe(0);
  }
});

test.each([
  [['serve', '--help']],
  [['exec', '--', process.execPath, '--version']],
  [['cluster', 'list', '--data-dir', join(directory, 'cluster')]],
  [['compose', '-f', compose, 'config']],
])('ottla %j needs no home directory', async (args) => {
  expect(await ottla('ottla', args, { env })).toMatchObject({ code: 0, stderr: '' });
});

test.each([[['serve', '--port', '0']], [['cluster', 'start']], [['compose', '-f', compose, 'up', '-d']]])(
  'ottla %j says what to do',
  async (args) => {
    const { code, stderr } = await ottla('ottla', args, { env });
    expect(stderr).toMatch(
      /^ottla[ a-z]*: this user has no home directory for the data; set HOME or use --data-dir\n$/,
    );
    expect(code).toBe(1);
  },
);
