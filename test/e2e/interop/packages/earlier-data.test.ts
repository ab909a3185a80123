/** Goal: today's package finds the data of every release in its default place, whole, and can write on. */
import { copyFileSync, existsSync, readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createKafka } from '../../../support/kafkajs.ts';
import {
  freePort,
  removeTempDir as removeFolder,
  createTempDir as temporaryFolder,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { type Build, buildRelease, RELEASES, releasesUpTo } from '../../releases/builds.ts';
import {
  type Check,
  read,
  writeCompactedTopic,
  writeCutTopic,
  writeOrders,
  writeSchema,
  writeShareGroup,
  writeTransactions,
} from '../../releases/data.ts';
import { type Machine, onMachine } from '../../releases/harness.ts';
import { installToday } from '../../releases/today.ts';

const SLOW = { timeout: 600_000 };
const folder = temporaryFolder();
let today: Build;
const builds = new Map<string, Build>();
beforeAll(async () => {
  const releases = RELEASES.map(async (version) =>
    builds.set(version, await buildRelease(version, { hasTypes: false })),
  );
  [today] = await Promise.all([installToday(folder), ...releases]);
}, 1_200_000);
afterAll(() => removeFolder(folder));

/** Writes client settings for a SCRAM user, and returns the option that names them. */
function scramLogin(machine: Machine, user: string, password: string, others: string): string {
  const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`;
  machine.write(`${user}.properties`, `${others}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}\n`);
  return `--command-config ${user}.properties`;
}

/** Checks that the broker has `--like-kafka`. Such a broker answers the first request for a new topic with an error. */
async function expectLikeKafka(machine: Machine): Promise<void> {
  const producer = createKafka(machine.expand('$BROKER')).producer({ retry: { retries: 0 } });
  await producer.connect();
  try {
    const sent = producer.send({ topic: 'unknown', messages: [{ value: 'first' }] });
    await expect(sent).rejects.toThrow('does not host this topic-partition');
  } finally {
    await producer.disconnect();
  }
}

const untilFinding = (machine: Machine, rule: string, sentence: RegExp) =>
  until(`the doctor reports ${rule}`, async () => {
    const { findings } = await machine.http<{ findings: { rule: string; sentence: string }[] }>('GET /ottla/v1/doctor');
    return findings.find((finding) => finding.rule === rule && sentence.test(finding.sentence));
  });

describe.each(RELEASES)('data of %s', (version) => {
  const upgrade = (name: string, use: (machine: Machine) => Promise<void>): void => {
    test.concurrent(name, SLOW, () => onMachine(builds.get(version) as Build, use));
  };

  for (const [how, signal] of [
    ['stopped', 'SIGTERM'],
    ['killed', 'SIGKILL'],
  ] as const) {
    upgrade(`a broker that was ${how}`, async (machine) => {
      const broker = await machine.serve('--override log.cleaner.backoff.ms=100');
      const checks: Check[] = [
        await writeOrders(machine, ['none', 'gzip', 'snappy', 'lz4', 'zstd']),
        await writeCompactedTopic(machine),
      ];
      // A killed broker knows only the start offset of its last checkpoint, which is up to a minute old.
      if (how === 'stopped') checks.push(await writeCutTopic(machine));
      if (machine.isAtLeast('0.2.0'))
        for (const write of [writeTransactions, writeShareGroup, writeSchema]) checks.push(await write(machine));
      await broker.stop(signal);
      machine.build = today;
      await machine.serve();
      for (const check of checks) await check();
    });
  }

  upgrade('a broker with metadata.log.dir', async (machine) => {
    const options = '--override log.dirs=data --override metadata.log.dir=metadata';
    const broker = await machine.serve(options);
    const check = await writeOrders(machine);
    await broker.stop();
    machine.build = today;
    await machine.serve(options);
    await check();
  });

  if (version === '0.2.0') {
    upgrade('schemas in a topic that is not compacted', async (machine) => {
      const broker = await machine.serve('--topic _schemas');
      await writeSchema(machine);
      await broker.stop();
      machine.build = today;
      await machine.serve(
        '--override log.retention.ms=1 --override log.retention.check.interval.ms=1 --override log.initial.task.delay.ms=0',
      );
      expect(await machine.run('kafka-configs $AT --describe --topic _schemas')).toContain('cleanup.policy=compact');
      expect(await machine.http('GET /subjects/items-value/versions/1')).toMatchObject({ id: 1 });
    });
  }

  if (releasesUpTo({ name: version }).includes('0.3.0')) {
    upgrade('a seeded broker with a context, and with partitions that have no folder yet', async (machine) => {
      const seed = {
        schemas: [{ subject: ':.shop:a', schema: '"string"' }],
        topics: [
          { name: 'wide', partitions: 1100, records: [{ value: 'first', partition: 1099 }] },
          { name: 'filed', recordsFile: 'a.jsonl' },
        ],
      };
      machine.write('a.jsonl', '{"value":"line"}');
      machine.write('seed.json', JSON.stringify(seed));
      const broker = await machine.serve('--seed seed.json');
      expect(readdirSync(machine.expand('$DATA')).length).toBeLessThan(1100);
      await broker.stop();
      machine.build = today;
      await machine.serve('--seed seed.json --allow-control');
      const path = '/ottla/v1/topics/wide/records';
      await machine.http(`POST ${path}`, { body: { records: [{ value: 'new', partition: 1098 }] } });
      expect(await machine.http(`GET ${path}`)).toMatchObject({ records: [{ value: 'first' }, { value: 'new' }] });
      await machine.http('POST /ottla/v1/clear', { body: { reseed: true } });
      expect(await machine.http(`GET ${path}`)).toMatchObject({ records: [{ value: 'first', offset: 1 }] });
      expect(await machine.http('GET /ottla/v1/topics/filed/records')).toMatchObject({
        records: [{ value: 'line', offset: 1 }],
      });
      expect(await machine.http('GET /contexts/.shop/subjects/a/versions')).toEqual([1]);
    });
  }

  if (releasesUpTo({ name: version }).includes('0.4.0')) {
    upgrade('a remembered state, and seeds that came one after another', async (machine) => {
      const options = '--allow-control';
      const broker = await machine.serve(options);
      const seed = (name: string) => {
        const text = `topics: [{ name: ${name}, configs: { retention.ms: -1 }, recordsFile: a.jsonl }]`;
        return machine.http('POST /ottla/v1/seed', {
          body: { source: { text, files: { 'a.jsonl': '{"value":"a"}' } } },
        });
      };
      const remember = async () => (await machine.http<{ state: string }>('POST /ottla/v1/states', { body: {} })).state;
      const restore = (state: string) => machine.http(`POST /ottla/v1/states/${state}/restore`, { body: {} });
      const empty = await remember();
      machine.write('held.jsonl', '{"value":"held"}');
      const held = {
        schemas: [{ subject: 'held-key', schema: '"string"' }],
        topics: [{ name: 'held', partitions: 2, recordsFile: 'held.jsonl' }],
        groups: [{ id: 'audit', offsets: { held: 'latest' } }],
      };
      machine.write('held.json', JSON.stringify(held));
      await machine.run('ottla seed held.json $AT');
      await machine.http('POST /ottla/v1/faults', { body: { api: 'EndTxn', transactionalId: 'pay', error: '16' } });
      const state = await remember();
      // Afterwards only the state needs the copies of its seed, and the registry has retired the schema.
      await restore(empty);
      const names = ['first', 'second', 'third'];
      for (const name of names) await seed(name);
      expect(readFileSync(machine.expand('$DATA/ottla-seeds.json'), 'utf8')).toContain('\n{"like":');
      await broker.stop();
      machine.write('held.jsonl', '{"value":"changed"}');

      machine.build = today;
      await machine.serve(options);
      await machine.http('POST /ottla/v1/clear', { body: { reseed: true } });
      for (const name of names)
        expect(await machine.http(`GET /ottla/v1/topics/${name}/records`)).toMatchObject({
          records: [{ value: 'a', offset: 1 }],
        });
      expect(await machine.http('GET /schemas/ids/1')).toMatchObject({ schema: '"string"' });
      expect(await restore(state)).toEqual({ notes: [] });
      expect(await machine.http('GET /ottla/v1/topics')).toEqual({ topics: ['held'] });
      expect(await machine.http('GET /ottla/v1/topics/held/records')).toMatchObject({ records: [{ value: 'held' }] });
      expect(await machine.http('GET /subjects/held-key/versions/latest')).toMatchObject({ id: 1 });
      expect(await machine.http('GET /ottla/v1/faults')).toMatchObject({ faults: [{ transactionalId: 'pay' }] });
      await machine.http('GET /ottla/v1/groups/audit?lag=0&timeoutMs=60000');
    });

    upgrade('a cluster with --like-kafka, whose node has not yet got its lost records back', async (machine) => {
      const cluster = join(machine.cwd, 'cluster');
      const control = (words: string) => machine.run(`ottla cluster ${words} --data-dir cluster`);
      machine.write('seed.json', JSON.stringify({ topics: [{ name: 'orders', records: ['kept'] }] }));
      const { bootstrapServers } = await machine.json<{ bootstrapServers: string }>(
        'ottla cluster start --brokers 2 --port 0 --like-kafka --seed seed.json --data-dir cluster --detach --output json',
      );
      machine.values['BROKER'] = bootstrapServers.split(',')[0] ?? '';
      await control('stop');
      removeFolder(join(cluster, 'node-1/data/orders-0'));
      await control('start 1');
      await until('the loss is stored', () => existsSync(join(cluster, 'node-1/data/lost-offset-checkpoint')), 60_000);
      await control('stop');

      machine.build = today;
      await control('start 1');
      const { findings } = await machine.http<{ findings: { rule: string }[] }>('GET /ottla/v1/doctor');
      expect(findings.map(({ rule }) => rule)).toContain('records-lost');
      await control('start --detach');
      expect(await read(machine, 'orders', 1)).toMatchObject([{ offset: 0, value: 'kept' }]);
      await expectLikeKafka(machine);
    });
  }

  if (releasesUpTo({ name: version }).includes('0.5.0')) {
    upgrade('profiles with credentials and TLS files, of which a read-only one is selected', async (machine) => {
      const options = `--port ${await freePort()} --user admin:secret --user shop:a=b\\c --tls`;
      const broker = await machine.serve(`${options} --topic orders`);
      copyFileSync(machine.expand('$DATA/ottla-ca.pem'), join(machine.cwd, 'ca.pem'));
      const sasl = '-X security.protocol=SASL_SSL -X ssl.ca.location=ca.pem -X sasl.mechanism=SCRAM-SHA-512';
      const shop = `-b $BROKER ${sasl} -X sasl.username=shop -X sasl.password=`;
      machine.env['SHOP_PASSWORD'] = 'a=b\\c';
      await machine.run('ottla profile add java -b $BROKER --command-config $DATA/client.properties');
      await machine.run(`ottla profile add variable ${shop}\${env:SHOP_PASSWORD} --schema-registry https://$BROKER`);
      await machine.run(`ottla profile add guarded ${shop}a=b\\c --read-only`);
      await machine.run('ottla profile use guarded');
      const profiles = await machine.json<object>('ottla profile list --output json');
      await broker.stop();

      machine.build = today;
      await machine.serve(options);
      expect(await machine.json('ottla profile list --output json')).toMatchObject(profiles);
      for (const name of ['java', 'variable'])
        await machine.run(`ottla produce orders --profile ${name}`, { input: name });
      await machine.run('ottla topics delete orders --yes', { code: 1 });
      expect(await machine.run('ottla consume orders --exit')).toBe('java\nvariable\n');
      machine.env['SHOP_PASSWORD'] = 'wrong';
      await machine.run('ottla topics --profile variable', { code: 1 });
    });

    for (const [state, directory] of [
      ['stopped', ''],
      ['stopped', '--data-dir own'],
      ['running', ''],
    ]) {
      upgrade(`a selected, named broker that is ${state} ${directory}`.trim(), async (machine) => {
        type Ready = { clusterId: string; bootstrapServers: string; dataDir: string; pid: number };
        const start = 'ottla serve --name shop --detach --output json';
        const { clusterId, bootstrapServers, dataDir, pid } = await machine.json<Ready>(
          `${start} ${directory} --port ${await freePort()} --user admin:secret --override num.partitions=5 --topic orders:1`,
        );
        const identity = { clusterId, bootstrapServers, dataDir };
        await machine.run('ottla profile use shop');
        await machine.run('ottla produce orders', { input: 'old' });
        if (state === 'stopped') await machine.run('ottla stop shop');

        machine.build = today;
        const instances = () => machine.json('ottla ps --output json');
        expect(await instances()).toMatchObject([{ name: 'shop', kind: 'broker', state, dataDir }]);
        expect(await machine.run('ottla logs shop')).toContain(bootstrapServers);
        if (state === 'running') {
          expect(await machine.json(start)).toMatchObject({ ...identity, pid, wasRunning: true });
          expect(await machine.run('ottla consume orders --exit')).toBe('old\n');
          expect(await machine.json('ottla stop shop --output json')).toMatchObject({ wasRunning: true });
        }
        expect(await machine.json(start)).toMatchObject(identity);
        await machine.run('ottla produce orders', { input: 'new' });
        expect(await machine.run('ottla consume orders --exit')).toBe('old\nnew\n');
        expect(await machine.run('kafka-configs --describe --broker 1 --all --profile shop')).toContain(
          ' num.partitions=5 ',
        );
        expect((await fetch(`http://${bootstrapServers}/subjects`)).status).toBe(401);
        await machine.run('ottla purge shop --yes');
        expect(await instances()).toEqual([]);
        expect(existsSync(join(dataDir, 'orders-0'))).toBe(false);
      });
    }
  }

  if (releasesUpTo({ name: version }).includes('0.6.0')) {
    upgrade('a rejected write that was never retried', async (machine) => {
      const broker = await machine.serve('--topic orders --fault {"api":"Produce","error":"NOT_ENOUGH_REPLICAS"}');
      const producer = createKafka(machine.expand('$BROKER'), { clientId: 'shop' }).producer({ retry: { retries: 0 } });
      await producer.connect();
      await expect(producer.send({ topic: 'orders', messages: [{ value: 'lost' }] })).rejects.toThrow();
      await producer.disconnect();
      await until('the rejection is stored', () => existsSync(machine.expand('$DATA/ottla-rejected-writes.json')));
      await broker.stop();

      machine.build = today;
      await machine.serve();
      expect(await untilFinding(machine, 'writes-lost', /NOT_ENOUGH_REPLICAS/)).toMatchObject({
        about: { topic: 'orders', client: 'shop' },
      });
    });

    upgrade('records that an unclean leader election has truncated', async (machine) => {
      const port = await freePort();
      const control = (words: string) => machine.run(`ottla cluster ${words} --data-dir cluster`);
      await control(`up -d --brokers 2 --controllers 1 --port ${port} --override broker.session.timeout.ms=20000`);
      machine.values['BROKER'] = `localhost:${port}`;
      const configs = '--config unclean.leader.election.enable=true --config min.insync.replicas=1';
      await machine.run(`kafka-topics $AT --create --topic orders --replica-assignment 1:2 ${configs}`);
      await machine.run('ottla produce orders $AT', { input: 'kept' });
      await control('stop 2');
      await machine.run('ottla produce orders $AT', { input: 'lost' });
      for (const words of ['stop 1', 'start 2']) await control(words);
      await machine.run(`ottla ready --wait 1m --topic orders -b localhost:${port + 1}`);
      await control('start 1');
      const truncated = { about: { topic: 'orders', partition: 0 } };
      expect(await untilFinding(machine, 'records-truncated', /offset 1\b/)).toMatchObject(truncated);
      await control('down');

      machine.build = today;
      await control('up -d');
      expect(await untilFinding(machine, 'records-truncated', /offset 1\b/)).toMatchObject(truncated);
    });
  }

  if (releasesUpTo({ name: version }).includes('0.7.0')) {
    upgrade('lost records in ottla-damage.json', async (machine) => {
      const first = await machine.serve('--topic orders');
      await machine.run('ottla produce orders $AT', { input: 'kept' });
      const segment = machine.expand(`$DATA/orders-0/${'0'.repeat(20)}.log`);
      const keptBytes = statSync(segment).size;
      await machine.run('ottla produce orders $AT', { input: 'lost' });
      await first.stop();
      truncateSync(segment, keptBytes);
      const second = await machine.serve();
      await untilFinding(machine, 'storage-damaged', /offset 1\b/);
      await machine.run('ottla produce orders $AT', { input: 'later' });
      await second.stop();
      const storedDamage = () => JSON.parse(readFileSync(machine.expand('$DATA/ottla-damage.json'), 'utf8'));
      const [{ foundMs }] = storedDamage();

      machine.build = today;
      await machine.serve();
      expect(await untilFinding(machine, 'storage-damaged', /offset 1\b/)).toMatchObject({
        about: { topic: 'orders', partition: 0 },
      });
      expect(storedDamage()).toMatchObject([{ firstOffset: 1, nextOffset: 2, foundMs }]);
      expect(await machine.run('ottla consume orders $AT --exit', { code: 1 })).toBe('kept\n');
      expect(await machine.run('ottla consume orders $AT -p 0 -o 2 --exit')).toBe('later\n');
    });
  }

  upgrade('a secured broker', async (machine) => {
    // 0.1.0 stores users and quotas, but has no logins, TLS or ACLs.
    const isSecured = machine.isAtLeast('0.2.0');
    const options = '--user admin:secret --tls --acls --override delegation.token.secret.key=key';
    const useAdmin = (): string => {
      machine.env['OTTLA_COMMAND_CONFIG'] = machine.expand('$DATA/client.properties');
      return readFileSync(machine.env['OTTLA_COMMAND_CONFIG'], 'utf8');
    };
    const broker = await machine.serve(isSecured ? options : '');
    const oldSettings = isSecured ? useAdmin() : undefined;
    const check = await writeOrders(machine);
    for (const config of ['SCRAM-SHA-512=[password=secret2]', 'producer_byte_rate=1000000'])
      await machine.run(`kafka-configs $AT --alter --user shop --add-config ${config}`);
    const allow = 'kafka-acls $AT --add --allow-principal User:shop --operation Read --topic orders';
    const tokens = 'kafka-delegation-tokens $AT --command-config $DATA/client.properties --output json';
    if (isSecured) await machine.run(allow);
    const token = isSecured ? await machine.run(`${tokens} --create --max-life-time-period -1`) : undefined;
    const authority = isSecured ? readFileSync(machine.expand('$DATA/ottla-ca.pem'), 'utf8') : undefined;
    await broker.stop();

    machine.build = today;
    await machine.serve(options);
    const settings = useAdmin();
    await check();
    expect(await machine.run('kafka-configs $AT --describe --user shop')).toContain('producer_byte_rate=1000000');
    if (token === undefined) await machine.run(allow);
    else {
      expect(readFileSync(machine.expand('$DATA/ottla-ca.pem'), 'utf8')).toBe(authority);
      expect(await machine.run(`${tokens} --describe`)).toContain(/"tokenId": ?"([^"]+)"/i.exec(token)?.[1]);
    }
    const shop = scramLogin(machine, 'shop', 'secret2', oldSettings ?? settings);
    expect(await read(machine, 'orders', 1, shop)).toMatchObject([{ key: 'of-none' }]);
    expect((await machine.attempt(`kafka-topics $AT ${shop} --delete --topic orders`)).code).toBe(1);
  });

  upgrade('a cluster of three', async (machine) => {
    type Started = { clusterId: string; bootstrapServers: string; containers?: object };
    const start = 'ottla cluster start --detach --output json';
    const security = machine.isAtLeast('0.2.0') ? '--user admin:secret --tls' : '';
    const kept = machine.isAtLeast('0.3.0') ? '--containers-port 0' : '';
    const started = await machine.json<Started>(`${start} --port ${await freePort()} ${security} ${kept}`);
    const { clusterId, bootstrapServers, containers } = started;
    machine.values['BROKER'] = bootstrapServers;
    if (security !== '')
      machine.env['OTTLA_COMMAND_CONFIG'] = `${machine.env['HOME']}/.local/share/ottla/cluster/client.properties`;
    const check = await writeOrders(machine);
    // The nodes of the release still run at the upgrade.
    machine.build = today;
    await machine.run('ottla cluster stop');
    expect((await machine.attempt('ottla ready $AT')).code).toBe(1);
    const restarted = await machine.json<Started>(start);
    expect(restarted).toMatchObject({ clusterId, bootstrapServers, nodes: [{}, {}, {}] });
    expect(restarted.containers).toEqual(containers);
    await check();
  });

  upgrade('a compose project, whose file changes with the upgrade', async (machine) => {
    const port = await freePort();
    machine.values['BROKER'] = `localhost:${port}`;
    const writeFile = (tag: string): void => {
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
    };
    writeFile('7.6.0');
    await machine.run('ottla compose up -d');
    const check = await writeOrders(machine);
    await machine.run('ottla compose down');
    machine.build = today;
    writeFile('7.6.1');
    await machine.run('ottla compose up -d');
    await check();
    expect(await machine.json('ottla compose --output json ls')).toMatchObject([{ name: 'shop', running: 1 }]);
  });
});
