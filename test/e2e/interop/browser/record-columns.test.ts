/** Goal: the record browser shows fields as columns, stays within its pickers, keeps its position, and uses one time zone. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { accessibilityFindings, findChromium, startBrowser } from '../../../support/browser.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';

const isSkipped = findChromium() === undefined && process.env['OTTLA_INTEROP'] !== 'required';

const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 20_000 });
const firstCells = (page: Page) =>
  eventually(() => page.locator('.list-row').first().locator('.record-field').allTextContents());
const scrollTo = (page: Page, px: number) => page.evaluate(`document.querySelector('.list-rows').scrollTop = ${px}`);
/** The key of the first visible row, and its pixels above the list. */
const topRow = (page: Page) =>
  eventually(() =>
    page.evaluate(`(() => {
      const top = document.querySelector('.list-rows')?.getBoundingClientRect().top;
      const row = [...document.querySelectorAll('.list-rows li')].find((it) => it.getBoundingClientRect().bottom > top);
      return row && [Number(row.querySelector('.record-key')?.textContent), Math.round(top - row.getBoundingClientRect().top)];
    })()`),
  );

describe.skipIf(isSkipped)('the record browser', { timeout: 90_000 }, () => {
  let browser: Browser;
  let broker: Broker;
  beforeAll(async () => {
    browser = await startBrowser();
    broker = await startBroker({
      page: true,
      keepAlive: true,
      topics: ['payments', { name: 'times', configs: { 'retention.ms': '-1' } }],
    });
  }, 60_000);
  afterAll(async () => {
    await browser?.close();
    await broker?.close();
  });

  async function open(path: string, prepare?: (page: Page) => Promise<unknown>): Promise<Page> {
    const page = await browser.newPage({ timezoneId: 'Asia/Kathmandu' });
    const errors: Error[] = [];
    page.on('pageerror', (error) => errors.push(error));
    onTestFinished(async () => {
      await page.close();
      expect(errors).toEqual([]);
    });
    await prepare?.(page);
    await page.goto(broker.url + path);
    return page;
  }
  const produce = (topic: string, from: number, count: number) =>
    broker.produce(
      topic,
      Array.from({ length: count }, (_, i) => ({ key: `${from + i}`, value: `{"n":${from + i}}` })),
    );
  async function visitGroups(page: Page): Promise<void> {
    await page.getByRole('link', { name: 'Groups', exact: true }).click();
    await page.locator('.records').waitFor({ state: 'detached' });
  }

  test('columns come from the search and the open record, and the URL keeps them', async () => {
    await broker.produce('orders', [
      { key: '{"id":7}', value: '{"total":199,"<b>, .":"<i>x</i>","tags":[1]}', headers: { trace: 't1' } },
    ]);
    await broker.produce('other', ['{"total":500}']);
    const page = await open('/?q=topic:orders');
    await page.getByRole('searchbox').pressSequentially('zz or value.total > 198');
    await page.waitForURL(/198/);
    await firstCells(page).toEqual(['199']);
    expect(await page.getByLabel('Topic', { exact: true }).inputValue()).toBe('orders');
    expect(await page.locator('.list-row').textContent()).not.toContain('orders');
    await page.locator('.list-row').click();
    await page.getByRole('button', { name: '<b>, .' }).click();
    await page.getByRole('button', { name: 'trace:' }).press('Enter');
    await page.getByRole('button', { name: 'Column value.tags' }).press('Space');
    await firstCells(page).toEqual(['199', '<i>x</i>', 't1', '[1]']);
    await page.getByRole('button', { name: 'Remove column value.total' }).press('Enter');
    await firstCells(page).toEqual(['<i>x</i>', 't1', '[1]']);
    expect(await page.locator('.field-head button:focus').count()).toBe(1);
    await page.reload();
    await firstCells(page).toEqual(['<i>x</i>', 't1', '[1]']);
    await page.goBack();
    await firstCells(page).toEqual(['199', '<i>x</i>', 't1', '[1]']);
    await page.getByTitle('Show the fields of the key').click();
    await page.getByTitle('Add column key.id').click();
    await firstCells(page).toEqual(['199', '<i>x</i>', 't1', '[1]', '7']);
    if (IS_FULL_RUN) expect(await accessibilityFindings(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await broker.produce('orders', ['{"total":200,"tags":null}']);
    await firstCells(page).toEqual(['200', '', '', 'null', '']);
    await page.getByRole('searchbox').fill('partition:0 tags');
    await page.keyboard.press('Enter');
    await page.waitForURL(/topic=orders&partition=0&.*q=tags$/);
    expect(await page.getByRole('searchbox').inputValue()).toBe('tags');
    await page.getByRole('searchbox').fill('start:oldest');
    await page.keyboard.press('Enter');
    await eventually(() => page.getByRole('searchbox').inputValue()).toBe('');
    expect(await page.getByLabel('Search syntax').count()).toBe(0);
  });

  test('Back, Forward, a reload and a new column keep the position', async () => {
    await produce('long', 0, 500);
    const page = await open('/?q=topic:long');
    await topRow(page).toEqual([499, 0]);
    await scrollTo(page, 9999);
    await page.getByText('500 records found').waitFor();
    await scrollTo(page, 400 * 34 + 7);
    await topRow(page).toEqual([99, 7]);
    await visitGroups(page);
    await produce('long', 500, 3);
    await page.goBack();
    await topRow(page).toEqual([99, 7]);
    await page.getByLabel('Start', { exact: true }).selectOption('Oldest');
    await topRow(page).toEqual([0, 0]);
    await scrollTo(page, 340);
    await page.locator('.list-row', { hasText: '{"n":33}' }).waitFor();
    await page.goBack();
    await topRow(page).toEqual([99, 7]);
    await page.goForward();
    await topRow(page).toEqual([10, 0]);
    await page.goBack();
    await page.locator('.list-row', { hasText: '{"n":95}' }).click();
    await page.getByTitle('Add column value.n').click();
    await page.locator('.record-field', { hasText: '95' }).waitFor();
    await topRow(page).toEqual([99, 7]);
    await page.getByRole('button', { name: '3 new records' }).click();
    await topRow(page).toEqual([502, 0]);
    await page.goBack();
    await topRow(page).toEqual([99, 7]);
    // On a phone, rows are higher, and the open record hides the list.
    await page.setViewportSize({ width: 380, height: 700 });
    await page.reload();
    await page.locator('.list-row').first().waitFor({ state: 'attached' });
    await page.getByRole('button', { name: 'Close' }).click();
    await topRow(page).toEqual([99, 10]);

    await visitGroups(page);
    await broker.deleteTopic('long');
    await produce('long', 1000, 200);
    await page.goBack();
    await topRow(page).toEqual([1199, 0]);
  });

  test('times are in the zone of the browser, and get their date at midnight', async () => {
    await broker.produce('times', [{ value: 'a', timestamp: Date.parse('2021-03-04T23:50+05:45') }]);
    const page = await open('/?q=topic:times start:2021-03-04T18:00Z', ({ clock }) =>
      clock.setFixedTime('2021-03-04T23:59+05:45'),
    );
    await page.getByText('23:50:00', { exact: true }).waitFor();
    expect(await page.getByLabel('Start time').inputValue()).toBe('2021-03-04 23:45:00');
    await page.getByRole('searchbox').fill('after:2021-03-04T23:49');
    await page
      .getByText('1 record found · start 2021-03-04 23:45:00 · after 2021-03-04 23:49:00', { exact: true })
      .waitFor();
    await page.clock.setFixedTime('2021-03-05T00:00+05:45');
    await page.getByText('2021-03-04 23:50:00').waitFor();
  });

  test('counts name aborted records, and paging continues after errors and keeps those of damage', async () => {
    await produce('payments', 0, 1100);
    const producer = await RawProducer.start(broker.bootstrapServers, 'payments');
    await producer.untilWritten('payments', 'x');
    await producer.end(false);
    const page = await open('/?topic=payments');
    await page
      .getByText('50 records loaded, including 1 aborted · 1,100 records in payments, plus 1 aborted')
      .waitFor();
    const problems = [700, 200].map((offset) => ({
      damaged: [{ topic: 'payments', partition: 0, firstOffset: offset, lastOffset: offset }],
      readError: 'Timeout.',
    }));
    let pageCount = 0;
    await page.route('**/records/page', async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), ...problems[pageCount++] } }),
    );
    await eventually(() => scrollTo(page, 99_999).then(() => page.getByRole('status').textContent())).toBe(
      '1,101 records found, including 1 aborted',
    );
    expect(await page.getByRole('alert').locator('p').allTextContents()).toEqual([
      'Skipped unreadable records: offset 200 of payments-0, offset 700 of payments-0.',
    ]);
    expect(await page.getByRole('link', { name: 'Export intact records' }).getAttribute('href')).toContain(
      '&skipDamaged',
    );
  });

  test('when a partition has a leader again, its message goes and its records are listed', async () => {
    await produce('returning', 0, 60);
    const json = { records: [], offsets: {}, scanned: 0, total: 0, offlineError: 'No leader.' };
    const page = await open('/?topic=returning', (it) =>
      it.route('**/records/page', (route) => route.fulfill({ json }), { times: 1 }),
    );
    await topRow(page).toEqual([59, 0]);
    await scrollTo(page, 9999);
    await page.getByText('60 records found').waitFor();
    expect(await page.getByRole('alert').count()).toBe(0);
  });
});
