/** Plays a scenario, and asks every front of ottla about its groups. */
import type { Diagnosis, Finding } from '../../../src/admin/doctor/types.ts';
import type { topicOverviewJson } from '../../../src/admin/inspect/overview/topics.ts';
import type { GroupStatus } from '../../../src/admin/inspect/status/types.ts';
import type { GroupDetail, GroupsEvent } from '../../../src/services/web-ui/api.ts';
import type { FlowEdge, FlowEvent } from '../../../src/services/web-ui/flow/api.ts';
import { EventReader } from '../../services/web-ui/event-reader.ts';
import { ottla } from '../../support/processes.ts';
import type { Stage } from './environment.ts';
import { described, falsehoodsIn, falsehoodsOf, gapsOf, statusAt } from './oracle.ts';
import { groupsOf, type Moment, play } from './recording.ts';
import { GROUP, type Problem, type Scenario } from './scenario.ts';

/** The time in which the verdict must come, and all fronts must agree. */
const PATIENCE_MS = 150_000;
const BETWEEN_LOOKS_MS = 5000;

/** The answers of all fronts about one group, by the name of the front. */
interface Look {
  readonly verdicts: Record<string, GroupStatus | null | undefined>;
  /** The problems and warnings, but those about other groups. */
  readonly alarms: Record<string, readonly Finding[]>;
  /** The sentences of all findings of `ottla doctor`, also of its notes. */
  readonly findings: readonly string[];
  readonly waitMessage: string;
  /** The edge in the screen Flow. It has only the words of a verdict. */
  readonly edge: FlowEdge | undefined;
  readonly exitCode: number | null;
}

/** A screen gets null while it loads. */
async function firstEvent<T>(url: string, name: string): Promise<T> {
  const reader = await EventReader.open(url);
  let event: T | null = null;
  while (event === null) event = await reader.next<T | null>(name);
  await reader.close();
  return event;
}

async function look({ kafka }: Stage, group: string): Promise<Look> {
  const options = ['--bootstrap-server', kafka.bootstrapServers, '--output', 'json'];
  const [doctor, topics, library, page, groups, detail, flow, waitMessage] = await Promise.all([
    ottla('ottla', ['doctor', ...options]),
    ottla('ottla', ['topics', ...options]),
    kafka.doctor(),
    fetch(`${kafka.url}/_/doctor`).then((response) => response.json() as Promise<Diagnosis>),
    firstEvent<GroupsEvent>(`${kafka.url}/_/groups/live`, 'groups'),
    firstEvent<GroupDetail>(`${kafka.url}/_/groups/${group}/live`, 'group'),
    firstEvent<FlowEvent>(`${kafka.url}/_/flow/live`, 'flow'),
    kafka.waitForGroup(group, { members: 99, timeoutMs: 500 }).then(() => 'the wait has succeeded', String),
  ]);
  const diagnosis = JSON.parse(doctor.stdout) as Diagnosis;
  const readers = (JSON.parse(topics.stdout) as ReturnType<typeof topicOverviewJson>[]).flatMap(({ readBy }) => readBy);
  const edge = flow.edges.find((candidate) => candidate.group === group);
  const alarmsOf = (findings: readonly Finding[]): Finding[] =>
    findings.filter(({ severity, about }) => severity !== 'note' && (about.group ?? group) === group);
  return {
    verdicts: {
      'ottla doctor': diagnosis.verdicts?.find((verdict) => verdict.group === group),
      'ottla topics': readers.find((reader) => reader.group === group)?.verdict,
      'the screen Groups': groups.groups.find(({ groupId }) => groupId === group)?.verdict,
      'the screen of the group': detail.verdict,
    },
    alarms: {
      'ottla doctor': alarmsOf(diagnosis.findings),
      'doctor()': alarmsOf(library),
      'the screen Doctor': alarmsOf(page.findings),
    },
    findings: diagnosis.findings.map(({ sentence }) => sentence),
    waitMessage,
    edge,
    exitCode: doctor.code,
  };
}

/** The fronts answer at different moments, so their times and counts differ. */
const wordsOf = (text: string): string => text.replace(/\d[\d,.]*\d|\d/g, 'N').toLowerCase();

function falsehoodsAt({ verdicts, alarms, edge }: Look, problem: Problem | undefined, finds?: string): string[] {
  const untrue = Object.entries(verdicts).flatMap(([front, verdict]) =>
    verdict ? falsehoodsOf(verdict, problem).map((falsehood) => `${front}: ${falsehood}: ${described(verdict)}`) : [],
  );
  if (problem !== undefined) return untrue;
  const isAlarmed = Boolean(edge?.stuck) || (edge?.verdict?.severity ?? 'note') !== 'note';
  return [
    ...untrue,
    ...Object.entries(alarms).flatMap(([front, found]) =>
      found.filter(({ rule }) => rule !== finds).map(({ sentence }) => `${front}: a false alarm: ${sentence}`),
    ),
    ...(isAlarmed ? [`the screen Flow: a false alarm: ${edge?.stuck ?? edge?.verdict?.sentence}`] : []),
  ];
}

/** Returns how the fronts differ from `ottla doctor`, and what they still lack. */
function disagreementsAt(
  { verdicts, alarms, findings: sentences, waitMessage, edge, exitCode }: Look,
  problem: Problem | undefined,
): string[] {
  const model = verdicts['ottla doctor'];
  if (!model) return ['ottla doctor has no verdict'];
  const words = wordsOf(model.sentence);
  const found: string[] = [];
  for (const [front, verdict] of Object.entries(verdicts)) {
    if (!verdict) found.push(`${front} has no verdict`);
    if (!verdict || problem === undefined) continue;
    const gaps = gapsOf(verdict, problem);
    if (wordsOf(verdict.label) !== wordsOf(model.label) || wordsOf(verdict.sentence) !== words)
      gaps.push('other words');
    if (gaps.length > 0) found.push(`${front}: ${gaps.join(', ')}: ${described(verdict)}`);
  }
  // A healthy group changes between its quiet verdicts faster than the fronts can be asked.
  if (problem === undefined) return found;
  // The doctor reports the skipped records of a verdict in a finding of their own.
  const [cause = '', skipped] = words.split(' it skipped ');
  if (skipped !== undefined && !sentences.some((sentence) => wordsOf(sentence).endsWith(` skipped ${skipped}`)))
    found.push('ottla doctor has no finding about the skipped records');
  for (const [front, findings] of Object.entries(alarms)) {
    // The doctor repeats this fact of the verdict under a rule of its own.
    const causes = findings.filter(({ rule }) => rule !== 'member-does-not-fetch' || model.notFetchingSinceMs === null);
    const said = causes.map(({ rule, severity, sentence }) => `${rule} ${severity} ${wordsOf(sentence)}`).join(' + ');
    if (said !== `${model.rule} ${model.severity} ${cause}`) found.push(`${front} finds: ${said}`);
  }
  if (!wordsOf(waitMessage).includes(words)) found.push(`the wait says: ${waitMessage}`);
  if (edge?.verdict?.kind !== model.kind || wordsOf(edge.verdict.sentence) !== words) {
    found.push(`the screen Flow says: ${edge?.verdict?.sentence}`);
  }
  // A group that falls behind still reads.
  if (model.kind !== 'falling-behind' && wordsOf(edge?.stuck ?? '') !== wordsOf(model.label)) {
    found.push(`the screen Flow shows as stuck: ${edge?.stuck}`);
  }
  if (exitCode !== (model.severity === 'problem' ? 1 : 0)) found.push(`ottla doctor ends with ${exitCode}`);
  return found.length === 0 ? [] : [...found, `ottla doctor says: ${model.sentence}`];
}

/** Runs the command of a verdict. No name in a scenario needs quotes. */
async function failuresOf(command: string | null | undefined): Promise<string[]> {
  if (!command) return ['the verdict offers no command'];
  const { code, stderr } = await ottla('ottla', command.split(' ').slice(1));
  return code === 0 ? [] : [`${command} ends with ${code}: ${stderr}`];
}

/** Watches a healthy scenario for its whole time, and an unhealthy one until all fronts name the problem. Returns the complaints. */
export async function playLive(scenario: Scenario): Promise<string[]> {
  const complaints = new Set<string>();
  let disagreements: string[] = [];
  let offered: string | null | undefined;
  let storyLength = 0;

  async function watch(stage: Stage, moments: readonly Moment[]): Promise<void> {
    const startMs = performance.now();
    const isWithin = (ms: number): boolean => performance.now() - startMs < ms;
    const isNamed = (problem: Problem): boolean => {
      const last = moments.findLast(({ group }) => group === GROUP);
      return last !== undefined && gapsOf(statusAt(last), problem).length === 0;
    };
    // A look starts two processes. So the first one waits until the evidence shows the problem.
    while (scenario.problem !== undefined && !isNamed(scenario.problem) && isWithin(PATIENCE_MS)) await stage.pass(500);
    for (;;) {
      disagreements = [];
      for (const group of groupsOf(scenario)) {
        const problem = group === GROUP ? scenario.problem : undefined;
        const answers = await look(stage, group);
        if (problem !== undefined) offered = answers.verdicts['ottla doctor']?.command;
        for (const falsehood of falsehoodsAt(answers, problem, group === GROUP ? scenario.finds : undefined))
          complaints.add(falsehood);
        disagreements.push(...disagreementsAt(answers, problem));
      }
      stage.check();
      const isOver = scenario.problem !== undefined || !isWithin(scenario.seconds * 1000);
      if ((isOver && disagreements.length === 0) || !isWithin(PATIENCE_MS)) return;
      await stage.pass(isOver ? 1000 : BETWEEN_LOOKS_MS);
    }
  }

  const moments = await play(scenario, async (stage, sofar) => {
    await watch(stage, sofar);
    // The command may end the problem.
    storyLength = sofar.length;
    if (scenario.problem !== undefined) for (const failure of await failuresOf(offered)) complaints.add(failure);
  });
  return [...falsehoodsIn(scenario, moments.slice(0, storyLength)), ...complaints, ...disagreements];
}
