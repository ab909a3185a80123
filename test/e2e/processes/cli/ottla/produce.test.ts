/** Goal: `ottla produce` reads a real file, directory or named pipe, and a silent pipe does not keep it from ending. */
import { closeSync, constants, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { attempt } from '../../../../../src/common/base/errors.ts';
import { type Broker, startBroker } from '../../../../../src/index.ts';
import { BackgroundProcess, createTempDir, removeTempDir, repository, run } from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';

describe.skipIf(process.platform === 'win32')('ottla produce', () => {
  let broker: Broker;
  let cwd: string;
  beforeAll(async () => {
    broker = await startBroker();
    cwd = createTempDir();
  });
  afterAll(async () => {
    await broker.close();
    removeTempDir(cwd);
  });

  const argv = (topic: string) => [
    join(repository, 'bin/ottla'),
    'produce',
    topic,
    '--create',
    '-b',
    broker.bootstrapServers,
  ];
  const shell = (topic: string, rest: string) =>
    run('bash', ['-c', `"$@" ${rest}`, 'bash', process.execPath, ...argv(topic)], { cwd });

  test('sends every line of a large file, and rejects a directory', async () => {
    const lines = Array.from({ length: 3000 }, (_, index) => String(index).padEnd(1000, '.'));
    writeFileSync(join(cwd, 'lines.txt'), lines.join('\n'));
    mkdirSync(join(cwd, 'subdir'));
    expect(await shell('lines', '< lines.txt')).toMatchObject({ code: 0, stderr: '' });
    expect(await shell('lines', '< subdir')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('is a directory'),
    });
    expect((await broker.records('lines')).map(({ value }) => value)).toEqual(lines);
  });

  test('sends a pipe as one record', async () => {
    expect(await shell('piped', '--file <(echo a; echo b)')).toMatchObject({ code: 0, stderr: '' });
    expect(await broker.records('piped')).toMatchObject([{ value: 'a\nb\n' }]);
  });

  test('ends after a signal while a named pipe is silent', async () => {
    const pipe = join(cwd, 'pipe');
    await run('mkfifo', [pipe]);
    const producer = new BackgroundProcess(process.execPath, [...argv('silent'), '--file', pipe]);
    const open = () => attempt(() => openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK));
    const writer = await until('the pipe has a reader', open, 30_000);
    expect(await producer.stop('SIGINT')).toMatchObject({ code: 130 });
    closeSync(writer);
  });
});
