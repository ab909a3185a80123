/** Goal: in the browser, foreign clients of a cluster show as a chain of applications, and 200 topics stay readable. */
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { TestCluster } from '../../../support/clusters.ts';
import { linesOf, WITH_KAFKA_LIBRARIES } from '../../../support/java.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { apacheKafka, BackgroundProcess, isMissing } from '../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';

const PATIENT = { timeout: 90_000 };

const link = (page: Page, name: RegExp) => page.getByRole('link', { name });

function background(command: string, ...args: string[]): BackgroundProcess {
  const started = new BackgroundProcess(command, args);
  onTestFinished(async () => void (await started.stop('SIGKILL')));
  return started;
}

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the screen Flow',
  { timeout: 300_000 },
  () => {
    let browser: Browser;
    beforeAll(async () => {
      browser = await startBrowser();
    }, 120_000);
    afterAll(() => browser?.close());

    test.skipIf(isMissing('javac', 'kcat'))(
      'Java and kcat form a chain, and Clients has their connections to all brokers',
      async () => {
        const cluster = await TestCluster.start();
        onTestFinished(() => cluster.purge());
        const [first] = cluster.started.nodes;
        const url = `http://${first?.host}:${first?.port}`;
        for (const name of ['orders', 'invoices']) {
          const body = JSON.stringify({ name, partitionCount: 3, replicationFactor: 3 });
          expect((await fetch(`${url}/_/topics`, { method: 'POST', body })).status).toBe(200);
        }
        await untilMetadataPropagated(cluster.bootstrap);
        await linesOf(apacheKafka, ['install']);
        background('java', ...WITH_KAFKA_LIBRARIES, join(import.meta.dirname, 'flow/Billing.java'), cluster.bootstrap);
        background('kcat', '-b', cluster.bootstrap, '-C', '-t', 'invoices');
        const writer = background('kcat', '-b', cluster.bootstrap, '-P', '-t', 'orders');
        // kcat sends nothing before it has read a whole block.
        const timer = setInterval(() => writer.child.stdin.write(`${'x'.repeat(2000)}\n`), 100);
        onTestFinished(() => clearInterval(timer));

        const page = await openPage(browser, url);
        page.setDefaultTimeout(PATIENT.timeout);
        await link(page, /^Flow$/).click();
        await link(page, /^billing produces to invoices: [\d.]+\/s/).waitFor();
        await link(page, /^billing consumes orders: [\d.]+\/s, lag \d+/).waitFor();
        await expect
          .poll(() => page.locator('.flow-box strong').allTextContents(), PATIENT)
          .toEqual(['kcat', 'orders', 'billing', 'invoices', 'kcat']);

        await link(page, /^Application billing, Billing.java/).click();
        for (const { id } of cluster.started.nodes)
          await link(page, new RegExp(`^broker ${id}: consumer-billing-1`))
            .first()
            .waitFor();
        expect(await page.locator('summary', { hasText: 'billing' }).count()).toBe(1);
        const otherId = cluster.started.nodes[1]?.id;
        await link(page, new RegExp(`^broker ${otherId}: consumer-billing-1.* consumes orders`))
          .first()
          .click();
        await page.getByRole('list', { name: 'Requests, newest first' }).getByText('Fetch').first().waitFor();
        const [download] = await Promise.all([page.waitForEvent('download'), link(page, /^Export$/).click()]);
        expect(download.suggestedFilename()).toBe('requests-consumer-billing-1.ndjson');

        await cluster.runSubcommand('kill', String(otherId));
        await link(page, /^Flow$/).click();
        await page.getByText(`The clients of broker ${otherId} are missing`).waitFor();
        await link(page, /^billing consumes orders/).waitFor();
        expect(page.errors).toEqual([]);
        await page.close();
      },
    );

    test('200 topics fold; search, keys and the table find what is stuck; new numbers move nothing', async () => {
      const names = Array.from({ length: 200 }, (_, i) => `sensor-${i}`);
      const broker = await startBroker({ page: true, keepAlive: true, topics: names });
      onTestFinished(() => broker.close());
      const page = await openPage(browser, `${broker.url}/flow`);
      page.setDefaultTimeout(PATIENT.timeout);
      await page.getByText('No producers or consumers yet').waitFor();
      await page.getByRole('button', { name: 'Show all 200 topics' }).waitFor();

      const kafka = createKafka(broker.bootstrapServers, { clientId: '<b>gate</b>' });
      const producer = kafka.producer();
      onTestFinished(() => producer.disconnect());
      const messages = [{ value: 'a' }, { value: 'b' }];
      await producer.connect();
      await producer.sendBatch({ topicMessages: names.map((topic) => ({ topic, messages })) });
      const topics = [{ name: 'sensor-77', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
      await sendUntilSuccess(broker.bootstrapServers, [10, 3, { key: '__proto__' }]);
      await sendUntilSuccess(broker.bootstrapServers, [
        8,
        9,
        { groupId: '__proto__', generationIdOrMemberEpoch: -1, topics },
      ]);
      await link(page, /^__proto__ consumes sensor-77: stopped, lag 1; /).waitFor();
      await link(page, /^1 warning: __proto__ on sensor-77, stopped$/).waitFor();
      const folded = page.getByRole('button', { name: /^Expand 199 topics/ });
      await link(page, /^Application <b>gate<\/b>/).waitFor();

      await page.keyboard.press('j');
      const place = await folded.boundingBox();
      await producer.send({ topic: 'sensor-77', messages: Array.from({ length: 1000 }, () => ({ value: 'c' })) });
      await link(page, /stopped, lag 1,001/).waitFor();
      expect(await folded.boundingBox()).toEqual(place);
      expect(await page.locator(':focus strong').textContent()).toBe('<b>gate</b>');

      await folded.click();
      await page.getByRole('button', { name: 'Show all 202 topics and applications' }).waitFor();
      await page.getByRole('searchbox').fill('proto');
      await expect
        .poll(() => page.locator('.flow-box strong').allTextContents(), PATIENT)
        .toEqual(['<b>gate</b>', 'sensor-77', '__proto__']);
      await page.setViewportSize({ width: 360, height: 700 });
      const overflow =
        '[...document.querySelectorAll("main, .flow-part")].some((it) => it.scrollWidth > it.clientWidth)';
      await expect.poll(() => page.evaluate(overflow), PATIENT).toBe(false);
      await page.getByLabel('Table view', { exact: true }).check();
      await page.locator('a.flow-reason').click();
      await page.waitForURL(/\/groups\/__proto__$/);
      expect(page.errors).toEqual([]);
    });
  },
);
