/** The scenes in which an application has trouble. */
import { Partitioners } from 'kafkajs';
import { ottla } from '../support/processes.ts';
import type { Settings } from './applications.ts';
import { BYSTANDER, CLIENT, GROUP, on, type Place, type Scene, TOPIC } from './scene.ts';
import { LONG_SESSION_MS, type Stage } from './stage.ts';

const LONG_SESSION = { 'session.timeout.ms': LONG_SESSION_MS };
/** A group waits for a killed member until its session ends. Kafka allows no shorter one. */
const SHORT_SESSION = { 'session.timeout.ms': 6000, 'heartbeat.interval.ms': 1000 };
const DEFAULT_CLIENT_ID = { 'client.id': undefined };

const FIRST: Place = { partition: 0, offset: 0 };
const LATER: Place = { partition: 0, offset: 20 };
const IN_SECOND_PARTITION: Place = { partition: 1, offset: 8 };

/** An application works on arriving records until it meets the poison record. */
const meetsPoison = (settings: Settings) => async (stage: Stage) => {
  await stage.write(1);
  await stage.startWorking(settings);
  stage.feed(4);
  await stage.untilTroubled();
};

/** A supervisor starts the application again after each crash. */
const crashes = (settings: Settings) => async (stage: Stage) => {
  await stage.write(30);
  stage.feed(2);
  stage.keepStarting({ commitEvery: 1, ...settings }, 2000);
  await stage.untilTroubled();
};

/** The application is too slow from its start. */
const isTooSlow = (backlog: number, perSecond: number, settings: Settings) => async (stage: Stage) => {
  await stage.write(backlog);
  stage.feed(perSecond);
  await stage.start(settings).untilPrinted(/started/);
  stage.isTroubled = true;
};

/** One member stays, and a second one comes and goes. */
const hasVisitor = (stayMs: number) => async (stage: Stage) => {
  stage.feed(4);
  await stage.startWorking();
  stage.repeat(1000, async () => {
    const visitor = stage.start({ 'client.id': 'visitor' });
    await visitor.untilPrinted(/started/);
    await stage.pass(stayMs);
    stage.isTroubled = true;
    await stage.close(visitor);
  });
  await stage.untilTroubled();
};

/** The last of the members is killed while all of them work. */
const losesMember = (members: number, settings: Settings) => async (stage: Stage) => {
  stage.feed(4);
  for (let i = 1; i < members; i++) await stage.startWorking(settings);
  const victim = await stage.startWorking(settings);
  await stage.pass(6000);
  stage.isTroubled = true;
  await stage.kill(victim);
};

async function stops(stage: Stage): Promise<void> {
  stage.feed(4);
  const application = await stage.startWorking();
  await stage.pass(5000);
  stage.isTroubled = true;
  await stage.close(application);
}

const STANDING: Scene[] = [
  {
    name: 'hangs-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 30,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1, ...LONG_SESSION }),
  },
  {
    // kafkajs sends no heartbeat while it hangs. So the member expires, but its process and its connections stay.
    name: 'hangs-past-its-session',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 50,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1 }),
  },
  {
    // librdkafka goes on with fetches and heartbeats while its application hangs.
    name: 'hangs-librdkafka',
    ...on('librdkafka', 'consumer', 1, 1),
    poison: LATER,
    trouble: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 40,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1 }),
  },
  {
    // All partitions stand still, and the automatic commits are older than the record. So the place is not knowable.
    name: 'hangs-java',
    ...on('java', 'classic', 3, 3),
    poison: { partition: 1, offset: 16 },
    trouble: { kinds: ['standing'], client: CLIENT },
    seconds: 40,
    script: meetsPoison({ onPoison: 'hang' }),
  },
  {
    name: 'seeks-back-java',
    ...on('java', 'consumer', 1, 1),
    poison: LATER,
    trouble: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 30,
    script: meetsPoison({ onPoison: 'seek' }),
  },
  {
    // The commits for the other partitions also commit the poison record. Only the fetches show its offset.
    name: 'seeks-back-in-one-partition',
    ...on('librdkafka', 'classic', 1, 3),
    poison: IN_SECOND_PARTITION,
    trouble: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'seek', commitEvery: 1 }),
  },
  {
    name: 'pauses-a-partition-kafkajs',
    ...on('kafkajs', 'classic', 3, 3),
    poison: IN_SECOND_PARTITION,
    trouble: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'pause' }),
  },
  {
    name: 'pauses-a-partition-java',
    ...on('java', 'consumer', 1, 3),
    poison: IN_SECOND_PARTITION,
    trouble: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'pause' }),
  },
  {
    name: 'one-of-two-groups-hangs',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['standing'], client: 'kafkajs', place: LATER },
    hasBystander: true,
    seconds: 30,
    async script(stage) {
      stage.start({ 'group.id': BYSTANDER, ...DEFAULT_CLIENT_ID });
      await meetsPoison({ onPoison: 'hang', commitEvery: 1, ...DEFAULT_CLIENT_ID, ...LONG_SESSION })(stage);
    },
  },
];

const CRASHING: Scene[] = [
  {
    name: 'crashes-and-closes',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: LATER },
    seconds: 30,
    script: crashes({ onPoison: 'close' }),
  },
  {
    name: 'crashes-at-the-first-record',
    ...on('java', 'consumer', 1, 1),
    poison: FIRST,
    trouble: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: FIRST },
    seconds: 40,
    script: crashes({ onPoison: 'close' }),
  },
  {
    name: 'crashes-and-is-killed',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['crashing'], passing: ['dead', 'stopped'], client: CLIENT, place: LATER },
    seconds: 45,
    script: crashes({ onPoison: 'kill', ...SHORT_SESSION }),
  },
  {
    name: 'is-killed-at-the-first-record',
    ...on('librdkafka', 'classic', 3, 1),
    poison: FIRST,
    trouble: { kinds: ['crashing'], passing: ['dead', 'stopped'], client: CLIENT, place: FIRST },
    seconds: 45,
    script: crashes({ onPoison: 'kill', ...SHORT_SESSION }),
  },
  {
    // A crash may come before the other partitions have their turn. Then they stand still, too, but hold no poison.
    name: 'crashes-with-three-partitions',
    ...on('librdkafka', 'consumer', 3, 3),
    poison: IN_SECOND_PARTITION,
    trouble: {
      kinds: ['crashing'],
      passing: ['stopped'],
      client: CLIENT,
      place: IN_SECOND_PARTITION,
      mayLackPlace: true,
    },
    seconds: 40,
    script: crashes({ onPoison: 'close' }),
  },
  {
    // kafkajs tries the record five more times. Then it leaves the group, and joins again in the same process.
    name: 'throws-in-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    trouble: { kinds: ['crashing', 'standing'], passing: ['stopped'], client: CLIENT, place: LATER },
    seconds: 60,
    script: meetsPoison({ onPoison: 'throw' }),
  },
];

const REBALANCING: Scene[] = [
  {
    // Each batch takes too long, so its commit fails and it comes again. The Java client tells the broker why it leaves.
    name: 'exceeds-poll-interval-java',
    ...on('java', 'classic', 1, 1),
    trouble: {
      kinds: ['rebalancing', 'crashing'],
      passing: ['standing'],
      client: CLIENT,
      mentions: 'max.poll.interval.ms',
    },
    seconds: 40,
    script: isTooSlow(50, 1, { workMs: 500, commitEvery: 10, 'max.poll.records': 10, 'max.poll.interval.ms': 3000 }),
  },
  {
    // librdkafka gives no reason, but it leaves and joins again on the same connection.
    name: 'exceeds-poll-interval-librdkafka',
    ...on('librdkafka', 'consumer', 1, 1),
    trouble: {
      kinds: ['rebalancing', 'crashing'],
      passing: ['standing'],
      client: CLIENT,
      mentions: 'max.poll.interval.ms',
    },
    seconds: 45,
    script: isTooSlow(50, 1, { workMs: 5000, commitEvery: 1, 'max.poll.interval.ms': 3000 }),
  },
  {
    name: 'storm-classic',
    ...on('librdkafka', 'classic', 1, 4),
    trouble: { kinds: ['rebalancing'], client: 'visitor' },
    seconds: 45,
    script: hasVisitor(3500),
  },
  {
    name: 'storm-consumer',
    ...on('librdkafka', 'consumer', 3, 4),
    trouble: { kinds: ['rebalancing'], client: 'visitor' },
    seconds: 45,
    script: hasVisitor(3500),
  },
];

const DEAD: Scene[] = [
  {
    name: 'killed-java',
    ...on('java', 'consumer', 3, 3),
    trouble: { kinds: ['dead'], client: CLIENT },
    seconds: 25,
    script: losesMember(1, {}),
  },
  {
    name: 'one-of-two-twins-is-killed',
    ...on('kafkajs', 'classic', 1, 2),
    trouble: { kinds: ['dead'], client: CLIENT },
    seconds: 25,
    script: losesMember(2, LONG_SESSION),
  },
  {
    name: 'one-of-two-groups-is-killed',
    ...on('librdkafka', 'classic', 1, 2),
    trouble: { kinds: ['dead'], client: 'rdkafka' },
    hasBystander: true,
    seconds: 25,
    async script(stage) {
      stage.start({ 'group.id': BYSTANDER, ...DEFAULT_CLIENT_ID });
      await losesMember(1, { ...DEFAULT_CLIENT_ID, ...LONG_SESSION })(stage);
    },
  },
];

const WAITING: Scene[] = [
  {
    name: 'falls-behind-librdkafka',
    ...on('librdkafka', 'classic', 1, 1),
    trouble: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 45,
    script: isTooSlow(1, 10, { workMs: 200 }),
  },
  {
    // The batches of kafkajs grow with the lag, and it commits only at the end of each.
    name: 'falls-behind-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    trouble: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 60,
    script: isTooSlow(1, 8, { workMs: 200 }),
  },
  {
    // The Java client hands out all fetched records of one partition before those of the next.
    name: 'falls-behind-one-partition-at-a-time',
    ...on('java', 'classic', 3, 3),
    trouble: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 55,
    script: isTooSlow(600, 20, { workMs: 100, commitEvery: 10, 'max.poll.records': 10 }),
  },
  {
    name: 'held-by-a-transaction',
    ...on('librdkafka', 'consumer', 1, 1),
    trouble: { kinds: ['held'], place: LATER, mentions: 'refunds' },
    seconds: 75,
    async script(stage) {
      await stage.write(LATER.offset);
      await stage.startWorking();
      const producer = stage.kafkajs().producer({
        transactionalId: 'refunds',
        transactionTimeout: 600_000,
        createPartitioner: Partitioners.DefaultPartitioner,
      });
      await producer.connect();
      stage.meanwhile(() => stage.pass(600_000).finally(() => producer.disconnect()));
      stage.isTroubled = true;
      await (await producer.transaction()).send({ topic: TOPIC, messages: [{ value: 'refund' }] });
      stage.feed(4);
    },
  },
  {
    name: 'stopped',
    ...on('java', 'classic', 1, 2),
    trouble: { kinds: ['stopped'], client: CLIENT },
    seconds: 40,
    script: stops,
  },
  {
    // The tool commits for the group, but it is no reader.
    name: 'stopped-and-reset',
    ...on('kafkajs', 'classic', 1, 2),
    trouble: { kinds: ['stopped'], client: CLIENT },
    seconds: 40,
    async script(stage) {
      await stops(stage);
      const reset = ['--reset-offsets', '--group', GROUP, '--topic', TOPIC, '--to-latest', '--execute'];
      const server = ['--bootstrap-server', stage.kafka.bootstrapServers];
      const { stdout, stderr } = await ottla('kafka-consumer-groups', [...server, ...reset]);
      if (!stdout.includes('NEW-OFFSET')) throw new Error(`the reset has failed: ${stdout} ${stderr}`);
    },
  },
];

export const TROUBLED: readonly Scene[] = [...STANDING, ...CRASHING, ...REBALANCING, ...DEAD, ...WAITING];
