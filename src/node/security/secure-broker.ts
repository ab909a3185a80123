/** `--user`, `--tls` and `--acls` for a single broker. Loaded only for a broker that is or was secured. */
import { join, resolve } from 'node:path';
import { tagWithSettings } from '../../common/base/setting-origins.ts';
import {
  GENERATED_FILE_HEADER,
  isUserFile,
  OWNER_ONLY,
  SECURITY_FILE_NAMES,
} from '../../common/base/system/files/safe-removal.ts';
import { storageError } from '../../common/base/system/files/storage-error.ts';
import { hintedKafkaError, hintText } from '../../common/base/text/hint.ts';
import { dataDirsOf, hasMetadataRecords } from '../../common/configs/log-dirs.ts';
import { listOf, propertiesText } from '../../common/configs/properties.ts';
import { ensureCertificates } from '../../common/security/certificates/generated-certificates.ts';
import {
  type ClientSecurityInfo,
  checkClientFiles,
  clientFilesIn,
  UNSECURED_LISTENER,
  writeClientFiles,
} from '../../common/security/setup/client-settings.ts';
import { hostsOf, securedProperties } from '../../common/security/setup/node-properties.ts';
import { isSecured, makeNodePassword, validateSecurityFlags } from '../../common/security/setup/security-options.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import type { BrokerServer, BrokerServerOptions } from '../../server/broker/index.ts';
import type { SecurityEnvironment, SecurityRequest } from './prepare.ts';
import {
  checkSecurityDowngrade,
  featuresToRecord,
  NO_FEATURES,
  readSecurityState,
  type SecurityState,
  securityFeaturesOf,
  writeSecurityState,
} from './security-state.ts';

export interface SecuredBroker {
  /** These options replace those of the broker. */
  readonly options: Pick<BrokerServerOptions, 'properties' | 'userChanges' | 'beforeOpening' | 'beforeServing'>;
  /** The settings for the clients of the started broker; undefined when none of the three options is used. */
  listenerSecurityOf(server: BrokerServer): ClientSecurityInfo | undefined;
  /** Throws KafkaError INVALID_CONFIG for a start without the authentication or ACLs that the directory had. */
  checkDowngrade(view: Pick<BrokerView, 'node' | 'requiresAuthentication'>): void;
  /** The warning for a started broker that is less protected than before. */
  downgradeWarning(): string | undefined;
  /** Called when the start has failed, while the directory is still locked. Its options are not kept, so neither is their protection. */
  rollBack(): void;
}

/**
 * Prepares a broker. Only the directories and the certificates are made now. All else is written when the broker has locked its
 * directory, because another broker may be running there. Throws KafkaError INVALID_CONFIG or KAFKA_STORAGE_ERROR.
 */
export function secureBroker(
  userProperties: ReadonlyMap<string, string>,
  { flags, downgrade, extraHosts = [], launcherListener, unchangedUsers = [] }: SecurityRequest,
  environment: SecurityEnvironment,
): SecuredBroker {
  validateSecurityFlags(flags);
  const hasSecurityFlags = isSecured(flags);
  if (hasSecurityFlags) checkIsStandalone(userProperties);
  const { fileSystem, clock, random } = environment;
  const { users } = flags;
  const directories = dataDirsOf(userProperties).map((path) => resolve(path));
  const [directory = ''] = directories;
  const withStorageErrors = <T>(run: () => T): T => {
    try {
      return run();
    } catch (error) {
      throw storageError(directory, error);
    }
  };
  // The order of the directories may have changed.
  const stateDirectory =
    directories.find((path) => fileSystem.exists(join(path, SECURITY_FILE_NAMES.state))) ?? directory;
  const previous = readSecurityState(fileSystem, stateDirectory);
  const nodePassword = previous?.nodePassword ?? makeNodePassword(random);
  const certificates = withStorageErrors(() => {
    if (hasSecurityFlags) checkClientFiles(fileSystem, directory);
    if (users.length > 0) makePrivateDirectories(environment, directories);
    if (!flags.tls) return undefined;
    fileSystem.makeDirectory(directory);
    const hosts = [...hostsOf(userProperties), ...extraHosts];
    return ensureCertificates({ fileSystem, random, nowMs: clock.nowMs(), directory, hosts });
  });
  const properties = hasSecurityFlags
    ? securedProperties(userProperties, { ...flags, nodePassword, certificates })
    : userProperties;
  const names = users.map(({ name }) => name);
  const storedNames = previous?.userNames ?? [];
  const droppedNames = users.length === 0 ? [] : storedNames.filter((name) => !names.includes(name));
  const before: SecurityState = previous ?? { ...NO_FEATURES, nodePassword, userNames: [], isByProperties: false };
  const hasMetadata = [directory, userProperties.get('metadata.log.dir') ?? directory].some(hasMetadataRecords);
  const isStored = (name: string): boolean =>
    previous === undefined || (storedNames.includes(name) && !previous.unconfirmedNames?.includes(name));
  const toStore = users.filter(({ name }) => !(hasMetadata && unchangedUsers.includes(name) && isStored(name)));
  let hasServed = false;
  let stored = previous;
  const saveState = (state: SecurityState): void => {
    const isNeeded = stored !== undefined || state.userNames.length > 0 || state.login || state.tls || state.acls;
    if (isNeeded && JSON.stringify(state) !== JSON.stringify(stored))
      writeSecurityState(fileSystem, stateDirectory, state);
    stored = state;
  };
  const stateOf = (server: BrokerServer, userNames: readonly string[]): SecurityState => {
    const features = securityFeaturesOf(server.view, launcherListener);
    const usesKafkaProperties =
      users.length === 0 && (features.login || features.acls || (previous?.isByProperties ?? !flags.tls));
    return {
      nodePassword,
      userNames,
      ...featuresToRecord(previous, features, downgrade),
      isByProperties: usesKafkaProperties,
    };
  };
  let warning: string | undefined;
  const checkDowngrade: SecuredBroker['checkDowngrade'] = (view) => {
    warning =
      previous &&
      checkSecurityDowngrade(stateDirectory, previous, securityFeaturesOf(view, launcherListener), downgrade);
  };
  const beforeOpening = (server: BrokerServer): void => {
    checkDowngrade(server.view);
    // After a crash, the next start must know every user that may be in the log.
    if (names.some((name) => !storedNames.includes(name)))
      saveState({ ...before, userNames: [...names, ...droppedNames] });
  };
  const listenerSecurityOf = ({ view }: BrokerServer): ClientSecurityInfo => {
    const tls = view.firstListener.securityProtocol.endsWith('SSL');
    return { users, tls, caFile: certificates?.caFile };
  };
  const beforeServing = (server: BrokerServer): void => {
    for (const name of droppedNames)
      server.logger.warn(`${name} is no longer given with --user, and can no longer authenticate`);
    hasServed = true;
    saveState(stateOf(server, users.length === 0 ? storedNames : names));
    withStorageErrors(() => {
      if (!hasSecurityFlags) return resetClientFiles(server, directory, environment);
      const changed = [...properties].filter(([name, value]) => userProperties.get(name) !== value);
      const head = `${GENERATED_FILE_HEADER} at each start: the properties of --user, --tls and --acls. ottla does not read this file.\n`;
      const path = join(directory, SECURITY_FILE_NAMES.server);
      fileSystem.writeFileAtomically(path, head + propertiesText(Object.fromEntries(changed)), OWNER_ONLY);
      writeClientFiles(fileSystem, directory, {
        ...listenerSecurityOf(server),
        bootstrapServers: server.bootstrapServers,
      });
    });
  };
  const userChanges =
    users.length === 0 ? undefined : { users: toStore, clientUser: users[0], droppedNames, storedNames };
  return {
    options: { properties, userChanges, beforeOpening, beforeServing },
    listenerSecurityOf: (server) => (hasSecurityFlags ? listenerSecurityOf(server) : undefined),
    checkDowngrade,
    downgradeWarning: () => warning,
    rollBack() {
      if (!hasServed) return;
      const unconfirmedNames = toStore.map(({ name }) => name);
      saveState({ ...before, userNames: stored?.userNames ?? [], unconfirmedNames });
    },
  };
}

/**
 * Removes the credentials from the generated client config files, since a PLAINTEXT listener would reject tools that
 * still use them.
 */
function resetClientFiles(
  { view: { firstListener, bootstrapServers } }: BrokerServer,
  directory: string,
  { fileSystem }: SecurityEnvironment,
): void {
  const isGenerated = (path: string): boolean => fileSystem.exists(path) && !isUserFile(fileSystem, path);
  if (firstListener.securityProtocol !== 'PLAINTEXT') return;
  if (!Object.values(clientFilesIn(directory)).every(isGenerated)) return;
  writeClientFiles(fileSystem, directory, { ...UNSECURED_LISTENER, bootstrapServers });
}

/** Creates missing data directories with owner-only permissions. */
function makePrivateDirectories({ fileSystem }: SecurityEnvironment, directories: readonly string[]): void {
  for (const directory of directories.filter((path) => !fileSystem.exists(path))) {
    try {
      fileSystem.makeDirectory(directory);
    } catch {
      // Startup tries again, and decides whether a failed log directory is fatal.
      continue;
    }
    fileSystem.restrictToOwner?.(directory);
  }
}

// Each node would generate its own CA and inter-node password.
function checkIsStandalone(properties: ReadonlyMap<string, string>): void {
  const isMultiNode =
    listOf(properties.get('process.roles') ?? 'broker,controller').length < 2 ||
    listOf(properties.get('controller.quorum.voters')).length > 1 ||
    listOf(properties.get('controller.quorum.bootstrap.servers')).length > 1;
  if (!isMultiNode) return;
  const hint = hintText`use Kafka's own properties (docs/guides/security.md), or give these options to: [[ottla start --brokers 3]]`;
  throw tagWithSettings(
    hintedKafkaError(
      'INVALID_CONFIG',
      hintText`--user and --tls protect a single broker, but this node has others; ${hint}`,
    ),
    'process.roles',
    'controller.quorum.voters',
    'controller.quorum.bootstrap.servers',
  );
}
