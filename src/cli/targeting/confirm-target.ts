/** Confirms the default target before a command deletes something in it. */
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { actionFor, currentInstance, type Doubt } from '../../instances/current-instance.ts';
import { type DownCluster, downClusters } from '../../instances/down-clusters.ts';
import { instanceLabel, isEphemeral } from '../../instances/instance.ts';
import { type LocalCluster, runningClusters } from '../../instances/running-clusters.ts';
import type { CommandContext } from '../framework/context.ts';
import type { Target } from '../framework/target-state.ts';
import { canPrompt, promptChoice } from '../terminal/terminal.ts';
import { addressesOf, clusterText, nameOfCluster, sharesAddress } from './local-default.ts';
import { stoppedError } from './named-cluster.ts';
import { TargetError } from './target-options.ts';

type LocalDoubt = Doubt<LocalCluster, DownCluster>;

function doubtError({ brokers }: LocalCluster, { kind, rival }: LocalDoubt, { env }: CommandContext): TargetError {
  const [name, chosen] = [nameOfCluster(brokers, env), clusterText(brokers, env)];
  if (kind !== 'order') {
    const { instance } = rival;
    const dismiss = isEphemeral(instance)
      ? ''
      : hintText`, or dismiss "${instance.name}": [[ottla stop ${instance.name}]]`;
    return new TargetError(
      `${instanceLabel(instance)} has died, so this command would change ${chosen} instead`,
      hintText`Nothing was changed. If you mean "${name}", add --profile ${name}${dismiss}`,
    );
  }
  const rivalName = nameOfCluster(rival.brokers, env);
  const options =
    name === rivalName
      ? [brokers, rival.brokers].map((each) => `--bootstrap-server ${addressesOf(each)}`)
      : [name, rivalName].map((each) => `--profile ${each}`);
  return new TargetError(
    `this command may mean ${chosen}, the current instance, or ${clusterText(rival.brokers, env)}, which was started or restarted after it`,
    `Nothing was changed. Add ${options.join(' or ')}.`,
  );
}

/** An instance that is down comes first, so that Enter alone deletes nothing. */
async function promptForCluster(
  running: readonly LocalCluster[],
  down: DownCluster | undefined,
  io: CommandContext,
): Promise<LocalCluster | undefined> {
  const { env } = io;
  const lines = running.map(({ brokers }) => safeLine(`${nameOfCluster(brokers, env)} (${addressesOf(brokers)})`));
  if (down === undefined)
    return running[lines.indexOf(await promptChoice('Several instances are running. Select one:', lines))];
  const { instance, hasDied } = down;
  const question = `The ${instanceLabel(instance)} ${hasDied ? 'has died' : 'has port 9092, and is stopped'}. Select an instance:`;
  const answer = await promptChoice(question, [`${instance.name} (not running)`, ...lines]);
  const chosen = running[lines.indexOf(answer)];
  if (chosen === undefined) throw stoppedError(instance);
  io.stderr.write(
    hintText`To select it for later commands: [[ottla profile use ${nameOfCluster(chosen.brokers, env)}]]\n`,
  );
  return chosen;
}

/**
 * The cluster in which a command without a target may delete; undefined when none runs. In doubt it asks on a terminal,
 * and throws TargetError in a script.
 */
export async function confirmDefaultTarget(io: CommandContext): Promise<LocalCluster | undefined> {
  const candidates = runningClusters(io.env);
  const choice = currentInstance({ candidates, down: downClusters(candidates, io.env) });
  if (choice === undefined) return undefined;
  const { instance, others, doubt } = choice;
  const action = actionFor(choice, 'delete', canPrompt(io));
  if (action === 'refuse' && doubt !== undefined) throw doubtError(instance, doubt, io);
  if (action === 'use') return instance;
  return promptForCluster([instance, ...others], doubt?.kind === 'order' ? undefined : doubt?.rival, io);
}

/** Like {@link confirmDefaultTarget}, for a command that can no longer change its target. */
export async function confirmResolvedTarget({ bootstrapServers }: Target, io: CommandContext): Promise<void> {
  const { brokers } = (await confirmDefaultTarget(io)) ?? {};
  if (brokers !== undefined && !sharesAddress(bootstrapServers, addressesOf(brokers)))
    throw new TargetError(
      `this command is connected to ${bootstrapServers}`,
      `Repeat it with --profile ${nameOfCluster(brokers, io.env)}.`,
    );
}
