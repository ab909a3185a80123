/** The tests of the commands for ACLs, users, configs and brokers. */
import { expect, test } from 'vitest';
import { passwordOf } from '../../clients/secured/harness.ts';
import { SCRAM, type SharedCluster, SOON } from './harness.ts';

export function testAdminCommands(shared: () => SharedCluster, version: string): void {
  test("acls creates and deletes ACLs that Apache's tool lists, and lists those of that tool", async () => {
    const kafka = shared();
    const listed = () => kafka.apache('acls', '--list --principal User:bob');
    await kafka.ottla(
      'acls create --allow-principal bob --operation read --topic shop. --resource-pattern-type prefixed',
    );
    await kafka.ottla('acls create --deny-principal bob --operation alter --cluster --deny-host 192.0.2.1');
    await expect
      .poll(listed, SOON)
      .toMatch(
        /CLUSTER, name=kafka-cluster.*\s+\(principal=User:bob, host=192.0.2.1, operation=ALTER, permissionType=DENY/,
      );
    expect(await listed()).toMatch(
      /TOPIC, name=shop\., patternType=PREFIXED.*\s+\(principal=User:bob, host=\*, operation=READ, permissionType=ALLOW/,
    );
    expect(await kafka.json('acls list --allow-principal team --group team.')).toMatchObject([
      { resourceType: 'GROUP', patternType: 'PREFIXED', operation: 'READ' },
    ]);

    expect(await kafka.ottla('acls delete --deny-principal bob --yes')).toContain('192.0.2.1');
    await expect.poll(listed, SOON).not.toContain('DENY');
    expect(await listed()).toContain('operation=READ');
  });

  test("users creates a user who can authenticate, and deletes it, as Apache's tool confirms", async () => {
    const kafka = shared();
    const described = () => kafka.apache('configs', '--describe --entity-type users');
    await kafka.ottla('users create carol --password-stdin', `${passwordOf('carol')}\n`);
    await expect.poll(described, SOON).toContain(`'carol' are ${SCRAM}`);
    await kafka.addProfile('carol');
    await expect.poll(() => kafka.json('topics --profile carol'), SOON).toEqual([]);
    expect(await kafka.json('users')).toMatchObject([{ user: 'admin' }, { user: 'carol' }, { user: 'team' }]);

    await kafka.ottla('users delete carol');
    await expect.poll(described, SOON).not.toContain('carol');
    await expect.poll(() => kafka.attempt('topics --profile carol'), SOON).toMatchObject({ code: 1 });
  });

  test.each([
    ['topic', 'settings', 'flush.ms'],
    ['broker', '1', 'log.retention.ms'],
    ...(version === '2.8' ? [] : [['group', 'tuned', 'consumer.session.timeout.ms']]),
  ])("configs sets and unsets a config of a %s, as Apache's tool confirms", async (kind, name, config) => {
    const kafka = shared();
    const resource = `--${kind} ${name}`;
    const described = () => kafka.apache('configs', `--describe --entity-type ${kind}s --entity-name ${name}`);
    const shown = () => kafka.json(`configs get ${config} ${resource}`);
    if (kind === 'topic') await kafka.createTopic(name);
    // The value is a long retention for the broker, which must not delete the records of other tests.
    const value = kind === 'broker' ? '86400000' : '50000';
    await kafka.ottla(`configs set ${config}=${value} ${resource}`);
    await expect.poll(described, SOON).toContain(`${config}=${value}`);
    await expect.poll(shown, SOON).toMatchObject([{ name: config, value, source: kind }]);

    await kafka.ottla(`configs unset ${config} ${resource}`);
    await expect.poll(described, SOON).not.toContain(config);
    await expect.poll(shown, SOON).toMatchObject([{ source: 'default' }]);
  });

  test("configs hides secrets, and keeps the broker's reason for an error", async () => {
    const kafka = shared();
    expect(await kafka.json('configs get ssl.keystore.key --broker 1')).toMatchObject([
      { value: null, isSensitive: true, source: 'static' },
    ]);
    expect(await kafka.failure('configs set broker.rack=west --broker 1')).toContain('Cannot update these configs');
    if (version === '2.8') expect(await kafka.failure('configs get --group tuned')).toContain('need Kafka 4.0');
  });

  // An election that moves a leader needs several brokers, which profiles.test.ts has.
  test('topics elect-leaders leaves a preferred leader in place', async () => {
    const kafka = shared();
    await kafka.createTopic('balanced');
    expect(await kafka.json('topics elect-leaders balanced')).toMatchObject([{ leader: 1, elected: false }]);
  });

  test("brokers counts the partitions that Apache's tool describes", async () => {
    const kafka = shared();
    await kafka.createTopic('led');
    const leads = (await kafka.apache('topics', '--describe')).match(/Leader: 1/g)?.length;
    expect(await kafka.json('brokers')).toMatchObject([
      { id: 1, address: kafka.listeners.secured.advertised, rack: 'east', isController: true, leads, follows: 0 },
    ]);
  });
}
