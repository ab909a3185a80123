/** Goal: Apache Kafka 4.4 gives the answers to good and bad logins that `test/common/security/sasl` expects of ottla. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addUsers, CONVERSATIONS, converse, loginConfigs } from '../../../common/security/sasl/handshakes.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

describe.skipIf(isMissing(apacheKafka))('Apache Kafka answers as ottla does', () => {
  const directory = createTempDir();
  const addresses = { open: '', login: '', signed: '' };
  let kafka: BackgroundProcess | undefined;

  beforeAll(async () => {
    const port = await freePort();
    addresses.open = `localhost:${port}`;
    addresses.login = `localhost:${await freePort()}`;
    addresses.signed = `localhost:${await freePort()}`;
    const listeners = `PLAINTEXT://${addresses.open},LOGIN://${addresses.login},SIGNED://${addresses.signed},CONTROLLER://localhost:${port + 1}`;
    const configs = { ...loginConfigs(directory), listeners, 'advertised.listeners': listeners };
    const properties = Object.entries(configs).map(([name, value]) => `${name}=${value}`);
    const keySet = configs['listener.name.signed.sasl.oauthbearer.jwks.endpoint.url'];
    const env = { KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keySet}` };
    kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...properties], { env });
    const isListening = () =>
      connectTo(addresses.login).then(
        ({ socket }) => socket.destroy().destroyed,
        () => false,
      );
    await until<unknown>('Kafka listens or has ended', () => kafka?.exit ?? isListening(), 250_000);
    expect(kafka.exit, kafka.stdout.slice(-3000) + kafka.stderr.slice(-3000)).toBeUndefined();
    await sendUntilSuccess(addresses.open, [60, 0, {}]);
    await addUsers(addresses);
  }, 300_000);

  afterAll(async () => {
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  }, 60_000);

  test.concurrent.each(CONVERSATIONS)('$what', async ({ listener, steps, answers }) => {
    expect(await converse(addresses[listener], steps)).toEqual(answers);
  });
});
