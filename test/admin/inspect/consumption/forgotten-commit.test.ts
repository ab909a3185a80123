/** Goal: a reset does not count records as skipped that a committer from before the coordinator's history may have fetched. */
import { expect, test } from 'vitest';
import { classifyOffsets } from '../../../../src/admin/inspect/consumption/classification.ts';
import { fetchChainsOf } from '../../../../src/admin/inspect/consumption/fetch-chains.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';

const DELIVERY = {
  ...{ nodeId: 1, clientId: 'app', connection: 0, connectedMs: 10, closedMs: 20, firstMs: 10, sentMs: 10, rewinds: [] },
  ...{ firstOffset: 0, responseOffset: 0, endOffset: 8, logStartOffset: 0, isFromEnd: false },
};
const RESET = { memberId: '', clientId: 'adminclient-1', connectedMs: 30, assignedMs: 0, firstMs: 30, lastMs: 30 };

test.each([
  ['that reached the forgotten commit makes its records unknown', {}, 5, '8,10'],
  ['that began at the forgotten commit makes its records unknown', { firstOffset: 5 }, 5, '8,10'],
  ['that began after the forgotten commit hides no skip', { firstOffset: 6 }, 5, '5,10'],
  ['that is still open hides no skip', { closedMs: null }, 5, '5,10'],
  ['that ended after the reset hides no skip', { closedMs: 31 }, 5, '5,10'],
  ['hides no skip when no commit is forgotten', {}, null, '0,10'],
])('a connection %s', (_, change, beforeOffset, skipped) => {
  const classification = classifyOffsets(10, { startOffset: 0, endOffset: 10 }, 0, {
    groupId: 'g',
    chains: runStepsSync(fetchChainsOf([{ ...DELIVERY, ...change }], [])),
    series: [{ ...RESET, beforeOffset, firstOffset: 10, highestOffset: 10 }],
    ...{ consumer: undefined, restoredMembers: [], firstAssignedMs: undefined },
    ...{ completeSinceMs: 0, completeFromOffset: 0, deletions: [] },
  });
  expect(classification.skipped.get('reset')?.join(' ')).toBe(skipped);
});
