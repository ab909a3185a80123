/**
 * Goal: in a browser, a person sees records arrive, finds them, opens them, and sends them again with changes. What records
 * contain is shown exactly and never runs.
 */
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';

const isRequired = process.env['OTTLA_INTEROP'] === 'required';

describe.skipIf(findChromium() === undefined && !isRequired)('the screen Records', { timeout: 60_000 }, () => {
  let browser: Browser;
  let broker: Broker;
  const pages: (Page & { readonly errors: string[] })[] = [];

  beforeAll(async () => {
    browser = await startBrowser();
    broker = await startBroker({ page: true, keepAlive: true, topics: [{ name: 'orders', partitions: 2 }] });
  }, 60_000);
  afterEach(async () => {
    for (const page of pages.splice(0)) {
      expect(page.errors).toEqual([]);
      await page.close();
    }
    await broker.clear({ schemas: true });
  });
  afterAll(async () => {
    await browser?.close();
    await broker?.close();
  });

  const open = async (path: string, options = {}) => {
    const page = await openPage(browser, `${broker.url}${path}`, options);
    pages.push(page);
    return page;
  };
  const rows = (page: Page) => page.getByRole('list', { name: 'Records, newest first' }).getByRole('link');

  test('an empty web UI teaches the first commands, and records arrive by themselves', async () => {
    const page = await open('/');
    await page.getByText('No records yet').waitFor();
    expect(await page.getByText('produce --bootstrap-server').textContent()).toContain('first-topic');
    await broker.produce('orders', [{ key: 'k1', value: 'two teas', partition: 1 }]);
    await rows(page).filter({ hasText: 'two teas' }).waitFor();
    expect(await rows(page).first().textContent()).toContain('orders:10k1two teas');
    await page.locator('.arrived').waitFor({ state: 'attached' });
  });

  test('a search filters old and new records, explains an error, and is in the address', async () => {
    await broker.produce('orders', ['{"total": 5, "tea": "green"}', '{"total": 50, "tea": "black"}']);
    const page = await open('/');
    await rows(page).filter({ hasText: 'green' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('value.total > 10');
    await page.waitForURL(/\?q=value/);
    await expect.poll(() => rows(page).count()).toBe(1);
    await page.getByText('1 record found').waitFor();
    await broker.produce('orders', ['{"total": 6}', '{"total": 60}']);
    await rows(page).filter({ hasText: '60' }).waitFor();
    expect(await rows(page).count()).toBe(2);
    await page.reload();
    await rows(page).filter({ hasText: '60' }).waitFor();
    expect(await page.getByRole('searchbox').inputValue()).toBe('value.total > 10');
    await page.getByRole('searchbox').fill('(tea');
    await page.getByText('Character 1: this "(" has no ")"').waitFor();
  });

  test('a key that is pressed just as the search starts is kept', async () => {
    const page = await open('/');
    await page.getByRole('searchbox').waitFor();
    const shown = await page.evaluate(`new Promise((resolve) => {
      const input = document.querySelector('[data-search]');
      const type = (text) => Object.assign(input, { value: text }).dispatchEvent(new Event('input', { bubbles: true }));
      const replaceState = history.replaceState;
      history.replaceState = (...values) => {
        history.replaceState = replaceState;
        history.replaceState(...values);
        setTimeout(() => type('va'));
        requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(() => resolve(input.value), 1)));
      };
      type('v');
    })`);
    expect(shown).toBe('va');
  });

  test('a record shows its exact value, and what looks like a script is text', async () => {
    const value =
      '{"id": 1152921504606846976, "note": "<script>document.title = 1</script><img src=x onerror=alert(1)>"}';
    await broker.produce('orders', [
      { key: '<b>k</b>', value, headers: { '<i>name</i>': '{"a":"<u>header</u>"}' }, partition: 0 },
      { value: 'next', partition: 0 },
    ]);
    const page = await open('/');
    await rows(page).filter({ hasText: '<b>k</b>' }).click();
    const record = page.getByRole('article');
    await record.getByText('1152921504606846976', { exact: true }).waitFor();
    await record.getByText('<script>document.title = 1</script><img src=x onerror=alert(1)>').waitFor();
    await record.getByText('<i>name</i>: {"a":"<u>header</u>"}').waitFor();
    await record.getByRole('button', { name: 'Raw' }).click();
    expect(await record.locator('pre').textContent()).toBe(value);
    expect(await rows(page).last().locator('.record-value').textContent()).toBe(value);
    expect(await page.locator('main :is(script, img, b, i, u)').count()).toBe(0);
    await record.getByRole('button', { name: 'Hex' }).click();
    await record.getByText('7b 22 69 64').waitFor();
    await page.keyboard.press(']');
    await record.getByText('next', { exact: true }).waitFor();
    await record.getByRole('link', { name: 'Previous' }).click();
    await page.waitForURL(/\/topics\/orders\/0\/\d+/);
    await page.keyboard.press('Escape');
    await record.waitFor({ state: 'detached' });
  });

  test('a badge names the format in the list and in the record, and JSON is highlighted', async () => {
    const schemas = [
      { schema: '{"type":"record","name":"R","fields":[{"name":"n","type":"long"}]}' },
      { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message M { int32 n = 1; }' },
      { schemaType: 'JSON', schema: '{"type":"object"}' },
    ];
    const payloads = [Buffer.of(10), Buffer.of(0, 8, 5), Buffer.from('{"n":5}')];
    const encoded: Buffer[] = [];
    for (const [at, schema] of schemas.entries()) {
      const answer = await fetch(`${broker.url}/subjects/s${at}/versions`, {
        method: 'POST',
        body: JSON.stringify(schema),
      });
      const { id } = (await answer.json()) as { id: number };
      encoded.push(Buffer.concat([Buffer.of(0, 0, 0, 0, id), payloads[at] ?? Buffer.of()]));
    }
    const values = [...encoded, Buffer.of(255, 1), null, '{"n":5}'];
    await broker.produce(
      'orders',
      values.map((value) => ({ key: 'k', value, partition: 0 })),
    );
    const page = await open('/');
    await expect.poll(() => rows(page).count()).toBe(values.length);
    for (const [at, badges] of [[], ['tombstone'], ['binary'], ['JSON Schema'], ['Protobuf'], ['Avro']].entries()) {
      const row = rows(page).nth(at);
      expect(await row.locator('.badge').allTextContents()).toEqual(badges);
      await row.click();
      await expect.poll(() => page.locator('article .badge').allTextContents()).toEqual(badges);
    }
    expect(await rows(page).locator('.json-name').allTextContents()).toEqual(Array(4).fill('"n"'));
    expect(await page.evaluate("getComputedStyle(document.querySelector('.json-name')).fontFamily")).toContain(
      'monospace',
    );
  });

  test('keys stay in the list beside an open record and on a phone; a tree is closed; a tombstone promises nothing', async () => {
    await broker.produce('orders', [
      { key: 'customer-7', value: '{"teas":[1]}', partition: 0 },
      { key: 'customer-8', value: null, partition: 0 },
    ]);
    const page = await open('/');
    await rows(page).filter({ hasText: 'teas' }).click();
    await expect
      .poll(async () => (await page.locator('article .content').textContent())?.replace(/\s/g, ''))
      .toBe('{teas[01]}');
    const isKeyWhole = () =>
      rows(page)
        .locator('.record-key', { hasText: 'customer-7' })
        .evaluate((key) => key.clientWidth > 0 && key.scrollWidth <= key.clientWidth);
    expect(await isKeyWhole()).toBe(true);
    await page.keyboard.press(']');
    await page.getByText('null: deletes this key only if the topic is compacted').waitFor();
    await page.keyboard.press('Escape');
    await page.setViewportSize({ width: 420, height: 800 });
    await expect.poll(isKeyWhole).toBe(true);
  });

  test('a record can be edited and sent again, and the new one is shown', async () => {
    await broker.produce('orders', [{ key: 'k', value: '{"total": 5}', headers: { trace: 'abc' }, partition: 1 }]);
    const page = await open('/');
    await rows(page).first().click();
    await page.getByRole('button', { name: 'Edit and resend' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Value', { exact: true }).fill('{"total": 6}');
    await page.keyboard.press('Control+Enter');
    await dialog.waitFor({ state: 'detached' });
    await page.getByRole('article').getByText('6', { exact: true }).waitFor();
    const [, sent] = await broker.waitForRecords('orders', 2, LONG_TIMEOUT);
    expect(sent).toMatchObject({ partition: 1, key: 'k', value: '{"total": 6}', headers: { trace: 'abc' } });
  });

  test('a record with a schema is edited as JSON, and sent with its schema', async () => {
    const schema = JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'total', type: 'long' }] });
    const body = JSON.stringify({ schema });
    await fetch(`${broker.url}/subjects/orders-value/versions`, { method: 'POST', body });
    await broker.produce('orders', [{ value: Buffer.from([0, 0, 0, 0, 1, 10]) }]);
    const page = await open('/');
    await rows(page).first().click();
    await page.getByRole('button', { name: 'Edit and resend' }).click();
    const dialog = page.getByRole('dialog');
    const value = dialog.getByLabel('Value', { exact: true });
    expect(await value.inputValue()).toBe('{"total":5}');
    await value.fill('{"total":"x"}');
    await page.keyboard.press('Control+Enter');
    await dialog.getByText('total: a number is needed, received "x"').waitFor();
    await value.fill('{"total":6}');
    await page.keyboard.press('Control+Enter');
    await dialog.waitFor({ state: 'detached' });
    const [, sent] = await broker.waitForRecords('orders', 2, LONG_TIMEOUT);
    expect(sent?.valueBytes).toEqual(Buffer.from([0, 0, 0, 0, 1, 12]));
  });

  test('a record leads to the client that wrote it, the groups that read it, and its topic', async () => {
    const kafka = createKafka(broker.bootstrapServers, { clientId: 'shop' });
    const producer = kafka.producer();
    await producer.connect();
    const [place] = await producer.send({ topic: 'orders', messages: [{ value: 'tea', partition: 0 }] });
    const offset = Number(place?.baseOffset);
    const admin = kafka.admin();
    await admin.setOffsets({
      groupId: 'billing',
      topic: 'orders',
      partitions: [{ partition: 0, offset: `${offset}` }],
    });
    const page = await open(`/topics/orders/0/${offset}`);
    const record = page.getByRole('article');
    await record.getByText('next to consume').waitFor();
    await admin.setOffsets({
      groupId: 'billing',
      topic: 'orders',
      partitions: [{ partition: 0, offset: `${offset + 1}` }],
    });
    await record.getByText('consumed', { exact: true }).waitFor();
    for (const [name, address] of [
      ['shop', /\/clients\/./],
      ['billing', /\/groups\/billing$/],
      ['orders', /\/topics\/orders$/],
    ] as const) {
      await record.getByRole('link', { name, exact: true }).click();
      await page.waitForURL(address);
      await page.goBack();
    }
    await record.waitFor();
    await admin.disconnect();
    await producer.disconnect();
  });

  test('new records wait while a person reads, and the newest are one click away', async () => {
    await broker.produce('orders', ['first']);
    const page = await open('/');
    await rows(page).first().click();
    await page.getByRole('article').waitFor();
    await broker.produce('orders', ['second', 'third']);
    await page.getByRole('button', { name: '2 new records' }).click();
    await rows(page).filter({ hasText: 'third' }).waitFor();
    expect(await rows(page).count()).toBe(3);
  });

  test('the keyboard leads into an open record, and a text that was not sent stays', async () => {
    await broker.produce('orders', ['first']);
    const page = await open('/');
    await rows(page).first().waitFor();
    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    await page.getByRole('article').waitFor();
    await page.keyboard.press('Tab');
    expect(await page.evaluate("document.activeElement.closest('article') !== null")).toBe(true);
    await page.keyboard.press('Escape');

    await page.keyboard.press('w');
    await page.getByRole('textbox', { name: 'Value' }).fill('half a thought');
    // A key that is null becomes a text as soon as somebody types.
    await page.getByRole('textbox', { name: 'Key' }).fill('k9');
    await page.getByRole('button', { name: 'Add header' }).click();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.keyboard.press('w');
    expect(await page.getByRole('textbox', { name: 'Value', exact: true }).inputValue()).toBe('half a thought');
    await page.keyboard.press('Control+Enter');
    await page.getByRole('article').getByText('half a thought').waitFor();
    expect((await broker.records('orders')).at(-1)).toMatchObject({ key: 'k9', headers: {} });
  });

  test.for([
    ['w focuses the value, not the topic', ['w'], '#record-Value:focus'],
    ['w opens the form again after it has closed', ['w', 'close', 'w'], 'dialog[open]'],
    ['? opens the help again after it has closed', ['?', 'close', '?'], 'dialog[open]'],
    ['j focuses the first row', ['j'], '.list-row:focus'],
    ['a screen has its shortcuts as soon as it is shown', ['g', 't', 'g', 'r', 'w'], 'dialog[open]'],
  ] as const)('with no frame between the keys, %s', async ([, steps, selector]) => {
    await broker.produce('orders', ['first']);
    const page = await open('/');
    await rows(page).first().waitFor();
    // Rendering needs only microtasks. `close` does what the browser does for Escape.
    const matches = await page.evaluate(`(async () => {
      const frames = () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
      await frames();
      for (const key of ${JSON.stringify(steps)}) {
        if (key === 'close') document.querySelector('dialog').close();
        else dispatchEvent(new KeyboardEvent('keydown', { key }));
        for (let i = 0; i < 20; i++) await undefined;
      }
      const matches = () => document.querySelector('${selector}') !== null;
      return { atOnce: matches(), later: await frames().then(matches) };
    })()`);
    expect(matches).toEqual({ atOnce: true, later: true });
  });

  test('a link to a record works on a phone, and a missing record has a reason', async () => {
    await broker.produce('orders', [{ value: 'small', partition: 0 }]);
    const [record] = await broker.records('orders');
    const phone = { width: 360, height: 740 };
    const page = await open(`/topics/orders/0/${record?.offset}`, phone);
    await page.getByRole('article').getByText('small').waitFor();
    expect(await rows(page).first().isVisible()).toBe(false);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
    const missing = await open('/topics/orders/0/99999');
    await missing.getByText('there is no record at offset 99999').waitFor();
  });

  test('a new record is encoded with the newest schema of its topic, or sent as plain text', async () => {
    const schema = JSON.stringify({ type: 'record', name: 'Tea', fields: [{ name: 'id', type: 'string' }] });
    await broker.produce('teas', ['first']);
    const body = JSON.stringify({ schema });
    expect((await fetch(`${broker.url}/subjects/teas-value/versions`, { method: 'POST', body })).status).toBe(200);
    const page = await open('/');
    const write = async (asPlainText: boolean) => {
      await page.getByRole('button', { name: 'Produce record' }).click();
      await page.getByRole('dialog').getByLabel('Topic').fill('teas');
      await page.getByLabel('Value', { exact: true }).fill('{"id":"p9"}');
      if (asPlainText) {
        await page.getByText('encoded with version 1 of teas-value').waitFor();
        await page.getByRole('button', { name: 'Send as plain text' }).click();
      }
      await page.getByRole('button', { name: 'Send', exact: true }).click();
      await page.getByRole('article').waitFor();
    };
    // A person can also send before the page has shown the schema.
    await write(false);
    await page.getByRole('article').getByText('teas-value, version 1').waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    await write(true);
    await page.getByRole('article').getByText('JSON, 11 B').waitFor();
  });

  test('a Protobuf message is named in the form, and shown with its name', async () => {
    const schema = 'syntax = "proto3"; message Created { string id = 1; } message Cancelled { string id = 2; }';
    await broker.produce('events', ['first']);
    const body = JSON.stringify({ schemaType: 'PROTOBUF', schema });
    await fetch(`${broker.url}/subjects/events-value/versions`, { method: 'POST', body });
    const page = await open('/');
    await page.getByRole('button', { name: 'Produce record' }).click();
    await page.getByRole('dialog').getByLabel('Topic').fill('events');
    await page.getByLabel('Value', { exact: true }).fill('{"id":"o7"}');
    await page.getByLabel('Protobuf message of the value').fill('Cancelled');
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await page
      .getByRole('article')
      .getByText(/^ValueProtobufCancelled, /)
      .waitFor();
    const [, sent] = await broker.waitForRecords('events', 2, LONG_TIMEOUT);
    expect(sent?.valueBytes?.toString('hex', 5)).toBe('020212026f37');
  });

  test('the marks of a record follow its transaction', async () => {
    const producer = await RawProducer.start(broker.bootstrapServers, 'payments');
    await producer.untilWritten('orders', 'two teas');
    const page = await open('/');
    await rows(page).getByText('open transaction').click();
    await page.getByText('transactional id payments').waitFor();
    await producer.end(false);
    await rows(page).getByText('aborted').waitFor();
    await page.getByText('read_committed skip this record').waitFor();
  });
});
