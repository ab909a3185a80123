/** Goal: a change of a SCRAM user reaches exactly the named user and mechanisms. The test authenticates to see which passwords work. */
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';

const SCRAM_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';
const MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

let broker: SecuredBroker;
const ottla = ottlaWith(() => ({ address: broker.address('PLAINTEXT'), env: { OTTLA_PASSWORD: 'old' } }));

sharedSetup(async () => {
  broker = await SecuredBroker.start({
    'sasl.enabled.mechanisms': MECHANISMS.join(),
    'listener.name.login.scram-sha-256.sasl.jaas.config': `${SCRAM_MODULE} required;`,
    'listener.name.login.scram-sha-512.sasl.jaas.config': `${SCRAM_MODULE} required;`,
    'connection.failed.authentication.delay.ms': '0',
  });
  await ottla('users create anna');
  return () => broker.close();
});
beforeEach(async () => {
  await ottla('users delete ann --if-exists');
  expect((await ottla('users create ann')).code).toBe(0);
});

async function workingPassword(user: string, mechanism: string): Promise<string> {
  for (const password of ['old', 'new']) {
    const file = broker.settingsFile({
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': mechanism,
      'sasl.jaas.config': `${SCRAM_MODULE} required username="${user}" password="${password}";`,
    });
    const { code } = await ottla(['kafka-topics', '--list', '--command-config', file], { address: broker.address() });
    if (code === 0) return password;
  }
  return 'none';
}

const passwordsOf = (user: string) => Promise.all(MECHANISMS.map((mechanism) => workingPassword(user, mechanism)));

test.each([
  ['users update ann', ['new', 'new']],
  ['users update ann --mechanism SCRAM-SHA-512', ['old', 'new']],
  ['users create ann --if-not-exists', ['old', 'old']],
  ['users delete ann', ['none', 'none']],
  ['users delete ann --mechanism SCRAM-SHA-256', ['none', 'old']],
  ['users delete User:ann --mechanism SCRAM-SHA-512', ['old', 'none']],
  ['users delete an ANN --if-exists', ['old', 'old']],
  ['kafka-configs --alter --user ann --delete-config SCRAM-SHA-512', ['old', 'none']],
])('after %s, the passwords for SHA-256 and SHA-512 are %j', async (line, passwords) => {
  expect(await ottla(line, { env: { OTTLA_PASSWORD: 'new' } })).toMatchObject({ code: 0 });
  expect([await passwordsOf('ann'), await passwordsOf('anna')]).toEqual([passwords, ['old', 'old']]);
});

test('update adds no mechanism, and create overwrites none', async () => {
  const env = { OTTLA_PASSWORD: 'new' };
  await ottla('users delete ann --mechanism SCRAM-SHA-256');
  expect((await ottla('users update ann', { env })).code).toBe(0);
  for (const line of ['create ann', 'update ann --mechanism SCRAM-SHA-256', 'delete ann --mechanism SCRAM-SHA-256'])
    expect((await ottla(`users ${line}`)).code, line).toBe(1);
  expect(await passwordsOf('ann')).toEqual(['none', 'new']);
  expect((await ottla('users create ann --mechanism SCRAM-SHA-256')).code).toBe(0);
  expect(await passwordsOf('ann')).toEqual(['old', 'new']);
});

test('a start with another password keeps the iterations', async () => {
  const dataDir = createTempDir();
  onTestFinished(() => removeTempDir(dataDir));
  const runOnce = async (password: string, line: string) => {
    await using started = await startBroker({ dataDir, users: { admin: 'secret', bob: password } });
    const args = ['--command-config', broker.settingsFile(started.clientOptions().properties)];
    return await ottla(line, { address: started.bootstrapServers, args });
  };
  await runOnce('old', 'kafka-configs --alter --user bob --add-config SCRAM-SHA-512=[iterations=5000,password=old]');
  const [{ credentials }] = JSON.parse((await runOnce('new', 'users list bob --json')).stdout);
  expect(credentials).toMatchObject([{ iterations: 4096 }, { iterations: 5000 }]);
});
