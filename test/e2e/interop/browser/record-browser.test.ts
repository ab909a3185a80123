/**
 * Goal: the controls, the search box and the URL are one query, and neither paging nor the live view omits a record.
 * The full run repeats this on a cluster and with `ottla ui`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Broker, type RunningCluster, startBroker, startCluster } from '../../../../src/index.ts';
import { pageServers } from '../../../services/web-ui/web-ui-server.ts';
import { accessibilityFindings, findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createKafka } from '../../../support/kafkajs.ts';

const isSkipped = findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required';
const PATIENCE = { timeout: 30_000 };
const FIRST_MS = Date.now() - 7_200_000;

const firstKey = (page: Page) => page.locator('.list-row .record-key').first().textContent();
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();

/** Turns pages to the end of the list. Returns the number of distinct keys that were visible, and the most rows held. */
function walk(page: Page, label: 'Older' | 'Newer'): Promise<{ seen: number; maxRows: number }> {
  return page.evaluate(`(async () => {
    const list = document.querySelector('.list-rows');
    const button = [...document.querySelectorAll('.list-foot button')].find((it) => it.textContent.includes('${label}'));
    const keys = new Set();
    for (let maxRows = 0; ; button.click()) {
      await new Promise(requestAnimationFrame);
      const { top, bottom } = list.getBoundingClientRect();
      for (const row of list.querySelectorAll('li')) {
        const box = row.getBoundingClientRect();
        if (box.bottom > top && box.top < bottom) keys.add(row.querySelector('.record-key').textContent);
        maxRows = Math.max(maxRows, Math.round(list.scrollHeight / box.height));
      }
      if (button.disabled) return { seen: keys.size, maxRows };
    }
  })()`);
}

describe.skipIf(isSkipped).each(IS_FULL_RUN ? ['broker', 'cluster', 'ottla ui'] : ['broker'])(
  '%s',
  { timeout: 240_000 },
  (target) => {
    let browser: Browser;
    let kafka: Broker | RunningCluster;
    const servePage = pageServers();
    beforeAll(async () => {
      const topics = ['orders', 'paged', 'tall', 'live', 'flood', 'million', 'typed'].map((name) => ({
        name,
        partitions: 6,
        replicationFactor: 1,
      }));
      browser = await startBrowser();
      kafka = await (target === 'cluster'
        ? startCluster({ topics })
        : startBroker({ topics, page: true, keepAlive: true }));
    }, 120_000);
    afterAll(async () => {
      await browser?.close();
      await kafka?.close();
    });

    const brokerUrl = (): string => `http://${kafka.bootstrapServers.split(',')[0]}`;
    async function open(path: string, height = 800): Promise<Page> {
      const url = target === 'ottla ui' ? await servePage(kafka.bootstrapServers) : brokerUrl();
      const page = await openPage(browser, url + path, { height });
      onTestFinished(async () => {
        await page.close();
        expect(page.errors).toEqual([]);
      });
      return page;
    }
    const produce = (topic: string, from: number, count: number) =>
      kafka.produce(
        topic,
        Array.from({ length: count }, (_, i) => from + i).map((n) => ({
          key: `${n}`,
          value: 'tea',
          partition: n % 6,
          timestamp: FIRST_MS + n,
        })),
      );
    const untilFirst = (page: Page, key: number) => expect.poll(() => firstKey(page), PATIENCE).toBe(`${key}`);

    test('the controls, the search box and the URL show the same query', async () => {
      await produce('orders', 0, 60);
      const page = await open('/');
      const control = (name: string) => page.getByLabel(name, { exact: true });
      const search = page.getByRole('searchbox');
      await control('Topic').fill('ord');
      await page.getByRole('option', { name: 'orders' }).waitFor();
      if (IS_FULL_RUN) expect(await accessibilityFindings(page)).toEqual([]);
      await page.keyboard.press('Enter');
      await control('Partition').selectOption('2');
      await untilFirst(page, 56);
      await control('Start').selectOption('Offset');
      await control('Start offset').fill('5');
      await page.keyboard.press('Enter');
      await untilFirst(page, 32);
      expect([await search.inputValue(), new URL(page.url()).search]).toEqual([
        '',
        '?topic=orders&partition=2&start=5',
      ]);
      await page.goBack();
      await untilFirst(page, 2);
      await page.goForward();
      await page.reload();
      await untilFirst(page, 32);
      await press(page, 'Older');
      await untilFirst(page, 2);

      await control('Partition').selectOption('');
      await search.focus();
      await page.getByRole('note').getByText('start:oldest').waitFor();
      await search.fill(`tea topic:orders start:${new Date(FIRST_MS + 41).toISOString()}`);
      await untilFirst(page, 41);
      expect([await control('Partition').inputValue(), await control('Start').inputValue()]).toEqual(['', 'time']);
      await control('Start time').fill('2001-02-03 04:05');
      await page.keyboard.press('Enter');
      await untilFirst(page, 0);
      await search.fill('topic:orders partition:0 start:oldest');
      await page.getByText('10 records found').waitFor();
      await press(page, 'Pause');
      await produce('orders', 60, 1);
      await page.getByText('10 records loaded').waitFor();
      await press(page, 'Resume');
      await page.getByText('11 records found').waitFor();
      await search.fill('topic:orders partition:6');
      await page.getByRole('alert').getByText('has no partition 6').waitFor();
      await search.blur();
      await page.keyboard.press('?');
      await page.getByRole('dialog').getByText('value.total > 10').waitFor();
    });

    test('pages lead through a topic that exceeds the list, and back through what has arrived', async () => {
      await produce('paged', 0, 2100);
      const page = await open('/?q=topic:paged', 3000);
      await untilFirst(page, 2099);
      expect(await walk(page, 'Older')).toEqual({ seen: 2100, maxRows: 2000 });
      await produce('paged', 2100, 100);
      await page.getByRole('button', { name: '100 new records' }).waitFor();
      expect(await walk(page, 'Newer')).toEqual({ seen: 2200, maxRows: 2000 });
    });

    test('a page turn skips no record while the first ones do not fill the window yet', async () => {
      await produce('tall', 0, 400);
      const page = await open('/?q=topic:tall', 3000);
      const isTurned = page.waitForEvent('console', (message) => message.text() === 'turned');
      await page.route('**/records/page', (route) => isTurned.then(() => route.continue()));
      await page.reload();
      await untilFirst(page, 399);
      await page.evaluate("addEventListener('click', () => console.log('turned'), { once: true })");
      expect(await walk(page, 'Older')).toEqual({ seen: 400, maxRows: 400 });
    });

    test('the live view lists a whole burst, and a pause loses nothing', async () => {
      const page = await open('/?q=topic:live', IS_FULL_RUN ? 3000 : 800);
      await page.getByText('0 records found').waitFor();
      await produce('live', 0, 1000);
      await page.getByText('1,000 records found').waitFor();
      await press(page, 'Pause');
      expect(page.url()).toContain('paused=1');
      await produce('live', 1000, 600);
      await page.getByRole('button', { name: '600 new records' }).waitFor();
      await page.getByText('1,000 records loaded · 1,600 records in live').waitFor();
      await press(page, 'Resume');
      await page.getByText('1,600 records found').waitFor();
      if (!IS_FULL_RUN) return;
      for (let from = 1600; from < 3600; from += 200) await Promise.all([produce('live', from, 200), sleep(1000)]);
      await produce('live', 3600, 1);
      await untilFirst(page, 3600);
      await page.getByText('2,000 records loaded').waitFor();
      expect(await walk(page, 'Older')).toEqual({ seen: 3601, maxRows: 2000 });
    });

    test('the samples for key and value are sent unchanged', async () => {
      const schemas = {
        key: { schema: '"long"' },
        value: { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message M { string city = 1; }' },
      };
      for (const [part, schema] of Object.entries(schemas))
        await fetch(`${brokerUrl()}/subjects/typed-${part}/versions`, { method: 'POST', body: JSON.stringify(schema) });
      const page = await open('/?q=topic:typed');
      await press(page, 'Produce record');
      for (const part of Object.keys(schemas)) {
        await press(page, `Insert sample ${part}`);
        await expect
          .poll(() => page.getByRole('textbox', { name: part }).first().inputValue(), PATIENCE)
          .toMatch(/^.+$/);
      }
      await press(page, 'Send');
      await page.getByRole('article').getByText('typed-value, version 1').waitFor();
      expect(await firstKey(page)).toBe('Avro1');
    });

    if (!IS_FULL_RUN) return;

    test('a flood is announced, and the skipped records are among the older pages', async () => {
      const page = await open('/?q=topic:flood', 3000);
      await page.getByText('0 records found').waitFor();
      // kafkajs sends them as one batch, so they arrive at once.
      const producer = createKafka(kafka.bootstrapServers).producer();
      await producer.connect();
      onTestFinished(() => producer.disconnect());
      const messages = Array.from({ length: 2500 }, (_, i) => ({ key: `${i}`, value: '', partition: 0 }));
      await Promise.all([producer.send({ topic: 'flood', messages }), page.getByText('High rate').waitFor()]);
      await untilFirst(page, 2499);
      expect(await walk(page, 'Older')).toEqual({ seen: 2500, maxRows: 2000 });
    });

    if (target !== 'broker') return;

    test('a million records: any offset opens, and a filter finds the first record', async () => {
      for (let from = 0; from < 1_000_000; from += 50_000) await produce('million', from, 50_000);
      const page = await open('/?q=topic:million start:166000', 3000);
      await untilFirst(page, 996_000);
      expect(await walk(page, 'Newer')).toEqual({ seen: 4000, maxRows: 2000 });
      await page.getByRole('combobox', { name: 'Start' }).selectOption({ label: 'Newest' });
      await page.getByRole('searchbox').fill('key:0');
      await untilFirst(page, 0);
    });
  },
);
