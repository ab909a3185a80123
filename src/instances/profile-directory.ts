/**
 * Locates profiles (named client settings for a cluster) and the selected one. No instance may take a profile's name.
 * Every command without an address loads this file.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { configDirectory } from '../common/base/system/files/user-directories.ts';
import { readTextFile } from '../common/base/text/decode.ts';

/** A name is also the name of a file on every system, and needs no quotes in a shell. */
export const PROFILE_NAME = /^[a-zA-Z0-9][\w.-]{0,63}$/;
const EXTENSION = '.properties';

/** The directory with a file for each profile; undefined when the user has no home directory. */
export function profileDirectory(env: NodeJS.ProcessEnv): string | undefined {
  const directory = configDirectory(env);
  return directory && join(directory, 'profiles');
}

/** The file with the name of the profile that `ottla profile use` has chosen. */
export function savedProfilePath(directory: string): string {
  return join(directory, 'current');
}

/**
 * The name of that profile. Throws TextError when it cannot be read, because the command would otherwise use another
 * cluster.
 */
export function savedProfile(env: NodeJS.ProcessEnv): string | undefined {
  const directory = profileDirectory(env);
  const path = directory && savedProfilePath(directory);
  return path && existsSync(path) ? readTextFile(path).trim() || undefined : undefined;
}

/** The profile or instance of OTTLA_PROFILE, else the saved one. Throws TextError. */
export function selectedProfile(env: NodeJS.ProcessEnv): string | undefined {
  return env['OTTLA_PROFILE'] || savedProfile(env);
}

export function selectionOrigin(env: NodeJS.ProcessEnv): 'OTTLA_PROFILE' | 'ottla profile use' {
  return env['OTTLA_PROFILE'] ? 'OTTLA_PROFILE' : 'ottla profile use';
}

export function profilePath(directory: string, name: string): string {
  return join(directory, name + EXTENSION);
}

export function profileNames(env: NodeJS.ProcessEnv): string[] {
  const directory = profileDirectory(env);
  try {
    const files = directory === undefined ? [] : readdirSync(directory).filter((file) => file.endsWith(EXTENSION));
    const names = files.map((file) => file.slice(0, -EXTENSION.length));
    return names.filter((name) => PROFILE_NAME.test(name)).sort();
  } catch {
    // The directory is created with the first profile.
    return [];
  }
}
