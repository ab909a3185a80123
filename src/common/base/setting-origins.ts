/**
 * Adds the origin of a setting to messages about it. The code that validates a setting tags its error with the
 * setting's name, and the code that has read the files, variables and options adds the origins. No message is parsed.
 */
import { causesOf } from './errors.ts';

/** The origin of each setting of the user, such as `the variable KAFKA_NODE_ID`. */
export type SettingOrigins = () => ReadonlyMap<string, string>;

/** The names are kept beside the errors, because the fields of an error are public. */
const SETTINGS_BY_ERROR = new WeakMap<Error, readonly string[]>();

/** Marks an error as being about these settings, and returns it. */
export function tagWithSettings<Thrown>(error: Thrown, ...names: readonly string[]): Thrown {
  if (error instanceof Error && names.length > 0) SETTINGS_BY_ERROR.set(error, names);
  return error;
}

/** The settings that an error or its causes are about. */
export function settingsOfError(error: unknown): string[] {
  return causesOf(error).flatMap((cause) => SETTINGS_BY_ERROR.get(cause) ?? []);
}

/** Runs `read`, and tags whatever it throws with these settings. */
export function tagErrorsWithSettings<T>(names: readonly string[], read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw tagWithSettings(error, ...names);
  }
}

/** Such as `acks comes from app.properties, retries comes from -X`. */
export function originsText(origins: Iterable<readonly [name: string, origin: string]>): string {
  return [...new Map(origins)].map(([name, origin]) => `${name} comes from ${origin}`).join(', ');
}

/** The origins of broker properties, for the end of a message. A name also stands for its forms with a listener prefix. */
export function originsSuffix(names: readonly string[], origins: SettingOrigins | undefined): string {
  const all = names.length === 0 ? [] : [...(origins?.() ?? [])];
  const found = names.flatMap((name) =>
    all.filter(([key]) => key === name || (key.startsWith('listener.name.') && key.endsWith(`.${name}`))),
  );
  return found.length === 0 ? '' : ` (${originsText(found)})`;
}

export function withOrigins(message: string, names: readonly string[], origins: SettingOrigins | undefined): string {
  return message + originsSuffix(names, origins);
}
