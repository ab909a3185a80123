/** Goal: each meaning of "local host" accepts exactly its hosts. Security checks rely on the narrow ones. */
import { expect, test, vi } from 'vitest';
import * as hosts from '../../../src/common/base/hosts.ts';

vi.mock('node:os', () => ({
  hostname: () => 'Laptop.example',
  networkInterfaces: () => ({ eth0: [{ address: '192.0.2.7' }] }),
}));

const LOCALHOST = ['localhost', '127.0.0.1', '::1'];
const OWN = ['laptop.example', '192.0.2.7'];
const LIKELY = ['laptop', 'laptop.example.local', 'localhost.localdomain'];
const LOCAL = [...LOCALHOST, '127.0.0.2', '127.1', '0.0.0.0', '::', '', ...OWN, ...LIKELY];
const REMOTE = [
  '127.0.0.1.example',
  'x127.0.0.1',
  'localhost.example',
  '128.0.0.1',
  '::11',
  '192.0.2.70',
  'laptop.test',
];

test.each([
  ['isLocalhost', hosts.isLocalhost, LOCALHOST],
  ['isLoopback', hosts.isLoopback, [...LOCALHOST, '127.0.0.2']],
  ['connectsToLoopback', hosts.connectsToLoopback, [...LOCALHOST, '127.0.0.2', '127.1', '0.0.0.0']],
  ['isWildcard', hosts.isWildcard, ['0.0.0.0', '::', '']],
  ['isOwnHost', hosts.isOwnHost, OWN],
  ['isThisMachine', hosts.isThisMachine, LOCAL],
] as const)('%s accepts exactly its hosts', (_name, accepts, accepted) => {
  expect([...LOCAL, ...REMOTE].filter(accepts)).toEqual(accepted);
});

test('only an IPv6 address gets brackets', () => {
  expect(LOCALHOST.map((host) => hosts.hostAndPort(host, 1))).toEqual(['localhost:1', '127.0.0.1:1', '[::1]:1']);
});
