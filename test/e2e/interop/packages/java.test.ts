/**
 * Goal: a Java project adds the release's jar, and has a broker with plain `mvn test`: with JUnit 5 in parallel forks and without Node in
 * PATH, and with JUnit 6 and Spring Boot. The samples run in a random order, which OTTLA_JAVA_SEED repeats. One sample has
 * Gradle, Boot 3 and Spring Cloud Stream. Tests that were written for @EmbeddedKafka pass with @Ottla.
 * The jar unpacks its files safely, names a missing Node, and leaves nothing after a kill.
 * Outside the full run, Maven runs only the guide's first example.
 */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { codeBlocks, fileNameOf } from '../../../support/doc-pages.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { writeExample } from '../../../support/guide-examples.ts';
import { FAST_JVM } from '../../../support/java.ts';
import {
  BackgroundProcess,
  createTempDir,
  isMissing,
  type ProcessResult,
  packageRegistryEnv,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import { seedOf } from '../../../support/seeds.ts';
import { until } from '../../../support/wait.ts';
import { projectOfTest, release, VERSION } from './installs.ts';

const WAIT_MS = 600_000;
const PLATFORM = `${process.platform === 'darwin' ? 'macos' : process.platform}-${process.arch}`;
const SEED = seedOf(1, 'OTTLA_JAVA_SEED');
const samples = join(repository, 'bindings/java/samples');

const ONE_PASSED = 'Tests run: 1, Failures: 0, Errors: 0, Skipped: 0';

/** A pom with only the dependencies that the guide names. The versions are those of the sample, which .ci/install has downloaded. */
function guidePom(): string {
  const sample = readFileSync(join(samples, 'junit/pom.xml'), 'utf8');
  const pinned = (artifact: string) =>
    new RegExp(`<artifactId>${artifact}</artifactId>\\s*<version>.*`).exec(sample)?.[0];
  const plugins = ['compiler', 'resources', 'surefire'].map(
    (name) => `<plugin>${pinned(`maven-${name}-plugin`)}</plugin>`,
  );
  return `<project>
    <modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>shop</artifactId><version>1</version>
    <properties><maven.compiler.release>17</maven.compiler.release></properties>
    <dependencies>
      ${codeBlocks('guides/java.md', 'xml').join('')}
      <dependency><groupId>org.junit.jupiter</groupId>${pinned('junit-jupiter')}</dependency>
    </dependencies>
    <build><plugins>${plugins.join('')}</plugins></build>
  </project>`;
}

function isRunning(pid: string): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

describe.skipIf(isMissing('javac', 'mvn'))('the jar for Java', { timeout: WAIT_MS }, () => {
  const directory = createTempDir();
  const classes = join(directory, 'classes');
  const withoutNode = join(directory, 'without-node');
  const env = { MAVEN_OPTS: FAST_JVM.join(' '), XDG_CACHE_HOME: join(directory, 'cache') };
  let jar = '';
  let nodeJar = '';

  async function succeed(
    command: string,
    args: string[],
    more: NodeJS.ProcessEnv = {},
    cwd = repository,
  ): Promise<string> {
    const { stdout, stderr, code } = await run(command, args, { cwd, env: { ...env, ...more }, timeoutMs: WAIT_MS });
    expect(code, `${stdout.slice(-20_000)}${stderr}`).toBe(0);
    return stdout;
  }

  /** Returns the names of the classes whose tests have run. */
  async function mavenTest(sample: string, args: string[], more: NodeJS.ProcessEnv = {}): Promise<string[]> {
    const project = join(samples, sample);
    removeTempDir(join(project, 'target'));
    console.log(`the order of the sample ${sample} has the seed OTTLA_JAVA_SEED=${SEED}`);
    const order = [
      `-Djunit.jupiter.execution.order.random.seed=${SEED}`,
      '-Dsurefire.runOrder=random',
      `-Dsurefire.runOrder.random.seed=${SEED}`,
    ];
    const output = await succeed(
      'mvn',
      ['-B', 'test', `-DargLine=${env.MAVEN_OPTS}`, ...order, ...args],
      more,
      project,
    );
    expect(output).toMatch(/Tests run: [1-9]\d*, Failures: 0, Errors: 0, Skipped: 0$/m);
    return [...new Set(output.match(/(?<=Running [a-z]+\.)\w+/g))].sort();
  }

  /** The arguments for a program that has only the jar. */
  const main = (...flags: string[]): string[] => [
    ...FAST_JVM,
    ...flags,
    '-cp',
    `${jar}${delimiter}${classes}`,
    'example.Main',
  ];
  const runMain = (more: NodeJS.ProcessEnv, ...flags: string[]): Promise<ProcessResult> =>
    run('java', main(...flags), { env: { ...env, ...more }, timeoutMs: WAIT_MS });

  function unpacked(prefix: string): string {
    const cache = join(env.XDG_CACHE_HOME, 'ottla-java');
    return join(cache, readdirSync(cache).find((name) => name.startsWith(prefix)) ?? prefix);
  }

  beforeAll(async () => {
    if (IS_FULL_RUN) {
      // A release has no artifact with Node. This also installs a jar, which that of the release then replaces.
      const built = await succeed(
        process.execPath,
        ['scripts/build-java.mjs', '--install', '--node', PLATFORM],
        packageRegistryEnv(),
      );
      nodeJar = /\/.*ottla-node-.*\.jar/.exec(built)?.[0] ?? '';
    }
    const released = join(await release(), `ottla-${VERSION}`);
    jar = `${released}.jar`;
    // The pom of the working directory pins the plugin.
    const install = ['-q', '-B', 'install:install-file', `-Dfile=${jar}`, `-DpomFile=${released}.pom`];
    await succeed('mvn', install, {}, join(repository, 'bindings/java'));
    const sources = ['Main', 'SmallHeap'].map((name) => join(samples, `junit/src/test/java/example/${name}.java`));
    await succeed('javac', [...FAST_JVM.map((flag) => `-J${flag}`), '-cp', jar, '-d', classes, ...sources]);
    mkdirSync(withoutNode);
    const linked = new Set(['node', 'nodejs']);
    for (const programs of (process.env['PATH'] ?? '').split(delimiter).filter(existsSync)) {
      for (const name of readdirSync(programs).filter((found) => !linked.has(found))) {
        linked.add(name);
        symlinkSync(join(programs, name), join(withoutNode, name));
      }
    }
  }, WAIT_MS);
  afterAll(() => removeTempDir(directory));

  test("passes the guide's first example in a new project, with JUnit 5 and Node from PATH", async () => {
    const project = projectOfTest();
    writeExample('junit', project);
    writeFileSync(join(project, 'pom.xml'), guidePom());
    expect(await succeed('mvn', ['-B', 'test'], {}, project)).toContain(ONE_PASSED);
  });

  test('runs nothing from a directory that others can write to', async () => {
    const shared = join(directory, 'shared');
    for (const name of ['ottla-java', 'ottla-java-anna']) {
      mkdirSync(join(shared, name), { recursive: true });
      chmodSync(join(shared, name), 0o777);
    }
    const { stderr } = await runMain({ XDG_CACHE_HOME: shared }, `-Djava.io.tmpdir=${shared}`, '-Duser.name=anna');
    expect(stderr).toContain(`other users can write to ${shared}/ottla-java-anna;`);
  });

  test('has pairs of classes in the sample `moved` that differ only in the name of their annotation', () => {
    const source = readFileSync(join(samples, 'moved/src/test/java/moved/SameTest.java'), 'utf8');
    const classesWith = (name: string): string[] =>
      [...source.matchAll(new RegExp(`@${name}(\\(.*?\\n {4}}\\n)`, 'gs'))].map(([, text = '']) =>
        text.replaceAll(/Before|After/g, ''),
      );
    expect(classesWith('Ottla')).toHaveLength(2);
    expect(classesWith('Ottla')).toEqual(classesWith('EmbeddedKafka'));
  });

  test("has the guide's excerpts in the samples", () => {
    const lines = (text: string): string => text.replaceAll(/^ +|^\n/gm, '');
    const sources = readdirSync(samples, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.java$|pom\.xml$/.test(path))
      .map((path) => lines(readFileSync(join(samples, path), 'utf8')))
      .join('');
    const excerpts = ['java', 'xml']
      .flatMap((language) => codeBlocks('guides/java.md', language))
      .filter((code) => fileNameOf(code) === undefined);
    expect(excerpts.length).toBeGreaterThan(4);
    expect(excerpts.filter((excerpt) => !sources.includes(lines(excerpt)))).toEqual([]);
  });

  if (!IS_FULL_RUN) return;

  test("passes the guide's Spring example in an application without settings", async () => {
    const project = projectOfTest();
    writeExample('spring', project);
    for (const path of ['pom.xml', 'src/main/java/example/Billing.java'])
      cpSync(join(samples, 'spring', path), join(project, path));
    expect(await succeed('mvn', ['-B', 'test'], {}, project)).toContain(ONE_PASSED);
  });

  test('passes its tests and the scenarios with JUnit 5, in parallel forks, with Node from its artifact', async () => {
    const ran = await mavenTest('junit', [`-Dnode=${PLATFORM}`], { PATH: withoutNode });
    expect(ran).toEqual(['CallsTest', 'ExtensionTest', 'LeaksTest', 'OptionsTest', 'OrdersTest', 'ScenariosTest']);
  });

  test('serves Spring Boot with JUnit 6, with Node from PATH', async () => {
    expect(await mavenTest('spring', [])).toEqual([
      'BillingTest',
      'ContextsTest',
      'LateStartTest',
      'RedirectTest',
      'SharingTest',
      'WordCountTest',
    ]);
  });

  // Each version of Spring starts Apache Kafka twice.
  test.each(['4.2.1', '3.2.12', '3.5.6'])(
    'passes the same tests as @EmbeddedKafka, with the libraries of Spring Boot %s',
    async (version) => {
      expect(await mavenTest('moved', [`-Dboot.version=${version}`])).toEqual([
        'AdapterTest',
        'OrdersTest',
        'SameTest',
      ]);
    },
  );

  test('serves Gradle, with Spring Boot 3 and the binders of Spring Cloud Stream', async () => {
    const GRADLE_USER_HOME = join(repository, 'node_modules/.cache/ottla-gradle');
    const output = await succeed(
      'gradle',
      ['--no-daemon', '--console=plain', 'clean', 'test'],
      { GRADLE_USER_HOME },
      join(samples, 'gradle'),
    );
    expect(output.match(/ PASSED$/gm)).toHaveLength(4);
  });

  test('takes Node from its artifact on the module path, and from PATH when that one cannot run', async () => {
    const args = [
      ...FAST_JVM,
      '-p',
      `${jar}${delimiter}${nodeJar}`,
      '--add-modules=dev.ottla',
      '-cp',
      classes,
      'example.Main',
    ];
    const runWith = (PATH?: string): Promise<ProcessResult> =>
      run('java', args, { env: { ...env, PATH }, timeoutMs: WAIT_MS });
    const passed = { stdout: expect.stringMatching(/^tea\n/), stderr: '', code: 0 };
    expect(await runWith(withoutNode)).toMatchObject(passed);
    const packed = join(unpacked('node-'), 'node');
    chmodSync(packed, 0o600);
    onTestFinished(() => chmodSync(packed, 0o700));
    expect(await runWith(process.env['PATH'])).toMatchObject(passed);
    expect((await runWith(withoutNode)).stderr).toMatch(
      /PATH has none, and \S+ cannot be run\. .*noexec.*XDG_CACHE_HOME.*musl/,
    );
  });

  test('rejects a list that is too large for the heap, and gives the largest one that it allows', async () => {
    expect(await succeed('java', main('-Xmx32m').with(-1, 'example.SmallHeap'))).toMatch(
      /^MESSAGE_TOO_LARGE large is too large for one list: .*eachRecord.*\n400\n$/,
    );
  });

  test('brings back unpacked files that were removed or cut', async () => {
    await runMain({});
    rmSync(join(unpacked('ottla-'), 'bin'), { recursive: true });
    writeFileSync(join(unpacked('ottla-'), 'dist/commands-bundle.js'), '');
    expect(await runMain({})).toMatchObject({ stdout: expect.stringMatching(/^tea\n/), stderr: '', code: 0 });
  });

  test('is unpacked once by JVMs that start together, also after one was killed at this work', async () => {
    const cache = join(directory, 'new cache', 'ottla-java');
    mkdirSync(join(cache, 'unfinished'), { recursive: true, mode: 0o700 });
    writeFileSync(join(cache, 'unfinished/start.cjs'), 'half');
    const runs = await Promise.all([1, 2, 3].map(() => runMain({ XDG_CACHE_HOME: join(cache, '..') })));
    expect(runs).toMatchObject(runs.map(() => ({ stdout: expect.stringMatching(/^tea\n/), stderr: '', code: 0 })));
    expect(readdirSync(cache).sort()).toEqual(['lock', expect.stringMatching(/^ottla-[0-9a-f]+$/)]);
  });

  test('names the fix for a missing Node, a wrong OTTLA_NODE and an old Node', async () => {
    expect((await runMain({ PATH: withoutNode })).stderr).toContain(
      'OttlaException: ottla needs Node 20 or newer, but PATH has none. Install Node, or set OTTLA_NODE to its path. An IDE or a Gradle daemon may have another PATH than your terminal.\n',
    );
    expect((await runMain({ OTTLA_NODE: directory })).stderr).toContain(
      `OTTLA_NODE names ${directory}, which cannot be run. Set it to the program of Node 20 or newer, or unset it.\n`,
    );
    const old = join(directory, 'old-node');
    writeFileSync(`${old}.cjs`, "Object.defineProperty(process.versions, 'node', { value: '18.19.0' });");
    writeFileSync(old, `#!/bin/sh\nexec '${process.execPath}' -r '${old}.cjs' "$@"\n`, { mode: 0o755 });
    expect((await runMain({ OTTLA_NODE: old })).stderr).toContain(
      `OttlaException: ottla needs Node 20 or newer, but this is Node 18.19.0.\nIts path is ${process.execPath}. Set OTTLA_NODE to the path of a newer one,`,
    );
  });

  test("has LICENSE, NOTICE and Node's license in the artifact with Node", async () => {
    const read = (name: string): Promise<string> => succeed('unzip', ['-p', nodeJar, `META-INF/${name}`]);
    for (const name of ['LICENSE', 'NOTICE'])
      expect(await read(name)).toBe(readFileSync(join(repository, name), 'utf8'));
    expect(await read('LICENSES.txt')).toMatch(/Copyright Node\.js contributors.*- V8, located at/s);
  });

  test("ignores the JVM's proxies, and the variables of the user's application", async () => {
    // A proxy on port 0 refuses every connection.
    const proxies = ['http.proxy', 'socksProxy'].flatMap((name) => [`-D${name}Host=127.0.0.1`, `-D${name}Port=0`]);
    const variables = { KAFKA_NUM_PARTITIONS: 'many', OTTLA_USERS: 'alice:secret', NODE_OPTIONS: '-r ./missing.js' };
    const finished = await runMain(variables, ...proxies, '-Dhttp.nonProxyHosts=', '-DsocksNonProxyHosts=');
    expect(finished).toMatchObject({ stdout: expect.stringMatching(/^tea\n/), stderr: '', code: 0 });
  });

  test('uses the Kafka of OTTLA_USE with its credentials, and removes only its own topic', async () => {
    const other = await startBroker({ users: { alice: 'secret' }, topics: ['foreign'] });
    onTestFinished(() => other.close());
    const settings = join(directory, 'client.properties');
    const lines = Object.entries(other.clientOptions().properties).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(settings, lines.join(''));
    const variables = { ...env, OTTLA_USE: other.bootstrapServers, OTTLA_COMMAND_CONFIG: settings };
    const jvm = new BackgroundProcess('java', main(), { env: variables });
    onTestFinished(async () => void (await jvm.stop('SIGKILL')));
    await jvm.untilPrinted(/waiting/, WAIT_MS);
    expect(await other.records('orders')).toMatchObject([{ value: 'tea' }]);
    jvm.child.stdin.end();
    expect(await until('the JVM ends', () => jvm.exit, WAIT_MS)).toMatchObject({ code: 0 });
    expect(await other.topics()).toEqual(['foreign']);
  });

  test.each([1, 2])('leaves no process and no directory when the JVM of %i brokers is killed', async (brokers) => {
    const TMPDIR = join(directory, `killed-${brokers}`);
    mkdirSync(TMPDIR);
    const leftovers = (): string[] =>
      readdirSync(TMPDIR, { recursive: true, encoding: 'utf8' }).filter((path) => !/^ottla-running-\d+$/.test(path));
    const jvm = new BackgroundProcess('java', [...main(), String(brokers)], { env: { ...env, TMPDIR } });
    onTestFinished(async () => void (await jvm.stop('SIGKILL')));
    await jvm.untilPrinted(/waiting/, WAIT_MS);
    const pids = jvm.stdout.match(/(?<=process )\d+/g) ?? [];
    expect(pids.filter(isRunning).length).toBeGreaterThanOrEqual(brokers);
    expect(leftovers()).not.toEqual([]);
    await jvm.stop('SIGKILL');
    await until('the processes end', () => !pids.some(isRunning) || undefined, 120_000);
    expect(leftovers()).toEqual([]);
  });
});
