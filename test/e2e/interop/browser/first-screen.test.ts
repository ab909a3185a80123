/** Goal: on a laptop's screen the important thing is visible without scrolling, and no label covers another. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import type { Finding, GroupDetail } from '../../../../src/services/web-ui/api.ts';
import type { ChartData } from '../../../../src/services/web-ui/charts/api.ts';
import type { FlowEvent } from '../../../../src/services/web-ui/flow/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { findChromium, openPage, startBrowser, untilSummary } from '../../../support/browser.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { joinAs } from '../../../support/killable-member.ts';
import { busyQueue } from '../../../support/share-queue.ts';
import { until } from '../../../support/wait.ts';

const LAPTOP = { width: 1366, height: 768 };
const PATIENCE = { timeout: 60_000 };

interface Box {
  readonly text: string;
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

function overlapsOf(boxes: readonly Box[]): string[] {
  const overlap = (a: Box, b: Box) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  return boxes.flatMap((a, i) => boxes.slice(i + 1).flatMap((b) => (overlap(a, b) ? `${a.text} / ${b.text}` : [])));
}

/** Keeps the boxes of the texts on each canvas in its property `labels`. */
const RECORD_CANVAS_LABELS = `
  const context = CanvasRenderingContext2D.prototype;
  const { fillText, clearRect } = context;
  context.clearRect = function (...args) {
    this.canvas.labels = [];
    clearRect.apply(this, args);
  };
  context.fillText = function (text, x, y) {
    const size = this.measureText(text);
    const [left, right] = [x - size.actualBoundingBoxLeft, x + size.actualBoundingBoxRight];
    this.canvas.labels.push({ text, left, right, top: y - size.fontBoundingBoxAscent, bottom: y + size.fontBoundingBoxDescent });
    fillText.call(this, text, x, y);
  };`;

describe.skipIf(findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required')(
  'the first screen',
  { timeout: 180_000 },
  () => {
    let browser: Browser;
    let broker: Broker;
    beforeAll(async () => {
      const topics = ['orders', 'invoices', 'parcels', 'tasks'].map((name) => ({
        name,
        partitions: 3,
        records: ['a', 'b', 'c', 'd', 'e', 'f'],
      }));
      [browser, broker] = await Promise.all([startBrowser(), startBroker({ page: true, keepAlive: true, topics })]);
    }, 120_000);
    afterAll(async () => {
      await browser?.close();
      await broker?.close();
    });

    async function newPage(): Promise<Page> {
      const page = await openPage(browser, 'about:blank', LAPTOP);
      page.setDefaultTimeout(PATIENCE.timeout);
      onTestFinished(async () => {
        await page.close();
        expect(page.errors).toEqual([]);
      });
      return page;
    }

    async function commit(own: Broker, groupId: string, topics: readonly string[], offset: number): Promise<void> {
      const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', own.bootstrapServers]]));
      const offsets = topics.map((topic) => ({ topic, partition: 0, offset }));
      await alterConsumerGroupOffsets(client, groupId, offsets).finally(() => client.close());
    }

    /** Replaces an event stream, for states that a real consumer needs many seconds to reach. */
    const serveEvent = (page: Page, path: string, name: string, data: unknown) =>
      page.route(`**${path}`, (route) =>
        route.fulfill({ contentType: 'text/event-stream', body: `event: ${name}\ndata: ${JSON.stringify(data)}\n\n` }),
      );

    const rows = (page: Page, name: string): Locator =>
      page.getByRole('region', { name, exact: true }).locator('tbody tr');

    async function expectOnFirstScreen(...elements: readonly Locator[]): Promise<void> {
      for (const element of elements) {
        const box = await element.boundingBox();
        expect(box && box.y + box.height).toBeLessThanOrEqual(LAPTOP.height);
      }
    }

    test('two members of a group share the partitions, and another group gets them all', async () => {
      for (const groupId of ['workers', 'workers', 'audit']) {
        const consumer = createKafka(broker.bootstrapServers, { clientId: groupId }).consumer({
          groupId,
          heartbeatInterval: 100,
          maxWaitTimeInMs: 100,
        });
        onTestFinished(() => consumer.disconnect());
        await consumer.subscribe({ topic: 'tasks', fromBeginning: true });
        await consumer.run({ eachMessage: async () => {} });
      }
      const page = await newPage();
      await page.goto(`${broker.url}/flow`);
      const label = (group: string) => page.getByRole('link', { name: new RegExp(`^${group} consumes tasks`) });
      const assignments = (group: string) => () => label(group).locator('.assignment').allInnerTexts();
      await expect.poll(assignments('workers'), PATIENCE).toEqual(['0 2', '1']);
      await expect.poll(assignments('audit'), PATIENCE).toEqual(['0 1 2']);

      await label('workers').click();
      await page.getByText('Lag in records').waitFor();
      await expectOnFirstScreen(rows(page, 'Partitions').nth(2), rows(page, 'Members').nth(1));
      const owners = await rows(page, 'Partitions').locator('td:nth-child(5)').allTextContents();
      expect(new Set(owners).size).toBe(2);
    });

    test('the offsets of a stopped group follow the first of its findings', async () => {
      await commit(broker, 'lost', ['orders', 'invoices', 'parcels'], 99);
      const page = await newPage();
      await page.goto(`${broker.url}/groups/lost`);
      await page.getByText('beyond the log end').first().waitFor();
      await expectOnFirstScreen(rows(page, 'Partitions').nth(2));
      await page.getByRole('button', { name: /^Show all \d findings$/ }).click();
      await page.getByRole('link', { name: 'topic parcels' }).waitFor();
    });

    test('a slow group shows its offsets and members, and no command for them', async () => {
      const member = await joinAs('consumer', broker.bootstrapServers, 'slow', 'orders');
      onTestFinished(() => member.kill());
      const stream = await EventReader.open(`${broker.url}/_/groups/slow/live`);
      const group = await stream.next<GroupDetail>('group').finally(() => stream.close());
      const finding: Finding = {
        ...{ rule: 'lag-grows', severity: 'warning', about: { client: 'app' }, evidence: ['Lag: 683'] },
        ...{ sentence: 'Group slow is falling behind. '.repeat(12), command: group.describeCommand },
        commandPurpose: 'To see the members and offsets of the group',
      };
      const page = await newPage();
      await serveEvent(page, '/_/groups/slow/live', 'group', { ...group, findings: [finding] });
      await page.goto(`${broker.url}/groups/slow`);
      await page.getByText('Lag in records').waitFor();
      await expectOnFirstScreen(rows(page, 'Partitions').nth(2), rows(page, 'Members').first());
      expect(await page.locator('.command').count()).toBe(0);
    });

    test('a share group shows its offsets and members', async () => {
      const queue = await busyQueue(broker.bootstrapServers);
      onTestFinished(() => queue.close());
      const page = await newPage();
      await page.goto(`${broker.url}/groups/jobs`);
      await page.getByText('Lag in records').waitFor();
      await expectOnFirstScreen(rows(page, 'Partitions').first(), rows(page, 'Members').first());
    });

    test('the labels of a chart are apart and whole; its notes take one line, and none for a healthy group', async () => {
      const timesMs = Array.from({ length: 25 }, (_, i) => Date.UTC(2026, 0, 1) + i * 5000);
      const chart: ChartData = {
        timesMs,
        values: { lag: timesMs.map((_, i) => (i === 1 || i === 3 ? 9e9 : 16e7)) },
        marks: [0, 1, 3, 4, 23, 24].map((i) => ({
          timeMs: timesMs[i] ?? 0,
          kind: i % 2 === 0 ? 'failover' : 'rebalance',
          text: `marker ${i}`,
        })),
        notes: ['Metrics of broker 2 are missing. '.repeat(4), 'Rebalances may have no marker.'],
      };
      const page = await newPage();
      await page.addInitScript(RECORD_CANVAS_LABELS);
      await page.route('**/_/curves/**', (route) => route.fulfill({ json: chart }));
      for (const width of [LAPTOP.width, 360]) {
        await page.setViewportSize({ ...LAPTOP, width });
        await page.goto(`${broker.url}/topics/orders`);
        const labels = await until('the chart is drawn', async () => {
          const drawn = await page.evaluate<Box[]>('document.querySelector("canvas")?.labels ?? []');
          return drawn.some(({ text }) => text === 'failover') && drawn;
        });
        expect.soft(overlapsOf(labels)).toEqual([]);
        expect.soft(labels.filter(({ left }) => left < 0)).toEqual([]);
        const notes = await page.getByText(/Metrics of broker 2.*no marker/).boundingBox();
        expect(notes?.height).toBeLessThan(30);
      }
      await commit(broker, 'healthy', ['orders'], 2);
      const stream = await EventReader.open(`${broker.url}/_/groups/healthy/live`);
      const group = await stream.next<GroupDetail>('group').finally(() => stream.close());
      await serveEvent(page, '/_/groups/healthy/live', 'group', { ...group, verdict: null, findings: [] });
      await page.goto(`${broker.url}/groups/healthy`);
      await page.getByText(/^Markers:/).waitFor();
      expect(await page.getByText('no marker').count()).toBe(0);
    });

    test('the labels of Flow cover no box and no other label', async () => {
      const names = ['a', 'b', 'c'];
      const common = { recordsPerSecond: 0, faults: [] };
      const application = { groups: [], clientIds: [], programs: [], instanceCount: 1, isConnected: true, faults: [] };
      const verdict = { kind: 'rebalancing', severity: 'problem', label: '', sentence: '', lagMs: 0 } as const;
      const edge = { ...common, kind: 'read', lag: 9999, stuck: 'rebalancing', verdict, faults: [1] } as const;
      const flow: FlowEvent = {
        topics: names.map((name) => ({
          ...common,
          name,
          partitionCount: 6,
          recordCount: 9,
          offline: 0,
          isInternal: false,
        })),
        applications: ['x', 'y'].map((id) => ({ ...application, id, name: id })),
        edges: names.flatMap((topic) =>
          ['x', 'y'].map((id) => ({
            ...edge,
            topic,
            application: id,
            group: id,
            assignments: [[0], [1], [2], [3], [4], [5]],
          })),
        ),
        ...{ faults: [], silentBrokers: [], isOutdated: false },
      };
      const page = await newPage();
      await serveEvent(page, '/_/flow/live', 'flow', flow);
      for (const width of [LAPTOP.width, 300]) {
        await page.setViewportSize({ ...LAPTOP, width });
        await page.goto(`${broker.url}/flow`);
        await page.locator('.flow-label').first().waitFor();
        const boxes = await page.evaluate<Box[]>(
          '[...document.querySelectorAll(".flow-label, .flow-box")].map((it) => ({ ...it.getBoundingClientRect().toJSON(), text: it.textContent }))',
        );
        expect(overlapsOf(boxes)).toEqual([]);
      }
    });

    test('Flow names a group that has lost records, Cluster counts internal partitions apart, and the header notices the end of the broker', async () => {
      await using own = await startBroker({ page: true, topics: [{ name: 'tea', records: ['a', 'b', 'c'] }] });
      await commit(own, 'drinkers', ['tea'], 1);
      await fetch(`${own.url}/_/topics/tea/empty`, { method: 'POST', body: '{}' });
      const page = await newPage();
      await page.goto(`${own.url}/flow`);
      await page
        .locator('.flow-status')
        .getByRole('link', { name: /drinkers.*lost 2 records/ })
        .waitFor();
      expect(await page.getByText('no consumer problems').count()).toBe(0);

      await page.goto(`${own.url}/cluster`);
      await untilSummary(page, /Topics 1 \+ 1 internal ?Partitions 1 \+ \d+ internal ?Under-replicated 0 ?Offline 0$/);
      await page.getByText('1 leader, 0 followers').waitFor();
      expect(await page.getByRole('banner').locator('.broker-mark').count()).toBe(0);
      await own.close();
      await page.getByRole('banner').getByRole('link', { name: 'Broker unreachable' }).waitFor();
    });

    test('a broker that rejects the request of the header is not unreachable', async () => {
      const page = await newPage();
      let status = 503;
      await page.route('**/_/cluster/health', (route) => route.fulfill({ status }));
      await page.goto(`${broker.url}/topics`);
      const badge = page.getByRole('banner').getByRole('link', { name: 'Broker unreachable' });
      await badge.waitFor();
      // A user has lost access, or an earlier release now runs on this port.
      status = 403;
      await badge.waitFor({ state: 'detached' });
    });

    test('while faults are disabled, their screen has a URL but no tab', async () => {
      const page = await newPage();
      await page.route('**/_/hello', async (route) =>
        route.fulfill({ json: { ...(await (await route.fetch()).json()), allowsControl: false } }),
      );
      await page.goto(`${broker.url}/faults`);
      await page.getByRole('heading', { name: 'No faults' }).waitFor();
      await page.getByRole('link', { name: 'Topics' }).click();
      await page.getByRole('link', { name: 'Faults' }).waitFor({ state: 'detached' });
    });
  },
);
