/**
 * A data directory records which security features the broker last ran with, so that a restart without those options
 * does not expose it.
 */
import { join } from 'node:path';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import { OWNER_ONLY, SECURITY_FILE_NAMES } from '../../common/base/system/files/safe-removal.ts';
import { storageError } from '../../common/base/system/files/storage-error.ts';
import { hintedKafkaError, hintText } from '../../common/base/text/hint.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';

export interface SecurityFeatures {
  /** Whether clients must authenticate (SASL or mTLS): `login` on at least one listener, `loginEverywhere` on all. */
  readonly login: boolean;
  readonly loginEverywhere: boolean;
  readonly tls: boolean;
  readonly acls: boolean;
}

export const NO_FEATURES: SecurityFeatures = { login: false, loginEverywhere: false, tls: false, acls: false };

/** The content of ottla-security.json. */
export interface SecurityState extends SecurityFeatures {
  /** The generated password for inter-node authentication. */
  readonly nodePassword: string;
  /** The users that ottla has put into the metadata log. Users of kafka-configs are not among them. */
  readonly userNames: readonly string[];
  /** The users whose credentials a failed start may have changed. The next start stores its own again. */
  readonly unconfirmedNames?: readonly string[] | undefined;
  /** True when security was configured with Kafka properties rather than ottla's options. */
  readonly isByProperties: boolean;
}

/** The security features that the user has explicitly turned off. */
export interface AllowedDowngrade {
  readonly noUsers: boolean;
  readonly noTls: boolean;
  readonly noAcls: boolean;
  /**
   * True when the user set `listeners`. If Kafka properties configured the previous security, a downgrade is then only
   * a warning.
   */
  readonly hasExplicitListeners: boolean;
  /** Says whether messages name the flags of a command or the options of the library. */
  readonly optionStyle: 'command' | 'library';
}

const OPTION_NAMES = {
  command: {
    users: '--user',
    tls: '--tls',
    acls: '--acls',
    noUsers: '--no-users',
    noTls: '--no-tls',
    noAcls: '--no-acls',
  },
  library: {
    users: 'users',
    tls: 'tls: true',
    acls: 'acls: true',
    noUsers: 'noUsers: true',
    noTls: 'tls: false',
    noAcls: 'acls: false',
  },
} as const;

/** Throws KafkaError INVALID_CONFIG for a corrupt file, and KAFKA_STORAGE_ERROR for one that cannot be read. */
export function readSecurityState(fileSystem: FileSystem, directory: string): SecurityState | undefined {
  const path = join(directory, SECURITY_FILE_NAMES.state);
  let text: string;
  try {
    if (!fileSystem.exists(path)) return undefined;
    text = fileSystem.readFile(path).toString();
  } catch (error) {
    throw storageError(directory, error);
  }
  try {
    const stored = JSON.parse(text) as Partial<SecurityState>;
    const { nodePassword, userNames, acls = false, isByProperties: usesKafkaProperties = false } = stored;
    if (nodePassword && Array.isArray(userNames)) {
      // The files of 0.2.0 have neither `login` nor `tls`.
      const { login = userNames.length > 0, tls = fileSystem.exists(join(directory, SECURITY_FILE_NAMES.ca)) } = stored;
      return {
        nodePassword,
        userNames,
        unconfirmedNames: stored.unconfirmedNames,
        login,
        loginEverywhere: stored.loginEverywhere ?? login,
        tls,
        acls,
        isByProperties: usesKafkaProperties,
      };
    }
  } catch {
    // The parser's message would quote the password.
  }
  const hint = hintText`Remove it; then check the users with: [[ottla users]]`;
  throw hintedKafkaError('INVALID_CONFIG', hintText`${path} is damaged. ${hint}`);
}

export function writeSecurityState(fileSystem: FileSystem, directory: string, state: SecurityState): void {
  const path = join(directory, SECURITY_FILE_NAMES.state);
  try {
    fileSystem.writeFileAtomically(path, `${JSON.stringify(state)}\n`, OWNER_ONLY);
  } catch (error) {
    throw storageError(directory, error);
  }
}

/** @param launcherListener a listener that only ottla itself uses */
export function securityFeaturesOf(
  { node, requiresAuthentication }: Pick<BrokerView, 'node' | 'requiresAuthentication'>,
  launcherListener: string | undefined,
): SecurityFeatures {
  const type = node.roles.has('broker') ? 'broker' : 'controller';
  const listeners = node.listeners.filter((listener) => listener.type === type && listener.name !== launcherListener);
  return {
    login: listeners.some(requiresAuthentication),
    loginEverywhere: listeners.length > 0 && listeners.every(requiresAuthentication),
    tls: listeners.some(({ securityProtocol }) => securityProtocol.endsWith('SSL')),
    acls: node.authorizer !== undefined,
  };
}

/** The security features to record after startup. A feature is dropped only when the user turned it off explicitly. */
export function featuresToRecord(
  previous: SecurityFeatures | undefined,
  current: SecurityFeatures,
  { noUsers, noTls, noAcls }: AllowedDowngrade,
): SecurityFeatures {
  const isRetained = (name: keyof SecurityFeatures, isTurnedOff: boolean): boolean =>
    current[name] || (previous?.[name] === true && !isTurnedOff);
  return {
    login: isRetained('login', noUsers),
    loginEverywhere: isRetained('loginEverywhere', noUsers),
    tls: isRetained('tls', noTls || noUsers),
    acls: isRetained('acls', noAcls || noUsers),
  };
}

/**
 * Compares the configured security features with those recorded in the directory. Throws KafkaError INVALID_CONFIG when
 * authentication or ACLs are missing without an explicit opt-out. Returns a warning for a lesser downgrade.
 */
export function checkSecurityDowngrade(
  directory: string,
  previous: SecurityState,
  current: SecurityFeatures,
  downgrade: AllowedDowngrade,
): string | undefined {
  const optionNames = OPTION_NAMES[downgrade.optionStyle];
  const expected = featuresToRecord(previous, current, downgrade);
  const lostAuthentication = expected.login !== current.login || expected.loginEverywhere !== current.loginEverywhere;
  const lostAcls = expected.acls !== current.acls;
  const lostTls = expected.tls !== current.tls;
  if (!lostAuthentication && !lostAcls && !lostTls) return undefined;
  const users =
    downgrade.optionStyle === 'command' ? previous.userNames.map((name) => `--user ${name}`) : [optionNames.users];
  const options = [
    ...(lostAuthentication ? users : []),
    ...(lostTls ? [optionNames.tls] : []),
    ...(lostAcls ? [optionNames.acls] : []),
  ];
  const missing = previous.isByProperties
    ? 'the properties that it had'
    : options.join(downgrade.optionStyle === 'command' ? ' ' : ', ');
  const [loss, optOut] = lostAuthentication
    ? ['authentication, and now anyone who can reach the port would have full access', optionNames.noUsers]
    : lostAcls
      ? ['ACLs, and now every user would have full access', optionNames.noAcls]
      : ['TLS, and now the traffic is not encrypted', optionNames.noTls];
  const text = `${directory} was served with ${loss}. Add ${missing}, or ${optOut} if this is intended`;
  if ((previous.isByProperties && downgrade.hasExplicitListeners) || !(lostAuthentication || lostAcls)) return text;
  throw new KafkaError('INVALID_CONFIG', text);
}
