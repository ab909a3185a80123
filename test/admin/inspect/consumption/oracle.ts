/** Plays a history, and holds every place that shows the group's account against the ledger. */
import { expect, onTestFailed } from 'vitest';
import type { GroupsEvent } from '../../../../src/services/web-ui/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { LONG_TIMEOUT, NEVER_MS, until } from '../../../support/wait.ts';
import { History, type Stage } from './history.ts';
import { CLASSES, type Counts, type PartitionLedger } from './ledger.ts';
import { createSecondTopic, join, nextStep, pollStrangers } from './steps.ts';
import { isUnattributable } from './unknown-causes.ts';

interface ShownStatus {
  readonly group: string;
  readonly label: string;
  readonly records?: Counts;
}

interface ShownGroup {
  readonly records: Counts;
  readonly verdict: ShownStatus | null;
  readonly partitions: readonly { readonly topic: string; readonly partition: number; readonly records: Counts }[];
}

export const CONFIG = {
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.assignment.interval.ms': 0,
  // The consumers send requests only in their steps, however long those take.
  'group.consumer.session.timeout.ms': NEVER_MS,
  'group.consumer.max.session.timeout.ms': NEVER_MS,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'auto.create.topics.enable': false,
};

const STEP_COUNT = 40;
const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

/** The partitions of the topics that the group subscribes to, was assigned, or has committed in. */
function ledgersOfGroup({ ledgers, consumers, protocol }: History): PartitionLedger[] {
  const isSubscribed = consumers.length > 0 && protocol !== 'assign';
  return ledgers.filter(
    ({ topic }) =>
      isSubscribed || ledgers.some((it) => it.topic === topic && (it.wasAssigned || it.committed !== undefined)),
  );
}

async function checkGroup(history: History, ledgers: readonly PartitionLedger[]): Promise<ShownGroup> {
  const [group] = JSON.parse(await history.ottla('groups', history.groupId, '--exact', '--output', 'json')) as [
    ShownGroup,
  ];
  const objections = ledgers.flatMap((ledger) => {
    const shown = group.partitions.find(
      ({ topic, partition }) => topic === ledger.topic && partition === ledger.partition,
    );
    const records = shown?.records ?? { read: 0, waiting: 0, skipped: 0, deleted: 0, unknown: 0 };
    history.stage.onAnswer?.(ledger, records);
    return ledger.objectionsTo(records);
  });
  if (objections.length > 0) throw new Error(objections.join('\n'));
  for (const name of CLASSES)
    expect(group.records[name], name).toBe(sum(group.partitions.map(({ records }) => records[name])));
  return group;
}

async function checkWait(
  history: History,
  ledgers: readonly PartitionLedger[],
  { records }: ShownGroup,
): Promise<void> {
  const mustWait = ledgers.some((it) => it.atLeast('waiting') > 0);
  const mustPass =
    !history.isUnsettled &&
    ledgers.every((it) => it.atMost('waiting') === 0 && (it.committed !== undefined || it.atMost('unknown') === 0));
  const members = history.protocol === 'assign' ? 0 : history.consumers.length;
  const ask = (lag: number, timeoutMs: number) =>
    fetch(
      `${history.stage.kafka.url}/ottla/v1/groups/${history.groupId}?members=${members}&lag=${lag}&timeoutMs=${timeoutMs}`,
    );
  const response = await ask(0, mustPass ? LONG_TIMEOUT.timeoutMs : 20);
  const text = await response.text();
  if (mustWait || mustPass) expect(response.ok, `the wait for lag 0 answers ${text}`).toBe(mustPass);
  if (!response.ok) return;
  const { skipped = [] } = JSON.parse(text) as { skipped?: { count: number }[] };
  expect([0, sum(skipped.map(({ count }) => count))], `the wait answers ${text}`).toEqual([
    records.waiting,
    records.skipped,
  ]);
}

async function checkOtherViews(
  history: History,
  ledgers: readonly PartitionLedger[],
  { records, partitions }: ShownGroup,
) {
  const { groupId, stage } = history;
  const doctor = JSON.parse(await history.ottla('doctor', '--output', 'json')) as { verdicts: ShownStatus[] };
  const verdict = doctor.verdicts.find(({ group }) => group === groupId);
  expect(verdict?.records, 'the doctor').toEqual(records);

  const topics = JSON.parse(await history.ottla('topics', '--exact', '--output', 'json')) as {
    name: string;
    readBy: ShownStatus[];
  }[];
  for (const { name, readBy } of topics.filter((it) => ledgers.some(({ topic }) => topic === it.name))) {
    const ofTopic = partitions.filter(({ topic }) => topic === name);
    const expected = Object.fromEntries(CLASSES.map((each) => [each, sum(ofTopic.map((it) => it.records[each]))]));
    const shown = readBy.find(({ group }) => group === groupId);
    expect(shown?.records, `ottla topics, for ${name}`).toEqual(expected);
  }

  // The page counts a compacted topic again only after a minute.
  if (ledgers.some(({ slots }) => slots.includes('compacted'))) return;
  const page = await EventReader.open(`${stage.kafka.url}/_/groups/live`);
  // The page may begin with the result of its last look.
  const agrees = async (): Promise<boolean> => {
    const shown = (await page.next<GroupsEvent>('groups')).groups.find((it) => it.groupId === groupId)?.records;
    history.note(`the page has ${JSON.stringify(shown)}`);
    return CLASSES.every((name) => shown?.[name] === records[name]);
  };
  history.note(`wait until the page has ${JSON.stringify(records)}`);
  await until('the page agrees', agrees).finally(() => page.close());
}

async function checkHealth(history: History, { verdict, records }: ShownGroup): Promise<void> {
  expect(verdict?.label).toBe('caught up');
  if (history.traits.isPinned || !history.ledgers.some(isUnattributable)) expect(records.unknown).toBe(0);
  // On a slow machine, the other groups would really be stalled by now.
  await pollStrangers(history);
  history.stage.beforeCheck?.();
  const hasIdleMembers = history.consumers.length > history.ledgers.length;
  const findings = (await history.stage.kafka.doctor()).filter(
    ({ severity, rule }) => severity !== 'note' && !(hasIdleMembers && rule === 'more-members-than-partitions'),
  );
  // The histories of a cluster share it.
  const own = findings.filter(({ about }) => !history.stage.isCluster || about.group === history.groupId);
  expect(own.map(({ sentence }) => sentence)).toEqual([]);
}

async function check(history: History, depth: 'group' | 'wait' | 'all'): Promise<ShownGroup | undefined> {
  const ledgers = ledgersOfGroup(history);
  if (ledgers.length === 0) return undefined;
  history.stage.beforeCheck?.();
  const group = await checkGroup(history, ledgers);
  if (depth !== 'group') await checkWait(history, ledgers, group);
  if (depth === 'all') await checkOtherViews(history, ledgers, group);
  return group;
}

async function play(history: History): Promise<void> {
  await history.createTopic(history.topics[0], 1 + history.random.int(2));
  history.unsettled = async () => {
    history.isUnsettled = true;
    await check(history, 'wait');
    history.isUnsettled = false;
  };
  for (let step = 1; step <= STEP_COUNT; step++) {
    const before = history.steps.length;
    await nextStep(history)(history);
    if (history.steps.length > before) await check(history, step % 8 === 0 ? 'wait' : 'group');
  }
  await check(history, 'wait');
  if (history.ledgers.every(({ topic }) => topic !== history.topics[1])) await createSecondTopic(history);
  if (history.consumers.length === 0) await join(history);
  await history.drain();
  const group = await check(history, 'all');
  if (history.profile === 'healthy' && group !== undefined) await checkHealth(history, group);
}

/** Fails the present test, with the steps of the history, when ottla contradicts the ledger. */
export async function checkHistory(stage: Stage, seed: number): Promise<void> {
  const history = new History(stage, seed);
  onTestFailed(({ task }) => {
    for (const error of task.result?.errors ?? []) error.message += `\nafter these steps:\n${history.steps.join('\n')}`;
  });
  await play(history).finally(() => history.close());
}
