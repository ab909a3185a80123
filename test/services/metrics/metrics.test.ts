/**
 * Goal: Prometheus reads the metrics, public dashboards find the names that they query, sums over all brokers are right, and a
 * container's health check learns when and why a broker does not serve its clients.
 */
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { encodeRequest } from '../../../src/common/protocol/header.ts';
import { metadataRequest } from '../../../src/common/protocol/messages/03-metadata.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../../src/common/protocol/messages/20-delete-topics.ts';
import { HttpAcceptor } from '../../../src/node/http/acceptor.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { Exposition } from '../../../src/services/metrics/exposition.ts';
import { RequestMetrics } from '../../../src/services/metrics/requests.ts';
import { clusters, THREE_COMBINED } from '../../server/broker/cluster-harness.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ManualClock } from '../../support/clock.ts';
import { failingDisk } from '../../support/failing-disk.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import {
  GRAFANA_TOPICS,
  KAFKA_DASHBOARD,
  KAFKA_EXPORTER_OVERVIEW,
  STRIMZI_KAFKA,
  WITHOUT_DATA,
} from './metrics-names.ts';

const { withTopic } = brokers();
const { startAll, connect } = clusters();
type Observer = Parameters<ConstructorParameters<typeof RequestMetrics>[0]['observeRequests']>[0];

const entries: HttpAcceptor[] = [];
const directories: string[] = [];
afterEach(() => {
  for (const entry of entries.splice(0)) entry.close();
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

/** Serves the page of a node, and returns its address. */
function openPage(server: BrokerServer): string {
  const shared = { clock: systemClock, random: systemRandom, logger: silentLogger, allowedHosts: [] };
  const entry = new HttpAcceptor(server, { ...shared, allowsRemote: true, command: () => '' });
  entry.open();
  entries.push(entry);
  return `http://localhost:${server.port()}`;
}

async function scrape(url: string | undefined): Promise<string> {
  const response = await fetch(`${url}/metrics`);
  expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
  return response.text();
}

/** The series of a text, by name and labels. */
function seriesOf(text: string): Map<string, number> {
  const series = new Map<string, number>();
  for (const line of text.split('\n')) {
    const match = /^([a-z_]+(?:\{.*\})?) (\S+)$/.exec(line);
    if (match?.[1] !== undefined) series.set(match[1], Number(match[2]));
  }
  return series;
}

async function commit(connection: KafkaConnection, groupId: string, topic: string, offsets: readonly number[]) {
  await until('the coordinator takes offsets', async () => {
    const partitions = offsets.map((committedOffset, partitionIndex) => ({ partitionIndex, committedOffset }));
    const body = { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics: [{ name: topic, partitions }] };
    const response = await connection.send(offsetCommitRequest, offsetCommitResponse, 8, body);
    return response.topics[0]?.partitions.every(({ errorCode }) => errorCode === 0) === true;
  });
}

const coordinatorOf = async (connection: KafkaConnection, key: string): Promise<number> => {
  let nodeId = -1;
  await until('there is a coordinator', async () => {
    const answer = await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key, keyType: 0 });
    nodeId = answer.nodeId;
    return answer.errorCode === 0;
  });
  return nodeId;
};

describe('one broker', () => {
  /** A broker with records in two partitions, and a group that has read some of them. */
  const withTraffic = async (groupId = 'invoices') => {
    const { broker, connection } = await withTopic({ page: true, topics: [{ name: 't', partitions: 2 }] });
    await scrape(broker.url);
    await produceBatch(connection, 't', 0, ['a', 'b', 'c']);
    await produceBatch(connection, 't', 1, ['d']);
    await readAll(connection, 't', 0);
    await coordinatorOf(connection, groupId);
    await commit(connection, groupId, 't', [1, 1]);
    return { broker, connection };
  };

  test.each([
    ['7589 Kafka Exporter Overview', KAFKA_EXPORTER_OVERVIEW],
    ['12460 Kafka Dashboard', KAFKA_DASHBOARD],
    ['Grafana, Kafka topic overview', GRAFANA_TOPICS],
    ['Strimzi Kafka', STRIMZI_KAFKA],
  ])('the dashboard %s finds its metrics with their labels', async (_name, names) => {
    const { broker } = await withTraffic();
    const series = [...seriesOf(await scrape(broker.url)).keys()];
    const missing = Object.entries(names).filter(
      ([name, labels]) =>
        !series.some((one) => one.split('{')[0] === name && labels.every((label) => one.includes(`${label}="`))),
    );
    const isForLinux = (name: string): boolean => process.platform !== 'linux' && /linux|open_fds/.test(name);
    expect(missing.map(([name]) => name).filter((name) => !isForLinux(name))).toEqual(
      WITHOUT_DATA.filter((name) => name in names),
    );
  });

  test('counts records, bytes and requests, and knows the lag', async () => {
    const { broker } = await withTraffic();
    const series = seriesOf(await scrape(broker.url));
    const of = (name: string): number | undefined => series.get(name);
    expect(of('kafka_server_brokertopicmetrics_messagesin_total{topic="t"}')).toBe(4);
    expect(of('kafka_server_brokertopicmetrics_bytesin_total{topic="t"}')).toBeGreaterThan(4);
    expect(of('kafka_server_brokertopicmetrics_bytesout_total{topic="t"}')).toBeGreaterThan(3);
    expect(of('kafka_topic_partition_current_offset{topic="t",partition="0"}')).toBe(3);
    expect(of('kafka_consumergroup_lag{consumergroup="invoices",topic="t",partition="0"}')).toBe(2);
    expect(of('kafka_consumergroup_lag{consumergroup="invoices",topic="t",partition="1"}')).toBe(0);
    expect(of('kafka_consumergroup_lag_sum{consumergroup="invoices",topic="t"}')).toBe(2);
    expect(of('kafka_network_requestmetrics_requests_total{request="Produce",version="9"}')).toBe(2);
    expect(of('kafka_network_requestmetrics_totaltimems_count{request="Produce"}')).toBe(2);
    expect(of('kafka_network_requestmetrics_errors_total{request="Produce",error="NONE"}')).toBe(2);
  });

  test('errors in responses are counted by their names', async () => {
    const { broker, connection } = await withTraffic();
    await expect(produceBatch(connection, 'missing', 0, ['x'])).rejects.toThrow();
    const series = seriesOf(await scrape(broker.url));
    const name = 'kafka_network_requestmetrics_errors_total{request="Produce",error="UNKNOWN_TOPIC_OR_PARTITION"}';
    expect(series.get(name)).toBe(1);
  });

  test('every line is valid, every series exists once, and hostile names are escaped', async () => {
    const { broker } = await withTraffic('a "quoted"\\ name\nkafka_brokers 99');
    const seen = new Set<string>();
    let family = '';
    for (const line of (await scrape(broker.url)).trimEnd().split('\n')) {
      const declared = /^# (?:HELP|TYPE) ([a-z_]+) \S/.exec(line)?.[1];
      if (declared !== undefined) {
        family = declared;
        continue;
      }
      expect(line).toMatch(
        /^[a-z_]+(?:\{[a-zA-Z_]+="(?:[^"\\\n]|\\[\\n"])*"(?:,[a-zA-Z_]+="(?:[^"\\\n]|\\[\\n"])*")*\})? -?[\d.e+-]+$/,
      );
      expect(line.startsWith(family)).toBe(true);
      const series = line.slice(0, line.lastIndexOf(' '));
      expect(seen.has(series), series).toBe(false);
      seen.add(series);
    }
    expect([...seen].filter((series) => series.includes('a \\"quoted\\"\\\\ name\\nkafka_brokers 99'))).not.toEqual([]);
  });

  test('the counters of the broker do not go back when a topic is deleted', async () => {
    const { broker, connection } = await withTraffic();
    const name = 'kafka_server_brokertopicmetrics_messagesin_total';
    const before = seriesOf(await scrape(broker.url)).get(name) ?? 0;
    expect(before).toBeGreaterThanOrEqual(4);
    const topics = [{ name: 't', topicId: undefined }];
    await connection.send(deleteTopicsRequest, deleteTopicsResponse, 6, { topics, timeoutMs: 10_000 });
    const after = seriesOf(await scrape(broker.url));
    expect(after.has(`${name}{topic="t"}`)).toBe(false);
    expect(after.get(name)).toBeGreaterThanOrEqual(before);
  });

  test('is healthy when it serves clients', async () => {
    const { broker } = await withTopic({ page: true });
    for (const path of ['/healthz', '/readyz']) {
      const response = await fetch(`${broker.url}${path}`);
      expect([response.status, await response.text()]).toEqual([200, 'ok\n']);
    }
  });
});

test('requests are observed only while somebody reads the metrics, and their numbers are kept', () => {
  const clock = new ManualClock();
  const observers = new Set<Observer>();
  const listeners = {
    observeRequests: (observer: Observer) => {
      observers.add(observer);
      return () => void observers.delete(observer);
    },
  };
  const metrics = new RequestMetrics(listeners, clock);
  const countsOf = (): string | undefined => {
    const exposition = new Exposition();
    metrics.write(exposition);
    return /requests_total\{.*/.exec(exposition.content.toString())?.[0];
  };
  expect(observers.size).toBe(0);
  expect(countsOf()).toBeUndefined();
  const [request = Buffer.alloc(0)] = encodeRequest(metadataRequest, 9, 1, 'c', { topics: [] });
  for (const observer of observers)
    observer(Buffer.from(request).subarray(4), {} as Parameters<Observer>[1])(undefined);
  expect(countsOf()).toBe('requests_total{request="Metadata",version="9"} 1');
  clock.advance(4 * 60_000);
  expect(observers.size).toBe(1);
  clock.advance(60_000);
  expect(observers.size).toBe(0);
  expect(countsOf()).toBe('requests_total{request="Metadata",version="9"} 1');
  expect(observers.size).toBe(1);
  metrics.close();
  expect([observers.size, clock.timerCount]).toEqual([0, 0]);
});

describe('a cluster', () => {
  /** Each of three brokers has one partition with two records. A group has read one of the six. */
  async function spreadTopic() {
    const nodes = await startAll(THREE_COMBINED);
    const urls = [...nodes.values()].map(openPage);
    const first = nodes.get(1);
    if (first === undefined) throw new Error('node 1 is missing');
    const connection = await connect(first);
    const assignments = [1, 2, 3].map((id, partitionIndex) => ({ partitionIndex, brokerIds: [id] }));
    const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments };
    await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics: [topic], timeoutMs: 30_000 });
    for (const [id, node] of nodes) {
      await until('the partition exists', () => node.internals.replicaManager.get('t', id - 1)?.isLeader === true);
      await produceBatch(await connect(node), 't', id - 1, ['a', 'b']);
    }
    const coordinator = nodes.get(await coordinatorOf(connection, 'g'));
    if (coordinator === undefined) throw new Error('the coordinator is missing');
    await commit(await connect(coordinator), 'g', 't', [0, 0, 1]);
    return { nodes, urls, coordinator };
  }

  test('the lag of a topic is left out while that of one of its partitions is not known', async () => {
    const { nodes, urls, coordinator } = await spreadTopic();
    await [...nodes.values()].find((node) => node !== coordinator)?.close();
    const text = await scrape(urls[coordinator.node.nodeId - 1]);
    expect(text).toContain('kafka_consumergroup_lag{consumergroup="g",topic="t"');
    expect(text).not.toContain('kafka_consumergroup_lag_sum{');
  });

  test('sums over all brokers are right, also the lag of partitions that the coordinator does not have', async () => {
    const { urls } = await spreadTopic();
    // A scrape does not wait long for other brokers.
    const texts = await until('the lag is known', async () => {
      const scraped = await Promise.all(urls.map(scrape));
      return scraped.some((text) => text.includes('kafka_consumergroup_lag_sum{')) && scraped;
    });
    const sumOf = (name: string): number => {
      const found = texts.flatMap((text) => [...seriesOf(text)].filter(([series]) => series.startsWith(name)));
      return found.reduce((sum, [, value]) => sum + value, 0);
    };
    expect(sumOf('kafka_topic_partitions{topic="t"}')).toBe(3);
    expect(sumOf('kafka_topic_partition_current_offset{topic="t"')).toBe(6);
    expect(sumOf('kafka_topic_partition_replicas{topic="t"')).toBe(3);
    expect(sumOf('kafka_server_brokertopicmetrics_messagesin_total{topic="t"}')).toBe(6);
    expect(sumOf('kafka_controller_kafkacontroller_activecontrollercount')).toBe(1);
    expect(sumOf('kafka_brokers')).toBe(3);
    expect(sumOf('kafka_broker_info')).toBe(3);
    expect(sumOf('kafka_consumergroup_lag{consumergroup="g",topic="t"')).toBe(5);
    expect(sumOf('kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}')).toBe(5);
  });

  test('a failed data directory is named in the health check', async () => {
    const directory = createTempDir();
    directories.push(directory);
    const [first, second] = [join(directory, 'first'), join(directory, 'second')];
    const { fileSystem, fail } = failingDisk(second);
    const properties = { 'log.dirs': `${first},${second}` };
    const nodes = await startAll([{ id: 1, roles: 'broker,controller', properties, environment: { fileSystem } }]);
    const [broker] = nodes.values();
    if (broker === undefined) throw new Error('the broker is missing');
    const url = openPage(broker);
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    fail('EIO');
    const connection = await connect(broker);
    const topics = [{ name: 't', numPartitions: 4, replicationFactor: 1 }];
    await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 30_000 });
    await until('the health check fails', async () => (await fetch(`${url}/healthz`)).status === 503);
    expect(await (await fetch(`${url}/healthz`)).text()).toBe(`the data directory ${second} has failed\n`);
    expect(seriesOf(await scrape(url)).get('kafka_log_logmanager_offlinelogdirectorycount')).toBe(1);
  });

  test.each(['Leader', 'Follower'])('a %s that is left without a quorum says so to the health check', async (state) => {
    const nodes = [...(await startAll(THREE_COMBINED)).values()];
    const last = await until('a node has the state', () => nodes.find(({ view }) => view.quorum().state === state));
    const url = openPage(last);
    await until('the health check passes', async () => (await fetch(`${url}/healthz`)).status === 200);
    // The leader stops last, so a follower keeps its id.
    const others = nodes.filter((node) => node !== last);
    others.sort((a, b) => Number(a.internals.raft.isLeader) - Number(b.internals.raft.isLeader));
    for (const node of others) await node.close();
    await until('the health check fails', async () => (await fetch(`${url}/healthz`)).status === 503);
    const reason = await (await fetch(`${url}/healthz`)).text();
    expect(reason).toMatch(/^(?:the cluster has no active controller|the controller has fenced the broker.*)\n$/);
  });
});
