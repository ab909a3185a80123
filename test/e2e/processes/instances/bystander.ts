/**
 * A broker in the same data home that no step means. It has the topic names of all other instances. It is part of the
 * model, so each check also verifies its process, configs, topics and records.
 */
import { join } from 'node:path';
import { freePort } from '../../../support/processes.ts';
import { emptyData, type ModelInstance, TOPICS } from './model.ts';
import type { Run } from './run.ts';
import { BYSTANDER, variablesOf } from './setups.ts';
import { expectSuccess, writeFiles } from './steps/commands.ts';

export async function createBystander({ model, machine }: Run): Promise<void> {
  const { label: name } = BYSTANDER;
  const bystander: ModelInstance = {
    ...emptyData(),
    name,
    setup: BYSTANDER,
    port: await freePort(),
    project: join(machine.root, name),
    directory: join(machine.dataHome, 'brokers', name),
    security: 'plaintext',
    allowsControl: false,
    configValue: 90_000_000,
    topics: new Set(TOPICS),
    state: 'stopped',
    pids: [],
    release: undefined,
    startOrder: 0,
    brokerStarts: [],
  };
  writeFiles(bystander);
  const [serve = []] = BYSTANDER.complete(bystander)['serve OPTIONS'] ?? [];
  const command = [...serve, ...TOPICS.flatMap((topic) => ['--topic', topic])];
  // The broker inherits only the variables of its command.
  const { PATH, XDG_CACHE_HOME, NODE_OPTIONS } = process.env;
  const env = { PATH, XDG_CACHE_HOME, NODE_OPTIONS, ...variablesOf(bystander) };
  expectSuccess(await machine.call(command.slice(1), { cwd: bystander.project, env }));
  model.instances.set(BYSTANDER, bystander);
  model.start(bystander);
}
