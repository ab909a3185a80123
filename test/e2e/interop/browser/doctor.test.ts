/** Goal: a person sees in the browser what is wrong, copies the command that fixes it, and sees that all is well then. */
import { connect as connectTls } from 'node:tls';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Doctor',
  () => {
    let browser: Browser;
    let broker: Broker;
    beforeAll(async () => {
      browser = await startBrowser();
      broker = await startBroker({ page: true, keepAlive: true, topics: [{ name: 'orders', records: ['a', 'b'] }] });
    });
    afterAll(async () => {
      await browser?.close();
      await broker?.close();
    });

    test('lists what was checked, then a problem and a warning with a link to the group', async () => {
      const page = await openPage(browser, `${broker.url}/doctor`);
      page.setDefaultTimeout(60_000);
      await page.getByText(/^\d+ checks passed$/).click();
      await page
        .getByRole('listitem')
        .filter({ hasText: /leader/ })
        .first()
        .waitFor();
      expect(await page.locator('.findings').count()).toBe(0);

      const socket = connectTls({ host: '127.0.0.1', port: broker.port, rejectUnauthorized: false });
      await new Promise((resolve) => socket.on('error', resolve));
      const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
      await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
      client.close();

      const finding = (text: RegExp) => page.locator('.findings li').filter({ hasText: text });
      await finding(/127\.0\.0\.1.*TLS/).waitFor();
      const sentence = await finding(/group invoices/)
        .locator('p')
        .first()
        .textContent();
      expect(sentence).toContain('invoices');
      await page.getByRole('link', { name: 'group invoices' }).click();
      await page.getByRole('heading', { name: 'invoices' }).waitFor();
      await finding(/invoices/).waitFor();
      expect(page.errors).toEqual([]);
    });
  },
);
