import { resolve } from 'node:path';
import type { Timer } from '../../../common/base/clock.ts';
import { attempt } from '../../../common/base/errors.ts';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { clientFilesIn } from '../../../common/security/setup/client-settings.ts';
import {
  canonicalDirectory,
  findInstanceRecord,
  type InstanceRecord,
  recordPath,
  writeInstanceRecord,
} from '../../../instances/instance-records.ts';
import { nameOfDirectory } from '../../../instances/instances.ts';
import { configsOf, type ServeOptions } from '../../../instances/options/broker-options.ts';
import type { LastStart } from '../../../instances/options/last-start.ts';
import { lastStartOf, optionsNotice } from '../../../instances/options/last-start.ts';
import { variableNotices } from '../../../instances/options/variable-notices.ts';
import {
  brokerLogPath,
  unregisterDeadEphemeral,
  unregisterInstance,
  unregisterMissing,
} from '../../../instances/registry.ts';
import {
  clusterDirectoryOf,
  entryOfThisProcess,
  type RunningNode,
  registerNode,
} from '../../../instances/running-nodes.ts';
import type { StartupInfo } from '../../../instances/startup-info.ts';
import { syncUptimes } from '../../../instances/uptime.ts';
import { INTERNAL_LISTENER } from '../../../local/cluster/spec/server-properties.ts';
import type { StartedNode } from '../../../node/start-node.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { announce, startupInfoOf } from './announcement.ts';
import { type BrokerLog, timePrefix } from './broker-log.ts';

/** The running-node entry is rewritten at this interval, because one that is a few days old counts as stale. */
const RENEWAL_INTERVAL_MS = 60 * 60 * 1000;

type Broker = StartedNode['broker'];

/**
 * Registers a node on this machine. Its running-node entry lets tools find it without an address, and kafka-server-stop
 * without a process id. Its instance record keeps it in `ottla ps` after it stops. A node owned by its parent process
 * has neither.
 */
export class LocalNodeRegistration {
  readonly #options: ServeOptions;
  readonly #log: BrokerLog;
  readonly #isDiscoverable: boolean;
  /** Undefined for the node of a cluster, which is listed with its cluster. */
  #record: InstanceRecord | undefined;
  #renewal: Timer | undefined;
  #discovery: Pick<RunningNode, 'zooKeeper' | 'quorum'> | undefined;

  constructor(options: ServeOptions, log: BrokerLog) {
    this.#options = options;
    this.#log = log;
    this.#isDiscoverable = options.untilStdinEnds !== true || options.name !== undefined;
  }

  /** A broker in the foreground whose data is temporary leaves nothing behind, not even after a crash. */
  get #isRecorded(): boolean {
    const { ephemeral, launched, name } = this.#options;
    return this.#record !== undefined && (ephemeral !== true || launched === true || name !== undefined);
  }

  /** The name in `ottla ps`. A node of a cluster or compose project reads it late, because the launcher records it after the start. */
  instanceName(clusterDirectory: string | undefined): string | undefined {
    if (clusterDirectory === undefined) return this.#record?.name;
    const { env } = this.#log.io;
    return findInstanceRecord(canonicalDirectory(clusterDirectory, env), env)?.name;
  }

  #entryOf(broker: Broker, overrides: Partial<RunningNode>, hasOwnClientConfig = false): RunningNode {
    const { node, clusterId, bootstrapServers: bound } = broker;
    const dataDirs = [...new Set([...node.logDirs, node.metadataLogDir].map((path) => resolve(path)))];
    const [dataDir = ''] = dataDirs;
    const { configFile } = this.#options;
    // The nodes of a cluster share the file in the cluster's directory.
    const directory = hasOwnClientConfig ? dataDir : clusterDirectoryOf(dataDir);
    const listeners = node.listeners.filter(({ type }) => type === 'broker');
    const addresses = listeners.map(broker.addressOf);
    return entryOfThisProcess({
      nodeId: node.nodeId,
      roles: [...node.roles],
      bootstrapServers: bound.replace(/^(?:0\.0\.0\.0|\[::\]):/, 'localhost:'),
      clusterId,
      startedAtMs: this.#log.io.clock.nowMs(),
      commandConfig: directory && clientFilesIn(directory).commandConfig,
      dataDir,
      dataDirs,
      addresses,
      ports: node.listeners.map(({ name }) => broker.port(name)),
      internalAddress: addresses.find((_, i) => listeners[i]?.name === INTERNAL_LISTENER),
      name: this.#record?.name,
      isEphemeral: this.#options.ephemeral,
      isDetached: this.#options.launched,
      logPath: this.#log.path,
      configFile: configFile && realDirectory(resolve(this.#log.io.cwd, configFile)),
      ...this.#discovery,
      ...overrides,
    });
  }

  #lastStart(announcement?: StartupInfo): LastStart {
    return lastStartOf(this.#options, announcement, createLifecycleContext(this.#log.io));
  }

  #store(record: InstanceRecord): void {
    const { env } = this.#log.io;
    const isWritten = writeInstanceRecord(record, env);
    if (isWritten && !this.#options.ephemeral) unregisterMissing(record.name, env);
    if (!isWritten && findInstanceRecord(record.directory, env) !== undefined)
      this.#log.report(
        `cannot write ${recordPath(record.directory, env)}, so the next start of ${record.name} will repeat earlier options`,
      );
  }

  #publish(entry: RunningNode): void {
    const { env, clock } = this.#log.io;
    const renew = (): (() => void) => {
      this.#renewal = clock.schedule(RENEWAL_INTERVAL_MS, renew, true);
      return registerNode(env, entry);
    };
    this.close();
    process.once('exit', renew());
    syncUptimes(env);
  }

  close(): void {
    this.#renewal?.cancel();
  }

  /** Adds the fields by which later nodes of the same cluster find this one. */
  setDiscovery(discovery: Pick<RunningNode, 'zooKeeper' | 'quorum'> | undefined): void {
    this.#discovery = discovery;
  }

  /** Called when the directory and the ports are open. */
  onOpen(broker: Broker): void {
    const { env } = this.#log.io;
    const { clusterDir, faultsFile, name } = this.#options;
    const directory = canonicalDirectory(resolve(broker.node.logDirs[0] ?? ''), env);
    // Only the nodes of a managed cluster have a cluster directory or a network partition file.
    const isStandalone = this.#isDiscoverable && clusterDir === undefined && faultsFile === undefined;
    const previous = isStandalone ? findInstanceRecord(directory, env) : undefined;
    if (isStandalone) this.#record = { name: name ?? previous?.name ?? nameOfDirectory(directory, env), directory };
    const record = this.#isRecorded ? this.#record : undefined;
    this.#log.copyTo(record && brokerLogPath(record.name, previous?.node?.logPath, env));
    for (const notice of variableNotices(configsOf(this.#options, this.#log.io), record?.name))
      this.#log.report(notice);
    if (!this.#isDiscoverable) return;
    // For a named broker, this notice was already printed when the start was planned.
    const notice =
      !name &&
      previous?.start &&
      optionsNotice(this.#options, previous.name, previous.start, false, createLifecycleContext(this.#log.io));
    if (notice) this.#log.report(notice);
    const entry = this.#entryOf(broker, { isStarting: true });
    // The start may still fail, and `ottla purge` must find the new data then.
    if (record !== undefined && previous?.node?.clusterId !== broker.clusterId)
      writeInstanceRecord({ ...record, node: entry, start: previous?.start ?? this.#lastStart() }, env, false);
    // A node that waits for its controllers is not announced, and it must be possible to stop it all the same.
    const { quorumVoters, quorumBootstrapServers } = broker.node;
    if (quorumVoters.length + quorumBootstrapServers.length > 0 || this.#options.seed !== undefined || entry.zooKeeper)
      this.#publish(entry);
  }

  /** Registers the broker as ready, then prints the ready message. */
  async announce(started: StartedNode): Promise<StartupInfo> {
    const { io } = this.#log;
    const { broker, http, access } = started;
    const announcement = await startupInfoOf(started, { ...this.#options, name: this.#record?.name }, io);
    const url = http?.url;
    const registryUrl = http?.registryUrls[0] ?? url ?? http?.localUrl;
    const entry = this.#entryOf(broker, { url, registryUrl, isStarting: false }, access !== undefined);
    const registryPorts = http?.registryUrls.map((address) => Number(new URL(address).port)) ?? [];
    const node = { ...entry, ports: [...(entry.ports ?? []), ...registryPorts] };
    if (this.#record !== undefined) this.#record = { ...this.#record, node, start: this.#lastStart(announcement) };
    if (this.#record !== undefined && this.#isRecorded) this.#store(this.#record);
    if (this.#isDiscoverable) this.#publish(node);
    await announce(announcement, this.#options, io);
    if (this.#options.isServerScript === true) {
      // Scripts wait for this line of Apache Kafka.
      const line = `[KafkaRaftServer nodeId=${node.nodeId}] Kafka Server started (kafka.server.KafkaRaftServer)`;
      const stream = io.output === 'json' && this.#options.launched !== true ? io.stderr : io.stdout;
      stream.write(`${timePrefix(io)} INFO ${line}\n`);
    }
    if (this.#isRecorded) unregisterDeadEphemeral(io.env);
    return announcement;
  }

  /** Called after a clean stop. */
  onStop(): void {
    const { io } = this.#log;
    const { launched, ephemeral } = this.#options;
    if (launched === true) io.stderr.write(`${timePrefix(io)} ---- the broker has stopped ----\n`);
    const record = this.#record;
    if (ephemeral !== true || record === undefined || !this.#isRecorded) return;
    this.#log.close();
    // After a failure, the next start of a broker removes the files.
    attempt(() => unregisterInstance(record, io.env));
  }
}
