/** Goal: tables at a terminal are easy to read and to copy. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { wrapText } from '../../../src/cli/framework/message-layout.ts';
import { plainTable, shortenDistinctly, shortenTo } from '../../../src/cli/terminal/table-width.ts';
import { loadChalk, terminalTable } from '../../../src/cli/terminal/terminal.ts';

const plain = (text: string) => text.replaceAll(new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, 'g'), '');

test('each row is a line without borders, numbers are aligned right, and no line ends with spaces', async () => {
  const rows = [
    ['orders', '0', '7', ''],
    ['a', '10', '-', 'x'],
  ];
  expect(plain(await terminalTable(['Topic', 'Partition', 'Lag', 'Note'], rows))).toBe(
    ['Topic   Partition  Lag  Note', 'orders          0    7', 'a              10    -  x', ''].join('\n'),
  );
});

test('a coloured number is still aligned as a number', async () => {
  expect(plain(await terminalTable(['Lag'], [['5'], [{ text: '1234', colour: 'red' }]]))).toBe(' Lag\n   5\n1234\n');
});

test('a table without rows has its heading', async () => {
  expect(plain(await terminalTable(['Topic', 'Id'], []))).toBe('Topic  Id\n');
});

describe('in a narrow window', () => {
  const head = [
    { title: 'Topic' },
    { title: 'Id', dropOrder: 1 },
    'Lag',
    { title: 'Host', dropOrder: 2 },
    { title: 'Member', dropOrder: 3, shorten: 'middle' },
  ] as const;
  const rows = [
    [
      'orders',
      'EdsfE2mdRqGOVyFnuCaTqg',
      '12345678',
      '/127.0.0.1',
      'console-consumer-1d2c3b4a-0000-4000-8000-7f6e5d4c3b2a',
    ],
    ['app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog', '', '7', '', 'a'],
  ];
  const table = async (columns: number) => plain(await terminalTable(head, rows, columns));

  test.each([60, 61, 79, 80, 100, 120, 140, 200])('no row is wider than %i columns', async (columns) => {
    const lines = (await table(columns)).split('\n');
    expect(lines).toHaveLength(4);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(columns);
  });

  test('optional columns are left out in their order, then long cells are shortened', async () => {
    const titles = async (columns: number) => (await table(columns)).split('\n')[0]?.split(/ +/);
    expect(await titles(200)).toEqual(['TOPIC', 'ID', 'LAG', 'HOST', 'MEMBER']);
    expect(await titles(135)).toEqual(['TOPIC', 'LAG', 'HOST', 'MEMBER']);
    expect(await titles(100)).toEqual(['TOPIC', 'LAG', 'MEMBER']);
    expect(await table(100)).toMatch(/ console-consum\S+…\S+5d4c3b2a\n/);
    expect(await titles(70)).toEqual(['TOPIC', 'LAG']);
  });

  test('names stay complete as long as possible, and numbers always', async () => {
    expect(await table(66)).toContain('app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog ');
    expect(await table(60)).toMatch(/app-KSTREAM-\S+…\S+-changelog {9}7/);
    expect(await table(20)).toMatch(/12345678/);
  });

  test('a shortened cell keeps its colour, and a wide character counts as two', async () => {
    const yellow = (text: string) => `${String.fromCharCode(27)}[33m${text}${String.fromCharCode(27)}[39m`;
    expect(shortenTo(yellow('x'.repeat(40)), 20, 'end')).toBe(yellow(`${'x'.repeat(19)}…`));
    expect(plain(await terminalTable(['Group'], [['日本語の長いグループ名']], 10))).toBe('GROUP\n日本…プ名\n');
  });
});

test('a column that may be cut gives way before the columns that matter more, at every width', async () => {
  const head = [
    'Topic',
    { title: 'Size', dropOrder: 3 },
    { title: 'Kept', dropOrder: 2 },
    { title: 'Read by', dropOrder: 1, shorten: 'end' },
  ] as const;
  for (let columns = 10; columns < 100; columns++) {
    const table = plain(await terminalTable(head, [['orders', '12 KB', '7 days', 'billing, '.repeat(7)]], columns));
    const titles = ['TOPIC', 'SIZE', 'KEPT', 'READ-BY'].filter((_, i) => columns >= ([0, 13, 21, 37][i] ?? 0));
    expect(table.split('\n')[0]?.split(/ {2,}/)).toEqual(titles);
  }
});

test('one cell that is cut in any case does not push out other columns', async () => {
  const head = [
    'Group',
    { title: 'Type', dropOrder: 1 },
    { title: 'Topics', dropOrder: 2, shorten: 'middle' },
  ] as const;
  expect(plain(await terminalTable(head, [['backup', 'classic', 'orders, '.repeat(99)]], 80))).toContain('classic');
});

test.each(['middle', 'end'] as const)('names that are cut at the %s stay different', async (shorten) => {
  const ends = ['created.events.v1', 'changed.events.v1', 'changed.events.v2', 'changed.events.v1.dlq'];
  const rows = ends.map((end) => [`acme.billing.europe.order-${end}`]);
  for (let columns = 14; columns < 50; columns++) {
    const lines = plain(await terminalTable([{ title: 'Topic', shorten }], rows, columns))
      .split('\n')
      .slice(1, -1);
    expect(new Set(lines).size, lines.join('\n')).toBe(rows.length);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(columns);
  }
});

// With time that grows with the square of a cell or of the rows, these would take many minutes.
describe('a large table', () => {
  test('with one wide cell in the middle stays aligned', async () => {
    const rows = Array.from({ length: 50 }, (_, i) => [i === 45 ? 'x'.repeat(300_000) : 'g', 'end']);
    const lines = plain(await terminalTable(['Group', 'Verdict'], rows)).split('\n');
    expect(new Set(lines.slice(1, -1).map((line) => line.indexOf('end')))).toEqual(new Set([300_002]));
  });

  test('with many rows, and one wide cell at the end does not pad the other rows', async () => {
    const rows = Array.from({ length: 30_000 }, (_, i) => [String(i), i === 0 ? 'x'.repeat(1_000_000) : 'y']);
    const lines = plain(await terminalTable(['N', 'Note'], rows)).split('\n');
    expect([lines.length, lines[2], lines.at(-2)]).toEqual([30_002, '    1  y', '29999  y']);
    expect(plainTable(rows)).toHaveLength(30_000 * 9 + 999_999);
  });
});

test('a line break in a value does not break its row', async () => {
  expect(plain(await terminalTable(['Config', 'Value'], [['a', 'x\ny']]))).toBe('Config  Value\na       x\\ny\n');
});

describe('colours', () => {
  afterEach(() => vi.unstubAllEnvs());

  test.each([
    [{ NO_COLOR: '1' }, 0],
    [{ NO_COLOR: '1', FORCE_COLOR: '1' }, undefined],
    [{ NO_COLOR: '' }, undefined],
  ])('are turned off only by a non-empty NO_COLOR without FORCE_COLOR: %o', async (env, level) => {
    vi.stubEnv('FORCE_COLOR', undefined);
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    const { default: chalk } = await import('chalk');
    expect((await loadChalk()).level).toBe(level ?? chalk.level);
  });
});

test('a sentence breaks between words, and a long word is not split', () => {
  expect(wrapText('one two three\nfour', 8)).toBe('one two\nthree\nfour');
  expect(wrapText('see /a/long/path now', 6)).toBe('see\n/a/long/path\nnow');
  expect(wrapText('exactly', 7)).toBe('exactly');
});

test('names that differ in two places stay different when they are cut', () => {
  const words = 'com.acme.payments.settlement.transactions.reconciliation.completed.events'.split('.');
  for (let first = 0; first < words.length; first++) {
    for (let second = first + 1; second <= words.length; second++) {
      const names = ['eu', 'us'].flatMap((region) =>
        ['v1', 'v2'].map((version) => words.toSpliced(second, 0, version).toSpliced(first, 0, region).join('.')),
      );
      for (let width = 20; width < 80; width++) {
        const shown = shortenDistinctly(names, width, 'middle');
        expect([new Set(shown).size, shown.every((name) => name.length <= width)], `${shown}`).toEqual([4, true]);
      }
    }
  }
});
