/** Goal: a person logs in to the page of a secured broker over https and sees live data; a user without the right is told why. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { pageServers } from '../../../services/web-ui/web-ui-server.ts';
import { disabledReason, findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { clientOf } from '../../../support/secured-http.ts';

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')('a secured web UI', () => {
  let browser: Browser;
  let broker: Broker;
  const servePage = pageServers();
  beforeAll(async () => {
    browser = await startBrowser();
    const acls = [
      { principal: 'User:bob', operation: 'DescribeConfigs', topic: 'orders' },
      { principal: 'User:bob', operation: 'Read', topic: 'orders' },
      { principal: 'User:bob', operation: 'All', topic: 'drafts' },
      { principal: 'User:bob', operation: 'Describe', group: 'billing' },
      { principal: 'User:bob', operation: 'All', group: 'review' },
    ] as const;
    const security = { users: { admin: 'secret', eve: 'secret', bob: 'secret' }, tls: true, acls };
    broker = await startBroker({ page: true, keepAlive: true, topics: ['orders', 'drafts'], ...security });
  });
  afterAll(async () => {
    await browser?.close();
    await broker?.close();
  });

  async function openAs(username: string, path: string) {
    const page = await browser.newPage({ ignoreHTTPSErrors: true, httpCredentials: { username, password: 'secret' } });
    page.setDefaultTimeout(60_000);
    await page.goto(`${broker.url}${path}`);
    return page;
  }

  test('a super user sees new records, and the users of clients', async () => {
    const page = await openAs('admin', '/records');
    await broker.produce('orders', ['two apples']);
    await page.getByText('two apples').first().waitFor();
    const client = await clientOf(broker.bootstrapServers, broker.clientOptions('eve').properties);
    await client.fetchMetadata([], Date.now() + 60_000);
    await page.goto(`${broker.url}/clients`);
    await page.getByText('as eve').first().waitFor();
    client.close();
  });

  test('the user and the password can be in the address', async () => {
    const page = await browser.newPage({ ignoreHTTPSErrors: true });
    page.setDefaultTimeout(60_000);
    await page.goto(`${broker.url?.replace('//', '//admin:secret@')}/topics`);
    await page.getByRole('link', { name: 'orders' }).first().click();
    await page.waitForURL(`${broker.url}/topics/orders`);
  });

  test('ottla ui disables the actions that ACLs deny, and names the missing permission', async () => {
    const admin = await clientOf(broker.bootstrapServers, broker.clientOptions('admin').properties);
    onTestFinished(() => admin.close());
    for (const groupId of ['billing', 'review'])
      await alterConsumerGroupOffsets(admin, groupId, [{ topic: 'orders', partition: 0, offset: 0 }]);
    const url = await servePage(broker.bootstrapServers, broker.clientOptions('bob').properties);
    const page = await openPage(browser, url);
    page.setDefaultTimeout(60_000);
    for (const [resource, denied, allowed, actions] of [
      [
        'topic',
        'orders',
        'drafts',
        { 'Produce record': 'Write', 'Add partitions': 'Alter', Empty: 'Delete', Delete: 'Delete' },
      ],
      ['group', 'billing', 'review', { 'Reset offsets': 'Read', Delete: 'Delete' }],
    ] as const) {
      await page.goto(`${url}/${resource}s/${denied}`);
      for (const [name, operation] of Object.entries(actions))
        expect(await disabledReason(page, name)).toBe(`No ${operation} permission on this ${resource}.`);
      await page.goto(`${url}/${resource}s/${allowed}`);
      for (const name of Object.keys(actions))
        expect(await page.getByRole('button', { name, exact: true }).isEnabled(), name).toBe(true);
    }
    await page.goto(`${url}/topics/drafts`);
    await page.getByRole('button', { name: 'retention.ms' }).waitFor();
    await page.goto(`${url}/topics/orders`);
    await page.getByTitle('No AlterConfigs permission on this topic.').getByText('retention.ms').first().waitFor();
    expect(page.errors).toEqual([]);
    await page.close();
  }, 240_000);

  test('another user reads why the web UI is closed', async () => {
    expect(await (await openAs('eve', '/')).locator('body').textContent()).toContain('User:eve may not use the web UI');
  });
});
