/** Goal: a person creates a topic in the browser, changes a config, looks at it, and deletes it. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser, untilSummary } from '../../../support/browser.ts';

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Topics',
  () => {
    let browser: Browser;
    let broker: Broker;
    beforeAll(async () => {
      browser = await startBrowser();
      broker = await startBroker({ page: true });
    });
    afterAll(async () => {
      await browser?.close();
      await broker?.close();
    });

    test('a topic is created, configured and deleted', async () => {
      const page = await openPage(browser, `${broker.url}/topics`);
      await page.getByText('No topics yet').waitFor();
      await page.keyboard.press('n');
      await page.getByLabel('Name').fill('my orders');
      await page.getByLabel('Partitions', { exact: true }).fill('3');
      await page.getByRole('button', { name: 'Create', exact: true }).click();
      await page.getByRole('alert').getByText('Topic name is invalid').waitFor();
      await page.getByLabel('Name').fill('orders');
      await page.getByRole('button', { name: 'Create', exact: true }).click();
      await page.getByRole('heading', { name: 'orders' }).waitFor();
      expect(new URL(page.url()).pathname).toBe('/topics/orders');
      await untilSummary(page, /Partitions 3 ?Replication factor 1 ?Cleanup policy delete ?Retention 7 days/);

      await page.getByRole('button', { name: 'retention.ms' }).click();
      await page.getByLabel('Value').fill('1 hour');
      await page.getByRole('button', { name: 'Save', exact: true }).click();
      await untilSummary(page, /Retention 1 hour/);
      await page.getByText('(default: 604800000)').waitFor();

      await broker.produce('orders', [{ key: '<b>k</b>', value: '<img src=x>' }]);
      await untilSummary(page, /^Records 1 ?Size/);
      const newest = page
        .getByRole('region', { name: 'Newest records' })
        .getByRole('link', { name: '<b>k</b> <img src=x>' });
      expect(await newest.getAttribute('href')).toMatch(/^\/topics\/orders\/\d\/0\?q=topic%3Aorders$/);
      // News about the topic must not change what a person has typed.
      await page.getByRole('button', { name: 'Add partitions' }).click();
      await page.getByRole('dialog').waitFor();
      await page.keyboard.type('7');
      await broker.produce('orders', [{ value: 'b' }]);
      await untilSummary(page, /^Records 2 ?Size/);
      await page.keyboard.press('Enter');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await page.getByRole('cell', { name: '6', exact: true }).first().waitFor();
      expect((await broker.records('orders')).length).toBe(2);
      await page.getByRole('button', { name: 'Delete', exact: true }).click();
      const confirm = page.getByRole('button', { name: 'Delete topic' });
      expect(await confirm.isDisabled()).toBe(true);
      await page.getByLabel('Type orders to confirm').fill('orders');
      await confirm.click();
      await page.getByText('No topics yet').waitFor();
      expect(page.errors).toEqual([]);
    });

    test('the list shows the retention, and a topic takes a record, but no draft for another topic', async () => {
      await using own = await startBroker({ page: true, topics: ['cups', 'teas'] });
      const page = await openPage(browser, `${own.url}/topics`);
      const draft = async (topic: string): Promise<void> => {
        await page.getByRole('link', { name: new RegExp(`^${topic} .* 7 days`) }).click();
        await page.getByRole('button', { name: 'Produce record' }).click();
        await page.getByLabel('Value', { exact: true }).fill(`for ${topic}`);
      };
      await draft('cups');
      await page.goBack();
      await draft('teas');
      await page.getByRole('button', { name: 'Send', exact: true }).click();
      await page.getByRole('article').getByText('for teas').waitFor();
      expect(await own.records('teas')).toMatchObject([{ value: 'for teas' }]);
      expect(page.errors).toEqual([]);
      await page.close();
    });

    test('the list is searched, sorted and walked through with the keyboard', async () => {
      for (const [name, partitionCount] of [
        ['apples', 1],
        ['pears', 4],
        ['plums', 2],
      ]) {
        const body = JSON.stringify({ name, partitionCount });
        expect((await fetch(`${broker.url}/_/topics`, { method: 'POST', body })).status).toBe(200);
      }
      const page = await openPage(browser, `${broker.url}/topics`);
      // A row has `content-visibility: auto`. After a move it has no `innerText` until the next frame, unlike `textContent`.
      const names = async (): Promise<string[]> =>
        (await page.getByRole('list', { name: 'Topics' }).locator('.with-name').allTextContents()).map((text) =>
          text.trim(),
        );
      await page.getByRole('link', { name: /pears/ }).waitFor();
      expect(await names()).toEqual(['apples', 'pears', 'plums']);
      await page.getByRole('button', { name: 'Partitions' }).click();
      expect(await names()).toEqual(['pears', 'plums', 'apples']);
      await page.keyboard.press('/');
      await page.keyboard.type('plu');
      await page.getByRole('link', { name: /apples/ }).waitFor({ state: 'detached' });
      expect(await names()).toEqual(['plums']);
      await page.keyboard.press('Escape');
      await page.keyboard.press('j');
      await page.keyboard.press('Enter');
      await page.getByRole('heading', { name: 'plums' }).waitFor();
      await page.goBack();
      expect(new URL(page.url()).search).toBe('?sort=partitions&q=plu');
      expect(page.errors).toEqual([]);
    });
  },
);
