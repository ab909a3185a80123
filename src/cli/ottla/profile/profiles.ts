import { mkdirSync } from 'node:fs';
import { safeLine } from '../../../common/base/text/escape.ts';
import { CONNECT_TO_SETTING, tunnelsIn, tunnelText } from '../../../common/network/tunnels.ts';
import { bootstrapServersIn } from '../../../common/security/client-settings/addresses.ts';
import { toKafkaSettings } from '../../../common/security/client-settings/kafka-settings.ts';
import { profileDirectory, profilePath, savedProfile } from '../../../instances/profile-directory.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import { problemText, readProfileFile } from '../../targeting/profile-file.ts';
import { findTarget } from '../../targeting/target.ts';

/** The non-secret fields of a profile. They are null if its file cannot be read. */
export interface ProfileSummary {
  readonly name: string;
  /** True when `ottla profile use` has chosen it. */
  readonly current: boolean;
  readonly bootstrapServers: string | null;
  readonly securityProtocol: string | null;
  readonly saslMechanism: string | null;
  readonly schemaRegistryUrl: string | null;
  /** The tunnels, each as `ADVERTISED_HOST:PORT=LOCAL_HOST:PORT`. */
  readonly connectTo: readonly string[] | null;
  readonly readOnly: boolean | null;
  readonly file: string;
  /** The reason why the profile cannot be used. */
  readonly problem: string | null;
}

const UNKNOWN = {
  bootstrapServers: null,
  securityProtocol: null,
  saslMechanism: null,
  schemaRegistryUrl: null,
  connectTo: null,
  readOnly: null,
};

export function profileSummary(name: string, { env, cwd }: CommandContext): ProfileSummary {
  const current = savedProfile(env) === name;
  const file = profilePath(profileDirectory(env) ?? '', name);
  try {
    const { properties, isReadOnly, schemaRegistryUrl } = readProfileFile(name, env);
    const settings = toKafkaSettings([{ origin: file, properties, isShared: true }], cwd);
    const securityProtocol = settings.get('security.protocol')?.trim().toUpperCase() ?? 'PLAINTEXT';
    return {
      name,
      current,
      bootstrapServers: bootstrapServersIn(properties) ?? null,
      securityProtocol,
      saslMechanism: (securityProtocol.startsWith('SASL') && settings.get('sasl.mechanism')) || null,
      // A URL may have credentials before its host, and a token after its path.
      schemaRegistryUrl: schemaRegistryUrl?.replace(/(?<=^|\/\/)[^/].*@|\?.*/gs, '') ?? null,
      connectTo: tunnelsIn(properties.get(CONNECT_TO_SETTING)).map(tunnelText),
      readOnly: isReadOnly,
      file,
      problem: null,
    };
  } catch (error) {
    return { name, current, ...UNKNOWN, file, problem: problemText(error) };
  }
}

/** Warns when an environment variable overrides the selected profile. */
export async function warnOfEnvOverride(io: CommandContext): Promise<void> {
  const target = await findTarget({}, io).catch(() => undefined);
  if (target?.origin.startsWith('OTTLA_') === true)
    warn(io, safeLine(`commands use ${target.bootstrapServers} until you unset ${target.origin}`));
}

/** Creates the profile directory, accessible only to its owner. */
export function makeProfileDirectory({ env }: CommandContext): string {
  const directory = profileDirectory(env);
  if (directory === undefined)
    throw new CommandError('FILE_ERROR', 'this user has no config directory', { hint: 'Set HOME or XDG_CONFIG_HOME.' });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return directory;
}
