/** Goal: the tools work with a broker that has only the requests and versions of Kafka 2.1, the oldest that Kafka 4.4's clients take. */

import { expect, test } from 'vitest';
import { ConfigResourceType, describeConfigs } from '../../src/client/admin/configs.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { BrokerServer } from '../../src/server/broker/broker-server.ts';
import { ALL_HANDLERS } from '../../src/server/broker/handlers/all-handlers.ts';
import { ottla } from '../support/ottla.ts';
import { createTempDir, removeTempDir } from '../support/processes.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { isolatedInstancesEnv } from '../support/system.ts';

/** The highest versions of Kafka 2.1 by API key. -1: not for clients. */
const NEWEST = [
  7, 10, 4, 7, -1, -1, -1, -1, 6, 5, 2, 3, 2, 2, 2, 2, 2, 1, 2, 3, 3, 1, 1, 2, 1, 1, 1, 0, 2, 1, 1, 1, 2, 1, 1, 1, 0, 1,
  1, 1, 1, 1, 1,
];

let directory: string;
let broker: BrokerServer;
sharedSetup(async () => {
  directory = createTempDir();
  const handlers = ALL_HANDLERS.flatMap((handler) => {
    const max = NEWEST[handler.apiKey] ?? -1;
    if (max < handler.versions.min) return [];
    return {
      ...handler,
      versions: { ...handler.versions, max },
      advertisedVersions: { ...handler.advertisedVersions, max },
    };
  });
  const properties = new Map(
    Object.entries({
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'log.dirs': directory,
      'offsets.topic.num.partitions': '1',
    }),
  );
  broker = await BrokerServer.start({ properties, handlers });
  return async () => {
    await broker.close();
    removeTempDir(directory);
  };
});

function run(line: string, stdin = '') {
  const [name = '', ...words] = line.split(' ');
  const address = ['--bootstrap-server', broker.bootstrapServers];
  const argv = name === 'ottla' ? [...words, ...address] : [...address, ...words];
  return ottla([name, ...argv], { stdin, calledAs: name, env: isolatedInstancesEnv(directory) });
}

const SESSION = [
  ['kafka-topics --create --topic t --partitions 1 --replication-factor 1', 'Created topic t.'],
  ['kafka-topics --describe', 'PartitionCount: 1'],
  ['kafka-console-producer --topic t', ''],
  ['ottla produce t', ''],
  ['kafka-console-consumer --topic t --group g --from-beginning --max-messages 1', 'a\n'],
  // This is rejected while the group has a member, so the consumer must have left.
  ['kafka-consumer-groups --reset-offsets --group g --topic t --to-earliest --execute', 'NEW-OFFSET'],
  ['kafka-consumer-groups --describe --group g', 'LAG'],
  ['kafka-configs --describe --all --topic t', 'cleanup.policy=delete'],
  ['kafka-get-offsets --topic t', 't:0:2'],
  ['ottla consume t --exit', 'a\na\n'],
  ['ottla topics', 'g (~2 behind)'],
  ['ottla doctor', 'Group g has no active members'],
] as const;

test('the daily commands work, one after the other', async () => {
  for (const [line, text] of SESSION) {
    const { code, stdout, stderr } = await run(line, 'a\n');
    expect(code, `${line}: ${stderr}`).toBe(0);
    expect(stdout, `${line}: ${stderr}`).toContain(text);
  }
});

test('a request that the broker lacks is named', async () => {
  const { stdout, stderr } = await run('kafka-transactions list');
  expect(stdout + stderr).toContain('does not support LIST_TRANSACTIONS');
});

test('the web UI gets configs without their documentation', async () => {
  await run('kafka-topics --create --if-not-exists --topic t --partitions 1 --replication-factor 1');
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  const resources = [{ type: ConfigResourceType.TOPIC, name: 't' }];
  const [described] = await describeConfigs(client, resources, { includeDocumentation: true }).finally(() =>
    client.close(),
  );
  expect(described?.entries.map(({ name }) => name)).toContain('retention.ms');
});
