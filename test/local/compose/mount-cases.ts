/** Forms of mounts. test/e2e/interop/containers/compose-mounts.test.ts checks each expected result with `docker compose config`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface MountCase {
  readonly volume: unknown;
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** Writes a compose file with one service for each case. `directory` is its project's directory. */
export function writeMountCases(directory: string, home: string): { file: string; cases: MountCase[] } {
  const bind = (source: string, more: object = {}) => ({ type: 'bind', source, target: '/y', ...more });
  const rows: [volume: unknown, source: string, isReadOnly?: true][] = [
    ['./secrets:/y', join(directory, 'secrets')],
    ['./secrets/:/y/:ro', join(directory, 'secrets'), true],
    ['../other:/y:z,ro', join(directory, '../other'), true],
    ['.:/y', directory],
    ['.hidden:/y:rw', join(directory, '.hidden')],
    ['./two words/größe:/x/../y', join(directory, 'two words/größe')],
    ['~:/y', home],
    ['~/keys:/y:ro', join(home, 'keys'), true],
    ['/etc/keys:/y', '/etc/keys'],
    ['C:\\x:/y', 'C:\\x'],
    ['c:\\two words\\x:/y:ro', 'c:\\two words\\x', true],
    ['C:/x:/y', 'C:/x'],
    ['C:/x:/y:ro', 'C:/x', true],
    ['\\\\server\\share\\x:/y', '\\\\server\\share\\x'],
    ['data:/y', 'data'],
    ['data:/y:ro', 'data', true],
    ['/y', ''],
    [bind('./secrets'), join(directory, 'secrets')],
    [bind('secrets', { read_only: true }), join(directory, 'secrets'), true],
    [bind('~/keys', { read_only: 'true' }), join(home, 'keys'), true],
    [bind('C:\\x'), 'C:\\x'],
    [{ type: 'volume', source: 'data', target: '/y' }, 'data'],
    [{ type: 'tmpfs', target: '/y' }, ''],
  ];
  const services = Object.fromEntries(rows.map(([volume], i) => [`s${i}`, { image: 'busybox', volumes: [volume] }]));
  const file = join(directory, 'compose.yaml');
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, JSON.stringify({ name: 'mounts', services, volumes: { data: {} } }));
  return {
    file,
    cases: rows.map(([volume, source, isReadOnly = false]) => ({ volume, source, target: '/y', isReadOnly })),
  };
}

/** Names of project directories; Windows has no colons in names. */
export const PROJECT_DIRECTORIES = process.platform === 'win32' ? ['shop'] : ['shop', 'shop:2'];
