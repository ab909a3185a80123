/** The steps that start nodes. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { ProcessResult } from '../../../../support/processes.ts';
import { hasFreshSeeds } from '../../../../support/seeds.ts';
import { LIVE_RELEASES, PREVIOUS_RELEASE, RELEASES } from '../../../releases/builds.ts';
import { BOB_PASSWORDS, emptyData, isLive, isMissing, type ModelInstance, type Plan } from '../model.ts';
import type { Run, Step } from '../run.ts';
import { CLASSIC, DEFAULT_CLUSTER, type Setup, variablesOf } from '../setups.ts';
import { expectFailure, expectStopped, expectSuccess, runAction, runComplete, writeFiles } from './commands.ts';

/** Expects an error that names the holder of the port. For the port of a stopped node, its advice must work. */
async function expectPortError(run: Run, result: ProcessResult, holder: ModelInstance): Promise<void> {
  expectFailure(result, holder.name);
  if (holder.state !== 'degraded' || holder.setup.family !== 'cluster') return;
  // A second broker also needs the port of the running node, and either port may be reported.
  if (result.stderr.includes(`port ${holder.port + 1} `)) return;
  expect(result.stderr).toContain('ottla cluster start 1');
  await run.check();
  const [advice = ''] = /ottla cluster start 1(?: --name \w+| --data-dir \S+)?/.exec(result.stderr) ?? [];
  expectSuccess(await run.machine.run([advice.split(' ')]));
  run.model.start(holder);
}

function choosePlan(run: Run, setup: Setup): Plan {
  return {
    setup,
    port: run.chooseValue(run.ports),
    project: join(run.machine.root, setup.label),
    directory: join(run.machine.diskOf(setup.label), 'kafka'),
    security: run.choose(setup.hasSecurityFlags ? ['plaintext', 'sasl', 'tls'] : ['plaintext', 'sasl']),
    allowsControl: setup.family !== 'scripts' && run.chooseValue({ 'no control': false, '--allow-control': true }),
    configValue: 100_000_000 + 1000 * run.model.clusterIds.size,
  };
}

/** Only the full run and the soak build all releases. Elsewhere the previous one stands in, and is chosen as often as they all are. */
function runnable(version: string): string {
  return hasFreshSeeds() || LIVE_RELEASES.includes(version) ? version : PREVIOUS_RELEASE;
}

export const create: Step<Setup> = async (run, setup) => {
  const { model, machine } = run;
  if (model.instances.has(setup)) return false;
  const plan = choosePlan(run, setup);
  const holder = model.portHolder(plan);
  // Its first command would succeed, and leave a controller without brokers.
  if (holder !== undefined && setup === CLASSIC) return false;
  // Earlier releases have other rules for ports and the selection, and 0.5.0 forgets all missing instances.
  const earlier =
    (holder ?? model.selected ?? model.all.find(isMissing)) ? [] : RELEASES.slice(RELEASES.indexOf(setup.since));
  const build = run.choose(['today', ...earlier.flatMap((version) => ['today', runnable(version)])]);
  const release = build === 'today' ? undefined : build;
  mkdirSync(machine.diskOf(setup.label), { recursive: true });
  writeFiles(plan);
  const result = await runComplete(run, plan, release);
  const bypassed = setup === DEFAULT_CLUSTER && model.selected?.setup.family === 'cluster' ? model.selected : undefined;
  // `ottla cluster` might mean the selected cluster. `ottla start --brokers` always means the default one.
  if (bypassed !== undefined && result.isClusterCommand) {
    expectFailure(result, `"${bypassed.name}" is selected`);
  } else if (holder !== undefined) {
    await expectPortError(run, result, holder);
  } else {
    expectSuccess(result);
    if (bypassed !== undefined) expect(result.stderr).toContain(`Commands use "${bypassed.name}"`);
    const rows = await machine.ps();
    const row = rows.find(({ name }) => !model.all.some((it) => it.name === name)) ?? expect.unreachable('no new row');
    const name = setup.family === 'scripts' ? row.name : setup.label;
    if (setup.isInDataHome) plan.directory = row.dataDir;
    const instance: ModelInstance = {
      ...plan,
      ...emptyData(),
      name,
      state: 'stopped',
      pids: [],
      release,
      startOrder: 0,
      brokerStarts: [],
    };
    model.instances.set(setup, instance);
    model.start(instance);
    instance.release = release;
  }
  return true;
};

/** Starts a stopped instance with all its options. An explicit `--user` sets that password again. */
export const startWithOptions: Step = async (run, instance) => {
  const { model } = run;
  if (isLive(instance) || instance.state === 'unmounted' || model.portHolder(instance)) return false;
  expectSuccess(await runComplete(run, instance));
  await expectStopped(instance);
  model.start(instance);
  instance.bobPassword = BOB_PASSWORDS[0];
  return true;
};

/** Gives all configs a new value, which later starts must repeat. */
export const changeOptions: Step = async (run, instance) => {
  if (instance.state !== 'stopped' || run.model.portHolder(instance)) return false;
  instance.configValue++;
  writeFiles(instance);
  return startWithOptions(run, instance);
};

/** A complete command line replaces the options of a broker, with a notice. */
export const dropOption: Step = async (run, instance) => {
  const { setup, state, allowsControl, project } = instance;
  if (setup.family !== 'serve' || state !== 'stopped' || !allowsControl || run.model.portHolder(instance)) return false;
  instance.allowsControl = false;
  const commands = setup.complete(instance)['serve OPTIONS'] ?? [];
  const result = await run.machine.run(commands, { cwd: project, env: variablesOf(instance) });
  expectSuccess(result);
  expect(result.stderr).toContain('--allow-control');
  run.model.start(instance);
  instance.bobPassword = BOB_PASSWORDS[0];
  return true;
};

/** A name is free for another `--data-dir` after its directory was deleted. */
export const reuseName: Step = async (run, instance) => {
  const { setup, state } = instance;
  if (state !== 'deleted' || setup.isInDataHome || setup.family === 'scripts') return false;
  if (run.model.portHolder(instance)) return false;
  instance.directory += '-new';
  return startWithOptions(run, instance);
};

/** 0.5.0 stored only a digest of a broker's variables. On Linux, its process still has them. */
function mayLackVariables({ release, setup, state }: ModelInstance): boolean {
  return release === '0.5.0' && setup.family === 'serve' && (state !== 'running' || process.platform !== 'linux');
}

/** Up to 0.6.0, the options of a cluster were only in its directory. */
export function mayLackOptions({ release, setup }: ModelInstance): boolean {
  return (release === '0.5.0' || release === '0.6.0') && (setup.family === 'cluster' || setup.family === 'compose');
}

async function startByName(run: Run, instance: ModelInstance, action: 'start' | 'restart'): Promise<boolean> {
  const { model, machine } = run;
  const { state, setup, directory } = instance;
  const holder = model.portHolder(instance);
  let result = await runAction(run, instance, action);
  if (state === 'unmounted') {
    expect([result.code, existsSync(machine.diskOf(setup.label))]).toEqual([1, false]);
    return true;
  }
  if (result.code !== 0 && mayLackVariables(instance) && result.stderr.includes('KAFKA_')) {
    if (state !== 'deleted') await run.check();
    result = await runAction(run, instance, action, variablesOf(instance));
  }
  if (state === 'deleted' && (setup.family === 'compose' || (result.code !== 0 && mayLackOptions(instance)))) {
    expectFailure(result, new RegExp([`${setup.family} up`, holder?.name ?? []].flat().join('|')));
    expect(existsSync(directory), 'the failed start has created the directory').toBe(false);
    await startWithOptions(run, instance);
  } else if (holder !== undefined) {
    await expectPortError(run, result, holder);
  } else {
    expectSuccess(result);
    const wasLive = isLive(instance);
    if (action === 'restart' || state === 'deleted') await expectStopped(instance);
    if (action === 'restart' && wasLive) model.restart(instance);
    else model.start(instance);
  }
  return true;
}

export const start: Step = (run, instance) => startByName(run, instance, 'start');
export const restart: Step = (run, instance) => startByName(run, instance, 'restart');

/** One step of a rolling restart. */
export const restartNode: Step = async (run, instance) => {
  const { model, machine } = run;
  const { setup, state, name, project } = instance;
  if (state !== 'running' || (setup.family !== 'cluster' && setup.family !== 'compose')) return false;
  const id = run.chooseValue({ 'node 1': 1, 'node 2': 2 });
  const target =
    setup.family === 'compose' ? [`kafka-${id}`] : [`${id}`, ...(setup.isInDataHome ? [] : ['--name', name])];
  const before = await machine.nodes(['status', name]);
  const result = await machine.run([['ottla', setup.family, 'restart', ...target]], { cwd: project });
  expectSuccess(result);
  if (setup === DEFAULT_CLUSTER && (model.selected ?? instance) !== instance)
    expect(result.stderr).toContain('Using "cluster"');
  expect(await machine.nodes(['status', name])).toEqual(
    before.map((node) => (node.id === id ? expect.not.objectContaining({ pid: node.pid }) : node)),
  );
  model.startBroker(instance, id);
  instance.pids = undefined;
  return true;
};
