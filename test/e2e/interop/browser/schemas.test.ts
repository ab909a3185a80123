/** Goal: a person can see, compare, check and register schemas in the browser. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { pageServers } from '../../../services/web-ui/web-ui-server.ts';
import { disabledReason, findChromium, openPage, startBrowser } from '../../../support/browser.ts';

const schemaOf = (fields: readonly object[]): string => JSON.stringify({ type: 'record', name: 'Order', fields });

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Schemas',
  () => {
    const servePage = pageServers();
    let browser: Browser;
    let broker: Broker;
    beforeAll(async () => {
      browser = await startBrowser();
      broker = await startBroker({ schemaRegistry: true });
    });
    afterAll(async () => {
      await browser?.close();
      await broker?.close();
    });

    const register = async (fields: readonly object[], url = broker.url): Promise<void> => {
      const body = JSON.stringify({ schema: schemaOf(fields) });
      const answer = await fetch(`${url}/subjects/orders-value/versions`, { method: 'POST', body });
      expect(answer.status).toBe(200);
    };

    test('without schemas it tells serializers where to register them', async () => {
      const page = await openPage(browser, `${broker.url}/schema-registry`);
      await page.getByText(`schema.registry.url=${broker.url}`).waitFor();
      expect(page.errors).toEqual([]);
    });

    test('shows what changed, and rejects a version that breaks the rule with the reason', async () => {
      await register([{ name: 'id', type: 'long' }]);
      await register([
        { name: 'id', type: 'long' },
        { name: 'total', type: 'double', default: 0 },
      ]);
      const page = await openPage(browser, `${broker.url}/schema-registry`);
      await page.getByRole('link', { name: /orders-value/ }).click();
      await page.getByText('Compared with version 1').waitFor();
      expect(await page.locator('.added').allInnerTexts()).toContainEqual(expect.stringContaining('"name": "total"'));

      await page.getByRole('button', { name: 'New version' }).click();
      const editor = page.getByRole('textbox', { name: 'Schema' });
      await editor.fill(schemaOf([{ name: 'id', type: 'string' }]));
      await page.getByRole('button', { name: 'Register' }).click();
      await page
        .getByRole('alert')
        .getByText(/^The type \(path '\/fields\/0\/type'\) .* does not match with the old schema$/)
        .waitFor();

      await editor.fill(
        schemaOf([
          { name: 'id', type: 'long' },
          { name: 'note', type: 'string', default: '' },
        ]),
      );
      await page.getByRole('button', { name: 'Check' }).click();
      await page.getByRole('status').waitFor();
      await page.getByRole('button', { name: 'Register' }).click();
      await page.getByRole('link', { name: 'Version 3' }).waitFor();
      expect(page.errors).toEqual([]);
    });

    test('a subject has the rule of all subjects, or its own, and can go back', async () => {
      await register([{ name: 'id', type: 'long' }]);
      const page = await openPage(browser, `${broker.url}/schema-registry/orders-value`);
      const rule = page.getByRole('combobox', { name: 'Compatibility' });
      const chosen = () => rule.locator('option:checked').textContent();
      await expect.poll(chosen).toBe('Global default (BACKWARD)');
      const own = async () => (await fetch(`${broker.url}/config/orders-value`)).status;
      await rule.selectOption('FULL');
      await expect.poll(own).toBe(200);
      await page.reload();
      await expect.poll(chosen).toBe('FULL');
      const failed: string[] = [];
      page.on('response', (response) => response.status() >= 400 && failed.push(response.url()));
      await rule.selectOption({ index: 0 });
      await expect.poll(own).toBe(404);
      await expect.poll(chosen).toBe('Global default (BACKWARD)');
      expect(failed).toEqual([]);
    });

    test('the list names only topics that exist', async () => {
      await register([{ name: 'id', type: 'long' }]);
      const page = await openPage(browser, `${broker.url}/schema-registry`);
      const row = page.getByRole('link', { name: /orders-value/ });
      await row.waitFor();
      expect(await row.locator('> span').allTextContents()).toEqual(['orders-value', 'Avro', expect.any(String), '']);
      await broker.produce('orders', ['first']);
      await page.reload();
      await row.locator('span').last().getByText('orders', { exact: true }).waitFor();
    });

    test('the schemas of another registry are shown, and cannot be changed', async () => {
      await register([{ name: 'id', type: 'long' }]);
      const page = await openPage(browser, await servePage(broker.bootstrapServers));
      await page.getByRole('link', { name: 'Schemas' }).click();
      await page.getByRole('link', { name: /orders-value/ }).click();
      await page.getByText('"name": "id"').waitFor();
      for (const name of ['New version', 'Delete'])
        expect(await disabledReason(page, name)).toContain('only reads schemas');
      expect(await page.getByRole('combobox').count()).toBe(0);
    });

    test('the screen goes on by itself when the broker is back', async () => {
      const first = await startBroker({ schemaRegistry: true });
      const port = Number(new URL(first.url).port);
      await register([{ name: 'id', type: 'long' }], first.url);
      const page = await openPage(browser, `${first.url}/schema-registry`);
      const subject = page.getByRole('link', { name: /orders-value/ });
      await subject.waitFor();
      await first.close();
      await subject.click();
      await page.getByText('The broker is unreachable.').waitFor();
      const second = await startBroker({ port, schemaRegistry: true });
      await register([{ name: 'total', type: 'long' }], second.url);
      await page.getByText('"name": "total"').waitFor();
      await second.close();
    });
  },
);
