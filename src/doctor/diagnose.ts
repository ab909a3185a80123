import { OFFSETS_TOPIC } from '../base/internal-topics.ts';
import { similarName } from '../base/text/closest.ts';
import { counted } from '../base/text/counts.ts';
import { listGroups } from '../client/admin/groups/list-groups.ts';
import { timeLimitMs } from '../client/admin/snapshot.ts';
import type { KafkaClient } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import { NO_ACCOUNTS } from '../inspect/accounts.ts';
import type { GroupFacts } from '../inspect/groups.ts';
import { GroupObserver } from '../inspect/status/observer.ts';
import type { GroupEvidence } from '../inspect/status/types.ts';
import { readAllTopics, readTopics } from '../inspect/topics.ts';
import { collectCluster, requestOptions } from './collect-cluster.ts';
import { collectGroups, collectLogs, type Limits } from './collect-groups.ts';
import { sorted } from './diagnosis.ts';
import type { ClusterFacts, DoctorOptions, ExaminedGroup, Facts } from './facts.ts';
import { gapIf, gapNotes, gapsIn, groupsText, TIMED_OUT } from './gaps.ts';
import { topicsToLookInto } from './rules/groups.ts';
import { RULES, runRules, withoutFailed } from './rules/index.ts';
import { abandonedTopics } from './rules/records.ts';
import type { Finding } from './types.ts';
import { findHidden, withoutHiddenTopics } from './unauthorized.ts';

/** The maximum number of groups per run. */
const MAX_GROUPS = 500;
/** Looking for similar names takes time with thousands of topics. */
const MAX_SIMILAR_TOPICS = 50;
/** The rules yield to the event loop after this time. */
const SLICE_MS = 4;
/** While a broker is unresponsive: the timeout of each group request, and of all of them together. */
const SHORT_REQUEST_MS = 1000;
const SHORT_TOTAL_MS = 2000;

export interface Examination {
  readonly findings: readonly Finding[];
  /** The notes about the checks that could not run. */
  readonly skipped: readonly Finding[];
  /** The checks that passed. */
  readonly checked: readonly string[];
  readonly facts: Facts;
}

/** Examines a cluster. The status of each group comes from `inspect`. */
export class Doctor {
  readonly #client: KafkaClient;
  readonly #options: DoctorOptions;
  readonly #observer: GroupObserver;

  constructor(client: KafkaClient, options: DoctorOptions) {
    this.#client = client;
    this.#options = options;
    this.#observer = options.observer ?? new GroupObserver(NO_ACCOUNTS, options.prefix);
  }

  /** Examines the cluster and its groups. Throws KafkaError when no broker responds. */
  async examine(groupId?: string): Promise<Examination> {
    const client = this.#client;
    const [cluster, rejections, unwritten] = await Promise.all([
      collectCluster(client, this.#options),
      this.#options.inside?.rejections(),
      this.#options.inside?.unwrittenRecords(),
    ]);
    const { silent } = cluster;
    const short = { timeoutMs: timeLimitMs(client, SHORT_REQUEST_MS), endMs: this.#nowMs() + SHORT_TOTAL_MS, silent };
    const limits = silent.size === 0 ? undefined : short;
    const { ids, isPartial } =
      groupId === undefined ? await this.#listGroups(limits) : { ids: [groupId], isPartial: false };
    const groupIds = ids.slice(0, MAX_GROUPS);
    const { groups, unanswered } = await collectGroups(client, groupIds, async () => cluster.topics, limits);
    const facts = { ...(await this.#facts(cluster, groups, limits)), rejections, unwritten };
    const all = runRules(facts);
    let sliceEndMs = this.#nowMs() + SLICE_MS;
    for (const group of facts.groups) {
      all.push(...runRules(facts, group));
      if (this.#nowMs() < sliceEndMs) continue;
      await client.sleep(0);
      sliceEndMs = this.#nowMs() + SLICE_MS;
    }
    // Group requests would wait for the unresponsive brokers.
    const missing = silent.size > 0 ? [] : groupIds.filter((id) => !facts.statuses.has(id));
    const hidden = facts.inside === undefined ? await findHidden(client, facts, missing) : undefined;
    const findings = hidden === undefined ? all : [...(await withoutHiddenTopics(client, all, facts)), hidden.warning];
    const beyondLimit = `${counted(ids.length - groupIds.length, 'more group')} (name one with --group)`;
    const gaps = [
      ...cluster.gaps,
      ...(hidden?.gaps ?? []),
      ...gapIf(silent.size > 0 || isPartial, 'groups', `the groups of some brokers (${TIMED_OUT})`),
      ...gapIf(unanswered.length > 0, 'groups', `${groupsText(unanswered)} (${TIMED_OUT})`),
      ...gapIf(ids.length > MAX_GROUPS, 'groups', beyondLimit),
      ...gapIf(this.#observer.wasLate, 'groups', `the age of lag, and open transactions (${TIMED_OUT})`),
      ...gapsIn(facts, this.#options.missingHistory?.()),
    ];
    const run = RULES.flatMap(({ needs, healthy }) =>
      gaps.some(({ need }) => needs.includes(need)) ? [] : (healthy ?? []),
    );
    return { findings: sorted(findings), skipped: gaps.flatMap(gapNotes), checked: withoutFailed(run, all), facts };
  }

  /**
   * The findings about one group, the most likely cause first, or a note with its status. Empty when there is no such group.
   * @param shown the members and offsets that the caller shows beside the findings, which then name the same numbers
   */
  async examineGroup(groupId: string, shown?: GroupFacts): Promise<readonly Finding[]> {
    const client = this.#client;
    let topics = this.#options.inside?.topics();
    const known = topics;
    const options = requestOptions(client);
    const {
      groups: [found],
    } = await collectGroups(client, [groupId], async (names) => {
      topics = known ?? (await readTopics(client, [...names, OFFSETS_TOPIC], options));
      return topics;
    });
    if (found === undefined) return [];
    const subscribed = found.members.flatMap(({ subscribedTopics }) => subscribedTopics);
    // Other topics matter only when one of these may have a misspelled name, or when a streams group lacks a topic.
    const needsAll =
      found.state === 'NotReady' || subscribed.some((name) => topics?.has(name) !== true || isEmpty(found, name));
    if (topics === undefined || (known === undefined && needsAll)) topics = await readAllTopics(client, options);
    // The doctor knows more about the start of a share group than its offsets tell.
    const same = found.share?.startsAtEarliest ? undefined : shown;
    const group = { ...found, ...same };
    const unknown = {
      nodes: new Map(),
      minInsyncReplicas: new Map(),
      logDirs: [],
      silent: new Set<number>(),
      gaps: [],
    };
    const facts = await this.#facts({ ...unknown, topics }, [group]);
    const findings = facts.groups.flatMap((observed) => runRules(facts, observed));
    return sorted(known === undefined ? await withoutHiddenTopics(client, findings, facts) : findings);
  }

  /** The evidence for the status of a group; null when there is no such group. */
  async evidenceOf(groupId: string): Promise<GroupEvidence | null> {
    const client = this.#client;
    const { groups } = await collectGroups(client, [groupId], (names) =>
      readTopics(client, names, requestOptions(client)),
    );
    return (await this.#observer.observe(client, groups)).evidence[0] ?? null;
  }

  #nowMs(): number {
    return this.#client.environment.clock.monotonicMs();
  }

  /** The ids of all groups. Groups with members come first, in case that there are too many. */
  async #listGroups({ timeoutMs } = requestOptions(this.#client)): Promise<{ ids: string[]; isPartial: boolean }> {
    const listing = await ifAnswered(listGroups(this.#client, { timeoutMs }));
    const groups = listing?.groups ?? [];
    const isActive = ({ groupState }: (typeof groups)[number]) => groupState !== 'Empty' && groupState !== 'Dead';
    const ids = [...groups.filter(isActive), ...groups.filter((group) => !isActive(group))].map((it) => it.groupId);
    return { ids, isPartial: listing === undefined || listing.errors.length > 0 };
  }

  async #facts(cluster: ClusterFacts, found: readonly ExaminedGroup[], limits?: Limits): Promise<Facts> {
    const { prefix, inside } = this.#options;
    const options = { ...requestOptions(this.#client), ...limits, topics: cluster.topics };
    const { groups, evidence, statuses } = await this.#observer.observe(this.#client, found, options);
    const similar = new Map<string, string | undefined>();
    const similarTopic = (name: string): string | undefined => {
      if (!similar.has(name) && similar.size < MAX_SIMILAR_TOPICS)
        similar.set(name, similarName(name, cluster.topics.keys()));
      return similar.get(name);
    };
    const others = [
      ...groups.flatMap((group) => topicsToLookInto(group, similarTopic)),
      ...evidence.flatMap(abandonedTopics).map(({ name }) => name),
    ];
    const partitions = [...new Set(others)].flatMap((topic) =>
      (cluster.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
    );
    const logs = await collectLogs(this.#client, cluster.topics, partitions, limits);
    const nowMs = this.#client.environment.clock.nowMs();
    return { nowMs, prefix, cluster, groups, evidence, statuses, inside, similarTopic, logs };
  }
}

function isEmpty({ partitions }: ExaminedGroup, topic: string): boolean {
  return partitions.every((entry) => entry.topic !== topic || entry.log?.endOffset === 0);
}
