/** Requests about configs, loggers, quotas, data directories and the metrics of clients, and the list of APIs itself. */

import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { ZERO_UUID } from '../../../../../src/common/base/uuid.ts';
import { BROKER_TABLE } from '../../../../../src/common/configs/config-tables.ts';
import type { ApiVersionsResponse } from '../../../../../src/common/protocol/messages/18-api-versions.ts';
import type { DescribeConfigsResponse } from '../../../../../src/common/protocol/messages/32-describe-configs.ts';
import type { DescribeLogDirsResponse } from '../../../../../src/common/protocol/messages/35-describe-log-dirs.ts';
import {
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
} from '../../../../../src/common/protocol/messages/71-get-telemetry-subscriptions.ts';
import {
  pushTelemetryRequest,
  pushTelemetryResponse,
} from '../../../../../src/common/protocol/messages/72-push-telemetry.ts';
import { startBroker } from '../../../../../src/index.ts';
import { batchOf } from '../../../../support/batches.ts';
import { freePort } from '../../../../support/processes.ts';
import { connectTo } from '../../../../support/raw-client.ts';
import {
  askKafka,
  type Body,
  type BrokerPair,
  expectSameRecording,
  expectSameResponses,
  type RawRequest,
  sendRawRequest,
  sendUntilSuccess,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { RUN as RUN_ID } from './names.ts';

const RUN = `admin-${RUN_ID}`;
const [TOPIC, BROKER, LOGGER, CLIENT_METRICS, GROUP] = [2, 4, 8, 16, 32];
const [SET, DELETE, APPEND] = [0, 1, 2];

/** A change of a config that is only validated. */
function change(
  resourceType: number,
  resourceName: string,
  name: string,
  value: string | null,
  configOperation = SET,
): RawRequest {
  const resources = [{ resourceType, resourceName, configs: [{ name, value, configOperation }] }];
  return [44, 1, { resources, validateOnly: true }];
}

async function createTopic(bootstrap: string, name: string, configs: Body[] = []): Promise<void> {
  await sendRawRequest(bootstrap, [
    19,
    7,
    { topics: [{ name, numPartitions: 1, replicationFactor: 1, configs }], timeoutMs: 30_000 },
  ]);
  await sendUntilSuccess(bootstrap, [2, 7, { replicaId: -1, topics: [{ name, partitions: [{ timestamp: -1 }] }] }]);
}

/** Runs a comparison on controller listeners. That of Apache Kafka has the port after the broker's. */
async function onControllers(pair: BrokerPair, compare: (pair: BrokerPair) => Promise<void>): Promise<void> {
  const ours = `localhost:${await freePort()}`;
  const broker = await startBroker({
    likeKafka: true,
    config: { listeners: `PLAINTEXT://localhost:0,CONTROLLER://${ours}`, 'controller.listener.names': 'CONTROLLER' },
  });
  try {
    await compare({ ...pair, ours, theirs: pair.theirs.replace(/\d+$/, (port) => String(Number(port) + 1)) });
  } finally {
    await broker.close();
  }
}

async function compareApiVersions(pair: BrokerPair): Promise<void> {
  for (const version of [0, 3, 5]) {
    const ask = async (bootstrap: string) => {
      const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
      const response = (await sendRawRequest(bootstrap, [18, version, software])) as ApiVersionsResponse;
      response.finalizedFeatures.sort((a, b) => a.name.localeCompare(b.name));
      return { ...response, finalizedFeaturesEpoch: 0 };
    };
    expect(await ask(pair.ours)).toEqual(await askKafka(pair, ask));
  }
}

const LOGGER_CASES: readonly RawRequest[] = [
  change(LOGGER, '1', 'root', 'DEBUG'),
  change(LOGGER, '1', 'kafka.request.logger', null, DELETE),
  change(LOGGER, '1', 'root', null, DELETE),
  change(LOGGER, '1', 'root', 'debug'),
  change(LOGGER, '1', 'root', 'OFF'),
  change(LOGGER, '1', 'root', 'INFO', APPEND),
  change(LOGGER, '1', 'root', 'LOUD'),
  change(LOGGER, '1', 'none', 'INFO'),
  change(LOGGER, '1', 'org.apache.kafka.raft', 'INFO'),
  ...['kafka.server.KafkaApis', 'kafka.log.LogCleaner', 'org.apache.kafka.controller.QuorumController'].map((name) =>
    change(LOGGER, '1', name, 'INFO'),
  ),
  change(LOGGER, '2', 'root', 'INFO'),
  change(LOGGER, '', 'root', 'INFO'),
  ...['1', '2', ''].map((resourceName): RawRequest => {
    const resources = [{ resourceType: LOGGER, resourceName, configurationKeys: ['root', 'none'] }];
    return [32, 4, { resources, includeSynonyms: true, includeDocumentation: true }];
  }),
];

export function administrationAnswers(pair: BrokerPair): void {
  test('ApiVersions of a broker are equal', () => compareApiVersions(pair));
  test('ApiVersions of a controller are equal', () => onControllers(pair, compareApiVersions));

  test('loggers', async () => {
    await expectSameResponses(pair, LOGGER_CASES, ['value']);
    await onControllers(pair, (controllers) => expectSameResponses(controllers, LOGGER_CASES, ['value']));
  });

  test('a change of any read-only broker config is refused', async () => {
    const readOnly = [...BROKER_TABLE.values()].filter(({ updateMode }) => updateMode === 'read-only');
    const legacy = (resourceName: string): RawRequest => {
      const resources = [{ resourceType: BROKER, resourceName, configs: [{ name: 'num.partitions', value: '2' }] }];
      return [33, 2, { resources, validateOnly: true }];
    };
    await expectSameResponses(pair, [
      ...readOnly.map(({ name, defaultValue }) => change(BROKER, '1', name, defaultValue ?? '1')),
      change(BROKER, '', 'num.partitions', '2'),
      change(BROKER, '1', 'num.partitions', null, DELETE),
      change(BROKER, '1', 'log.dirs', '/more', APPEND),
      change(BROKER, '1', 'no.such.config', '1'),
      change(BROKER, '1', 'listener.name.plaintext.num.partitions', '1'),
      legacy('1'),
      legacy(''),
    ]);
  });

  test('broker configs through a controller', () =>
    onControllers(pair, (controllers) =>
      expectSameResponses(controllers, [
        change(BROKER, '1', 'max.connections', '1000'),
        change(BROKER, '7', 'max.connections', '1000'),
      ]),
    ));

  test('the same configs are read-only and have documentation', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      await createTopic(bootstrap, `${RUN}-documented`);
      for (const resourceType of [TOPIC, BROKER, GROUP, CLIENT_METRICS]) {
        const resources = [
          { resourceType, resourceName: resourceType === BROKER ? '1' : `${RUN}-documented`, configurationKeys: null },
        ];
        const { results } = (await sendRawRequest(bootstrap, [
          32,
          4,
          { resources, includeDocumentation: true },
        ])) as DescribeConfigsResponse;
        const configs = results[0]?.configs.map(
          ({ name, readOnly, documentation }) => `${name} ${readOnly} ${documentation !== null}`,
        );
        note(`resource type ${resourceType}`, configs?.sort());
      }
    }));

  test('quotas for addresses', () => {
    const cases = ['10.0.0.1', '::1', '[::1]', 'localhost', null, 'a b', '1:2:3', 'a..b'].map(
      (entityName): RawRequest => {
        const entries = [
          { entity: [{ entityType: 'ip', entityName }], ops: [{ key: 'connection_creation_rate', value: 5 }] },
        ];
        return [49, 1, { entries, validateOnly: true }];
      },
    );
    return expectSameResponses(pair, cases);
  });

  test('AlterReplicaLogDirs', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      await createTopic(bootstrap, RUN);
      const described = await sendRawRequest(bootstrap, [35, 5, { topics: [{ topic: RUN, partitions: [0] }] }]);
      const own = note('the directories', described as DescribeLogDirsResponse).results[0]?.logDir;
      for (const [i, path] of [own, `${own}/`, '/none', ''].entries()) {
        for (const [name, partitions] of [
          [RUN, [0, 0]],
          [RUN, [1]],
          [RUN, []],
          ['n'.repeat(213), [0]],
          ['n'.repeat(214), [0]],
        ]) {
          note(
            `path ${i}: ${name} ${partitions}`,
            await sendRawRequest(bootstrap, [34, 1 + (i % 2), { dirs: [{ path, topics: [{ name, partitions }] }] }]),
          );
        }
      }
    }));

  test('max.decompressed.message.bytes limits each record of a compressed batch', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const name = `${RUN}-decompressed`;
      await createTopic(bootstrap, name, [{ name: 'max.decompressed.message.bytes', value: '100' }]);
      for (const codec of ['none', 'gzip'] as const) {
        for (const length of [93, 94]) {
          const records = batchOf(['small', 'x'.repeat(length)], { codec });
          note(
            `${codec} ${length}`,
            await sendRawRequest(bootstrap, [
              0,
              9,
              { acks: -1, timeoutMs: 10_000, topicData: [{ name, partitionData: [{ records }] }] },
            ]),
          );
        }
      }
    }));

  test('subscriptions and pushes of client metrics', () => compareTelemetry(pair));
}

function compareTelemetry(pair: BrokerPair): Promise<void> {
  const pushes = [
    [{}, {}, { terminating: true }, {}],
    [{ subscriptionId: 1 }],
    [{ compressionType: 9 }],
    [{ metrics: Buffer.alloc(1_048_577) }],
    [{ clientInstanceId: ZERO_UUID }],
  ];
  const clients = pushes.map((changes, i) => ({
    changes,
    clientInstanceId: createHash('md5').update(`${RUN} ${i}`).digest('base64url'),
  }));
  const subscription = (configOperation: number): RawRequest => {
    const values = { metrics: 'org.apache.kafka.producer., b, a', 'interval.ms': '200000', match: 'client_id=r.w' };
    const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation }));
    return [44, 1, { resources: [{ resourceType: CLIENT_METRICS, resourceName: RUN, configs }] }];
  };
  return expectSameRecording(pair, async (bootstrap, note) => {
    const connection = await connectTo(bootstrap);
    const subscribe = (clientInstanceId: string) =>
      connection.send(getTelemetrySubscriptionsRequest, getTelemetrySubscriptionsResponse, 0, { clientInstanceId });
    await sendRawRequest(bootstrap, subscription(SET));
    try {
      await until(
        'the broker has the subscription',
        async () => (await subscribe(ZERO_UUID)).requestedMetrics.length > 0,
      );
      for (const [i, { changes, clientInstanceId }] of clients.entries()) {
        const { subscriptionId } = note(`client ${i} subscribes`, await subscribe(clientInstanceId));
        for (const fields of changes)
          note(
            `client ${i} pushes`,
            await connection.send(pushTelemetryRequest, pushTelemetryResponse, 0, {
              clientInstanceId,
              subscriptionId,
              ...fields,
            }),
          );
        note(`client ${i} subscribes again`, await subscribe(clientInstanceId));
      }
    } finally {
      connection.close();
      await sendRawRequest(bootstrap, subscription(DELETE));
    }
  });
}
