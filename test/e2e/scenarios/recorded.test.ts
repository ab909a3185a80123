/** Goal: the status on each recorded second of each scenario is true, and names the problem in the end. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { statusFindings } from '../../../src/admin/doctor/rules/group-status.ts';
import type { PartitionEvidence } from '../../../src/admin/inspect/status/types.ts';
import { checkRecording, statusAt } from './oracle.ts';
import { type Moment, RECORDINGS, readRecording } from './recording.ts';
import { SCENARIOS, scenarioNamed } from './table.ts';

test.each(SCENARIOS)('the statuses on $name are true', (scenario) => {
  expect(checkRecording(scenario, readRecording(scenario))).toEqual([]);
});

test('each recording belongs to a scenario', () => {
  expect(readdirSync(RECORDINGS).sort()).toEqual(SCENARIOS.map(({ name }) => `${name}.json.br`).sort());
});

test.each([
  ['bursts', 'hangs-kafkajs', 'a false alarm'],
  ['hangs-kafkajs', 'bursts', 'not standing'],
  ['hangs-kafkajs', 'killed-java', 'a wrong cause'],
  ['hangs-kafkajs', 'pauses-a-partition-java', 'a wrong place'],
  ['hangs-kafkajs', 'one-of-two-groups-hangs', 'a wrong client'],
])('the truth of %s rejects the recording of %s as %s', (truth, recording, complaint) => {
  expect(checkRecording(scenarioNamed(truth), readRecording(scenarioNamed(recording))).join('\n')).toContain(complaint);
});

test('with auto-commit, the last record of a quiet partition in the last commit is the first suspect', () => {
  const [moment] = readRecording(scenarioNamed('hangs-with-automatic-commits')).slice(-1) as [Moment];
  const { evidence } = moment;
  const busy = evidence.partitions.find(({ committed }) => committed === 21) as PartitionEvidence;
  const commitHistory = busy.commitHistory.slice(-1).map(([timeMs]) => [timeMs, 4] as const);
  const quiet = {
    ...busy,
    topic: 'alerts',
    committed: 4,
    next: 4,
    lag: 0,
    log: { startOffset: 0, endOffset: 4 },
    commitHistory,
  };
  const { command } = statusAt({ ...moment, evidence: { ...evidence, partitions: [...evidence.partitions, quiet] } });
  expect(command).toMatch(/ alerts .*--offset 3 /);
});

test.each(['repartition__GROUP--orders--key', 'changelog__GROUP--orders--default', 'GROUP-counts-changelog'])(
  'a framework with the topic %s commits after processing, so its committed records are no suspects',
  (name) => {
    const [moment] = readRecording(scenarioNamed('hangs-with-automatic-commits')).slice(-1) as [Moment];
    const { evidence } = moment;
    const topics = ['orders', name.replace('GROUP', evidence.groupId)];
    const members = evidence.members.map((member) => ({ ...member, topics }));
    const { sentence, command } = statusAt({ ...moment, evidence: { ...evidence, members } });
    expect([sentence, command]).toEqual([
      expect.not.stringMatching(/auto-commit/i),
      expect.stringContaining('--offset 21 --max 1'),
    ]);
  },
);

test.each([
  [[4000, 9000], true],
  [[5000], true],
  [[4000], false],
  [[5000, 8000], false],
])('commits at %j ms after the connection to the coordinator look automatic: %s', (delaysMs, isAutomatic) => {
  const [moment] = readRecording(scenarioNamed('hangs-with-automatic-commits')).slice(-1) as [Moment];
  const { evidence } = moment;
  const connectedMs = evidence.history?.sessions[0]?.connectedMs ?? 0;
  const commitHistory = delaysMs.map((ms, i) => [connectedMs + ms, 22 - delaysMs.length + i] as const);
  const partitions = evidence.partitions.map((partition) => ({ ...partition, commitHistory }));
  const { kind, sentence } = statusAt({ ...moment, evidence: { ...evidence, partitions } });
  expect([kind, sentence.includes('check orders-0 offset 20 first')]).toEqual(['standing', isAutomatic]);
});

test.each([
  ['hangs-kafkajs', '--offset 20 --max 1', ['group-stands-still', 'member-does-not-fetch']],
  ['hangs-librdkafka', '--offset 20 --max 1', ['group-stands-still']],
  ['hangs-with-automatic-commits', '--offset 20 --max 2', ['group-stands-still']],
  ['pauses-a-partition-java', '--offset 8 --max 1', ['group-stands-still']],
  ['crashes-and-closes', '--offset 20 --max 1', ['member-crashes']],
])('at the end of %s, the command has %s, and the doctor finds %s', (name, options, rules) => {
  const findings = readRecording(scenarioNamed(name))
    .slice(-1)
    .flatMap((moment) => statusFindings(statusAt(moment), moment.evidence.nowMs));
  expect(findings.map(({ rule }) => rule)).toEqual(rules);
  expect(findings[0]?.command).toContain(options);
});

test.each([
  [1, 'A rebalance does not complete.'],
  [5000, 'which is still processing records.'],
])('without sequence numbers, a rebalance that began %i ms after a member joined: %s', (laterMs, cause) => {
  const [moment] = readRecording(scenarioNamed('hangs-kafkajs')).slice(-1) as [Moment];
  const { history, partitions, nowMs } = moment.evidence;
  const sessions = history?.sessions.map((life) => ({ ...life, joinedMs: nowMs, rejoinedMs: 0 })) ?? [];
  const evidence = {
    ...moment.evidence,
    nowMs: nowMs + 40_000,
    state: 'PreparingRebalance',
    partitions: partitions.map((partition) => ({ ...partition, memberId: null })),
    history: history && { ...history, sessions, rebalancesMs: [nowMs + laterMs], rebalanceSequences: undefined },
  };
  expect(statusAt({ ...moment, evidence }).summary).toContain(cause);
});

test.each(['hangs-past-its-session', 'exceeds-poll-interval-java', 'bursts'])(
  'in %s, a group is not stopped when its member joins between the reads of the members and of the history',
  (name) => {
    const moment = readRecording(scenarioNamed(name)).find(({ evidence }) => evidence.members.length > 0) as Moment;
    const partitions = moment.evidence.partitions.map((partition) => ({ ...partition, memberId: null }));
    const evidence = { ...moment.evidence, state: 'Empty', members: [], partitions };
    expect(statusAt({ ...moment, evidence })).toMatchObject({ kind: 'unknown', severity: 'note' });
    // An old session without an end is no such join.
    expect(statusAt({ ...moment, evidence: { ...evidence, nowMs: evidence.nowMs + 60_000 } }).kind).toBe('stopped');
  },
);
