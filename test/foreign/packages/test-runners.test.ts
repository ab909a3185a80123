/**
 * Goal: the published package works in other projects: with jest (babel and ts-jest), vitest, node:test, and TypeScript
 * in each module setting. A broker that the tests do not close does not keep any runner from ending.
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { forRegistry, removeFolder, run, temporaryFolder } from '../../support/processes.ts';
import { NPM_OPTIONS, tarball } from './installs.ts';

let project: string;
const write = (name: string, text: string) => writeFileSync(join(project, name), text);
const inProject = (command: string, ...args: string[]) => run(command, args, { cwd: project, timeoutMs: 400_000 });

beforeAll(async () => {
  project = temporaryFolder();
  // These files pin the runners.
  cpSync(join(import.meta.dirname, 'test-runners'), project, { recursive: true });
  const install = ['install', ...NPM_OPTIONS, await tarball()];
  const installed = await run('npm', install, { cwd: project, env: forRegistry(), timeoutMs: 400_000 });
  expect(installed.code, installed.stderr).toBe(0);
  write(
    'tsconfig.json',
    JSON.stringify({ compilerOptions: { strict: true, esModuleInterop: true, target: 'es2022' } }),
  );
}, 800_000);
afterAll(() => removeFolder(project));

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

test('jest works with CommonJS, with modules through babel and with TypeScript through ts-jest', async () => {
  const imports = "import { startBroker } from 'ottla';\nimport { broker } from 'ottla/jest';";
  mkdirSync(join(project, 'jest'));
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
  mkdirSync(join(project, 'vitest'));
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
  mkdirSync(join(project, 'restore'));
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
  const jest = await inProject('npx', 'jest', '--config', 'restore.jest.cjs');
  expect(jest.stderr).toContain('Tests:       4 passed, 4 total');
  const vitest = await inProject('npx', 'vitest', 'run', '--config', 'restore.vitest.mjs');
  expect(vitest.stdout, vitest.stderr).toMatch(/Tests .*4 passed/);
  expect([jest.code, vitest.code]).toEqual([0, 0]);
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
