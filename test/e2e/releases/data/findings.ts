/** The losses that a broker stores for `ottla doctor`. */
import { existsSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { createKafka } from '../../../support/kafkajs.ts';
import { freePort, removeTempDir } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import type { Machine } from '../harness.ts';
import { read } from './contents.ts';
import { dataKind } from './kind.ts';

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

const control = (machine: Machine, words: string) => machine.run(`ottla cluster ${words} --data-dir cluster`);

const storedDamage = (machine: Machine): [{ foundMs: number }] =>
  JSON.parse(readFileSync(machine.expand('$DATA/ottla-damage.json'), 'utf8'));

const CLEANER_CHECKPOINT = '$DATA/cleaner-offset-checkpoint';
const ABOUT_ORDERS = { about: { topic: 'orders', partition: 0 } };

export const FINDING_KINDS = [
  dataKind({
    name: 'lost replica',
    title: 'a cluster keeps --like-kafka, and its node reports its lost records and gets them back',
    since: '0.4.0',
    async write(machine) {
      const cluster = join(machine.cwd, 'cluster');
      machine.write('seed.json', JSON.stringify({ topics: [{ name: 'orders', records: ['kept'] }] }));
      const { bootstrapServers } = await machine.json<{ bootstrapServers: string }>(
        `ottla cluster start --brokers 2 --port ${await freePort()} --like-kafka --seed seed.json --data-dir cluster --detach --output json`,
      );
      await control(machine, 'stop');
      removeTempDir(join(cluster, 'node-1/data/orders-0'));
      await control(machine, 'start 1');
      await until('the loss is stored', () => existsSync(join(cluster, 'node-1/data/lost-offset-checkpoint')), 60_000);
      await control(machine, 'stop');
      return { bootstrapServers };
    },
    async check(machine, { bootstrapServers }) {
      machine.values['BROKER'] = bootstrapServers.split(',')[0] ?? '';
      await control(machine, 'start 1');
      const { findings } = await machine.http<{ findings: { rule: string }[] }>('GET /ottla/v1/doctor');
      expect(findings.map(({ rule }) => rule)).toContain('records-lost');
      await control(machine, 'start --detach');
      expect(await read(machine, 'orders', 1)).toMatchObject([{ offset: 0, value: 'kept' }]);
      await expectLikeKafka(machine);
    },
  }),

  dataKind({
    name: 'rejected write',
    title: 'a rejected write that was never retried is still reported',
    since: '0.6.0',
    async write(machine) {
      const broker = await machine.serve('--topic orders --fault {"api":"Produce","error":"NOT_ENOUGH_REPLICAS"}');
      const producer = createKafka(machine.expand('$BROKER'), { clientId: 'shop' }).producer({ retry: { retries: 0 } });
      await producer.connect();
      await expect(producer.send({ topic: 'orders', messages: [{ value: 'lost' }] })).rejects.toThrow();
      await producer.disconnect();
      await until('the rejection is stored', () => existsSync(machine.expand('$DATA/ottla-rejected-writes.json')));
      await broker.stop();
    },
    async check(machine) {
      await machine.serve();
      expect(await untilFinding(machine, 'writes-lost', /NOT_ENOUGH_REPLICAS/)).toMatchObject({
        about: { topic: 'orders', client: 'shop' },
      });
    },
  }),

  dataKind({
    name: 'unclean election',
    title: 'records that an unclean leader election has truncated are still reported',
    since: '0.6.0',
    async write(machine) {
      const port = await freePort();
      await control(
        machine,
        `up -d --brokers 2 --controllers 1 --port ${port} --override broker.session.timeout.ms=20000`,
      );
      machine.values['BROKER'] = `localhost:${port}`;
      const configs = '--config unclean.leader.election.enable=true --config min.insync.replicas=1';
      await machine.run(`kafka-topics $AT --create --topic orders --replica-assignment 1:2 ${configs}`);
      await machine.run('ottla produce orders $AT', { input: 'kept' });
      await control(machine, 'stop 2');
      await machine.run('ottla produce orders $AT', { input: 'lost' });
      for (const words of ['stop 1', 'start 2']) await control(machine, words);
      await machine.run(`ottla ready --wait 1m --topic orders -b localhost:${port + 1}`);
      await control(machine, 'start 1');
      expect(await untilFinding(machine, 'records-truncated', /offset 1\b/)).toMatchObject(ABOUT_ORDERS);
      await control(machine, 'down');
      return { address: machine.expand('$BROKER') };
    },
    async check(machine, { address }) {
      machine.values['BROKER'] = address;
      await control(machine, 'up -d');
      expect(await untilFinding(machine, 'records-truncated', /offset 1\b/)).toMatchObject(ABOUT_ORDERS);
    },
  }),

  dataKind({
    name: 'damage',
    title: 'lost records in ottla-damage.json are still reported, and their neighbors are readable',
    since: '0.7.0',
    async write(machine) {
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
      const [{ foundMs }] = storedDamage(machine);
      return { foundMs };
    },
    async check(machine, { foundMs }) {
      await machine.serve();
      expect(await untilFinding(machine, 'storage-damaged', /offset 1\b/)).toMatchObject(ABOUT_ORDERS);
      expect(storedDamage(machine)).toMatchObject([{ firstOffset: 1, nextOffset: 2, foundMs }]);
      expect(await machine.run('ottla consume orders $AT --exit', { code: 1 })).toBe('kept\n');
      expect(await machine.run('ottla consume orders $AT -p 0 -o 2 --exit')).toBe('later\n');
    },
  }),

  dataKind({
    name: 'gap above the cleaner',
    title: 'a gap that an emptied cleaner-offset-checkpoint has caused is reported until that file is restored',
    since: '0.8.0',
    async write(machine) {
      const first = await machine.serve('--allow-control');
      // Each segment has two records.
      await machine.run('ottla topics create orders $AT -c cleanup.policy=compact -c internal.segment.bytes=150');
      // Compaction would keep an idempotent producer's last batch, and leave no gap.
      for (const key of 'abbcde')
        await machine.run(`ottla produce orders $AT -k ${key} -X enable.idempotence=false`, { input: key });
      await machine.run('ottla force compact orders $AT');
      await machine.run('ottla topics alter orders $AT -c cleanup.policy=delete');
      await first.stop();
      const checkpoint = readFileSync(machine.expand(CLEANER_CHECKPOINT), 'utf8');
      writeFileSync(machine.expand(CLEANER_CHECKPOINT), '');
      const second = await machine.serve();
      await untilFinding(machine, 'storage-damaged', /offset 1\b/);
      await second.stop();
      expect(storedDamage(machine)).toMatchObject([{ isAboveCleanerOffset: true }]);
      return { checkpoint };
    },
    async check(machine, { checkpoint }) {
      const broker = await machine.serve();
      expect(await untilFinding(machine, 'storage-damaged', /offset 1\b/)).toMatchObject(ABOUT_ORDERS);
      await broker.stop();
      writeFileSync(machine.expand(CLEANER_CHECKPOINT), checkpoint);
      await machine.serve();
      expect(await machine.run('ottla consume orders $AT --exit')).toBe('a\nb\nc\nd\ne\n');
      expect(await machine.http('GET /ottla/v1/doctor')).toMatchObject({ findings: [] });
    },
  }),
];
