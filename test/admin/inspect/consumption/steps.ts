/** The things that may happen to a group. A step that does not fit the present state does nothing. */
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import type { Consumer } from './consumer.ts';
import { type History, PROFILES, type Profile } from './history.ts';
import { PartitionLedger } from './ledger.ts';

type Step = (history: History) => Promise<void>;

/** The doctor rightly warns of a group that rebalances more often. */
const MAX_HEALTHY_REBALANCES = 3;
const mayRebalance = (it: History) => it.profile !== 'healthy' || it.rebalanceCount < MAX_HEALTHY_REBALANCES;
const isCareful = (it: History) => it.profile === 'healthy' || it.random.int(3) > 0;
const offsetIn = (it: History, { logStart, end }: PartitionLedger) => logStart + it.random.int(end - logStart + 1);

/** A step of one consumer in one of its partitions. */
function ofConsumer(step: (history: History, consumer: Consumer, ledger: PartitionLedger) => Promise<void>): Step {
  return async (it) => {
    const consumer = it.pick(it.consumers.filter(({ places }) => places.size > 0)) as Consumer | undefined;
    if (consumer !== undefined) await step(it, consumer, it.pick([...consumer.places.keys()]));
  };
}

const produce: Step = (it) => it.produce(it.pick(it.ledgers), 1 + it.random.int(6));

const poll = ofConsumer(async (it, consumer, ledger) => {
  // Some libraries fetch ahead, while the application still has records.
  if (consumer.places.get(ledger)?.buffer.length === 0 || it.random.int(2) === 0)
    await consumer.fetch(ledger, it.pick([1, 1 << 20]));
  consumer.process(ledger, it.pick([1, 2, 100]));
  const { position, next } = consumer.places.get(ledger) ?? {};
  it.note(`poll ${ledger.name} to ${position}, fetched to ${next}`);
});

const commit = ofConsumer(async (it, consumer) => {
  it.note(`commit ${[...consumer.places].map(([{ name }, { position }]) => `${name}@${position}`)}`);
  await consumer.commit();
});

export const join: Step = async (it) => {
  if (it.consumers.length >= 3 || (it.consumers.length > 0 && !mayRebalance(it))) return;
  it.note('join');
  it.consumers.push(it.newConsumer());
  await it.rebalance(isCareful(it));
};

const leave: Step = async (it) => {
  if (it.consumers.length === 0 || !mayRebalance(it)) return;
  const [consumer] = it.consumers.splice(it.random.int(it.consumers.length), 1);
  const commits = isCareful(it);
  it.note(`leave ${commits ? 'after' : 'without'} a commit`);
  if (commits) await consumer?.commit();
  const others = isCareful(it);
  if (others) for (const other of it.consumers) await other.commit();
  await consumer?.leave();
  await it.rebalance(false);
};

const stop: Step = async (it) => {
  while (it.consumers.length > 0) await leave(it);
};

const addPartition: Step = async (it) => {
  const [name] = it.topics;
  const count = it.ledgers.filter(({ topic }) => topic === name).length + 1;
  if (count > 4 || !mayRebalance(it)) return;
  it.note('add a partition');
  await sendUntilSuccess(it.bootstrap, [37, 3, { topics: [{ name, count, assignments: null }], timeoutMs: 60_000 }]);
  await it.stage.kafka.createTopic({ name, partitions: count });
  await takeUp(it, new PartitionLedger(name, count - 1, it.traits));
};

/** The members hear of a new partition only after it may have got records. */
async function takeUp(it: History, ledger: PartitionLedger): Promise<void> {
  ledger.isLate = it.ledgers.some(({ topic, beganAt }) => topic === ledger.topic && beganAt !== undefined);
  if (!it.ledgers.includes(ledger)) it.ledgers.push(ledger);
  // A member from before the new coordinator may get the partition.
  ledger.isStartForgotten = it.ledgers.some(({ doubts }) => doubts.has('a new coordinator'));
  if (it.random.int(2) === 0) await it.produce(ledger, 2);
  await it.unsettled?.();
  await it.rebalance(isCareful(it));
}

export const createSecondTopic: Step = async (it) => {
  await it.createTopic(it.topics[1], 1);
  await takeUp(it, it.ledgers.at(-1) as PartitionLedger);
};

const addTopic: Step = async (it) => {
  if (it.ledgers.every(({ topic }) => topic !== it.topics[1]) && mayRebalance(it)) await createSecondTopic(it);
};

const transact: Step = async (it) => {
  const ledger = it.pick(it.ledgers.filter(({ topic }) => topic === it.topics[0]));
  await it.transact(ledger, it.random.int(3) > 0, it.random.int(2) === 0 ? it.pick(it.consumers) : undefined);
};

const runLibrary: Step = async (it) => {
  if (it.consumers.length === 0 && it.protocol !== 'assign' && mayRebalance(it)) await it.runLibrary();
};

const reconnect = ofConsumer(async (it, consumer) => {
  it.note('lose the connections');
  // Only a commit ties the connections of a client outside the group to that group.
  const unknown = [...consumer.places.keys()].filter(
    ({ committed, isCommittedInTransaction }) =>
      it.protocol === 'assign' && (committed === undefined || isCommittedInTransaction),
  );
  if (unknown.length > 0 && it.profile === 'healthy') await consumer.commit();
  else
    for (const ledger of unknown)
      ledger.doubt('a reconnect without an own commit', ledger.committed ?? 0, ledger.furthest);
  consumer.disconnect();
  for (const ledger of [...consumer.places.keys()]) await consumer.fetch(ledger, 1);
  await consumer.commit();
  await consumer.keepAlive();
});

/** A consumer of another group or of none. A twin has the client id of the group's consumers. */
function stranger(isTwin: boolean): Step {
  return async (it) => {
    const groupId = it.pick(['', `other-${it.groupId}-${it.strangers.length}`]);
    const reset = it.pick(['earliest', 'latest'] as const);
    it.note(`a ${isTwin ? 'twin' : 'stranger'} of the group "${groupId}" reads from ${reset}`);
    const consumer = it.newConsumer({
      groupId,
      reset,
      protocol: 'assign',
      isChecked: false,
      isTwin,
      ...(!isTwin && { clientId: 'other' }),
    });
    it.strangers.push(consumer);
    await consumer.own(it.ledgers);
    await pollStrangers(it);
  };
}

export async function pollStrangers({ strangers }: History): Promise<void> {
  for (const each of strangers) {
    for (const ledger of [...each.places.keys()]) {
      await each.fetch(ledger, 1 << 20);
      each.process(ledger, 100);
    }
    if (each.settings.groupId !== '') await each.commit();
  }
}

const seek = ofConsumer(async (it, consumer, ledger) => {
  const offset = offsetIn(it, ledger);
  it.note(`seek to ${ledger.name}@${offset}`);
  it.doubtUncommitted([ledger], () => offset);
  // A replay of skipped records may end without a commit.
  const skipped = new Set([...ledger.slots.keys()].filter((each) => !ledger.fetched.has(each)));
  ledger.doubt('fetched records without a commit', offset, ledger.committed ?? 0, skipped);
  consumer.seek(ledger, offset);
  await consumer.fetch(ledger, 1);
});

const reset: Step = async (it) => {
  if (it.ledgers.every(({ committed }) => committed === undefined)) return;
  await stop(it);
  const ledger = it.pick(it.ledgers);
  const { topic, partition } = ledger;
  const offset = offsetIn(it, ledger);
  const isByTool = it.random.int(2) === 0;
  it.note(`reset ${ledger.name} to ${offset} by ${isByTool ? 'the tool' : 'a client'}`);
  it.doubtUncommitted([ledger], () => offset);
  if (!isByTool && it.strangers.length > 0)
    ledger.doubt('a commit for the fetches of another client', ledger.committed ?? 0, offset);
  const topics = [{ name: topic, partitions: [{ partitionIndex: partition, committedOffset: offset }] }];
  if (isByTool)
    await it.ottla(
      'groups',
      'reset',
      it.groupId,
      '-t',
      topic,
      '-p',
      `${partition}`,
      '--to',
      `${offset}`,
      '--yes',
      '--output',
      'json',
    );
  else await it.send('coordinator', [8, 8, { groupId: it.groupId, topics }]);
  ledger.commit(offset);
};

const deleteRecords: Step = async (it) => {
  const ledger = it.pick(it.ledgers);
  const offset = offsetIn(it, ledger);
  it.note(`delete ${ledger.name} before ${offset}`);
  const topics = [{ name: ledger.topic, partitions: [{ partitionIndex: ledger.partition, offset }] }];
  await it.send(ledger, [21, 2, { topics, timeoutMs: 60_000 }]);
  ledger.logStart = offset;
  it.doubtUncommitted([ledger], () => offset);
};

const applyRetention: Step = async (it) => {
  const { topic } = it.pick(it.ledgers);
  it.note(`retention empties ${topic}`);
  await it.stage.kafka.applyRetention(topic, { afterMs: 30 * 86_400_000 });
  for (const ledger of it.ledgers) if (ledger.topic === topic) ledger.logStart = ledger.end;
  it.doubtUncommitted(it.ledgers, ({ logStart }) => logStart);
};

const compact: Step = async (it) => {
  const ledger = it.ledgers.find(({ topic }) => topic === it.topics[1]);
  if (ledger === undefined) return;
  await it.stage.kafka.compact(ledger.topic);
  const left = (await it.stage.kafka.records(ledger.topic)).map(({ offset }) => Number(offset));
  it.note(`compact ${ledger.name} to ${left}`);
  for (let offset = ledger.logStart; offset < ledger.end; offset++)
    if (!left.includes(offset)) ledger.slots[offset] = 'compacted';
};

const reject = ofConsumer(async (it, consumer, ledger) => {
  const [api, error] = it.pick([
    ['OffsetCommit', 'OFFSET_METADATA_TOO_LARGE'],
    ['Fetch', 'TOPIC_AUTHORIZATION_FAILED'],
    [it.protocol === 'consumer' ? 'ConsumerGroupHeartbeat' : 'JoinGroup', 'COORDINATOR_NOT_AVAILABLE'],
  ] as const);
  it.note(`reject ${api}`);
  const fault = await it.stage.kafka.fault({ api, error, clientId: consumer.settings.clientId, times: 1 });
  if (api === 'OffsetCommit') await consumer.commit(true);
  else if (api === 'Fetch') await consumer.fetch(ledger, 1);
  else await it.rebalance(true);
  await fault.remove();
});

const forget: Step = async (it) => {
  if (it.ledgers.every(({ committed }) => committed === undefined)) return;
  it.note('the coordinator forgets');
  for (const ledger of it.ledgers) {
    ledger.doubt('a new coordinator', 0, ledger.end);
    ledger.wasAssigned = false;
    ledger.isConsumerAnonymous = it.protocol === 'assign';
    ledger.isStartForgotten = ledger.committed === undefined;
  }
  for (const consumer of it.consumers) consumer.hasCommitted = false;
  if (it.stage.isCluster) it.close();
  else for (const consumer of [...it.consumers, ...it.strangers]) await consumer.showAlive();
  await it.stage.forget(it.groupId);
  it.close();
};

const moveLeader: Step = async (it) => {
  if (!it.stage.isCluster) return;
  const { topic, partition, name } = it.pick(it.ledgers);
  it.note(`move the leader of ${name}`);
  await it.stage.kafka.moveLeader(topic, partition);
};

const drain: Step = (it) => it.drain();

/** Each profile also has the steps of the milder ones. A step that is listed more often happens more often. */
const STEPS: Readonly<Record<Profile, readonly Step[]>> = {
  healthy: [
    produce,
    produce,
    produce,
    produce,
    poll,
    poll,
    poll,
    poll,
    commit,
    commit,
    join,
    join,
    leave,
    drain,
    addPartition,
    addTopic,
    transact,
    runLibrary,
    reconnect,
    stranger(false),
    compact,
    moveLeader,
  ],
  plain: [produce, seek, seek, reset, reset, stop, join, deleteRecords, applyRetention, reject],
  wild: [stranger(true), stranger(true), forget],
};

export function nextStep(history: History): Step {
  return history.pick(PROFILES.slice(0, PROFILES.indexOf(history.profile) + 1).flatMap((profile) => STEPS[profile]));
}
