/** Goal: the broker checks what it can, sends the rest to the controller, and answers in the order of the request. */

import { expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { Loggers } from '../../../src/common/configs/loggers.ts';
import { ALL_PERMISSIONS } from '../../../src/common/security/acls/authorizer.ts';
import { alterConfigs } from '../../../src/server/broker/handlers/alter-configs.ts';
import type { ListenerInfo } from '../../../src/server/broker/listeners/connection-info.ts';
import { Access } from '../../../src/server/broker/requests/permissions.ts';
import { BrokerConfig } from '../../../src/server/metadata/configs/broker-config.ts';
import type { AlterResult } from '../../../src/server/metadata/controller/config-changes.ts';
import { MetadataImage } from '../../../src/server/metadata/metadata-image.ts';

const services = {
  image: new MetadataImage(),
  config: new BrokerConfig(new Map()),
  nodeId: 1,
  monitoring: { loggers: new Loggers(silentLogger) },
  security: { checkKeyStores: () => {} },
};
const listener: ListenerInfo = { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '' };

function resource(resourceType: number, resourceName: string, name = 'segment.ms') {
  return { resourceType, resourceName, configs: [{ name, configOperation: 0, value: '5' }] };
}

function run(resources: ReturnType<typeof resource>[], isForwarded = false, answer?: KafkaError) {
  const asked: string[] = [];
  let responses: readonly AlterResult[] | undefined;
  let failure: unknown;
  const reply = (result: { responses: readonly AlterResult[] } | KafkaError): void => {
    if (result instanceof KafkaError) failure = result;
    else responses = result.responses;
  };
  alterConfigs(
    services,
    { resources, validateOnly: false },
    { listener, isForwarded, access: new Access(ALL_PERMISSIONS, { TOPIC: -1, CLUSTER: -1 }) },
    false,
    (passed, done) => {
      asked.push(...passed.map(({ resourceName }) => resourceName));
      done(
        answer ?? passed.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, errorMessage: null })),
      );
    },
    reply,
  );
  return { asked, responses: responses?.map(({ resourceName, errorCode = 0 }) => [resourceName, errorCode]), failure };
}

test('results of the broker and of the controller have the order of the request', () => {
  expect(run([resource(2, 'a'), resource(3, 'b'), resource(2, 'c')])).toMatchObject({
    asked: ['a', 'c'],
    responses: [
      ['a', 0],
      ['b', 42],
      ['c', 0],
    ],
  });
});

test('the controller is not asked when the broker has rejected everything', () => {
  expect(run([resource(2, 'a'), resource(2, 'a')])).toMatchObject({
    asked: [],
    responses: [
      ['a', 42],
      ['a', 42],
    ],
  });
});

test('configs of another broker are rejected, unless that broker has forwarded the request', () => {
  const other = [resource(4, '2', 'log.cleaner.threads')];
  other[0]?.configs.splice(0, 1, { name: 'log.cleaner.threads', configOperation: 0, value: '2' });
  expect(run(other).responses).toEqual([['2', 42]]);
  expect(run(other, true)).toMatchObject({ asked: ['2'], responses: [['2', 0]] });
});

test('an error of the controller fails the request', () => {
  const error = new KafkaError('NOT_CONTROLLER');
  expect(run([resource(2, 'a')], false, error).failure).toBe(error);
});

test('a read-only config is rejected, and ignored when a controller of Apache Kafka has stored it', () => {
  expect(run([resource(4, '1', 'num.partitions')]).responses).toEqual([['1', 42]]);
  const stored = new Map([['num.partitions', '5']]);
  expect(services.config.withDynamic(stored, stored).number('num.partitions')).toBe(1);
});
