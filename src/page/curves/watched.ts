/** The curves of `ottla ui`. Another Kafka does not tell its past, so its offsets are read again and again. */
import type { Timer } from '../../base/clock.ts';
import { messageOf } from '../../base/errors.ts';
import { STEP_COUNT, STEP_MS } from '../../base/recent-values.ts';
import { counted } from '../../base/text/counts.ts';
import { type KafkaClient, partitionName } from '../../client/index.ts';
import { succeeded } from '../../client/results.ts';
import { totalLag, withLag } from '../../inspect/lag.ts';
import { readLogOffsets, readTopics } from '../../inspect/topics.ts';
import type { PageContext } from '../context.ts';
import { readGroups } from '../groups/group-summary.ts';
import type { Curves, Mark } from './api.ts';

/** The limit of topics and groups that are watched together. The one that was shown longest ago makes room. */
const MAX_WATCHES = 20;
const KEPT_MS = STEP_COUNT * STEP_MS;
const OPTIONS = { timeoutMs: STEP_MS };

type Kind = 'topic' | 'group';

/** A topic or group at one moment. */
interface Sight {
  /** The sum of a topic's end offsets, or the lag of a group; null = unknown. */
  readonly value: number | null;
  /** The leader of each partition, or the members of a group as one text. Empty = unknown. */
  readonly holders: readonly (number | string)[];
}

interface Point {
  readonly timeMs: number;
  readonly value: number | null;
  readonly mark: Mark | undefined;
}

const NOTES: Readonly<Record<Kind, string>> = {
  topic:
    'Another Kafka tells only its offsets: the curve begins when this topic is first opened, and bytes, records out and rebalances are missing.',
  group:
    'Another Kafka tells only its offsets: the curve begins when this group is first opened, and failovers are missing.',
};

async function seeTopic(client: KafkaClient, topic: string): Promise<Sight> {
  const leaders = (await readTopics(client, [topic], OPTIONS)).get(topic)?.partitions.map(({ leader }) => leader) ?? [];
  if (leaders.length === 0 || leaders.includes(-1)) return { value: null, holders: leaders };
  const places = leaders.map((_, partition) => ({ topic, partition }));
  const logs = [...succeeded(await readLogOffsets(client, places, OPTIONS)).values()];
  const sum = logs.reduce((total, { endOffset }) => total + endOffset, 0);
  return { value: logs.length === places.length ? sum : null, holders: leaders };
}

async function seeGroup(client: KafkaClient, groupId: string): Promise<Sight> {
  const [group] = await readGroups(client, groupId);
  if (group?.coordinator === undefined) return { value: null, holders: [] };
  const read = group.partitions.filter(({ committed }) => committed !== null);
  const logs = succeeded(await readLogOffsets(client, read, OPTIONS));
  const isKnown = read.length > 0 && read.every(({ topic, partition }) => logs.has(partitionName(topic, partition)));
  const members = group.members.map(({ memberId }) => memberId).sort();
  return { value: isKnown ? totalLag(withLag(group, logs)) : null, holders: [members.join()] };
}

/** One topic or group. It is read every five seconds, until nobody has asked for 15 minutes. */
class Watch {
  askedMs: number;
  readonly #context: PageContext;
  readonly #kind: Kind;
  readonly #name: string;
  readonly #points: Point[] = [];
  readonly #firstLook: Promise<void>;
  #holders: Sight['holders'] = [];
  #problem: string | undefined;
  #timer: Timer | undefined;
  isStopped = false;

  constructor(context: PageContext, kind: Kind, name: string) {
    this.#context = context;
    this.#kind = kind;
    this.#name = name;
    this.askedMs = context.clock.monotonicMs();
    this.#firstLook = this.#look();
  }

  stop(): void {
    this.isStopped = true;
    this.#timer?.cancel();
  }

  async curves(): Promise<Curves> {
    await this.#firstLook;
    const points = this.#points;
    const rates = points.map(({ timeMs, value }, at) => {
      const before = points[at - 1];
      // The offsets go back when a topic is made again.
      if (value === null || before?.value == null || value < before.value || timeMs <= before.timeMs) return null;
      return ((value - before.value) * 1000) / (timeMs - before.timeMs);
    });
    return {
      timesMs: points.map(({ timeMs }) => timeMs),
      values: this.#kind === 'topic' ? { recordsIn: rates } : { lag: points.map(({ value }) => value) },
      marks: points.flatMap(({ mark }) => mark ?? []),
      notes: [NOTES[this.#kind], ...(this.#problem === undefined ? [] : [this.#problem])],
    };
  }

  async #look(): Promise<void> {
    const { clock } = this.#context;
    let sight: Sight = { value: null, holders: [] };
    try {
      sight = await (this.#kind === 'topic' ? seeTopic : seeGroup)(await this.#context.admin(), this.#name);
      this.#problem = undefined;
    } catch (error) {
      this.#problem = `The offsets could not be read: ${messageOf(error)}`;
    }
    const timeMs = clock.nowMs();
    const points = this.#points;
    points.push({ timeMs, value: sight.value, mark: this.#markOf(sight, timeMs) });
    while (points.length > STEP_COUNT + 1 || (points[0]?.timeMs ?? timeMs) < timeMs - KEPT_MS) points.shift();
    if (sight.holders.length > 0) this.#holders = sight.holders;
    if (clock.monotonicMs() - this.askedMs > KEPT_MS) this.stop();
    if (!this.isStopped) this.#timer = clock.schedule(STEP_MS, () => void this.#look(), true);
  }

  #markOf({ holders }: Sight, timeMs: number): Mark | undefined {
    const changeCount = holders.filter((holder, at) => holder !== (this.#holders[at] ?? holder)).length;
    if (changeCount === 0) return undefined;
    return this.#kind === 'topic'
      ? { timeMs, kind: 'failover', text: `the leader of ${counted(changeCount, 'partition')} has changed` }
      : { timeMs, kind: 'rebalance', text: `the members of group ${this.#name} have changed` };
  }
}

/** Watches the topics and groups whose curves were asked for. */
export class WatchedCurves {
  readonly #context: PageContext;
  /** The one that was asked for longest ago comes first. */
  readonly #watches = new Map<string, Watch>();

  constructor(context: PageContext) {
    this.#context = context;
    context.onClose(() => {
      for (const watch of this.#watches.values()) watch.stop();
    });
  }

  of(kind: Kind, name: string): Promise<Curves> {
    const key = `${kind} ${name}`;
    const known = this.#watches.get(key);
    const watch = known === undefined || known.isStopped ? new Watch(this.#context, kind, name) : known;
    watch.askedMs = this.#context.clock.monotonicMs();
    this.#watches.delete(key);
    this.#watches.set(key, watch);
    for (const [oldKey, old] of [...this.#watches].slice(0, -MAX_WATCHES)) {
      old.stop();
      this.#watches.delete(oldKey);
    }
    return watch.curves();
  }
}
