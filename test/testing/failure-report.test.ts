/** Goal: the report of a failed test begins with trouble, and the notes on healthy groups neither look like it nor hide it. */
import { expect, test } from 'vitest';
import type { Finding } from '../../src/doctor/types.ts';
import { reportLines } from '../../src/testing/setups/failure-report.ts';

function finding(rule: string, severity: Finding['severity'] = 'note'): Finding {
  return { rule, severity, about: {}, sentence: rule, evidence: ['a fact'], command: null };
}

test('trouble comes first, and three groups have a note, those at the end last', () => {
  const notes = ['group-at-the-end', 'group-at-the-end', 'group-working', 'group-unclear', 'fault'];
  expect(reportLines([...notes.map((rule) => finding(rule)), finding('group-stands-still', 'warning')])).toEqual([
    'warning: group-stands-still',
    'note: fault',
    'note: group-working',
    'note: group-unclear',
    'note: group-at-the-end',
    'note: doctor() has the notes on more groups.',
  ]);
});

test('notes alone are no trouble, and without findings there is no report', () => {
  expect(reportLines([finding('group-working')])).toEqual(['The doctor finds nothing wrong.', 'note: group-working']);
  expect(reportLines([])).toEqual([]);
});
