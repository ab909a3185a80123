/** Goal: large JSON is written in steps, with the text of `JSON.stringify`. */
import { expect, test } from 'vitest';
import { runStepsSync } from '../../src/common/base/async/steps.ts';
import { stringifyInSteps } from '../../src/http/json-steps.ts';

const long = Array.from({ length: 401 }, (_, at) => (at % 200 === 0 ? undefined : { at }));

test.each([
  ['null', null, 0],
  ['a small object', { list: [1, 2] }, 0],
  ['a long array', long, 3],
  ['nested objects', { gone: undefined, 'a"b': { long, date: new Date(0), none: null }, long }, 6],
  ['an object with toJSON', { long, toJSON: () => 1 }, 0],
])('%s gives the text of JSON.stringify', (_, value, yieldCount) => {
  expect(runStepsSync(stringifyInSteps(value))).toBe(JSON.stringify(value));
  expect([...stringifyInSteps(value)]).toHaveLength(yieldCount);
});

test('an array that changes meanwhile keeps its elements', () => {
  const changing = [...long];
  const steps = stringifyInSteps(changing);
  steps.next();
  changing.shift();
  expect(runStepsSync(steps)).toBe(JSON.stringify(long));
});
