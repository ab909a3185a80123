/**
 * Hints for changing the number of local brokers. Each has a command that can be pasted, and says what happens to the
 * existing topics.
 */

import { existsSync, readdirSync } from 'node:fs';
import { attempt } from '../../common/base/errors.ts';
import { realDirectory } from '../../common/base/system/files/real-directory.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { DEFAULT_BROKER, DEFAULT_CLUSTER, instanceLabel, isAlive, isEphemeral } from '../../instances/instance.ts';
import { localInstances, RUNNING } from '../../instances/instances.ts';
import { portOfAddress } from '../../instances/nodes.ts';
import { profileNames, selectedProfile } from '../../instances/profile-directory.ts';
import { FEW_RECORDS, recordSummaries } from '../../instances/record-index.ts';
import { syncInstances } from '../../instances/registry.ts';
import { isBroker } from '../../local/cluster/layout.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import { sharesAddress } from '../targeting/local-default.ts';
import { otherSelectedInstance, selectedInstance } from './instance-lookup.ts';
import { otherTargetHint, printMovedTarget } from './start-notices.ts';

const DEFAULT_ADDRESS = 'localhost:9092';

const brokerCountOf = (instance: LocalInstance): number => instance.nodes.filter(({ address }) => address).length;

function unusedName(requested: string, all: readonly LocalInstance[], env: NodeJS.ProcessEnv): string {
  const taken = [...all.map(({ name }) => name), ...profileNames(env)].map((name) => name.toLowerCase());
  let name = requested;
  for (let i = 2; taken.includes(name); i++) name = `${requested}-${i}`;
  return name;
}

/** The instance that can take the place of `from`, with the command that starts it. It gets port 9092 only if that is free then. */
function replacementFor(from: LocalInstance, brokers: number, all: readonly LocalInstance[], env: NodeJS.ProcessEnv) {
  const others = all.filter(({ name }) => name !== from.name);
  const isInUse = (addresses: string, instances: readonly LocalInstance[]): boolean =>
    instances.some(
      ({ isRunning, bootstrapServers }) => isRunning && bootstrapServers && sharesAddress(addresses, bootstrapServers),
    );
  const defaultName = brokers === 1 ? DEFAULT_BROKER : DEFAULT_CLUSTER;
  const sizedName = brokers === 1 ? 'single' : `${DEFAULT_CLUSTER}-${brokers}`;
  const existing = others.find(
    (other) =>
      [defaultName, sizedName].includes(other.name) &&
      brokerCountOf(other) === brokers &&
      (other.isRunning || !isInUse(other.bootstrapServers ?? '', others)),
  );
  if (existing !== undefined) return { name: existing.name, line: existing.startCommand };
  const usesDefaults =
    sharesAddress(DEFAULT_ADDRESS, from.bootstrapServers ?? '') && all.every(({ name }) => name !== defaultName);
  const name = usesDefaults ? defaultName : unusedName(sizedName, all, env);
  if (brokers === 1) return { name, line: usesDefaults ? 'ottla start' : `ottla start ${name} --create` };
  return { name, line: `ottla start${usesDefaults ? '' : ` ${name}`} --brokers ${brokers}` };
}

/**
 * The hint to stop an instance and start one with another number of brokers, so that later commands use the new one.
 */
export function replacementHint(from: LocalInstance, brokers: number, env: NodeJS.ProcessEnv): Message {
  const all = localInstances(env);
  const { name, line } = replacementFor(from, brokers, all, env);
  const isAnotherRunning = all.some((other) => other.isRunning && other.name !== from.name && other.name !== name);
  const needsSelection = isAnotherRunning || selectedInstance(all, env) !== undefined;
  const steps = [`ottla stop ${from.name}`, line, ...(needsSelection ? [`ottla profile use ${name}`] : [])];
  const topics = isEphemeral(from) ? 'is ephemeral and loses its topics' : 'keeps its topics to itself';
  return hintText`To run ${brokers === 1 ? 'one broker' : `${brokers} brokers`} instead of ${instanceLabel(from)}, which ${topics}: [[${steps.join(' && ')}]]`;
}

/**
 * The hint to resize an instance of any kind. A cluster is resized in place, with its topics, where its controllers
 * allow that.
 */
function resizeHint(instance: LocalInstance, brokers: number, env: NodeJS.ProcessEnv): Message {
  const { kind, name, nodes, startCommand } = instance;
  if (kind === 'compose')
    return hintText`For more brokers, add services to the compose file, and run: [[ottla compose up -d]]`;
  const spec = nodes[0]?.cluster?.spec;
  if (spec === undefined && kind === 'cluster')
    return 'For another broker, copy a properties file with a new broker.id, port and log.dirs, and give it to kafka-server-start.';
  const current = spec?.nodes.filter(isBroker) ?? [];
  const removable = current.filter(({ roles }) => !roles.includes('controller')).toReversed();
  const surplus = current.length - brokers;
  if (spec === undefined || surplus > removable.length || (surplus > 0 && brokers < spec.replicationFactor))
    return replacementHint(instance, brokers, env);
  const changes =
    surplus > 0
      ? removable.slice(0, surplus).map(({ id }) => `remove-broker ${id}`)
      : Array<string>(-surplus).fill('add-broker');
  const steps = [
    ...(nodes.every(isAlive) ? [] : [startCommand]),
    ...changes.map((subcommand) => `ottla cluster ${subcommand} --name ${name}`),
  ];
  return hintText`To have ${brokers} with the same topics, run: [[${steps.join(' && ')}]]`;
}

/** Throws CommandError with a resize hint when the existing cluster has another number of brokers. */
export function checkBrokerCount(directory: string, requested: number | undefined, env: NodeJS.ProcessEnv): void {
  if (requested === undefined || !existsSync(directory)) return;
  const instance = syncInstances(env, { newClusters: [directory] }).find(
    (each) => each.directory === realDirectory(directory),
  );
  if (!instance?.nodes[0]?.cluster?.spec || instance.isMissing || brokerCountOf(instance) === requested) return;
  const message = `the cluster has --brokers ${brokerCountOf(instance)}; a start does not change that`;
  throw new CommandError('INSTANCE_ERROR', message, { hint: resizeHint(instance, requested, env) });
}

/** The hint for a replication factor that a cluster is too small for; undefined unless the cluster is a local one. */
export function moreBrokersHint(clusterId: string | null, factor: number, env: NodeJS.ProcessEnv): Message | undefined {
  const matching = localInstances(env, RUNNING).filter(
    (instance) => instance.isRunning && instance.clusterId === clusterId,
  );
  const [instance] = matching;
  if (instance === undefined || matching.length > 1 || factor > 100) return undefined;
  if (brokerCountOf(instance) >= factor)
    return hintText`To start the stopped brokers, run: [[${instance.startCommand}]]`;
  return resizeHint(instance, factor, env);
}

/** True when a data directory has a partition of a topic that is not internal. */
const containsTopics = (dataDir: string): boolean =>
  (attempt(() => readdirSync(dataDir)) ?? []).some((name) => /^(?!__|_schemas-).+-\d+$/.test(name));

const hasTopics = ({ nodes }: LocalInstance): boolean => nodes.some(({ dataDirs }) => dataDirs.some(containsTopics));

/**
 * A hint about a stopped instance with topics that used the same address as the running one; undefined when there is
 * none.
 */
export function previousTopicsHint(
  isCurrent: (instance: LocalInstance) => boolean,
  env: NodeJS.ProcessEnv,
  running: readonly LocalInstance[] = localInstances(env, RUNNING),
): Message | undefined {
  const current = running.find((instance) => instance.isRunning && isCurrent(instance));
  if (current?.bootstrapServers === undefined) return undefined;
  const addresses = current.bootstrapServers;
  const ports = addresses.split(',').map(portOfAddress);
  const names = recordSummaries(env)
    .filter((summary) => ports.some((port) => summary.ports.includes(port ?? 0)))
    .slice(0, FEW_RECORDS)
    .flatMap(({ name, kind, directory }) => (kind !== 'broker' || containsTopics(directory) ? name : []));
  if (names.length === 0) return undefined;
  const all = localInstances(env, { names: [...names, attempt(() => selectedProfile(env))] });
  const previous = all.find(
    (other) =>
      !other.isRunning &&
      other.bootstrapServers &&
      sharesAddress(addresses, other.bootstrapServers) &&
      hasTopics(other),
  );
  if (previous === undefined) return undefined;
  const selection = attempt(() => otherSelectedInstance(previous, all, env))
    ? ` && ottla profile use ${previous.name}`
    : '';
  const switchBackCommand = `ottla stop ${current.name} && ${previous.startCommand}${selection}`;
  return hintText`The earlier topics at this address are in ${instanceLabel(previous)}, which is stopped. To go back: [[${switchBackCommand}]]`;
}

/**
 * After a start, prints hints if a stopped instance at the same address has topics, and which instance commands use.
 */
export async function printStartHints(name: string, isFresh: boolean, io: CommandContext): Promise<void> {
  const all = localInstances(io.env, { names: [name, attempt(() => selectedProfile(io.env))] });
  const started = all.find((instance) => instance.name === name);
  if (started === undefined) return;
  const previous =
    isFresh && !hasTopics(started) ? previousTopicsHint((one) => one.name === name, io.env, all) : undefined;
  for (const line of [previous, await otherTargetHint(started, all, io)])
    if (line !== undefined) io.stderr.write(hintText`${line}\n`);
  await printMovedTarget(io);
}
