/** Goal: a control shows only a term that applies to the whole search, and changing it keeps the meaning of the rest. */
import { expect, test } from 'vitest';
import { findTerm, withTerms } from '../../../src/services/web-ui/records/control-terms.ts';

test.each([
  ['', undefined, 'topic:new'],
  ['tea topic:old "a  b"', 'old', 'topic:new tea "a  b"'],
  ['topic:"old" and tea', 'old', 'topic:new tea'],
  ['a AND topic:o* and b', 'o*', 'topic:new a and b'],
  ['not topic:old', undefined, 'topic:new not topic:old'],
  ['topic:a or b start:"1 h"', undefined, 'topic:new start:"1 h" (topic:a or b)'],
  ['(a or b) topic:old', 'old', 'topic:new (a or b)'],
  ['"x topic:a" /( topic:b/', undefined, 'topic:new "x topic:a" /( topic:b/'],
  ["key:'a or b' value.x = topic:a", undefined, "topic:new key:'a or b' value.x = topic:a"],
])('%s', (search, topic, changed) => {
  expect(findTerm(search, 'topic')?.value).toBe(topic);
  expect(withTerms(search, { topic: 'new' })).toBe(changed);
  expect(findTerm(changed, 'topic')?.value).toBe('new');
});
