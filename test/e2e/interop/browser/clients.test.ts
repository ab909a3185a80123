/** Goal: a person sees in the browser who is connected, and what a client asks and gets, with its errors. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { connectTo, produceBatch } from '../../../support/raw-client.ts';

const PATIENCE_MS = 60_000;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Clients',
  () => {
    let browser: Browser;
    let broker: Broker;
    beforeAll(async () => {
      browser = await startBrowser();
      broker = await startBroker({ page: true, keepAlive: true, topics: ['orders'] });
    });
    afterAll(async () => {
      await browser?.close();
      await broker?.close();
    });

    test('a client appears with its topic; its requests come live, an error among them', async () => {
      const page = await openPage(browser, `${broker.url}/clients`);
      page.setDefaultTimeout(PATIENCE_MS);
      await page.getByText('No clients connected').waitFor();

      const kafka = createKafka(broker.bootstrapServers, { clientId: 'shop' });
      const producer = kafka.producer({ retry: { retries: 0 } });
      await producer.connect();
      await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
      await page.locator('summary', { hasText: /^shop.*produces orders/ }).click();
      await page.getByRole('link', { name: /^broker 1: shop produces orders/ }).click();
      const requests = page.getByRole('list', { name: 'Requests, newest first' });
      await page.getByText('Waiting for requests').waitFor();

      await producer.send({ topic: 'orders', messages: [{ value: 'coffee' }] });
      await requests.getByText('Produce').click();
      await requests.getByText(/"baseOffset": 1/).waitFor();
      expect(await requests.textContent()).not.toContain('coffee');

      broker.fail('Produce', 'NOT_ENOUGH_REPLICAS');
      await expect(producer.send({ topic: 'orders', messages: [{ value: 'milk' }] })).rejects.toThrow();
      await page.getByRole('button', { name: /^Resume \(\d+ new\)$/ }).click();
      await requests.getByText('NOT_ENOUGH_REPLICAS (orders-0)').waitFor();

      await page.getByRole('searchbox').fill('enough');
      await expect.poll(() => requests.getByRole('listitem').count()).toBe(1);
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('link', { name: 'Export' }).click(),
      ]);
      expect(download.suggestedFilename()).toBe('requests-shop.ndjson');

      await producer.disconnect();
      await page.getByText('The connection is closed.').waitFor();
      expect(page.errors).toEqual([]);
    }, 180_000);

    test('a person adds a fault, sees its mark on every screen and its hits, and removes it', async () => {
      await broker.clear();
      const page = await openPage(browser, `${broker.url}/faults`);
      page.setDefaultTimeout(PATIENCE_MS);
      await page.getByText('No faults').waitFor();
      await page.getByRole('button', { name: 'Inject fault' }).click();
      await page.getByLabel('API').fill('Produce');
      await page.getByLabel('Topic').fill('orders');
      await page.locator('input[name=error]').fill('NOT_ENOUGH_REPLICAS');
      await page.getByRole('button', { name: 'Inject', exact: true }).click();
      const row = page.getByRole('row', { name: /Produce.*orders/ });
      await row.waitFor();

      const connection = await connectTo(broker.bootstrapServers);
      await expect(produceBatch(connection, 'orders', 0, ['tea'])).rejects.toThrow('failed with 19');
      // This screen has no stream of its own.
      await page.goto(`${broker.url}/doctor`);
      await page.getByRole('link', { name: '1 active fault' }).waitFor();
      await page.goto(`${broker.url}/topics`);
      await page.getByRole('link', { name: '1 active fault' }).click();
      await page.getByRole('row', { name: /active 1 Remove/ }).waitFor();
      await row.getByRole('button').click();
      await page.getByText('No faults').waitFor();
      await produceBatch(connection, 'orders', 0, ['tea']);
      connection.close();
      expect(page.errors).toEqual([]);
    }, 180_000);
  },
);
