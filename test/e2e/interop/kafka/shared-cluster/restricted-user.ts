/** The tests of a user who may read, write and describe only the names that start with `team.`. */
import { beforeAll, describe, expect, test } from 'vitest';
import type { SharedCluster } from './harness.ts';

export function testRestrictedUser(shared: () => SharedCluster): void {
  describe('a user with rights on one prefix', () => {
    beforeAll(async () => {
      const kafka = shared();
      for (const topic of ['team.orders', 'private']) await kafka.createTopic(topic);
      await kafka.ottla('produce team.orders --profile team', 'a\nb\nc\n');
      await kafka.ottla('consume team.orders -g team.billing -n 2 --profile team');
      await kafka.ottla('consume team.orders -g auditors -n 1');
    }, 240_000);

    test('sees its own topics and groups', async () => {
      const kafka = shared();
      expect(await kafka.apache('consumer-groups', '--describe --group team.billing')).toMatch(/team.orders +0 +2 +3 /);
      expect(await kafka.json('topics --profile team')).toMatchObject([
        { topic: 'team.orders', records: 3, readBy: [{ group: 'team.billing', lag: 1 }] },
      ]);
      expect(await kafka.json('groups --profile team')).toMatchObject([{ group: 'team.billing', lag: 1 }]);
    });

    test('gets the missing permission for each value that is unknown', async () => {
      const kafka = shared();
      const { code, stdout, stderr } = await kafka.attempt('topics describe team.orders -c --profile team');
      expect([code, stdout]).toEqual([0, expect.stringContaining('retention unknown')]);
      expect(stdout + stderr).toContain('DescribeConfigs');
      const unavailable = {
        configs: expect.stringContaining('DescribeConfigs'),
        size: expect.stringContaining('Describe on the cluster'),
      };
      expect(await kafka.json('topics describe team.orders --profile team')).toMatchObject([
        { retentionMs: null, sizeBytes: null, unavailable },
      ]);
      expect(await kafka.ottla('doctor --profile team')).toContain('not authorized to describe the whole cluster');
      expect(await kafka.json('brokers --profile team')).toMatchObject([{ id: 1, leads: 1, isPartial: true }]);
    });

    test.each([
      ['acls', 'Describe on the cluster'],
      ['users', 'Describe on the cluster'],
      ['configs get --topic team.orders', 'DescribeConfigs on topic team.orders'],
      ['configs get --broker 1', 'DescribeConfigs on the cluster'],
      ['configs set flush.ms=5 --topic team.orders', 'AlterConfigs on topic team.orders'],
      ['acls create --allow-principal team --operation all --cluster', 'Alter on the cluster'],
      ['users create eve --password-stdin', 'Alter on the cluster'],
      ['topics describe private', 'ACLs'],
      ['topics delete team.orders', /authoriz|permission/i],
      ['produce private', /authoriz|permission/i],
      ['consume team.orders -g auditors -n 1', /authoriz|permission/i],
    ])('is told why %s fails', async (line, reason) => {
      expect(await shared().failure(`${line} --profile team`, 'text\n')).toMatch(reason);
    });
  });
}
