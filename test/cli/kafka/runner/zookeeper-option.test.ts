/** Goal: a `--zookeeper` address that belongs to one cluster never reaches another. */
import { expect, test } from 'vitest';
import {
  checkDeletion,
  resolveZooKeeperInstance,
  withoutUnknownChroot,
  type ZooKeeperCandidate,
} from '../../../../src/cli/kafka/runner/zookeeper-option.ts';

const standalone = (name: string, ...keys: string[]): ZooKeeperCandidate => ({
  name,
  keys,
  controllerPort: undefined,
  isControllerRunning: false,
  isBrokerRunning: true,
  hasDefaultPort: false,
});
const classic = (name: string, port: number, chroot = ''): ZooKeeperCandidate => ({
  ...standalone(name, `localhost:${port}${chroot}`),
  controllerPort: port,
  isControllerRunning: true,
});
const stopped = (owner: ZooKeeperCandidate) => ({ ...owner, isControllerRunning: false, isBrokerRunning: false });
const onDefault = (owner: ZooKeeperCandidate) => ({ ...owner, hasDefaultPort: true });
const project = (key: string, isFirst = true) => ({ ...standalone('shop', key), compose: { isFirst } });
const plain = onDefault(standalone('plain'));
const first = onDefault(classic('a', 2181));
const single = onDefault(standalone('a', 'localhost:2181'));

test.each([
  ['localhost:2181', [plain], undefined],
  ['localhost:32181/kafka', [plain, stopped(classic('b', 2182))], undefined],
  ['localhost:2181', [plain, stopped(standalone('b', 'localhost:2181'))], undefined],
  ['zookeeper:2181', [standalone('b', 'localhost:2181'), single], undefined],
  ['localhost:2182', [single, standalone('b', 'localhost:2182')], 'b'],
  ['localhost:2181/b', [single, standalone('b', 'localhost:2181/b')], 'b'],
  ['127.0.0.1/', [stopped(classic('old', 2181)), first], 'a'],
  ['[::1]:2182,localhost:2183/kafka/', [first, classic('b', 2182, '/kafka')], 'b'],
  ['localhost:2181', [single, classic('b', 2181)], 'b'],
  ['localhost:2182', [plain, project('localhost:2182')], 'shop'],
  ['localhost:2181', [plain, stopped(project('localhost:2181'))], undefined],
  ['localhost:2181', [plain, stopped(project('localhost:2181/kafka'))], undefined],
  ['zookeeper:2181', [onDefault(project('localhost:22181'))], undefined],
  ['localhost:2182', [onDefault(project('localhost:2182/kafka'))], undefined],
  ['localhost:2181', [single, { ...classic('b', 2181), isControllerRunning: false }], 'b'],
])('%s finds its cluster (%#)', (connect, instances, name) => {
  expect(resolveZooKeeperInstance(connect, instances)).toBe(name);
});

test.each([
  ['localhost:2182', [first, stopped(classic('b', 2182))], '"b", which has no running broker'],
  ['localhost:2181', [plain, stopped(classic('b', 2181))], '"b", which has no running broker'],
  ['localhost:2182', [plain, stopped(standalone('b', 'localhost:2182'))], '"b", which has no running broker'],
  ['localhost:2182', [first, { ...classic('b', 2182), keys: [] }], 'no broker has joined'],
  ['localhost:2183', [first], '"a" has localhost:2181'],
  ['localhost:2183', [single], '"a" has localhost:2181'],
  ['zk.example.com:2181', [first], '"a" has localhost:2181'],
  ['localhost:2181/other', [first], '"a" has localhost:2181'],
  ['localhost:2182', [plain, classic('b', 2182, '/kafka')], '"b" has localhost:2182/kafka'],
  ['localhost', [standalone('a', 'localhost:2181'), standalone('b', 'localhost:2181')], 'separate clusters'],
  ['localhost:2182', [plain, stopped(project('localhost:2182'))], '"shop", which has no running broker'],
  ['localhost:2182', [plain, project('localhost:2182/kafka')], '"shop" has localhost:2182/kafka'],
  ['localhost:2182', [project('localhost:2181'), project('localhost:2182', false)], 'several clusters'],
  ['localhost:2181/b', [plain, stopped(standalone('b', 'localhost:2181/b'))], '"b", which has no running broker'],
])('%s is rejected (%#)', (connect, instances, cause) => {
  expect(() => resolveZooKeeperInstance(connect, instances)).toThrow(cause);
});

test('a chroot that no instance has is ignored, except in a deletion', () => {
  const connect = 'localhost:2181/kafka';
  for (const owner of [first, single]) {
    expect(withoutUnknownChroot(connect, [owner])).toBe('localhost:2181');
    expect(() => checkDeletion(connect, [owner])).toThrow('"a" has localhost:2181');
  }
  expect(withoutUnknownChroot(connect, [first, stopped(classic('b', 2181, '/kafka'))])).toBe(connect);
  expect(withoutUnknownChroot(connect, [classic('b', 2181, '/other')])).toBe(connect);
});
