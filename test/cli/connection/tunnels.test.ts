/** Goal: --connect-to reaches a cluster whose advertised addresses are out of reach, and every command suggests it. */
import { createServer as createHttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { parseTunnels, serverNameOf, tunnelsIn, tunnelTo } from '../../../src/common/network/tunnels.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { getJson } from '../../../src/http/client.ts';
import { startBroker } from '../../../src/testing/start-broker.ts';
import { FakeCluster } from '../../client/fake-cluster.ts';
import { certified, stores } from '../../server/broker/tls/harness.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { twoBrokers } from '../../support/two-brokers.ts';
import { wordsOf } from '../../support/words.ts';

const { addressOf, envWithBrokers, run } = twoBrokers();
/** Nothing listens at these. */
const [ADVERTISED, OTHER] = ['127.0.0.1:1', '127.0.0.1:2'];
let broker: Awaited<ReturnType<typeof startBroker>>;
let local = '';
const runLine = (line: string, env = envWithBrokers()) => run(wordsOf(line), { env, stdin: 'a\n' });

sharedSetup(async () => {
  broker = await startBroker({ topics: ['orders'], config: { 'advertised.listeners': `PLAINTEXT://${ADVERTISED}` } });
  local = `127.0.0.1:${broker.port}`;
  return () => broker.close();
});

describe('the option', () => {
  test.each([
    ['kafka:9092', 'Use ADVERTISED_HOST:PORT=LOCAL_HOST:PORT'],
    ['kafka=localhost:1', 'The advertised address must be HOST:PORT'],
    ['kafka:9092=::1:1', 'The local address must be in brackets'],
    ['kafka:9092=localhost:65536', 'The local port must be from 1 to 65535'],
    ['kafka:9092=a:1,KAFKA:9092=a:2', 'has two local addresses'],
  ])('rejects %s', async (text, reason) => {
    expect(parseTunnels(text)).toContain(reason);
    for (const command of ['topics', 'kafka-topics --list', 'profile add p -b a:1']) {
      const { code, stderr } = await runLine(`${command} --connect-to ${text}`);
      expect([code, stderr.replaceAll('\n', ' ')]).toEqual([1, expect.stringContaining(reason)]);
    }
  });

  test('matches any spelling of an address, and keeps the advertised name for TLS', () => {
    const tunnels = tunnelsIn('[fd00:0::1]:9092=[::1]:1,Kafka.example:9092=localhost:2');
    expect(tunnelTo(tunnels, { host: 'fd00::1', port: 9092 })).toEqual({ host: '::1', port: 1 });
    expect(tunnelTo(tunnels, { host: 'kafka.example.', port: 9092 })?.port).toBe(2);
    expect(tunnelTo(tunnels, { host: 'kafka.example', port: 9093 })).toBeUndefined();
    expect(serverNameOf(tunnels, { host: '127.0.0.1', port: 2 })).toBe('Kafka.example');
  });
});

describe('with a tunnel', () => {
  test('records go in and out, and the bootstrap name is not looked up', async () => {
    const options = `-b kafka.invalid:9092 --connect-to kafka.invalid:9092=${local} --connect-to ${ADVERTISED}=${local}`;
    expect((await runLine(`produce orders ${options}`)).code).toBe(0);
    expect(await runLine(`${options} consume orders -e`)).toMatchObject({ code: 0, stdout: 'a\n', stderr: '' });
    expect(await runLine(`kafka-get-offsets --topic orders ${options}`)).toMatchObject({ stdout: 'orders:0:1\n' });
    expect(await runLine(`ready ${options}`)).toMatchObject({ code: 0, stderr: '' });
    expect((await runLine(`doctor --json ${options}`)).stdout).not.toContain('broker-silent');
  });

  test('the doctor reaches the HTTP side of a broker that does not know its advertised name', async () => {
    const address = { host: 'kafka.invalid', port: 9092 };
    const route = { tunnels: tunnelsIn(`kafka.invalid:9092=${addressOf('left')}`) };
    expect(await getJson({ address, route, clock: systemClock }, '/_/doctor', 60_000)).toMatchObject({ status: 200 });
  });

  test('a profile keeps it, stays writable, and the option wins over it', async () => {
    const env = envWithBrokers();
    await runLine(`profile add far -b ${local} --connect-to ${ADVERTISED}=${local}`, env);
    expect((await runLine('profile list', env)).stdout).toContain(`${ADVERTISED}=${local}`);
    await runLine('profile use far', env);
    expect((await runLine('topics create kept', env)).code).toBe(0);
    expect((await runLine('consume kept -e', env)).code).toBe(0);
    const { code, stderr } = await runLine(`consume kept -e --connect-to ${ADVERTISED}=${OTHER}`, env);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`connection refused at ${OTHER}). Start the tunnels`)]);
  });

  test('to another cluster, nothing is written', async () => {
    const { code, stderr } = await runLine(
      `produce orders -b ${local} --connect-to ${ADVERTISED}=${addressOf('left')}`,
    );
    expect([code, stderr]).toEqual([1, expect.stringMatching(/belongs to cluster .* --connect-to 127.0.0.1:1=/)]);
    expect((await runLine(`consume orders -e -b ${addressOf('left')}`)).stdout).toBe('');
  });

  test('the schema registry gets its own name as the host', async () => {
    const hosts = new Set<string | undefined>();
    const server = createHttpServer(({ headers }, response) => {
      hosts.add(headers.host);
      response.writeHead(404).end('{"error_code":40401}');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const tunnel = `registry.invalid:80=127.0.0.1:${(server.address() as AddressInfo).port}`;
    await runLine(
      `schemas list -b ${addressOf('left')} --schema-registry http://registry.invalid --connect-to ${tunnel}`,
    );
    expect([...hosts]).toEqual(['registry.invalid']);
  });
});

describe('TLS through a tunnel', () => {
  let secured: SecuredBroker;
  sharedSetup(async () => {
    const key = certified('CN=server', { hosts: ['kafka.test', 'other.test'] });
    const advertised = 'PLAINTEXT://localhost:0,LOGIN://localhost:0,SSL://kafka.test:9093';
    secured = await SecuredBroker.start({ ...stores(key), 'advertised.listeners': advertised }, ['SSL']);
    return () => secured.close();
  });
  const line = (command: string, name: string): string => {
    const settings = secured.settingsFile({ 'security.protocol': 'SSL', ...stores(undefined) });
    return `${command} -b ${name}:9093 --connect-to ${name}:9093=${secured.address('SSL')} --command-config ${settings}`;
  };

  test('verifies the advertised name, which the local address does not have', async () => {
    expect(await runLine(line('produce orders --create', 'kafka.test'))).toMatchObject({ code: 0, stderr: '' });
    const local = line('consume orders -e', 'kafka.test').replace('-b kafka.test:9093', `-b ${secured.address('SSL')}`);
    expect(await runLine(local)).toMatchObject({ code: 0, stdout: 'a\n' });
  });

  test.each(['topics', 'produce orders', 'consume orders', 'ready'])('%s names a wrong host', async (command) => {
    const { code, stderr } = await runLine(line(command, 'wrong.test'));
    const cause = 'the certificate is for kafka.test, other.test, not for wrong.test';
    expect([code, stderr]).toEqual([1, expect.stringContaining(cause)]);
  });
});

describe('without a tunnel', () => {
  test.each(['produce orders', 'consume orders -e', 'consume orders -e -g g', 'ready', 'doctor'])(
    '%s fails, and suggests one',
    async (command) => {
      const { code, stderr } = await runLine(`${command} -b ${local}`);
      expect([code, stderr]).toEqual([1, expect.stringContaining(`add: --connect-to ${ADVERTISED}=${local}\n`)]);
      expect(stderr).not.toContain('trying again');
    },
  );

  test('a call that any broker serves still works', async () => {
    expect((await runLine(`topics create direct -b ${local}`)).code).toBe(0);
    const { code, stdout } = await runLine(`kafka-topics --list --bootstrap-server ${local}`);
    expect([code, stdout]).toEqual([0, expect.stringContaining('direct\n')]);
  });

  test.each([
    ['are all out of reach', false],
    ['are one dead broker and a live one', true],
  ])(
    'tunnels are suggested only when no broker is reachable: two advertised addresses that %s',
    async (_what, isOneAlive) => {
      const cluster = await FakeCluster.start(2);
      onTestFinished(() => cluster.close());
      const brokers = [1, isOneAlive ? cluster.broker(2).port : 2].map((port, i) => ({
        nodeId: i + 1,
        host: '127.0.0.1',
        port,
      }));
      for (const fake of cluster.brokers)
        fake.on(metadataRequest, metadataResponse, () => ({ ...cluster.metadata([]), brokers }));
      const { code, stderr } = await runLine(`ready -b ${cluster.broker(1).address}`);
      const options = `--connect-to ${ADVERTISED}=localhost:PORT1 --connect-to ${OTHER}=localhost:PORT2`;
      expect([code, stderr]).toEqual(isOneAlive ? [0, ''] : [1, expect.stringContaining(options)]);
    },
  );
});

// Only the usual spellings of this machine are probed before the client connects.
test.each(['topics', 'topics create t', 'produce t', 'consume t', 'groups', 'ready', 'doctor'])(
  "%s ends at its client's refused connection",
  async (command) => {
    const { stdout, stderr } = await runLine(`${command} -b LOCALHOST:1 --json -X default.api.timeout.ms=600000`);
    expect(stdout + stderr).toContain('"BROKER_UNREACHABLE"');
  },
);
