/** `--user`, `--tls` and `--acls` for a single broker. Loaded only for a broker that is or was secured. */
import { join, resolve } from 'node:path';
import { configError } from '../../base/kafka-error.ts';
import { isForeignFile, OWN_FILE_MARK, OWNER_ONLY, SECURITY_FILE_NAMES } from '../../base/system/files/safe-removal.ts';
import { storageError } from '../../base/system/files/storage-error.ts';
import type { BrokerView } from '../../broker/broker-view.ts';
import type { BrokerServer, BrokerServerOptions } from '../../broker/index.ts';
import { dataDirsOf, hasMetadataRecords } from '../../configs/log-dirs.ts';
import { listOf, propertiesText } from '../../configs/properties.ts';
import { keepCertificates } from '../../security/certificates/kept-certificates.ts';
import { checkChoice, isSecured, makeNodePassword } from '../../security/setup/choice.ts';
import {
  type Access,
  checkClientFiles,
  clientFilesIn,
  OPEN_ACCESS,
  writeClientFiles,
} from '../../security/setup/client-settings.ts';
import { hostsOf, securedProperties } from '../../security/setup/node-properties.ts';
import {
  checkProtection,
  protectionOf,
  readState,
  remembered,
  type SecurityState,
  writeState,
} from './directory-protection.ts';
import type { SecurityEnvironment, SecurityRequest } from './prepare.ts';

export interface SecuredBroker {
  /** These options replace those of the broker. */
  readonly options: Pick<BrokerServerOptions, 'properties' | 'userChanges' | 'beforeOpening' | 'beforeServing'>;
  /** The settings for the clients of the started broker; undefined when none of the three options is used. */
  accessOf(server: BrokerServer): Access | undefined;
  /** Throws KafkaError INVALID_CONFIG for a start without the authentication or ACLs that the directory had. */
  check(view: Pick<BrokerView, 'node' | 'requiresLogin'>): void;
  /** The warning for a started broker that is less protected than before. */
  warning(): string | undefined;
}

/**
 * Prepares a broker. Only the directories and the certificates are made now. All else is written when the broker has locked its
 * directory, because another broker may be running there. Throws KafkaError INVALID_CONFIG or KAFKA_STORAGE_ERROR.
 */
export function secureBroker(
  given: ReadonlyMap<string, string>,
  { choice, weakening, otherHosts = [], ownListener, repeatedUsers = [] }: SecurityRequest,
  environment: SecurityEnvironment,
): SecuredBroker {
  checkChoice(choice);
  const hasOptions = isSecured(choice);
  if (hasOptions) checkIsAlone(given);
  const { fileSystem, clock, random } = environment;
  const { users } = choice;
  const directories = dataDirsOf(given).map((path) => resolve(path));
  const [directory = ''] = directories;
  const inDirectory = <T>(run: () => T): T => {
    try {
      return run();
    } catch (error) {
      throw storageError(directory, error);
    }
  };
  // The order of the directories may have changed.
  const stateDirectory =
    directories.find((path) => fileSystem.exists(join(path, SECURITY_FILE_NAMES.state))) ?? directory;
  const former = readState(fileSystem, stateDirectory);
  const nodePassword = former?.nodePassword ?? makeNodePassword(random);
  const certificates = inDirectory(() => {
    if (hasOptions) checkClientFiles(fileSystem, directory);
    if (users.length > 0) makePrivateDirectories(environment, directories);
    if (!choice.tls) return undefined;
    fileSystem.makeDirectory(directory);
    const hosts = [...hostsOf(given), ...otherHosts];
    return keepCertificates({ fileSystem, random, nowMs: clock.nowMs(), directory, hosts });
  });
  const properties = hasOptions ? securedProperties(given, { ...choice, nodePassword, certificates }) : given;
  const names = users.map(({ name }) => name);
  const storedNames = former?.userNames ?? [];
  const droppedNames = users.length === 0 ? [] : storedNames.filter((name) => !names.includes(name));
  let stored = former;
  const remember = (state: SecurityState): void => {
    const isNeeded = stored !== undefined || state.login || state.tls || state.acls;
    if (isNeeded && JSON.stringify(state) !== JSON.stringify(stored)) writeState(fileSystem, stateDirectory, state);
    stored = state;
  };
  const stateOf = (server: BrokerServer, userNames: readonly string[]): SecurityState => {
    const now = protectionOf(server.view, ownListener);
    const isByProperties = users.length === 0 && (now.login || now.acls || (former?.isByProperties ?? !choice.tls));
    return { nodePassword, userNames, ...remembered(former, now, weakening), isByProperties };
  };
  let warning: string | undefined;
  const check: SecuredBroker['check'] = (view) => {
    warning = former && checkProtection(stateDirectory, former, protectionOf(view, ownListener), weakening);
  };
  const beforeOpening = (server: BrokerServer): void => {
    check(server.view);
    // After a crash, the next start must know every user that may be in the log.
    if (names.some((name) => !storedNames.includes(name))) remember(stateOf(server, [...names, ...droppedNames]));
  };
  const accessOf = ({ view }: BrokerServer): Access => {
    const tls = view.firstListener.securityProtocol.endsWith('SSL');
    return { users, tls, caFile: certificates?.caFile };
  };
  const beforeServing = (server: BrokerServer): void => {
    for (const name of droppedNames)
      server.logger.warn(`${name} is no longer given with --user, and can no longer authenticate`);
    remember(stateOf(server, users.length === 0 ? storedNames : names));
    inDirectory(() => {
      if (!hasOptions) return openClientFiles(server, directory, environment);
      const changed = [...properties].filter(([name, value]) => given.get(name) !== value);
      const head = `${OWN_FILE_MARK} at each start: the properties of --user, --tls and --acls. ottla does not read this file.\n`;
      const path = join(directory, SECURITY_FILE_NAMES.server);
      fileSystem.writeFileAtomically(path, head + propertiesText(Object.fromEntries(changed)), OWNER_ONLY);
      writeClientFiles(fileSystem, directory, { ...accessOf(server), bootstrapServers: server.bootstrapServers });
    });
  };
  const hasMetadata = [directory, given.get('metadata.log.dir') ?? directory].some(hasMetadataRecords);
  const toStore = users.filter(
    ({ name }) =>
      !(hasMetadata && repeatedUsers.includes(name) && (former === undefined || storedNames.includes(name))),
  );
  const userChanges =
    users.length === 0 ? undefined : { users: toStore, clientUser: users[0], droppedNames, storedNames };
  return {
    options: { properties, userChanges, beforeOpening, beforeServing },
    accessOf: (server) => (hasOptions ? accessOf(server) : undefined),
    check,
    warning: () => warning,
  };
}

/**
 * Removes the credentials from the generated client config files, since a PLAINTEXT listener would reject tools that
 * still use them.
 */
function openClientFiles(
  { view: { firstListener, bootstrapServers } }: BrokerServer,
  directory: string,
  { fileSystem }: SecurityEnvironment,
): void {
  const isOurs = (path: string): boolean => fileSystem.exists(path) && !isForeignFile(fileSystem, path);
  if (firstListener.securityProtocol !== 'PLAINTEXT') return;
  if (!Object.values(clientFilesIn(directory)).every(isOurs)) return;
  writeClientFiles(fileSystem, directory, { ...OPEN_ACCESS, bootstrapServers });
}

/** Creates missing data directories with owner-only permissions. */
function makePrivateDirectories({ fileSystem }: SecurityEnvironment, directories: readonly string[]): void {
  for (const directory of directories.filter((path) => !fileSystem.exists(path))) {
    try {
      fileSystem.makeDirectory(directory);
    } catch {
      // The start tries again, and knows which directories it can do without.
      continue;
    }
    fileSystem.restrictToOwner?.(directory);
  }
}

// Each node would generate its own CA and inter-node password.
function checkIsAlone(properties: ReadonlyMap<string, string>): void {
  const hasOthers =
    listOf(properties.get('process.roles') ?? 'broker,controller').length < 2 ||
    listOf(properties.get('controller.quorum.voters')).length > 1 ||
    listOf(properties.get('controller.quorum.bootstrap.servers')).length > 1;
  if (!hasOthers) return;
  const remedy = "use ottla cluster start, or Kafka's own properties (docs/guides/security.md)";
  throw configError(
    `--user and --tls protect a single broker, but this node has others; ${remedy}`,
    'process.roles',
    'controller.quorum.voters',
    'controller.quorum.bootstrap.servers',
  );
}
