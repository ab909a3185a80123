/**
 * Goal: a person sees a topic as bars, watches a rebalance and reads the charts, on a broker's page and with `ottla ui`. All screens
 * are accessible.
 */

import type { Consumer, Kafka } from 'kafkajs';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { READ_ONLY_SETTING } from '../../../../src/client/read-only.ts';
import { STEP_MS } from '../../../../src/common/base/metric-history.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import type { ClientsEvent } from '../../../../src/services/web-ui/api.ts';
import type { ChartData, SeriesName } from '../../../../src/services/web-ui/charts/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { pageServers } from '../../../services/web-ui/web-ui-server.ts';
import {
  accessibilityFindings,
  disabledReason,
  findChromium,
  openPage,
  startBrowser,
} from '../../../support/browser.ts';
import { createKafka } from '../../../support/kafkajs.ts';

const PATIENCE = { timeout: 60_000, interval: 250 };
/** A member that hangs must stay in its group for the whole test. */
const MEMBER_TIMEOUT_MS = 600_000;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')('the pictures', () => {
  let browser: Browser;
  let broker: Broker;
  const servePage = pageServers();
  const consumers: Consumer[] = [];
  let release = (): void => {};
  const isReleased = new Promise<void>((resolve) => {
    release = resolve;
  });
  beforeAll(async () => {
    browser = await startBrowser();
    broker = await startBroker({ page: true, keepAlive: true });
  });
  afterAll(async () => {
    release();
    await Promise.all(consumers.map((consumer) => consumer.disconnect()));
    await browser?.close();
    await broker?.close();
  });

  const kafka = (clientId: string): Kafka => createKafka(broker.bootstrapServers, { clientId, retry: { retries: 10 } });

  /** Writes ten records to each of the last two partitions. The group has six left in the first of them. */
  async function fill(topic: string, groupId: string, numPartitions = 2): Promise<void> {
    const first = numPartitions - 2;
    const [admin, producer] = [kafka('setup').admin(), kafka('setup').producer()];
    await Promise.all([admin.connect(), producer.connect()]);
    await admin.createTopics({ topics: [{ topic, numPartitions }] });
    await producer.send({
      topic,
      messages: Array.from({ length: 20 }, (_, i) => ({ partition: first + (i % 2), value: 'tea' })),
    });
    await producer.disconnect();
    await admin.disconnect();
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
    await alterConsumerGroupOffsets(
      client,
      groupId,
      [4, 10].map((offset, i) => ({ topic, partition: first + i, offset })),
    );
    client.close();
  }

  test.each([
    [
      'a language that Intl rejects',
      "Object.defineProperty(Navigator.prototype, 'language', { value: 'en-US@posix' })",
      '.uplot',
    ],
    ['an error in their script', 'Intl.NumberFormat = undefined', 'text=This panel failed to load'],
  ])('the charts do not blame the broker for %s', async (_what, script, shown) => {
    await using own = await startBroker({ page: true, topics: [{ name: 'tea', records: ['cup'] }] });
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.addInitScript(script);
    await page.goto(`${own.url}/topics/tea`);
    await page.locator(shown).first().waitFor();
    expect(await page.locator('.lost').count()).toBe(shown === '.uplot' ? 0 : 1);
  });

  /** Joins the group `invoices`, and hangs in the first record until `release`. */
  async function join(clientId: string): Promise<void> {
    const consumer = kafka(clientId).consumer({
      groupId: 'invoices',
      heartbeatInterval: 500,
      sessionTimeout: MEMBER_TIMEOUT_MS,
      rebalanceTimeout: MEMBER_TIMEOUT_MS,
    });
    consumers.push(consumer);
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders' });
    await consumer.run({ eachMessage: () => isReleased });
  }

  async function open(url: string, width = 1280): Promise<Awaited<ReturnType<typeof openPage>>> {
    const page = await openPage(browser, url, { width });
    page.setDefaultTimeout(PATIENCE.timeout);
    return page;
  }

  const bars = (page: Page): Locator => page.getByRole('region', { name: /^Offsets and lag/ }).getByRole('listitem');

  async function total(name: SeriesName): Promise<number> {
    const { values } = (await (await fetch(`${broker.url}/_/curves/topics/orders`)).json()) as ChartData;
    return Math.round((values[name] ?? []).reduce((sum: number, rate) => sum + ((rate ?? 0) * STEP_MS) / 1000, 0));
  }

  test('bars show positions and members through a rebalance, and charts count what consumers got', async () => {
    await fill('orders', 'invoices');
    const page = await open(`${broker.url}/topics/orders`);
    await bars(page).getByText('invoices Lag 6 unassigned').waitFor();
    await join('billing');
    await bars(page).nth(0).getByText('invoices Lag 6 billing').waitFor();
    await bars(page).nth(1).getByText('invoices Lag 0 billing').waitFor();
    await bars(page).nth(0).getByText('offsets 0 to 9').waitFor();
    const [log, unread] = await Promise.all(
      ['.log', '.unread'].map((part) => bars(page).nth(0).locator(part).boundingBox()),
    );
    expect((unread?.width ?? 0) / (log?.width ?? 0)).toBeCloseTo(0.6, 1);

    // The page has read records, too, to count the lag. The member got a batch of ten, and wanted six.
    await expect.poll(() => Promise.all([total('recordsIn'), total('recordsOut')]), PATIENCE).toEqual([20, 6]);
    await page.getByText(/^Out .*\/s, peak 1\.2\/s$/).waitFor();
    await page.getByRole('heading', { name: /^Last \d+ minutes$/ }).waitFor();

    // The rebalance lasts while the first member hangs.
    const joined = join('audit');
    await page.getByRole('status').getByText('invoices is rebalancing').waitFor();
    release();
    await joined;
    for (const member of ['billing', 'audit']) await bars(page).getByText(`invoices Lag 0 ${member}`).waitFor();
    await page.getByText('invoices is rebalancing').waitFor({ state: 'detached' });
    await page.getByText(/^Markers: \d+ rebalance/).click();
    await page
      .getByRole('listitem')
      .getByText(/group invoices .*audit/)
      .first()
      .waitFor();
    expect(page.errors).toEqual([]);
    await page.close();
  }, 240_000);

  test('a point of a chart is read with the keyboard and with the pointer', async () => {
    await fill('returns', 'refunds');
    const page = await open(`${broker.url}/groups/refunds`);
    const chart = page.getByRole('slider', { name: 'Lag in records' });
    const words = chart.getByText(/^\d\d:\d\d:\d\d: Lag/);
    await chart.hover({ position: { x: 1, y: 50 } });
    await words.waitFor();
    await page.mouse.move(0, 0);
    await words.waitFor({ state: 'hidden' });
    await chart.focus();
    await chart.getByText(/: Lag 6$/).waitFor();
    const stepsBack = (): Promise<number> =>
      chart.evaluate(
        (element) => Number(element.getAttribute('aria-valuemax')) - Number(element.getAttribute('aria-valuenow')),
      );
    await expect
      .poll(async () => Number(await chart.getAttribute('aria-valuemin')), PATIENCE)
      .toBeLessThan(Number(await chart.getAttribute('aria-valuemax')));
    await chart.press('ArrowLeft');
    await expect.poll(stepsBack, PATIENCE).toBeGreaterThan(0);
    expect(page.errors).toEqual([]);
    await page.close();
  }, 240_000);

  test('among many partitions, the one that is most behind is found', async () => {
    await fill('clicks', 'counting', 40);
    const page = await open(`${broker.url}/groups/counting`);
    await page.getByRole('button', { name: 'Show all 40 partitions' }).waitFor();
    await page.getByLabel('Sort by lag').check();
    await bars(page).first().getByText('Partition 38').waitFor();
    await page.close();
  }, 240_000);

  test('ottla ui shows bars, charts and replicas, also in 360 pixels', async () => {
    await fill('parcels', 'shipping');
    const url = await servePage(broker.bootstrapServers);
    const page = await open(`${url}/topics/parcels`, 360);
    await bars(page).getByText('shipping Lag 6 unassigned').waitFor();
    await page.getByText('Bytes, records out and rebalances are not available').waitFor();
    expect(await page.getByRole('slider').count()).toBe(1);
    await bars(page).getByRole('link', { name: 'shipping' }).first().click();
    await page.getByText('Lag 6, peak 6').waitFor();
    expect(await page.locator('main').evaluate((main) => main.scrollWidth - main.clientWidth)).toBe(0);
    await page.goto(`${url}/cluster`);
    await page
      .getByRole('region', { name: 'Broker 1' })
      .getByText(/parcels\s*0 leader, 1 leader/)
      .waitFor();
    expect(page.errors).toEqual([]);
    await page.close();
  }, 240_000);

  test('ottla ui with a read-only profile says so, and disables every change', async () => {
    await fill('stamps', 'licking');
    const url = await servePage(broker.bootstrapServers, { [READ_ONLY_SETTING]: 'staging' });
    const page = await open(url, 360);
    for (const [path, text, actions] of [
      ['/', 'stamps', ['Produce record']],
      ['/topics/stamps/0/0', 'Copy command', ['Edit and resend']],
      ['/topics', 'stamps', ['Create topic']],
      ['/topics/stamps', 'retention.ms', ['Produce record', 'Add partitions', 'Empty', 'Delete']],
      ['/groups/licking', 'Coordinator', ['Reset offsets', 'Delete']],
    ] as const) {
      await page.goto(url + path);
      await page.locator('main').getByText(text).filter({ visible: true }).first().waitFor();
      expect(await page.getByRole('banner').getByText('read-only').isVisible()).toBe(true);
      await expect.poll(() => page.title()).toMatch(/ \(read-only\) · ottla$/);
      for (const name of actions) expect(await disabledReason(page, name)).toBe('The profile staging is read-only.');
      expect(await page.getByRole('button', { name: 'retention.ms' }).count()).toBe(0);
      for (const key of 'wne') await page.keyboard.press(key);
      expect(await page.locator('dialog[open]').count()).toBe(0);
    }
    expect(page.errors).toEqual([]);
    await page.close();
  }, 240_000);

  test('axe-core finds nothing serious on any screen, and finds a mistake', async () => {
    await fill('letters', 'sorting');
    await broker.fault({ api: 'Produce', topic: 'letters', delayMs: 1 });
    const body = JSON.stringify({ schema: '{"type":"string"}' });
    await fetch(`${broker.url}/subjects/letters-value/versions`, { method: 'POST', body });
    const writer = kafka('post').producer();
    await writer.connect();
    onTestFinished(() => writer.disconnect());
    await writer.send({ topic: 'letters', messages: [{ value: '{"to":"Ann"}', partition: 0 }] });
    await fetch(`${broker.url}/_/doctor?now`);
    const page = await open(`${broker.url}/`);
    const findings: string[] = [];
    const visit = async (path: string, content: string): Promise<void> => {
      // The page follows its own links without loading again, so axe-core is loaded once.
      await page.evaluate(`history.pushState(null, '', ${JSON.stringify(path)}); dispatchEvent(new Event('popstate'))`);
      await page.locator('main').locator(content).filter({ visible: true }).first().waitFor();
      findings.push(...(await accessibilityFindings(page)).map((finding) => `${path}, ${finding}`));
    };
    const screens = {
      '/': 'text=Ann',
      '/flow': '.flow-label',
      '/groups': 'text=sorting',
      '/clients': 'text=letters',
      '/topics': 'text=letters',
      '/cluster': '.replica',
      '/schema-registry': 'text=letters-value',
      '/faults': 'text=Produce',
      '/doctor': '.findings a',
    };
    for (const [path, content] of Object.entries(screens)) await visit(path, content);
    const links = await page.getByRole('navigation', { name: 'Screens' }).getByRole('link').all();
    expect(await Promise.all(links.map((link) => link.getAttribute('href')))).toEqual(Object.keys(screens));
    const clients = await EventReader.open(`${broker.url}/_/clients/live`);
    const listed = await clients.next<ClientsEvent>('clients').finally(() => clients.close());
    const connectionId = listed.clients.find(({ clientId }) => clientId === 'post')?.connectionId ?? '';
    await visit(`/clients/${encodeURIComponent(connectionId)}`, 'h1:has-text("post")');
    await visit('/flow?table=1', 'td');
    await visit('/topics/letters/0/10', 'text=Leader epoch');
    await visit('/topics/letters', '.charts canvas');
    await visit('/groups/sorting', 'text=Lag in records');
    await visit('/schema-registry/letters-value', 'text=New version');
    expect(findings).toEqual([]);

    await page.evaluate("document.body.insertAdjacentHTML('beforeend', '<button></button>')");
    expect(await accessibilityFindings(page)).toContain('dark: button-name: <button></button>');
    await page.close();
  }, 240_000);
});
