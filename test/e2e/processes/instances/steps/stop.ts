/** The steps that stop, suspend or remove nodes. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { removeTempDir } from '../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { isLive, isMissing, type ModelInstance, TOPICS } from '../model.ts';
import type { Run, Step } from '../run.ts';
import { BYSTANDER } from '../setups.ts';
import { expectFailure, expectStopped, expectSuccess, runAction, untilEnded } from './commands.ts';

export const stop: Step = async (run, instance) => {
  if (instance.pids?.length === 0) return false;
  const result = await runAction(run, instance, 'stop');
  // A node without its directory exits at its next write. Kafka's script then also exits with 1.
  const hasExited = instance.state === 'deleted' && /^No (kafka|zookeeper) server to stop\n$/.test(result.stdout);
  if (hasExited) expect(result.code).toBe(1);
  else expectSuccess(result);
  instance.isCleanlyStopped = instance.state === 'running';
  await expectStopped(instance);
  return true;
};

function bystanderOf({ model }: Run): ModelInstance {
  return model.instances.get(BYSTANDER) ?? expect.unreachable();
}

async function startBystander(run: Run): Promise<void> {
  expectSuccess(await run.machine.run([['ottla', 'start', BYSTANDER.label]]));
  run.model.start(bystanderOf(run));
}

/** This command also means the bystander, which must keep its records and configs. */
export const stopAll: Step = async (run, instance) => {
  if (!isLive(instance)) return false;
  expectSuccess(await run.machine.run([['ottla', 'stop', '--all']]));
  for (const each of run.model.live) await expectStopped(each);
  for (const each of run.model.all) each.isCleanlyStopped = !isMissing(each);
  await startBystander(run);
  return true;
};

/** `ottla stop` means the selected instance, even a stopped one. Otherwise it means the only running one, and names it. */
export const stopWithoutName: Step = async (run, instance) => {
  const { model, machine } = run;
  if (!isLive(instance)) return false;
  const first = await machine.run([['ottla', 'stop']]);
  if (model.selected !== undefined) {
    expectSuccess(first);
    await expectStopped(model.selected);
    return true;
  }
  expectFailure(first, 'missing instance name');
  if (model.live.length > 2) return true;
  await run.check();
  expectSuccess(await machine.run([['ottla', 'stop', BYSTANDER.label]]));
  await expectStopped(bystanderOf(run));
  const result = await machine.run([['ottla', 'stop']]);
  expectSuccess(result);
  expect(result.stderr).toContain(instance.name);
  await expectStopped(instance);
  await startBystander(run);
  return true;
};

export const kill: Step = async (_, instance) => {
  if (!isLive(instance)) return false;
  for (const pid of instance.pids ?? []) process.kill(pid, 'SIGKILL');
  await expectStopped(instance);
  return true;
};

/** When the current instance dies, a deletion goes to no other one, until the user dismisses it. */
export const crash: Step = async (run, instance) => {
  const { model, machine } = run;
  const isCurrent = model.defaultTarget === instance;
  if (!(await kill(run, instance))) return false;
  for (const topic of isCurrent ? TOPICS : [])
    expectFailure(
      await machine.call(['topics', 'delete', topic]),
      model.selected === instance ? 'is stopped' : /has died.*--profile/,
    );
  if (run.chooseValue({ 'leave it': false, 'dismiss it': true })) {
    expectSuccess(await machine.run([['ottla', 'stop', instance.name]]));
    instance.isCleanlyStopped = true;
  }
  return true;
};

async function pidOfBroker({ machine }: Run, { name }: ModelInstance, id: number): Promise<number> {
  return (await machine.nodes(['status', name])).find((node) => node.id === id)?.pid ?? expect.unreachable();
}

export const killFirstBroker: Step = async (run, instance) => {
  if (instance.state !== 'running' || instance.setup.brokerCount === 1) return false;
  const pid = await pidOfBroker(run, instance, 1);
  process.kill(pid, 'SIGKILL');
  await untilEnded([pid]);
  instance.pids = instance.pids?.filter((other) => other !== pid);
  instance.state = 'degraded';
  return true;
};

function filesBelow(directory: string): string[] {
  const entries = existsSync(directory) ? readdirSync(directory, { recursive: true, withFileTypes: true }) : [];
  return entries.filter((entry) => !entry.isDirectory()).map(({ name }) => name);
}

/** The processes, the entry and ottla's files go, and the user's file stays. */
export const purge: Step = async (run, instance) => {
  const { model, machine } = run;
  const { name, setup, directory } = instance;
  const hasNotes = !isMissing(instance) && run.chooseValue({ 'with notes': true, 'without notes': false });
  const notes = join(directory, 'backup-1', 'notes.txt');
  if (hasNotes) {
    mkdirSync(dirname(notes));
    writeFileSync(notes, 'mine');
  }
  const env = run.chooseValue({ 'free disk': {}, 'full disk': machine.fullDisk });
  const result = await runAction(run, instance, 'purge', env);
  if (result.bypassed === undefined) expectSuccess(result);
  else {
    expectFailure(result, result.bypassed.name);
    if (!isMissing(instance)) expect(filesBelow(directory)).toContain('partition.metadata');
    expectSuccess(await machine.run([['ottla', 'purge', name, '--yes']], { env }));
  }
  await expectStopped(instance);
  expect(filesBelow(directory), 'the remaining files').toEqual(hasNotes ? ['notes.txt'] : []);
  if (hasNotes) expect(readFileSync(notes, 'utf8')).toBe('mine');
  model.instances.delete(setup);
  for (const path of [directory, `${machine.diskOf(setup.label)}-away`]) removeTempDir(path);
  if (model.selected === instance) {
    expectSuccess(await machine.call(['profile', 'use', '--none']));
    model.selected = undefined;
  }
  return true;
};

/** Suspends nodes behind ottla's back, like `kill -STOP`. */
export const suspend: Step = async (run, instance) => {
  const { machine } = run;
  const { name, setup, state, project, pids = [] } = instance;
  if (state !== 'running' || IS_WINDOWS) return false;
  const paused = run.chooseValue({
    'all nodes': pids,
    'last broker': [await pidOfBroker(run, instance, setup.brokerCount)],
  });
  for (const pid of paused) process.kill(pid, 'SIGSTOP');
  const pausedIn = async (...words: string[]): Promise<unknown[]> => {
    const nodes = await machine.nodes(words, { cwd: project });
    return nodes.flatMap((node) => (node.state === 'paused' ? node.pid : [])).sort();
  };
  await expect.poll(() => pausedIn('status', name), { message: 'the paused nodes' }).toEqual(paused);
  if (setup.family === 'cluster') expect(await pausedIn('cluster', 'status', '--name', name)).toEqual(paused);
  if (setup.family === 'compose') expect(await pausedIn('compose', 'ps')).toEqual(paused);
  expect((await machine.ps()).find((row) => row.name === name)).toMatchObject({
    paused: paused.length,
    state: paused.length === pids.length ? 'paused' : 'running',
  });
  for (const words of [['ps'], ['status', name]]) expect((await machine.call(words)).stdout).toContain('paused');
  await run.checkTarget();
  const resume: Step = async () => paused.every((pid) => process.kill(pid, 'SIGCONT'));
  return run.chooseValue({ resume, stop, purge })(run, instance);
};
