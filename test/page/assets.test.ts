/** Goal: the page stays small, and browsers load its files once. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { brokers } from '../broker/harness.ts';
import { repository } from '../support/processes.ts';

const { start } = brokers();

test('the first screen has at most 35 KB, and all files of the page together 140 KB, compressed', () => {
  const folder = join(repository, 'dist/page');
  expect(statSync(join(folder, 'index.html.gz')).size).toBeLessThan(35_000);
  const sizes = readdirSync(folder).map((name) => statSync(join(folder, name)).size);
  expect(sizes.length).toBeGreaterThan(1);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(140_000);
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
