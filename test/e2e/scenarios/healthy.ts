/** The scenarios in which an application is healthy, but odd. */
import { LONG_TIMEOUT } from '../../support/wait.ts';
import type { Settings } from './applications.ts';
import type { Stage } from './environment.ts';
import { BYSTANDER, CLIENT, GROUP, on, type Scenario, TOPIC } from './scenario.ts';

const NO_COMMITS = { commitEvery: 1_000_000 };

/** An application works on records that arrive at a steady rate. */
const keepsUp = (perSecond: number, settings: Settings, total?: number) => async (stage: Stage) => {
  await stage.write(1);
  await stage.startWorking(settings);
  stage.feed(perSecond, total);
};

/** An application starts on a backlog, and no more records arrive. */
const drains = (backlog: number, settings: Settings) => async (stage: Stage) => {
  await stage.write(backlog);
  await stage.startWorking(settings);
};

/** Each member is closed and started again, one after another. */
const rolls = (members: readonly Settings[]) => async (stage: Stage) => {
  stage.feed(6);
  const running = await Promise.all(members.map((settings) => stage.startWorking(settings)));
  for (const [i, application] of running.entries()) {
    await stage.pass(2000);
    await stage.close(application);
    await stage.startWorking(members[i]);
  }
};

export const HEALTHY: readonly Scenario[] = [
  {
    name: 'slow-but-keeps-up',
    ...on('kafkajs', 'classic', 1, 1),
    seconds: 45,
    script: keepsUp(0.25, { workMs: 3500 }),
  },
  {
    name: 'keeps-up-with-automatic-commits',
    ...on('java', 'consumer', 3, 3),
    seconds: 40,
    script: keepsUp(20, { workMs: 20 }),
  },
  {
    // No commit comes for 30 s. Only the heartbeats between the records show that it works.
    name: 'drains-one-batch-kafkajs',
    ...on('kafkajs', 'classic', 1, 1),
    seconds: 40,
    script: drains(300, { workMs: 100 }),
  },
  {
    // A broker cannot tell this from an application that hangs in its first record. So it may only say that it cannot tell.
    name: 'drains-one-batch-java',
    ...on('java', 'classic', 1, 1),
    seconds: 45,
    script: drains(300, { workMs: 100 }),
  },
  {
    // librdkafka fetches everything at once, and each partition waits 20 s for the one before it.
    name: 'drains-three-partitions',
    ...on('librdkafka', 'consumer', 1, 3),
    seconds: 65,
    script: drains(600, { workMs: 100 }),
  },
  {
    name: 'bursts',
    ...on('librdkafka', 'classic', 3, 3),
    seconds: 60,
    async script(stage) {
      stage.repeat(22_000, () => stage.write(300));
      await stage.startWorking({ workMs: 40 });
    },
  },
  {
    name: 'commits-every-30-seconds-librdkafka',
    ...on('librdkafka', 'classic', 1, 2),
    seconds: 70,
    script: keepsUp(5, { 'auto.commit.interval.ms': 30_000 }),
  },
  {
    name: 'commits-every-30-seconds-java',
    ...on('java', 'consumer', 1, 2),
    seconds: 70,
    script: keepsUp(5, { 'auto.commit.interval.ms': 30_000 }),
  },
  {
    // The last 30 records are handled, but never committed.
    name: 'commits-every-100-records',
    ...on('java', 'classic', 1, 1),
    seconds: 75,
    script: keepsUp(5, { commitEvery: 100 }, 229),
  },
  {
    name: 'never-commits-librdkafka',
    ...on('librdkafka', 'classic', 1, 2),
    seconds: 80,
    script: keepsUp(2, NO_COMMITS),
  },
  { name: 'never-commits-java', ...on('java', 'consumer', 1, 2), seconds: 80, script: keepsUp(2, NO_COMMITS) },
  {
    name: 'rolling-restart-kafkajs',
    ...on('kafkajs', 'classic', 1, 6),
    seconds: 15,
    script: rolls([{}, {}, {}]),
  },
  {
    name: 'rolling-restart-librdkafka',
    ...on('librdkafka', 'consumer', 3, 6),
    seconds: 15,
    script: rolls([{}, {}, {}]),
  },
  {
    // A static member does not leave when it closes. Its partitions wait for its successor.
    name: 'rolling-restart-of-static-members',
    ...on('java', 'classic', 1, 4),
    seconds: 15,
    script: rolls([{ 'group.instance.id': 'east' }, { 'group.instance.id': 'west' }]),
  },
  {
    // The admin clients have the client id and the address of the member.
    name: 'short-lived-admin-clients',
    ...on('kafkajs', 'classic', 1, 2),
    seconds: 30,
    async script(stage) {
      await keepsUp(4, { 'client.id': undefined })(stage);
      stage.repeat(1000, async () => {
        const admin = stage.kafkajs().admin();
        await admin.connect();
        try {
          await admin.describeGroups([GROUP]);
          await admin.fetchOffsets({ groupId: GROUP, topics: [TOPIC] });
        } finally {
          await admin.disconnect();
        }
      });
    },
  },
  {
    name: 'assigns-and-commits-java',
    ...on('java', 'classic', 3, 3),
    seconds: 40,
    script: keepsUp(5, { assign: 3 }),
  },
  {
    name: 'assigns-and-commits-librdkafka',
    ...on('librdkafka', 'classic', 1, 2),
    seconds: 30,
    script: keepsUp(5, { assign: 2, commitEvery: 10 }),
  },
  {
    // The second group reads the copies. When the records end, a marker follows the last one.
    name: 'copies-exactly-once',
    ...on('librdkafka', 'classic', 1, 2),
    hasBystander: true,
    seconds: 45,
    async script(stage) {
      await stage.kafka.createTopic('invoices:2');
      stage.start({ topic: 'invoices', 'group.id': BYSTANDER, 'client.id': 'auditor' });
      await keepsUp(10, { copyTo: 'invoices' }, 200)(stage);
    },
  },
  {
    // librdkafka commits nothing until it gets a record. The old records do not wait for it.
    name: 'starts-at-latest',
    ...on('librdkafka', 'consumer', 1, 2),
    seconds: 15,
    async script(stage) {
      await stage.write(200);
      await stage.start({ 'auto.offset.reset': 'latest' }).untilPrinted(/started/);
      await stage.pass(30_000);
      stage.feed(0.2);
    },
  },
  {
    // Only the third run shows a habit. Records that wait before it are rightly told as those of a stopped group.
    name: 'job-comes-and-goes',
    ...on('librdkafka', 'classic', 1, 2),
    seconds: 40,
    async script(stage) {
      await stage.write(10);
      for (let run = 1; run <= 3; run++) {
        if (run > 1) await stage.pass(3000);
        await stage.run({ endsWhenIdle: true });
      }
      stage.repeat(2500, () => stage.write(10));
      await stage.pass(3000);
      stage.keepStarting({ endsWhenIdle: true }, 3000);
    },
  },
  {
    name: 'scales-up-and-down',
    ...on('librdkafka', 'classic', 1, 6),
    seconds: 15,
    async script(stage) {
      stage.feed(12);
      const settings = { 'partition.assignment.strategy': 'cooperative-sticky' };
      const running = [];
      for (let i = 0; i < 5; i++) running.push(await stage.startWorking(settings));
      for (const application of running.slice(1)) {
        await stage.pass(4000);
        await stage.close(application);
      }
    },
  },
  {
    name: 'rolls-twice',
    ...on('librdkafka', 'classic', 1, 4),
    seconds: 10,
    async script(stage) {
      stage.feed(8);
      const running = await Promise.all([stage.startWorking(), stage.startWorking()]);
      for (let i = 0; i < 4; i++) {
        await stage.pass(3000);
        // The successor comes before its predecessor goes.
        running.push(await stage.startWorking());
        for (const application of running.splice(0, 1)) await stage.close(application);
      }
    },
  },
  {
    name: 'more-members-than-partitions',
    finds: 'more-members-than-partitions',
    ...on('kafkajs', 'classic', 1, 1),
    seconds: 30,
    async script(stage) {
      stage.start();
      stage.start();
      await stage.write(1);
      await stage.startWorking({ 'group.id': BYSTANDER });
      stage.feed(4);
    },
  },
  {
    name: 'coordinator-and-leaders-move',
    ...on('java', 'classic', 3, 2),
    seconds: 20,
    async script(stage) {
      await keepsUp(5, {})(stage);
      for (let i = 0; i < 3; i++) {
        await stage.pass(7000);
        await stage.kafka.moveCoordinator(GROUP);
        await stage.kafka.moveLeader(TOPIC, i % 2);
      }
    },
  },
  {
    name: 'loses-its-connections',
    ...on('librdkafka', 'consumer', 1, 2),
    seconds: 15,
    async script(stage) {
      await keepsUp(5, {})(stage);
      for (let i = 0; i < 3; i++) {
        await stage.pass(7000);
        const fault = await stage.kafka.fault({ clientId: CLIENT, disconnect: true, times: 2 });
        // The doctor rightly warns of a fault that is still active.
        await fault.waitForHits(2, LONG_TIMEOUT);
      }
    },
  },
  {
    name: 'replays-from-the-start',
    ...on('librdkafka', 'classic', 1, 1),
    poison: { partition: 0, offset: 212 },
    seconds: 55,
    async script(stage) {
      await drains(200, { onPoison: 'replay' })(stage);
      stage.feed(1);
    },
  },
  {
    name: 'wakes-after-a-long-rest',
    ...on('kafkajs', 'classic', 1, 3),
    seconds: 30,
    async script(stage) {
      await drains(3, { workMs: 200 })(stage);
      await stage.pass(35_000);
      await stage.write(90);
    },
  },
  {
    name: 'each-record-takes-12-seconds',
    ...on('librdkafka', 'classic', 1, 1),
    seconds: 45,
    async script(stage) {
      await stage.write(6);
      await stage.startWorking({ workMs: 12_000, commitEvery: 1 });
    },
  },
  {
    name: 'drains-while-records-arrive',
    ...on('java', 'consumer', 1, 3),
    seconds: 60,
    async script(stage) {
      await drains(450, { workMs: 80, 'max.poll.records': 20 })(stage);
      stage.feed(4);
    },
  },
];
