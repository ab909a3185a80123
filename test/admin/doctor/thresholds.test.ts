/** Goal: each time threshold of the doctor holds to the millisecond. The evidence is recorded or made up, so no test waits. */
import { describe, expect, test } from 'vitest';
import { AddressCheck } from '../../../src/admin/doctor/addresses.ts';
import type { DoctorGroupInfo, RuleContext } from '../../../src/admin/doctor/context.ts';
import { RULES, runRules } from '../../../src/admin/doctor/rules/index.ts';
import { unexpectedRejections } from '../../../src/admin/inspect/rejections/unexpected.ts';
import type { GroupEvidence, GroupStatus, PartitionEvidence } from '../../../src/admin/inspect/status/types.ts';
import type { BrokerView, ClientProblem, ConnectionView } from '../../../src/server/broker/broker-view.ts';
import type { RejectionSummary } from '../../../src/server/broker/operations.ts';
import { statusAt } from '../../e2e/scenarios/oracle.ts';
import { type Moment, readRecording } from '../../e2e/scenarios/recording.ts';
import { scenarioNamed } from '../../e2e/scenarios/table.ts';
import { ManualClock } from '../../support/clock.ts';
import { foundBy } from './harness.ts';

const prefix = { command: 'ottla', bootstrapServers: '' };

function expectFrom(thresholdMs: number, holdsAfter: (ms: number) => boolean): void {
  expect({ below: holdsAfter(thresholdMs - 1), at: holdsAfter(thresholdMs) }).toEqual({ below: false, at: true });
}

describe('the status of a group', () => {
  type Edit = (evidence: GroupEvidence) => Partial<GroupEvidence>;
  const inPartitions =
    (changes: Partial<PartitionEvidence>): Edit =>
    ({ partitions }) => ({ partitions: partitions.map((partition) => ({ ...partition, ...changes })) });
  const VARIANTS = {
    'as recorded': () => ({}),
    'in Kafka Streams': () => ({ assignor: 'stream' }),
    'without tasks': () => ({ state: 'NotReady' }),
    unassigned: inPartitions({ memberId: null }),
    'without closed fetch connections': inPartitions({ fetchHistories: [] }),
    'without earlier commits': inPartitions({ commitHistory: [] }),
    static: ({ members }) => ({ members: members.map((member) => ({ ...member, isStatic: true })) }),
  } satisfies Record<string, Edit>;

  test.each<[string, keyof typeof VARIANTS, GroupStatus['kind' | 'severity'], number]>([
    ['hangs-kafkajs', 'as recorded', 'standing', 10_000],
    ['hangs-kafkajs', 'as recorded', 'problem', 300_001],
    ['hangs-kafkajs', 'in Kafka Streams', 'standing', 40_000],
    ['hangs-kafkajs', 'unassigned', 'standing', 30_000],
    ['hangs-kafkajs', 'without tasks', 'standing', 5500],
    ['killed-java', 'as recorded', 'dead', 500],
    ['killed-java', 'without closed fetch connections', 'dead', 7000],
    ['killed-java', 'static', 'dead', 15_000],
    ['held-by-a-transaction', 'without earlier commits', 'held', 5500],
    ['held-by-a-transaction', 'as recorded', 'problem', 60_001],
  ])('%s, %s: %s after %i ms', (name, variant, expected, thresholdMs) => {
    const [moment] = readRecording(scenarioNamed(name)).slice(-1) as [Moment];
    const evidence = { ...moment.evidence, ...VARIANTS[variant](moment.evidence) };
    const at = (nowMs: number): GroupStatus => statusAt({ ...moment, evidence: { ...evidence, nowMs } });
    const { sinceMs } = at(evidence.nowMs + thresholdMs);
    expectFrom(thresholdMs, (ms) => {
      const { kind, severity } = at((sinceMs ?? 0) + ms);
      return kind === expected || severity === expected;
    });
  });

  test.each([
    ['crashes-and-closes', 'crashing', 60_000],
    ['storm-classic', 'rebalancing', 15_000],
  ])('%s is no longer %s %i ms after the last member ended', (name, kind, thresholdMs) => {
    const [moment] = readRecording(scenarioNamed(name)).slice(-1) as [Moment];
    const endMs = Math.max(...(moment.evidence.history?.sessions ?? []).map(({ end }) => end?.timeMs ?? 0));
    expectFrom(
      thresholdMs,
      (ms) => statusAt({ ...moment, evidence: { ...moment.evidence, nowMs: endMs + ms } }).kind !== kind,
    );
  });
});

describe('a rejected request', () => {
  const isFinding = (changes: Partial<RejectionSummary>, nowMs: number): boolean => {
    const about = { clientId: 'billing', topic: 'orders', partitions: [0], transactionalId: null, circumstance: null };
    const rejection = { ...about, runCount: 100, runSinceMs: 0, lastMs: nowMs, ...changes } as RejectionSummary;
    return unexpectedRejections([rejection], nowMs).length > 0;
  };

  test.each([
    ['Fetch', 'OFFSET_OUT_OF_RANGE', 10_000],
    ['Produce', 'NOT_LEADER_OR_FOLLOWER', 30_000],
    ['AddPartitionsToTxn', 'CONCURRENT_TRANSACTIONS', 30_000],
    ['OffsetFetch', 'UNSTABLE_OFFSET_COMMIT', 90_000],
    ['Heartbeat', 'REBALANCE_IN_PROGRESS', 330_000],
  ] as const)('%s with %s is a finding after %i ms, and until 10 s after the last error', (api, error, thresholdMs) => {
    expectFrom(thresholdMs, (ms) => isFinding({ api, error }, ms));
    expectFrom(10_001, (ms) => !isFinding({ api, error, lastMs: thresholdMs }, thresholdMs + ms));
  });

  test("an application's single failed change is a finding after 5 s", () => {
    expectFrom(5000, (ms) => isFinding({ api: 'CreateTopics', error: 'INVALID_CONFIG', runCount: 1, lastMs: 0 }, ms));
  });
});

test('the problem of a client is reported for five minutes', () => {
  const problem = { kind: 'tls-client', subject: {}, message: '', firstMs: 0, lastMs: 0, count: 1 };
  const facts = {
    prefix,
    cluster: { nodes: new Map() },
    brokerView: { clientProblems: () => [problem] },
  } as unknown as RuleContext;
  expectFrom(300_001, (nowMs) => foundBy('tls-client', { ...facts, nowMs }).length === 0);
});

test('an old client stays a finding, and a rejected one is a problem for five minutes', () => {
  const severityAt = (nowMs: number, subject: ClientProblem['subject']) => {
    const problem = { kind: 'old-client', subject, message: '', firstMs: 0, lastMs: 0, count: 1 };
    const facts = { prefix, nowMs, cluster: { nodes: new Map() }, brokerView: { clientProblems: () => [problem] } };
    return foundBy('old-client', facts as unknown as RuleContext)[0]?.severity;
  };
  const times = [300_000, 300_001, 86_400_000];
  expect(times.map((ms) => severityAt(ms, {}))).toEqual(['problem', 'warning', 'warning']);
  expect(times.map((ms) => severityAt(ms, { leniency: 'old-clients' }))).toEqual(['note', 'note', 'note']);
});

test('a client that only fetches metadata counts as unable to connect after 10 s', () => {
  const [problem, connection] = [{ count: 1, subject: {} } as ClientProblem, { connectedMs: 0 } as ConnectionView];
  expectFrom(10_000, (ms) =>
    new AddressCheck({} as BrokerView, new ManualClock(ms)).isStuckAfterBootstrap(problem, [connection]),
  );
});

test('dropped records become a note after 15 minutes', () => {
  const consumption = { dropped: { offset: 0, count: 1, deliveryLimit: 5, timeMs: 0 } };
  const group = {
    groupId: 'jobs',
    groupType: 'share',
    partitions: [{ topic: 'orders', partition: 0, consumption }],
  } as unknown as DoctorGroupInfo;
  const rules = RULES.filter(({ names }) => names.includes('records-dropped'));
  expectFrom(900_000, (nowMs) => runRules({ prefix, nowMs } as RuleContext, group, rules)[0]?.severity === 'note');
});

test('the command for a client in a container does not start the default instance', () => {
  const subject = { isAddressLocal: true };
  const problem = { kind: 'unreachable-address', subject, message: '', firstMs: 0, lastMs: 0, count: 1 };
  const facts = { prefix, nowMs: 0, brokerView: { clientProblems: () => [problem] } } as unknown as RuleContext;
  expect(foundBy('unreachable-address', facts)[0]?.command).toBe('ottla start NAME --containers');
});
