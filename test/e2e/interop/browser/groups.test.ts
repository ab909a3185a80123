/** Goal: a person watches a group in the browser: members join, read and leave; then moves its offsets and deletes it. */

import type { Consumer } from 'kafkajs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { leaveGroupRequest, leaveGroupResponse } from '../../../../src/common/protocol/messages/13-leave-group.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { disabledReason, findChromium, openPage, startBrowser, untilSummary } from '../../../support/browser.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { joinAs } from '../../../support/killable-member.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { busyQueue } from '../../../support/share-queue.ts';

const PATIENCE_MS = 60_000;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Groups',
  () => {
    let browser: Browser;
    let broker: Broker;
    const consumers: Consumer[] = [];
    beforeAll(async () => {
      browser = await startBrowser();
      broker = await startBroker({ page: true, keepAlive: true });
    });
    afterAll(async () => {
      await Promise.all(consumers.map((consumer) => consumer.disconnect()));
      await browser?.close();
      await broker?.close();
    });

    /** Joins the group `invoices`. The consumer handles records only after `isOpen` was resolved. */
    async function join(clientId: string, isOpen: Promise<void>): Promise<{ consumer: Consumer; memberId: string }> {
      const kafka = createKafka(broker.bootstrapServers, { clientId });
      const consumer = kafka.consumer({ groupId: 'invoices', heartbeatInterval: 500 });
      consumers.push(consumer);
      const joined = new Promise<string>((resolve) => {
        consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => resolve(payload.memberId));
      });
      await consumer.connect();
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ autoCommitInterval: 100, eachMessage: () => isOpen });
      return { consumer, memberId: await joined };
    }

    const see = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
    const timeline = (page: Page) => page.getByRole('region', { name: 'Timeline of the members' });

    test('follows a group from its first member to its deletion', async () => {
      const page = await openPage(browser, `${broker.url}/groups`);
      page.setDefaultTimeout(PATIENCE_MS);
      await see(page, /--group first-group$/);

      await broker.produce('orders', ['tea', 'coffee', 'milk']);
      let open = (): void => {};
      const isOpen = new Promise<void>((resolve) => {
        open = resolve;
      });
      const billing = await join('billing', isOpen);
      await page.getByRole('link', { name: /invoices/ }).click();
      await timeline(page)
        .getByRole('row', { name: /^billing joined/ })
        .waitFor();
      open();
      await untilSummary(page, /Members 1 ?Lag 0/);

      const audit = await join('audit', isOpen);
      await see(page, /^audit has .* partitions?|^audit has no partitions/);
      // Java clients tell why they leave; kafkajs does not.
      const connection = await connectTo(broker.bootstrapServers);
      const members = [{ memberId: audit.memberId, groupInstanceId: null, reason: 'the application is shut down' }];
      await connection.send(leaveGroupRequest, leaveGroupResponse, 5, { groupId: 'invoices', members });
      connection.close();
      await see(page, /^audit (\w+ )?leaves: "the application is shut down"$/);

      const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
      for (const name of ['Reset offsets', 'Delete'])
        expect(await disabledReason(page, name)).toMatch(/^The group has \d active members?\./);
      await Promise.all([billing.consumer.disconnect(), audit.consumer.disconnect()]);
      await press('Reset offsets');
      const set = page.getByRole('dialog').getByRole('button', { name: 'Reset offsets' });
      await see(page, '3 records will be consumed again.');
      expect(await set.isDisabled()).toBe(false);
      await page.getByLabel('Reset to').selectOption('Offset');
      // Nothing can be reset before its effect is shown.
      expect(await set.isDisabled()).toBe(true);
      await page.getByLabel('Offset', { exact: true }).fill('1');
      await page.getByRole('row', { name: 'orders-0 3 1 coffee' }).waitFor();
      await set.click();
      await untilSummary(page, /Members 0 ?Lag 2/);
      expect(await page.getByRole('link', { name: '1', exact: true }).getAttribute('href')).toBe('/topics/orders/0/1');

      await press('Delete');
      await press('Delete group');
      await see(page, /--group first-group$/);
      expect(page.errors).toEqual([]);
    }, 180_000);

    test('a group whose only member was killed can be reset and deleted', async () => {
      await broker.createTopic({ name: 'jobs-of-killed', records: ['a'] });
      const member = await joinAs('consumer', broker.bootstrapServers, 'killed', 'jobs-of-killed');
      const page = await openPage(browser, `${broker.url}/groups/killed`);
      page.setDefaultTimeout(PATIENCE_MS);
      expect(await disabledReason(page, 'Delete')).toMatch(/^The group has 1 active member\./);
      await member.kill();
      const dialog = page.getByRole('dialog');
      await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
      await see(page, '1 record will be consumed again.');
      await dialog.getByRole('button', { name: 'Reset offsets' }).click();
      await untilSummary(page, /Members 0 ?Lag 1/);
      for (const name of ['Delete', 'Delete group']) await page.getByRole('button', { name, exact: true }).click();
      await dialog.waitFor({ state: 'detached' });
      expect(page.errors).toEqual([]);
    });

    test('buttons rebalance a group, expire a member and compact a topic', async () => {
      const records = ['old', 'new'].map((value) => ({ key: 'k', value }));
      await broker.createTopic({ name: 'table', configs: { 'cleanup.policy': 'compact' }, records });
      const connection = await connectTo(broker.bootstrapServers);
      await joinAlone(connection, { groupId: 'workers', protocolType: 'connect' });
      connection.close();
      const page = await openPage(browser, `${broker.url}/groups/workers`);
      page.setDefaultTimeout(PATIENCE_MS);
      const confirm = async (button: string, action: string): Promise<void> => {
        for (const name of [button, action]) await page.getByRole('button', { name, exact: true }).click();
        await page.getByRole('dialog').waitFor({ state: 'detached' });
      };
      await confirm('Rebalance', 'Start rebalance');
      await untilSummary(page, /^Status rebalancing ?Members 1/i);
      await confirm('Expire member', 'Expire session');
      await untilSummary(page, /Members 0/);
      expect(await disabledReason(page, 'Rebalance')).toBe('The group has no active members.');
      await page.goto(`${broker.url}/topics/table`);
      expect(await disabledReason(page, 'Empty')).toContain('A compacted topic cannot be emptied');
      await confirm('Compact', 'Compact now');
      expect(await broker.records('table')).toMatchObject([{ value: 'new' }]);
      expect(page.errors).toEqual([]);
    });

    test('a share group shows its locks until the member has gone', async () => {
      const queue = await busyQueue(broker.bootstrapServers);
      const page = await openPage(browser, `${broker.url}/groups/jobs`);
      page.setDefaultTimeout(PATIENCE_MS);
      await untilSummary(page, /Members 1 ?Lag 104.*Type Share/);
      await page.getByRole('row', { name: 'jobs-0 1 104 98 6' }).waitFor();
      await page
        .getByRole('region', { name: 'In-flight records' })
        .getByRole('row', { name: /^jobs-0 2-99 1 of 5.* by raw/ })
        .waitFor();
      queue.close();
      await page.getByRole('region', { name: 'In-flight records' }).waitFor({ state: 'detached' });
      expect(page.errors).toEqual([]);
    });
  },
);
