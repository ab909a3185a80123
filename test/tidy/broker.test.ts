/** Goal: a new feature of the broker gets a room and a group of services, and does not grow the common parts. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const broker = new URL('../../src/broker/', import.meta.url);

test('at most 12 files are directly in src/broker', () => {
  const files = readdirSync(broker).filter((name) => name.endsWith('.ts'));
  expect(files.length, files.join(' ')).toBeLessThanOrEqual(12);
});

test('BrokerServices has at most 20 members', () => {
  const source = readFileSync(new URL('requests/services.ts', broker), 'utf8');
  const [, inherited = '', body = ''] = /^export interface BrokerServices (.*)\{\r?\n([\s\S]*?)^\}/m.exec(source) ?? [];
  const members = [...inherited.matchAll(/'(\w+)'/g), ...body.matchAll(/^ {2}(?:readonly )?(\w+)\??[:(]/gm)].map(
    ([, name]) => name,
  );
  expect(members).toEqual(expect.arrayContaining(['clock', 'replicaManager', 'transactions']));
  expect(members.length, members.join(' ')).toBeLessThanOrEqual(20);
});
