/** The rules for the name of a new broker or cluster. Instances and profiles share one namespace. */
import { join, resolve } from 'node:path';
import { safeLine } from '../common/base/text/escape.ts';
import { hintText, type Message, safeMessage } from '../common/base/text/hint.ts';
import { requireDefaultDirectory } from '../local/cluster/layout.ts';
import type { LifecycleContext } from './context.ts';
import { InstanceError, rejectionError } from './error.ts';
import type { InstanceNode, LocalInstance } from './instance.ts';
import {
  DEFAULT_BROKER,
  DEFAULT_CLUSTER,
  instanceLabel,
  isEphemeral,
  isManagedCluster,
  isStaleInstance,
  withNamedNodes,
} from './instance.ts';
import { canonicalDirectory, corruptRecordFiles, digestOf, INSTANCE_NAME } from './instance-records.ts';
import { localInstances, nameOfDirectory } from './instances.ts';
import { profileNames } from './profile-directory.ts';
import { relocateInstance } from './registry.ts';

/** Windows has no files with these names. */
const DEVICE_NAME = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

/** The error for a name or a directory that belongs to another instance or profile. */
function alreadyExistsError(message: string, hint: Message = 'Choose another name.'): InstanceError {
  return new InstanceError('ALREADY_EXISTS', safeLine(message), { hint: safeMessage(hint) });
}

/** Throws InstanceError for a name that is invalid or taken. Names that differ only in case would share a directory on macOS and Windows. */
export function checkNewName(
  name: string,
  kind: 'broker' | 'cluster',
  instances: readonly LocalInstance[],
  replacesMissing: boolean,
  env: NodeJS.ProcessEnv,
): void {
  const quotedName = safeLine(JSON.stringify(name));
  const rule = 'Use up to 64 letters, digits, dots, - and _, with a letter or digit first and no dot last.';
  if (!INSTANCE_NAME.test(name)) throw rejectionError(`invalid ${kind} name ${quotedName}`, rule, 'USAGE_ERROR');
  const defaultName = kind === 'broker' ? DEFAULT_BROKER : DEFAULT_CLUSTER;
  const isReserved = [DEFAULT_BROKER, DEFAULT_CLUSTER].includes(name.toLowerCase()) && name !== defaultName;
  if (isReserved || DEVICE_NAME.test(name))
    throw rejectionError(`the name ${quotedName} is reserved`, 'Choose another name.', 'USAGE_ERROR');
  const found = instances.find(
    (instance) => instance.name.toLowerCase() === name.toLowerCase() && !(replacesMissing && isStaleInstance(instance)),
  );
  if (found !== undefined)
    throw alreadyExistsError(
      `${instanceLabel(found)} already exists`,
      hintText`Choose another name, or start it with: [[${found.startCommand}]]`,
    );
  if (profileNames(env).includes(name)) throw alreadyExistsError(`profile "${name}" already exists`);
}

/**
 * A name is bound to its directory while the data exists. Only a generated name, such as `shop-3f2a`, can be replaced
 * by a user-chosen one. Throws InstanceError.
 * @param directory a real path; undefined for a temporary directory
 */
export function checkDirectory(
  name: string,
  directory: string | undefined,
  instances: readonly LocalInstance[],
  env: NodeJS.ProcessEnv,
): void {
  const named = instances.find((instance) => instance.name === name);
  if (named !== undefined && named.directory !== directory && !isEphemeral(named) && !isStaleInstance(named))
    throw alreadyExistsError(
      `${instanceLabel(named)} keeps its data in ${named.directory}`,
      hintText`Use that directory, also in log.dirs. For other data, choose another name, or delete that ${named.kind} and its data: [[ottla purge ${name}]]`,
    );
  const derivedName = directory && nameOfDirectory(directory, env);
  if ([DEFAULT_BROKER, DEFAULT_CLUSTER].includes(name) && derivedName !== name)
    throw alreadyExistsError(
      `the name "${name}" is reserved for the ${name === DEFAULT_BROKER ? 'broker' : 'cluster'} in the default directory`,
    );
  const inDirectory = instances.findLast((instance) => instance.directory === directory && !isStaleInstance(instance));
  const owner = inDirectory?.name ?? derivedName ?? name;
  const isGenerated = owner === derivedName && owner.endsWith(`-${digestOf(directory ?? '').slice(0, 4)}`);
  if (owner !== name && !isGenerated)
    throw alreadyExistsError(
      `${directory} belongs to ${inDirectory ? instanceLabel(inDirectory) : `"${owner}"`}`,
      'Use that name, or another --data-dir.',
    );
}

/** A directory has one instance record, so it cannot hold both a broker and a cluster. Throws InstanceError. */
export function checkDirectoryKind(
  directory: string | undefined,
  kind: 'broker' | 'cluster',
  instances: readonly LocalInstance[],
): void {
  const isOtherKind = (node: InstanceNode): boolean =>
    !node.isMissing && (node.cluster ? 'cluster' : 'broker') !== kind;
  const owner = instances.find(({ nodes }) => nodes.some((node) => node.directory === directory && isOtherKind(node)));
  if (owner === undefined) return;
  throw alreadyExistsError(
    `${directory} belongs to ${instanceLabel(owner)}`,
    hintText`Use another --data-dir, or start it with: [[${owner.startCommand}]]`,
  );
}

/** The directory of a named cluster, which need not exist yet. Throws InstanceError. */
export function directoryOfCluster(
  name: string,
  dataDir: string | undefined,
  { env, cwd, warn }: LifecycleContext,
): string {
  const explicitDir = dataDir && resolve(cwd, dataDir);
  if (explicitDir) relocateInstance(name, explicitDir, env);
  const instances = withNamedNodes(localInstances(env, { names: [name], directories: [explicitDir] }));
  const existing = instances.find((instance) => instance.name === name && isManagedCluster(instance));
  if (existing === undefined) checkNewName(name, 'cluster', instances, explicitDir !== undefined, env);
  if (explicitDir) checkDirectory(name, canonicalDirectory(explicitDir, env), instances, env);
  else if (existing === undefined) for (const text of corruptRecordWarnings(env)) warn(text);
  const defaultDir = (): string =>
    name === DEFAULT_CLUSTER
      ? requireDefaultDirectory('cluster', env)
      : join(requireDefaultDirectory('clusters', env), name);
  return explicitDir || (existing?.dataDirs[0] ?? defaultDir());
}

/** Warnings about unreadable instance records. An instance outside ottla's data home is only known by its record. */
export function corruptRecordWarnings(env: NodeJS.ProcessEnv): string[] {
  return corruptRecordFiles(env).map((file) =>
    safeLine(
      `The instance record ${file} is damaged. Start its instance with its name, --create, --data-dir and all its options, or delete the file.`,
    ),
  );
}
