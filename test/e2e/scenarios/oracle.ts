/** Holds statuses against the truth of a scenario. Each function returns its complaints in words. */

import { groupStatusOf } from '../../../src/admin/inspect/status/group-status.ts';
import type { GroupStatus } from '../../../src/admin/inspect/status/types.ts';
import type { Moment } from './recording.ts';
import { GROUP, type Problem, type Scenario, TOPIC } from './scenario.ts';

/** These kinds accuse an application, also in a note. */
const ACCUSING_KINDS: readonly GroupStatus['kind'][] = ['standing', 'crashing', 'dead', 'falling-behind'];
/** A status must be right for this many moments at the end, so that it is not right by chance. */
const LAST_MOMENTS = 5;

const TERMINAL = { command: 'ottla', bootstrapServers: 'localhost:9092' };

export const statusAt = ({ evidence }: Moment): GroupStatus => groupStatusOf(evidence, TERMINAL);

const isQuiet = ({ severity, kind }: GroupStatus): boolean => severity === 'note' && !ACCUSING_KINDS.includes(kind);

function isRightPlace({ place }: GroupStatus, problem: Problem): boolean {
  const { partition, offset } = problem.place ?? {};
  return place?.topic === TOPIC && place.partition === partition && place.offset === offset;
}

/** Returns what a status says that is not true. `problem` is undefined while all is well. */
export function falsehoodsOf(status: GroupStatus, problem: Problem | undefined): string[] {
  if (isQuiet(status)) return [];
  if (problem === undefined) return ['a false alarm'];
  if (!problem.kinds.includes(status.kind)) return problem.passing?.includes(status.kind) ? [] : ['a wrong cause'];
  const isWrongPlace = problem.place !== undefined && status.place !== null && !isRightPlace(status, problem);
  const isWrongClient = problem.client !== undefined && status.client !== null && status.client !== problem.client;
  return [...(isWrongPlace ? ['a wrong place'] : []), ...(isWrongClient ? ['a wrong client'] : [])];
}

/** Returns what a status still lacks to name the problem. */
export function gapsOf(status: GroupStatus, problem: Problem): string[] {
  if (!problem.kinds.includes(status.kind)) return [`not ${problem.kinds.join(' or ')}`];
  const gaps: string[] = [];
  if (status.severity === 'note') gaps.push('only a note');
  if (problem.place !== undefined && !problem.mayLackPlace && status.place === null) gaps.push('no place');
  if (problem.client !== undefined && status.client === null) gaps.push('no client');
  if (!status.sentence.includes(problem.mentions ?? '')) gaps.push(`no word of ${problem.mentions}`);
  return gaps;
}

export const described = ({ kind, severity, client, place, sentence }: GroupStatus): string =>
  `${kind}, ${severity}, client ${client}, place ${place && `${place.topic}-${place.partition} at ${place.offset}`}: ${sentence}`;

/** Complains of each untrue status. A complaint that lasts is made once, with its first and last second. */
export function falsehoodsIn(scenario: Scenario, moments: readonly Moment[]): string[] {
  const found = new Map<string, { first: Moment; lastSecond: number }>();
  for (const moment of moments) {
    const status = statusAt(moment);
    const problem = moment.group === GROUP && moment.isTroubled ? scenario.problem : undefined;
    for (const falsehood of falsehoodsOf(status, problem)) {
      const complaint = `${falsehood} (${status.kind}) for ${moment.group}`;
      found.set(complaint, { first: found.get(complaint)?.first ?? moment, lastSecond: moment.second });
    }
  }
  return [...found].map(
    ([complaint, { first, lastSecond }]) =>
      `${complaint} in the seconds ${first.second} to ${lastSecond}: ${described(statusAt(first))}`,
  );
}

/** Checks a whole recording: nothing untrue at any moment, and the problem named at the end. */
export function checkRecording(scenario: Scenario, moments: readonly Moment[]): string[] {
  const { problem } = scenario;
  const last = moments.filter(({ group }) => group === GROUP).slice(-LAST_MOMENTS);
  if (last.length < LAST_MOMENTS) return ['the recording is too short'];
  const gaps = last.flatMap((moment) => {
    const status = statusAt(moment);
    const missing = problem === undefined ? [] : gapsOf(status, problem);
    return missing.length === 0 ? [] : `${missing.join(', ')} in the second ${moment.second}: ${described(status)}`;
  });
  return [...falsehoodsIn(scenario, moments), ...gaps.slice(-1)];
}
