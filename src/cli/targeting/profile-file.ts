/** The file of a profile: client settings in Java's format, among them the address. */

import { rmSync, statSync } from 'node:fs';
import { parseReadOnlySetting, READ_ONLY_SETTING } from '../../client/read-only.ts';
import { attempt, messageOf } from '../../common/base/errors.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../common/base/system/files/safe-removal.ts';
import { isPrivate } from '../../common/base/system/files/user-directories.ts';
import { readTextFile } from '../../common/base/text/decode.ts';
import { type Properties, readPropertiesFile } from '../../common/configs/properties.ts';
import { CONNECT_TO_SETTING } from '../../common/network/tunnels.ts';
import { bootstrapServersIn } from '../../common/security/client-settings/addresses.ts';
import { profileDirectory, profileNames, profilePath } from '../../instances/profile-directory.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import type { ReadOnlyProfile } from '../framework/target-state.ts';
import { TargetError } from './target-options.ts';

export const REGISTRY_SETTING = 'schema.registry.url';
/** The form in which Kafka's EnvVarConfigProvider names a variable. */
const VARIABLE = /\$\{env:([A-Za-z_]\w*)\}/g;

/** True for the read-only setting and its likely misspellings. */
function mayBeReadOnlySetting(name: string): boolean {
  return name !== CONNECT_TO_SETTING && /^ottla\.|read.?only/i.test(name);
}

export interface ProfileFile {
  readonly name: string;
  readonly path: string;
  /** The settings as they are written, without those that the next fields hold. Variables are not replaced. */
  readonly properties: Properties;
  readonly isReadOnly: boolean;
  readonly schemaRegistryUrl: string | undefined;
}

/**
 * Throws TargetError for an unknown ottla setting, so that a misspelt read-only setting cannot leave a profile
 * writable.
 */
export function checkOttlaSettings(properties: ReadonlyMap<string, string>, origin: string): void {
  const unknown = [...properties.keys()].find((key) => key !== READ_ONLY_SETTING && mayBeReadOnlySetting(key));
  if (unknown !== undefined)
    throw new TargetError(
      `${origin} has the unknown setting ${unknown}`,
      `Did you mean ${/connect/i.test(unknown) ? CONNECT_TO_SETTING : READ_ONLY_SETTING}?`,
    );
}

/** Reads one of {@link profileNames}. Throws TargetError and TextError. */
export function readProfileFile(name: string, env: CommandContext['env']): ProfileFile {
  const path = profilePath(profileDirectory(env) ?? '', name);
  const properties = readPropertiesFile(path, '.');
  // Commands send the user's secrets to the address in the file.
  if (!isPrivate(statSync(path)))
    throw new TargetError(`other users can change ${path}`, 'Make it private with chmod 600.');
  if (!bootstrapServersIn(properties))
    throw new TargetError(`${path} has no address`, 'Add bootstrap.servers=HOST:PORT.');
  checkOttlaSettings(properties, path);
  const isReadOnly = parseReadOnlySetting(properties.get(READ_ONLY_SETTING)) !== undefined;
  const schemaRegistryUrl = properties.get(REGISTRY_SETTING);
  properties.delete(READ_ONLY_SETTING);
  properties.delete(REGISTRY_SETTING);
  return { name, path, properties, isReadOnly, schemaRegistryUrl };
}

/** The settings of a profile with the values of their variables. Throws TargetError for a variable without a value. */
export function expandVariables({ name: profile, properties }: ProfileFile, env: CommandContext['env']): Properties {
  const expand = (setting: string, text: string): string =>
    text.replaceAll(VARIABLE, (_, variable: string) => {
      const value = env[variable];
      if (!value)
        throw new TargetError(`the profile ${profile} takes ${setting} from ${variable}`, 'Set that variable.');
      // The value stands between quotes in a JAAS line.
      return setting === 'sasl.jaas.config' ? value.replaceAll(/["\\]/g, '\\$&') : value;
    });
  return new Map([...properties].map(([setting, text]) => [setting, expand(setting, text)]));
}

/** The file with the address and the cluster id of a read-only profile. It identifies the cluster while that address is down. */
function clusterIdPath(name: string, env: CommandContext['env']): string {
  return `${profilePath(profileDirectory(env) ?? '', name)}.cluster-id`;
}

/** Never throws, because the directory may be read-only. */
export function saveClusterId(
  { name, bootstrapServers }: { readonly name: string; readonly bootstrapServers: string },
  clusterId: string,
  env: CommandContext['env'],
): void {
  const [path, text] = [clusterIdPath(name, env), `${bootstrapServers}\n${clusterId}\n`];
  if (attempt(() => readTextFile(path)) !== text)
    attempt(() => nodeFileSystem.writeFileAtomically(path, text, OWNER_ONLY));
}

export function clearSavedClusterId(name: string, env: CommandContext['env']): void {
  rmSync(clusterIdPath(name, env), { force: true });
}

/** Formats the error that keeps a profile from being read, with its hint. */
export function problemText(error: unknown): string {
  const hint = error instanceof CommandError ? error.details.hint : undefined;
  return messageOf(error) + (hint ? `. ${hint.toString()}` : '');
}

/**
 * Reads a possibly invalid profile on a best-effort basis. Returns undefined only when it is certainly not read-only.
 * Never throws.
 */
export function readOnlyProfileOf(name: string, env: CommandContext['env']): ReadOnlyProfile | undefined {
  if (!profileNames(env).includes(name)) return undefined;
  const path = profilePath(profileDirectory(env) ?? '', name);
  const properties = attempt(() => readPropertiesFile(path, '.')) ?? new Map<string, string>();
  const addresses = new Map([...properties].filter((entry) => bootstrapServersIn(new Map([entry])) !== undefined));
  const isMarked = [...properties].some(
    ([key, value]) => mayBeReadOnlySetting(key) && parseReadOnlySetting(value) !== undefined,
  );
  if (bootstrapServersIn(addresses) && !isMarked) return undefined;
  let problem: string | undefined;
  const file = { name, path, properties: addresses, isReadOnly: true, schemaRegistryUrl: undefined };
  try {
    readProfileFile(name, env);
    expandVariables(file, env);
  } catch (error) {
    problem = `The profile cannot be read: ${problemText(error).replace(/\.$/, '')}`;
  }
  const bootstrapServers = attempt(() => bootstrapServersIn(expandVariables(file, env))) || undefined;
  const [savedServers, clusterId] = attempt(() => readTextFile(clusterIdPath(name, env)).split('\n')) ?? [];
  return {
    name,
    bootstrapServers,
    clusterId: savedServers === (bootstrapServers ?? savedServers) ? clusterId : undefined,
    problem,
  };
}
