/** Goal: `ottla serve` reads its command line and environment variables as Kafka users expect. */
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { defaultDirectory } from '../../../../src/common/base/system/files/user-directories.ts';
import { propertiesFromEnvironment } from '../../../../src/common/configs/env-variables.ts';
import { parseTopicSpec } from '../../../../src/common/configs/topic-spec.ts';
import { brokerConfigs } from '../../../../src/instances/options/broker-configs.ts';
import type { StartOptions } from '../../../../src/node/options/table.ts';
import { TestIo } from '../../../support/tool-io.ts';

describe('KAFKA_* variables', () => {
  test('become properties as in the official image', () => {
    const properties = propertiesFromEnvironment({
      KAFKA_NUM_PARTITIONS: '3',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9092',
      KAFKA_LISTENER_NAME__INTERNAL_SSL___X: 'y',
      KAFKA_HEAP_OPTS: '-Xmx1g',
      KAFKA_LOG4J_ROOT_LOGLEVEL: 'INFO',
      HOME: '/root',
    });
    expect(Object.fromEntries(properties)).toEqual({
      'num.partitions': '3',
      'advertised.listeners': 'PLAINTEXT://localhost:9092',
      'listener.name_internal.ssl-x': 'y',
    });
  });
});

describe('a listener or directory that an option replaces', () => {
  const ONE = 'PLAINTEXT://localhost:9095';
  const warningsFor = (options: StartOptions, listenersOfVariable?: string): readonly string[] => {
    const io = Object.assign(new TestIo(), { env: { HOME: '/h', KAFKA_LISTENERS: listenersOfVariable } });
    return brokerConfigs(options, io).warnings;
  };

  test('is named in a warning', () => {
    expect([
      ...warningsFor({ port: 0, config: { listeners: ONE } }),
      ...warningsFor({ host: '0.0.0.0' }, ONE),
      ...warningsFor({ port: 1 }, `${ONE},OTHER://:9096`),
      ...warningsFor({ ephemeral: true, config: { 'log.dir': 'a' } }),
      ...warningsFor({ dataDir: 'a', config: { 'log.dirs': 'a,b', 'metadata.log.dir': 'm' } }),
    ]).toEqual([
      `--port replaces ${ONE} of the property listeners by PLAINTEXT://127.0.0.1:0 (listeners comes from --override)`,
      `--host replaces ${ONE} of the property listeners by PLAINTEXT://0.0.0.0:9092 (listeners comes from the variable KAFKA_LISTENERS)`,
      `--port replaces ${ONE},OTHER://:9096 of the property listeners by PLAINTEXT://127.0.0.1:1 (listeners comes from the variable KAFKA_LISTENERS)`,
      '--override log.dir has no effect, because --ephemeral chooses the directory',
      '--override log.dirs has no effect, because --data-dir chooses the directory',
      '--override metadata.log.dir has no effect, because --data-dir chooses the directory',
    ]);
  });

  test('needs no warning when that is the purpose of the option, or when nothing is lost', () => {
    expect([
      ...warningsFor({ port: 0, config: { 'controller.listener.names': 'C' } }, `${ONE},C://:9093`),
      ...warningsFor({ host: '0.0.0.0' }, 'PLAINTEXT://:9092'),
      ...warningsFor({ config: { listeners: ONE, 'log.dirs': 'a' } }),
      ...warningsFor({ dataDir: 'a', config: { 'log.dirs': './a' } }),
    ]).toEqual([]);
  });
});

describe('--topic', () => {
  test('takes a name alone, or with partitions, replication factor and configs', () => {
    expect(parseTopicSpec('orders')).toEqual({ name: 'orders', configs: {} });
    expect(parseTopicSpec('orders:3')).toEqual({ name: 'orders', partitions: 3, configs: {} });
    expect(parseTopicSpec('audit::1:cleanup.policy=compact,delete,segment.ms=60000')).toEqual({
      name: 'audit',
      replicationFactor: 1,
      configs: { 'cleanup.policy': 'compact,delete', 'segment.ms': '60000' },
    });
  });

  test('takes a list in brackets, as kafka-configs does', () => {
    expect(parseTopicSpec('a:::cleanup.policy=[compact,delete],segment.ms=5').configs).toEqual({
      'cleanup.policy': 'compact,delete',
      'segment.ms': '5',
    });
  });

  test.each([
    [':3', '--topic needs a name in front of the first colon, received ":3"'],
    ['a:0', 'PARTITIONS of --topic a:0 must be a whole number from 1, received "0"'],
    ['a:1:x', 'RF of --topic a:1:x must be a whole number from 1, received "x"'],
    ['a:1:1:compact', 'a config of --topic a:1:1:compact must be key=value, received "compact"'],
  ])('rejects %s', (text, message) => {
    expect(() => parseTopicSpec(text)).toThrow(message);
  });
});

describe('the default data directory', () => {
  /** A container's user may have no account. */
  function directoryOfAccount(): string | undefined {
    try {
      return join(`${userInfo().homedir}/.local/share/ottla/broker`);
    } catch {
      return undefined;
    }
  }

  test('follows XDG, Windows or the home directory', () => {
    expect(defaultDirectory('broker', { XDG_DATA_HOME: '/x', HOME: '/h' }, 'linux')).toBe(join('/x/ottla/broker'));
    expect(defaultDirectory('broker', { XDG_DATA_HOME: 'relative', HOME: '/h' }, 'linux')).toBe(
      join('/h/.local/share/ottla/broker'),
    );
    expect(defaultDirectory('broker', { HOME: '' }, 'linux')).toBe(directoryOfAccount());
    expect(defaultDirectory('broker', {}, 'linux')).toBe(directoryOfAccount());
    expect(defaultDirectory('broker', { LOCALAPPDATA: '/l', HOME: '/h' }, 'win32')).toBe(join('/l/ottla/broker'));
  });
});
