/** Resolves the target cluster of a command, prints which one it is, and warns about settings that have no effect. */
import { safeLine } from '../../common/base/text/escape.ts';
import { localInstances, RUNNING } from '../../instances/instances.ts';
import { selectionOrigin } from '../../instances/profile-directory.ts';
import { recordSummaries } from '../../instances/record-index.ts';
import { runningNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';
import type { ClientUse, Target, TargetOrigin } from '../framework/target-state.ts';
import { printOnce } from '../framework/warnings.ts';
import { hasLocalBroker } from './local-broker.ts';
import {
  addressesOf,
  isOnlyLocalCluster,
  type LocalBrokers,
  localClusters,
  nameOfCluster,
  sharesAddress,
  targetText,
} from './local-default.ts';
import { findTarget, PROPERTY_ADDRESS_LABEL, type TargetRequest } from './target.ts';

/** How a command uses its target cluster. */
export interface TargetUsage {
  /** The kinds of clients that get the settings; by default an admin client. */
  readonly clientKinds?: readonly ClientUse[];
  /** By default, whether the command is declared to write. */
  readonly changesData?: boolean;
  /** By default, whether the command is declared to destroy data. */
  readonly isDestructive?: boolean;
  /** True when a change is possible, although the command does not announce one. */
  readonly mayChangeData?: boolean;
  /** True when the requested address is a default, not one that the user gave. */
  readonly isDefaultAddress?: boolean;
  /** True when the address is that of controllers. */
  readonly usesControllers?: boolean;
  /** True when the command uses the settings for a schema registry. */
  readonly readsSchemas?: boolean;
  /** True when the command's own output has the address. */
  readonly printsAddress?: boolean;
  /** True for a Kafka tool. In a pipe it prints what Kafka's prints, unless the user has added options of ottla's. */
  readonly isKafkaTool?: boolean;
}

/** Origins that are not visible in a script's text. */
const IMPLICIT_ORIGINS: readonly TargetOrigin[] = ['one of several local brokers', 'ottla profile use'];

function isInteractive({ terminal, isWatching }: CommandContext): boolean {
  return terminal.stderr || isWatching;
}

/** The running local cluster at the address that ottla has chosen. */
function localClusterOf({ bootstrapServers }: Target, { env }: CommandContext): LocalBrokers | undefined {
  return localClusters(env).find((cluster) => sharesAddress(bootstrapServers, addressesOf(cluster)));
}

/** True when the user has another instance than the target. A stopped one may be the one that was meant. */
function hasOtherInstance(target: Target, io: CommandContext): boolean {
  const targetClusterId = localClusterOf(target, io)?.[0]?.clusterId;
  const isOther = ({ clusterId }: { readonly clusterId?: string | undefined }) =>
    !targetClusterId || clusterId !== targetClusterId;
  return (
    recordSummaries(io.env).some(isOther) || [...localInstances(io.env, RUNNING), ...runningNodes(io.env)].some(isOther)
  );
}

function shouldAnnounce(target: Target, usage: TargetUsage, io: CommandContext): boolean {
  const { origin, bootstrapServers, commandConfig, profile, isExplicit } = target;
  const mayDeleteElsewhere = (): boolean =>
    usage.isDestructive === true && (usage.isDefaultAddress === true || !isExplicit) && hasOtherInstance(target, io);
  if (!isInteractive(io))
    return (usage.changesData === true && IMPLICIT_ORIGINS.includes(origin)) || mayDeleteElsewhere();
  // An exported variable may be stale. The file that ottla wrote for a local broker is safe, since it points only to
  // that broker.
  const isGeneratedFile = (): boolean => runningNodes(io.env).some((node) => node.commandConfig === commandConfig);
  if (origin === 'OTTLA_COMMAND_CONFIG' && !isGeneratedFile()) return true;
  const isSelectedInstance = origin === selectionOrigin(io.env) && profile?.clusterId !== undefined;
  if (isSelectedInstance || origin === '--profile' || origin === 'the only local broker') return false;
  return (origin !== '--bootstrap-server' || mayDeleteElsewhere()) && !isOnlyLocalCluster(bootstrapServers, io.env);
}

function announcementText(target: Target, isDefaultAddress: boolean, io: CommandContext): string {
  const { bootstrapServers, source, profile, isExplicit } = target;
  const local = isExplicit && !isDefaultAddress ? undefined : localClusterOf(target, io);
  const name = profile?.name ?? (local && nameOfCluster(local, io.env));
  if (name === undefined) return `Using ${bootstrapServers} (${isDefaultAddress ? 'default' : source})`;
  return `Using ${targetText(name, bootstrapServers + (profile?.isReadOnly ? ', read-only' : ''))}`;
}

/** Finds the target of a command that is about to connect. Throws like {@link findTarget}. */
export async function resolveAndAnnounceTarget(
  request: TargetRequest,
  usage: TargetUsage,
  io: CommandContext,
): Promise<Target> {
  const { changesData = io.writes, isDestructive = io.isDestructive === true, mayChangeData = changesData } = usage;
  let target = await findTarget(request, io);
  if (isDestructive && target.clusterId !== undefined) {
    const localCluster = await (await import('./confirm-target.ts')).confirmDefaultTarget(io);
    target = await findTarget({ ...request, localCluster }, io);
  }
  if (mayChangeData && target.selectedReadOnly !== undefined) {
    const { withReadOnlyCluster } = await import('./read-only-cluster.ts');
    const setting = usage.usesControllers === true ? 'bootstrap.controllers' : 'bootstrap.servers';
    target = await withReadOnlyCluster(target, target.selectedReadOnly, setting, io);
  }
  await announce(target, { ...usage, changesData, isDestructive }, io);
  return target;
}

/** Prints each line once, however often a command asks for its target. */
async function announce(target: Target, usage: TargetUsage, io: CommandContext): Promise<void> {
  const { clientKinds = ['admin'], changesData = false, isDefaultAddress = false, isKafkaTool = false } = usage;
  io.target.resolved = target;
  const isQuiet = isKafkaTool && !isInteractive(io);
  // A read-only script is warned only about its command line, not about environment variables.
  const warnings = isQuiet
    ? []
    : target.overrideWarnings.filter(
        (text) => isInteractive(io) || changesData || text.startsWith(PROPERTY_ADDRESS_LABEL),
      );
  // With `--command-config <(cmd)`, an empty config may mean that `cmd` has failed.
  const empty = target.layers.find(
    ({ origin, properties }) => origin === target.commandConfig && properties.size === 0,
  );
  if (empty !== undefined && !isQuiet && target.origin !== '--bootstrap-server')
    warnings.push(`${empty.origin} has no settings, so the command uses ${target.bootstrapServers}`);
  if (target.layers.length > 0 && !isQuiet)
    warnings.push(
      ...(await import('./settings/warnings.ts')).settingWarnings(target.layers, clientKinds, usage.readsSchemas),
    );
  const isWanted = usage.printsAddress !== true && shouldAnnounce(target, usage, io);
  // Without a broker, the error names the address.
  const isDefault = target.origin === 'the usual address' && !isKafkaTool;
  const lines = [
    ...(isWanted && (!isDefault || (await hasLocalBroker())) ? [announcementText(target, isDefaultAddress, io)] : []),
    ...warnings.map((text) => `WARNING: ${text}`),
  ];
  for (const line of lines) printOnce(io, safeLine(line));
  // The lines must be out before a prompt or the first output on stdout.
  if (lines.length > 0) await io.stderr.drained();
}
