/** Runs the equivalent commands of an instance, and checks what all of them have in common. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { isPidInUse } from '../../../../../src/common/base/system/processes/process-identity.ts';
import type { ProcessResult } from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';
import { isLive, type ModelInstance, type Plan } from '../model.ts';
import type { Run } from '../run.ts';
import { type Action, type Command, DEFAULT_CLUSTER, type Properties, variablesOf } from '../setups.ts';

export function expectSuccess({ code }: ProcessResult): void {
  expect(code, 'the exit code').toBe(0);
}

export function expectFailure({ code, stderr }: ProcessResult, message: string | RegExp): void {
  expect(code, 'the exit code').toBe(1);
  expect(stderr).toMatch(message);
}

export function writeFiles(plan: Plan, edits: Properties = {}): void {
  mkdirSync(plan.project, { recursive: true });
  for (const [name, text] of Object.entries(plan.setup.files(plan, edits)))
    writeFileSync(join(plan.project, name), text);
}

interface CompleteResult extends ProcessResult {
  /** True for a subcommand of `ottla cluster`. */
  readonly isClusterCommand: boolean;
}

/** Runs a command line with all options and variables. */
export async function runComplete(run: Run, plan: Plan, release?: string): Promise<CompleteResult> {
  const all = plan.setup.complete(plan);
  const commands = release === undefined ? run.chooseValue(all) : (Object.values(all)[0] ?? []);
  const result = await run.machine.run(commands, { cwd: plan.project, env: variablesOf(plan), release });
  return { ...result, isClusterCommand: commands[0]?.[1] === 'cluster' };
}

interface ActionResult extends ProcessResult {
  /** The selected instance, when the command means another one without naming it. */
  readonly bypassed: ModelInstance | undefined;
}

/** Runs `ottla ACTION NAME` or an equivalent, without the variables and, if possible, outside the directory of the first start. */
export async function runAction(
  run: Run,
  instance: ModelInstance,
  action: Action,
  env: NodeJS.ProcessEnv = {},
): Promise<ActionResult> {
  const { name, setup, project } = instance;
  const byName: readonly Command[] = [['ottla', action, name, ...(action === 'purge' ? ['--yes'] : [])]];
  const commands = run.chooseValue({ 'by name': byName, ...setup.equivalents(instance)[action] });
  const needsFiles = commands !== byName && (setup.family === 'compose' || setup.family === 'scripts');
  const result = await run.machine.run(commands, { env, ...(needsFiles && { cwd: project }) });
  const { selected } = run.model;
  const bypassed = setup === DEFAULT_CLUSTER && commands !== byName && selected !== instance ? selected : undefined;
  if (bypassed !== undefined && result.code === 0 && action !== 'start')
    expect(result.stderr).toContain('Using "cluster"');
  return { ...result, bypassed };
}

/** The id of an ended process stays in use until its parent has reaped it. */
export async function untilEnded(pids: readonly number[]): Promise<void> {
  await until(`the processes ${pids} are gone`, () => !pids.some(isPidInUse));
}

/** Expects the end of an instance's processes, and applies it to the model. */
export async function expectStopped(instance: ModelInstance): Promise<void> {
  await untilEnded(instance.pids ?? []);
  instance.pids = [];
  if (isLive(instance)) instance.state = 'stopped';
}
