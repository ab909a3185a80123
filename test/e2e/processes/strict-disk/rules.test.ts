/** Goal: each rule of the strict disk rejects what Linux allows, also in a child process, and a swallowed error is recorded. */
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDir, removeTempDir, repository, run } from '../../../support/processes.ts';

const HERE = join(repository, 'test/e2e/strict-disk');
const PRELUDE = `
  import fs from 'node:fs';
  import { execFileSync } from 'node:child_process';
  const codeOf = (call) => { try { call(); return 'done'; } catch (error) { return error.code; } };
  fs.mkdirSync('dir');
  fs.writeFileSync('dir/file', 'text');`;

function newDirectory(): string {
  const directory = realpathSync(createTempDir());
  onTestFinished(() => removeTempDir(directory));
  return directory;
}

/** Runs the body of a function in a directory that has `dir/file`. Returns its result and the first line of each violation. */
async function outcomeOf(body: string, isStrict: boolean): Promise<{ result: unknown; violations: string[] }> {
  const home = newDirectory();
  const cwd = join(home, 'disk');
  mkdirSync(cwd);
  const env = { OTTLA_STRICT_DISK: home, NODE_OPTIONS: isStrict ? `--require "${join(HERE, 'strict-disk.cjs')}"` : '' };
  const script = `${PRELUDE} console.log(JSON.stringify(await (async () => { ${body} })()));`;
  const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script], { cwd, env });
  expect(stderr).toBe('');
  const path = join(home, 'violations');
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return { result: JSON.parse(stdout), violations: lines.filter((line) => /^E/.test(line)) };
}

test.each([
  {
    rule: 'letter case does not tell names apart, but is kept',
    body: `const made = codeOf(() => fs.mkdirSync('DIR'));
      fs.writeFileSync('DIR/FILE', 'new');
      fs.writeFileSync('DIR/Other', '');
      return [made, await fs.promises.readFile('dir/file', 'utf8'), fs.readdirSync('dir'), fs.existsSync('Dir/OTHER')];`,
    linux: ['done', 'text', ['file'], false],
    strict: ['EEXIST', 'new', ['Other', 'file'], true],
  },
  {
    rule: 'a rename may change only the letter case',
    body: `fs.renameSync('dir', 'Dir'); return [fs.readdirSync('.'), fs.existsSync('dir')];`,
    linux: [['Dir'], false],
    strict: [['Dir'], true],
  },
  {
    rule: 'a directory with an open file is not renamed',
    body: `const file = fs.openSync('dir/file');
      const first = codeOf(() => fs.renameSync('dir', 'new'));
      fs.closeSync(file);
      return [first, codeOf(() => fs.renameSync('dir', 'new'))];`,
    linux: ['done', 'ENOENT'],
    strict: ['EPERM', 'done'],
    violation: /^EPERM: .*dir\/file is open, rename/,
  },
  {
    rule: 'a file of another process counts, and a child process has the rules',
    body: `fs.openSync('dir/file');
      const script = 'fs.rename("dir", "new", (error) => process.stdout.write(error?.code ?? "done"))';
      return execFileSync(process.execPath, ['-e', script], { encoding: 'utf8' });`,
    linux: 'done',
    strict: 'EPERM',
    violation: /^EPERM: .*dir\/file is open, rename/,
  },
  {
    rule: 'a removed file keeps its directory while it is open',
    body: `fs.openSync('dir/file'); fs.unlinkSync('dir/file'); return codeOf(() => fs.rmdirSync('dir'));`,
    linux: 'done',
    strict: 'ENOTEMPTY',
    violation: /^ENOTEMPTY: .* is open, rmdir/,
  },
  {
    rule: 'a tree with an open file is not removed',
    body: `fs.openSync('dir/file'); return codeOf(() => fs.rmSync('dir', { recursive: true }));`,
    linux: 'done',
    strict: 'ENOTEMPTY',
    violation: /^ENOTEMPTY: .* is open, rm /,
  },
  {
    rule: 'an open file can be renamed, but nothing onto it',
    body: `fs.openSync('dir/file'); fs.writeFileSync('other', '');
      return [codeOf(() => fs.renameSync('dir/file', 'open')), codeOf(() => fs.renameSync('other', 'open'))];`,
    linux: ['done', 'done'],
    strict: ['done', 'EPERM'],
    violation: /^EPERM: the target is open/,
  },
  {
    rule: 'the names of devices are reserved',
    body: `return [...['con-0', 'Con.x-0'].map((name) => codeOf(() => fs.mkdirSync(name))), codeOf(() => fs.openSync('nul', 'w'))];`,
    linux: ['done', 'done', 'done'],
    strict: ['done', 'EINVAL', 'EINVAL'],
    violation: /^EINVAL: the name is that of a device, mkdir/,
  },
  {
    rule: 'there is no /proc',
    body: `return [fs.existsSync('/proc'), codeOf(() => fs.readlinkSync('/proc/self/ns/pid')),
      await fs.promises.readdir('/proc/self/fd').then(() => 'done', (error) => error.code)];`,
    linux: [true, 'done', 'done'],
    strict: [false, 'ENOENT', 'ENOENT'],
  },
])('$rule', async ({ body, linux, strict, violation }) => {
  expect(await outcomeOf(body, false)).toEqual({ result: linux, violations: [] });
  const violations = violation === undefined ? [] : [expect.stringMatching(violation)];
  expect(await outcomeOf(body, true)).toEqual({ result: strict, violations });
});

test('a test file fails when a process that it started has swallowed a violation', async () => {
  const directory = newDirectory();
  const script = 'try { fs.mkdirSync(os.tmpdir() + "/nul.x") } catch {}';
  const call = `(await import('node:child_process')).execFileSync(process.execPath, ['-e', '${script}'])`;
  writeFileSync(join(directory, 'quiet.test.mjs'), `test('quiet', async () => void ${call});`);
  const config = { test: { globals: true, setupFiles: [join(HERE, 'setup.ts')] } };
  writeFileSync(join(directory, 'vitest.config.mjs'), `export default ${JSON.stringify(config)};`);
  const vitest = join(repository, 'node_modules/vitest/vitest.mjs');
  const env = { NODE_OPTIONS: '', NO_COLOR: '1', TMPDIR: directory };
  const { code, stdout, stderr } = await run(process.execPath, [vitest, 'run'], { cwd: directory, env });
  expect([code, stdout, stderr]).toEqual([
    1,
    expect.stringMatching(/Tests +1 passed/),
    expect.stringMatching(/the rules of the strict disk were broken:\nEINVAL/),
  ]);
});
