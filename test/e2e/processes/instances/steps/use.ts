/** The steps that use an instance, and neither start nor stop it. */
import { expect } from 'vitest';
import { saslProperties } from '../../../../support/sasl-clients.ts';
import { ADMIN_PASSWORD, BOB_PASSWORDS, hasBob, isMissing, type ModelInstance, TOPICS } from '../model.ts';
import type { Step } from '../run.ts';
import { expectFailure, expectSuccess } from './commands.ts';

/** Selects an instance, or ends its selection. */
export const select: Step = async ({ model, machine }, instance) => {
  model.selected = model.selected === instance ? undefined : instance;
  expectSuccess(await machine.call(['profile', 'use', model.selected?.name ?? '--none']));
  return true;
};

/** ottla has no client settings for the users of a properties file. */
function credentialsFor({ setup, security }: ModelInstance): string[] {
  if (setup.family !== 'scripts' || security === 'plaintext') return [];
  const properties = { 'security.protocol': 'SASL_PLAINTEXT', ...saslProperties('admin', ADMIN_PASSWORD) };
  return Object.entries(properties).flatMap(([name, value]) => ['-X', `${name}=${value}`]);
}

/** Creates a topic that the instance lacks, or deletes one that it has. */
export const changeTopic: Step = async (run, instance) => {
  const { model, machine } = run;
  const { name, state, topics } = instance;
  if (state === 'degraded') return false;
  // Only a named or selected instance lends its credentials.
  const implicit = instance.security === 'plaintext' ? model.defaultTarget : model.selected;
  const mayBeUnnamed = implicit === instance && (model.selected === instance || !model.mayHaveDeadRival(instance));
  const isNamed = !mayBeUnnamed || run.chooseValue({ 'without a name': false, '--profile': true });
  const topic = run.choose(TOPICS);
  const isDeletion = topics.has(topic);
  const options = [...(isNamed ? ['--profile', name] : []), ...credentialsFor(instance)];
  const result = await machine.call(['topics', isDeletion ? 'delete' : 'create', topic, ...options]);
  if (state !== 'running') {
    expectFailure(result, name);
    return true;
  }
  const rival = isDeletion && !isNamed && model.selected === undefined ? model.targetIn070 : instance;
  if (rival !== instance) {
    for (const each of [name, rival?.name]) expectFailure(result, `--profile ${each}`);
    return true;
  }
  expectSuccess(result);
  if (!topics.delete(topic)) topics.add(topic);
  if (isDeletion && !isNamed) expect(result.stderr).toContain(name);
  return true;
};

export const changeUser: Step = async (run, instance) => {
  if (instance.state !== 'running' || !hasBob(instance) || instance.bobPassword === undefined) return false;
  const action = run.choose(['update', 'delete']);
  const env = { OTTLA_PASSWORD: BOB_PASSWORDS[1] };
  expectSuccess(await run.machine.call(['users', action, 'bob', '--profile', instance.name], { env }));
  instance.bobPassword = action === 'update' ? BOB_PASSWORDS[1] : undefined;
  return true;
};

/** Each start logs a line with its process id, or with its node id and the time, so no two of them are equal. */
export const readLogs: Step = async ({ machine }, instance) => {
  if (isMissing(instance)) return false;
  const result = await machine.call(['logs', instance.name, '--tail', 'all']);
  expectSuccess(result);
  const lines = result.stdout.split('\n').map((line) => line.replace(/^[\w -]+\| /, ''));
  const starts = lines.filter((line) => /ready.*(?:process |"pid":)\d|Kafka Server started/.test(line));
  expect(starts.length, result.stdout).toBeGreaterThanOrEqual(instance.setup.brokerCount);
  expect(starts).toEqual([...new Set(starts)]);
  return true;
};
