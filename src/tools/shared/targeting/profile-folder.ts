/** The place of the profiles. Every command without an address looks here, so this file loads nothing else. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { configFolder } from '../../../base/system/files/config-folder.ts';
import type { ToolIo } from '../tool.ts';
import { TargetError } from './words.ts';

/** The folder with a file for each profile; undefined when the user has no home folder. */
export function profileFolder(env: ToolIo['env']): string | undefined {
  const folder = configFolder(env);
  return folder && join(folder, 'profiles');
}

/** The file with the name of the profile that `ottla profile use` has chosen. */
export function rememberedProfilePath(folder: string): string {
  return join(folder, 'current');
}

/** The name of that profile. Throws TargetError when it cannot be read, because the command would else use another Kafka. */
export function rememberedProfile(env: ToolIo['env']): string | undefined {
  const folder = profileFolder(env);
  if (folder === undefined) return undefined;
  try {
    return readFileSync(rememberedProfilePath(folder), 'utf8').trim() || undefined;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    // A user who may not enter the home folder, as in a container, has made no profile there.
    if (['ENOENT', 'ENOTDIR'].includes(code) || !existsSync(folder)) return undefined;
    throw new TargetError(`the chosen profile cannot be read: ${message}`);
  }
}
