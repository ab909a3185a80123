/** How long a request waits beside a view of the web UI or `ottla doctor`, on a broker with many leftover groups. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiVersionsRequest, apiVersionsResponse } from '../src/common/protocol/messages/18-api-versions.ts';
import type { GroupsEvent, TopicsEvent } from '../src/services/web-ui/api.ts';
import type { FlowEvent } from '../src/services/web-ui/flow/api.ts';
import { EventReader } from '../test/services/web-ui/event-reader.ts';
import { leaveGroups } from '../test/support/leftover-groups.ts';
import { repository, run } from '../test/support/processes.ts';
import { connectTo } from '../test/support/raw-client.ts';
import { OTHER_CLONE } from './other-clone.ts';
import { type Broker, median, type Row, startBroker } from './support.ts';

const PROBE_INTERVAL_MS = 5;
const SCENARIOS = [200, 2000].flatMap((groupCount) => [
  { name: `${groupCount} groups on one topic`, groupCount, topicCount: 1, partitionCount: 6 },
  { name: `${groupCount} groups on their own topics`, groupCount, topicCount: groupCount, partitionCount: 3 },
]);
type Scenario = (typeof SCENARIOS)[number];

interface Figures {
  readonly waitMs: number;
  /** The CPU time of the event loop during one wait. A busy machine changes it much less than the wait. */
  readonly blockedMs: number;
  readonly cpuMs: number;
  /** The peak resident memory, relative to that before the first view. */
  readonly memoryRatio: number;
}
type ViewFigures = Figures & { readonly view: string };

const FIGURES = [
  ['waitMs', 'longest wait of a request', 'ms'],
  ['blockedMs', "the broker's CPU time during a wait", 'ms'],
  ['cpuMs', "the broker's CPU time to open a view", 'ms'],
  ['memoryRatio', 'peak memory to that before', 'ratio'],
] as const;

/** Each function opens a view, and resolves when it has its data. */
function viewsOf(
  { bootstrap }: Broker,
  clone: string,
  { groupCount }: Scenario,
): Record<string, () => Promise<unknown>> {
  const get = async (path: string): Promise<void> => {
    const response = await fetch(`http://${bootstrap}/_/${path}`);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
  };
  const live = async <T>(
    path: string,
    name: string,
    isComplete = (event: T): boolean => event !== null,
  ): Promise<void> => {
    const events = await EventReader.open(`http://${bootstrap}/_/${path}/live`);
    while (!isComplete(await events.next<T>(name)));
    await events.close();
  };
  return {
    Groups: () =>
      live<GroupsEvent>(
        'groups',
        'groups',
        ({ groups }) => groups.filter(({ lag }) => lag === 1).length === groupCount,
      ),
    Flow: () => live<FlowEvent | null>('flow', 'flow', (flow) => (flow?.edges.length ?? 0) >= groupCount),
    Clients: () => live('clients', 'clients'),
    Topics: () => live<TopicsEvent>('topics', 'topics', ({ topics }) => topics.some(({ groups }) => groups.length > 0)),
    'a topic': () =>
      Promise.all([live('topics/topic-0', 'topic'), get('topics/topic-0/positions'), get('curves/topics/topic-0')]),
    'a group': () => Promise.all([live('groups/group-0', 'group'), get('curves/groups/group-0')]),
    'a record': () => get('records/topic-0/0/0/readers'),
    Cluster: () => live('cluster', 'cluster'),
    Doctor: () => get('doctor?display'),
    async 'ottla doctor'() {
      const args = [join(clone, 'bin/ottla'), 'doctor', '-b', bootstrap, '--output', 'json'];
      const { stdout, stderr } = await run(process.execPath, args, { timeoutMs: 600_000 });
      if (!stdout.includes('"findings"')) throw new Error(`ottla doctor: ${stderr}`);
    },
  };
}

const eventLoopCpuMs = ({ pid }: Broker): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6;

const peakMiB = ({ pid }: Broker): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

/** Sends one ApiVersions request after the other while a view opens. */
async function probeBeside(broker: Broker, open: () => Promise<unknown>): Promise<Omit<Figures, 'memoryRatio'>> {
  const connection = await connectTo(broker.bootstrap);
  const cpuSeconds = broker.cpuSeconds();
  let [waitMs, blockedMs, isOpening] = [0, 0, true];
  const probe = async (): Promise<void> => {
    while (isOpening) {
      const [startMs, startCpuMs] = [performance.now(), eventLoopCpuMs(broker)];
      await connection.send(apiVersionsRequest, apiVersionsResponse, 0, {});
      waitMs = Math.max(waitMs, performance.now() - startMs);
      blockedMs = Math.max(blockedMs, eventLoopCpuMs(broker) - startCpuMs);
      await sleep(PROBE_INTERVAL_MS);
    }
  };
  const opening = open().finally(() => {
    isOpening = false;
  });
  await Promise.all([probe(), opening]).finally(() => connection.close());
  return { waitMs, blockedMs, cpuMs: (broker.cpuSeconds() - cpuSeconds) * 1000 };
}

async function measure(clone: string, scenario: Scenario): Promise<ViewFigures[]> {
  const { groupCount, topicCount, partitionCount } = scenario;
  const broker = await startBroker('ottla', { clone });
  try {
    const topics = Array.from({ length: groupCount }, (_, index) => `topic-${index % topicCount}`);
    await leaveGroups(broker.bootstrap, topics, partitionCount);
    const beforeMiB = broker.residentMiB();
    const figures: ViewFigures[] = [];
    for (const [view, open] of Object.entries(viewsOf(broker, clone, scenario)))
      figures.push({ view, ...(await probeBeside(broker, open)), memoryRatio: peakMiB(broker) / beforeMiB });
    return figures;
  } finally {
    await broker.stop({ signal: 'SIGKILL' });
  }
}

const worstOf = (views: readonly ViewFigures[], figure: keyof Figures): ViewFigures =>
  views.reduce((worst, view) => (view[figure] > worst[figure] ? view : worst));

/** Each row has the worst view. The other clone is measured only once, because it may take minutes. */
export async function leftoverGroups(runs: number): Promise<Row[]> {
  const rows: (Row & { readonly figure: keyof Figures })[] = [];
  const allOthers: ViewFigures[] = [];
  for (const scenario of SCENARIOS) {
    const own: ViewFigures[][] = [];
    for (let round = 0; round < runs; round++) own.push(await measure(repository, scenario));
    const others = OTHER_CLONE === undefined ? undefined : await measure(OTHER_CLONE, scenario);
    allOthers.push(...(others ?? []));
    for (const [figure, title, unit] of FIGURES) {
      const worst = own.map((views) => worstOf(views, figure));
      const other = others && worstOf(others, figure);
      const views = [...new Set(worst.map(({ view }) => view))].join(', ');
      const note = other ? `${views}; the other clone: ${other[figure].toFixed(1)} (${other.view})` : views;
      rows.push({
        figure,
        name: `${scenario.name}: ${title}`,
        unit,
        ottla: median(worst.map((it) => it[figure])),
        note,
      });
    }
  }
  if (allOthers.length === 0) return rows;
  const ratios = FIGURES.slice(0, 2).map(([figure, title]) => {
    const worst = Math.max(...rows.filter((row) => row.figure === figure).map(({ ottla }) => ottla));
    const ottla = (100 * worst) / worstOf(allOthers, figure)[figure];
    return { name: `${title}: worst case to that of the other clone`, unit: '%', ottla };
  });
  return [...rows, ...ratios];
}
