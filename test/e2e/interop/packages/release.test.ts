/**
 * Goal: the files of one `npm run release` could be published. They have one version, true tags and all licenses, the checkers of npm and
 * PyPI accept them, and the wheels and the jar run the main job after an install by name. tarball.test.ts does that for the tarball.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { FAST_JVM } from '../../../support/java.ts';
import { createTempDir, isMissing, removeTempDir, repository } from '../../../support/processes.ts';
import { mainJob, OWNER, program, projectOfTest, release, type Step, succeed, VERSION } from './installs.ts';
import { installByName, PYTHON } from './pytest/environment.ts';
import { type Files, missingLicenses, shippedWorks } from './release/licenses.ts';
import { misfits, needsOf } from './release/native-files.ts';

const NAME = `ottla-${VERSION}`;
const INFO = `${NAME}.dist-info/`;
const HOME_PAGE = `${OWNER.GITHUB_SERVER_URL}/${OWNER.GITHUB_REPOSITORY}`;
/** The tag of each wheel, with its number of native files. There is no build of the file locks for musl. */
const TAGS = Object.entries({
  any: 0,
  macosx_13_0_arm64: 5,
  macosx_13_0_x86_64: 5,
  manylinux_2_17_aarch64: 5,
  manylinux_2_17_x86_64: 5,
  musllinux_1_2_aarch64: 4,
  musllinux_1_2_x86_64: 4,
  win_amd64: 5,
  win_arm64: 5,
});
const wheel = (tag: string): string => `${NAME}-py3-none-${tag}.whl`;
const WHEELS = TAGS.map(([tag]) => wheel(tag));
const [TARBALL, BUNDLE, LINUX] = [`${NAME}.tgz`, `${NAME}-maven-bundle.zip`, wheel('manylinux_2_17_x86_64')];
const JARS = ['', '-sources', '-javadoc'].map((kind) => `${NAME}${kind}.jar`);
const FOR_MAVEN = [...JARS, `${NAME}.pom`];
const OF_LIBRARY: readonly Step[] = ['library', 'tls'];
/** Other tests run clusters without the native packages, and from the jar. */
const SHORT: readonly Step[] = IS_FULL_RUN ? OF_LIBRARY : [...OF_LIBRARY, 'cluster'];

describe.skipIf(isMissing('mvn', 'gpg', 'unzip', PYTHON))('a release', () => {
  let released: string;
  let scratch: string;
  const contents = new Map<string, Files>();
  const filesOf = (name: string): Files => contents.get(name) ?? new Map();
  const textOf = (name: string, path: string): string => String(filesOf(name).get(path));

  async function unpack(archive: string, directory = mkdtempSync(join(scratch, 'open-'))): Promise<Files> {
    await succeed(archive.endsWith('.tgz') ? ['tar', '-xzf', archive] : ['unzip', '-q', archive], { cwd: directory });
    const files = new Map<string, Buffer>();
    for (const path of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
      if (statSync(join(directory, path)).isFile()) files.set(path, readFileSync(join(directory, path)));
      if (path.endsWith('.zip'))
        for (const [inner, content] of await unpack(join(directory, path))) files.set(`${path}/${inner}`, content);
    }
    return files;
  }

  beforeAll(async () => {
    released = await release();
    scratch = createTempDir();
    for (const name of [TARBALL, ...WHEELS, ...JARS]) contents.set(name, await unpack(join(released, name)));
    mkdirSync(join(scratch, 'maven'));
    contents.set(BUNDLE, await unpack(join(released, BUNDLE), join(scratch, 'maven')));
  });
  afterAll(() => removeTempDir(scratch));

  test('has all files, with their checksums and one version', async () => {
    const names = [TARBALL, BUNDLE, ...WHEELS, ...FOR_MAVEN].sort();
    expect(readdirSync(released).sort()).toEqual(['SHA256SUMS', ...names]);
    const checked = await succeed(['sha256sum', '--check', '--strict', 'SHA256SUMS'], { cwd: released });
    expect(checked).toBe(names.map((name) => `${name}: OK\n`).join(''));
    const versions = [
      JSON.parse(textOf(TARBALL, 'package/package.json')).version,
      JSON.parse(textOf(`${NAME}.jar`, 'dev/ottla/ottla.zip/package.json')).version,
      /^version=(.*)/m.exec(textOf(`${NAME}.jar`, 'META-INF/maven/dev.ottla/ottla/pom.properties'))?.[1],
      ...WHEELS.map((name) => /^Version: (.*)/m.exec(textOf(name, `${INFO}METADATA`))?.[1]),
    ];
    expect([...new Set(versions)]).toEqual([VERSION]);
  });

  test("has the owner's facts where each registry looks for them, and leaves the clone without them", async () => {
    expect(JSON.parse(textOf(TARBALL, 'package/package.json'))).toMatchObject({
      author: { name: OWNER.RELEASE_DEVELOPER, email: OWNER.RELEASE_EMAIL },
      repository: { url: `git+${HOME_PAGE}.git` },
      homepage: HOME_PAGE,
      bugs: { url: `${HOME_PAGE}/issues` },
    });
    expect(textOf(LINUX, `${INFO}METADATA`)).toContain(`\nProject-URL: Source, ${HOME_PAGE}\n`);
    const paths = ['url', 'scm/connection', 'developers/developer/name', 'licenses/license/name', 'name'];
    const script = `import sys, xml.etree.ElementTree as xml
for path in sys.argv[2:]: print(xml.parse(sys.argv[1]).findtext('{*}' + path.replace('/', '/{*}')))`;
    const found = await succeed([PYTHON, '-X', 'utf8', '-c', script, join(released, `${NAME}.pom`), ...paths], {});
    expect(found.split('\n')).toEqual([
      HOME_PAGE,
      `scm:git:${HOME_PAGE}.git`,
      OWNER.RELEASE_DEVELOPER,
      'Apache-2.0',
      'ottla',
      '',
    ]);
    for (const path of ['package.json', 'bindings/java/pom.xml'])
      expect(readFileSync(join(repository, path), 'utf8')).not.toContain(HOME_PAGE);
  });

  test("has Maven Central's bundle: each file with two checksums and a good signature, and no Node", async () => {
    const paths = FOR_MAVEN.map((name) => `dev/ottla/ottla/${VERSION}/${name}`);
    const all = paths.flatMap((path) => ['', '.asc', '.md5', '.sha1'].map((end) => path + end));
    expect([...filesOf(BUNDLE).keys()].sort()).toEqual(all.sort());
    for (const [i, path] of paths.entries()) {
      const content = readFileSync(join(released, FOR_MAVEN[i] ?? ''));
      expect(filesOf(BUNDLE).get(path)?.equals(content)).toBe(true);
      for (const kind of ['md5', 'sha1'])
        expect(textOf(BUNDLE, `${path}.${kind}`)).toBe(createHash(kind).update(content).digest('hex'));
      const keys = ['--homedir', scratch, '--keyring', join(released, '../key.gpg')];
      await succeed(['gpgv', ...keys, `${path}.asc`, path], { cwd: join(scratch, 'maven') });
    }
    expect(filesOf(`${NAME}-sources.jar`).has('dev/ottla/junit/Ottla.java')).toBe(true);
    expect(textOf(`${NAME}-javadoc.jar`, 'dev/ottla/OttlaBroker.html')).toContain('waitForRecords');
  });

  test('has LICENSE, NOTICE and the license of all that it ships in each artifact', () => {
    const missing = [
      [TARBALL, missingLicenses(filesOf(TARBALL), 'package/', 'package/dist/LICENSES.txt')],
      ...WHEELS.map((name) => [name, missingLicenses(filesOf(name), `${INFO}licenses/`)]),
      ...JARS.map((name) => [name, missingLicenses(filesOf(name), 'META-INF/')]),
    ];
    expect(missing).toEqual([TARBALL, ...WHEELS, ...JARS].map((name) => [name, []]));
  });

  test('the check of licenses sees into bundles, archives and native files, and finds each gap', () => {
    const namesIn = (name: string): string[] => shippedWorks(filesOf(name)).map((work) => work.split(' ')[0] ?? '');
    const portable = [
      'commander',
      'inquirer',
      'just-bash',
      'file-type',
      'preact',
      'uplot',
      're2js',
      '@bokuweb/zstd-wasm',
      'Zstandard',
    ];
    expect(namesIn(`${NAME}.jar`)).toEqual(expect.arrayContaining(portable));
    expect(namesIn(LINUX)).toEqual(
      expect.arrayContaining([...portable, 'snappy', 'snap', 'tokio', 'libmimalloc', 'libuv']),
    );
    const missingWith = (file: string, change: (text: string) => string): string[] => {
      const path = `${INFO}licenses/${file}`;
      return missingLicenses(
        new Map(filesOf(LINUX)).set(path, Buffer.from(change(textOf(LINUX, path)))),
        `${INFO}licenses/`,
      );
    };
    expect(missingWith('NOTICE', () => '')).toEqual(['NOTICE']);
    expect(missingWith('LICENSES.txt', (text) => text.replace(/^tokio \d/m, 'tokio 0'))).toEqual([
      expect.stringMatching(/^tokio /),
    ]);
    // The name of a license is not its text.
    const onlyName = (text: string): string => text.replace(/(?<=^Zstandard.*\nLicense: .*\n)[\s\S]*?(?=^-{100})/m, '');
    expect(missingWith('LICENSES.txt', onlyName)).toEqual(['Zstandard']);
  });

  test.each(TAGS)('the wheel for %s has %i native files, which fit its tag, and names its licenses', (tag, count) => {
    const files = filesOf(wheel(tag));
    expect(misfits(files, tag)).toEqual([]);
    expect([...files.values()].filter(needsOf).length).toBe(count);
    expect(textOf(wheel(tag), `${INFO}WHEEL`)).toContain(`Root-Is-Purelib: ${count === 0}\nTag: py3-none-${tag}\n`);
    const metadata = textOf(wheel(tag), `${INFO}METADATA`);
    const named = metadata.match(/(?<=^License-File: ).*/gm)?.map((name) => `${INFO}licenses/${name}`);
    expect(named?.sort()).toEqual([...files.keys()].filter((path) => path.includes('/licenses/')).sort());
    const ofNative = count === 0 ? [] : ['Apache-2.0 WITH LLVM-exception', 'BSL-1.0', 'Unicode-3.0'];
    const licenses = /^License-Expression: (.*)/m.exec(metadata)?.[1]?.split(' AND ');
    const ofJq = ['BSD-2-Clause', 'ICU', 'dtoa'];
    expect(licenses?.sort()).toEqual(['Apache-2.0', 'BSD-3-Clause', 'ISC', 'MIT', ...ofJq, ...ofNative].sort());
  });

  test.each([
    ['manylinux_2_17_x86_64', 'any'],
    ['manylinux_2_17_x86_64', 'manylinux_2_12_x86_64'],
    ['manylinux_2_17_x86_64', 'manylinux_2_17_aarch64'],
    ['manylinux_2_17_x86_64', 'musllinux_1_2_x86_64'],
    ['musllinux_1_2_x86_64', 'manylinux_2_17_x86_64'],
    ['macosx_13_0_arm64', 'macosx_12_0_arm64'],
    ['win_amd64', 'win_arm64'],
  ])('the check of tags finds that the wheel for %s is none for %s', (tag, wrong) => {
    expect(misfits(filesOf(wheel(tag)), wrong)).not.toEqual([]);
  });

  test("the links of the wheel's description lead to pages of this version", () => {
    const description = textOf(LINUX, `${INFO}METADATA`);
    const targets = description.match(/(?<=\]\()[^#)]+/g) ?? [];
    expect(targets.length).toBeGreaterThan(10);
    const isPage = (target: string): boolean =>
      target.startsWith(HOME_PAGE) && existsSync(target.replace(`${HOME_PAGE}/blob/v${VERSION}`, repository));
    expect(targets.filter((target) => !isPage(target))).toEqual([]);
    const anchors = description.match(/(?<=^#+ ).+/gm)?.map((text) => text.toLowerCase().replaceAll(' ', '-'));
    expect(anchors).toEqual(expect.arrayContaining(description.match(/(?<=\]\(#)[^)]+/g) ?? []));
    expect(description).not.toContain('not in a package registry');
    expect(description).toContain('pip install ottla\n');
  });

  test('the README of the tarball installs it by name', () => {
    expect(textOf(TARBALL, 'package/README.md')).toContain('npm install -g ottla`');
    expect(textOf(TARBALL, 'package/README.md')).not.toContain('not in a package registry');
  });

  test('publint and arethetypeswrong accept the tarball', async () => {
    const publint = [process.execPath, await program('publint'), 'run', '--strict', TARBALL];
    expect(await succeed(publint, { cwd: released })).toContain('All good!');
    const attw = [process.execPath, await program('attw'), '--no-definitely-typed', TARBALL];
    expect(await succeed(attw, { cwd: released })).toContain('No problems found');
  });

  test('twine and check-wheel-contents accept each wheel', async () => {
    const twine = await succeed([PYTHON, '-m', 'twine', 'check', '--strict', ...WHEELS], { cwd: released });
    expect(twine.match(/PASSED/g)).toHaveLength(WHEELS.length);
    const checked = await succeed([PYTHON, '-m', 'check_wheel_contents', '--no-config', ...WHEELS], { cwd: released });
    expect(checked).toBe(WHEELS.map((name) => `${name}: OK\n`).join(''));
  });

  /** Installs ottla by name from these wheels, and runs its library. Returns the wheel's tag, and the command's stderr in the main job. */
  async function mainJobOfPip(
    wheels: readonly string[],
    skip: readonly Step[],
  ): Promise<{ tag: string; stderr: string }> {
    const project = projectOfTest();
    for (const name of wheels) cpSync(join(released, name), join(project, 'wheels', name));
    const inEnvironment = await installByName(project, join(project, 'wheels'));
    const script = `import importlib.metadata, ottla
with ottla.start_broker(topics=["orders"]) as kafka:
    kafka.produce("orders", [{"value": "two apples"}])
    assert kafka.wait_for_records("orders", 1, timeout_ms=60_000)[0].value == "two apples"
print(importlib.metadata.distribution("ottla").read_text("WHEEL").split("-")[-1], end="")`;
    const { stdout, ...rest } = await inEnvironment('python', ['-W', 'error', '-c', script], project);
    expect(rest).toEqual({ code: 0, stderr: '' });
    const command = join(project, 'environment/bin/ottla');
    const env = { PATH: dirname(command) };
    const { broker } = await mainJob(project, { command: [command], skip, env });
    return { tag: stdout.trim(), stderr: broker };
  }

  test("pip chooses this platform's wheel, which runs the main job with its native packages", async () => {
    expect(await mainJobOfPip(WHEELS, OF_LIBRARY)).toEqual({ tag: 'manylinux_2_17_x86_64', stderr: '' });
  });

  test('on another platform pip chooses the wheel for any, which runs the main job and gives Python no warning', async () => {
    const others = WHEELS.filter((name) => name !== LINUX);
    expect(await mainJobOfPip(others, SHORT)).toEqual({ tag: 'any', stderr: expect.stringContaining('more slowly') });
  });

  test('Maven takes the jar and nothing else from the bundle, and it runs the main job with the Node in PATH', async () => {
    const project = projectOfTest();
    // This local repository has Maven's plugins, but nothing of dev.ottla.
    const [shared, local] = [join(homedir(), '.m2/repository'), join(project, 'local')];
    mkdirSync(local);
    for (const name of readdirSync(shared)) if (name !== 'dev') symlinkSync(join(shared, name), join(local, name));
    const pom = `<project><modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>shop</artifactId><version>1</version>
      <repositories><repository><id>bundle</id><url>${pathToFileURL(join(scratch, 'maven'))}</url></repository></repositories>
      <dependencies><dependency><groupId>dev.ottla</groupId><artifactId>ottla</artifactId><version>${VERSION}</version></dependency></dependencies>
    </project>`;
    writeFileSync(join(project, 'pom.xml'), pom);
    const onlyFiles = [
      '--offline',
      '-Daether.offline.protocols=file',
      '--strict-checksums',
      `-Dmaven.repo.local=${local}`,
    ];
    const goal = ['org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath', '-Dmdep.outputFile=path'];
    const env = { MAVEN_OPTS: FAST_JVM.join(' '), XDG_CACHE_HOME: join(project, 'cache'), OTTLA_NODE: undefined };
    await succeed(['mvn', '-q', '-B', ...onlyFiles, ...goal], { cwd: project, env });
    const classPath = readFileSync(join(project, 'path'), 'utf8');
    expect(classPath).toBe(join(local, 'dev/ottla/ottla', VERSION, `${NAME}.jar`));
    const job = join(import.meta.dirname, 'release/MainJob.java');
    expect(await succeed(['java', ...FAST_JVM, '-cp', classPath, job], { cwd: project, env })).toBe('two apples\n');
    const cache = join(project, 'cache/ottla-java');
    const [unpacked = ''] = readdirSync(cache).filter((name) => name.startsWith('ottla-'));
    await mainJob(project, {
      command: [process.execPath, join(cache, unpacked, 'start.cjs')],
      skip: SHORT,
    });
  });
});
