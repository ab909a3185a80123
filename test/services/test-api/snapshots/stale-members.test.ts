/** Goal: a member that an earlier test has left satisfies no wait, and an application that has joined late still does. */
import { describe, type TestContext, test } from 'vitest';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../../src/common/protocol/messages/10-find-coordinator.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { type Protocol, ScriptedMember } from './scripted-member.ts';

/** Long enough for a probe, and for the time after which a polled member counts. */
const LONG_ENOUGH = { timeoutMs: 3000 };

async function setUp({ onTestFinished }: TestContext, protocol: Protocol) {
  const broker: Broker = await startBroker({ topics: ['news'] });
  const members: ScriptedMember[] = [];
  onTestFinished(async () => {
    await Promise.all(members.map((member) => member.close()));
    await broker.close();
  });
  const connect = async (): Promise<ScriptedMember> => {
    const member = await ScriptedMember.connect(broker.bootstrapServers, protocol, 'readers', 'news');
    members.push(member);
    await member.connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: 'readers' });
    return member;
  };
  const join = async (member?: ScriptedMember): Promise<ScriptedMember> => {
    const joining = member ?? (await connect());
    joining.start();
    await broker.waitForGroup('readers', LONG_TIMEOUT);
    return joining;
  };
  return { broker, connect, join };
}

describe.concurrent.each<Protocol>(['classic', 'consumer'])('with the %s protocol', (protocol) => {
  test('a member that nobody polls satisfies no wait, and the next consumer does', async (context) => {
    const { broker, join } = await setUp(context, protocol);
    const state = await broker.remember();
    (await join()).isPolled = false;
    await broker.restore(state, { keepMembers: true });
    await context
      .expect(broker.waitForGroup('readers', LONG_ENOUGH))
      .rejects.toThrow('A member that an earlier test has left in the group does not count');
    for (const expected of [{ members: 1 }, { lag: 0 }])
      await context.expect(broker.waitForGroup('readers', { ...expected, timeoutMs: 100 })).rejects.toThrow('readers');
    context.expect((await join()).hasPartitions).toBe(true);
  });

  test('an application that has joined late satisfies the waits, and is probed only once', async (context) => {
    const { broker, join } = await setUp(context, protocol);
    const state = await broker.remember();
    const application = await join();
    for (let round = 0; round < 3; round++) {
      await broker.restore(state, { keepMembers: true });
      await broker.waitForGroup('readers', { members: 1, ...LONG_TIMEOUT });
    }
    context.expect(application.assignmentCount).toBe(2);
  });

  test('a consumer that was starting before the test is not probed, because only tests may poll it', async (context) => {
    const { broker, connect, join } = await setUp(context, protocol);
    const consumer = await connect();
    const state = await broker.remember();
    (await join(consumer)).isPolled = false;
    await broker.restore(state, { keepMembers: true });
    await broker.waitForGroup('readers', LONG_TIMEOUT);
    context.expect(consumer.assignmentCount).toBe(1);
  });
});
