/** Goal: a start with security options that fails leaves the broker as it was, neither locked nor open. */

import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { ottla as builtOttla } from '../../../../../support/built-ottla.ts';
import { freePort } from '../../../../../support/processes.ts';
import { User } from './harness.ts';

const user = new User(builtOttla);

/** Options with which a start fails before the broker serves clients, and after that. */
async function failures(): Promise<Record<'early' | 'late', string>> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return { early: '--topic q:1:3', late: `--schema-registry ${Object(server.address()).port}` };
}

async function expectExitCode(code: number, line: string) {
  const result = await user.spawn(line.split(' '));
  expect(result.code, `${line}: ${result.stderr}`).toBe(code);
  return result;
}

test('a plain start works after each failed start with --user, and needs no credentials', async () => {
  const { bootstrapServers } = await user.detach(
    '--name',
    'shop',
    '--port',
    `${await freePort()}`,
    '--topic',
    'orders',
  );
  for (const failure of Object.values(await failures())) {
    await user.run('stop', 'shop');
    await expectExitCode(1, `start shop --user alice:secret --tls --acls ${failure}`);
    expect((await expectExitCode(0, 'start shop')).stderr).toBe('');
    const topics = await user.run(
      'kafka-topics',
      '--list',
      '--exclude-internal',
      '--bootstrap-server',
      bootstrapServers,
    );
    expect(topics).toMatchObject({ code: 0, stdout: 'orders\n' });
  }
});

test('a failed start neither changes a password nor removes the protection', async () => {
  await user.detach('--name', 'shop', '--port', `${await freePort()}`, '--topic', 'orders', '--user', 'alice:secret');
  const { late } = await failures();
  for (const options of ['--user alice:other', '--user bob:other']) {
    await user.run('stop', 'shop');
    await expectExitCode(1, `start shop ${options} ${late}`);
    await expectExitCode(0, 'start shop');
    const { code, stdout } = await user.run('users', '--profile', 'shop', '--json');
    expect([code, JSON.parse(stdout)]).toMatchObject([0, [{ user: 'alice' }]]);
  }
  await user.run('stop', 'shop');
  await expectExitCode(1, `start shop --no-users ${late}`);
  const { stderr } = await expectExitCode(1, 'serve -d --name shop --override num.partitions=2');
  expect(stderr).toContain('was served with authentication');
});
