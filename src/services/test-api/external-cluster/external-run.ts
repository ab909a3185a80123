/**
 * With OTTLA_USE, test API calls go to an external cluster. `ownership.ts` restricts them to the topics that the run
 * owns.
 */

import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { normalizeAddresses, parseHostPort } from '../../../client/connections/bootstrap.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hostPortText } from '../../../common/network/tunnels.ts';
import { readClientConfigFile } from '../../../common/security/client-settings/client-file.ts';
import { toKafkaSettings } from '../../../common/security/client-settings/kafka-settings.ts';
import { parseJaasConfig } from '../../../common/security/sasl/jaas.ts';
import type { ClientSecurityInfo } from '../../../common/security/setup/client-settings.ts';
import { deleteTopicsById, topicIdsOf } from '../changes.ts';
import { TestApiSession } from '../session.ts';
import type { ExternalCluster, TestCluster } from '../test-cluster.ts';
import { abortOwnedTransactions, clearOwnedGroups } from './owned-groups.ts';
import { claimTopics, listOwnedTopics, removeDeadRuns } from './ownership.ts';
import { beginRun, RunJournal } from './run-journal.ts';
import { needsOttlaBrokerError } from './unsupported.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** The address of OTTLA_USE, and the settings of OTTLA_COMMAND_CONFIG. */
export interface ExternalClusterSettings {
  readonly address: string;
  readonly properties: ReadonlyMap<string, string>;
}

/** Throws KafkaError INVALID_CONFIG. */
export function externalClusterSettings(env: Environment, cwd: string): ExternalClusterSettings {
  const parts = normalizeAddresses(env['OTTLA_USE'] ?? '').split(',');
  // Normalized, because not every client accepts all address forms that the Java client does.
  const addresses = parts.flatMap((part) => parseHostPort(part) ?? []).map(hostPortText);
  if (addresses.length < parts.length) {
    const problem = `OTTLA_USE must be host:port, or several with commas; received ${JSON.stringify(env['OTTLA_USE'])}`;
    throw new KafkaError('INVALID_CONFIG', problem);
  }
  const [address, path] = [addresses.join(), env['OTTLA_COMMAND_CONFIG']];
  try {
    const layers = path ? [{ origin: path, properties: readClientConfigFile(path, cwd), isShared: true }] : [];
    return { address, properties: toKafkaSettings(layers, cwd).set('bootstrap.servers', address) };
  } catch (error) {
    throw new KafkaError('INVALID_CONFIG', `OTTLA_USE cannot read OTTLA_COMMAND_CONFIG: ${messageOf(error)}`);
  }
}

/** The settings that non-Java clients can use: a user name and password, and a CA certificate in PEM. */
function securityInfoOf({ properties }: ExternalClusterSettings): ClientSecurityInfo {
  const protocol = properties.get('security.protocol')?.toUpperCase() ?? '';
  const jaas = protocol.startsWith('SASL') ? properties.get('sasl.jaas.config') : undefined;
  const jaasOptions = jaas === undefined ? undefined : parseJaasConfig(jaas).options;
  const [name, password] = [jaasOptions?.get('username'), jaasOptions?.get('password')];
  const isPem = properties.get('ssl.truststore.type')?.toUpperCase() === 'PEM';
  return {
    users: name === undefined || password === undefined ? [] : [{ name, password }],
    tls: protocol.endsWith('SSL'),
    caFile: isPem ? properties.get('ssl.truststore.location') : undefined,
  };
}

/** The TestCluster of a run. Its worker processes use this too. */
export function externalTestCluster(
  settings: ExternalClusterSettings,
  run: Pick<ExternalCluster, 'runMarker' | 'directory' | 'warn'>,
): TestCluster {
  const external = { ...run, ...settings };
  return {
    kind: 'cluster',
    external,
    connectionInfo: () => ({ bootstrapServers: settings.address, access: securityInfoOf(settings) }),
    clientProperties: () => settings.properties,
    directory: () => run.directory,
    // Every call that needs more than Kafka's protocol asks for the brokers first.
    brokers() {
      throw needsOttlaBrokerError(external, 'this call');
    },
  };
}

/** A test run on an external cluster. */
export interface ExternalRun {
  readonly external: ExternalCluster;
  readonly session: TestApiSession;
  readonly clusterId: string;
  /** The id of one of the brokers. */
  readonly nodeId: number;
  /** Ends the calls, and removes the run's transactions, groups and topics. Repeated calls are allowed. */
  close(): Promise<void>;
}

async function removeOwnedResources(target: TestCluster, external: ExternalCluster): Promise<void> {
  const journal = new RunJournal(external.directory);
  const names = [...new Set(journal.valuesOf('creating'))];
  if (names.length === 0) return;
  await new TestApiSession(target).withClient(async (client) => {
    // A CreateTopics response may have been lost. A topic that the run does not own is rejected, which is not an error
    // here.
    for (const name of names.filter((it) => journal.isCreating(it)))
      await claimTopics(client, target, [name]).catch(() => {});
    try {
      // The topics go last, because they tell which transactions and offsets are the run's.
      await abortOwnedTransactions(client, target, external);
      await clearOwnedGroups(client, target, external);
    } finally {
      await deleteTopicsById(client, (await listOwnedTopics(client, target)) ?? new Map());
    }
    for (const name of (await topicIdsOf(client, journal.valuesOf('created'))).keys())
      external.warn(
        `the topic ${name} stays in the Kafka of OTTLA_USE, because it is not the one that this run has created`,
      );
  });
}

/**
 * Starts a run, and checks that the names of its initial topics are free. Throws KafkaError.
 * @param onOpened receives a function that aborts the wait for the cluster
 */
export async function startExternalRun(
  settings: ExternalClusterSettings,
  topicNames: readonly string[],
  warn: ExternalCluster['warn'],
  onOpened: (end: () => void) => void = () => {},
): Promise<ExternalRun> {
  const { runMarker, directory, end } = beginRun(settings.address);
  const external = { ...settings, runMarker, directory, warn };
  const target = externalTestCluster(settings, external);
  const session = new TestApiSession(target);
  onOpened(session.end);
  const endRun = (isClean: boolean): void => {
    process.off('exit', abandon);
    end(isClean);
  };
  const abandon = (): void => endRun(false);
  process.on('exit', abandon);
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    session.end();
    closing ??= removeOwnedResources(target, external).then(
      () => endRun(true),
      (error: unknown) => {
        abandon();
        throw error;
      },
    );
    return closing;
  };
  try {
    const { clusterId, controller } = await session.withClient(describeCluster).catch((error: KafkaError) => {
      const problem = `the Kafka of OTTLA_USE at ${settings.address} cannot be used: ${error.message}`;
      throw new KafkaError(error.errorName ?? 'INVALID_CONFIG', problem);
    });
    await session.withClient(async (client) => {
      await claimTopics(client, target, topicNames);
      await removeDeadRuns(client, external);
    });
    return { external, session, clusterId: clusterId ?? '', nodeId: controller?.id ?? -1, close };
  } catch (error) {
    await close();
    throw error;
  }
}
