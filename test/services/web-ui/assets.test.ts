/** Goal: the page stays small, and browsers load its files once. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { brokers } from '../../server/broker/harness.ts';
import { repository } from '../../support/processes.ts';

const { start } = brokers();

test('all files of the web UI together have at most 120 KB, compressed', () => {
  const directory = join(repository, 'dist/page');
  const sizes = readdirSync(directory).map((name) => statSync(join(directory, name)).size);
  expect(sizes.length).toBeGreaterThan(1);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(120_000);
});

test('a browser that has a file is told so, and one that cannot decompress gets plain text', async () => {
  const { url } = await start({ page: true });
  const first = await fetch(`${url}/`);
  const etag = first.headers.get('etag') ?? '';
  expect(first.headers.get('content-encoding')).toBe('gzip');
  expect((await fetch(`${url}/`, { headers: { 'If-None-Match': etag } })).status).toBe(304);
  const plain = await fetch(`${url}/`, { headers: { 'Accept-Encoding': 'identity' } });
  expect(plain.headers.get('content-encoding')).toBeNull();
  expect(await plain.text()).toBe(await first.text());
});

test('an open page of an earlier release gets an empty script, which makes it ask for a reload', async () => {
  const { url } = await start({ page: true });
  const answer = await fetch(`${url}/flow.js`);
  expect([answer.status, await answer.text()]).toEqual([200, '']);
});
