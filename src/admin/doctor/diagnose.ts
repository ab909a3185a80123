import { listGroups } from '../../client/admin/groups/list-groups.ts';
import { effectiveTimeoutMs } from '../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { mapInSlices } from '../../common/base/async/steps.ts';
import { OFFSETS_TOPIC } from '../../common/base/internal-topics.ts';
import { similarName } from '../../common/base/text/closest.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { NO_DIAGNOSTICS } from '../inspect/diagnostics.ts';
import type { GroupInfo } from '../inspect/groups.ts';
import { GroupObserver } from '../inspect/status/observer.ts';
import type { GroupEvidence } from '../inspect/status/types.ts';
import { readAllTopics, readTopics } from '../inspect/topics.ts';
import { collectCluster, requestOptions } from './collect-cluster.ts';
import { type CollectLimits, collectGroups, collectLogOffsets } from './collect-groups.ts';
import type { ClusterHealth, DoctorGroupInfo, DoctorOptions, RuleContext } from './context.ts';
import { sortBySeverity } from './diagnosis.ts';
import { findDataGaps, gapIf, gapNotes, groupsText, TIMED_OUT } from './gaps.ts';
import { topicsNeedingOffsets } from './rules/groups.ts';
import { RULES, runRules, withoutFailedChecks } from './rules/index.ts';
import { abandonedTopics } from './rules/records.ts';
import type { Finding } from './types.ts';
import { findUnauthorizedResources, withoutUnauthorizedTopics } from './unauthorized.ts';

/** The maximum number of groups per run. */
const MAX_GROUPS = 500;
/** Looking for similar names takes time with thousands of topics. */
const MAX_SIMILAR_TOPICS = 50;
/** While a broker is unresponsive: the timeout of each group request, and of all of them together. */
const DEGRADED_REQUEST_TIMEOUT_MS = 1000;
const DEGRADED_TOTAL_TIMEOUT_MS = 2000;

export interface DoctorResult {
  readonly findings: readonly Finding[];
  /** The notes about the checks that could not run. */
  readonly skipped: readonly Finding[];
  /** The checks that passed. */
  readonly checked: readonly string[];
  readonly context: RuleContext;
}

/** Runs health checks (rules) on a cluster and its groups, and reports their findings. */
export class Doctor {
  readonly #client: KafkaClient;
  readonly #options: DoctorOptions;
  readonly #observer: GroupObserver;

  constructor(client: KafkaClient, options: DoctorOptions) {
    this.#client = client;
    this.#options = options;
    this.#observer = options.observer ?? new GroupObserver(NO_DIAGNOSTICS, options.prefix);
  }

  /** Examines the cluster and its groups. Throws KafkaError when no broker responds. */
  async examine(groupId?: string): Promise<DoctorResult> {
    const client = this.#client;
    const [cluster, rejections, unwritten] = await Promise.all([
      collectCluster(client, this.#options),
      this.#options.brokerView?.rejections(),
      this.#options.brokerView?.unwrittenRecords(),
    ]);
    const { unresponsive } = cluster;
    const degradedLimits = {
      timeoutMs: effectiveTimeoutMs(client, DEGRADED_REQUEST_TIMEOUT_MS),
      deadlineMs: this.#nowMs() + DEGRADED_TOTAL_TIMEOUT_MS,
      unresponsive,
    };
    const limits = unresponsive.size === 0 ? undefined : degradedLimits;
    const { ids, isPartial } =
      groupId === undefined ? await this.#listGroups(limits) : { ids: [groupId], isPartial: false };
    const groupIds = ids.slice(0, MAX_GROUPS);
    const { groups, failedIds } = await collectGroups(client, groupIds, async () => cluster.topics, limits);
    const context = { ...(await this.#buildContext(cluster, groups, limits)), rejections, unwritten };
    const all = runRules(context);
    await mapInSlices(client.environment.clock, context.groups, (group) => all.push(...runRules(context, group)));
    // Group requests would wait for the unresponsive brokers.
    const missing = unresponsive.size > 0 ? [] : groupIds.filter((id) => !context.statuses.has(id));
    const hidden =
      context.brokerView === undefined ? await findUnauthorizedResources(client, context, missing) : undefined;
    const findings =
      hidden === undefined ? all : [...(await withoutUnauthorizedTopics(client, all, context)), hidden.warning];
    const beyondLimit = `${pluralize(ids.length - groupIds.length, 'more group')} (name one with --group)`;
    const gaps = [
      ...cluster.gaps,
      ...(hidden?.gaps ?? []),
      ...gapIf(unresponsive.size > 0 || isPartial, 'groups', `the groups of some brokers (${TIMED_OUT})`),
      ...gapIf(failedIds.length > 0, 'groups', `${groupsText(failedIds)} (${TIMED_OUT})`),
      ...gapIf(ids.length > MAX_GROUPS, 'groups', beyondLimit),
      ...gapIf(this.#observer.hasTimedOut, 'groups', `the age of lag, and open transactions (${TIMED_OUT})`),
      ...findDataGaps(context, this.#options.missingHistory?.()),
    ];
    const executedChecks = RULES.flatMap(({ needs, checkName }) =>
      gaps.some(({ source }) => needs.includes(source)) ? [] : (checkName ?? []),
    );
    return {
      findings: sortBySeverity(findings),
      skipped: gaps.flatMap(gapNotes),
      checked: withoutFailedChecks(executedChecks, all),
      context,
    };
  }

  /**
   * The findings about one group, the most likely cause first, or a note with its status. Empty when there is no such group.
   * @param displayed the members and offsets that the caller shows beside the findings, which then name the same numbers
   */
  async examineGroup(groupId: string, displayed?: GroupInfo): Promise<readonly Finding[]> {
    const client = this.#client;
    let topics = this.#options.brokerView?.topics();
    const brokerTopics = topics;
    const options = requestOptions(client);
    const {
      groups: [found],
    } = await collectGroups(client, [groupId], async (names) => {
      topics = brokerTopics ?? (await readTopics(client, [...names, OFFSETS_TOPIC], options));
      return topics;
    });
    if (found === undefined) return [];
    const subscribed = found.members.flatMap(({ subscribedTopics }) => subscribedTopics);
    // Other topics matter only when one of these may have a misspelled name, or when a streams group lacks a topic.
    const needsAll =
      found.state === 'NotReady' || subscribed.some((name) => topics?.has(name) !== true || isEmpty(found, name));
    if (topics === undefined || (brokerTopics === undefined && needsAll)) topics = await readAllTopics(client, options);
    // Keep the start offsets that were inferred for a share group that starts at the earliest record.
    const overrides = found.share?.startsAtEarliest ? undefined : displayed;
    const group = { ...found, ...overrides };
    const emptyCluster = {
      nodes: new Map(),
      minInsyncReplicas: new Map(),
      logDirs: [],
      unresponsive: new Set<number>(),
      gaps: [],
    };
    const context = await this.#buildContext({ ...emptyCluster, topics }, [group]);
    const findings = context.groups.flatMap((observed) => runRules(context, observed));
    return sortBySeverity(
      brokerTopics === undefined ? await withoutUnauthorizedTopics(client, findings, context) : findings,
    );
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
    const listing = await ignoreKafkaError(listGroups(this.#client, { timeoutMs }));
    const groups = listing?.groups ?? [];
    const isActive = ({ groupState }: (typeof groups)[number]) => groupState !== 'Empty' && groupState !== 'Dead';
    const ids = [...groups.filter(isActive), ...groups.filter((group) => !isActive(group))].map((it) => it.groupId);
    return { ids, isPartial: listing === undefined || listing.errors.length > 0 };
  }

  async #buildContext(
    cluster: ClusterHealth,
    found: readonly DoctorGroupInfo[],
    limits?: CollectLimits,
  ): Promise<RuleContext> {
    const { prefix, brokerView } = this.#options;
    const options = { ...requestOptions(this.#client), ...limits, topics: cluster.topics };
    const { groups, evidence, statuses } = await this.#observer.observe(this.#client, found, options);
    const similar = new Map<string, string | undefined>();
    const similarTopic = (name: string): string | undefined => {
      if (!similar.has(name) && similar.size < MAX_SIMILAR_TOPICS)
        similar.set(name, similarName(name, cluster.topics.keys()));
      return similar.get(name);
    };
    const others = [
      ...groups.flatMap((group) => topicsNeedingOffsets(group, similarTopic)),
      ...evidence.flatMap(abandonedTopics).map(({ name }) => name),
    ];
    const partitions = [...new Set(others)].flatMap((topic) =>
      (cluster.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
    );
    const logs = await collectLogOffsets(this.#client, cluster.topics, partitions, limits);
    const nowMs = this.#client.environment.clock.nowMs();
    return { nowMs, prefix, cluster, groups, evidence, statuses, brokerView, similarTopic, logs };
  }
}

function isEmpty({ partitions }: DoctorGroupInfo, topic: string): boolean {
  return partitions.every((entry) => entry.topic !== topic || entry.log?.endOffset === 0);
}
