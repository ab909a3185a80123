/**
 * A data directory records which security features it was served with, so that a restart without those options does not
 * expose it.
 */
import { join } from 'node:path';
import { KafkaError } from '../../base/kafka-error.ts';
import type { FileSystem } from '../../base/system/files/file-system.ts';
import { OWNER_ONLY, SECURITY_FILE_NAMES } from '../../base/system/files/safe-removal.ts';
import { storageError } from '../../base/system/files/storage-error.ts';
import type { BrokerView } from '../../broker/broker-view.ts';

export interface Protection {
  /** True when clients must authenticate, with SASL or a certificate: on some listener, and on all of them. */
  readonly login: boolean;
  readonly loginEverywhere: boolean;
  readonly tls: boolean;
  readonly acls: boolean;
}

/** The content of ottla-security.json. */
export interface SecurityState extends Protection {
  readonly nodePassword: string;
  /** The users that ottla has put into the metadata log. Users of kafka-configs are not among them. */
  readonly userNames: readonly string[];
  /** True when security was configured with Kafka properties rather than ottla's options. */
  readonly isByProperties: boolean;
}

/** The security features that the user has explicitly turned off. */
export interface AllowedWeakening {
  readonly noUsers: boolean;
  readonly noTls: boolean;
  readonly noAcls: boolean;
  /**
   * True when the user set `listeners`. As in Kafka, properties may then override security that properties configured.
   */
  readonly namesListeners: boolean;
  /** Says whether messages name the flags of a command or the options of the library. */
  readonly wording: 'command' | 'library';
}

const WORDS = {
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

/** Throws KafkaError INVALID_CONFIG for a damaged file, and KAFKA_STORAGE_ERROR for one that cannot be read. */
export function readState(fileSystem: FileSystem, directory: string): SecurityState | undefined {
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
    const { nodePassword, userNames, acls = false, isByProperties = false } = stored;
    if (nodePassword && Array.isArray(userNames)) {
      // The files of 0.2.0 have neither `login` nor `tls`.
      const { login = userNames.length > 0, tls = fileSystem.exists(join(directory, SECURITY_FILE_NAMES.ca)) } = stored;
      return {
        nodePassword,
        userNames,
        login,
        loginEverywhere: stored.loginEverywhere ?? login,
        tls,
        acls,
        isByProperties,
      };
    }
  } catch {
    // The parser's message would quote the password.
  }
  const remedy = 'Remove it; then check the users with: ottla users';
  throw new KafkaError('INVALID_CONFIG', `${path} is damaged. ${remedy}`);
}

export function writeState(fileSystem: FileSystem, directory: string, state: SecurityState): void {
  const path = join(directory, SECURITY_FILE_NAMES.state);
  try {
    fileSystem.writeFileAtomically(path, `${JSON.stringify(state)}\n`, OWNER_ONLY);
  } catch (error) {
    throw storageError(directory, error);
  }
}

/** @param ownListener a listener that only ottla itself uses */
export function protectionOf(
  { node, requiresLogin }: Pick<BrokerView, 'node' | 'requiresLogin'>,
  ownListener: string | undefined,
): Protection {
  const type = node.roles.has('broker') ? 'broker' : 'controller';
  const listeners = node.listeners.filter((listener) => listener.type === type && listener.name !== ownListener);
  return {
    login: listeners.some(requiresLogin),
    loginEverywhere: listeners.length > 0 && listeners.every(requiresLogin),
    tls: listeners.some(({ securityProtocol }) => securityProtocol.endsWith('SSL')),
    acls: node.authorizer !== undefined,
  };
}

/** The security features to record after startup. A feature is dropped only when the user turned it off explicitly. */
export function remembered(
  before: Protection | undefined,
  now: Protection,
  { noUsers, noTls, noAcls }: AllowedWeakening,
): Protection {
  const kept = (name: keyof Protection, isGivenUp: boolean): boolean =>
    now[name] || (before?.[name] === true && !isGivenUp);
  return {
    login: kept('login', noUsers),
    loginEverywhere: kept('loginEverywhere', noUsers),
    tls: kept('tls', noTls || noUsers),
    acls: kept('acls', noAcls || noUsers),
  };
}

/**
 * Compares the configured security features with those recorded in the directory. Throws KafkaError INVALID_CONFIG when
 * authentication or ACLs are missing without an explicit opt-out. Returns a warning for a lesser downgrade.
 */
export function checkProtection(
  directory: string,
  before: SecurityState,
  now: Protection,
  weakening: AllowedWeakening,
): string | undefined {
  const words = WORDS[weakening.wording];
  const wanted = remembered(before, now, weakening);
  const lostLogin = wanted.login !== now.login || wanted.loginEverywhere !== now.loginEverywhere;
  const lostAcls = wanted.acls !== now.acls;
  const lostTls = wanted.tls !== now.tls;
  if (!lostLogin && !lostAcls && !lostTls) return undefined;
  const users = weakening.wording === 'command' ? before.userNames.map((name) => `--user ${name}`) : [words.users];
  const options = [...(lostLogin ? users : []), ...(lostTls ? [words.tls] : []), ...(lostAcls ? [words.acls] : [])];
  const missing = before.isByProperties
    ? 'the properties that it had'
    : options.join(weakening.wording === 'command' ? ' ' : ', ');
  const [loss, permission] = lostLogin
    ? ['authentication, and now anyone who can reach the port would have full access', words.noUsers]
    : lostAcls
      ? ['ACLs, and now every user would have full access', words.noAcls]
      : ['TLS, and now the traffic is not encrypted', words.noTls];
  const text = `${directory} was served with ${loss}. Add ${missing}, or ${permission} if this is intended`;
  if ((before.isByProperties && weakening.namesListeners) || !(lostLogin || lostAcls)) return text;
  throw new KafkaError('INVALID_CONFIG', text);
}
