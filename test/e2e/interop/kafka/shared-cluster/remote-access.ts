/** The tests of tunnels, and of the requests that commands send. */
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../../src/client/admin/groups/group-offsets.ts';
import { unwrapResults } from '../../../../../src/client/results.ts';
import { withAdmin } from '../../../../services/test-api/seeds/harness.ts';
import { DelayingProxy, type Traffic } from '../../../../support/delaying-proxy.ts';
import { PATIENCE, type SharedCluster, SOON } from './harness.ts';

export function testTunnels(shared: () => SharedCluster): void {
  test('a profile with --connect-to reaches an advertised name that does not resolve, and TLS verifies that name', async () => {
    const kafka = shared();
    const { bound, advertised } = kafka.listeners.named;
    const credentials = '--command-config admin.properties';
    await kafka.ottla(`profile add tunnel -b ${bound} --connect-to ${advertised}=${bound} ${credentials}`);
    await kafka.ottla('topics create tunneled --profile tunnel');
    await expect.poll(() => kafka.apache('topics', '--list'), SOON).toContain('tunneled');
    await kafka.ottla('produce tunneled --profile tunnel', 'a\nb\n');
    expect(await kafka.readWithApache('tunneled', 0, 2)).toBe('a\nb\n');
    expect(await kafka.ottla('consume tunneled -g remote -n 1 --profile tunnel')).toBe('a\n');
    expect(await kafka.json('groups remote --profile tunnel')).toMatchObject([{ lag: 1 }]);
    await kafka.ottla('doctor --profile tunnel');

    const otherName = `-b other.invalid:9093 --connect-to other.invalid:9093=${bound}`;
    expect(await kafka.failure(`topics ${otherName} ${credentials}`)).toMatch(/SSL|TLS|certificate/);
  });

  test('commands suggest the option when the advertised port is closed, and work with it', async () => {
    const kafka = shared();
    const { bound, advertised } = kafka.listeners.forwarded;
    const option = `--connect-to ${advertised}=${bound}`;
    await kafka.createTopic('forwarded');
    for (const command of ['produce forwarded', 'consume forwarded -e', 'topics', 'groups', 'doctor']) {
      const { stdout, stderr } = await kafka.attempt(`${command} -b ${bound}`, 'lost\n');
      expect(stdout + stderr, command).toContain(option);
    }
    await kafka.ottla(`produce forwarded -b ${bound} ${option}`, 'a\n');
    expect(await kafka.ottla(`consume forwarded -e -b ${bound} ${option}`)).toBe('a\n');
  });
}

const GROUPS = Array.from({ length: 100 }, (_, index) => `many-${index}`);

export function testRequestCounts(shared: () => SharedCluster, version: string): void {
  async function counted(line: string, input?: string): Promise<{ stdout: string; requests: Traffic['requests'] }> {
    const proxy = await DelayingProxy.start(shared().listeners.inner.advertised);
    onTestFinished(() => proxy.close());
    const settings = Object.entries(PATIENCE).map(([name, value]) => `-X ${name}=${value}`);
    const stdout = await shared().ottla([line, '-b', proxy.bootstrap, ...settings].join(' '), input);
    return { stdout, requests: proxy.takeTraffic().requests };
  }

  const lagsIn = (json: string): unknown[] =>
    (JSON.parse(json) as { group: string; lag: unknown }[]).flatMap(({ group, lag }) =>
      GROUPS.includes(group) ? [lag] : [],
    );

  describe(`with ${GROUPS.length} groups`, () => {
    beforeAll(async () => {
      const kafka = shared();
      await kafka.createTopic('popular');
      await kafka.ottla('produce popular', 'a\nb\nc\n');
      await withAdmin({ bootstrapServers: kafka.listeners.inner.advertised }, async (client) => {
        for (const group of GROUPS)
          unwrapResults(
            await alterConsumerGroupOffsets(client, group, [{ topic: 'popular', partition: 0, offset: 1 }]),
          );
      });
    }, 240_000);

    test('groups knows every lag, and looks up no coordinator', async () => {
      const { stdout, requests } = await counted('groups --json');
      expect(lagsIn(stdout)).toEqual(GROUPS.map(() => 2));
      expect(requests).toMatchObject({ ListGroups: 1, DescribeGroups: 1 });
      expect(requests.FindCoordinator).toBeUndefined();
    });

    // Kafka 2.8 stalls on requests that wait in its TLS buffer (KAFKA-13559), so they are paced.
    test('groups knows every lag over TLS, too', async () => {
      expect(lagsIn(await shared().ottla('groups --json'))).toEqual(GROUPS.map(() => 2));
    });

    test.each(['topics', 'topics describe popular', 'doctor'])('%s batches what the release allows', async (line) => {
      const { OffsetFetch = 0, FindCoordinator, ListGroups, DescribeGroups } = (await counted(line)).requests;
      expect({ FindCoordinator, ListGroups, DescribeGroups }).toEqual({ ListGroups: 1, DescribeGroups: 1 });
      // Before Kafka 3.0, OffsetFetch takes one group. Up to 50 groups are also asked for offsets in open transactions.
      expect(OffsetFetch).toBeLessThanOrEqual(version === '2.8' ? GROUPS.length + 60 : 2);
    });
  });

  test('produce needs few requests for one record', async () => {
    await shared().createTopic('single');
    // A broker fetches its first producer ids on demand, and meanwhile asks the client to retry.
    await shared().ottla('produce single', 'first\n');
    const { requests } = await counted('produce single', 'second\n');
    expect(requests).toMatchObject({ InitProducerId: 1, Produce: 1 });
    expect(requests.Metadata).toBeLessThanOrEqual(2);
  });
}
