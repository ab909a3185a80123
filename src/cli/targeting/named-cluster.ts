/** Finds the cluster that a name stands for: a profile, or a broker, cluster or compose project of `ottla ps`. */

import { closestName } from '../../common/base/text/closest.ts';
import { shortList } from '../../common/base/text/counts.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { bootstrapServersIn } from '../../common/security/client-settings/addresses.ts';
import type { LocalInstance } from '../../instances/instance.ts';
import { isAlive, withNamedNodes } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { profileNames } from '../../instances/profile-directory.ts';
import type { CommandContext } from '../framework/context.ts';
import type { NamedCluster } from '../framework/target-state.ts';
import { fileLayer } from './command-config.ts';
import { isAddressSubset, sharesAddress } from './local-default.ts';
import { expandVariables, REGISTRY_SETTING, readProfileFile } from './profile-file.ts';
import { ClusterNotRunningError, TargetError } from './target-options.ts';

type ProcessContext = Pick<CommandContext, 'env' | 'cwd'>;

const KINDS: Readonly<Record<LocalInstance['kind'], string>> = {
  broker: 'the local broker',
  cluster: 'the local cluster',
  compose: 'the compose project',
};

/** Such as `the local broker shop`. */
export function describeInstance({ kind, name }: LocalInstance): string {
  return name === kind ? KINDS[kind] : `${KINDS[kind]} ${name}`;
}

export function stoppedError(instance: LocalInstance): ClusterNotRunningError {
  const [description, command] = [describeInstance(instance), instance.startCommand];
  return instance.isRunning
    ? new ClusterNotRunningError(
        `the brokers of ${description} are stopped`,
        hintText`To start them, run: [[${command}]]`,
      )
    : new ClusterNotRunningError(`${description} is stopped`, hintText`To start it, run: [[${command}]]`);
}

function localCluster(instance: LocalInstance, io: ProcessContext): NamedCluster {
  const { name, clusterId, bootstrapServers, commandConfig, nodes } = instance;
  const description = describeInstance(instance);
  // Another broker may have the port of a stopped one.
  if (bootstrapServers === undefined || !nodes.some((node) => isAlive(node) && node.address))
    throw stoppedError(instance);
  const layer = commandConfig === undefined ? undefined : fileLayer(commandConfig, io);
  return { name, description, bootstrapServers, clusterId, layer, isReadOnly: false };
}

/** The names that `--profile` takes. */
export function clusterNamesOf(env: CommandContext['env']): string[] {
  return [...profileNames(env), ...localInstances(env).map(({ name }) => name)];
}

/** The error message and hint for a name that is not in `names`. */
export function unknownProfile(name: string, names: readonly string[]): { message: string; hint: Message } {
  const similar = closestName(name, names);
  const known =
    names.length === 0
      ? hintText`To create one: [[ottla profile add]]`
      : `Known profiles and instances: ${shortList(names)}.`;
  return { message: `unknown profile ${JSON.stringify(name)}`, hint: similar ? `Did you mean ${similar}?` : known };
}

/**
 * Throws TargetError and TextError.
 * @param origin the option, variable or command that gave the name
 */
export function namedCluster(name: string, origin: string, io: ProcessContext, withCredentials = true): NamedCluster {
  const instance = withNamedNodes(localInstances(io.env, { names: [name] })).find(
    (candidate) => candidate.name === name,
  );
  if (!profileNames(io.env).includes(name)) {
    if (instance !== undefined)
      return localCluster(withCredentials ? instance : { ...instance, commandConfig: undefined }, io);
    if (origin === 'ottla profile use')
      throw new TargetError(
        `the selected profile ${JSON.stringify(name)} no longer exists`,
        hintText`To clear it, run: [[ottla profile use --none]]`,
      );
    const { message, hint } = unknownProfile(name, clusterNamesOf(io.env));
    throw new ClusterNotRunningError(origin === '--profile' ? message : `${message} in ${origin}`, hint);
  }
  const file = readProfileFile(name, io.env);
  if (instance !== undefined)
    throw new TargetError(`${name} is both a profile and ${KINDS[instance.kind]} of ottla ps`, `Rename ${file.path}`);
  const description = `the profile ${name}`;
  const needed = [...file.properties].filter(
    (entry) => withCredentials || bootstrapServersIn(new Map([entry])) !== undefined,
  );
  const properties = expandVariables({ ...file, properties: new Map(needed) }, io.env);
  const layer = withCredentials ? { origin: description, properties, isShared: true } : undefined;
  const { isReadOnly, schemaRegistryUrl: url } = file;
  const registryUrl =
    url === undefined
      ? undefined
      : () =>
          expandVariables({ ...file, properties: new Map([[REGISTRY_SETTING, url]]) }, io.env).get(REGISTRY_SETTING) ??
          '';
  return { name, description, bootstrapServers: bootstrapServersIn(properties) ?? '', layer, isReadOnly, registryUrl };
}

/**
 * The named cluster, if any of `addresses` belongs to it. Its credentials are included only if requested and all the
 * addresses belong to it.
 */
export function namedClusterAt(
  name: string,
  addresses: string,
  wantsCredentials: boolean,
  io: ProcessContext,
): NamedCluster | undefined {
  let withoutCredentials: NamedCluster;
  try {
    withoutCredentials = namedCluster(name, '--profile', io, false);
  } catch {
    // A broken profile must not stop a command that names its own address. `readOnlyProfileOf` keeps its protection.
    return undefined;
  }
  if (!sharesAddress(addresses, withoutCredentials.bootstrapServers)) return undefined;
  return wantsCredentials && isAddressSubset(addresses, withoutCredentials.bootstrapServers)
    ? namedCluster(name, '--profile', io)
    : withoutCredentials;
}
