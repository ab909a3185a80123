/** Goal: the check of a port holds on unusual networks, each in a Linux namespace of its own. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { Machine, NETWORK_PROGRAMS, OTTLA } from './containers/network.ts';

describe.skipIf(isMissing(...NETWORK_PROGRAMS))('a fixed port', () => {
  let directory: string;
  let machine: Machine;
  beforeEach(async () => {
    directory = createTempDir();
    machine = await Machine.create(directory);
  });
  afterEach(async () => {
    await machine.close();
    removeTempDir(directory);
  });

  const serve = (port: number) => [...OTTLA, 'serve', '--ephemeral', '--until-stdin-ends', '--port', String(port)];

  test.each([
    ['when the check connects to itself', 'echo 40000 40000 > /proc/sys/net/ipv4/ip_local_port_range'],
    ['without IPv6', 'echo 1 > /proc/sys/net/ipv6/conf/lo/disable_ipv6'],
    [
      'when a packet filter drops the check',
      `nft 'add table ip t; add chain ip t c { type filter hook output priority 0; }; add rule ip t c tcp dport 40000 drop'`,
    ],
  ])('is free %s', async (_, setup) => {
    await machine.shell(setup);
    const broker = machine.start(serve(40_000));
    await broker.untilPrinted(/ready on 127.0.0.1:40000/);
    expect((await broker.stop()).code).toBe(0);
  });

  test('is in use when it is forwarded to another broker, although nothing has bound it', async () => {
    const other = machine.start(serve(9093));
    try {
      await other.untilPrinted(/ready/);
      await machine.shell(
        `nft 'add table ip t; add chain ip t c { type nat hook output priority -100; }; add rule ip t c tcp dport 9092 redirect to :9093'`,
      );
      expect(await machine.run(serve(9092))).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('cannot listen on 127.0.0.1:9092: the port is in use'),
      });
    } finally {
      await other.stop();
    }
  });
});
