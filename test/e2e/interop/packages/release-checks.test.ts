/** Goal: `npm run release` rejects before its work what could not be published, and deletes nothing that it has not made. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { isMissing, repository } from '../../../support/processes.ts';
import { projectOfTest, runAsUser, succeed, VERSION } from './installs.ts';

const POM = 'bindings/java/pom.xml';

/** A copy with only what the checks read. A run that goes on to build fails there with another message. */
function cloneWith(changes: Record<string, [from: string | RegExp, to: string]> = {}): string {
  const clone = projectOfTest();
  for (const path of ['scripts', 'package.json', 'package-lock.json', POM])
    cpSync(join(repository, path), join(clone, path), { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(clone, 'node_modules'));
  for (const [path, [from, to]] of Object.entries(changes))
    writeFileSync(join(clone, path), readFileSync(join(clone, path), 'utf8').replace(from, to));
  return clone;
}

async function rejection(
  clone: string,
  args: readonly string[] = [],
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  const env = { GITHUB_REF_TYPE: undefined, ...variables };
  const { stdout, stderr, code } = await runAsUser([process.execPath, 'scripts/release.mjs', ...args], {
    cwd: clone,
    env,
  });
  expect([code, stdout, existsSync(join(clone, 'release'))]).toEqual([1, '', false]);
  return stderr;
}

test.each([
  [POM, `<version>${VERSION}`, '<version>0.0.9', `${POM} has the version 0.0.9, but package.json has ${VERSION}`],
  [
    'package.json',
    `"${VERSION}"`,
    '"9.0.0"',
    `package-lock.json has the version ${VERSION}, but package.json has 9.0.0`,
  ],
  ['package.json', `"${VERSION}"`, '"1.0.0-rc.1"', 'must be three numbers, such as 1.2.3, but is 1.0.0-rc.1'],
  ['package-lock.json', /(?<="node_modules\/snappy": \{\s+"version": ")/, '9', 'README.md says how to renew them'],
])('another version in %s is rejected: %s becomes %s', async (path, from, to, message) => {
  expect(await rejection(cloneWith({ [path]: [from, to] }))).toContain(`${message}\n`);
});

test("a tag of another version, as the workflow's or the commit's, is rejected", async () => {
  const clone = cloneWith();
  const message = `release: the tag is v0.0.9, but package.json needs the tag v${VERSION}\n`;
  expect(await rejection(clone, [], { GITHUB_REF_TYPE: 'tag', GITHUB_REF_NAME: 'v0.0.9' })).toBe(message);
  const git = ['git', '-c', 'user.name=tests', '-c', 'user.email=', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['commit', '--allow-empty', '-m', 'empty'], ['tag', 'other'], ['tag', 'v0.0.9']])
    await succeed([...git, ...args], { cwd: clone });
  expect(await rejection(clone)).toBe(message);
});

test.each([
  [['--sign'], {}, /Unknown option '--sign'.*; the arguments are DIRECTORY and --no-java\n$/],
  [['a', 'b'], {}, /more than one directory/],
  [['package.json'], {}, /package\.json is a file; name a new or an empty directory\n$/],
  [['.'], {}, /which no release has made/],
  [[], { RELEASE_REPOSITORY: 'team/ottla' }, /RELEASE_REPOSITORY must be an https URL/],
  [[], { RELEASE_DEVELOPER: 'a\nName: b' }, /RELEASE_DEVELOPER must be one line, received "a\\nName: b"\n$/],
  [[], { RELEASE_EMAIL: 'nobody' }, /RELEASE_EMAIL must be an email address/],
  [
    [],
    { PATH: '/nowhere' },
    /^release: mvn cannot be run; the build needs a JDK 17 or newer, Maven and npm in PATH\n$/,
  ],
])('the arguments %j with the variables %j are rejected', async (args, env, message) => {
  expect(await rejection(cloneWith(), args, env)).toMatch(message);
});

test.skipIf(isMissing('gpg', 'mvn'))('a key that cannot sign is rejected, and not shown', async () => {
  const message = await rejection(cloneWith(), [], { RELEASE_GPG_KEY: 'hunter2', RELEASE_GPG_PASSPHRASE: 'hunter3' });
  expect(message).toMatch(/^release: RELEASE_GPG_KEY and RELEASE_GPG_PASSPHRASE cannot sign: .*no valid OpenPGP data/s);
  expect(message).not.toContain('hunter');
});

describe('the directory', () => {
  /** Writes a release with one file, and returns the error's message or nothing. */
  async function write(directory: string, version: string): Promise<string> {
    const script = `import { writeRelease } from '${pathToFileURL(join(repository, 'scripts/release/directory.mjs'))}';
      try { writeRelease(process.argv[1], new Map([['ottla-${version}-py3-none-any.whl', Buffer.from('wheel')]])); }
      catch (error) { console.log(error.message); }`;
    return succeed([process.execPath, '--input-type=module', '-e', script, directory], {});
  }

  test('loses the files of an earlier release', async () => {
    const directory = join(projectOfTest(), 'new/directory');
    expect([await write(directory, '1.0.0'), await write(directory, '2.0.0')]).toEqual(['', '']);
    expect(readdirSync(directory).sort()).toEqual(['SHA256SUMS', 'ottla-2.0.0-py3-none-any.whl']);
  });

  test.each(['notes.txt', 'ottla-1.0.0.tgz', 'ottla-1.0.0-py3-none-any.whl', 'SHA256SUMS', 'old/file'])(
    'stays as it is when somebody else has written %s',
    async (path) => {
      const directory = join(projectOfTest(), 'out');
      await write(directory, '1.0.0');
      mkdirSync(join(directory, path, '..'), { recursive: true });
      writeFileSync(join(directory, path), 'mine');
      const before = readdirSync(directory, { recursive: true });
      expect(await write(directory, '2.0.0')).toContain('which no release has made');
      expect([readdirSync(directory, { recursive: true }), readFileSync(join(directory, path), 'utf8')]).toEqual([
        before,
        'mine',
      ]);
    },
  );
});
