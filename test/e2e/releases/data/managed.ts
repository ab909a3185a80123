/** Named brokers, clusters and compose projects, whose options ottla stores. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { isPidInUse } from '../../../../src/common/base/system/processes/process-identity.ts';
import { freePort } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import type { Machine } from '../harness.ts';
import { checkOrders, KEEP_OFFSETS, writeOrders } from './contents.ts';
import { dataKind } from './kind.ts';

type Ready = { clusterId: string; bootstrapServers: string; dataDir: string; pid: number };
type Started = { clusterId: string; bootstrapServers: string; containers?: object };

const START_SHOP = 'ottla serve --name shop --detach --output json';
const START_CLUSTER = 'ottla cluster start --detach --output json';
const LOG_VOLUME = 'data:/tmp/kraft-combined-logs';

function useCluster(machine: Machine, bootstrapServers: string, isSecured: boolean): void {
  machine.values['BROKER'] = bootstrapServers;
  if (isSecured)
    machine.env['OTTLA_COMMAND_CONFIG'] = `${machine.env['HOME']}/.local/share/ottla/cluster/client.properties`;
}

async function composeUp(machine: Machine, port: string, tag: string): Promise<void> {
  const environment = {
    KAFKA_BROKER_ID: 7,
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://localhost:${port}`,
  };
  const kafka = {
    image: `confluentinc/cp-kafka:${tag}`,
    ports: [`${port}:${port}`],
    environment,
    volumes: ['data:/var/lib/kafka/data'],
  };
  const services = { zookeeper: { image: `confluentinc/cp-zookeeper:${tag}` }, kafka };
  machine.write('compose.yaml', JSON.stringify({ services, volumes: { data: {} } }));
  await machine.run('ottla compose up -d');
  machine.values['BROKER'] = `localhost:${port}`;
}

/** Its variables have no port, because an archive replaces ports, which would change their stored digest. */
function writeKraftProject(machine: Machine, port: string, volumes: readonly string[]): void {
  const kafka = { image: 'apache/kafka:3.9.0', ports: [`${port}:9092`], environment: { TOPIC: 'orders' }, volumes };
  machine.write('compose.yaml', JSON.stringify({ services: { kafka }, volumes: { data: {} } }));
  machine.values['BROKER'] = `localhost:${port}`;
}

/** Since 0.8.0, compose.json has the location of the data and a digest of the variables. Edits of the file change neither. */
const editedProject = (location: 'a volume' | 'its container') =>
  dataKind({
    name: `compose project in ${location}`,
    title: `a compose project knows the variables of its up, and that its data is in ${location}`,
    since: '0.8.0',
    async write(machine) {
      const port = String(await freePort());
      writeKraftProject(machine, port, location === 'a volume' ? [LOG_VOLUME] : []);
      await machine.run('ottla compose up -d');
      const orders = await writeOrders(machine);
      await machine.run('ottla compose stop');
      return { port, orders };
    },
    async check(machine, { port, orders }) {
      machine.values['BROKER'] = `localhost:${port}`;
      await machine.run('ottla compose start');
      expect(await machine.run(`ottla compose exec kafka sh -c 'echo \${TOPIC}'`)).toBe('orders\n');
      writeKraftProject(machine, port, location === 'a volume' ? [] : [LOG_VOLUME]);
      await machine.run('ottla compose down');
      await machine.run('ottla compose up -d');
      if (location === 'a volume') await checkOrders(machine, orders);
      else expect(await machine.run('kafka-topics $AT --list')).not.toContain('orders');
    },
  });

const namedBroker = (name: string, { isRunning = false, directory = '' } = {}) =>
  dataKind({
    name,
    title: `a ${name} stays selected, and starts with its options and records`,
    since: '0.5.0',
    async write(machine) {
      const { clusterId, bootstrapServers, dataDir, pid } = await machine.json<Ready>(
        `${START_SHOP} ${directory} --port ${await freePort()} --user admin:secret --override num.partitions=5 --topic orders:1`,
      );
      await machine.run('ottla profile use shop');
      await machine.run('ottla produce orders', { input: 'old' });
      if (!isRunning) await machine.run('ottla stop shop');
      return { identity: { clusterId, bootstrapServers, dataDir }, pid };
    },
    async stopNodes(_, { pid }) {
      if (!isRunning) return;
      process.kill(pid, 'SIGKILL');
      await until('the broker has ended', () => !isPidInUse(pid));
    },
    async check(machine, { identity, pid }, isLive) {
      const { bootstrapServers, dataDir } = identity;
      const state = isRunning && isLive ? 'running' : 'stopped';
      const instances = () => machine.json('ottla ps --output json');
      expect(await instances()).toMatchObject([{ name: 'shop', kind: 'broker', state, dataDir }]);
      expect(await machine.run('ottla logs shop')).toContain(bootstrapServers);
      if (state === 'running') {
        expect(await machine.json(START_SHOP)).toMatchObject({ ...identity, pid, wasRunning: true });
        expect(await machine.run('ottla consume orders --exit')).toBe('old\n');
        expect(await machine.json('ottla stop shop --output json')).toMatchObject({ wasRunning: true });
      }
      expect(await machine.json(START_SHOP)).toMatchObject(identity);
      await machine.run('ottla produce orders', { input: 'new' });
      expect(await machine.run('ottla consume orders --exit')).toBe('old\nnew\n');
      expect(await machine.run('kafka-configs --describe --broker 1 --all --profile shop')).toContain(
        ' num.partitions=5 ',
      );
      expect((await fetch(`http://${bootstrapServers}/subjects`)).status).toBe(401);
      await machine.run('ottla purge shop --yes');
      expect(await instances()).toEqual([]);
      expect(existsSync(join(dataDir, 'orders-0'))).toBe(false);
    },
  });

export const MANAGED_KINDS = [
  namedBroker('named broker'),
  namedBroker('named broker with --data-dir', { directory: '--data-dir own' }),
  namedBroker('named broker that was not stopped', { isRunning: true }),

  dataKind({
    name: 'cluster',
    title: 'a cluster of three starts with its id, addresses and data',
    usesTls: true,
    async write(machine) {
      const isSecured = machine.isAtLeast('0.2.0');
      const security = isSecured ? '--user admin:secret --tls' : '';
      const kept = machine.isAtLeast('0.3.0') ? `--containers-port ${await freePort()}` : '';
      const started = await machine.json<Started>(
        `${START_CLUSTER} --port ${await freePort()} ${security} ${kept} ${KEEP_OFFSETS}`,
      );
      const { clusterId, bootstrapServers, containers } = started;
      useCluster(machine, bootstrapServers, isSecured);
      const orders = await writeOrders(machine);
      return { clusterId, bootstrapServers, containers, isSecured, orders };
    },
    stopNodes: async (machine) => void (await machine.run('ottla cluster stop')),
    async check(machine, { clusterId, bootstrapServers, containers, isSecured, orders }) {
      useCluster(machine, bootstrapServers, isSecured);
      // In a live upgrade, the nodes of the release still run.
      await machine.run('ottla cluster stop');
      expect((await machine.attempt('ottla ready $AT')).code).toBe(1);
      const restarted = await machine.json<Started>(START_CLUSTER);
      expect(restarted).toMatchObject({ clusterId, bootstrapServers, nodes: [{}, {}, {}] });
      expect(restarted.containers).toEqual(containers);
      await checkOrders(machine, orders);
    },
  }),

  dataKind({
    name: 'compose project',
    title: 'a compose project keeps its data, although its file changes with the upgrade',
    async write(machine) {
      const port = String(await freePort());
      await composeUp(machine, port, '7.6.0');
      const orders = await writeOrders(machine);
      await machine.run('ottla compose down');
      return { port, orders };
    },
    async check(machine, { port, orders }) {
      await composeUp(machine, port, '7.6.1');
      await checkOrders(machine, orders);
      expect(await machine.json('ottla compose --output json ls')).toMatchObject([{ name: 'shop', running: 1 }]);
    },
  }),
  editedProject('a volume'),
  editedProject('its container'),
];
