/**
 * Goal: GUIDs never change, because records carry them. The expected ones were calculated when the function gave the same results as
 * Confluent's registry for schemas in all formats, with and without references, metadata and rules.
 */
import { expect, test } from 'vitest';
import { guidOf } from '../../src/schema-registry/guid.ts';

const text = '"int"';
const nothing = { references: [], metadata: undefined, ruleSet: undefined };

test('a schema with only a text has its known GUID', () => {
  expect(guidOf({ text, ...nothing })).toBe('ef524ea1-b91e-7317-3d93-8ade36c1db32');
});

test('references, metadata and rules count for the GUID; the order of keys and of members of sets does not', () => {
  const references = [{ name: 'Money', subject: 'money', version: 2 }];
  const metadata = { properties: { b: '2', a: '1' }, sensitive: ['s2', 's1'], tags: { t: ['y', 'x'] } };
  const rule = {
    name: 'mask',
    kind: 'TRANSFORM',
    mode: 'WRITEREAD',
    type: 'ENCRYPT',
    tags: ['PII'],
    params: { k: 'v' },
  };
  const ruleSet = { domainRules: [{ ...rule, disabled: true }] };
  const expected = 'a432250d-0e6e-78e1-477c-716c641ef0c7';
  expect(guidOf({ text, references, metadata, ruleSet })).toBe(expected);
  const reordered = { tags: { t: ['x', 'y'] }, sensitive: ['s1', 's2'], properties: { a: '1', b: '2' } };
  expect(guidOf({ text, references, metadata: reordered, ruleSet })).toBe(expected);
  expect(guidOf({ text, references, metadata, ruleSet: undefined })).not.toBe(expected);
});
