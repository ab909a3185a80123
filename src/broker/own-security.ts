/** `--user`, `--tls` and `--acls` for a single broker. It is loaded only when one of them is used, or was used before. */
import { join, resolve } from 'node:path';
import type { Callback } from '../base/callback.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { isForeignFile, OWN_FILE_MARK, OWNER_ONLY, SECURITY_FILE_NAMES } from '../base/system/own-files.ts';
import { propertiesText } from '../configs/properties.ts';
import { keepCertificates } from '../security/certificates/kept-certificates.ts';
import { recordedPrincipal, tokenHmac } from '../security/delegation-tokens.ts';
import { isCredentialOf, SCRAM_HASHES } from '../security/sasl/scram-keys.ts';
import {
  checkChoice,
  makeNodePassword,
  passwordResetText,
  type SecurityChoice,
  type User,
} from '../security/setup/choice.ts';
import {
  type Access,
  checkClientFiles,
  clientFilesIn,
  OPEN_ACCESS,
  writeClientFiles,
} from '../security/setup/client-settings.ts';
import { hostsOf, listOf, securedProperties } from '../security/setup/node-properties.ts';
import { storeScramUsers } from '../security/setup/scram-users.ts';
import type { BrokerEnvironment, BrokerServerOptions } from './broker-options.ts';
import type { BrokerServer } from './broker-server.ts';
import { storageError } from './data-dir.ts';
import { firstListener } from './node-identity.ts';

type Environment = Pick<BrokerEnvironment, 'fileSystem' | 'clock' | 'random'>;

/** The things that a data folder remembers from one start to the next. */
interface SecurityState {
  readonly nodePassword: string;
  /** The users that ottla has put into the metadata log. Users of kafka-configs are not among them. */
  readonly userNames: readonly string[];
  readonly acls: boolean;
}

function readState({ fileSystem }: Environment, directory: string): SecurityState | undefined {
  const path = join(directory, SECURITY_FILE_NAMES.state);
  if (!fileSystem.exists(path)) return undefined;
  const text = fileSystem.readFile(path).toString();
  try {
    const { nodePassword, userNames, acls } = JSON.parse(text) as Partial<SecurityState>;
    if (nodePassword && Array.isArray(userNames)) return { nodePassword, userNames, acls: acls === true };
  } catch {
    // The parser's message would quote the password.
  }
  const remedy = 'Remove it; then check the users with: ottla configs --describe --entity-type users';
  throw new KafkaError('INVALID_CONFIG', `${path} is damaged. ${remedy}`);
}

/** Makes the files for clients true for a start without options. Tools that still use them would otherwise be refused. */
export function openClientFiles({ node, bootstrapServers }: BrokerServer, { fileSystem }: Environment): void {
  const [directory = ''] = node.logDirs;
  const isOurs = (path: string): boolean => fileSystem.exists(path) && !isForeignFile(fileSystem, path);
  if (firstListener(node.listeners).securityProtocol !== 'PLAINTEXT') return;
  if (!Object.values(clientFilesIn(directory)).every(isOurs)) return;
  writeClientFiles(fileSystem, directory, { ...OPEN_ACCESS, bootstrapServers });
}

/** The warning for a broker that is less protected than it was at an earlier start. */
export function lostProtection({ node }: BrokerServer, environment: Environment): string | undefined {
  const [directory = ''] = node.logDirs;
  const state = readState(environment, directory);
  if (state === undefined) return undefined;
  const warning = (was: string, now: string, option: string): string => {
    const remedy = `Add ${option}, or remove ${SECURITY_FILE_NAMES.state} there if you mean it`;
    return `${directory} was served with ${was}, and now ${now} may do everything. ${remedy}`;
  };
  if (state.userNames.length > 0 && !node.listeners.some(({ securityProtocol }) => securityProtocol.includes('SASL'))) {
    const hadTls = environment.fileSystem.exists(join(directory, SECURITY_FILE_NAMES.ca));
    const options = [
      ...state.userNames.map((name) => `--user ${name}`),
      ...(hadTls ? ['--tls'] : []),
      ...(state.acls ? ['--acls'] : []),
    ];
    return warning('users', 'everybody who reaches the port', options.join(' '));
  }
  return state.acls && node.authorizer === undefined ? warning('ACLs', 'every user', '--acls') : undefined;
}

/** The options of a protected broker. */
export interface SecuredBroker extends Required<Pick<BrokerServerOptions, 'properties' | 'beforeServing'>> {
  /** The way in, for the clients of the started broker. */
  accessOf(server: BrokerServer): Access;
}

/**
 * Prepares a protected broker. Only the folders and the certificates are made now. All else is written when the broker has locked its
 * folder, because another broker may be running there. Throws KafkaError INVALID_CONFIG or KAFKA_STORAGE_ERROR.
 * @param otherHosts more names for the certificate than those of the listeners
 */
export function secureBroker(
  given: ReadonlyMap<string, string>,
  choice: SecurityChoice,
  environment: Environment,
  otherHosts: readonly string[] = [],
): SecuredBroker {
  checkChoice(choice);
  checkIsAlone(given);
  const { fileSystem, clock, random } = environment;
  const { users } = choice;
  const directories = listOf(given.get('log.dirs') ?? given.get('log.dir'));
  const directory = resolve(directories[0] ?? '');
  const inFolder = <T>(run: () => T): T => {
    try {
      return run();
    } catch (error) {
      throw storageError(directory, error);
    }
  };
  const former = inFolder(() => readState(environment, directory));
  const nodePassword = former?.nodePassword ?? makeNodePassword(random);
  const certificates = inFolder(() => {
    checkClientFiles(fileSystem, directory);
    if (users.length > 0) makePrivateFolders(environment, directories);
    if (!choice.tls) return undefined;
    fileSystem.makeDirectory(directory);
    const hosts = [...hostsOf(given), ...otherHosts];
    return keepCertificates({ fileSystem, random, nowMs: clock.nowMs(), directory, hosts });
  });
  const properties = securedProperties(given, { ...choice, nodePassword, certificates });
  const write = (name: string, text: string): void =>
    inFolder(() => fileSystem.writeFileAtomically(join(directory, name), text, OWNER_ONLY));
  const writeState = (userNames: readonly string[]): void => {
    const state: SecurityState = { nodePassword, userNames, acls: choice.acls || former?.acls === true };
    write(SECURITY_FILE_NAMES.state, `${JSON.stringify(state)}\n`);
  };
  const accessOf = ({ node }: BrokerServer): Access => {
    const tls = firstListener(node.listeners).securityProtocol.endsWith('SSL');
    return { users, tls, caFile: certificates?.caFile };
  };
  const beforeServing = async (server: BrokerServer): Promise<void> => {
    const tokenSecretKey = given.get('delegation.token.secret.key');
    if (users.length > 0)
      await storeUsers(server, { users, tokenSecretKey }, former?.userNames ?? [], writeState, environment);
    const changed = [...properties].filter(([name, value]) => given.get(name) !== value);
    const head = `${OWN_FILE_MARK} at each start: the properties of --user, --tls and --acls. ottla does not read this file.\n`;
    write(SECURITY_FILE_NAMES.server, head + propertiesText(Object.fromEntries(changed)));
    const { bootstrapServers } = server;
    inFolder(() => writeClientFiles(fileSystem, directory, { ...accessOf(server), bootstrapServers }));
  };
  return { properties, beforeServing, accessOf };
}

/** Makes the data folders that do not exist yet, for their owner alone. */
function makePrivateFolders({ fileSystem }: Environment, directories: readonly string[]): void {
  for (const directory of directories.filter((path) => !fileSystem.exists(path))) {
    try {
      fileSystem.makeDirectory(directory);
    } catch {
      // The start tries again, and knows which folders it can do without.
      continue;
    }
    fileSystem.restrictToOwner?.(directory);
  }
}

function asPromise<T>(call: (reply: Callback<T>) => void): Promise<T> {
  return new Promise((done, fail) => call((result) => (result instanceof KafkaError ? fail(result) : done(result))));
}

async function storeUsers(
  server: BrokerServer,
  { users, tokenSecretKey }: { readonly users: readonly User[]; readonly tokenSecretKey: string | undefined },
  formerNames: readonly string[],
  writeState: (userNames: readonly string[]) => void,
  { random }: Environment,
): Promise<void> {
  const { controller, loader } = server.internals;
  const names = users.map(({ name }) => name);
  const dropped = formerNames.filter((name) => !names.includes(name));
  // After a crash, the next start must know every user that may be in the log.
  writeState([...names, ...dropped]);
  const hashes = Object.values(SCRAM_HASHES);
  const { security } = loader.image;
  const outdated = users.filter(({ name, password }) =>
    hashes.some((hash) => {
      const credential = security.scramCredential(name, hash.id);
      return credential === undefined || !isCredentialOf(hash, password, credential);
    }),
  );
  const known = outdated.filter(
    ({ name }) => formerNames.includes(name) || hashes.some(({ id }) => security.scramCredential(name, id)),
  );
  await storeScramUsers(outdated, dropped, random, (request) =>
    asPromise((reply) => controller.alterUserScramCredentials(request, reply)),
  );
  for (const { name } of known) server.logger.warn(passwordResetText(name));
  for (const name of dropped) server.logger.warn(`${name} is no longer given with --user, and cannot log in any more`);
  if (tokenSecretKey) await expireTokens(server, dropped, tokenSecretKey);
  if (dropped.length > 0) writeState(names);
}

/** Ends the delegation tokens of users. A token would let its owner in without a password. */
async function expireTokens({ internals }: BrokerServer, names: readonly string[], secretKey: string): Promise<void> {
  for (const { tokenId, owner } of [...internals.loader.image.security.delegationTokens.values()]) {
    if (!names.some((name) => owner === `User:${name}`)) continue;
    const request = { hmac: tokenHmac(secretKey, tokenId), expiryTimePeriodMs: -1, unknownTaggedFields: undefined };
    await asPromise((reply) => internals.controller.expireToken(request, recordedPrincipal(owner), reply));
  }
}

// Another node would have another authority and another password for nodes.
function checkIsAlone(properties: ReadonlyMap<string, string>): void {
  const hasOthers =
    listOf(properties.get('process.roles') ?? 'broker,controller').length < 2 ||
    listOf(properties.get('controller.quorum.voters')).length > 1 ||
    listOf(properties.get('controller.quorum.bootstrap.servers')).length > 1;
  if (!hasOthers) return;
  const ways = "use ottla cluster start, or Kafka's own properties (docs/security.md)";
  throw new KafkaError('INVALID_CONFIG', `--user and --tls protect a single broker, but this node has others; ${ways}`);
}
