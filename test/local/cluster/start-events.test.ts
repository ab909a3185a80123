/** Goal: a node's hints reach its launcher, also when one of them is of another release. */

import { expect, test } from 'vitest';
import { hintText } from '../../../src/common/base/text/hint.ts';
import { decodeEvent, encodeEvent } from '../../../src/local/cluster/processes/launch.ts';

const PLAIN = { type: 'failed', code: 'FAILED', message: 'see: ottla ps', hint: 'Run: ottla stop' } as const;
const HINTED = { ...PLAIN, message: hintText`see: [[ottla ps]]`, hint: hintText`Run: [[ottla stop]]` };
const overIpc = (value: object) => JSON.parse(JSON.stringify(value));

test('the launcher gets the commands', () => {
  expect(decodeEvent(overIpc(encodeEvent(HINTED)))).toStrictEqual(HINTED);
});

test('an earlier launcher gets strings', () => {
  expect(overIpc(encodeEvent(HINTED))).toMatchObject(PLAIN);
});

test.each([{}, { hints: [[PLAIN.hint, [[5, 15]]]] }])('the texts of an earlier node stay whole: %j', (fields) => {
  expect(decodeEvent(overIpc({ ...PLAIN, ...fields }))).toMatchObject(PLAIN);
});
