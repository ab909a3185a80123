/**
 * Goal: the daily commands work through a profile on three brokers of Apache Kafka with SASL_SSL and SCRAM, from a Java file and from a
 * kcat file. With a read-only profile, Kafka's own log of requests has none that changes anything.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { apiNames } from '../../../../src/common/protocol/api-keys.ts';
import { KafkaNode } from '../../../support/kafka-node.ts';
import { ottla } from '../../../support/ottla.ts';
import { apacheKafka, createTempDir, freePort, isMissing, removeTempDir, run } from '../../../support/processes.ts';
import { isReadOnlyApi } from '../../../support/read-only-apis.ts';
import { TestIo, type ToolResult } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';
import {
  addScram,
  jaasConfig,
  type Properties,
  passwordOf,
  storeProperties,
  writeCertificates,
  writeProperties,
} from '../clients/secured/harness.ts';

const SCRAM = 'SCRAM-SHA-512';
const IDS = [1, 2, 3];
const directory = createTempDir();
const file = (name: string): string => join(directory, name);
const nodes: KafkaNode[] = [];
const addresses: string[] = [];

/** Node 1 is also the controller. No authorizer runs, so Kafka would make every change that it gets. */
async function startNode(id: number, controller: string): Promise<void> {
  const listeners = [`SASL_SSL://${addresses[id - 1]}`, `INNER://localhost:${await freePort()}`];
  if (id === 1) listeners.push(`CONTROLLER://${controller}`);
  const properties = {
    'process.roles': id === 1 ? 'broker,controller' : 'broker',
    'node.id': String(id),
    listeners: listeners.join(','),
    'advertised.listeners': listeners.join(','),
    'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'INNER',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': controller,
    ...storeProperties(file('ca.pem'), file('node.pem')),
    'sasl.enabled.mechanisms': `${SCRAM},PLAIN`,
    'listener.name.sasl_ssl.plain.sasl.jaas.config': jaasConfig('PLAIN', 'node', undefined, ['alice']),
    'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config': jaasConfig(SCRAM, 'node'),
    'auto.leader.rebalance.enable': 'false',
    'offsets.topic.num.partitions': '3',
    'group.initial.rebalance.delay.ms': '0',
    'log.cleaner.dedupe.buffer.size': '2000000',
  };
  const format = id === 1 ? ['--standalone', ...addScram([SCRAM], ['alice', 'bob'])] : ['--no-initial-controllers'];
  nodes.push(
    await KafkaNode.start({ directory: file(String(id)), clusterId: 'AAAAAAAAAAAAAAAAAAABAA', properties, format }),
  );
}

const javaSettings = (user: string): Properties => ({
  'security.protocol': 'SASL_SSL',
  'sasl.mechanism': SCRAM,
  'sasl.jaas.config': jaasConfig(SCRAM, user),
  'request.timeout.ms': '30000',
  ...storeProperties(file('ca.pem')),
});

const kcatSettings = (user: string): Properties => ({
  'metadata.broker.list': addresses.join(','),
  'security.protocol': 'sasl_ssl',
  'sasl.mechanisms': SCRAM,
  'sasl.username': user,
  'sasl.password': passwordOf(user),
  'ssl.ca.location': file('ca.pem'),
});

/** Before 2.6.1, librdkafka repeats its nonce in SCRAM, which Apache Kafka 4 rejects. Such a kcat takes all but the mechanism from the file. */
async function readWithKcat(topic: string, count: number): Promise<string> {
  const [, version = ''] = /librdkafka (\S+)/.exec((await run('kcat', ['-V'])).stdout) ?? [];
  const mechanism = version.localeCompare('2.6.1', 'en', { numeric: true }) < 0 ? ['-X', 'sasl.mechanisms=PLAIN'] : [];
  const result = await run('kcat', ['-F', file('alice.conf'), ...mechanism, '-C', '-t', topic, '-c', String(count)]);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

function start(line: string, io: TestIo): Promise<ToolResult> {
  const env = { XDG_CONFIG_HOME: file('config'), XDG_DATA_HOME: file('data') };
  return ottla(line, { io, env, cwd: directory, calledAs: /^kafka-\S+/.exec(line)?.[0] ?? 'ottla' });
}

/** The output of a command that must succeed. */
async function output(line: string, input = ''): Promise<string> {
  const result = await start(line, new TestIo(input));
  expect(result, line).toMatchObject({ code: 0 });
  return result.stdout;
}

/** Runs `use` with a function that asks the server of `ottla ui`. */
async function withPage(
  profile: string,
  use: (ask: (method: string, path: string, body?: object) => Promise<Response>) => Promise<void>,
) {
  const io = new TestIo();
  const serving = start(`ui --port 0 --profile ${profile}`, io);
  await Promise.race([serving, until('the page is served', () => io.isInterruptible)]);
  const url = /http:\S+/.exec(io.stdout.text)?.[0] ?? io.stderr.text;
  const headers = { 'Content-Type': 'application/json' };
  await use((method, path, body) =>
    fetch(url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) }),
  ).finally(() => io.interrupt('SIGINT'));
  await serving;
}

interface LoggedRequest {
  readonly principal: string;
  readonly requestHeader: { readonly requestApiKey: number; readonly clientId: string };
  readonly request: { readonly allowAutoTopicCreation?: boolean; readonly topics?: readonly unknown[] | null };
}

const requestsIn = (log: string): LoggedRequest[] =>
  Array.from(log.matchAll(/Completed request:(\{.*\}) \(kafka.request.logger\)\n/g), ([, json = '']) =>
    JSON.parse(json),
  );

let marks = 0;

/** The requests that Kafka has logged for bob during `work`. */
async function requestsDuring(work: () => Promise<void>): Promise<{ name: string; isChange: boolean }[]> {
  const starts = nodes.map(({ log }) => log.length);
  await work();
  // A broker logs a request after its response. Once each has logged a later one, the logs are complete.
  const mark = `mark-${marks++}`;
  await output(`kafka-log-dirs --describe --profile java -X client.id=${mark}`);
  await until('all brokers have logged the mark', () => nodes.every(({ log }) => log.includes(`"${mark}"`)));
  return nodes
    .flatMap(({ log }, i) => requestsIn(log.slice(starts[i])))
    .filter(({ principal }) => principal === 'User:bob')
    .map(({ requestHeader, request }) => {
      const name = apiNames.get(requestHeader.requestApiKey) ?? '';
      return {
        name,
        isChange: !isReadOnlyApi(name) || (request.allowAutoTopicCreation === true && Boolean(request.topics?.length)),
      };
    });
}

describe.skipIf(isMissing(apacheKafka, 'kcat'))(
  'Apache Kafka with three brokers, SASL_SSL and SCRAM',
  { timeout: 180_000 },
  () => {
    beforeAll(async () => {
      writeCertificates(directory);
      for (const _ of IDS) addresses.push(`localhost:${await freePort()}`);
      const controller = `localhost:${await freePort()}`;
      const started = await Promise.allSettled(IDS.map((id) => startNode(id, controller)));
      for (const result of started) if (result.status === 'rejected') throw result.reason;
      writeProperties(file('alice.properties'), javaSettings('alice'));
      writeProperties(file('alice.conf'), kcatSettings('alice'));
      writeProperties(file('bob.conf'), kcatSettings('bob'));
      await output(`profile add java -b ${addresses[0]} --command-config alice.properties`);
      await output('profile add kcat --command-config alice.conf');
      await output('profile add writer --command-config bob.conf');
      await output('profile add reader --command-config bob.conf --read-only');
      await until('all brokers know each other', async () => {
        const seen = addresses.map((address) =>
          start(`kafka-cluster list-endpoints -b ${address} --command-config alice.properties`, new TestIo()),
        );
        return (await Promise.all(seen)).every(({ stdout }) => stdout.match(/localhost/g)?.length === 3);
      });
      for (const id of IDS)
        await output(
          `kafka-configs --profile java --alter --broker-logger ${id} --add-config kafka.request.logger=DEBUG`,
        );
    }, 240_000);

    afterAll(async () => {
      await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
      removeTempDir(directory);
    });

    test('a read-only profile does not make a new cluster create a topic, not even one of its own', async () => {
      for (const [line, text] of [
        ['kafka-consumer-groups --profile reader --describe --group nobody', 'nobody'],
        ['kafka-transactions --profile reader describe --transactional-id nobody', 'nobody'],
        ['kafka-console-consumer --profile reader --topic missing --timeout-ms 300', 'missing=UNKNOWN_TOPIC'],
      ] as const) {
        const { stdout, stderr } = await start(line, new TestIo());
        expect(stdout + stderr).toContain(text);
      }
      await output('doctor --profile reader');
      expect((await output('kafka-topics --list --profile java')).trim()).toBe('');
    });

    test.each(['java', 'kcat'])('the daily commands work through the profile from a %s file', async (profile) => {
      const [topic, group] = [`${profile}.orders`, `${profile}-billing`];
      const withProfile = (line: string, input?: string) => output(`${line} --profile ${profile}`, input);
      const json = async (line: string): Promise<unknown> => JSON.parse(await withProfile(`${line} --output json`));
      const sorted = (text: string): string[] => text.trim().split('\n').sort();
      await withProfile('ready');
      expect(await json(`topics create ${topic} -p 3 -r 3`)).toMatchObject([{ partitions: 3, replicationFactor: 3 }]);
      await withProfile(`produce ${topic}`, 'a\nb\nc\n');
      await withProfile(`kafka-console-producer --topic ${topic}`, 'd\n');
      const all = ['a', 'b', 'c', 'd'];
      expect(sorted(await withProfile(`consume ${topic} -n 4`))).toEqual(all);
      expect(
        sorted(await withProfile(`kafka-console-consumer --topic ${topic} --from-beginning --max-messages 4`)),
      ).toEqual(all);
      expect(sorted(await readWithKcat(topic, 4))).toEqual(all);
      expect(await json(`topics ${profile}.*`)).toMatchObject([{ topic, records: 4 }]);

      expect(sorted(await withProfile(`consume ${topic} -g ${group} -n 4`))).toEqual(all);
      await withProfile(`wait --group ${group} --lag 0`);
      expect(await json('groups')).toContainEqual(expect.objectContaining({ group, lag: 0 }));
      await withProfile(`groups reset ${group} --to start -y`);
      expect(await json(`groups describe ${group}`)).toMatchObject([{ lag: 4, members: [] }]);
      expect(await withProfile(`kafka-consumer-groups --describe --group ${group}`)).toContain(topic);
      await withPage(profile, async (ask) => {
        expect(await (await ask('GET', '/_/topics')).json()).toContain(topic);
        expect((await ask('PUT', `/_/topics/${topic}/configs`, { 'flush.ms': '5' })).ok).toBe(true);
      });
      await withProfile(`groups delete ${group}`);
      expect(await json('doctor')).toMatchObject({
        findings: expect.not.arrayContaining([expect.objectContaining({ severity: 'problem' })]),
      });

      expect(await json(`topics empty ${topic}`)).toEqual([{ topic, deleted: 4, outcome: 'done' }]);
      await withProfile(`topics alter ${topic} -p 4 -c retention.ms=1d`);
      const altered = [
        { records: 0, partitions: [{}, {}, {}, {}], configs: { 'retention.ms': '86400000', 'flush.ms': '5' } },
      ];
      await expect.poll(() => json(`topics describe ${topic}`), { timeout: 60_000 }).toMatchObject(altered);
      await withProfile(`topics delete ${topic}`);
      await expect.poll(() => withProfile('kafka-topics --list'), { timeout: 60_000 }).not.toContain(topic);
    });

    test("topics elect-leaders moves a leader to its preferred replica, as Apache's tool confirms", async () => {
      await output('kafka-topics --create --topic moved --replica-assignment 1:2 --profile java');
      const partitions = [{ topic: 'moved', partition: 0, replicas: [2, 1] }];
      writeFileSync(file('moved.json'), JSON.stringify({ version: 1, partitions }));
      const untilAllKnow = async (state: RegExp): Promise<void> => {
        for (const address of addresses) {
          const line = `kafka-topics --describe --topic moved -b ${address} --command-config alice.properties`;
          await expect.poll(async () => (await start(line, new TestIo())).stdout, { timeout: 60_000 }).toMatch(state);
        }
      };
      await untilAllKnow(/Leader: 1/);
      await output(`kafka-reassign-partitions --execute --reassignment-json-file ${file('moved.json')} --profile java`);
      await untilAllKnow(/Leader: 1\tReplicas: 2,1/);
      // Any broker may answer, and one of them may not know the new order yet.
      await expect
        .poll(() => output('topics elect-leaders moved --profile java'), { timeout: 60_000 })
        .toContain('leader 1 -> 2');
      const server = ['--bootstrap-server', addresses.join(','), '--command-config', file('alice.properties')];
      const described = () => run(apacheKafka, ['kafka-topics', '--describe', '--topic', 'moved', ...server]);
      await expect.poll(async () => (await described()).stdout, { timeout: 120_000 }).toContain('Leader: 2');
    });

    test('Kafka gets no change through a read-only profile, and gets each through one that is not', async () => {
      await output('topics create orders -p 3 -r 3 --profile java');
      await output('produce orders --profile java', 'a\nb\nc\n');
      await output('consume orders -g billing -n 3 --profile java');
      const changes = {
        'topics create new': 'CreateTopics',
        'topics alter orders -p 4': 'CreatePartitions',
        'kafka-configs --alter --topic orders --add-config flush.ms=5': 'IncrementalAlterConfigs',
        'kafka-leader-election --election-type preferred --all-topic-partitions': 'ElectLeaders',
        'produce orders -p 0': 'Produce',
        'kafka-console-producer --topic orders': 'InitProducerId',
        'groups reset billing --to start -y': 'OffsetCommit',
        'consume orders -g billing -n 1': 'JoinGroup',
        'kafka-consumer-groups --delete-offsets --group billing --topic orders:0': 'OffsetDelete',
        'groups delete billing': 'DeleteGroups',
        'topics empty orders': 'DeleteRecords',
        'kafka-topics --delete --topic orders': 'DeleteTopics',
      };
      const pageChange = ['POST', '/_/records', { topic: 'orders', value: 'x' }] as const;
      const readings = [
        ...[
          'topics',
          'topics --exact',
          'topics describe orders',
          'groups',
          'groups billing',
          'consume orders -n 3',
          'doctor',
          'ready',
        ],
        ...[
          'wait --group billing --lag 0',
          'groups reset billing --to start --dry-run',
          'kafka-consumer-groups --describe --group billing',
        ],
        'kafka-console-consumer --topic orders --from-beginning --max-messages 3',
      ];
      const guarded = await requestsDuring(async () => {
        for (const line of readings) await output(`${line} --profile reader`);
        for (const line of Object.keys(changes)) {
          const { code, stderr } = await start(`${line} --profile reader`, new TestIo('x\n'));
          expect([line, code, stderr]).toEqual([line, 1, expect.stringContaining('the profile "reader" is read-only')]);
        }
        await withPage('reader', async (ask) => {
          for (const path of ['/_/hello', '/_/topics', '/_/doctor', '/subjects'])
            expect((await ask('GET', path)).status).toBe(200);
          expect((await ask(...pageChange)).status).toBe(403);
        });
      });
      expect(guarded.map(({ name }) => name)).toEqual(expect.arrayContaining(['Fetch', 'Metadata', 'OffsetFetch']));
      expect(guarded.filter(({ isChange }) => isChange)).toEqual([]);

      const free = await requestsDuring(async () => {
        for (const line of Object.keys(changes)) await output(`${line} --profile writer`, 'x\n');
      });
      const sent = free.filter(({ isChange }) => isChange).map(({ name }) => name);
      expect(sent).toEqual(expect.arrayContaining([...Object.values(changes), 'Metadata']));
    });
  },
);
