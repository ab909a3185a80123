/** Goal: a person kills a broker of a real cluster by a button, sees the leader move, and looks back at the time before. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { STEP_MS, stepOf } from '../../../../src/common/base/metric-history.ts';
import type { ChartData } from '../../../../src/services/web-ui/charts/api.ts';
import { findChromium, openPage, startBrowser, untilSummary } from '../../../support/browser.ts';
import { TestCluster } from '../../../support/clusters.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { until } from '../../../support/wait.ts';

const PATIENCE_MS = 60_000;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Cluster',
  () => {
    let browser: Browser;
    let cluster: TestCluster;
    let startStep: number;
    beforeAll(async () => {
      [browser, cluster] = await Promise.all([startBrowser(), TestCluster.start()]);
      startStep = stepOf(Date.now());
    }, 120_000);
    afterAll(async () => {
      await browser?.close();
      await cluster?.purge();
    });

    const urlOf = (id: number): string => {
      const node = cluster.started.nodes.find((candidate) => candidate.id === id);
      return `http://${node?.host}:${node?.port}`;
    };
    const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).click();
    /** The leader of orders-0 in the table of partitions. */
    const leader = (page: Page): Promise<string | null> =>
      page
        .getByRole('row', { name: /^orders-0/ })
        .getByRole('cell')
        .nth(1)
        .textContent();

    /** Writes five records to orders, in a step of the charts that all brokers know from its beginning. */
    async function writeOrders(): Promise<void> {
      await until('the next step begins', () => stepOf(Date.now()) > startStep);
      const producer = createKafka(cluster.bootstrap).producer();
      await producer.connect();
      await producer.send({ topic: 'orders', messages: Array.from({ length: 5 }, () => ({ value: 'tea' })) });
      await producer.disconnect();
    }

    /** The charts of orders on the page of a follower count the five records, with or without the leader. */
    async function untilOrdersAreDrawn(url: string): Promise<void> {
      const total = async (): Promise<number> => {
        const { values } = (await (await fetch(`${url}/_/curves/topics/orders`)).json()) as ChartData;
        return Math.round(
          (values.recordsIn ?? []).reduce((sum: number, rate) => sum + ((rate ?? 0) * STEP_MS) / 1000, 0),
        );
      };
      await expect.poll(total, { timeout: PATIENCE_MS, interval: 250 }).toBe(5);
    }

    test('a leader is killed, started again, cut off and healed; the slider shows the former leader', async () => {
      const body = JSON.stringify({ name: 'orders', partitionCount: 1, replicationFactor: 3 });
      expect((await fetch(`${urlOf(1)}/_/topics`, { method: 'POST', body })).status).toBe(200);
      await untilMetadataPropagated(cluster.bootstrap);
      const victim = await cluster.leaderOf('orders', 0);
      const url = urlOf(victim === 1 ? 2 : 1);
      const page = await openPage(browser, `${url}/topics/orders`);
      page.setDefaultTimeout(PATIENCE_MS);
      await writeOrders();
      await page.getByText('offsets 0 to 4').waitFor();
      const followers = [1, 2, 3].filter((id) => id !== victim).join('');
      await page.getByRole('row', { name: new RegExp(`^0 ${victim} [${followers}], [${followers}] 3/3 `) }).waitFor();
      const name = await page.locator('.instance-name').textContent();
      expect(await page.title()).toBe(`orders · Topics · ${name} · ottla`);
      await untilOrdersAreDrawn(url);
      await page.goto(`${url}/topics/orders/0/0`);
      await page.getByRole('link', { name: `broker ${victim}` }).click();
      await page.getByRole('article').getByText('kafkajs').waitFor();
      expect(page.url()).toBe(`${urlOf(victim)}/topics/orders/0/0`);
      await page.goBack();
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      const replica = (id: unknown, role: string): Promise<void> =>
        page
          .getByRole('region', { name: `Broker ${id}` })
          .getByText(`0 ${role},`)
          .waitFor();
      await replica(victim, 'leader');
      await untilSummary(page, /Active controller Broker \d/);
      await page.getByRole('row', { name: /^orders-0/ }).waitFor();
      expect(await leader(page)).toBe(String(victim));

      await press(page, `Kill node ${victim}`);
      await page.getByText(new RegExp(`broker \\d leads orders-0 \\(before: broker ${victim}\\)`)).waitFor();
      await untilSummary(page, /Under-replicated 1 ?Offline 0/);
      const badge = page.getByRole('banner').getByRole('link', { name: `Broker ${victim} down` });
      expect(await badge.getAttribute('href')).toBe('/cluster');
      const successor = await leader(page);
      expect(successor).not.toBe(String(victim));
      await replica(successor, 'new leader');
      await replica(victim, 'out of sync');

      await page
        .getByRole('region', { name: `Broker ${successor}` })
        .getByRole('link', { name: 'orders' })
        .click();
      await page.getByText(/^Markers: \d+ failover/).click();
      await page.getByText(`broker ${successor} leads 1 partition of orders (before: broker ${victim})`).waitFor();
      await page.getByText(`Metrics of broker ${victim} are missing`).waitFor();
      await untilOrdersAreDrawn(url);
      await badge.waitFor();
      await page.goBack();

      await page.getByRole('link', { name: 'topic orders was created' }).click();
      await page.getByRole('button', { name: 'Back to now' }).waitFor();
      await expect.poll(() => leader(page)).toBe(String(victim));
      expect(new URL(page.url()).search).toMatch(/^\?at=\d+$/);
      await page.getByRole('slider', { name: 'History' }).press('End');
      await expect.poll(() => leader(page)).toBe(successor);

      await press(page, `Start node ${victim}`);
      await untilSummary(page, /^Status healthy/);
      await badge.waitFor({ state: 'detached' });
      // The restarted broker has not seen the failover, and has lost its counts.
      await untilOrdersAreDrawn(urlOf(victim));
      await expect
        .poll(async () => (await fetch(`${urlOf(victim)}/_/curves/topics/orders`)).text(), { timeout: PATIENCE_MS })
        .toMatch(new RegExp(`of orders \\(before: broker ${victim}\\).*Metrics of broker ${victim} are missing`));
      await press(page, `Isolate node ${victim}`);
      await page.getByText(/fenced, isolated from \d, \d/).waitFor();
      await press(page, `Heal node ${victim}`);
      await untilSummary(page, /^Status healthy/);
      expect(page.errors).toEqual([]);
    }, 240_000);

    test('a group page says which brokers know the times that it lacks', async () => {
      const admin = createKafka(cluster.bootstrap, { retry: { retries: 10 } }).admin();
      await admin.createTopics({ topics: [{ topic: 'spread', numPartitions: 3 }] });
      const partitions = [0, 1, 2].map((partition) => ({ partition, offset: '0' }));
      await admin.setOffsets({ groupId: 'audit', topic: 'spread', partitions });
      await admin.disconnect();
      let notes = '';
      for (const id of [1, 2]) {
        const page = await openPage(browser, `${urlOf(id)}/groups/audit`);
        notes += await page.getByRole('region', { name: 'Partitions' }).textContent();
        await page.close();
      }
      expect(notes).toMatch(/leader knows its last fetch.*Only broker \d knows the last commits/);
    }, 120_000);

    test('the node that serves the web UI names those of the others before it is killed, and after', async () => {
      const page = await openPage(browser, `${urlOf(3)}/cluster`);
      page.setDefaultTimeout(PATIENCE_MS);
      await press(page, 'Kill node 3');
      await page.getByText('Node 3 serves this web UI').waitFor();
      await page.getByRole('dialog').getByRole('button', { name: 'Kill' }).click();
      await page.getByText('The broker is unreachable').waitFor();
      await page.getByRole('link', { name: 'Open node 1' }).click();
      await press(page, 'Start node 3');
      await untilSummary(page, /^Status healthy/);
      expect(page.url()).toBe(`${urlOf(1)}/cluster`);
    }, 240_000);
  },
);
