/**
 * Hints for changing the number of local brokers. Each has a command that can be pasted, and says what happens to the
 * existing topics.
 */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { attempt } from '../../base/errors.ts';
import { realDirectory } from '../../base/system/files/real-directory.ts';
import { isBroker } from '../../cluster/layout.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { DEFAULT_BROKER, DEFAULT_CLUSTER, isAlive, isEphemeral, titleOf } from '../../instances/instance.ts';
import { entriesOf } from '../../instances/instance-records.ts';
import { localInstances } from '../../instances/instances.ts';
import { profileNames, selectionOrigin } from '../../instances/profile-directory.ts';
import { syncInstances } from '../../instances/registry.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import { isAmong } from '../targeting/local-default.ts';
import { otherSelected, selectedInstance } from './choose-instance.ts';

const USUAL_ADDRESS = 'localhost:9092';

const brokerCountOf = (instance: LocalInstance): number => instance.nodes.filter(({ address }) => address).length;

function unusedName(wanted: string, all: readonly LocalInstance[], env: NodeJS.ProcessEnv): string {
  const taken = [...all.map(({ name }) => name), ...profileNames(env)].map((name) => name.toLowerCase());
  let name = wanted;
  for (let i = 2; taken.includes(name); i++) name = `${wanted}-${i}`;
  return name;
}

/** The instance that can take the place of `from`, with the command that starts it. It gets port 9092 only if that is free then. */
function replacementFor(from: LocalInstance, brokers: number, all: readonly LocalInstance[], env: NodeJS.ProcessEnv) {
  const others = all.filter(({ name }) => name !== from.name);
  const isHeld = (addresses: string, by: readonly LocalInstance[]): boolean =>
    by.some(({ isRunning, bootstrapServers }) => isRunning && bootstrapServers && isAmong(addresses, bootstrapServers));
  const usualName = brokers === 1 ? DEFAULT_BROKER : DEFAULT_CLUSTER;
  const ownName = brokers === 1 ? 'single' : `${DEFAULT_CLUSTER}-${brokers}`;
  const existing = others.find(
    (other) =>
      [usualName, ownName].includes(other.name) &&
      brokerCountOf(other) === brokers &&
      (other.isRunning || !isHeld(other.bootstrapServers ?? '', others)),
  );
  if (existing !== undefined) return { name: existing.name, line: existing.startCommand };
  const isUsual = isAmong(USUAL_ADDRESS, from.bootstrapServers ?? '') && all.every(({ name }) => name !== usualName);
  const name = isUsual ? usualName : unusedName(ownName, all, env);
  if (brokers === 1) return { name, line: isUsual ? 'ottla start' : `ottla serve -d --name ${name}` };
  return { name, line: `ottla cluster up -d --brokers ${brokers}${isUsual ? '' : ` --name ${name}`}` };
}

/**
 * The hint to stop an instance and start one with another number of brokers, so that later commands use the new one.
 */
export function replacementAdvice(from: LocalInstance, brokers: number, env: NodeJS.ProcessEnv): string {
  const all = localInstances(env);
  const { name, line } = replacementFor(from, brokers, all, env);
  const hasRival = all.some((other) => other.isRunning && other.name !== from.name && other.name !== name);
  const needsSelection = hasRival || selectedInstance(all, env) !== undefined;
  const steps = [`ottla stop ${from.name}`, line, ...(needsSelection ? [`ottla profile use ${name}`] : [])];
  const topics = isEphemeral(from)
    ? `The topics of ${titleOf(from)} are deleted when it stops, because it is ephemeral.`
    : `The topics of ${titleOf(from)} stay there, and are back after "${from.startCommand}".`;
  return `${topics} To run ${brokers === 1 ? 'one broker' : `${brokers} brokers`} instead: ${steps.join(' && ')}`;
}

/**
 * The hint to resize an instance of any kind. A cluster is resized in place, with its topics, where its controllers
 * allow that.
 */
function resizeAdvice(instance: LocalInstance, brokers: number, env: NodeJS.ProcessEnv): string {
  const { kind, name, nodes, startCommand } = instance;
  if (kind === 'compose') return 'For more brokers, add services to the compose file, and run: ottla compose up -d';
  const spec = nodes[0]?.cluster?.spec;
  if (spec === undefined && kind === 'cluster')
    return 'For another broker, copy a properties file with a new broker.id, port and log.dirs, and give it to kafka-server-start.';
  const present = spec?.nodes.filter(isBroker) ?? [];
  const removable = present.filter(({ roles }) => !roles.includes('controller')).toReversed();
  const surplus = present.length - brokers;
  if (spec === undefined || surplus > removable.length || (surplus > 0 && brokers < spec.replicationFactor))
    return replacementAdvice(instance, brokers, env);
  const changes =
    surplus > 0
      ? removable.slice(0, surplus).map(({ id }) => `remove-broker ${id}`)
      : Array<string>(-surplus).fill('add-broker');
  const steps = [
    ...(nodes.every(isAlive) ? [] : [startCommand]),
    ...changes.map((words) => `ottla cluster ${words} --name ${name}`),
  ];
  return `To have ${brokers} with the same topics, run: ${steps.join(' && ')}`;
}

/** Throws CommandError with a resize hint when the existing cluster has another number of brokers. */
export function checkBrokerCount(directory: string, wanted: number | undefined, env: NodeJS.ProcessEnv): void {
  if (wanted === undefined || !existsSync(directory)) return;
  const instance = syncInstances(env, [directory]).find((each) => each.directory === realDirectory(directory));
  if (!instance?.nodes[0]?.cluster?.spec || instance.isMissing || brokerCountOf(instance) === wanted) return;
  const message = `the cluster has --brokers ${brokerCountOf(instance)}; a start does not change that`;
  throw new CommandError('INSTANCE_ERROR', message, { hint: resizeAdvice(instance, wanted, env) });
}

/** The hint for a replication factor that a cluster is too small for; undefined unless the cluster is a local one. */
export function moreBrokersAdvice(
  clusterId: string | null,
  factor: number,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const own = localInstances(env).filter((instance) => instance.isRunning && instance.clusterId === clusterId);
  const [instance] = own;
  if (instance === undefined || own.length > 1 || factor > 100) return undefined;
  if (brokerCountOf(instance) >= factor) return `To start the stopped brokers, run: ${instance.startCommand}`;
  return resizeAdvice(instance, factor, env);
}

/** True when an instance has a partition of a topic that is not internal. */
function hasTopics({ nodes }: LocalInstance): boolean {
  const entries = nodes.flatMap(({ dataDirs }) => dataDirs.flatMap(entriesOf));
  return entries.some((path) => /^(?!__|_schemas-).+-\d+$/.test(basename(path)));
}

/**
 * A hint about a stopped instance with topics that used the same address as the running one; undefined when there is
 * none.
 */
export function formerTopicsText(
  isPresent: (instance: LocalInstance) => boolean,
  env: NodeJS.ProcessEnv,
  all = localInstances(env),
): string | undefined {
  const present = all.find((instance) => instance.isRunning && isPresent(instance));
  if (present?.bootstrapServers === undefined) return undefined;
  const addresses = present.bootstrapServers;
  const former = all.find(
    (other) =>
      !other.isRunning && other.bootstrapServers && isAmong(addresses, other.bootstrapServers) && hasTopics(other),
  );
  if (former === undefined) return undefined;
  const selection = attempt(() => otherSelected(former, all, env)) ? ` && ottla profile use ${former.name}` : '';
  const back = `ottla stop ${present.name} && ${former.startCommand}${selection}`;
  return `The earlier topics at this address are in the stopped ${titleOf(former)}. To go back: ${back}`;
}

/**
 * After a start, prints hints if a stopped instance at the same address has topics, or if another instance is selected.
 */
export function printStartAdvice(name: string, isFresh: boolean, io: CommandContext): void {
  const all = localInstances(io.env);
  const started = all.find((instance) => instance.name === name);
  if (started === undefined) return;
  const former = isFresh && !hasTopics(started) ? formerTopicsText((one) => one.name === name, io.env, all) : undefined;
  const selected = attempt(() => otherSelected(started, all, io.env));
  const remedy =
    selectionOrigin(io.env) === 'OTTLA_PROFILE' ? `set OTTLA_PROFILE=${name}` : `run: ottla profile use ${name}`;
  const elsewhere = selected && `Commands use the selected ${titleOf(selected)}. To use "${name}", ${remedy}`;
  for (const line of [former, elsewhere]) if (line !== undefined) io.stderr.write(`${line}\n`);
}
