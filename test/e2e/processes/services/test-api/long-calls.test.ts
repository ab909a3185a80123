/** Goal: a call by HTTP may wait longer than a login may take, and it reads the records that its own broker has decompressed. */
import { expect, onTestFinished, test } from 'vitest';
import { NO_SECURITY } from '../../../../../src/common/security/setup/security-options.ts';
import { startNode } from '../../../../../src/node/start-node.ts';
import { AUTHENTICATION_TIMEOUT_MS } from '../../../../../src/server/broker/listeners/sasl-guard.ts';
import { JumpingClock } from '../../../../common/security/sasl/harness.ts';
import { call, startOwned } from '../../../../services/test-api/harness.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { until } from '../../../../support/wait.ts';

/** The pause of a broker between two looks at the hits of a rule. */
const CHECK_MS = 4;

test('a wait of a user outlasts the time limit of authentication', async () => {
  const clock = new JumpingClock(AUTHENTICATION_TIMEOUT_MS, CHECK_MS);
  const node = await startNode({
    properties: new Map([['listeners', 'PLAINTEXT://localhost:0']]),
    dataDirectory: { isEphemeral: true },
    security: {
      flags: { ...NO_SECURITY, users: [{ name: 'anna', password: 'secret' }] },
      downgrade: { noUsers: false, noTls: false, noAcls: false, hasExplicitListeners: false, optionStyle: 'library' },
    },
    http: { allowsRemote: true, allowedHosts: [], command: () => 'ottla' },
    environment: { clock },
  });
  onTestFinished(() => node.close());
  const { id } = node.operations.addFault({ api: 'Produce' });
  const headers = { authorization: `Basic ${btoa('anna:secret')}` };
  const answer = call(node.http?.localUrl ?? '', `GET /faults/${id}?hits=1&timeoutMs=60000`, undefined, { headers });
  await until('the call waits', () => clock.heldCount(CHECK_MS) > 0);
  clock.release(AUTHENTICATION_TIMEOUT_MS);
  node.operations.removeFaults({ id });
  clock.release(CHECK_MS);
  expect(await answer).toMatchObject({ status: 404 });
});

test('the built program reads zstd records through its calls', async () => {
  const owned = await startOwned('--topic', 'orders');
  onTestFinished(() => owned.close());
  const value = 'tea '.repeat(500);
  const args = ['--bootstrap-server', owned.bootstrapServers, '--topic', 'orders', '--compression-codec', 'zstd'];
  expect(await ottla('kafka-console-producer', args, { input: `${value}\n` })).toMatchObject({ code: 0 });
  const { json } = await call(`http://${owned.bootstrapServers}`, 'GET /topics/orders/records');
  expect(json).toMatchObject({ records: [{ value }] });
});
