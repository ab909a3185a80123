/** Goal: the broker keeps the newest metrics of its clients, and no client can make it keep too much. */

import { expect, test } from 'vitest';
import { TimeSlicer } from '../../../../src/common/base/async/time-slicer.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { ZERO_UUID } from '../../../../src/common/base/uuid.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import { compress } from '../../../../src/common/records/compression.ts';
import { ClientTelemetry } from '../../../../src/server/broker/requests/telemetry/client-telemetry.ts';
import { BrokerConfig } from '../../../../src/server/metadata/configs/broker-config.ts';
import { MetadataImage, RESOURCE_CLIENT_METRICS } from '../../../../src/server/metadata/metadata-image.ts';
import { metadataRecord } from '../../../../src/server/metadata/metadata-record.ts';
import { writeClientMetrics } from '../../../../src/services/metrics/clients.ts';
import { Exposition } from '../../../../src/services/metrics/exposition.ts';
import { ManualClock } from '../../../support/clock.ts';

/** A Protobuf field with a length. */
function field(id: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const head = new Writer();
  head.uvarint(id * 8 + 2);
  head.uvarint(content.length);
  return Buffer.concat([head.toBuffer(), content]);
}

function metric(name: string, value: number, kind: 'gauge' | 'delta' = 'gauge'): Buffer {
  const asDouble = Buffer.alloc(9, 4 * 8 + 1);
  asDouble.writeDoubleLE(value, 1);
  const point = field(1, asDouble, field(7, field(1, 'node.id'), field(2, field(1, '1'))));
  return field(
    1,
    field(2, field(2, field(1, name), kind === 'gauge' ? field(5, point) : field(7, point, Buffer.of(2 * 8, 1)))),
  );
}

function setUp() {
  const clock = new ManualClock();
  const image = new MetadataImage();
  const config = new BrokerConfig(new Map([['metric.reporters', 'ottla']]));
  const telemetry = new ClientTelemetry({ clock, image, config, random: seededRandom(1), logger: silentLogger });
  const configure = (configs: Record<string, string>): void => {
    for (const [name, value] of Object.entries(configs)) {
      image.apply(
        metadataRecord('ConfigRecord', { resourceType: RESOURCE_CLIENT_METRICS, resourceName: 's', name, value }),
      );
    }
    telemetry.subscriptionsChanged();
  };
  configure({ metrics: '*', 'interval.ms': '1000', match: 'client_id=shop.*' });
  const client = (clientId = 'shop') => {
    const connection = {
      id: 'c',
      clientSoftwareName: 'x',
      clientSoftwareVersion: '1',
      remoteAddress: '::1',
      remotePort: 1,
    };
    const sender = { clientId, connection };
    const { clientInstanceId = '', subscriptionId = 0, requestedMetrics } = telemetry.subscribe(ZERO_UUID, sender);
    const push = (metrics: Buffer, compressionType = 0): string => {
      try {
        telemetry.push({ clientInstanceId, subscriptionId, metrics, compressionType, terminating: false }, sender);
        return 'NONE';
      } catch (error) {
        if (error instanceof KafkaError) return error.errorName;
        throw error;
      }
    };
    return { clientInstanceId, requestedMetrics, push };
  };
  return { clock, telemetry, configure, client };
}

test('Prometheus gets the newest gauges and the sums of deltas, until the client has been silent for a minute', async () => {
  const { clock, telemetry, client } = setUp();
  const { push, clientInstanceId } = client();
  const metrics = (value: number) =>
    Buffer.concat([metric('org.apache.kafka.lag', value), metric('sent\n', value, 'delta')]);
  push(metrics(2));
  expect(push(metrics(100))).toBe('THROTTLING_QUOTA_EXCEEDED');
  clock.advance(1000);
  push(compress('gzip', metrics(3)), 1);
  const exposition = new Exposition();
  await writeClientMetrics(exposition, telemetry.clients(), new TimeSlicer(clock));
  const labels = `{node_id="1",client_id="shop",client_instance_id="${clientInstanceId}"}`;
  expect(String(exposition.content).match(/^\w.*/gm)).toEqual([
    `kafka_client_lag${labels} 3`,
    `kafka_client_sent_${labels} 5`,
  ]);
  clock.advance(60_000);
  expect(telemetry.clients()).toEqual([]);
});

test('only matching clients are asked for metrics, and they learn about a changed subscription', () => {
  const { configure, client } = setUp();
  const shop = client('shop-1');
  expect([shop.requestedMetrics, client('my-shop').requestedMetrics]).toEqual([['*'], []]);
  configure({ metrics: 'a' });
  expect(shop.push(metric('a', 1))).toBe('UNKNOWN_SUBSCRIPTION_ID');
});

test('broken metrics, too many fields and too much content are rejected', () => {
  const { client } = setUp();
  const good = metric('a', 1);
  for (let length = 1; length < good.length; length++)
    expect(client().push(good.subarray(0, length))).toBe('INVALID_RECORD');
  expect(client().push(Buffer.alloc(1_000_000))).toBe('INVALID_RECORD');
  expect(client().push(compress('gzip', metric('a'.repeat(2_000_000), 1)), 1)).toBe('INVALID_RECORD');
});

test('the numbers of series and of clients are limited', () => {
  const { telemetry, client } = setUp();
  const many = Buffer.concat(Array.from({ length: 5001 }, (_, i) => metric(`m${i}`, 1)));
  for (let i = 0; i < 11; i++) client().push(many);
  expect(telemetry.clients().map(({ points }) => points.size)).toEqual(Array(10).fill(5000));
  for (let i = 0; i < 16_400; i++) client();
  expect(telemetry.clients().length).toBe(16_384);
});
