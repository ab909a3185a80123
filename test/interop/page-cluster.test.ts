/** Goal: a person kills a broker of a real cluster by a button, sees the leader move, and looks back at the time before. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findChromium, openPage, startBrowser } from '../support/browser.ts';
import { TestCluster } from '../support/clusters.ts';
import { untilSettled } from '../support/settled.ts';

const PATIENCE_MS = 60_000;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Cluster',
  () => {
    let browser: Browser;
    let cluster: TestCluster;
    beforeAll(async () => {
      [browser, cluster] = await Promise.all([startBrowser(), TestCluster.start()]);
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

    test('a leader is killed, started again, cut off and healed; the slider shows the former leader', async () => {
      const body = JSON.stringify({ name: 'orders', partitionCount: 1, replicationFactor: 3 });
      expect((await fetch(`${urlOf(1)}/_/topics`, { method: 'POST', body })).status).toBe(200);
      await untilSettled(cluster.bootstrap);
      const victim = await cluster.leaderOf('orders', 0);
      const page = await openPage(browser, `${urlOf(victim === 1 ? 2 : 1)}/cluster`);
      page.setDefaultTimeout(PATIENCE_MS);
      await page.getByRole('row', { name: /^orders-0/ }).waitFor();
      expect(await leader(page)).toBe(String(victim));

      await press(page, `Kill node ${victim}`);
      await page.getByText(new RegExp(`broker \\d leads orders-0 \\(before: ${victim}\\)`)).waitFor();
      await page.getByText('1 partition with a replica out of sync').waitFor();
      const successor = await leader(page);
      expect(successor).not.toBe(String(victim));

      await page.getByRole('link', { name: 'topic orders was created' }).click();
      await page.getByRole('button', { name: 'Back to now' }).waitFor();
      await expect.poll(() => leader(page)).toBe(String(victim));
      expect(new URL(page.url()).search).toMatch(/^\?at=\d+$/);
      await page.getByRole('slider', { name: 'Moment' }).press('End');
      await expect.poll(() => leader(page)).toBe(successor);

      await press(page, `Start node ${victim}`);
      await page.getByText('all replicas in sync').waitFor();
      await press(page, `Cut off node ${victim}`);
      await page.getByText(/fenced, cut off from \d, \d/).waitFor();
      await press(page, `Heal node ${victim}`);
      await page.getByText('all replicas in sync').waitFor();
      expect(page.errors).toEqual([]);
    }, 240_000);

    test('the node that serves the page names the pages of the others before it is killed, and after', async () => {
      const page = await openPage(browser, `${urlOf(3)}/cluster`);
      page.setDefaultTimeout(PATIENCE_MS);
      await press(page, 'Kill node 3');
      await page.getByText('Node 3 serves this page').waitFor();
      await press(page, 'Kill it');
      await page.getByText('The broker does not answer').waitFor();
      await page.getByRole('link', { name: 'The page of node 1' }).click();
      await press(page, 'Start node 3');
      await page.getByText('all replicas in sync').waitFor();
      expect(page.url()).toBe(`${urlOf(1)}/cluster`);
    }, 240_000);
  },
);
