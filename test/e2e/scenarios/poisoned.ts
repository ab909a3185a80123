/** The scenarios in which an application stands still or crashes. */
import { BYSTANDER, CLIENT, on, type Scenario } from './scenario.ts';
import {
  crashes,
  DEFAULT_CLIENT_ID,
  FIRST,
  IN_SECOND_PARTITION,
  LATER,
  LONG_SESSION,
  meetsPoison,
  SHORT_SESSION,
} from './scripts.ts';

const STANDING: Scenario[] = [
  {
    name: 'hangs-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 30,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1, ...LONG_SESSION }),
  },
  {
    // kafkajs sends no heartbeat while it hangs. So the member expires, but its process and its connections stay.
    name: 'hangs-past-its-session',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 50,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1 }),
  },
  {
    // librdkafka goes on with fetches and heartbeats while its application hangs.
    name: 'hangs-librdkafka',
    ...on('librdkafka', 'consumer', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 40,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1 }),
  },
  {
    // The automatic commit of librdkafka includes the record in which the application hangs.
    name: 'hangs-with-automatic-commits',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, mentions: `check orders-0 offset ${LATER.offset} first` },
    seconds: 30,
    script: meetsPoison({ onPoison: 'hang' }),
  },
  {
    // All partitions stand still, and the automatic commits are older than the record. So the place is not knowable.
    name: 'hangs-java',
    ...on('java', 'classic', 3, 3),
    poison: { partition: 1, offset: 16 },
    problem: { kinds: ['standing'], client: CLIENT },
    seconds: 40,
    script: meetsPoison({ onPoison: 'hang' }),
  },
  {
    name: 'seeks-back-java',
    ...on('java', 'consumer', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 30,
    script: meetsPoison({ onPoison: 'seek' }),
  },
  {
    // The commits for the other partitions also commit the poison record. Only the fetches show its offset.
    name: 'seeks-back-in-one-partition',
    ...on('librdkafka', 'classic', 1, 3),
    poison: IN_SECOND_PARTITION,
    problem: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'seek', commitEvery: 1 }),
  },
  {
    name: 'pauses-a-partition-kafkajs',
    ...on('kafkajs', 'classic', 3, 3),
    poison: IN_SECOND_PARTITION,
    problem: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'pause' }),
  },
  {
    name: 'pauses-a-partition-java',
    ...on('java', 'consumer', 1, 3),
    poison: IN_SECOND_PARTITION,
    problem: { kinds: ['standing'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 40,
    script: meetsPoison({ onPoison: 'pause' }),
  },
  {
    name: 'one-of-two-groups-hangs',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: 'kafkajs', place: LATER },
    hasBystander: true,
    seconds: 30,
    async script(stage) {
      stage.start({ 'group.id': BYSTANDER, ...DEFAULT_CLIENT_ID });
      await meetsPoison({ onPoison: 'hang', commitEvery: 1, ...DEFAULT_CLIENT_ID, ...LONG_SESSION })(stage);
    },
  },
  {
    // The other member keeps up, so the group's commits go on.
    name: 'one-of-two-members-hangs',
    ...on('librdkafka', 'classic', 1, 2),
    poison: { partition: 1, offset: 24 },
    problem: { kinds: ['standing'], client: CLIENT, place: { partition: 1, offset: 24 } },
    seconds: 40,
    async script(stage) {
      stage.start({ onPoison: 'hang', commitEvery: 1 });
      stage.start({ onPoison: 'hang', commitEvery: 1 });
      stage.feed(4);
      await stage.untilUnhealthy();
    },
  },
  {
    name: 'hangs-past-its-poll-interval',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], passing: ['stopped'], client: CLIENT, place: LATER, mentions: 'max.poll' },
    seconds: 30,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1, ...SHORT_SESSION, 'max.poll.interval.ms': 15_000 }),
  },
  {
    name: 'hangs-with-assign',
    ...on('java', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['standing'], client: CLIENT, place: LATER },
    seconds: 35,
    script: meetsPoison({ onPoison: 'hang', commitEvery: 1, assign: 1 }),
  },
  {
    name: 'is-frozen',
    ...on('librdkafka', 'consumer', 1, 2),
    problem: { kinds: ['standing'], client: CLIENT, mentions: 'frozen' },
    seconds: 35,
    async script(stage) {
      stage.feed(4);
      const application = await stage.startWorking();
      await stage.pass(12_000);
      stage.isUnhealthy = application.child.kill('SIGSTOP');
    },
  },
];

const CRASHING: Scenario[] = [
  {
    name: 'crashes-and-closes',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: LATER },
    seconds: 30,
    script: crashes({ onPoison: 'close' }),
  },
  {
    name: 'crashes-at-the-first-record',
    ...on('java', 'consumer', 1, 1),
    poison: FIRST,
    problem: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: FIRST },
    seconds: 40,
    script: crashes({ onPoison: 'close' }),
  },
  {
    name: 'crashes-and-is-killed',
    ...on('kafkajs', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['crashing'], passing: ['dead', 'stopped'], client: CLIENT, place: LATER },
    seconds: 45,
    script: crashes({ onPoison: 'kill', ...SHORT_SESSION }),
  },
  {
    name: 'is-killed-at-the-first-record',
    ...on('librdkafka', 'classic', 3, 1),
    poison: FIRST,
    problem: { kinds: ['crashing'], passing: ['dead', 'stopped'], client: CLIENT, place: FIRST },
    seconds: 45,
    script: crashes({ onPoison: 'kill', ...SHORT_SESSION }),
  },
  {
    // A crash may come before the other partitions have their turn. Then they stand still, too, but hold no poison.
    name: 'crashes-with-three-partitions',
    ...on('librdkafka', 'consumer', 3, 3),
    poison: IN_SECOND_PARTITION,
    problem: {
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
    problem: { kinds: ['crashing', 'standing'], client: CLIENT, place: LATER },
    seconds: 60,
    script: meetsPoison({ onPoison: 'throw' }),
  },
  {
    name: 'two-replicas-crash-in-turn',
    ...on('librdkafka', 'classic', 1, 2),
    poison: IN_SECOND_PARTITION,
    problem: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: IN_SECOND_PARTITION },
    seconds: 45,
    async script(stage) {
      stage.keepStarting({ commitEvery: 1, onPoison: 'close' }, 3000);
      await crashes({ onPoison: 'close' })(stage);
    },
  },
  {
    name: 'crashes-with-assign',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['crashing'], passing: ['stopped'], client: CLIENT, place: LATER },
    seconds: 25,
    script: crashes({ onPoison: 'kill', assign: 1 }),
  },
  {
    name: 'static-member-crashes',
    ...on('librdkafka', 'classic', 1, 1),
    poison: LATER,
    problem: { kinds: ['crashing'], passing: ['dead'], client: CLIENT, place: LATER },
    seconds: 30,
    script: crashes({ onPoison: 'kill', 'group.instance.id': 'east' }),
  },
  {
    // The first dead member keeps its partition for the whole session, and its successors wait.
    name: 'crashes-with-a-long-session',
    ...on('librdkafka', 'consumer', 1, 1),
    likeKafka: true,
    poison: LATER,
    problem: { kinds: ['dead'], client: CLIENT },
    seconds: 40,
    script: crashes({ onPoison: 'kill' }),
  },
  {
    // Each successor replaces the dead member, and reads the same record.
    name: 'crashes-and-is-replaced',
    ...on('librdkafka', 'consumer', 1, 1),
    poison: LATER,
    problem: { kinds: ['crashing'], passing: ['dead'], client: CLIENT, place: LATER },
    seconds: 30,
    script: crashes({ onPoison: 'kill' }),
  },
];

export const POISONED: readonly Scenario[] = [...STANDING, ...CRASHING];
