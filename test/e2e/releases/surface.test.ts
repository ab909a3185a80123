/** Goal: the comparison of surfaces reports every loss, and no addition. */
import { expect, test } from 'vitest';
import { fieldsOf, Surface } from './surface.ts';

const RECORDED = `flags tool\n  --producer --topic=\njson tool\n  nodes[].id:number problem unaware[]\nroute GET /healthz\ntype Options\n  port?\n`;
const missingIn = (text: string): string[] => Surface.parse(RECORDED).missingIn(Surface.parse(text));

test('a surface is read as it was written', () => {
  expect(String(Surface.parse(RECORDED))).toBe(RECORDED);
  expect(fieldsOf({ nodes: [{ id: 1 }], problem: null, unaware: [] })).toEqual([
    'nodes[].id:number',
    'problem',
    'unaware[]',
  ]);
});

test('additions and values in empty fields are no loss', () => {
  const more = RECORDED.replace('problem unaware[]', 'problem:string unaware[]:number more:boolean');
  expect(missingIn(`${more}flags other\n  --new\n`)).toEqual([]);
});

test.each([
  ['--producer', '--producer.config=', 'flags tool: --producer'],
  ['--topic=', '--topic', 'flags tool: --topic='],
  ['id:number', 'id:string', 'json tool: nodes[].id:number'],
  ['problem', 'problems', 'json tool: problem'],
  ['route GET /healthz\n', '', 'route GET /healthz'],
  ['port?', 'port', 'type Options: port?'],
])('replacing %j with %j is a loss', (before, after, loss) => {
  expect(missingIn(RECORDED.replace(before, after))).toEqual([loss]);
});
