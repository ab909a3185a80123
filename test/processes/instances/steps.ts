/** The steps of the model-based test. Each runs commands, checks their results against the model, and updates the model. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Random } from '../../../src/base/random.ts';
import { type Finished, removeFolder } from '../../support/processes.ts';
import type { Machine } from './machine.ts';
import { DEFAULT_CLUSTER, type Model, type ModelInstance } from './model.ts';

export interface Run {
  readonly model: Model;
  readonly machine: Machine;
  readonly random: Random;
  /** There are fewer ports than names, so ports are reused. */
  readonly ports: readonly number[];
  readonly stepNumber: number;
}

/** Resolves to the case that was tried, or to undefined when the step is not possible in this state. */
type Step = (run: Run) => Promise<string | undefined>;

const KINDS = { alpha: 'broker', beta: 'broker', gamma: 'cluster', [DEFAULT_CLUSTER]: 'cluster' } as const;

const pick = <T>(random: Random, items: readonly T[]): T | undefined => items[random.int(items.length)];
const succeeded = ({ code }: Finished): void => expect(code).toBe(0);

/** Expects a failure whose message names an instance. */
function failedNaming({ code, stderr }: Finished, name: string): void {
  expect([code, stderr]).toEqual([1, expect.stringContaining(name)]);
}

const create: Step = async ({ model, machine, random, ports, stepNumber }) => {
  const [name, kind] =
    pick(
      random,
      Object.entries(KINDS).filter(([it]) => !model.instances.has(it)),
    ) ?? [];
  const port = pick(random, ports);
  if (name === undefined || kind === undefined || port === undefined) return undefined;
  mkdirSync(machine.diskOf(name), { recursive: true });
  const command = kind === 'broker' ? ['serve'] : ['cluster', 'start', '--brokers', '2'];
  const options = name === DEFAULT_CLUSTER ? [] : ['--name', name, '--data-dir', machine.dataDirOf(name)];
  const result = await machine.run(...command, '-d', '--port', String(port), ...options);
  const selected = model.instances.get(model.selected ?? '');
  if (name === DEFAULT_CLUSTER && selected?.kind === 'cluster') {
    failedNaming(result, `"${selected.name}" is selected`);
    return 'create the default cluster while another is selected';
  }
  const holder = model.holderOf(port);
  if (holder !== undefined) {
    failedNaming(result, holder.name);
    return 'create on a busy port';
  }
  succeeded(result);
  const clusterId = (await machine.ps()).find((row) => row.name === name)?.clusterId ?? expect.unreachable();
  model.instances.set(name, {
    name,
    kind,
    port,
    clusterId,
    topics: new Set(),
    state: 'running',
    startedAtStep: stepNumber,
  });
  return model.all.some((other) => other.name !== name && other.port === port) ? 'reuse a port' : `create a ${kind}`;
};

const start: Step = async ({ model, machine, random, stepNumber }) => {
  const instance = pick(random, model.all);
  if (instance === undefined) return undefined;
  const { name, port, state } = instance;
  const verb = pick(random, ['start', 'start', 'restart']) ?? '';
  const result = await machine.run(verb, name);
  const holder = model.holderOf(port) ?? instance;
  if (state === 'missing') {
    expect([result.code, existsSync(machine.diskOf(name))]).toEqual([1, false]);
    return 'start without the directory';
  }
  if (holder !== instance) {
    failedNaming(result, holder.name);
    return 'start on a busy port';
  }
  succeeded(result);
  if (state === 'stopped' || verb === 'restart')
    Object.assign(instance, { state: 'running', startedAtStep: stepNumber });
  return state === 'running' ? `${verb} a running one` : 'start';
};

const stop: Step = async ({ model, machine, random }) => {
  const instance = pick(random, model.inState('running'));
  if (instance === undefined) return undefined;
  const isAll = random.int(4) === 0;
  succeeded(await machine.run('stop', isAll ? '--all' : instance.name));
  for (const stopped of isAll ? model.inState('running') : [instance]) stopped.state = 'stopped';
  return isAll ? 'stop all' : 'stop';
};

/** A lifecycle command without a name never reaches another instance than the selected one. */
const stopWithoutName: Step = async ({ model, machine }) => {
  const [only, ...others] = model.inState('running');
  if (only === undefined || others.length > 0) return undefined;
  const result = await machine.run('stop');
  if ((model.selected ?? only.name) !== only.name) {
    failedNaming(result, model.selected ?? '');
    return 'stop while another is selected';
  }
  succeeded(result);
  if (model.all.length > 1 && model.selected === undefined) expect(result.stderr).toContain(only.name);
  only.state = 'stopped';
  return 'stop without a name';
};

const kill: Step = async ({ model, machine, random }) => {
  const instance = pick(random, model.inState('running'));
  if (instance === undefined) return undefined;
  await machine.kill(instance);
  instance.state = 'stopped';
  return 'kill';
};

const cleanTemporaryDirectories: Step = async ({ machine }) => {
  for (const shell of [0, 1]) removeFolder(machine.temporaryDirectory(shell));
  machine.history.push('clean the temporary directories');
  return 'clean TMPDIR';
};

const moveDisk: Step = async ({ model, machine, random }) => {
  const instance = pick(random, [...model.inState('stopped'), ...model.inState('missing')]);
  if (instance === undefined || instance.name === DEFAULT_CLUSTER) return undefined;
  const [mounted, away] = [machine.diskOf(instance.name), `${machine.diskOf(instance.name)}-away`];
  const isAway = instance.state === 'missing';
  renameSync(isAway ? away : mounted, isAway ? mounted : away);
  instance.state = isAway ? 'stopped' : 'missing';
  machine.history.push(`${instance.name} is ${instance.state}`);
  return isAway ? 'the directory returns' : 'the directory is away';
};

const select: Step = async ({ model, machine, random }) => {
  if (model.all.length === 0) return undefined;
  model.selected = model.selected !== undefined && random.int(2) === 0 ? undefined : pick(random, model.all)?.name;
  succeeded(await machine.run('profile', 'use', model.selected ?? '--none'));
  return 'select';
};

/** Creates a topic that the target lacks, or deletes one that it has. All instances share three names. */
const change: Step = async ({ model, machine, random }) => {
  const named = random.int(2) === 0 ? pick(random, model.all) : undefined;
  const target = named ?? model.defaultTarget;
  // The command would go to localhost:9092, which is not the test's.
  if (target === undefined) return undefined;
  const topic = `topic-${random.int(3)}`;
  const isDeletion = target.topics.has(topic);
  const options = named === undefined ? [] : ['--profile', named.name];
  const result = await machine.run('topics', isDeletion ? 'delete' : 'create', topic, ...options);
  if (target.state !== 'running') {
    failedNaming(result, target.name);
    return model.holderOf(target.port) === undefined ? 'change a stopped one' : 'change one whose port is taken';
  }
  succeeded(result);
  if (!target.topics.delete(topic)) target.topics.add(topic);
  if (!isDeletion || named !== undefined || model.all.length === 1) return 'change';
  expect(result.stderr).toContain(target.name);
  return 'delete without a name';
};

async function forget({ model, machine }: Run, { name }: ModelInstance): Promise<void> {
  model.instances.delete(name);
  for (const path of [machine.dataDirOf(name), machine.diskOf(name), `${machine.diskOf(name)}-away`])
    removeFolder(path);
  if (model.selected !== name) return;
  succeeded(await machine.run('profile', 'use', '--none'));
  model.selected = undefined;
}

const purge: Step = async (run) => {
  const { model, machine, random } = run;
  const instance = pick(random, model.all);
  if (instance === undefined) return undefined;
  const { name, kind, state } = instance;
  const usersFile = join(machine.dataDirOf(name), 'backup-1', 'notes.txt');
  if (state !== 'missing') {
    mkdirSync(join(usersFile, '..'));
    writeFileSync(usersFile, 'mine');
  }
  const words =
    kind === 'cluster' && state !== 'missing' && random.int(2) === 0 ? ['cluster', 'purge', '--name'] : ['purge'];
  succeeded(await machine.run(...words, name, '--yes'));
  if (state !== 'missing') expect(readFileSync(usersFile, 'utf8')).toBe('mine');
  await forget(run, instance);
  return 'purge';
};

/** The default cluster stays while another instance is selected. */
const purgeWithoutName: Step = async ({ model, machine }) => {
  if (model.selected === undefined || model.selected === DEFAULT_CLUSTER || !model.instances.has(DEFAULT_CLUSTER))
    return undefined;
  failedNaming(await machine.run('cluster', 'purge', '--yes'), model.selected);
  return 'purge while another is selected';
};

/** A step is listed as often as it should happen. */
export const STEPS: readonly Step[] = [
  ...[
    create,
    create,
    create,
    start,
    start,
    start,
    stop,
    stopWithoutName,
    stopWithoutName,
    kill,
    cleanTemporaryDirectories,
  ],
  ...[
    moveDisk,
    moveDisk,
    select,
    select,
    change,
    change,
    change,
    change,
    change,
    change,
    purge,
    purgeWithoutName,
    purgeWithoutName,
  ],
];
