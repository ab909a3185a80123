import { OFFSETS_TOPIC } from '../base/internal-topics.ts';
import { similarName } from '../base/text/closest.ts';
import { groupBy } from '../client/admin/by-topic.ts';
import { listGroups } from '../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../client/index.ts';
import { NO_ACCOUNTS } from '../inspect/accounts.ts';
import type { GroupFacts } from '../inspect/groups.ts';
import { readAllTopics, readTopics } from '../inspect/topics.ts';
import { GroupObserver } from '../inspect/verdict/observer.ts';
import type { GroupEvidence } from '../inspect/verdict/types.ts';
import { verdictOf } from '../inspect/verdict/verdict.ts';
import { listed, nameText, type Terminal } from '../inspect/words.ts';
import { collectCluster, QUESTION_MS } from './collect-cluster.ts';
import { collectGroups, type Patience } from './collect-groups.ts';
import type { ClusterFacts, ExaminedGroup, Facts, InsideFacts } from './facts.ts';
import { collectHidden, type Hidden, hiddenFinding, withoutHiddenTopics } from './hidden.ts';
import type { Need } from './rule.ts';
import { INSIDE_RULES, RULES, undenied } from './rules/index.ts';
import type { Finding } from './types.ts';

const UNKNOWN_CLUSTER: ClusterFacts = {
  nodes: new Map(),
  topics: new Map(),
  minInsyncReplicas: new Map(),
  logDirs: undefined,
  silent: new Set(),
  quorum: undefined,
};

const SEVERITIES: readonly Finding['severity'][] = ['problem', 'warning', 'note'];
/** The number of groups and of similar findings in one diagnosis. */
const MAX_GROUPS = 500;
const MAX_SIMILAR = 8;
/** Looking for similar names takes time with thousands of topics. */
const MAX_SIMILAR_TOPICS = 50;
/** Other work runs after this time. */
const SLICE_MS = 4;
/** While brokers do not answer, each question about groups has this long, and all of them together. */
const HURRIED_QUESTION_MS = 1000;
const HURRIED_GROUPS_MS = 2000;

export interface DoctorOptions {
  readonly terminal: Terminal;
  /** The facts that only a broker knows, when the doctor works inside one. */
  readonly inside?: InsideFacts | undefined;
  /** Gathers the evidence about groups. The default has no accounts of brokers. */
  readonly observer?: GroupObserver;
}

export interface Examination {
  readonly findings: readonly Finding[];
  /** The healthy states that were checked and found, in words. */
  readonly checked: readonly string[];
  readonly facts: Facts;
}

/** Examines a cluster. The verdicts on its groups come from `inspect`. */
export class Doctor {
  readonly #client: KafkaClient;
  readonly #options: DoctorOptions;
  readonly #observer: GroupObserver;

  constructor(client: KafkaClient, options: DoctorOptions) {
    this.#client = client;
    this.#options = options;
    this.#observer = options.observer ?? new GroupObserver(NO_ACCOUNTS, options.terminal);
  }

  /** Examines the cluster and its groups. Throws KafkaError when no broker answers. */
  async examine(groupId?: string): Promise<Examination> {
    const client = this.#client;
    const { inside } = this.#options;
    const [cluster, refusals] = await Promise.all([collectCluster(client, inside), inside?.refusals()]);
    const patience = this.#patienceWith(cluster);
    const groupIds = groupId === undefined ? await this.#groupIds(patience?.timeoutMs) : [groupId];
    const groups = await collectGroups(client, groupIds, () => Promise.resolve(cluster.topics), patience);
    const facts = { ...(await this.#facts(cluster, groups, patience)), refusals };
    const findings = RULES.flatMap((rule) => [...(rule.find?.(facts) ?? [])]);
    let sliceEndMs = this.#nowMs() + SLICE_MS;
    for (const group of groups) {
      findings.push(...findingsOf(group, facts));
      if (this.#nowMs() < sliceEndMs) continue;
      await client.sleep(0);
      sliceEndMs = this.#nowMs() + SLICE_MS;
    }
    const hidden = await this.#hidden(facts, groupIds);
    const seen =
      hidden === undefined
        ? findings
        : [...(await withoutHiddenTopics(client, findings, cluster)), hiddenFinding(hidden, facts.terminal)];
    return { findings: sorted(condensed(seen)), checked: undenied(checkableStates(facts, hidden), findings), facts };
  }

  /** Inside a broker the doctor sees everything. */
  async #hidden({ cluster, groups, inside }: Facts, groupIds: readonly string[]): Promise<Hidden | undefined> {
    if (inside !== undefined) return undefined;
    const described = new Set(groups.map(({ groupId }) => groupId));
    // Questions about groups would wait for the brokers that do not answer.
    const missing = cluster.silent.size > 0 ? [] : groupIds.filter((groupId) => !described.has(groupId));
    return collectHidden(this.#client, cluster, missing);
  }

  /**
   * The findings about one group, the most likely reason first; a note says when all is well. Empty when there is no such group.
   * @param shown the members and offsets that the caller shows beside the findings, which then name the same numbers
   */
  async examineGroup(groupId: string, shown?: GroupFacts): Promise<readonly Finding[]> {
    const client = this.#client;
    let topics = this.#options.inside?.topics();
    const known = topics;
    const options = { timeoutMs: QUESTION_MS };
    const [found] = await collectGroups(client, [groupId], async (names) => {
      topics = known ?? (await readTopics(client, [...names, OFFSETS_TOPIC], options));
      return topics;
    });
    if (found === undefined) return [];
    const subscribed = found.members.flatMap(({ subscribedTopics }) => subscribedTopics);
    // Other topics matter only when one of these may have a misspelled name, or when a streams group lacks a topic.
    const isDoubtful =
      found.state === 'NotReady' || subscribed.some((name) => topics?.has(name) !== true || isEmpty(found, name));
    if (topics === undefined || (known === undefined && isDoubtful)) topics = await readAllTopics(client, options);
    // The doctor knows more about the start of a share group than its offsets tell.
    const same = found.share?.startsAtEarliest ? undefined : shown;
    const group = { ...found, ...same };
    const cluster = { ...UNKNOWN_CLUSTER, topics };
    const findings = findingsOf(group, await this.#facts(cluster, [group]));
    return sorted(known === undefined ? await withoutHiddenTopics(client, findings, cluster) : findings);
  }

  /** The evidence on which the verdict on a group rests; null when there is no such group. */
  async evidenceOf(groupId: string): Promise<GroupEvidence | null> {
    const client = this.#client;
    const groups = await collectGroups(client, [groupId], (names) =>
      readTopics(client, names, { timeoutMs: QUESTION_MS }),
    );
    return (await this.#observer.evidence(client, groups))[0] ?? null;
  }

  #nowMs(): number {
    return this.#client.environment.clock.monotonicMs();
  }

  /** Undefined when all brokers answer. */
  #patienceWith({ silent }: ClusterFacts): Patience | undefined {
    if (silent.size === 0) return undefined;
    return { timeoutMs: HURRIED_QUESTION_MS, endMs: this.#nowMs() + HURRIED_GROUPS_MS, silent };
  }

  async #groupIds(timeoutMs = QUESTION_MS): Promise<string[]> {
    const { groups } = await listGroups(this.#client, { timeoutMs });
    // Groups with members come first, in case that there are too many.
    const isActive = ({ groupState }: (typeof groups)[number]) => groupState !== 'Empty' && groupState !== 'Dead';
    return [...groups.filter(isActive), ...groups.filter((group) => !isActive(group))]
      .slice(0, MAX_GROUPS)
      .map(({ groupId }) => groupId);
  }

  async #facts(cluster: ClusterFacts, groups: readonly ExaminedGroup[], patience?: Patience): Promise<Facts> {
    const { terminal, inside } = this.#options;
    const evidence = await this.#observer.evidence(this.#client, groups, patience ?? { timeoutMs: QUESTION_MS });
    const similar = new Map<string, string | undefined>();
    return {
      nowMs: this.#client.environment.clock.nowMs(),
      terminal,
      cluster,
      groups,
      evidence,
      verdicts: new Map(evidence.map((it) => [it.groupId, verdictOf(it, terminal)])),
      inside,
      similarTopic: (name) => {
        if (!similar.has(name) && similar.size < MAX_SIMILAR_TOPICS) {
          similar.set(name, similarName(name, cluster.topics.keys()));
        }
        return similar.get(name);
      },
    };
  }
}

/** The healthy states of the rules that had all that they need. */
function checkableStates({ cluster, inside, evidence }: Facts, hidden: Hidden | undefined): string[] {
  const { quorum, logDirs, silent } = cluster;
  const seesTopics = hidden === undefined || (!hidden.isCluster && hidden.topicCount === 0);
  const has: Record<Need, boolean> = {
    metadata: seesTopics && (quorum === undefined || quorum.leader !== undefined),
    quorum: quorum?.leader !== undefined,
    disks: logDirs !== undefined,
    configs: hidden?.hasConfigs !== true,
    // The groups of a broker that does not answer are not known.
    groups: silent.size === 0 && seesTopics && (hidden?.groupCount ?? 0) === 0,
    history: evidence.every(({ account }) => account !== null),
    inside: inside !== undefined,
  };
  return RULES.flatMap(({ needs, healthy }) => (needs.every((need) => has[need]) ? (healthy ?? []) : []));
}

function isEmpty({ partitions }: ExaminedGroup, topic: string): boolean {
  return partitions.every((entry) => entry.topic !== topic || entry.log?.endOffset === 0);
}

/** The findings of all rules about a group. */
function findingsOf(group: ExaminedGroup, facts: Facts): Finding[] {
  return RULES.flatMap((rule) =>
    rule.notFor?.includes(group.groupType) ? [] : [...(rule.findInGroup?.(group, facts) ?? [])],
  );
}

/** Adds the findings that only brokers know. Several brokers may tell the same. */
export function withInsideFindings(findings: readonly Finding[], ofBrokers: readonly Finding[]): Finding[] {
  const all = [...findings];
  for (const finding of ofBrokers) {
    if (INSIDE_RULES.has(finding.rule) && !all.some(({ sentence }) => sentence === finding.sentence)) all.push(finding);
  }
  return all;
}

/** Problems first. Findings of one severity keep their order. */
export function sorted(findings: readonly Finding[]): Finding[] {
  return SEVERITIES.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

/** Replaces many findings of one rule by the first ones and a summary. */
function condensed(findings: readonly Finding[]): Finding[] {
  const byRule = groupBy(findings, ({ rule, severity }) => `${rule} ${severity}`);
  return [...byRule.values()].flatMap((similar) => {
    const [first] = similar;
    if (first === undefined || similar.length <= MAX_SIMILAR) return similar;
    const others = similar.slice(MAX_SIMILAR - 1);
    const names = [...new Set(others.flatMap(({ about }) => about.group ?? about.topic ?? []))];
    const summary: Finding = {
      rule: first.rule,
      severity: first.severity,
      about: {},
      sentence: `There are ${others.length} more findings of the kind "${first.rule}". They are shown when the others are mended.`,
      evidence: names.length === 0 ? [] : [`about ${listed(names, nameText)}`],
      command: null,
    };
    return [...similar.slice(0, MAX_SIMILAR - 1), summary];
  });
}
