/** One sequence of steps on one machine. A seed or a script makes its choices. */
import { expect } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { freePort } from '../../../support/processes.ts';
import { createBystander } from './bystander.ts';
import { checkAsClient } from './client-checks.ts';
import { Machine } from './machine.ts';
import { isMissing, Model, type ModelInstance } from './model.ts';
import type { Setup } from './setups.ts';

/** Runs commands, checks their results, and updates the model. Resolves to false, without a change, when the state does not allow it. */
export type Step<Target = ModelInstance> = (run: Run, target: Target) => Promise<boolean>;

/** Returns the index of one option. */
type Chooser = (options: readonly string[]) => number;

function liveNodeCount({ state, setup }: ModelInstance): number {
  if (state === 'degraded') return setup.nodeCount - 1;
  return state === 'running' ? setup.nodeCount : 0;
}

function expectedRow(instance: ModelInstance): object {
  const { name, setup, port, clusterId = expect.any(String) } = instance;
  const running = liveNodeCount(instance);
  const row = { name, kind: setup.kind, running, isMissing: isMissing(instance) };
  if (row.isMissing) return { ...row, state: 'missing' };
  const bootstrapServers = expect.stringContaining(`:${port}`);
  return { ...row, state: running > 0 ? 'running' : 'stopped', clusterId, bootstrapServers };
}

export class Run {
  readonly model = new Model();
  readonly machine: Machine;
  /** There are fewer ports than setups, so ports are reused. */
  readonly ports: Readonly<Record<string, number>>;
  readonly #chooser: Chooser;
  #choices: string[] = [];

  private constructor(seed: number, ports: Run['ports'], chooser: Chooser) {
    this.machine = new Machine(seededRandom(seed));
    this.ports = ports;
    this.#chooser = chooser;
  }

  static async create(seed: number, chooser: Chooser): Promise<Run> {
    const ports = { 'port A': await freePort(), 'port B': await freePort(), 'port C': await freePort() };
    const run = new Run(seed, ports, chooser);
    await createBystander(run);
    await run.check();
    return run;
  }

  /** The first option is the default of scripts. An option is listed as often as it should happen. */
  choose<const T extends string>(options: readonly T[]): T {
    const choice = options[this.#chooser(options)] ?? expect.unreachable();
    this.#choices.push(choice);
    return choice;
  }

  chooseValue<T>(options: Readonly<Record<string, T>>): T {
    return options[this.choose(Object.keys(options))] ?? expect.unreachable();
  }

  /** Takes a step, and checks all instances. A failure lists the steps so far as the lines of a script. */
  async take(name: string, step: Step<Setup>, setup: Setup): Promise<boolean> {
    const { history, root } = this.machine;
    const position = history.length;
    this.#choices = [];
    const record = (): unknown => history.splice(position, 0, [`${setup.label}: ${name}`, ...this.#choices].join(', '));
    try {
      if (!(await step(this, setup))) return false;
      await this.check();
      record();
      return true;
    } catch (error) {
      record();
      const lines = history.filter((line, i) => !line.startsWith(' ') || i > position - 8);
      throw new Error(`${error}\nafter:\n${lines.join('\n').replaceAll(root, '~')}`, { cause: error });
    }
  }

  /** Compares `ps`, `status` and the brokers themselves with the model. */
  async check(): Promise<void> {
    const { model, machine } = this;
    const rows = await machine.ps();
    expect(rows, 'ottla ps').toMatchObject(model.all.map(expectedRow));
    for (const instance of model.live) {
      const { name, setup } = instance;
      if (instance.clusterId === undefined) {
        instance.clusterId = rows.find((row) => row.name === name)?.clusterId ?? expect.unreachable();
        // The nodes of a KRaft file derive their cluster id from the voters.
        if (setup.label !== 'kraft') expect(model.clusterIds, 'earlier ids').not.toContain(instance.clusterId);
        model.clusterIds.add(instance.clusterId);
      }
      const nodes = (await machine.nodes(['status', name])).filter(({ state }) => state === 'running');
      const pids = nodes.flatMap(({ pid }) => pid ?? []).sort();
      instance.pids ??= pids;
      expect(pids, `the processes of ${name}`).toEqual(instance.pids);
      expect(pids, `the processes of ${name}`).toHaveLength(liveNodeCount(instance));
      if (instance.state === 'running') await checkAsClient(instance);
    }
    await this.checkTarget();
  }

  /** Compares the mark in `ps` and the instance of `status` with the model's default target. */
  async checkTarget(): Promise<void> {
    const { name } = this.model.defaultTarget ?? expect.unreachable();
    expect(await this.machine.markedInstances(), 'the target in ottla ps').toEqual([name]);
    const { stdout } = await this.machine.call(['status', '--json']);
    expect(JSON.parse(stdout), 'ottla status').toMatchObject({ name });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.machine.close(this.model.all.flatMap(({ pids }) => pids ?? []));
  }
}
