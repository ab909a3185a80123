/** Goal: a killed consumer blocks no reset, deletion or restart on a broker with persistent data, and no other member is removed. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, type TestContext, test } from 'vitest';
import { planGroupDeletion } from '../../../../src/admin/operations/delete-groups.ts';
import type { AdminContext } from '../../../../src/admin/operations/outcome.ts';
import { applyReset } from '../../../../src/admin/operations/reset-group.ts';
import { parseHostPort } from '../../../../src/client/connections/bootstrap.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../../src/common/protocol/messages/14-sync-group.ts';
import { httpConnectOptionsOf } from '../../../../src/http/client.ts';
import { type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { adminContextOf } from '../../../../src/services/web-ui/changes.ts';
import type { WebUiContext } from '../../../../src/services/web-ui/context.ts';
import { planResetFromBody } from '../../../../src/services/web-ui/groups/offset-reset.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { type GroupProtocol, joinAs, sendJoinGroup } from '../../../support/killable-member.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { removeTempDir } from '../../../support/processes.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';

const RESET = 'groups reset g -t t --to start -y';
const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': true,
  'offsets.topic.num.partitions': 1,
};

async function setUp({ onTestFinished }: TestContext, options: StartBrokerOptions = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-'));
  const config = { 'offsets.topic.num.partitions': 1, 'share.coordinator.state.topic.num.partitions': 1 };
  const topics = [{ name: 't', records: ['a', 'b'] }];
  const start = () => startBroker({ dataDir, topics, config, keepAlive: true, page: true, ...options });
  let broker = await start();
  onTestFinished(async () => {
    await broker.close();
    removeTempDir(dataDir);
  });
  const ottla = ottlaWith(() => ({ defaultAddress: broker.bootstrapServers }));
  const overview = async (groupId: string) => JSON.parse((await ottla(`groups ${groupId} --json`)).stdout)[0];
  return {
    ottla,
    overview,
    broker: () => broker,
    member: (protocol: GroupProtocol, groupId = 'g', instanceId?: string) =>
      joinAs(protocol, broker.bootstrapServers, groupId, 't', instanceId),
    memberIds: async (groupId = 'g'): Promise<string[]> =>
      (await overview(groupId)).members.map(({ memberId }: { memberId: string }) => memberId),
    async client() {
      const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
      onTestFinished(() => client.close());
      return client;
    },
    async restart() {
      await broker.close();
      broker = await start();
    },
  };
}

describe.concurrent('a group with a killed member', () => {
  for (const protocol of ['classic', 'consumer', 'share'] as const) {
    test(`is reset and deleted, and its neighbor keeps its member: ${protocol}`, async (context) => {
      const { ottla, member, memberIds, overview } = await setUp(context);
      const neighbor = await member(protocol, 'g2');
      await neighbor.kill();
      await (await member(protocol)).kill();
      expect(await ottla(RESET)).toMatchObject({ code: 0 });
      expect(await overview('g')).toMatchObject({ members: [], partitions: [{ committed: 0 }] });
      await (await member(protocol)).kill();
      expect(await ottla('groups delete g')).toMatchObject({ code: 0, stdout: 'Deleted group g.\n' });
      expect(await memberIds('g2')).toEqual([neighbor.memberId]);
    });

    test(`has no member after a clean restart, unlike a group with a live one: ${protocol}`, async (context) => {
      const { member, memberIds, restart } = await setUp(context);
      const live = await member(protocol, 'live');
      await (await member(protocol)).kill();
      await restart();
      await until('the member is gone', async () => (await memberIds()).length === 0, 20_000);
      expect(await memberIds('live')).toEqual([live.memberId]);
    });
  }

  test('loses only that member in a restart, although the other one has not rejoined', async (context) => {
    const { member, memberIds, restart, broker } = await setUp(context);
    const killed = await member('classic');
    const live = await connectTo(broker().bootstrapServers);
    const joining = sendJoinGroup(live, 'g');
    await until('the second member waits', async () => (await memberIds()).length === 2);
    const { generationId } = await sendJoinGroup(killed.connection, 'g', killed.memberId);
    const { memberId } = await joining;
    const sync = { groupId: 'g', generationId, memberId: killed.memberId };
    await killed.connection.send(syncGroupRequest, syncGroupResponse, 2, sync);
    await killed.kill();
    await restart();
    await until('a member is gone', async () => (await memberIds()).length < 2);
    expect(await memberIds()).toEqual([memberId]);
  });

  test("keeps it when it is only looked at, and for Kafka's tools", async (context) => {
    const { ottla, member, memberIds, broker } = await setUp(context);
    const killed = await member('classic');
    await killed.kill();
    // The removal in another group shows that the grace period is over.
    await (await member('classic', 'g2')).kill();
    expect(await ottla('groups delete g2')).toMatchObject({ code: 0 });
    const lines = {
      'groups reset g --to start --dry-run': 0,
      'groups reset g --to start': 1,
      'groups reset g --to 99 -y': 1,
      'groups delete g missing': 1,
      'groups g': 0,
    };
    for (const [line, code] of Object.entries(lines)) expect(await ottla(line), line).toMatchObject({ code });
    await ottla('doctor');
    const body = JSON.stringify({ topic: null, partition: null, to: { kind: 'earliest' } });
    const preview = await fetch(`${broker().url}/_/groups/g/offsets/preview`, { method: 'POST', body });
    expect(await preview.json()).toMatchObject([{ from: 1, to: 0 }]);
    const reset = await ottla('kafka-consumer-groups --group g --reset-offsets --all-topics --to-earliest --execute');
    const deletion = await ottla('kafka-consumer-groups --group g --delete');
    expect(reset.stdout + reset.stderr).toContain('the current state is Stable');
    expect(deletion.stdout + deletion.stderr).toContain('GroupNotEmptyException');
    expect(await memberIds()).toEqual([killed.memberId]);
    expect((await fetch(`${broker().url}/_/groups/g`, { method: 'DELETE' })).status).toBe(200);
  });

  for (const [other, instanceId, hint] of [
    ['connected', undefined, 'Stop the running ones first.'],
    ['static', 'worker', 'They are not connected, but one stays until its session expires'],
  ] as const) {
    test(`keeps all members when another one is ${other}`, async (context) => {
      const { ottla, member, memberIds } = await setUp(context);
      const [killed, second] = [await member('consumer'), await member('consumer', 'g', instanceId)];
      const dead = await member('consumer', 'dead');
      if (other === 'static') await second.kill();
      await Promise.all([killed.kill(), dead.kill()]);
      for (const line of [RESET, 'groups delete g', 'groups delete dead g']) {
        const { code, stderr } = await ottla(line);
        expect([code, stderr]).toEqual([1, expect.stringContaining(`so nothing was changed. ${hint}`)]);
      }
      expect([await memberIds(), await memberIds('dead')].map(({ length }) => length)).toEqual([2, 1]);
    });
  }

  test('is not blocked in the web UI, unlike a group with a live one', async (context) => {
    const { member, broker } = await setUp(context);
    await member('consumer', 'live');
    await (await member('consumer')).kill();
    for (const [groupId, obstacle] of Object.entries({ g: null, live: 'connected' })) {
      const stream = await EventReader.open(`${broker().url}/_/groups/${groupId}/live`);
      expect(await stream.next('group').finally(() => stream.close())).toMatchObject({ obstacle });
    }
  });

  test('is deleted by the web UI of another broker', async (context) => {
    const { member, broker, client } = await setUp(context);
    await (await member('consumer')).kill();
    const admin = await client();
    const route = await httpConnectOptionsOf(admin);
    const target = { address: parseHostPort(broker().bootstrapServers), route, clock: systemClock };
    const other = { broker: { node: { nodeId: 99 } }, httpTargetOf: () => target } as unknown as WebUiContext;
    const plan = await planGroupDeletion(adminContextOf(other, admin), ['g']);
    expect(await plan.apply()).toMatchObject([{ outcome: 'done' }]);
  });

  test('blocks a change on a broker that does not know the removal', async (context) => {
    const { member, client } = await setUp(context);
    await (await member('consumer')).kill();
    const removeDeadMembers = () => Promise.reject(new KafkaError('UNKNOWN_SERVER_ERROR', 'there is no operation'));
    await expect(planGroupDeletion({ client: await client(), removeDeadMembers }, ['g'])).rejects.toThrow('1 member');
  });

  test('changes nothing when it comes back after the check', async (context) => {
    const { ottla, member, client, overview } = await setUp(context);
    await member('consumer');
    expect(await ottla('groups reset empty --create -t t --to start -y')).toMatchObject({ code: 0 });
    const admin: AdminContext = {
      client: await client(),
      removeDeadMembers: async (_, { isDryRun }) => (isDryRun ? null : 'connected'),
    };
    const refused = { outcome: 'refused', failure: { message: expect.stringContaining('has 1 member') } };
    const reset = await planResetFromBody(admin, 'g', { topic: null, partition: null, to: { kind: 'earliest' } });
    expect(await applyReset(admin, reset)).toMatchObject(refused);
    const deletion = await planGroupDeletion(admin, ['g', 'empty']);
    expect(await deletion.apply()).toMatchObject([refused, { outcome: 'refused' }]);
    expect(await overview('empty')).toMatchObject({ partitions: [{ committed: 0 }] });
  });

  test('keeps it when the deletion of another group is denied', async (context) => {
    const { ottla, member, client } = await setUp(context, { config: AUTHORIZER });
    await (await member('consumer')).kill();
    const deny = 'kafka-acls --add --group g2 --operation Describe --allow-principal User:ANONYMOUS';
    for (const line of ['groups reset g2 --create -t t --to start -y', deny])
      expect(await ottla(line), line).toMatchObject({ code: 0 });
    const dryRuns: boolean[] = [];
    const removeDeadMembers: AdminContext['removeDeadMembers'] = async (_, { isDryRun }) => {
      dryRuns.push(isDryRun);
      return null;
    };
    const plan = await planGroupDeletion({ client: await client(), removeDeadMembers }, ['g', 'g2']);
    expect([await plan.apply(), dryRuns]).toMatchObject([[{ outcome: 'refused' }, { outcome: 'refused' }], [true]]);
  });

  test('is not reset with likeKafka', async (context) => {
    const { ottla, member } = await setUp(context, { likeKafka: true, config: {} });
    await (await member('consumer')).kill();
    expect(await ottla(RESET)).toMatchObject({ code: 1, stderr: expect.stringContaining('A killed member stays') });
  });

  for (const allowControl of [false, true]) {
    test(`gets only hints that the broker accepts; allowControl: ${allowControl}`, async (context) => {
      const { ottla, member, broker } = await setUp(context, { allowControl });
      await broker().fault({ api: 'Produce', delayMs: 1 });
      await (await member('classic')).kill();
      const hinted = async () =>
        (await broker().doctor()).filter(({ rule }) => rule === 'member-dead' || rule === 'fault');
      await until('the member counts as dead', async () => (await hinted()).length === 2);
      expect(JSON.stringify(await hinted())).toContain('until the application starts again');
      const commands = (await hinted()).flatMap(({ command }) => command ?? []);
      expect(commands).toHaveLength(allowControl ? 2 : 0);
      expect((await ottla('groups g')).stdout.includes('force expire-member')).toBe(allowControl);
      for (const command of commands)
        expect(await ottla(command.slice(command.search(/force|fault/))), command).toMatchObject({ code: 0 });
    });
  }
});
