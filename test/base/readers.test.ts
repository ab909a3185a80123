/** Goal: the readers of JSON and YAML keep what was written, and name the line of a mistake. */
import { expect, test } from 'vitest';
import { jsonMembers } from '../../src/base/text/json-members.ts';
import { JsonReader } from '../../src/base/text/json-reader.ts';
import { AS_WRITTEN, printJson, readJson } from '../../src/base/text/json-values.ts';
import { yamlTrees } from '../../src/base/text/yaml-reader.ts';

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
  const [tree] = yamlTrees(`${key}: { a: 1 }\nb: 2`, 'f');
  expect(tree?.kind === 'map' && [...tree.members.keys()]).toEqual(names);
});
