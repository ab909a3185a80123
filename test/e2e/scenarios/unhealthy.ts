/** The scenarios in which an application has a problem that no record causes. */
import { Partitioners } from 'kafkajs';
import { ottla } from '../../support/processes.ts';
import { BYSTANDER, CLIENT, GROUP, on, type Scenario, TOPIC } from './scenario.ts';
import {
  DEFAULT_CLIENT_ID,
  hasVisitor,
  isTooSlow,
  LATER,
  LONG_SESSION,
  losesMember,
  SHORT_SESSION,
  stops,
} from './scripts.ts';

const REBALANCING: Scenario[] = [
  {
    // Each batch takes too long, so its commit fails and it comes again. The Java client tells the broker why it leaves.
    name: 'exceeds-poll-interval-java',
    ...on('java', 'classic', 1, 1),
    problem: {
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
    problem: {
      kinds: ['rebalancing', 'crashing'],
      passing: ['standing'],
      client: CLIENT,
      mentions: 'max.poll.interval.ms',
    },
    seconds: 45,
    script: isTooSlow(50, 1, { workMs: 5000, commitEvery: 1, 'max.poll.interval.ms': 3000 }),
  },
  {
    // kafkajs sends heartbeats only between two records.
    name: 'works-longer-than-its-session',
    ...on('kafkajs', 'classic', 1, 1),
    problem: { kinds: ['rebalancing'], passing: ['standing'], client: CLIENT, mentions: 'session' },
    seconds: 50,
    script: isTooSlow(50, 1, { workMs: 8000, ...SHORT_SESSION }),
  },
  {
    name: 'storm-kafkajs',
    ...on('kafkajs', 'classic', 1, 4),
    problem: { kinds: ['rebalancing'], client: 'visitor' },
    seconds: 60,
    script: hasVisitor(7000),
  },
  {
    name: 'storm-classic',
    ...on('librdkafka', 'classic', 1, 4),
    problem: { kinds: ['rebalancing'], client: 'visitor' },
    seconds: 45,
    script: hasVisitor(3500),
  },
  {
    name: 'storm-consumer',
    ...on('librdkafka', 'consumer', 3, 4),
    problem: { kinds: ['rebalancing'], client: 'visitor' },
    seconds: 45,
    script: hasVisitor(3500),
  },
];

const DEAD: Scenario[] = [
  {
    name: 'killed-java',
    ...on('java', 'consumer', 3, 3),
    problem: { kinds: ['dead'], client: CLIENT },
    seconds: 25,
    script: losesMember(1, {}),
  },
  {
    name: 'one-of-two-twins-is-killed',
    ...on('kafkajs', 'classic', 1, 2),
    problem: { kinds: ['dead'], client: CLIENT },
    seconds: 25,
    script: losesMember(2, LONG_SESSION),
  },
  {
    name: 'one-of-two-groups-is-killed',
    ...on('librdkafka', 'classic', 1, 2),
    problem: { kinds: ['dead'], client: 'rdkafka' },
    hasBystander: true,
    seconds: 25,
    async script(stage) {
      stage.start({ 'group.id': BYSTANDER, ...DEFAULT_CLIENT_ID });
      await losesMember(1, { ...DEFAULT_CLIENT_ID, ...LONG_SESSION })(stage);
    },
  },
];

const WAITING: Scenario[] = [
  {
    name: 'falls-behind-librdkafka',
    ...on('librdkafka', 'classic', 1, 1),
    problem: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 45,
    script: isTooSlow(1, 10, { workMs: 200 }),
  },
  {
    // The batches of kafkajs grow with the lag, and it commits only at the end of each.
    name: 'falls-behind-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    problem: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 60,
    script: isTooSlow(1, 8, { workMs: 200 }),
  },
  {
    // The Java client hands out all fetched records of one partition before those of the next.
    name: 'falls-behind-one-partition-at-a-time',
    ...on('java', 'classic', 3, 3),
    problem: { kinds: ['falling-behind'], client: CLIENT },
    seconds: 55,
    script: isTooSlow(600, 20, { workMs: 100, commitEvery: 10, 'max.poll.records': 10 }),
  },
  {
    name: 'falls-behind-in-one-partition',
    ...on('librdkafka', 'consumer', 1, 2),
    problem: { kinds: ['falling-behind'], client: CLIENT, mentions: 'more members do not help' },
    seconds: 45,
    async script(stage) {
      await stage.write(2);
      await stage.startWorking({ workMs: 200 });
      stage.repeat(
        500,
        async () => void (await stage.kafka.produce(TOPIC, Array(5).fill({ partition: 1, value: 'order' }))),
      );
      stage.isUnhealthy = true;
    },
  },
  {
    name: 'held-by-a-transaction',
    ...on('librdkafka', 'consumer', 1, 1),
    problem: { kinds: ['held'], place: LATER, mentions: 'refunds' },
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
      stage.isUnhealthy = true;
      await (await producer.transaction()).send({ topic: TOPIC, messages: [{ value: 'refund' }] });
      stage.feed(4);
    },
  },
  {
    name: 'stopped',
    ...on('java', 'classic', 1, 2),
    problem: { kinds: ['stopped'], client: CLIENT },
    seconds: 40,
    script: stops,
  },
  {
    // The tool commits for the group, but it is no reader.
    name: 'stopped-and-reset',
    ...on('kafkajs', 'classic', 1, 2),
    problem: { kinds: ['stopped'], client: CLIENT },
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

export const UNHEALTHY: readonly Scenario[] = [...REBALANCING, ...DEAD, ...WAITING];
