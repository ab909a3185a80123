/** Goal: the doctor names the broker that is missing, and what does not work without it. */

import { expect, test } from 'vitest';
import type { DoctorGroupInfo, RuleContext } from '../../../src/admin/doctor/context.ts';
import { findingsForDisplay } from '../../../src/admin/doctor/display.ts';
import { GROUP_STATUS_RULES } from '../../../src/admin/doctor/rules/group-status.ts';
import { runRules } from '../../../src/admin/doctor/rules/index.ts';
import { createTopics } from '../../../src/client/admin/topics/topic-changes.ts';
import { countReplicas } from '../../../src/local/cluster/status.ts';
import { clusters, settle, THREE_COMBINED } from '../../server/broker/cluster-harness.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { findingOf, foundBy, practice } from './harness.ts';

const clock = fastForwardClock();
const { startAll } = clusters(clock);
const { call } = practice(clock);

test('a stopped broker is reported with its effects on replicas, producers with acks=all, partitions and the quorum', async () => {
  const nodes = await startAll(THREE_COMBINED);
  const addresses = [1, 2].map((id) => nodes.get(id)?.bootstrapServers ?? '').join(',');
  const { client, doctor } = await call(addresses);
  const everywhere = new Map([[0, [1, 2, 3]]]);
  await createTopics(client, [
    { name: 'safe', replicaAssignments: everywhere },
    { name: 'strict', replicaAssignments: everywhere, configs: new Map([['min.insync.replicas', '3']]) },
    { name: 'single', replicaAssignments: new Map([[0, [3]]]) },
    { name: 'impossible', replicaAssignments: new Map([[0, [1]]]), configs: new Map([['min.insync.replicas', '2']]) },
  ]);
  await settle(nodes.values());
  const examine = async () => (await doctor.examine()).findings;
  expect((await examine()).map(({ rule, about }) => [rule, about.topic])).toEqual([
    ['min-insync-above-replicas', 'impossible'],
  ]);

  await nodes.get(3)?.close();
  await settle([1, 2].flatMap((id) => nodes.get(id) ?? []));
  const offline = await findingOf('partition-without-leader', examine);
  expect(offline).toMatchObject({ severity: 'problem', about: { topic: 'single', partition: 0 } });
  expect(offline.sentence).toBe('1 partition is offline (no leader) until broker 3 is back: single-0.');
  const missing = await findingOf('broker-missing', examine);
  expect(missing).toMatchObject({ severity: 'warning', about: { node: 3 } });
  expect(missing.sentence).toMatch(/^Broker 3 is offline: [23] partitions are under-replicated\./);
  const { totals } = await countReplicas(client);
  expect(missing.sentence, 'the status counts as the doctor does').toContain(`: ${totals.underReplicated} partitions`);
  const findings = await examine();
  const strict = findings.find(({ rule, about }) => rule === 'too-few-in-sync' && about.topic === 'strict');
  expect(strict?.sentence).toBe(
    'Topic strict rejects writes with acks=all: 1 partition is below min.insync.replicas=3 without broker 3.',
  );
  expect(strict?.evidence).toEqual([expect.stringMatching(/^strict-0 \(in sync: brokers [12] and [12]\)$/)]);
  const impossible = findings.find(({ about }) => about.topic === 'impossible');
  expect(impossible?.severity, 'the topic takes records').toBe('note');
  expect(impossible?.command).toContain('-c min.insync.replicas=1');
  expect(findings.filter(({ rule }) => rule === 'replica-out-of-sync')).toEqual([]);
  const quorum = await findingOf('controller-missing', examine);
  expect(quorum.sentence).toBe(
    'Controller 3 is offline or lagging: 2 of 3 voters are in sync. If another one fails, the quorum is lost.',
  );
  expect(findingsForDisplay([...findings, quorum]).filter(({ severity }) => severity !== 'note')).toMatchObject([
    {
      rule: 'broker-missing',
      severity: 'problem',
      sentence: `${missing.sentence} ${offline.sentence} ${strict?.sentence}`,
    },
  ]);
});

test("the user's partitions are listed before internal ones", () => {
  const partitions = [{ leader: -1, replicas: [], isr: [] }];
  const topics = new Map(['__consumer_offsets', 'orders'].map((name) => [name, { name, id: name, partitions }]));
  const facts = { cluster: { topics }, prefix: { command: 'ottla', bootstrapServers: '' } } as unknown as RuleContext;
  expect(foundBy('partition-without-leader', facts)).toMatchObject([
    { sentence: expect.stringContaining('orders-0 and __consumer_offsets-0') },
  ]);
});

/** Broker 2 is down. */
function clusterWith(...partitions: { leader: number; replicas: number[]; isr: number[] }[]) {
  return {
    topics: new Map([['orders', { name: 'orders', partitions }]]),
    nodes: new Map([1, 2].map((id) => [id, { id, isFenced: id === 2 }])),
    unresponsive: new Set(),
    minInsyncReplicas: new Map([['orders', 2]]),
  };
}

test.each(['partition-without-leader', 'too-few-in-sync'])('%s suggests starting the broker, for --topic', (rule) => {
  const facts = {
    cluster: clusterWith({ leader: -1, replicas: [2], isr: [] }, { leader: 1, replicas: [1, 2], isr: [1] }),
    prefix: { command: 'ottla', bootstrapServers: '' },
    brokerView: { processes: () => ({ recoveryCommand: (ids: number[]) => `start ${ids}` }) },
  } as unknown as RuleContext;
  expect(foundBy(rule, facts)).toMatchObject([{ about: { topic: 'orders' }, command: 'start 2' }]);
});

test.each([
  ['has not received the record', [1, 2], 5, 2],
  ['has received the record', [1, 2], 6, undefined],
  ['has no partition on that broker', [1], 5, undefined],
])(
  'an offline broker is blamed only if it can be the cause: a stalled consumer %s',
  (_, replicas, sentOffset, node) => {
    const place = { topic: 'orders', partition: 0, offset: 5 };
    const status = { group: 'g', rule: 'group-stands-still', severity: 'warning', place, client: null, command: null };
    const partitions = [{ ...place, memberId: 'm', fetchHistories: [{ closedMs: null, sentOffset }] }];
    const facts = {
      cluster: clusterWith({ leader: 1, replicas, isr: [1] }),
      statuses: new Map([['g', status]]),
      evidence: [{ groupId: 'g', history: {}, partitions }],
    } as unknown as RuleContext;
    const findings = runRules(facts, { groupId: 'g' } as DoctorGroupInfo, GROUP_STATUS_RULES);
    expect(findings.map(({ about }) => about.node)).toEqual([node]);
  },
);
