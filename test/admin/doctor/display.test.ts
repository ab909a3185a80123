/** Goal: a person reads one finding for each cause, and no finding disappears into a cause that is not its own. */
import { expect, test } from 'vitest';
import { findingsForDisplay } from '../../../src/admin/doctor/display.ts';
import { findingOf } from '../../../src/admin/doctor/rule.ts';
import { BEYOND_LOG_END } from '../../../src/admin/doctor/rules/records.ts';
import type { Finding } from '../../../src/admin/doctor/types.ts';

const found = (rule: string, severity: Finding['severity'], about: Finding['about'] = {}): Finding =>
  findingOf(rule, { severity, about, sentence: `${rule}.` });
const shown = (findings: Finding[], isGroupNamed = false): string[] =>
  findingsForDisplay(findings, isGroupNamed).map(({ severity, sentence }) => `${severity}: ${sentence}`);

test('a chain of effects ends in its root cause, which gets their severity', () => {
  const findings = [
    found('partition-without-leader', 'problem', { node: 2 }),
    found('group-without-leader', 'problem', { group: 'billing' }),
    found('broker-missing', 'warning', { node: 2 }),
    found('controller-missing', 'warning', { node: 2 }),
    found('group-stands-still', 'warning', { group: 'billing' }),
  ];
  expect(shown(findings)).toEqual(['problem: broker-missing. partition-without-leader. group-without-leader.']);
});

test('findings about another node, topic or group stay', () => {
  const findings = [
    found('topic-missing', 'problem', { topic: 'orders', group: 'billing' }),
    found('unknown-topic', 'problem', { topic: 'payments' }),
    found('broker-missing', 'warning', { node: 2 }),
    found('controller-missing', 'warning', { node: 4 }),
    found('different-subscriptions', 'warning', { group: 'billing' }),
    found('group-stands-still', 'warning', { group: 'audit' }),
  ];
  expect(findingsForDisplay(findings)).toEqual(findings);
});

test('a leniency is shown once, with the other groups that rely on it', () => {
  const note = (group: string, leniency: string) => ({
    ...found('relies-on-kindness', 'note', { group }),
    evidence: [leniency],
  });
  const findings = findingsForDisplay([note('a', 'one'), note('b', 'one'), note('c', 'two')]);
  expect(findings.map(({ evidence }) => evidence)).toEqual([['one', 'other groups: b'], ['two']]);
});

test('the state of a group is shown only on request, skipped records always, and doubts never', () => {
  const findings = ['group-at-the-end', 'records-not-known', 'records-skipped'].map((rule) => found(rule, 'note'));
  expect(shown(findings)).toEqual(['note: records-skipped.']);
  expect(shown(findings, true)).toEqual(['note: group-at-the-end.', 'note: records-skipped.']);
});

const outOfRange = (severity: Finding['severity'], reason: string, partition = 0): Finding => ({
  ...found('offset-out-of-range', severity, { group: 'billing', topic: 'orders', partition }),
  sentence: `Group billing ${reason}.`,
  evidence: ['orders-0: committed offset 17, log end offset 10'],
});

test.each(['problem', 'warning'] as const)(
  'a truncation names the group that it left beyond the end: %s',
  (severity) => {
    const truncated = found('records-truncated', 'warning', { topic: 'orders', partition: 0 });
    expect(shown([truncated, outOfRange(severity, BEYOND_LOG_END)])).toEqual([
      `${severity}: records-truncated. Group billing is now beyond the log end (orders-0: committed offset 17, log end offset 10).`,
    ]);
    expect(shown([truncated, outOfRange(severity, 'is before the log start')])).toHaveLength(2);
    expect(shown([truncated, outOfRange(severity, BEYOND_LOG_END, 1)])).toHaveLength(2);
  },
);

test('a stopped group whose records were deleted is one finding', () => {
  const stopped = ['billing', 'audit'].map((group) => found('group-without-members', 'warning', { group }));
  expect(shown([outOfRange('warning', 'is before the log start'), ...stopped])).toEqual([
    'warning: Group billing is before the log start. group-without-members.',
    'warning: group-without-members.',
  ]);
});

test('an offline broker names only the stalled groups that may wait for it', () => {
  const place = { topic: 'orders', partition: 2 };
  const findings = [
    found('broker-missing', 'warning', { node: 2 }),
    found('group-stands-still', 'warning', { group: 'billing', ...place, node: 2 }),
    found('group-stands-still', 'warning', { group: 'audit', ...place }),
  ];
  expect(shown(findings)).toEqual([
    'warning: broker-missing. Group billing is stalled in orders-2: its consumer may be waiting for broker 2.',
    'warning: group-stands-still.',
  ]);
});
