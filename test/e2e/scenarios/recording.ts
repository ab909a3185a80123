/** A recording has the evidence of each second of a scenario. It holds no status. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import type { GroupEvidence } from '../../../src/admin/inspect/status/types.ts';
import { repository } from '../../support/processes.ts';
import { Stage } from './environment.ts';
import { BYSTANDER, GROUP, type Scenario } from './scenario.ts';

export const RECORDINGS = join(repository, 'test/e2e/scenarios/recordings');

export interface Moment {
  readonly second: number;
  readonly group: string;
  /** True once the problem has begun. The recordings store this name. */
  readonly isTroubled: boolean;
  readonly evidence: GroupEvidence;
}

export const groupsOf = (scenario: Scenario): string[] => (scenario.hasBystander ? [GROUP, BYSTANDER] : [GROUP]);

const pathOf = (scenario: Scenario): string => join(RECORDINGS, `${scenario.name}.json.br`);

export function readRecording(scenario: Scenario): Moment[] {
  return JSON.parse(brotliDecompressSync(readFileSync(pathOf(scenario))).toString()) as Moment[];
}

export function writeRecording(scenario: Scenario, moments: readonly Moment[]): void {
  writeFileSync(pathOf(scenario), brotliCompressSync(JSON.stringify(moments)));
}

/** Returns undefined while the group does not exist. */
async function evidenceOf(stage: Stage, group: string): Promise<GroupEvidence | undefined> {
  const response = await fetch(`${stage.kafka.url}/_/doctor/groups/${group}/evidence`);
  const text = await response.text();
  if (!response.ok) throw new Error(`the evidence of ${group} is rejected: ${text}`);
  return (JSON.parse(text) as GroupEvidence | null) ?? undefined;
}

/** Runs the script of a scenario, and then `watch`. Returns the evidence of each second of both. */
export async function play(
  scenario: Scenario,
  watch: (stage: Stage, moments: readonly Moment[]) => Promise<void>,
): Promise<Moment[]> {
  const stage = await Stage.open(scenario);
  const moments: Moment[] = [];
  const startMs = performance.now();
  try {
    stage.repeat(1000, async () => {
      for (const group of groupsOf(scenario)) {
        const evidence = await evidenceOf(stage, group);
        const second = Math.round((performance.now() - startMs) / 1000);
        if (evidence !== undefined) moments.push({ second, group, isTroubled: stage.isUnhealthy, evidence });
      }
    });
    await scenario.script(stage);
    await watch(stage, moments);
    stage.check();
    if (scenario.problem === undefined && stage.handledCount === 0) throw new Error('no record was handled');
    // The end kills the applications, which is no part of the scenario.
    return [...moments];
  } finally {
    await stage.end();
  }
}
