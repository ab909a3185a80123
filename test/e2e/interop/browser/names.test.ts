/**
 * Goal: on every screen and at every width, names that differ only at their start or end look different. The header and the tab name
 * the instance.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { createTempDir, freePort, ottla, removeTempDir } from '../../../support/processes.ts';
import { isolatedInstancesEnv } from '../../../support/system.ts';

const STEM = 'billing.europe-west.invoices.order-cancelled';
const NAMES = [`acme.${STEM}.v1`, `acme.${STEM}.v2`, `test.${STEM}.v1`];

/** For each text with the stem, the characters that no box cuts off, and the end that the style adds. */
const VISIBLE_TEXTS = `(() => {
  const texts = [];
  const walker = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
  for (let node; (node = walker.nextNode()); ) {
    if (!node.data.includes('${STEM}') || !node.parentElement.checkVisibility()) continue;
    let right = Infinity;
    for (let box = node.parentElement; box; box = box.parentElement)
      if (getComputedStyle(box).overflowX !== 'visible') right = Math.min(right, box.getBoundingClientRect().right);
    const name = node.parentElement.closest('[data-end]');
    const edges = [];
    for (let box = name; box; box = box.parentElement)
      if (getComputedStyle(box).overflowX !== 'visible') edges.push(box.getBoundingClientRect().right);
    const hasEnd = name && edges[0] <= Math.min(...edges) + 1 && getComputedStyle(name, '::after').content.includes(name.dataset.end);
    const end = hasEnd ? name.dataset.end : '';
    const range = document.createRange();
    const shown = [...node.data].filter((_, i) => {
      range.setStart(node, i);
      range.setEnd(node, i + 1);
      return range.getBoundingClientRect().right <= right + 1;
    });
    texts.push({ whole: node.data, shown: shown.join('') + end });
  }
  return texts;
})()`;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')('long names', () => {
  let browser: Browser;
  let broker: Broker;
  const clients: { disconnect(): Promise<void> }[] = [];
  beforeAll(async () => {
    const topics = NAMES.map((name) => ({ name }));
    [browser, broker] = await Promise.all([
      startBrowser(),
      startBroker({ page: true, topics, config: { 'group.initial.rebalance.delay.ms': 0 } }),
    ]);
    for (const name of NAMES) {
      const kafka = createKafka(broker.bootstrapServers, { clientId: name });
      const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 200 });
      clients.push(consumer);
      await broker.produce(name, [{ key: 'customer-1', value: '{"id":1}' }]);
      await consumer.subscribe({ topic: name, fromBeginning: true });
      await consumer.run({ eachMessage: async () => {} });
      const body = JSON.stringify({ schema: '"string"' });
      await fetch(`${broker.url}/subjects/${name}-value/versions`, { method: 'POST', body });
    }
  });
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.disconnect()));
    await browser?.close();
    await broker?.close();
  });

  const SCREENS = [
    '/',
    `/topics/${NAMES[0]}/0/0`,
    '/topics',
    `/topics/${NAMES[0]}`,
    '/groups',
    `/groups/${NAMES[0]}`,
    '/flow',
    '/clients',
    '/schema-registry',
    '/cluster',
  ];
  test.each(SCREENS)('stay distinguishable at every width on %s', async (path) => {
    const page = await openPage(browser, broker.url + path);
    for (const width of [1280, 800, 360]) {
      await page.setViewportSize({ width, height: 800 });
      const unclear = async () => {
        const texts = await page.evaluate<{ whole: string; shown: string }[]>(VISIBLE_TEXTS);
        const isClear = ({ whole, shown }: (typeof texts)[number]) =>
          shown.startsWith(whole.slice(0, 2)) && shown.endsWith(whole.slice(-5));
        return texts.length === 0 ? 'no names' : texts.filter((text) => !isClear(text));
      };
      await expect.poll(unclear, { timeout: 15_000, message: `${width} pixels` }).toEqual([]);
    }
    expect(page.errors).toEqual([]);
    await page.close();
  });

  test('a picker stays in a narrow window, and shows the ends of its names', async () => {
    await broker.seed({
      topics: ['shared'],
      groups: [1, 2].map((version) => ({ id: `${STEM}.v${version}`, offsets: { shared: 0 } })),
    });
    const page = await openPage(browser, `${broker.url}/topics/shared`, { width: 360 });
    const options = () => page.locator('option').allTextContents();
    await expect
      .poll(options, { timeout: 15_000 })
      .toEqual(['all', 'billing.euro…r-cancelled.v1', 'billing.euro…r-cancelled.v2']);
    const { x = 0, width = 0 } = (await page.locator('select').boundingBox()) ?? {};
    expect(x + width).toBeLessThan(360);
  });

  test.each([
    ['default', (port: string) => ['serve', '--port', port]],
    ['shop', (port: string) => ['serve', '--port', port, '--name', 'shop']],
    ['billing', () => ['compose', 'up']],
  ])(
    'the header and the tab name the instance %s',
    async (name, start) => {
      const [cwd, port] = [createTempDir(), String(await freePort())];
      const options = { cwd, env: isolatedInstancesEnv(cwd), timeoutMs: 90_000 };
      onTestFinished(async () => {
        await ottla('ottla', ['stop', name], options);
        removeTempDir(cwd);
      });
      writeFileSync(
        join(cwd, 'compose.yaml'),
        `{ name: billing, services: { kafka: { image: apache/kafka, ports: ["${port}:9092"] } } }`,
      );
      expect(await ottla('ottla', [...start(port), '--detach'], options)).toMatchObject({ code: 0 });
      const page = await openPage(browser, `http://127.0.0.1:${port}/topics`);
      onTestFinished(() => page.close());
      expect(await page.getByRole('banner').locator('.instance-name').textContent()).toBe(name);
      await expect.poll(() => page.title()).toBe(`Topics · ${name} · ottla`);
    },
    240_000,
  );

  test('the column of Records grows with its names', async () => {
    const page = await openPage(browser, broker.url);
    const shown = async () =>
      (await page.evaluate<{ shown: string }[]>(VISIBLE_TEXTS)).map((text) => text.shown).sort();
    await expect.poll(shown, { timeout: 15_000 }).toEqual(NAMES);
  });
});
