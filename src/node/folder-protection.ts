/** A data folder remembers its protection, so that a start with forgotten options does not open it to everybody. */
import { join } from 'node:path';
import { KafkaError } from '../base/kafka-error.ts';
import type { FileSystem } from '../base/system/file-system.ts';
import { OWNER_ONLY, SECURITY_FILE_NAMES } from '../base/system/own-files.ts';
import type { BrokerServer } from '../broker/broker-server.ts';
import { storageError } from '../broker/data-dir.ts';
import { listenerSettings } from '../broker/listeners/listener-settings.ts';

export interface Protection {
  /** True when clients log in, with SASL or with a certificate. */
  readonly login: boolean;
  readonly tls: boolean;
  readonly acls: boolean;
}

/** The content of ottla-security.json. */
export interface SecurityState extends Protection {
  readonly nodePassword: string;
  /** The users that ottla has put into the metadata log. Users of kafka-configs are not among them. */
  readonly userNames: readonly string[];
  /** True when Kafka's properties gave the protection, and not ottla's options. */
  readonly isByProperties: boolean;
}

/** The user's consent to a start with less protection. */
export interface Waiver {
  readonly noUsers: boolean;
  readonly noTls: boolean;
  readonly noAcls: boolean;
  /** True when a file of properties describes the broker. It may change the protection that such a file gave. */
  readonly hasConfigFile: boolean;
  /** The front whose option names the messages use. */
  readonly front: 'command' | 'library';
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
      // The files of 854bda8 have neither `login` nor `tls`.
      const { login = userNames.length > 0, tls = fileSystem.exists(join(directory, SECURITY_FILE_NAMES.ca)) } = stored;
      return { nodePassword, userNames, login, tls, acls, isByProperties };
    }
  } catch {
    // The parser's message would quote the password.
  }
  const remedy = 'Remove it; then check the users with: ottla configs --describe --entity-type users';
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

export function protectionOf({ node, config }: BrokerServer): Protection {
  const type = node.roles.has('broker') ? 'broker' : 'controller';
  const listeners = node.listeners.filter((listener) => listener.type === type);
  const asksForCertificate = (name: string): boolean =>
    listenerSettings(config, name).string('ssl.client.auth').toLowerCase() === 'required';
  return {
    login: listeners.some(
      ({ name, securityProtocol }) =>
        securityProtocol.startsWith('SASL') || (securityProtocol === 'SSL' && asksForCertificate(name)),
    ),
    tls: listeners.some(({ securityProtocol }) => securityProtocol.endsWith('SSL')),
    acls: node.authorizer !== undefined,
  };
}

/**
 * Compares the protection of a start with that of the one before. Throws KafkaError INVALID_CONFIG when logins or ACLs are gone
 * and the user has not said so. Returns a warning for a smaller loss.
 */
export function checkProtection(
  directory: string,
  before: SecurityState,
  now: Protection,
  waiver: Waiver,
): string | undefined {
  const words = WORDS[waiver.front];
  const lostLogin = before.login && !now.login && !waiver.noUsers;
  const lostAcls = before.acls && !now.acls && !waiver.noAcls && !waiver.noUsers;
  if (!lostLogin && !lostAcls) {
    if (!before.tls || now.tls || waiver.noTls || waiver.noUsers) return undefined;
    return `${directory} was served with TLS, and now the traffic is not encrypted. Add ${before.isByProperties ? 'its properties' : words.tls}, or ${words.noTls} if you mean it`;
  }
  const loss = `${directory} was served with ${lostLogin ? 'users' : 'ACLs'}`;
  const who = lostLogin ? 'everybody who reaches the port' : 'every user';
  if (before.isByProperties && waiver.hasConfigFile)
    return `${loss}, and with the present properties ${who} may do everything`;
  const users = waiver.front === 'command' ? before.userNames.map((name) => `--user ${name}`) : [words.users];
  const options = [
    ...(lostLogin ? users : []),
    ...(before.tls && !now.tls ? [words.tls] : []),
    ...(lostAcls ? [words.acls] : []),
  ];
  const missing = before.isByProperties
    ? 'the properties that it had'
    : options.join(waiver.front === 'command' ? ' ' : ', ');
  const remedy = `Add ${missing}, or ${lostLogin ? words.noUsers : words.noAcls} if you mean it`;
  throw new KafkaError('INVALID_CONFIG', `${loss}, and now ${who} could do everything. ${remedy}`);
}
