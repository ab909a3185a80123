/** Goal: the readers of JSON and YAML keep what was written, and name the line of a mistake. */

import { expect, test } from 'vitest';
import { runStepsSync } from '../../../src/common/base/async/steps.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { TextError } from '../../../src/common/base/text/decode.ts';
import { jsonMembers } from '../../../src/common/base/text/json-members.ts';
import { JsonReader } from '../../../src/common/base/text/json-reader.ts';
import { AS_WRITTEN, printJson, readJson } from '../../../src/common/base/text/json-values.ts';
import { yamlTrees } from '../../../src/common/base/text/yaml-reader.ts';
import { seedOf } from '../../support/seeds.ts';

test('JSON keeps its digits and its order, and has comments only on request', () => {
  const text = '{"b": 1.10, // one\n "2": [9007199254740993 /* two */, "/*"]}';
  const value = readJson(new JsonReader(text, { comments: true }));
  expect(printJson(value, AS_WRITTEN)).toBe('{"b":1.10,"2":[9007199254740993,"/*"]}');
  expect(() => readJson(new JsonReader(text))).toThrow('expected a name in double quotes at position 12');
});

test.each([
  ['[1,\n2\n3]', 3],
  ['{\r\n"a": "\\x"}', 2],
  ['[1,\n\n]', 3],
  ['{"a" 1}\n', 1],
])('the mistake in %j is in line %i', (text, line) => {
  expect(() => readJson(new JsonReader(text))).toThrow(expect.objectContaining({ line }));
});

test('the members of JSON that is cut or has a foreign word are still found', () => {
  const members = [...jsonMembers('{"a": NaN, "b": ["]", 1], "c": {"d": "e')];
  expect(members.map(({ name, text }) => `${name} ${text}`)).toEqual(['a NaN', 'b ["]", 1]', 'c {"d": "e']);
});

test.each([
  ['<<', ['a', 'b']],
  ['!!merge <<', ['a', 'b']],
  ['"<<"', ['<<', 'b']],
])('a map of YAML with the key %s has the members %j', (key, names) => {
  const [tree] = runStepsSync(yamlTrees(`${key}: { a: 1 }\nb: 2`, 'f'));
  expect(tree?.kind === 'map' && [...tree.members.keys()]).toEqual(names);
});

test('YAML that is composed in pieces gives the same tree, or is rejected too', () => {
  const random = seededRandom(seedOf(1));
  const sample = `%TAG !e! tag:e:
---
x: &a { k: 1, 'l': [a, b: c, ? d, !e!t e, ], m, } # one
list:
  - *a
  - - 1
    -
    # two
    - !!str 2
  - <<: *a
    ? n
    : |
      text
    o:
  - [ { p: "q" }, # three
      r, [], &b s, *b ]
---
[1, 2]
`;
  const read = (text: string, pieceLength: number): string => {
    try {
      const trees = runStepsSync(yamlTrees(text, 'f', undefined, pieceLength));
      // A value that is left out has no place of its own.
      const plain = (value: { text?: string }) => (value?.text === '' ? { ...value, line: 0 } : value);
      return JSON.stringify(trees, (_, value) => (value instanceof Map ? [...value] : plain(value)));
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      return 'rejected';
    }
  };
  const signs = ['', '', ' ', '\n', ',', ':', '-', '?', '#', '[', ']', '{', '}', '&c ', '"', 'z'];
  const outcomes = new Set<string>();
  for (let round = 0; round < Number(process.env['OTTLA_YAML_ROUNDS'] ?? 300); round++) {
    let text = sample;
    for (let edits = Math.min(round, 1 + random.int(2)); edits > 0; edits--) {
      const at = random.int(text.length);
      text = text.slice(0, at) + signs[random.int(signs.length)] + text.slice(at + random.int(2));
    }
    const whole = read(text, text.length + 100);
    expect(read(text, random.int(30)), text).toBe(whole);
    outcomes.add(whole);
  }
  expect(outcomes.size).toBeGreaterThan(30);
});
