/** Tells the user after a start which instance the next commands use. */
import { attempt } from '../../common/base/errors.ts';
import { hintText, type Message, safeMessage } from '../../common/base/text/hint.ts';
import { currentInstance } from '../../instances/current-instance.ts';
import { hasProcessOf, type LocalInstance } from '../../instances/instance.ts';
import { selectionOrigin } from '../../instances/profile-directory.ts';
import { type LocalCluster, runningClusters } from '../../instances/running-clusters.ts';
import type { CommandContext } from '../framework/context.ts';
import { printOnce } from '../framework/warnings.ts';
import { clusterText, nameOfCluster, targetText } from '../targeting/local-default.ts';
import { otherSelectedInstance } from './instance-lookup.ts';

/** The running clusters, the default target first; none unless commands have to choose among several. */
async function competingClusters(io: CommandContext): Promise<readonly LocalCluster[]> {
  const choice = currentInstance({ candidates: runningClusters(io.env) });
  if (choice === undefined || choice.reason === 'only') return [];
  const { findDefaultAddress } = await import('../targeting/target.ts');
  const address = await findDefaultAddress(io).catch(() => undefined);
  return address?.clusterId === undefined ? [] : [choice.instance, ...choice.others];
}

/** Prints a line if this command has started the current instance, and another one was current before. */
export async function printMovedTarget(io: CommandContext): Promise<void> {
  const [current, ...others] = await competingClusters(io);
  const wasRunning = ({ sinceMs }: LocalCluster): boolean => sinceMs < (io.startedAtMs ?? 0);
  const former = others.find(wasRunning);
  if (current === undefined || former === undefined || wasRunning(current)) return;
  const name = nameOfCluster(former.brokers, io.env);
  const line = hintText`Commands now use ${clusterText(current.brokers, io.env)} instead of "${name}". To go back, run: [[ottla profile use ${name}]]`;
  printOnce(io, safeMessage(line));
}

/** The hint for a started instance that commands do not use; undefined if they do. */
export async function otherTargetHint(
  started: LocalInstance,
  all: readonly LocalInstance[],
  io: CommandContext,
): Promise<Message | undefined> {
  const selected = attempt(() => otherSelectedInstance(started, all, io.env));
  const [current] = io.terminal.stderr ? await competingClusters(io) : [];
  const isCurrent = current?.brokers.some((node) => hasProcessOf(started, node));
  const target = selected
    ? targetText(selected.name, selected.bootstrapServers ?? 'selected')
    : current && !isCurrent && clusterText(current.brokers, io.env);
  const { name } = started;
  const hint =
    selectionOrigin(io.env) === 'OTTLA_PROFILE'
      ? `set OTTLA_PROFILE=${name}`
      : hintText`run: [[ottla profile use ${name}]]`;
  return target ? safeMessage(hintText`Commands use ${target}. To use "${name}", ${hint}`) : undefined;
}
