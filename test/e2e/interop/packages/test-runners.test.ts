/**
 * Goal: the published package works in other projects: with jest (babel and ts-jest), vitest, node:test, and TypeScript
 * in each module setting. A broker that the tests do not close does not keep any runner from ending. Each project of a runner
 * gets its own options. Outside the full run, jest and vitest each run one suite and the guide's examples.
 */
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { printedCommand, writeExample } from '../../../support/guide-examples.ts';
import { createTempDir, packageRegistryEnv, removeTempDir, repository, run } from '../../../support/processes.ts';
import { NPM_OPTIONS, program, projectOfTest, runAsUser, succeed, tarball } from './installs.ts';

let project: string;
function write(name: string, text: string): void {
  mkdirSync(dirname(join(project, name)), { recursive: true });
  writeFileSync(join(project, name), text);
}
const inProject = (command: string, ...args: string[]) => run(command, args, { cwd: project, timeoutMs: 400_000 });

beforeAll(async () => {
  project = createTempDir();
  // These files pin the runners.
  cpSync(join(import.meta.dirname, 'test-runners'), project, { recursive: true });
  // Only the full run needs the workspace `newest`.
  const install = ['install', ...NPM_OPTIONS, ...(IS_FULL_RUN ? [] : ['--workspaces=false']), await tarball()];
  const installed = await run('npm', install, { cwd: project, env: packageRegistryEnv(), timeoutMs: 400_000 });
  expect(installed.code, installed.stderr).toBe(0);
  cpSync(join(repository, 'node_modules/kafkajs'), join(project, 'node_modules/kafkajs'), { recursive: true });
  // The directory `newest` has the newest vitest, and ottla must find that one.
  cpSync(join(project, 'node_modules/ottla'), join(project, 'newest/node_modules/ottla'), { recursive: true });
  write(
    'tsconfig.json',
    JSON.stringify({ compilerOptions: { strict: true, esModuleInterop: true, target: 'es2022' } }),
  );
}, 800_000);
afterAll(() => removeTempDir(project));

/** A new project with the installed packages, all files of the Node guide, and `files`. Returns the options to run commands there. */
function guideProject(files: Record<string, string> = {}, base = '.') {
  const cwd = projectOfTest();
  symlinkSync(join(project, base, 'node_modules'), join(cwd, 'node_modules'));
  writeExample('node:test', cwd);
  writeExample('vitest', cwd);
  writeExample('jest', cwd);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  return { cwd, env: { NO_COLOR: '1' } };
}

test.each([
  ['node --test', /pass 1\b/],
  ['npx vitest run orders.spec.ts', /Tests +1 passed/],
  ['npx jest orders.spec.js', /Tests: +1 passed/],
])("the guide's example passes as printed with %s", async (command, summary) => {
  const { stdout, stderr, code } = await runAsUser(printedCommand('node.md', command), guideProject());
  expect(stdout + stderr).toMatch(summary);
  expect(code).toBe(0);
});

const SEEDED = "{ schemaRegistry: true, topics: [{ name: 'seeded', records: ['one'] }] }";

/** Three tests: one starts a broker under fake timers and never closes it, the others use the ready-made broker. */
const suite = (imports: string, timers: string) => `${imports}
test('a broker of its own', async () => {
  ${timers}.useFakeTimers();
  const own = await startBroker({ topics: ['orders'] });
  await own.produce('orders', [{ key: 'k', value: { id: 1 } }]);
  expect((await own.waitForRecords('orders', 1, { timeoutMs: 50000 })).map((record) => record.json())).toEqual([{ id: 1 }]);
  ${timers}.useRealTimers();
});
test('the ready-made broker is new for each file', async () => {
  expect(process.env['KAFKA_BOOTSTRAP_SERVERS']).toBe(broker.bootstrapServers);
  expect(await broker.records('seeded')).toMatchObject([{ value: 'one' }]);
  await broker.produce('seeded', ['two']);
});
test('records with a schema are written and read', async () => {
  const body = JSON.stringify({ schema: '"string"' });
  await fetch(broker.url + '/subjects/texts-value/versions', { method: 'POST', body });
  await broker.produce('texts', [{ value: 'tea', schema: true }]);
  expect((await broker.records('texts'))[0].json()).toBe('tea');
});
`;

/** Each test finds the state of its file, and changes all of it. */
const CHANGING = `
beforeAll(async () => {
  await broker.seed({ topics: [{ name: 'of-file', records: ['seeded'] }] });
  await broker.produce('of-file', ['not a seed']);
});
test.each([1, 2])('test %i starts clean', async (partitions) => {
  expect(await broker.topics()).toEqual(['of-file', 'seeded']);
  expect(await broker.records('of-file')).toMatchObject([{ value: 'seeded' }]);
  expect(await broker.records('seeded')).toMatchObject([{ value: 'one' }]);
  expect([await broker.faults(), await (await fetch(broker.url + '/subjects')).json()]).toEqual([[], []]);
  await broker.createTopic({ name: 'of-test', partitions });
  await broker.seed({ schemas: [{ subject: 'of-test-value', schema: '"string"' }], topics: [{ name: 'seeded', records: ['two'] }] });
  await broker.fault({ api: 'Produce', error: 'INVALID_RECORD' });
  onTestFinished(() => broker.createTopic('of-teardown'));
});
`;

test('with the option restore, each test and each file of jest and vitest starts clean', async () => {
  const options = `{ ...${SEEDED}, per: 'run', restore: true, restoreTimeoutMs: 20000 }`;
  for (const name of ['a', 'b']) {
    const own = CHANGING.replaceAll('of-file', `of-${name}`);
    write(
      `restore/${name}.jest.js`,
      `const { broker } = require('ottla/jest');\nconst onTestFinished = () => {};${own}`,
    );
    write(
      `restore/${name}.test.mjs`,
      `import { broker } from 'ottla/vitest';\nimport { beforeAll, expect, onTestFinished, test } from 'vitest';${own}`,
    );
  }
  write(
    'restore.jest.cjs',
    `module.exports = require('ottla/jest').ottla(${options}, { testRegex: 'restore/.*jest.js', testTimeout: 60000, transform: {} });`,
  );
  write(
    'restore.vitest.mjs',
    `import { ottla } from 'ottla/vitest';
    export default { plugins: [ottla(${options})], test: { dir: 'restore', testTimeout: 60000, hookTimeout: 60000 } };`,
  );
  const jest = await inProject('node_modules/.bin/jest', '--config', 'restore.jest.cjs');
  expect(jest.stderr).toContain('Tests:       4 passed, 4 total');
  const vitest = await inProject('node_modules/.bin/vitest', 'run', '--config', 'restore.vitest.mjs');
  expect(vitest.stdout, vitest.stderr).toMatch(/Tests .*4 passed/);
  expect([jest.code, vitest.code]).toEqual([0, 0]);
});

/** The options of the root and of three projects. */
const OPTIONS = `
const root = { topics: ['of-root'], restore: true, schemaRegistry: true };
const secured = { seed: { topics: [{ name: 'of-secured', records: ['seed'] }] }, users: { shop: 'secret' }, tls: true };
const turns = { topics: ['of-turns'], per: 'run', restore: true };
const shared = { topics: ['of-shared'], per: 'run' };`;

/** Writes the test files of the projects, ten tests in all. A file in `turns` fails if another one runs beside it. */
function writeProjects(directory: string, imports: string): void {
  const tests = (name: string, isRestored: boolean) => `${imports}
    test.each([0, 1])('test %i', async (index) => {
      expect([process.env.KAFKA_BOOTSTRAP_SERVERS, await broker.topics()]).toEqual([broker.bootstrapServers, ['of-${name}']]);
      expect('SCHEMA_REGISTRY_URL' in process.env).toBe(${name === 'root'});
      expect(broker.clientOptions().caFile !== undefined).toBe(${name === 'secured'});
      expect(await broker.records('of-${name}')).toHaveLength(${name === 'secured' ? 1 : 0} + ${isRestored ? 0 : 'index'});
      await broker.produce('of-${name}', ['written']);
    });`;
  const alone = `
    beforeAll(() => fs.mkdirSync('${join(project, directory, 'busy')}'));
    afterAll(() => fs.rmdirSync('${join(project, directory, 'busy')}'));`;
  write(`${directory}/root/a.test.js`, tests('root', true));
  for (const name of ['secured', 'shared']) write(`${directory}/${name}/a.test.js`, tests(name, false));
  for (const file of ['a', 'b']) write(`${directory}/turns/${file}.test.js`, tests('turns', true) + alone);
}

if (IS_FULL_RUN) {
  test.each([
    ['vitest run', "import { broker } from 'ottla/vitest'; import { test } from 'vitest';"],
    ['jest', "const { broker } = require('ottla/jest');"],
  ])('under the defaults of %s, a wait that fails after earlier work explains itself', async (runner, imports) => {
    const late = `${imports}
    test('late', async () => {
      await new Promise((resolve) => setTimeout(resolve, 3000));
      await broker.waitForRecords('ordres', 1);
    });`;
    const { stdout, stderr } = await runAsUser(
      `npx ${runner} late.spec`.split(' '),
      guideProject({ 'late.spec.js': late }),
    );
    expect(stdout + stderr).toContain('There is a topic with a similar name: orders');
  });

  test.each([
    ['its config', '{ testTimeout: 70, ...ottla() }', []],
    ['its command line', 'ottla()', ['--testTimeout=70']],
    ['a setup file of its preset', "ottla({}, { preset: './jest-preset.js' })", []],
  ])('jest keeps the timeout from %s', async (_, config, args) => {
    const options = guideProject({
      'jest.config.js': `const { ottla } = require('ottla/jest'); module.exports = ${config};`,
      'jest-preset.js': "module.exports = { setupFiles: ['./timeout.js'] };",
      'timeout.js': 'jest.setTimeout(70);',
      'endless.spec.js': "test('endless', () => new Promise(() => {}));",
    });
    expect((await runAsUser(['npx', 'jest', 'endless', ...args], options)).stderr).toContain('timeout of 70 ms');
  });

  test.each([
    ['3', '.'],
    ['5', 'newest'],
  ])(
    "vitest %s passes the guide's example, and keeps the timeout of a project or of its command line",
    async (version, base) => {
      const options = guideProject(
        {
          'projects.mjs': `import { ottla } from 'ottla/vitest';
        export default { plugins: [ottla()], test: { projects: [
          { extends: true, test: { name: 'default' } }, { extends: true, test: { name: 'own', testTimeout: 5000 } }] } };`,
          'timeout.spec.js':
            "import { test } from 'vitest'; test('prints', ({ task }) => console.log('timeout=' + task.timeout));",
        },
        base,
      );
      const vitest = [
        await program(version === '3' ? 'node20' : 'newestNode'),
        'node_modules/vitest/vitest.mjs',
        'run',
      ];
      const timeouts = async (option: string) =>
        (await succeed([...vitest, 'timeout.spec', option], options)).match(/(?<=timeout=)\d+/g)?.sort();
      expect(await succeed([...vitest, 'orders.spec.ts'], options)).toMatch(/Tests +1 passed/);
      expect(await timeouts('--config=projects.mjs')).toEqual(['30000', '5000']);
      expect(await timeouts('--testTimeout=7000')).toEqual(['7000']);
    },
  );

  test('jest works with CommonJS, with modules through babel and with TypeScript through ts-jest', async () => {
    const imports = "import { startBroker } from 'ottla';\nimport { broker } from 'ottla/jest';";
    write('jest/babel.test.js', suite(imports, 'jest'));
    write('jest/typed.test.ts', suite(imports, 'jest'));
    write(
      'jest/common.test.js',
      suite("const { startBroker } = require('ottla');\nconst { broker } = require('ottla/jest');", 'jest'),
    );
    // The part of @babel/preset-env that turns modules into CommonJS.
    write('babel.config.js', "module.exports = { plugins: ['@babel/plugin-transform-modules-commonjs'] };");
    // The project's own setup files run after ottla's, so the broker is there.
    write('own-setup.js', "if (!process.env.KAFKA_BROKERS) throw new Error('no broker yet');");
    write(
      'jest.config.js',
      `const { ottla } = require('ottla/jest');
    module.exports = ottla(${SEEDED}, { roots: ['jest'], testTimeout: 60000, setupFiles: ['./own-setup.js'],
      transform: { '\\\\.ts$': ['ts-jest', {}], '\\\\.js$': 'babel-jest' } });`,
    );
    const { stderr, code } = await inProject('npx', 'jest');
    expect(stderr).toContain('Tests:       9 passed, 9 total');
    expect(stderr).not.toContain('did not exit');
    expect(code).toBe(0);
  });

  test('a suite in vitest can use a broker', async () => {
    const imports = "import { startBroker } from 'ottla';\nimport { broker } from 'ottla/vitest';";
    for (const name of ['a', 'b']) {
      write(`vitest/${name}.test.ts`, suite(`${imports}\nimport { expect, test, vi } from 'vitest';`, 'vi'));
    }
    write(
      'vitest.config.mts',
      `import { ottla } from 'ottla/vitest';
    import { defineConfig } from 'vitest/config';
    export default defineConfig({ plugins: [ottla(${SEEDED})], test: { dir: 'vitest', testTimeout: 60000 } });`,
    );
    const { stdout, stderr, code } = await inProject('npx', 'vitest', 'run');
    expect(stdout, stderr).toMatch(/Tests .*6 passed/);
    expect(stdout + stderr).not.toContain('close timed out');
    expect(code).toBe(0);
  });

  test.each([
    ['3', '.'],
    ['5', 'newest'],
  ])('each project of vitest %s gets its own options, also in the next run of watch mode', async (version, base) => {
    const directory = `${base}/projects`;
    const imports = "import { afterAll, beforeAll, expect, test } from 'vitest';\nimport fs from 'node:fs';";
    writeProjects(directory, `${imports}\nimport { broker } from 'ottla/vitest';`);
    const head = `import { ottla } from 'ottla/vitest';${OPTIONS}
    const of = (name) => ({ name, include: [name + '/*.test.js'], testTimeout: 60000, hookTimeout: 60000 });`;
    // vitest 5 also has projects inside a project's file.
    const shared = version === '3' ? "of('shared')" : "{ projects: [{ test: of('shared') }] }";
    write(
      `${directory}/vitest.shared.config.mjs`,
      `${head}\nexport default { plugins: [ottla(shared)], test: ${shared} };`,
    );
    write(
      `${directory}/vitest.config.mjs`,
      `${head}
    export default { plugins: [ottla(root)], test: { maxWorkers: 2, minWorkers: 1, projects: [
      { extends: true, test: of('root') },
      { extends: true, plugins: [ottla(secured)], test: of('secured') },
      { ${version === '3' ? '' : 'extends: false,'} plugins: [ottla(turns)], test: of('turns') },
      './vitest.shared.config.mjs',
    ] } };`,
    );
    write(
      `${directory}/watch.mjs`,
      `import { startVitest } from 'vitest/node';
    const vitest = await startVitest('test', [], { watch: true });
    await vitest.rerunTestSpecifications(await vitest.globTestSpecifications());
    await vitest.close();`,
    );
    const node = await program(version === '3' ? 'node20' : 'newestNode');
    const { stdout, stderr, code } = await run(node, ['watch.mjs'], {
      cwd: join(project, directory),
      env: { NO_COLOR: '1' },
      timeoutMs: 400_000,
    });
    expect(stdout).toContain(` v${version}.`);
    expect(stdout.match(/Tests .*10 passed/g), stdout + stderr).toHaveLength(2);
    expect([code, stderr]).toEqual([0, '']);
  });

  test('each project of jest gets its own options, on the newest Node', async () => {
    writeProjects('jest-projects', "const fs = require('node:fs');\nconst { broker } = require('ottla/jest');");
    const head = `const { ottla } = require('ottla/jest');${OPTIONS}
    const of = (name) => ({ displayName: name, testRegex: name + '/.*test.js', transform: {} });`;
    write('jest-projects/shared.config.js', `${head}\nmodule.exports = ottla(shared, of('shared'));`);
    write(
      'jest-projects/jest.config.js',
      `${head}
    module.exports = ottla(root, { testTimeout: 60000, maxWorkers: 2,
      projects: [of('root'), ottla(secured, of('secured')), ottla(turns, of('turns')), '<rootDir>/shared.config.js'] });`,
    );
    const options = { cwd: join(project, 'jest-projects'), timeoutMs: 400_000 };
    const { stderr, code } = await run(await program('newestNode'), ['../node_modules/.bin/jest'], options);
    expect(stderr).toContain('Tests:       10 passed, 10 total');
    expect(stderr).not.toMatch(/warning|did not exit/i);
    expect(code).toBe(0);
  });

  test('a suite in node:test can use a broker', async () => {
    write(
      'node.test.mjs',
      `import assert from 'node:assert';
    import { mock, test } from 'node:test';
    import { startBroker } from 'ottla';
    test('a broker', async () => {
      mock.timers.enable(['setTimeout', 'setInterval', 'setImmediate']);
      const broker = await startBroker({ topics: ['orders'] });
      await broker.produce('orders', ['a']);
      assert.equal((await broker.records('orders')).length, 1);
      mock.timers.reset();
    });`,
    );
    const { stdout, code } = await inProject('node', '--test', 'node.test.mjs');
    expect(stdout).toMatch(/pass 1\b/);
    expect(code).toBe(0);
  });

  test('TypeScript 5.0 finds the types in every module setting and reports no error in them', async () => {
    const text = `import { type Broker, startBroker, startCluster } from 'ottla';
    import { ottla as forJest } from 'ottla/jest';
    import { ottla as forVitest } from 'ottla/vitest';
    export const broker: Promise<Broker> = startBroker({ topics: [{ name: 'a', partitions: 2 }] });
    export const port: Promise<number> = broker.then((one) => one.port);
    export const all = [startCluster, forJest, forVitest];
    export const url: Promise<string> = broker.then((one) => one.url);
    export const bytes: Promise<Buffer | null> = broker.then((one) => one.records('a')).then(([one]) => one.valueBytes);
    // @ts-expect-error: the types are not any
    export const wrong = startBroker({ prot: 1 });`;
    write('types.cts', text);
    write('types.mts', text);
    write('types.ts', text);
    const settings = [
      ['commonjs', 'node10', 'types.ts'],
      ['node16', 'node16', 'types.cts', 'types.mts'],
      ['nodenext', 'nodenext', 'types.cts', 'types.mts'],
      ['esnext', 'bundler', 'types.ts'],
    ];
    for (const [module = '', resolution = '', ...files] of settings) {
      const options = ['--noEmit', '--strict', '--skipLibCheck', 'false', '--target', 'es2020', '--types', 'node'];
      const how = ['--module', module, '--moduleResolution', resolution];
      const { stdout } = await inProject('npx', 'tsc', ...options, ...how, ...files);
      expect([module, stdout]).toEqual([module, '']);
    }
  });
}
