/** Goal: when a broker is lost, `ottla topics` and `ottla groups` show what the others know, agree, and change nothing in part. */
import { expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { clusters, settle } from '../../../server/broker/cluster-harness.ts';
import { fastForwardClock } from '../../../support/fast-forward-clock.ts';
import { ottlaWith } from '../../../support/ottla.ts';

const clock = fastForwardClock();
const { startAll } = clusters(clock);

test.each([
  ['has died, and is still in the metadata', 'false', 'Broker 2 does not answer', false],
  ['has died, and whose port leads to another cluster now', 'false', 'Broker 2 does not answer', true],
  ['has left', 'true', 'No broker leads orders-1', false],
])('a broker that %s is named, and no offset is changed', async (_, isClean, remark, isPortTaken) => {
  const properties = { 'controlled.shutdown.enable': isClean, 'broker.session.timeout.ms': '3600000' };
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller', properties },
    { id: 2, roles: 'broker', properties },
  ]);
  const ottla = ottlaWith({ defaultAddress: nodes.get(1)?.bootstrapServers, clock });
  await ottla('topics --create --topic __consumer_offsets --replica-assignment 1');
  await ottla('topics --create --topic orders --replica-assignment 1,2');
  await settle(nodes.values());
  for (const partition of [0, 1]) await ottla(`produce orders -p ${partition}`, { stdin: 'a\nb\n' });
  await ottla('groups reset billing --create -t orders --to start -y');
  const port = nodes.get(2)?.port() ?? 0;
  await nodes.get(2)?.close();
  const stranger = isPortTaken ? await startBroker({ port }) : undefined;
  onTestFinished(() => stranger?.close());
  await settle([1].flatMap((id) => nodes.get(id) ?? []));

  const rejections = await Promise.all(
    ['topics empty orders', 'groups reset billing --to end -y'].map((line) => ottla(line)),
  );
  for (const rejection of rejections)
    expect(rejection).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/no leader answers for orders-1, so nothing was \w+: broker 2 does not answer/),
    });
  expect(await ottla('topics create copies -r 1')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^Created/),
  });
  expect((await stranger?.topics()) ?? []).toEqual([]);
  expect((await ottla('topics alter copies -r 2')).stderr).toContain(
    '2 replicas need 2 brokers, and the cluster has 1',
  );
  const [topics, groups] = await Promise.all([ottla('topics'), ottla('groups')]);
  expect(topics.stdout).toMatch(/^orders +2 +- .* billing \(2 or more behind\)$/m);
  expect(topics.stderr).toContain(remark);
  expect(groups.stdout).toMatch(/^billing +classic +0 +2 or more +orders /m);
});

test('a member reaches a coordinator whose port the user has not named', async () => {
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller' },
    { id: 2, roles: 'broker' },
  ]);
  const ottla = ottlaWith({ address: nodes.get(1)?.bootstrapServers, clock });
  await ottla('topics --create --topic __consumer_offsets --replica-assignment 2');
  await ottla('topics create orders');
  await settle(nodes.values());
  await ottla('produce orders', { stdin: 'tea\n' });
  expect((await ottla('consume orders -g billing -n 1')).stdout).toBe('tea\n');
});
