/** Goal: foreign clients get in with the files of `--user` and `--tls`, and Apache Kafka takes over the directory with them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readPropertiesFile } from '../../../../src/common/configs/properties.ts';
import { ottla } from '../../../support/built-ottla.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  run,
  serve,
} from '../../../support/processes.ts';
import { MECHANISMS, mechanismsOf } from '../../../support/sasl-clients.ts';
import { until } from '../../../support/wait.ts';

const PASSWORD = 'pä"ss\\ wo:r=d;#€';

test.skipIf(isMissing(apacheKafka, 'java', 'kcat'))(
  'Apache Kafka takes over a protected directory',
  { timeout: 300_000 },
  async () => {
    const directory = createTempDir();
    onTestFinished(() => removeTempDir(directory));
    const dataDir = join(directory, 'data');
    const port = await freePort();
    const users = ['--user', `alice:${PASSWORD}`, '--user', 'bob@example.com:b'];
    const ours = await serve(['--port', String(port), ...users, '--tls', '--acls', '--topic', 'orders'], { dataDir });
    onTestFinished(async () => void (await ours.stop()));
    const kcat = (args: string[], input = '') =>
      run('kcat', ['-F', join(dataDir, 'kcat.conf'), '-t', 'orders', ...args], { input });
    const at = ['--bootstrap-server', ours.bootstrap, '--command-config', join(dataDir, 'client.properties')];
    expect(await kcat(['-P'], 'one\n')).toMatchObject({ code: 0 });
    const allow = ['--add', '--allow-principal', 'User:bob@example.com', '--operation', 'Read', '--topic', 'orders'];
    expect(await run(apacheKafka, ['kafka-acls', ...at, ...allow])).toMatchObject({ code: 0 });
    await ours.stop();

    // The steps of docs/guides/security.md.
    const protection = readFileSync(join(dataDir, 'ottla-security.properties'), 'utf8').trim().split('\n').slice(1);
    const listeners = `SASL_SSL://127.0.0.1:${port},CONTROLLER://localhost:${port + 1}`;
    const lines = [...protection, `listeners=${listeners}`, `advertised.listeners=${listeners}`];
    const theirs = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...lines]);
    onTestFinished(async () => void (await theirs.stop('SIGKILL')));
    await until(
      'Apache Kafka has started',
      () => {
        const log = theirs.stdout + theirs.stderr;
        if (theirs.exit !== undefined) throw new Error(`Apache Kafka ended: ${log.slice(-3000)}`);
        return log.includes('Kafka Server started');
      },
      200_000,
    );
    expect((await kcat(['-C', '-e', '-q'])).stdout).toBe('one\n');
    expect((await ottla('kafka-acls', [...at, '--list'])).stdout).toContain('User:bob@example.com');
    const client = {
      ...Object.fromEntries(readPropertiesFile('client.properties', dataDir)),
      'bootstrap.servers': ours.bootstrap,
    };
    expect(await mechanismsOf(client, 'alice', PASSWORD)).toEqual(MECHANISMS);
    expect(await mechanismsOf(client, 'bob@example.com', 'b')).toEqual(MECHANISMS);
  },
);
