/** Goal: a tunnel that leads to another broker of the same cluster is reported as that, and correct tunnels are not. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { KafkaClient } from '../../../src/client/index.ts';
import { CONNECT_TO_SETTING } from '../../../src/common/network/tunnels.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { clusters } from '../../server/broker/cluster-harness.ts';
import { DelayingProxy, type ProxyOptions } from '../../support/delaying-proxy.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { SECURED_CONFIGS, saslPlainSettings } from '../../support/secured-broker.ts';

const clock = fastForwardClock();
const { startAll } = clusters(clock);
const run = ottlaWith({ clock, stdin: 'x\n' });
const LINES = ['brokers', 'topics', 'groups', 'produce orders', 'consume orders -e', 'ready', 'kafka-get-offsets'];
const OLD = { maxVersions: { ApiVersions: 3 } };
const PATIENT = {
  'broker.heartbeat.interval.ms': '1000',
  'broker.session.timeout.ms': '600000',
  'controller.quorum.fetch.timeout.ms': '600000',
  'controlled.shutdown.enable': 'false',
};

/** Returns the addresses of two brokers. The second one leads `orders`. */
async function twoBrokers(options: ProxyOptions): Promise<string[]> {
  const nodes = await startAll(
    ['broker,controller', 'broker'].map((roles, i) => ({ id: i + 1, roles, properties: PATIENT })),
  );
  const address = [...nodes.values()].map((node) => node.bootstrapServers).join();
  await run('kafka-topics --create --topic orders --replica-assignment 2', { address });
  await run('produce orders', { address });
  const proxy = await DelayingProxy.start(address, options);
  onTestFinished(() => proxy.close());
  return proxy.addresses;
}

describe.each([
  ['Kafka 4.4', {}],
  ['an older broker', OLD],
])('with %s', (_name, options) => {
  test.each(['one port for both', 'swapped'])('wrong tunnels (%s) are named as the cause', async (kind) => {
    const [one, two] = await twoBrokers(options);
    // The bootstrap address is an advertised one, as in Kubernetes.
    const tunnels = `--bootstrap-server ${two} --connect-to ${two}=${one},${one}=${kind === 'swapped' ? two : one}`;
    const cause = `the tunnel ${two}=${one} does not lead to broker 2`;
    const check = async (line: string): Promise<void> => {
      const limits = '-X default.api.timeout.ms=10000 -X request.timeout.ms=5000 -X delivery.timeout.ms=10000';
      const { code, stderr } = await run(`${line} ${tunnels} ${limits}`);
      expect.soft(stderr, line).toContain(cause);
      if (/^(?:produce|consume|ready)/.test(line)) expect.soft(code, line).toBe(1);
    };
    await Promise.all(LINES.map(check));
    const doctor = await run(`doctor --json ${tunnels}`);
    expect(doctor.code).toBe(1);
    expect(JSON.parse(doctor.stdout).findings).toMatchObject(
      (kind === 'swapped' ? [1, 2] : [2]).map((node) => ({ rule: 'other-broker', about: { node } })),
    );
    expect(await run(`kafka-topics --create --topic any-broker ${tunnels}`)).toMatchObject({ code: 0 });
  });

  test('correct tunnels cause no warning', async () => {
    const [one, two] = await twoBrokers(options);
    for (const line of [...LINES, 'doctor']) {
      const { code, stderr } = await run(`${line} --bootstrap-server ${two} --connect-to ${one}=${one},${two}=${two}`);
      expect([line, code, stderr]).toEqual([line, 0, expect.not.stringContaining('tunnel')]);
    }
  });
});

test('when the broker does not tell its id, a timeout names the tunnel as a suspect', async () => {
  const results = [{ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED }];
  const [one, two] = await twoBrokers({ ...OLD, override: (api) => (api === 'DescribeConfigs' ? { results } : {}) });
  const { stderr } = await run(`consume orders -e -b ${one} --connect-to ${two}=${one}`);
  expect(stderr).toContain(`the tunnel ${two}=${one} may not lead to broker 2`);
});

test("a service that rejects every broker's configs is not taken for another broker", async () => {
  const results = [{ errorCode: ErrorCode.INVALID_REQUEST }];
  const [one, two] = await twoBrokers({ ...OLD, override: (api) => (api === 'DescribeConfigs' ? { results } : {}) });
  expect(await run(`consume orders -e -b ${one} --connect-to ${two}=${two}`)).toMatchObject({ stdout: 'x\n' });
});

test('with SASL, the broker is verified after authentication', async () => {
  const listeners = 'LOGIN://localhost:0,PLAINTEXT://localhost:0';
  const nodes = await startAll([
    { id: 3, roles: 'controller', properties: PATIENT },
    ...[1, 2].map((id) => ({
      id,
      roles: 'broker',
      properties: { ...PATIENT, ...SECURED_CONFIGS, listeners },
    })),
  ]);
  const [one, two] = [1, 2].map((id) => `localhost:${nodes.get(id)?.port('LOGIN')}`);
  const args = Object.entries(saslPlainSettings('alice')).flatMap((pair) => ['-X', pair.join('=')]);
  expect(await run(`ready -b ${one} --connect-to ${two}=${two}`, { args })).toMatchObject({ code: 0 });
  for (const command of ['ready', 'doctor']) {
    const { code, stdout, stderr } = await run(`${command} -b ${one} --connect-to ${two}=${one}`, { args });
    expect([code, stdout + stderr]).toEqual([1, expect.stringMatching(/not\slead\sto\sbroker\s2/)]);
  }
});

test('the connection to a coordinator is verified too, and a corrected tunnel is trusted again', async () => {
  let errorCode: number = ErrorCode.INVALID_REQUEST;
  const override = (api: string) => (api === 'DescribeConfigs' ? { results: [{ errorCode }, { errorCode: 0 }] } : {});
  const [one = '', two = ''] = await twoBrokers({ ...OLD, override });
  const settings = new Map([['bootstrap.servers', one]]).set(CONNECT_TO_SETTING, `${two}=${two}`);
  const client = await KafkaClient.create('admin', settings, { clock });
  onTestFinished(() => client.close());
  await client.fetchMetadata([], clock.nowMs() + 60_000);
  const broker = { id: 2, host: 'localhost', port: Number(two.split(':')[1]), rack: null };
  await expect(client.network.connect({ ...broker, id: 2 ** 31 - 3 })).rejects.toThrow('does not lead to broker 2');
  expect(client.environment.guard?.misrouted.has(2)).toBe(true);
  errorCode = ErrorCode.NONE;
  await client.network.connect(broker);
  expect(client.environment.guard?.misrouted.has(2)).toBe(false);
});
